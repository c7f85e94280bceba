#include "node/modules/presence/roll.h"

#include <stdlib.h>

#include "node/base/list.h"
#include "node/base/map.h"

enum { PLACES = 4, TYPING_TOLD_MS = 1000 /* the nodes hear of no more signs than this of the same person */ };

/* Somebody who has sockets here, or had some a moment ago. */
struct guest {
    struct id account;
    struct list changed, absent, round; /* in the roll's lists of these names */
    unsigned sockets[PRESENCES];
    enum presence_state last, told; /* while he had a socket; what the nodes know */
    int64_t left_ms;                /* when the last socket closed */
};

/* What a node said of somebody. */
struct place {
    uint64_t node; /* 0: none */
    int64_t until_ms;
    enum presence_state state;
};
struct person {
    struct id account;
    struct list heard;           /* in roll.heard */
    struct place places[PLACES]; /* who is at more nodes is known at those that spoke last */
    int64_t until_ms;            /* the latest one of them */
};

struct chat;
struct typist {
    struct list signs; /* in roll.signs */
    struct chat *chat; /* NULL: the place is free */
    struct id account;
    int64_t sign_ms, told_ms;
};
struct chat {
    struct id channel;
    unsigned len;
    struct typist typists[LIMIT_TYPISTS];
};

struct roll {
    struct map guests, people, chats;
    struct list changed; /* guests of whom the nodes know something else */
    struct list absent;  /* guests without a socket, in the order in which they left */
    struct list round;   /* all guests; the next one to tell of is the first */
    struct list heard;   /* all people, in the order in which somebody spoke of them */
    struct list signs;   /* all typists, in the order of their last signs */
};

/* All items begin with their id. */
static bool same_id(const void *item, const void *key)
{
    return id_eq(*(const struct id *)item, *(const struct id *)key);
}

static void *find(const struct map *map, struct id id)
{
    return map_find(map, map_hash(id_bytes(&id)), &id);
}

static void *add(struct map *map, struct id id, size_t size)
{
    struct id *item = mem_zalloc(size);
    *item = id;
    map_add(map, map_hash(id_bytes(&id)), item);
    return item;
}

static void drop(struct map *map, void *item)
{
    map_remove(map, map_hash(id_bytes(item)), item);
    free(item);
}

struct roll *roll_new(void)
{
    struct roll *roll = mem_zalloc(sizeof *roll);
    map_init(&roll->guests, same_id);
    map_init(&roll->people, same_id);
    map_init(&roll->chats, same_id);
    list_init(&roll->changed);
    list_init(&roll->absent);
    list_init(&roll->round);
    list_init(&roll->heard);
    list_init(&roll->signs);
    return roll;
}

static void free_all(struct map *map)
{
    size_t at = 0;
    for (void *item = map_next(map, &at); item != NULL; item = map_next(map, &at)) {
        free(item);
    }
    map_close(map);
}

void roll_free(struct roll *roll)
{
    if (roll != NULL) {
        free_all(&roll->guests);
        free_all(&roll->people);
        free_all(&roll->chats);
        free(roll);
    }
}

/* ---- the people who have sockets at this node ---- */

static enum presence_state most_active(const struct guest *guest)
{
    enum presence_state state = PRESENCE_ONLINE;
    while (state > PRESENCE_OFFLINE && guest->sockets[state] == 0) {
        state--;
    }
    return state;
}

static struct guest *guest_of(struct roll *roll, struct id account)
{
    struct guest *guest = find(&roll->guests, account);
    if (guest == NULL) {
        guest = add(&roll->guests, account, sizeof *guest);
        list_init(&guest->changed);
        list_init(&guest->absent);
        list_add_tail(&roll->round, &guest->round);
    }
    return guest;
}

