/* One round of an alarm that empties a range of the outbox. It sends a batch to all targets concurrently, and then
 * erases what they have acknowledged with one command. So its duration does not grow with the number of partitions.
 *
 * A batch always begins with its target's oldest row, and the target skips the numbers that it has applied. That keeps
 * the order within a pair of partitions, however often and however late a batch arrives.
 *
 * A round does not wait for a slow target. That target gets no further batch until it responds, and a later round
 * erases its rows (actors/services/outbox_sender.h). */
#ifndef BELFRY_ACTORS_EVENTS_OUTBOX_ROUND_H
#define BELFRY_ACTORS_EVENTS_OUTBOX_ROUND_H

#include "actors/kind.h"
#include "actors/shared/outbox.h"

enum { RELAY_DELIVERED = 33, OUTBOX_ERASE = 36 };

/* The input of OUTBOX_ERASE, at the source. */
struct outbox_receipt {
    struct fieldset set;
    struct bytes delivered; /* outbox keys, one after another: each goes, with the earlier ones for its target */
    struct bytes logged;    /* outbox keys of audit records */
};
/* The input of RELAY_DELIVERED, which erases the parcels of one target. All releases know it. */
struct relay_delivered {
    struct fieldset set;
    int64_t target, last;
};
extern const struct field outbox_receipt_fields[], relay_delivered_fields[];
enum err outbox_erase_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err relay_delivered_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct outbox_batch {
    const void *in; /* the input of the command at the target, in arena memory; NULL: nothing is due */
    uint64_t last_number;
    size_t bytes;
    uint8_t op;    /* 0: that of the delivery */
    bool has_more; /* the target has further rows */
};

/* How the rows of a range are delivered. */
struct outbox_delivery {
    enum outbox_range range;
    uint8_t op;
    const char *actor_key;
    enum err (*gather)(struct procedure *p, struct rows *rows, unsigned target, struct outbox_batch *out);
};

/* The state of the alarm's procedure. */
struct outbox_round {
    const struct outbox_delivery *delivery;
    struct outbox_receipt receipt;
    bool has_more; /* behind one of its batches */
};

/* Call this as the only step of the alarm's procedure. */
enum err outbox_round_begin(struct procedure *p, const struct outbox_delivery *delivery) MUST_USE;

#endif
