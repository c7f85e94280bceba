#include "node/modules/voice/call_client.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/map.h"
#include "node/modules/voice/call_access.h"
#include "node/modules/voice/call_wire.h"
#include "node/modules/voice/room.h"
#include "node/peers/peers.h"

enum {
    STAYS_MAX = 200,             /* channels of one socket */
    CHANNEL_STAYS = 2,           /* of one socket in one channel: each is told of every change there */
    UNSENT_BYTES = 1024 * 1024,  /* a client that takes less than it is told is disconnected */
    ENTRIES_MAX = 2 * STAYS_MAX, /* of one socket that wait for remote rows */
    LOOK_MS = 1000
};

/* What a socket may ask of homes in a second: it goes over the links that the log needs, too. An onlooker costs 1, so a
 * client can look at all its channels at once. */
enum { SECOND_BUDGET = 500, SPEAK_COST = 20 /* all in the channel hear of it */, ANSWER_BYTES = 512 /* cost 1 */ };

struct call_clients {
    struct map clients; /* of struct call_client, by number */
    uint64_t last;
};

/* The client is in a channel. */
struct stay {
    struct call_ask ask; /* CALL_WATCH or CALL_SPEAK */
    uint64_t home;       /* the replica that was told so, */
    int64_t said_ms;     /* and when */
    bool unsaid;         /* the last change has not reached it */
};

struct call_client {
    struct websocket *websocket;
    struct node_worker *worker;
    uint64_t number;
    bool phoenix;
    struct caller caller;
    struct buf stays;    /* of struct stay */
    struct timer look;   /* set while there are any */
    struct list entries; /* of struct call_entry: they wait for remote rows */
    unsigned entries_len;
    struct call_access *entering, *looking; /* the checks of the first entry, and of remote stays; NULL: none runs */
    int64_t second;
    size_t spent; /* of SECOND_BUDGET, in that second */
};

static struct call_clients *clients_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &voice_clients_module);
}

static size_t stays_len(const struct call_client *client)
{
    return client->stays.len / sizeof(struct stay);
}

static struct stay *stay_at(const struct call_client *client, size_t i)
{
    return (struct stay *)(void *)client->stays.ptr + i;
}

static struct stay *find(const struct call_client *client, struct id channel, struct bytes ref)
{
    for (size_t i = 0; i < stays_len(client); i++) {
        const struct call_place *place = &stay_at(client, i)->ask.place;
        if (id_eq(place->channel, channel) && (!client->phoenix || bytes_is(ref, place->join_ref))) {
            return stay_at(client, i);
        }
    }
    return NULL;
}

static bool same_number(const void *item, const void *key)
{
    return ((const struct call_client *)item)->number == *(const uint64_t *)key;
}

static uint64_t hash_of(const uint64_t *number)
{
    return map_hash(bytes_of(number, sizeof *number));
}

/* ---- to the home ---- */

/* The same at every node. */
static uint64_t weight(struct id channel, uint64_t replica)
{
    uint8_t out[crypto_shorthash_BYTES];
    uint64_t number;
    _Static_assert(sizeof channel.b == crypto_shorthash_KEYBYTES && sizeof out == sizeof number, "as SipHash has them");
    CHECK(crypto_shorthash(out, (const uint8_t *)&replica, sizeof replica, channel.b) == 0);
    memcpy(&number, out, sizeof number);
    return number;
}

/* The heaviest: so a node that goes or comes moves no calls but its own. */
static uint64_t home_of(struct node_worker *worker, struct id channel)
{
    uint64_t up[LIMIT_PEERS], home = worker->node->replica;
    for (size_t len = peers_list_up(worker, up), i = 0; i < len; i++) {
        home = up[i] != 0 && weight(channel, up[i]) > weight(channel, home) ? up[i] : home;
    }
    return home;
}

