#include "node/modules/voice/calls.h"

#include <stdlib.h>

#include "node/base/map.h"
#include "node/core/setting_checks.h"
#include "node/modules/voice/media_server.h"
#include "node/modules/voice/room.h"
#include "node/peers/peers.h"

enum {
    PORTS_MAX = 500,   /* of a worker; further people get no seat, */
    ROOM_SEATS = 10,   /* as beyond these in a channel (clients of Beep; others: CALL_PEOPLE), */
    ACCOUNT_SEATS = 2, /* and these of an account */
    SWEEP_MS = 1000,
    WARN_EVERY_MS = 60000
};

struct calls {
    struct node_worker *worker;
    calls_tell_fn *tell;
    struct map rooms, holders; /* of struct room; of struct holder */
    struct list guests;        /* of struct person: those whose sockets are at other nodes */
    struct timer sweep;        /* set while there are any */
    unsigned ports;
    struct udp_range range;
    int64_t silent_until_ms; /* no warning about ports before */
    uint64_t refs;
    bool stopped;
};

/* An account, and how many seats it has. */
struct holder {
    struct id account;
    unsigned seats;
};

static struct calls *calls_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &voice_rooms_module);
}

/* ---- ports ---- */

/* Of all workers, which share --call-ports. */
static atomic_uint *node_ports(const struct calls *calls)
{
    return module_state(calls->worker->node, &voice_rooms_module);
}

static void warn_of_ports(struct calls *calls)
{
    const struct node *node = calls->worker->node;
    int64_t now_ms = calls->worker->worker.now_ms;
    if (now_ms >= calls->silent_until_ms) {
        calls->silent_until_ms = now_ms + WARN_EVERY_MS;
        log_text(node->log, LOG_WARN, "no free UDP port for a call", "%u are in use by calls; see --call-ports",
                 atomic_load(node_ports(calls)));
    }
}

static bool has_ports(struct calls *calls, unsigned count)
{
    if (calls->range.min != 0 && atomic_load(node_ports(calls)) + count > calls->range.max - calls->range.min + 1) {
        warn_of_ports(calls);
        return false;
    }
    return calls->ports + count <= PORTS_MAX;
}

/* ---- what clients are told ---- */

static void tell_text(struct person *person, struct bytes text, bool ended)
{
    struct calls *calls = person->calls;
    if (!calls->tell(calls->worker, &(struct call_tell){person->place, ended}, text)) {
        person->missed = true;
    }
}

/* Frees the text. */
static void tell(struct person *person, struct buf *text)
{
    tell_text(person, buf_bytes(text), false);
    buf_free(text);
}

static struct buf presence_of(const struct person *person)
{
    struct buf out = {0};
    if (person->speaks) {
        room_text_presence(&out, person);
    }
    return out;
}

/* Tells the clients of Beep that somebody is another than before, which is freed. */
static void tell_presence(struct person *changed, struct buf *before)
{
    changed->ref = ++changed->calls->refs;
    struct buf now = presence_of(changed);
    list_each(link, &changed->room->people)
    {
        struct person *person = container_of(link, struct person, link);
        struct buf text = {0};
        if (person->place.phoenix) {
            room_text_change(&text, person, buf_bytes(before), buf_bytes(&now));
            tell(person, &text);
        }
    }
    buf_free(&now);
    buf_free(before);
}

/* Tells the other clients who is there. */
static void tell_people(const struct room *room)
{
    struct buf text = {0};
    list_each(link, &room->people)
    {
        struct person *person = container_of(link, struct person, link);
        if (!person->place.phoenix) {
            if (text.len == 0) {
                room_text_people(&text, person);
            }
            tell_text(person, buf_bytes(&text), false);
        }
    }
    buf_free(&text);
}

static void tell_ended(struct person *person, const char *reason, struct bytes url)
{
    struct buf text = {0};
    room_text_ended(&text, person->room->channel, reason, url);
    tell_text(person, buf_bytes(&text), true);
    buf_free(&text);
}

