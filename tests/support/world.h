/* Reducers of any kind over the model of rows: each command is applied to two replicas, which must answer the same and
 * end with the same rows; one that fails has written nothing, and after each the invariants of all kinds hold
 * (struct kind.check). A kind's own test makes the random commands. */
#ifndef BELFRY_TESTS_SUPPORT_WORLD_H
#define BELFRY_TESTS_SUPPORT_WORLD_H

#include "actors/kind.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

struct replica {
    struct model_rows rows;
    uint64_t index;
    char detail[128]; /* why the last command was refused, if it said so */
};

/* Partition 1, the only one. */
struct world {
    struct replica replicas[2];
    struct random random;
    int64_t now;                 /* rises with the commands */
    uint64_t sequence;           /* of the last command among those of the same millisecond */
    struct buf touched;          /* ids, one behind another: whoever watches one of them is woken */
    uint64_t results[ERR_COUNT]; /* how often each was answered */
    unsigned check_every;        /* with many rows, invariants are checked after so many commands */
};

void world_open(struct world *world, uint64_t seed);
/* Compares the rows of both. */
void world_close(struct world *world);
/* in: as the operation's table describes. Returns what both answered; reply is the caller's to close. */
enum err world_run(struct world *world, const struct kind *kind, uint8_t tag, struct bytes key, struct id caller,
                   const void *in, struct reply *reply);
/* Up to so many parcels arrive that reducers sent; returns how many. What sends some at another time needs another
 * `now`. */
unsigned world_deliver(struct world *world, unsigned most);
/* An account of that name, or an answer in world->results. */
void world_account(struct world *world, struct id id, const char *name);
/* Some rows are lost to damage: what is left is repaired (struct kind.repair), and goes on as if nothing had been. */
void world_lose_rows(struct world *world);
/* It is marked, forgotten by all kinds, and removed; what others hear of it waits in the outbox. After damage it may
 * have gone already. */
void world_end_account(struct world *world, struct id id);
/* What somebody's query gets, on the first replica as it is now. */
struct world_view {
    struct query_context ctx;
    struct rows *rows;
};
void world_look(struct world_view *out, struct world *world, struct id caller, struct arena *arena);

/* A query of the world's only partition. */
struct reading {
    struct query_context ctx;
    struct rows *rows;
};
/* For ctx.rows. */
struct rows *reading_rows(struct query_context *ctx, unsigned partition);

#endif