/* --call-address, or else that one. */
static void set_address(const struct node *node, struct net_address here, struct call_ask *ask)
{
    ask->address[0] = 0;
    if (node->config.call_address[0] != 0) {
        (void)snprintf(ask->address, sizeof ask->address, "%.*s", NET_ADDRESS_TEXT - 1, node->config.call_address);
    } else if (!net_address_is_none(&here)) {
        net_address_format(&here, ask->address);
    }
    if (strcmp(ask->address, "::1") == 0) { /* browsers send from a real interface, which may have no IPv6 */
        (void)snprintf(ask->address, sizeof ask->address, "127.0.0.1");
    }
}

/* Frees the body. */
static bool send_body(struct node_worker *worker, uint64_t replica, uint8_t type, struct buf *body)
{
    bool sent = peers_send(worker, replica, type, buf_bytes(body));
    buf_free(body);
    return sent;
}

static bool ask_home(struct node_worker *worker, uint64_t home, const struct call_ask *ask, struct bytes sdp)
{
    if (home != worker->node->replica) {
        struct buf body = {0};
        call_ask_pack(&body, ask, sdp);
        return send_body(worker, home, PEER_CALL_ASK, &body);
    }
    calls_ask(worker, ask, sdp);
    return true;
}

static void call_client_on_ask(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct call_ask ask;
    struct bytes sdp;
    (void)from;
    if (call_ask_unpack(body, &ask, &sdp) != OK) {
        return;
    }
    if (ask.wish == CALL_SPEAK) {
        set_address(worker->node, peer_net_here(worker->peers), &ask);
    }
    calls_ask(worker, &ask, sdp);
}

static void say_leave(struct call_client *client, const struct stay *stay)
{
    (void)ask_home(client->worker, stay->home, &(struct call_ask){.place = stay->ask.place, .wish = CALL_LEAVE},
                   BYTES_NONE); /* if that is lost, the place lapses */
}

static void say_stay(struct call_client *client, struct stay *stay)
{
    stay->ask.again = !stay->unsaid;
    stay->said_ms = client->worker->worker.now_ms;
    if (ask_home(client->worker, stay->home, &stay->ask, BYTES_NONE)) {
        stay->unsaid = false;
    }
}

static void leave(struct call_client *client, struct stay *stay)
{
    say_leave(client, stay);
    client->stays.len -= sizeof *stay;
    *stay = *stay_at(client, stays_len(client));
}

/* ---- from the home ---- */

struct text_message {
    struct worker_message message;
    struct call_tell tell;
    uint64_t home;
    size_t len;
    uint8_t text[];
};

/* The client may be freed afterwards. */
static void flush(struct call_client *client)
{
    struct conn *conn = websocket_conn(client->websocket);
    if (conn_pending(conn) > UNSENT_BYTES) {
        websocket_close(client->websocket, CLOSE_TRY_LATER, "too_slow");
    } else {
        (void)conn_flush(conn);
    }
}

/* Who has left a channel hears nothing of it, whatever is still on its way. */
static void on_text(struct worker *base, struct worker_message *message)
{
    struct node_worker *worker = container_of(base, struct node_worker, worker);
    struct text_message *text = container_of(message, struct text_message, message);
    const struct call_place *place = &text->tell.place;
    struct call_client *client = map_find(&clients_of(worker)->clients, hash_of(&place->socket), &place->socket);
    struct stay *stay = client == NULL ? NULL : find(client, place->channel, bytes_str(place->join_ref));
    if (stay != NULL && stay->home == text->home && id_eq(stay->ask.place.account, place->account)) {
        if (text->tell.ended && !stay->unsaid) { /* else the next home would seat him unasked */
            stay->ask.wish = CALL_WATCH;
        }
        websocket_send(client->websocket, bytes_of(text->text, text->len), true);
        flush(client);
    }
    free(text);
}

static void post_text(struct node *node, uint64_t home, const struct call_tell *tell, struct bytes text)
{
    struct text_message *message = mem_alloc(sizeof *message + text.len);
    *message = (struct text_message){.message.run = on_text, .tell = *tell, .home = home, .len = text.len};
    memcpy(message->text, text.ptr, text.len);
    worker_post(&node->workers[(tell->place.socket & 0xff) % node->workers_len].worker, &message->message);
}