/* If there is a media server, he is led there, and those in the call are asked to follow. */
static void tell_full(struct person *refused)
{
    const struct node *node = refused->calls->worker->node;
    struct room *room = refused->room;
    struct buf url = {0}, text = {0};
    media_server_url(node, room->channel, refused->place.account, refused->username, &url);
    tell_ended(refused, "full", buf_bytes(&url));
    list_each(link, &room->people)
    {
        struct person *person = container_of(link, struct person, link);
        if (url.len > 0 && person->seated && !person->place.phoenix) {
            url.len = 0;
            media_server_url(node, room->channel, person->place.account, person->username, &url);
            room_text_crowded(&text, room->channel, buf_bytes(&url));
            tell(person, &text);
        }
    }
    buf_free(&url);
}

/* ---- pairs ---- */

/* NULL: there is no port for it. */
static struct end *end_open(struct person *person)
{
    struct calls *calls = person->calls;
    struct worker *worker = &calls->worker->worker;
    struct end *end = mem_zalloc(sizeof *end);
    if (calls->ports == PORTS_MAX || person->address[0] == 0 ||
        relay_open(&end->relay, worker, person->address, calls->range) != OK) {
        warn_of_ports(calls);
        free(end);
        return NULL;
    }
    end->person = person;
    end->number = (int64_t)(random_u64(&worker->random) >> 12); /* JavaScript reads it exactly */
    list_add_tail(&person->ends, &end->link);
    person->ends_len++;
    calls->ports++;
    atomic_fetch_add(node_ports(calls), 1);
    return end;
}

static void end_close(struct end *end)
{
    udp_close(end->relay.port);
    list_remove(&end->link);
    end->person->ends_len--;
    end->person->calls->ports--;
    atomic_fetch_sub(node_ports(end->person->calls), 1);
    free(end);
}

/* A client of Beep keeps its one port. */
static void end_alone(struct end *end)
{
    end->relay.other = NULL;
    end->told = end->relay.ready = false;
    if (!end->person->place.phoenix) {
        end_close(end);
    }
}

static void offer(struct end *end)
{
    struct buf sdp = {0}, text = {0};
    char other_id[ID_TEXT_BYTES + 1] = {0};
    const struct end *other = end_other(end);
    end->told = other != NULL && other->answer.fingerprint[0] != 0;
    if (end->offers == 0) { /* a browser that is left the choice begins */
        end->begins = !end->told || !other->begins;
    }
    if (end->told) {
        id_format(other->person->place.account, other_id);
    }
    sdp_write(&sdp, &(struct sdp_offer){.version = ++end->offers,
                                        .username = end->relay.username,
                                        .password = end->relay.password,
                                        .address = end->person->address,
                                        .port = udp_number(end->relay.port),
                                        .other = end->told ? &other->answer : NULL,
                                        .other_id = other_id,
                                        .begins = end->begins});
    room_text_offer(&text, end->person->calls->worker->node, end, buf_bytes(&sdp));
    tell(end->person, &text);
    buf_free(&sdp);
}

/* He has gone on at another socket: an offer to the old one, or its answer, may be lost. */
static void offer_again(struct person *person)
{
    list_each(link, &person->ends)
    {
        struct end *end = container_of(link, struct end, link);
        bool answered = end->told ? end->relay.ready : end->answer.fingerprint[0] != 0;
        if (end->offers > 0 && !answered) {
            offer(end);
        }
    }
}

/* The one end of a client of Beep. NULL: it has none. */
static struct end *only_end(const struct person *person)
{
    return person->ends_len == 0 ? NULL : container_of(person->ends.next, struct end, link);
}

/* Whether he can have one more pair, with that account. */
static bool may_pair(const struct person *person, struct id with)
{
    list_each(link, &person->ends)
    {
        const struct end *other = end_other(container_of(link, struct end, link));
        if (other != NULL && (person->place.phoenix || id_eq(other->person->place.account, with))) {
            return false;
        }
    }
    return person->seated && !id_eq(person->place.account, with) &&
           (person->place.phoenix ? person->ends_len == 1 : person->ends_len < CALL_PEOPLE - 1);
}