/* Who comes back in time was never away: nothing is told of it. */
void roll_move(struct roll *roll, struct id account, enum presence_state from, enum presence_state to, int64_t now_ms)
{
    struct guest *guest = guest_of(roll, account);
    CHECK(from == PRESENCE_OFFLINE || guest->sockets[from] > 0);
    guest->sockets[from] -= from != PRESENCE_OFFLINE;
    guest->sockets[to] += to != PRESENCE_OFFLINE;
    enum presence_state state = most_active(guest);
    list_remove(&guest->absent);
    list_remove(&guest->changed);
    if (state == PRESENCE_OFFLINE) {
        guest->left_ms = now_ms;
        list_add_tail(&roll->absent, &guest->absent);
    } else {
        guest->last = state;
    }
    if (guest->last != guest->told) {
        list_add_tail(&roll->changed, &guest->changed);
    }
}

static void tell(struct guest *guest, enum presence_state state, struct buf *out)
{
    guest->told = state;
    buf_add(out, guest->account.b, sizeof guest->account.b);
    buf_add_char(out, (char)state);
}

static void tell_of_absent(struct roll *roll, int64_t now_ms, unsigned *left, struct buf *out)
{
    while (*left > 0 && !list_empty(&roll->absent)) {
        struct guest *guest = container_of(roll->absent.next, struct guest, absent);
        if (now_ms - guest->left_ms < LIMIT_ABSENT_MS) {
            return;
        }
        tell(guest, PRESENCE_OFFLINE, out);
        list_remove(&guest->absent);
        list_remove(&guest->changed);
        list_remove(&guest->round);
        drop(&roll->guests, guest);
        --*left;
    }
}

bool roll_tell(struct roll *roll, int64_t now_ms, struct buf *out)
{
    unsigned left = ROLL_CHANGES;
    size_t len_before = out->len;
    tell_of_absent(roll, now_ms, &left, out);
    for (; left > 0 && !list_empty(&roll->changed); left--) {
        struct guest *guest = container_of(list_pop(&roll->changed), struct guest, changed);
        tell(guest, guest->last, out);
        list_remove(&guest->round);
        list_add_tail(&roll->round, &guest->round);
    }
    bool has_changes = out->len > len_before;
    for (size_t part = (roll->guests.len + ROLL_TELLS - 1) / ROLL_TELLS; part > 0; part--) {
        struct guest *guest = container_of(list_pop(&roll->round), struct guest, round);
        list_add_tail(&roll->round, &guest->round);
        if (guest->told != PRESENCE_OFFLINE) { /* else his turn comes among the changes */
            tell(guest, guest->told, out);
        }
    }
    return has_changes;
}

/* ---- all people ---- */

static struct place *place_of(struct person *person, uint64_t node)
{
    struct place *oldest = &person->places[0];
    for (struct place *place = person->places; place < person->places + PLACES; place++) {
        if (place->node == node) {
            return place;
        }
        oldest = place->until_ms < oldest->until_ms ? place : oldest;
    }
    return oldest;
}

static void forget_old(struct roll *roll, int64_t now_ms)
{
    while (!list_empty(&roll->heard)) {
        struct person *person = container_of(roll->heard.next, struct person, heard);
        if (person->until_ms > now_ms) {
            return;
        }
        list_remove(&person->heard);
        drop(&roll->people, person);
    }
}

static void hear(struct roll *roll, uint64_t node, struct id account, enum presence_state state, int64_t now_ms)
{
    struct person *person = find(&roll->people, account);
    if (person == NULL) {
        person = add(&roll->people, account, sizeof *person);
        list_init(&person->heard);
    }
    person->until_ms = now_ms + LIMIT_PRESENT_MS;
    *place_of(person, node) = (struct place){node, person->until_ms, state};
    list_remove(&person->heard);
    list_add_tail(&roll->heard, &person->heard);
}

