/* Records which messages of an export a shard has stored, so that parts of a file can come in any order, and twice.
 *
 * Invariant: a message above `watermark` is stored if and only if its bit in ROW_IMPORTED is set, because one command
 * does both. It is a bitmap, not ranges: an import into more partitions scatters the sequences over the shards.
 *
 * Before EXACT_IMPORT_SINCE, a shard kept only the highest sequence. That becomes the watermark. Messages up to it are
 * never stored again, but nothing says that they were stored (import_confirm.h). */
#ifndef BELFRY_ACTORS_QUEUE_IMPORT_PROGRESS_H
#define BELFRY_ACTORS_QUEUE_IMPORT_PROGRESS_H

#include "actors/queue/rows/group.h"

/* Of one export, enough for 33 million messages. Beyond that, the watermark rises over the lowest block. */
enum { IMPORT_BLOCK_BITS = 8192, IMPORT_BLOCKS_MAX = 4096 };

/* ROW_IMPORT. */
struct import_progress {
    struct fieldset set;
    int64_t sequence, id; /* of the message that was stored last */
    int64_t jobs_placed;  /* of that message */
    /* Stored since EXACT_IMPORT_SINCE. */
    int64_t watermark, watermark_id; /* a sequence, and its message's id; 0: unknown */
    int64_t blocks;                  /* ROW_IMPORTED rows */
    struct bytes jobs;               /* of the last message, until all are placed */
    /* From the key. */
    int64_t export_id;
};

enum import_standing { IMPORT_MISSING, IMPORT_STORED, IMPORT_UNKNOWN };

/* Errors: ERR_NOT_FOUND; *out is then the progress of a new export. */
enum err import_progress_find(struct queue *queue, int64_t export_id, struct import_progress *out) MUST_USE;
/* A new export may displace the one with the smallest id, which is the oldest. */
enum err import_progress_open(struct queue *queue, int64_t export_id, struct import_progress *out) MUST_USE;
enum err import_progress_standing(struct queue *queue, const struct import_progress *progress, int64_t sequence,
                                  enum import_standing *out) MUST_USE;
/* The message was IMPORT_MISSING, and is now stored with this id. */
enum err import_progress_add(struct queue *queue, struct import_progress *progress, int64_t sequence,
                             uint64_t id) MUST_USE;
enum err import_progress_save(struct queue *queue, struct import_progress *progress) MUST_USE;

#endif