bool call_client_tell(struct node_worker *worker, const struct call_tell *tell, struct bytes text)
{
    if (tell->place.replica != worker->node->replica) {
        struct buf body = {0};
        call_tell_pack(&body, tell, text);
        return send_body(worker, tell->place.replica, PEER_CALL_TELL, &body);
    }
    post_text(worker->node, tell->place.replica, tell, text);
    return true;
}

static void call_client_on_tell(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct call_tell tell;
    struct bytes text;
    if (call_tell_unpack(body, &tell, &text) == OK) {
        post_text(worker->node, replica_of(from->node), &tell, text);
    }
}

/* ---- what the client wants ---- */

static void expel(struct call_client *client, struct stay *stay)
{
    struct id channel = stay->ask.place.channel;
    struct buf text = {0};
    leave(client, stay);
    if (!client->phoenix) {
        room_text_ended(&text, channel, "not_found", BYTES_NONE);
        websocket_send(client->websocket, buf_bytes(&text), true);
    }
    buf_free(&text);
}

/* If the rows cannot be read, the client stays, and the next look tries again. */
static void on_looked(struct row_task *task, enum err err)
{
    struct call_access *access = container_of(task, struct call_access, task);
    struct call_client *client = access->data;
    for (size_t v = 0; err == OK && call_access_verdict(access, v) != NULL; v++) {
        const struct channel_verdict *verdict = call_access_verdict(access, v);
        for (size_t i = stays_len(client); i > 0 && verdict->err == ERR_NOT_FOUND; i--) {
            if (id_eq(stay_at(client, i - 1)->ask.place.channel, verdict->channel)) {
                expel(client, stay_at(client, i - 1));
            }
        }
    }
    call_access_free(access);
    client->looking = NULL;
    flush(client);
}

/* Remote channels are checked together, unless the last look at them is still under way. */
static void look_remotely(struct call_client *client, struct id channel)
{
    if (client->looking == NULL) {
        client->looking = call_access_new(&client->caller, on_looked, client);
    }
    if (!client->looking->task.is_running) {
        call_access_add(client->looking, channel);
    }
}

static void look_at(struct call_client *client, struct stay *stay)
{
    struct node_worker *worker = client->worker;
    struct id channel = stay->ask.place.channel;
    uint64_t home = home_of(worker, channel);
    enum err err = call_access_channel(worker, &client->caller, channel);
    if (err == ERR_NO_QUORUM) {
        look_remotely(client, channel);
    }
    if (err == ERR_NOT_FOUND) {
        expel(client, stay);
    } else if (home != stay->home) {
        say_leave(client, stay);
        stay->home = home;
        say_stay(client, stay);
    } else if (home != worker->node->replica &&
               (stay->unsaid || worker->worker.now_ms - stay->said_ms >= CALL_RENEW_MS)) {
        say_stay(client, stay);
    }
}

static void on_look(struct timer *timer)
{
    struct call_client *client = container_of(timer, struct call_client, look);
    for (size_t i = stays_len(client); i > 0; i--) {
        look_at(client, stay_at(client, i - 1));
    }
    if (client->looking != NULL && !client->looking->task.is_running) {
        call_access_start(client->looking, client->worker, false);
    }
    if (stays_len(client) > 0) {
        worker_timer(&client->worker->worker, timer, LOOK_MS);
    }
    flush(client);
}

static enum err spend(struct call_client *client, size_t cost)
{
    int64_t second = client->worker->worker.now_ms / 1000;
    if (client->second != second) {
        client->second = second;
        client->spent = 0;
    }
    TRY(client->spent + cost > SECOND_BUDGET ? ERR_RATE_LIMITED : OK);
    client->spent += cost;
    return OK;
}

