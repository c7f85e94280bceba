#include "node/exec/writes/coalescer.h"

#include <stdlib.h>

#include "node/base/limits.h"
#include "node/base/map.h"

struct coalescer {
    struct list due; /* in coalescers->due, until the turn's end */
    struct list waiting;
    size_t waiting_len;
    unsigned flights;
    uint64_t hash;
    struct coalescer_key key;
    uint8_t text[]; /* of the key */
};

struct coalescers {
    struct map map;
    struct list due, flights;
    coalescer_send *send;
    void *ctx;
};

static bool same_key(const void *item, const void *key)
{
    const struct coalescer_key *a = &((const struct coalescer *)item)->key, *b = key;
    return a->partition == b->partition && a->kind == b->kind && a->op == b->op && bytes_eq(a->key, b->key);
}

static uint64_t hash_of(const struct coalescer_key *key)
{
    return map_hash(key->key) ^
           (((uint64_t)key->partition << 16 | (uint64_t)key->kind << 8 | key->op) * 0x9e3779b97f4a7c15ULL);
}

struct coalescers *coalescers_new(coalescer_send *send, void *ctx)
{
    struct coalescers *coalescers = mem_zalloc(sizeof *coalescers);
    map_init(&coalescers->map, same_key);
    list_init(&coalescers->due);
    list_init(&coalescers->flights);
    coalescers->send = send;
    coalescers->ctx = ctx;
    return coalescers;
}

/* An orphan stands in for a dropped part whose work may have begun. */
static void orphan_done(struct coalesced_ask *ask, enum err err, struct bytes part, uint64_t index, uint64_t by)
{
    (void)err;
    (void)part;
    (void)index;
    (void)by;
    free(ask);
}

static bool is_orphan(const struct coalesced_ask *ask)
{
    return ask->done == orphan_done;
}

static struct coalesced_ask *orphan_new(const struct coalesced_ask *ask)
{
    struct coalesced_ask *orphan = mem_alloc(sizeof *orphan + ask->item.len);
    *orphan = *ask;
    if (ask->item.len > 0) {
        orphan->item.ptr = memcpy(orphan + 1, ask->item.ptr, ask->item.len);
    }
    list_init(&orphan->link);
    orphan->trace = NULL;
    orphan->done = orphan_done;
    orphan->deferred = NULL;
    return orphan;
}

void coalescers_free(struct coalescers *coalescers)
{
    size_t at = 0;
    if (coalescers == NULL) {
        return;
    }
    for (struct coalescer *each = map_next(&coalescers->map, &at); each != NULL;
         each = map_next(&coalescers->map, &at)) {
        for (struct list *link = list_pop(&each->waiting); link != NULL; link = list_pop(&each->waiting)) {
            struct coalesced_ask *ask = container_of(link, struct coalesced_ask, link);
            CHECK(is_orphan(ask));
            buf_free(&ask->continuation);
            free(ask);
        }
        free(each);
    }
    for (struct list *link = list_pop(&coalescers->flights); link != NULL; link = list_pop(&coalescers->flights)) {
        struct flight *flight = container_of(link, struct flight, link);
        for (size_t i = 0; i < flight->len; i++) {
            CHECK(is_orphan(flight->asks[i]));
            free(flight->asks[i]);
        }
        free(flight);
    }
    map_close(&coalescers->map);
    free(coalescers);
}

size_t coalescers_len(const struct coalescers *coalescers)
{
    return coalescers->map.len;
}

static struct coalescer *coalescer_new(struct coalescers *coalescers, const struct coalescer_key *key, uint64_t hash)
{
    CHECK(key->key.len <= LIMIT_ACTOR_KEY_BYTES);
    struct coalescer *coalescer = mem_zalloc(sizeof *coalescer + key->key.len);
    memcpy(coalescer->text, key->key.ptr, key->key.len);
    coalescer->key = *key;
    coalescer->key.key = bytes_of(coalescer->text, key->key.len);
    coalescer->hash = hash;
    list_init(&coalescer->waiting);
    list_init(&coalescer->due);
    map_add(&coalescers->map, hash, coalescer);
    return coalescer;
}

static void set_due(struct coalescers *coalescers, struct coalescer *coalescer)
{
    list_remove(&coalescer->due);
    list_add_tail(&coalescers->due, &coalescer->due);
}

enum err coalescer_add(struct coalescers *coalescers, const struct coalescer_key *key, struct coalesced_ask *ask)
{
    uint64_t hash = hash_of(key);
    if (ask->item.len > LIMIT_COALESCED_ITEM_BYTES) {
        return ERR_TOO_LARGE;
    }
    struct coalescer *coalescer = map_find(&coalescers->map, hash, key);
    if (coalescer == NULL) {
        coalescer = coalescer_new(coalescers, key, hash);
    }
    if (coalescer->waiting_len >= LIMIT_COALESCED_WAITING) {
        return ERR_OVERLOADED;
    }
    ask->coalescer = coalescer;
    ask->waits = true;
    list_add_tail(&coalescer->waiting, &ask->link);
    coalescer->waiting_len++;
    set_due(coalescers, coalescer);
    return OK;
}

