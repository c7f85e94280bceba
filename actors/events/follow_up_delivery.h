/* Carries follow-ups (actors/shared/follow_up.h) from a partition's outbox to their targets.
 *
 * The request that has caused them does it, and so does an alarm if they remain. Both may run concurrently: a batch
 * always begins with the oldest row for its target, and the target skips the numbers that it has applied. */
#ifndef BELFRY_ACTORS_EVENTS_FOLLOW_UP_DELIVERY_H
#define BELFRY_ACTORS_EVENTS_FOLLOW_UP_DELIVERY_H

#include "actors/kind.h"
#include "actors/shared/follow_up_row.h"

enum { FOLLOW_UPS_RESUME = 8, FOLLOW_UPS_APPLY = 35, FOLLOW_UPS_ERASE = 36 };

/* The input of FOLLOW_UPS_APPLY, at the target. */
struct follow_up_batch {
    struct fieldset set;
    int64_t source;
    struct bytes follow_ups; /* objects: struct follow_up */
};
/* The input of FOLLOW_UPS_ERASE, at the source. */
struct follow_up_receipt {
    struct fieldset set;
    struct bytes delivered; /* outbox keys, one after another: each goes, with the earlier ones for its target */
    struct bytes logged;    /* outbox keys of audit records */
};
extern const struct field follow_up_batch_fields[], follow_up_receipt_fields[];
enum err follow_ups_apply_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err follow_ups_erase_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct follow_up_delivery {
    struct follow_up_request request;
    /* One round: a batch for each target, and the key of its last row. */
    struct follow_up_batch *batches;
    struct outbox_key *last_keys;
    unsigned len, delivered, rounds;
    bool has_more;
    enum err failure;
    uint64_t system_index; /* the entry that has applied the batch for the system partition; 0: none */
    struct outbox_key audit_key;
    struct follow_up_receipt receipt;
};
extern const struct step follow_ups_deliver_steps[], follow_ups_resume_steps[];
int64_t follow_ups_due(struct rows *rows);

#endif