_Static_assert(STAYS_MAX == 200, "the detail names it");
const char call_client_limit[] = "A WebSocket may be in at most 200 voice channels: leave one first";

static bool has_room(const struct call_client *client, struct id channel)
{
    size_t there = 0;
    for (size_t i = 0; i < stays_len(client); i++) {
        there += id_eq(stay_at(client, i)->ask.place.channel, channel);
    }
    return there < CHANNEL_STAYS && stays_len(client) < STAYS_MAX;
}

static enum err add_stay(struct call_client *client, struct id channel, struct bytes ref, const char *username)
{
    struct node_worker *worker = client->worker;
    struct id me = client->caller.account;
    struct stay stay = {.ask.place = {.channel = channel,
                                      .account = me,
                                      .replica = worker->node->replica,
                                      .socket = client->number,
                                      .phoenix = client->phoenix},
                        .home = home_of(worker, channel)};
    TRY(ref.len >= CALL_TEXT ? ERR_BAD_REQUEST : has_room(client, channel) ? OK : ERR_LIMIT_REACHED);
    (void)snprintf(stay.ask.username, CALL_NAME, "%s", username);
    if (ref.len > 0) {
        memcpy(stay.ask.place.join_ref, ref.ptr, ref.len);
    }
    set_address(worker->node, conn_reached(websocket_conn(client->websocket)), &stay.ask);
    if (stays_len(client) == 0) {
        worker_timer(&worker->worker, &client->look, LOOK_MS);
    }
    buf_add(&client->stays, &stay, sizeof stay);
    return OK;
}

/* The user may view the channel. */
static enum err admit(struct call_client *client, const struct call_entry *entry, const char *username)
{
    struct stay *stay = find(client, entry->channel, entry->ref);
    client->caller = entry->caller;
    if (stay == NULL) {
        TRY(add_stay(client, entry->channel, entry->ref, username));
        stay = stay_at(client, stays_len(client) - 1);
    }
    stay->ask.wish = entry->speaks ? CALL_SPEAK : CALL_WATCH;
    stay->ask.devices = entry->speaks ? entry->devices : (struct call_devices){0};
    stay->unsaid = true;
    say_stay(client, stay);
    return OK;
}

/* Errors also: ERR_NO_QUORUM if it takes remote rows. A client that is there already is checked by the next look. */
static enum err enter_at_once(struct call_client *client, const struct call_entry *entry)
{
    char username[CALL_NAME] = "";
    enum err err = call_access_channel(client->worker, &entry->caller, entry->channel);
    if (find(client, entry->channel, entry->ref) != NULL) {
        TRY(err == ERR_NO_QUORUM ? OK : err);
    } else {
        TRY(err);
        TRY(call_access_username(client->worker, entry->caller.account, username));
    }
    return admit(client, entry, username);
}

static void on_checked(struct row_task *task, enum err err);

static void check_first_entry(struct call_client *client)
{
    const struct call_entry *entry = container_of(client->entries.next, struct call_entry, link);
    client->entering = call_access_new(&entry->caller, on_checked, client);
    call_access_add(client->entering, entry->channel);
    call_access_start(client->entering, client->worker, true);
}

static void on_checked(struct row_task *task, enum err err)
{
    struct call_access *access = container_of(task, struct call_access, task);
    struct call_client *client = access->data;
    struct call_entry *entry = container_of(list_pop(&client->entries), struct call_entry, link);
    entry->err = err == OK ? call_access_verdict(access, 0)->err : err;
    if (entry->err == OK && !entry->has_left) {
        entry->err = admit(client, entry, access->username);
    }
    call_access_free(access);
    client->entering = NULL;
    if (--client->entries_len > 0) {
        check_first_entry(client);
    }
    entry->done(entry);
}

static enum err may_enter(struct call_client *client, const struct call_entry *entry)
{
    TRY(spend(client, entry->speaks ? SPEAK_COST : 1));
    TRY(id_is_placed(entry->channel, client->worker->node->data_partitions) ? OK : ERR_NOT_FOUND);
    return client->entries_len < ENTRIES_MAX ? OK : ERR_RATE_LIMITED;
}

