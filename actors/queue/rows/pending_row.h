/* The stored forms of a pending message: its ROW_PENDING, and its key among the ready messages. */
#ifndef BELFRY_ACTORS_QUEUE_PENDING_ROW_H
#define BELFRY_ACTORS_QUEUE_PENDING_ROW_H

#include "actors/queue/rows/group.h"

/* Borrows from *pending. Without flags, the value ends where it did before JOB_PROGRESS_SINCE. */
static inline struct bytes pending_bytes(const struct pending *pending)
{
    return bytes_of(pending, pending->flags != 0 ? sizeof *pending : offsetof(struct pending, flags));
}
/* Errors: ERR_CORRUPT. */
enum err pending_read(struct bytes row, struct pending *out) MUST_USE;

/* A ROW_READY. These sort by priority, and then by the number or, if there is one, by the retry position. */
struct ready_entry {
    uint64_t number;
    uint32_t priority;
    struct retry_position position;
};
struct queue_key ready_entry_key(const struct queue *queue, const struct queue_group *group, struct ready_entry entry);
/* Takes the part of the key after the row's letter. */
struct ready_entry ready_entry_read(struct bytes rest);

#endif
