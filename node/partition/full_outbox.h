/* While a target partition is down, the messages for it stay in the outboxes of the others (actors/events/relay.h). A
 * full outbox refuses the commands that would add to it, and no others. A reducer cannot know that before it writes, so
 * it gets these rows, which can take its writes back. */
#ifndef BELFRY_PARTITION_FULL_OUTBOX_H
#define BELFRY_PARTITION_FULL_OUTBOX_H

#include "node/base/arena.h"
#include "node/partition/command.h"
#include "storage/state.h"

/* All replicas must agree on it: another value needs a new command version. */
enum { FULL_OUTBOX_ROWS = 1000000 };

struct full_outbox {
    struct rows rows; /* give these to the reducer */
    struct rows *of;
    struct arena *arena;
    struct undo_record *newest;
    bool has_sent; /* the reducer has added to the outbox */
};

/* Whether this command must run on such rows. */
bool full_outbox_applies(const struct state_partition *metadata, const struct command *command);
void full_outbox_init(struct full_outbox *guard, struct rows *of, struct arena *arena);
/* Takes all writes back. Errors: those of rows_put. */
enum err full_outbox_undo(struct full_outbox *guard) MUST_USE;

#endif