bool call_client_enter(struct call_client *client, struct call_entry *entry)
{
    entry->err = may_enter(client, entry);
    if (entry->err == OK) {
        entry->err = client->entries_len > 0 ? ERR_NO_QUORUM : enter_at_once(client, entry);
    }
    if (entry->err != ERR_NO_QUORUM) {
        return true;
    }
    entry->has_left = false;
    list_add_tail(&client->entries, &entry->link);
    if (client->entries_len++ == 0) {
        check_first_entry(client);
    }
    return false;
}

const struct call_ask *call_client_find(const struct call_client *client, struct id channel, struct bytes ref)
{
    const struct stay *stay = find(client, channel, ref);
    return stay == NULL ? NULL : &stay->ask;
}

enum err call_client_leave(struct call_client *client, struct id channel, struct bytes ref)
{
    struct stay *stay = find(client, channel, ref);
    bool was_there = stay != NULL;
    for (struct list *link = client->entries.next; link != &client->entries; link = link->next) {
        struct call_entry *entry = container_of(link, struct call_entry, link);
        if (!entry->has_left && id_eq(entry->channel, channel) && (!client->phoenix || bytes_eq(entry->ref, ref))) {
            entry->has_left = was_there = true;
        }
    }
    if (stay != NULL) {
        leave(client, stay);
    }
    return was_there ? OK : ERR_NOT_FOUND;
}

enum err call_client_answer(struct call_client *client, struct id channel, struct bytes ref, int64_t link,
                            struct bytes sdp)
{
    const struct stay *stay = find(client, channel, ref);
    TRY(stay == NULL ? ERR_NOT_FOUND : OK);
    TRY(spend(client, 1 + sdp.len / ANSWER_BYTES));
    struct call_ask ask = {.place = stay->ask.place, .wish = CALL_ANSWER, .link = link};
    return ask_home(client->worker, stay->home, &ask, sdp) ? OK : ERR_OVERLOADED;
}

/* ---- clients ---- */

struct call_client *call_client_new(struct node_worker *worker, struct websocket *websocket, bool phoenix)
{
    struct call_client *client = mem_zalloc(sizeof *client);
    struct call_clients *all = clients_of(worker);
    *client = (struct call_client){.websocket = websocket,
                                   .worker = worker,
                                   .number = ++all->last << 8 | worker->worker.index,
                                   .phoenix = phoenix,
                                   .look.fire = on_look};
    list_init(&client->entries);
    map_add(&all->clients, hash_of(&client->number), client);
    return client;
}

void call_client_free(struct call_client *client)
{
    if (client == NULL) {
        return;
    }
    while (stays_len(client) > 0) {
        leave(client, stay_at(client, 0));
    }
    timers_clear(&client->worker->worker.timers, &client->look);
    call_access_free(client->entering);
    call_access_free(client->looking);
    map_remove(&clients_of(client->worker)->clients, hash_of(&client->number), client);
    buf_free(&client->stays);
    free(client);
}

size_t call_client_held(const struct call_client *client)
{
    return client == NULL ? 0 : client->stays.cap;
}

static void *call_clients_new(struct node_worker *worker)
{
    struct call_clients *clients = mem_zalloc(sizeof *clients);
    calls_tell_by(worker, call_client_tell);
    map_init(&clients->clients, same_number);
    clients->last = random_u64(&worker->worker.random); /* other nodes may still know sockets of the run before */
    return clients;
}

static void call_clients_free(void *state)
{
    struct call_clients *clients = state;
    map_close(&clients->clients);
    free(clients);
}

static const struct module_message messages[] = {
    {PEER_CALL_ASK, call_client_on_ask}, {PEER_CALL_TELL, call_client_on_tell}, {0}};

struct module voice_clients_module = {
    .worker_create = call_clients_new, .worker_destroy = call_clients_free, .messages = messages};
