/* The thread that makes log batches durable. It writes and syncs the batches of all workers that wait at that moment
 * with one write and one fdatasync (group commit). A second thread prepares and drops segment files. If the disk is
 * full, the writer waits for room, and nothing is acknowledged meanwhile. A failed write or sync ends the thread. */
#ifndef BELFRY_STORAGE_LOG_WRITER_H
#define BELFRY_STORAGE_LOG_WRITER_H

#include <stdatomic.h>

#include "node/base/clock.h"
#include "node/base/histogram.h"
#include "node/base/list.h"
#include "node/base/thread_progress.h"
#include "storage/segments.h"

/* Owned by the submitter again when done is called, on the writer's thread. Payloads are
 * borrowed until then. err is OK; from the first failure on ERR_IO; ERR_DISK_FULL when it was stopped
 * while it waited for room. */
struct log_batch {
    struct list link;
    struct segment_record *records;
    size_t len, cap;
    void (*done)(struct log_batch *batch, enum err err);
};

struct log_writer_stats {
    atomic_uint_fast64_t records, bytes, helper_failures, sync_ns_max;
    struct histogram syncs; /* each write and sync */
    struct histogram seals; /* the same for the records without effect that an idle log writes */
    atomic_int err;         /* enum err: ERR_DISK_FULL while it waits for room, ERR_IO once it has failed for good */
    atomic_bool low;        /* no room on the disk for the next segment file */
    struct thread_progress progress;
};

struct log_writer; /* opaque */

/* After a sync that several batches have shared, the next one begins `us` after it at the earliest, and so gathers
 * more: disks allow only so many operations a second. The only client of a node hardly ever waits. */
struct sync_gap {
    int64_t us;           /* below a second */
    uint64_t min_records; /* no gap follows a smaller sync: its few clients all wait already */
};

enum { SYNC_GAP_MIN_RECORDS = 16 };

struct log_writer *log_writer_new(struct segments *log, unsigned groups, struct clock *clock, struct sync_gap gap);
/* Writes what is queued, then joins the threads. The segments stay the caller's. */
void log_writer_stop(struct log_writer *writer);
/* Stops it first, if need be. */
void log_writer_free(struct log_writer *writer);
/* Any thread. */
void log_writer_submit(struct log_writer *writer, struct log_batch *batch);
/* Any thread: makes an idle writer write and sync a record without effect, so that its progress shows the disk's. */
void log_writer_probe(struct log_writer *writer);
/* Any thread: entries at or below keep_after[group] are not needed any more. */
void log_writer_release(struct log_writer *writer, const uint64_t *keep_after);
const struct log_writer_stats *log_writer_stats(const struct log_writer *writer);

void log_batch_add(struct log_batch *batch, const struct segment_record *record);

#endif