/* The one who was there first is asked for his key, unless he has been. His answer lets the second one go on. */
static void pair(struct person *first, struct person *second)
{
    struct end *one = first->place.phoenix ? only_end(first) : end_open(first);
    struct end *two = one == NULL ? NULL : second->place.phoenix ? only_end(second) : end_open(second);
    if (two == NULL) {
        if (one != NULL) {
            end_alone(one);
        }
        return;
    }
    one->relay.other = &two->relay;
    two->relay.other = &one->relay;
    if (one->answer.fingerprint[0] != 0) {
        offer(two);
    } else if (one->offers == 0) {
        offer(one);
    }
}

/* With everybody who can. */
static void pair_up(struct person *person)
{
    struct end *own = person->place.phoenix ? end_open(person) : NULL;
    list_each(link, &person->room->people)
    {
        struct person *other = container_of(link, struct person, link);
        if (other->seated && may_pair(other, person->place.account) && may_pair(person, other->place.account)) {
            pair(other, person);
        }
    }
    if (own != NULL && own->relay.other == NULL) { /* its switches need an offer */
        offer(own);
    }
}

/* He hears of the other one's streams. */
static void tell_paired(struct person *person)
{
    struct buf before = presence_of(person);
    tell_presence(person, &before);
}

static void on_answer(struct end *end, struct bytes sdp)
{
    struct sdp_answer answer = {{0}};
    bool first = end->answer.fingerprint[0] == 0;
    struct end *other = end_other(end);
    if (!sdp_read(sdp, &answer)) {
        return;
    }
    end->answer = answer;
    end->relay.ready = end->told;
    if (other == NULL || other->told) {
        return;
    }
    offer(other);
    if (!first || end->told) { /* else the other one has waited for this, and his answer ends it */
        tell_paired(end->person);
        tell_paired(other->person);
    }
}

/* ---- seats ---- */

static bool same_account(const void *item, const void *key)
{
    return id_eq(((const struct holder *)item)->account, *(const struct id *)key);
}

/* Gives him a seat or takes it. He gets none if the account, the channel or the worker has enough. */
static void set_seated(struct person *person, bool wanted)
{
    struct calls *calls = person->calls;
    struct room *room = person->room;
    struct id account = person->place.account;
    uint64_t hash = map_hash(id_bytes(&account));
    struct holder *holder = map_find(&calls->holders, hash, &account);
    if (holder == NULL) {
        holder = mem_zalloc(sizeof *holder);
        holder->account = account;
        map_add(&calls->holders, hash, holder);
    }
    bool seated = wanted && holder->seats < ACCOUNT_SEATS &&
                  (person->place.phoenix ? room->seats < ROOM_SEATS && has_ports(calls, 1)
                                         : room->seats < CALL_PEOPLE && has_ports(calls, 2 * room->seats));
    unsigned by = (unsigned)seated - (unsigned)person->seated;
    person->seated = seated;
    room->seats += by;
    holder->seats += by;
    if (holder->seats == 0) {
        map_remove(&calls->holders, hash, holder);
        free(holder);
    }
}

/* He is an onlooker afterwards. */
static void stop_speaking(struct person *person)
{
    if (!person->speaks) {
        return;
    }
    bool seated = person->seated;
    struct buf before = presence_of(person);
    person->speaks = false;
    set_seated(person, false);
    tell_presence(person, &before);
    while (person->ends_len > 0) {
        struct end *end = container_of(person->ends.next, struct end, link), *other = end_other(end);
        if (other != NULL) {
            struct person *left = other->person;
            before = presence_of(left);
            end_alone(other);
            tell_presence(left, &before);
        }
        end_close(end);
    }
    if (seated) {
        tell_people(person->room);
    }
}

/* An account is in a call with one client of /v1/ws: the newest. So nobody waits for the seat of a socket that has
 * broken. */
static void displace(const struct person *newest)
{
    list_each(link, &newest->room->people)
    {
        struct person *person = container_of(link, struct person, link);
        if (person->speaks && !person->place.phoenix && id_eq(person->place.account, newest->place.account)) {
            tell_ended(person, "elsewhere", BYTES_NONE);
            stop_speaking(person);
        }
    }
}

static void begin_speaking(struct person *person, const struct call_ask *ask)
{
    struct buf before = {0};
    person->devices = ask->devices;
    memcpy(person->username, ask->username, sizeof person->username);
    memcpy(person->address, ask->address, sizeof person->address);
    if (!person->place.phoenix) {
        displace(person);
    }
    set_seated(person, true);
    person->speaks = person->seated || person->place.phoenix;
    if (person->speaks) {
        tell_presence(person, &before);
    } else {
        tell_full(person);
    }
}