struct coalescer_key coalescer_key_of(const struct coalesced_ask *ask)
{
    return ask->coalescer->key;
}

static void leave(struct coalesced_ask *ask)
{
    list_remove(&ask->link);
    ask->coalescer->waiting_len--;
    ask->waits = false;
}

void coalescer_drop(struct coalesced_ask *ask)
{
    if (ask->waits && ask->continuation.len > 0) {
        list_add_tail(&ask->link, &orphan_new(ask)->link); /* in its place */
        ask->coalescer->waiting_len++;
        ask->continuation = (struct buf){0};
    }
    if (ask->waits) {
        leave(ask); /* the coalescer is due, or will be after the next answer */
    } else if (ask->flight != NULL) {
        ask->flight->asks[ask->place] = orphan_new(ask);
        ask->flight = NULL;
    }
}

static struct bytes item_to_send(const struct coalesced_ask *ask)
{
    return ask->continuation.len > 0 && ask->continuation.ptr[0] == RESUME_WITHOUT_ITEM ? BYTES_NONE : ask->item;
}

/* How many of the waiting items go into the next command, and their size. One with a continuation goes alone. */
static size_t count_next(const struct coalescer *coalescer, size_t *out_bytes)
{
    size_t count = 0, bytes = 0, extra = 0;
    list_each(link, &coalescer->waiting)
    {
        const struct coalesced_ask *ask = container_of(link, struct coalesced_ask, link);
        bytes += coalesced_size(item_to_send(ask));
        if (ask->continuation.len > 0) {
            if (count > 0) {
                break;
            }
            *out_bytes = bytes;
            return 1;
        }
        extra += ask->weight > ask->item.len ? ask->weight - ask->item.len : 0;
        if (count == LIMIT_COALESCED_ITEMS || (count > 0 && bytes + extra > LIMIT_COALESCED_BYTES)) {
            break;
        }
        count++;
        *out_bytes = bytes;
    }
    return count;
}

static void send_next(struct coalescers *coalescers, struct coalescer *coalescer)
{
    size_t bytes = 0, count = count_next(coalescer, &bytes);
    struct flight *flight = mem_zalloc(sizeof *flight + count * sizeof flight->asks[0]);
    struct buf items = {.ptr = mem_alloc(bytes), .cap = bytes}, continuation = {0};
    flight->coalescer = coalescer;
    list_add_tail(&coalescers->flights, &flight->link);
    for (; flight->len < count; flight->len++) {
        struct coalesced_ask *ask = container_of(coalescer->waiting.next, struct coalesced_ask, link);
        leave(ask);
        ask->flight = flight;
        ask->place = flight->len;
        flight->asks[flight->len] = ask;
        coalesced_add(&items, &ask->caller, item_to_send(ask));
        continuation = ask->continuation;
        ask->continuation = (struct buf){0};
    }
    flight->continuation = buf_bytes(&continuation);
    coalescer->flights++;
    coalescers->send(coalescers->ctx, &coalescer->key, buf_bytes(&items), flight);
    buf_free(&items);
    buf_free(&continuation);
}

void coalescers_turn_end(struct coalescers *coalescers)
{
    for (struct list *link = list_pop(&coalescers->due); link != NULL; link = list_pop(&coalescers->due)) {
        struct coalescer *coalescer = container_of(link, struct coalescer, due);
        while (coalescer->flights < LIMIT_COALESCED_FLIGHTS && coalescer->waiting_len > 0) {
            send_next(coalescers, coalescer);
        }
        if (coalescer->flights == 0) {
            map_remove(&coalescers->map, coalescer->hash, coalescer);
            free(coalescer);
        }
    }
}

static void defer(struct coalesced_ask *ask, struct bytes continuation, struct list *deferred)
{
    if (continuation.len > 0) {
        buf_add_bytes(&ask->continuation, continuation);
    }
    ask->waits = true;
    ask->coalescer->waiting_len++;
    list_add_tail(deferred, &ask->link);
    if (ask->deferred != NULL) {
        ask->deferred(ask);
    }
}

void coalescer_answered(struct coalescers *coalescers, struct flight *flight, enum err err, struct bytes body,
                        uint64_t index, uint64_t by)
{
    struct coalescer *coalescer = flight->coalescer;
    struct list deferred;
    list_init(&deferred);
    coalescer->flights--;
    set_due(coalescers, coalescer); /* so it lives until the turn's end, whatever is added or dropped below */
    for (size_t i = 0; i < flight->len; i++) {
        enum err own = err;
        struct bytes part = BYTES_NONE;
        if (err == OK && !coalesced_part(&body, &own, &part)) {
            own = ERR_INTERNAL; /* the reducer gave no answer for this part */
        }
        struct coalesced_ask *ask = flight->asks[i];
        ask->flight = NULL;
        if (err == OK && own == COALESCED_DEFERRED && (part.len > 0 || !is_orphan(ask))) {
            defer(ask, part, &deferred);
        } else {
            ask->done(ask, own, part, index, by);
        }
    }
    list_splice(&deferred, &coalescer->waiting); /* deferred items keep their order, ahead of newer ones */
    list_splice(&coalescer->waiting, &deferred);
    list_remove(&flight->link);
    free(flight);
}
