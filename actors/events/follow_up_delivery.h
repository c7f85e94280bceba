/* Carries follow-ups (actors/shared/follow_up.h) from a partition's outbox to their targets.
 *
 * The request that has caused them does it, and so does an alarm if they remain. Both may run concurrently: a batch
 * always begins with the oldest row for its target, and the target skips the numbers that it has applied. */
#ifndef BELFRY_ACTORS_EVENTS_FOLLOW_UP_DELIVERY_H
#define BELFRY_ACTORS_EVENTS_FOLLOW_UP_DELIVERY_H

#include "actors/events/outbox_round.h"
#include "actors/services/parallel_commands.h"
#include "actors/shared/follow_up_row.h"

enum { FOLLOW_UPS_RESUME = 8, FOLLOW_UPS_APPLY = 35 };

/* The input of FOLLOW_UPS_APPLY, at the target. */
struct follow_up_batch {
    struct fieldset set;
    int64_t source;
    struct bytes follow_ups; /* objects: struct follow_up */
};
extern const struct field follow_up_batch_fields[];
enum err follow_ups_apply_reduce(struct command_context *ctx, const void *in, struct reply *reply);
unsigned follow_up_batch_items(const void *in);

struct follow_up_delivery {
    struct follow_up_request request;
    /* One round: a batch for each target, and the key of its last row. Those delivered move to the front. */
    struct parallel_command *batches;
    struct outbox_key *last_keys;
    unsigned len, delivered, rounds;
    bool has_more;
    enum err failure;
    uint64_t system_index; /* the entry that has applied the batch for the system partition; 0: none */
    struct outbox_key audit_key;
    struct outbox_receipt receipt;
};
extern const struct step follow_ups_deliver_steps[], follow_ups_resume_steps[];
int64_t follow_ups_due(struct rows *rows);

#endif
