/* Sends the end of a child to its parent's partition, in the command that ends it (forks/fork.h). Consecutive ends of
 * siblings share one report, so acknowledging a batch writes one outbox row.
 *
 * A child does not record that it has reported, because that would rewrite its note. So it may report several ends.
 * The relay keeps their order, and the parent's slot decides which of them counts (child_state_may_become). */
#ifndef BELFRY_ACTORS_QUEUE_FORK_REPORT_H
#define BELFRY_ACTORS_QUEUE_FORK_REPORT_H

#include "actors/queue/rows/fork_note.h"

enum { PARCEL_FORK_CHILDREN = 202, PARCEL_FORK_REPORTS = 203 }; /* never reused */
enum { FORK_INDEX_BYTES = 2 };                                  /* a child's position in its fork, little-endian */

/* An item of PARCEL_FORK_REPORTS. */
struct fork_report {
    struct fieldset set;
    struct bytes link;           /* a packed struct fork_link */
    struct bytes indexes, slots; /* one of each for each child; the slots lack their targets */
};
extern const struct field fork_report_fields[];

/* Reports that the job has ended in this group. It does nothing unless the job is a child. */
enum err fork_report_end(struct queue *queue, struct queue_group *group, uint64_t number,
                         enum child_state state) MUST_USE;
/* The same for a message that is about to be erased. */
enum err fork_report_erasure(struct queue *queue, struct queue_group *group, uint64_t number,
                             enum drop_reason reason) MUST_USE;
/* Reports children that were not stored. */
enum err fork_report_undeliverable(struct command_context *ctx, struct bytes link, struct bytes indexes) MUST_USE;
/* A part of queue_save. */
enum err fork_report_save(struct queue *queue) MUST_USE;

#endif