static void switch_devices(struct person *person, struct call_devices devices)
{
    struct buf before = presence_of(person);
    person->devices = devices;
    tell_presence(person, &before);
    if (person->seated) {
        tell_people(person->room);
    }
}

/* ---- coming and going ---- */

static bool same_channel(const void *item, const void *key)
{
    return id_eq(((const struct room *)item)->channel, *(const struct id *)key);
}

static struct room *find_room(struct calls *calls, struct id channel, bool make)
{
    uint64_t hash = map_hash(id_bytes(&channel));
    struct room *room = map_find(&calls->rooms, hash, &channel);
    if (room == NULL && make) {
        room = mem_zalloc(sizeof *room);
        room->channel = channel;
        list_init(&room->people);
        map_add(&calls->rooms, hash, room);
    }
    return room;
}

static bool is_guest(const struct person *person)
{
    return person->place.replica != person->calls->worker->node->replica;
}

static bool same_socket(const struct call_place *a, const struct call_place *b)
{
    return a->replica == b->replica && a->socket == b->socket;
}

/* His socket is that one from now on. */
static void set_place(struct person *person, const struct call_place *place)
{
    struct calls *calls = person->calls;
    if (is_guest(person)) {
        list_remove(&person->guest);
    }
    person->place = *place;
    if (is_guest(person)) {
        if (list_empty(&calls->guests)) {
            worker_timer(&calls->worker->worker, &calls->sweep, SWEEP_MS);
        }
        list_add_tail(&calls->guests, &person->guest);
    }
}

/* The room goes with the last one. */
static void leave(struct person *person)
{
    struct room *room = person->room;
    list_remove(&person->link);
    if (is_guest(person)) {
        list_remove(&person->guest);
    }
    stop_speaking(person);
    if (list_empty(&room->people)) {
        map_remove(&person->calls->rooms, map_hash(id_bytes(&room->channel)), room);
        free(room);
    }
    free(person);
}

/* person: NULL if he is not there yet. */
static void be_there(struct calls *calls, struct room *room, struct person *person, const struct call_ask *ask)
{
    bool comes = person == NULL, moves = !comes && !same_socket(&person->place, &ask->place);
    if (comes) {
        person = mem_zalloc(sizeof *person);
        *person = (struct person){.calls = calls, .room = room, .ref = ++calls->refs};
        person->place.replica = calls->worker->node->replica; /* he is no guest yet */
        list_init(&person->ends);
    }
    set_place(person, &ask->place);
    person->heard_ms = calls->worker->worker.now_ms;
    if (person->speaks) {
        if (ask->wish == CALL_SPEAK) {
            switch_devices(person, ask->devices);
        } else {
            stop_speaking(person);
        }
        if (moves) {
            offer_again(person);
        }
        return;
    }
    if (ask->wish == CALL_SPEAK) {
        begin_speaking(person, ask);
    }
    if (comes) {
        list_add_tail(&room->people, &person->link);
    }
    if (person->place.phoenix || !person->seated) {
        struct buf text = {0};
        room_text_people(&text, person);
        tell(person, &text);
    }
    if (person->seated) {
        tell_people(room);
        pair_up(person);
    }
}

static void on_sweep(struct timer *timer)
{
    struct calls *calls = container_of(timer, struct calls, sweep);
    struct worker *worker = &calls->worker->worker;
    for (struct list *link = calls->guests.next; link != &calls->guests;) {
        struct person *person = container_of(link, struct person, guest);
        link = link->next;
        if (person->missed || worker->now_ms - person->heard_ms > CALL_LAPSE_MS ||
            !peers_reach(calls->worker, person->place.replica)) {
            leave(person);
        }
    }
    if (!list_empty(&calls->guests)) {
        worker_timer(worker, timer, SWEEP_MS);
    }
}

/* ---- what sockets ask ---- */