void roll_hear(struct roll *roll, uint64_t node, struct bytes told, int64_t now_ms)
{
    for (; told.len >= ROLL_ITEM_BYTES; told = bytes_of(told.ptr + ROLL_ITEM_BYTES, told.len - ROLL_ITEM_BYTES)) {
        struct id account;
        uint8_t state = told.ptr[sizeof account.b];
        memcpy(account.b, told.ptr, sizeof account.b);
        if (state < PRESENCES) {
            hear(roll, node, account, (enum presence_state)state, now_ms);
        }
    }
    forget_old(roll, now_ms);
}

enum presence_state roll_state(const struct roll *roll, struct id account, int64_t now_ms)
{
    const struct person *person = find(&roll->people, account);
    enum presence_state state = PRESENCE_OFFLINE;
    for (size_t i = 0; person != NULL && i < PLACES; i++) {
        const struct place *place = &person->places[i];
        state = place->until_ms > now_ms && place->state > state ? place->state : state;
    }
    return state;
}

/* ---- who types ---- */

static struct typist *find_typist(struct chat *chat, struct id account)
{
    for (struct typist *typist = chat->typists; typist < chat->typists + LIMIT_TYPISTS; typist++) {
        if (typist->chat != NULL && id_eq(typist->account, account)) {
            return typist;
        }
    }
    return NULL;
}

static void typist_ends(struct roll *roll, struct typist *typist)
{
    struct chat *chat = typist->chat;
    list_remove(&typist->signs);
    typist->chat = NULL;
    if (--chat->len == 0) {
        drop(&roll->chats, chat);
    }
}

/* NULL: too many type already. */
static struct typist *typist_begins(struct roll *roll, struct id channel, struct id account)
{
    struct chat *chat = find(&roll->chats, channel);
    if (chat == NULL ? roll->chats.len == LIMIT_TYPING_CHANNELS : chat->len == LIMIT_TYPISTS) {
        return NULL;
    }
    chat = chat == NULL ? add(&roll->chats, channel, sizeof *chat) : chat;
    struct typist *typist = chat->typists;
    while (typist->chat != NULL) {
        typist++;
    }
    *typist = (struct typist){.chat = chat, .account = account};
    list_init(&typist->signs);
    chat->len++;
    return typist;
}

struct roll_typed roll_type(struct roll *roll, struct id channel, struct id account, bool types, int64_t now_ms)
{
    struct chat *chat = find(&roll->chats, channel);
    struct typist *typist = chat == NULL ? NULL : find_typist(chat, account);
    bool typed = typist != NULL;
    if (!types) {
        if (typed) {
            typist_ends(roll, typist);
        }
        return (struct roll_typed){typed, typed};
    }
    typist = typed ? typist : typist_begins(roll, channel, account);
    if (typist == NULL) {
        return (struct roll_typed){false, false};
    }
    bool tells = !typed || now_ms - typist->told_ms >= TYPING_TOLD_MS;
    typist->sign_ms = now_ms;
    typist->told_ms = tells ? now_ms : typist->told_ms;
    list_remove(&typist->signs);
    list_add_tail(&roll->signs, &typist->signs);
    return (struct roll_typed){!typed, tells};
}

bool roll_typing_ends(struct roll *roll, int64_t now_ms, struct id *out_channel)
{
    if (list_empty(&roll->signs)) {
        return false;
    }
    struct typist *typist = container_of(roll->signs.next, struct typist, signs);
    if (now_ms - typist->sign_ms < LIMIT_TYPING_MS) {
        return false;
    }
    *out_channel = typist->chat->channel;
    typist_ends(roll, typist);
    return true;
}

size_t roll_typists(const struct roll *roll, struct id channel, struct id out[LIMIT_TYPISTS])
{
    const struct chat *chat = find(&roll->chats, channel);
    size_t len = 0;
    for (size_t i = 0; chat != NULL && i < LIMIT_TYPISTS; i++) {
        if (chat->typists[i].chat != NULL) {
            out[len++] = chat->typists[i].account;
        }
    }
    return len;
}
