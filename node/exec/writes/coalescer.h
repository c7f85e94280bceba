/* Makes one log entry of what several procedures ask of one actor (procedure_coalesce). There is one coalescer for each
 * partition, kind, operation and actor's key. At the end of a turn of the loop it sends all items of the turn as one
 * command. While LIMIT_COALESCED_FLIGHTS of its commands are under way, it collects items until one of them is
 * answered. With more commands under way, items would wait less, but fewer would share an entry.
 *
 * Everything here belongs to one worker. This code knows nothing of nodes; the caller supplies the function that sends
 * a command (node/exec/writes/coalesced_commands.h). */
#ifndef BELFRY_COALESCER_H
#define BELFRY_COALESCER_H

#include "actors/shared/coalesced.h"
#include "node/base/list.h"

struct coalescers; /* opaque; each worker has one */
struct flight;

/* The part of one procedure. Whoever adds it owns it. */
struct coalesced_ask {
    /* Set before coalescer_add. The item is borrowed until the part is done or dropped. */
    struct caller caller;
    struct bytes item;
    size_t weight;             /* its bytes toward LIMIT_COALESCED_BYTES, if that is more than it has */
    const struct trace *trace; /* NULL: nobody wants to see it */
    /* Called once with the result. `part` is borrowed. The function may add and drop parts. */
    void (*done)(struct coalesced_ask *ask, enum err err, struct bytes part, uint64_t index, uint64_t by);
    /* Optional. Called when a command has deferred the item, which will be sent again. */
    void (*deferred)(struct coalesced_ask *ask);
    /* For coalescer.c only. */
    struct buf continuation; /* while a deferred part waits */
    struct list link;        /* in the coalescer, while the part waits */
    struct flight *flight;
    size_t place;
    bool waits; /* it is in the coalescer */
    struct coalescer *coalescer;
};

/* One command under way. */
struct flight {
    struct list link;
    struct coalescer *coalescer;
    struct bytes continuation; /* for the command; valid during coalescer_send */
    size_t len;
    struct coalesced_ask *asks[]; /* in order */
};

struct coalescer_key {
    unsigned partition;
    uint8_t kind, op;
    struct bytes key; /* the actor's key, at most LIMIT_ACTOR_KEY_BYTES */
};

/* Sends the items as one command. When the answer comes later, it calls coalescer_answered. */
typedef void coalescer_send(void *ctx, const struct coalescer_key *key, struct bytes items, struct flight *flight);

struct coalescers *coalescers_new(coalescer_send *send, void *ctx);
/* Forgets all parts, those under way too. Nobody may wait for them any more. */
void coalescers_free(struct coalescers *coalescers);
/* The number of coalescers that have work. */
size_t coalescers_len(const struct coalescers *coalescers);
/* Errors: ERR_OVERLOADED, ERR_TOO_LARGE; `done` is not called then. */
enum err coalescer_add(struct coalescers *coalescers, const struct coalescer_key *key,
                       struct coalesced_ask *ask) MUST_USE;
/* Of a part that waits to be sent. The key's bytes are valid until the turn ends. */
struct coalescer_key coalescer_key_of(const struct coalesced_ask *ask);
/* Gives up a part: `done` is not called any more. If its command was sent, it is still carried out,
 * and work that has begun is continued to its end. */
void coalescer_drop(struct coalesced_ask *ask);
/* Sends what can go, and frees coalescers that have no work left. Call this at the end of a turn. */
void coalescers_turn_end(struct coalescers *coalescers);
/* The result of a command: err, and if that is OK, the body of the reply. Frees the flight. */
void coalescer_answered(struct coalescers *coalescers, struct flight *flight, enum err err, struct bytes body,
                        uint64_t index, uint64_t by);

#endif
