/* What a group knows of a message beyond its place: progress, result, and an end other than an acknowledgement
 * (ROW_NOTE). A note is erased with its message. Since command version 3. */
#ifndef BELFRY_ACTORS_QUEUE_JOB_NOTE_H
#define BELFRY_ACTORS_QUEUE_JOB_NOTE_H

#include "actors/queue/rows/group.h"

enum job_end { JOB_END_NONE, JOB_END_SKIPPED, JOB_END_MOVED };
/* A value is ANY_MARK and JSON text (node/codec/field_any.h), or this mark and a string. Empty: none. */
enum { JOB_NOTE_STRING_MARK = '"' };
struct job_note {
    struct fieldset set;
    struct bytes progress, result;
    int64_t end;
    int64_t first_date;     /* of its first attempt, once that is over (keep_metadata) */
    int64_t retained_until; /* renewal.h */
};

/* The values point into the row. Without a row, all is zero. */
enum err job_note_find(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t number, struct job_note *out) MUST_USE;
/* These do nothing if the message is erased already. */
enum err job_note_progress(struct queue *queue, struct queue_group *group, uint64_t number,
                           struct bytes value) MUST_USE;
enum err job_note_result(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes value) MUST_USE;
enum err job_note_end(struct queue *queue, struct queue_group *group, uint64_t number, enum job_end end) MUST_USE;
enum err job_note_first_date(struct queue *queue, struct queue_group *group, uint64_t number, int64_t date) MUST_USE;
enum err job_note_retain(struct queue *queue, struct queue_group *group, uint64_t number, int64_t until) MUST_USE;
/* The TIME_RENEWAL that a note has while it keeps its message beyond the retention. */
struct queue_key job_note_time_key(uint64_t tid, uint32_t gid, uint64_t number, int64_t retained_until);
/* Erases that time, if any. */
enum err job_note_erase_time(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t number) MUST_USE;
/* In all groups that are open. */
enum err job_notes_forget(struct queue *queue, uint64_t number) MUST_USE;

/* Errors: ERR_CORRUPT. */
enum err job_notes_check(struct queue *queue, const struct queue_group *group) MUST_USE;
enum err job_notes_repair(struct queue *queue, struct queue_group *group) MUST_USE;

#endif