/* A client of /v1/ws that has named its seat is the same at another socket. */
static struct person *find(const struct room *room, const struct call_place *place)
{
    list_each(link, &room->people)
    {
        struct person *person = container_of(link, struct person, link);
        const struct call_place *his = &person->place;
        if (id_eq(his->account, place->account) && his->phoenix == place->phoenix &&
            strcmp(his->join_ref, place->join_ref) == 0 &&
            (same_socket(his, place) || (!place->phoenix && place->join_ref[0] != 0))) {
            return person;
        }
    }
    return NULL;
}

/* NULL: it is gone. */
static struct end *find_end(const struct person *person, int64_t number)
{
    list_each(link, &person->ends)
    {
        struct end *end = container_of(link, struct end, link);
        if (person->place.phoenix || end->number == number) {
            return end;
        }
    }
    return NULL;
}

static void carry_out(struct calls *calls, const struct call_ask *ask, struct bytes sdp)
{
    bool stays = ask->wish == CALL_WATCH || ask->wish == CALL_SPEAK;
    struct room *room = find_room(calls, ask->place.channel, stays);
    struct person *person = room == NULL ? NULL : find(room, &ask->place);
    if (stays && (person == NULL || !ask->again)) {
        be_there(calls, room, person, ask);
    } else if (person == NULL || !same_socket(&person->place, &ask->place)) {
        return; /* he has left, or gone on at another socket */
    } else if (stays) {
        person->heard_ms = calls->worker->worker.now_ms;
    } else if (ask->wish == CALL_LEAVE) {
        leave(person);
    } else if (find_end(person, ask->link) != NULL) {
        on_answer(find_end(person, ask->link), sdp);
    }
}

struct ask_message {
    struct worker_message message;
    struct call_ask ask;
    size_t len;
    uint8_t sdp[];
};

static void on_ask(struct worker *base, struct worker_message *message)
{
    struct node_worker *worker = container_of(base, struct node_worker, worker);
    struct ask_message *ask = container_of(message, struct ask_message, message);
    if (!calls_of(worker)->stopped) {
        carry_out(calls_of(worker), &ask->ask, bytes_of(ask->sdp, ask->len));
    }
    free(ask);
}

void calls_ask(struct node_worker *worker, const struct call_ask *ask, struct bytes sdp)
{
    struct node *node = worker->node;
    struct node_worker *home = &node->workers[map_hash(id_bytes(&ask->place.channel)) % node->workers_len];
    struct ask_message *message = mem_alloc(sizeof *message + sdp.len);
    *message = (struct ask_message){.message.run = on_ask, .ask = *ask, .len = sdp.len};
    if (sdp.len > 0) {
        memcpy(message->sdp, sdp.ptr, sdp.len);
    }
    worker_post(&home->worker, &message->message);
}

/* ---- for a worker ---- */

static void *calls_new(struct node_worker *worker)
{
    struct calls *calls = mem_zalloc(sizeof *calls);
    calls->worker = worker;
    calls->sweep.fire = on_sweep;
    CHECK(port_range_parse(worker->node->config.call_ports, &calls->range.min, &calls->range.max));
    list_init(&calls->guests);
    map_init(&calls->rooms, same_channel);
    map_init(&calls->holders, same_account);
    return calls;
}

static void calls_stop(struct node_worker *worker)
{
    struct calls *calls = calls_of(worker);
    size_t at = 0;
    calls->stopped = true;
    timers_clear(&calls->worker->worker.timers, &calls->sweep);
    for (struct room *room = map_next(&calls->rooms, &at); room != NULL; room = map_next(&calls->rooms, &at)) {
        while (!list_empty(&room->people)) {
            struct person *person = container_of(room->people.next, struct person, link);
            while (person->ends_len > 0) {
                end_close(container_of(person->ends.next, struct end, link));
            }
            set_seated(person, false);
            list_remove(&person->link);
            free(person);
        }
        free(room);
    }
}

static void calls_free(void *state)
{
    struct calls *calls = state;
    map_close(&calls->rooms);
    map_close(&calls->holders);
    free(calls);
}

void calls_tell_by(struct node_worker *worker, calls_tell_fn *out)
{
    calls_of(worker)->tell = out;
}

struct module voice_rooms_module = {
    .size = sizeof(atomic_uint), .worker_create = calls_new, .worker_destroy = calls_free, .worker_stop = calls_stop};
