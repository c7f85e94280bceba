/* The thread that applies committed entries of all groups, in the order in which it gets them. A callback (the
 * reducers) carries out each entry. Its rows go to the partition's overlay, together with the applied index, so a
 * replay after a crash is exact.
 *
 * The outcome of an entry stays true even if the overlay is lost: the entry is in the log, and has the same outcome
 * when it is applied again. So neither answers nor readers wait for LMDB: the thread shows them each change at once
 * (state_show), and then tells the outcomes. Between batches it flushes the overlays that are due (flush_policy.h).
 * It loads their pages first, also between batches (flush_pages.h). While there are any overlays, its time is divided
 * into periods of LIMIT_APPLY_MS.
 *
 * A committed entry may come before this node's log has synced it. It is shown like any other, but a state that is
 * ahead of its log is corrupt, so its overlay is not flushed until then. The thread goes on with other work meanwhile.
 * It waits for the log only before a job, for a pin that flushes all, and when memory is overrun.
 *
 * A flush that does not fit on the disk is postponed to the next period, and entries are still applied. The thread
 * waits for room only for a job, and when memory is overrun. Damage or a failed write stops it for good: later batches
 * complete with the error, and nothing is applied any more. */
#ifndef BELFRY_STORAGE_STATE_WRITER_H
#define BELFRY_STORAGE_STATE_WRITER_H

#include <stdatomic.h>

#include "node/base/clock.h"
#include "node/base/list.h"
#include "node/base/thread_progress.h"
#include "storage/applied_file.h"
#include "storage/state.h"

struct apply_entry {
    uint8_t kind;
    uint64_t index, term;
    struct bytes payload; /* borrowed until done */
    void *outcome;        /* what the callback made of it */
    bool is_skipped;      /* for the callback: a later entry says to skip this one */
    bool is_sole;         /* for the callback: this process has proposed it as the only member */
};

struct apply_batch {
    struct list link;
    uint16_t group;
    struct apply_entry *entries;
    size_t len;
    uint64_t write_number; /* the log has the entries once state_writer_synced reports this; 0: it has them */
    bool told;             /* the writer's */
    enum err err;          /* set before done: OK, or why nothing of it was applied */
    /* On the writer's thread. First told: the outcomes, which are the submitter's then; not when it failed
     * before. NULL: nobody wants them. Then done, within a period: the payloads are free, or err. */
    void (*outcomes)(struct apply_batch *batch);
    void (*done)(struct apply_batch *batch);
};

/* Something else to be done to the state, in a transaction of its own after a flush of everything: in steps that are
 * short, for nothing is applied meanwhile. Owned by the submitter again when done is called, on the writer's thread. */
struct state_job {
    struct list link;
    uint64_t turn; /* the writer's: of so many batches submitted before */
    /* OK commits, anything else aborts; ERR_DISK_FULL and ERR_IO are tried again: it is called again then.
     * NULL: only the flush is wanted, and a full disk ends the job with ERR_DISK_FULL. */
    enum err (*run)(void *ctx, struct state *state);
    void *ctx;
    enum err err; /* set before done: OK: committed; what run returned; or why it could not be committed */
    void (*done)(struct state_job *job);
};

struct state_writer_options {
    struct state *state;
    struct clock *clock;
    /* Applies one entry. Anything but OK stops the writer; outcomes that were not told are dropped with drop. */
    enum err (*apply)(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry);
    void (*drop)(void *ctx, struct apply_entry *entry);
    /* Readers see more: for whoever waits for the applied index. Before the batches' or the job's done. committed: LMDB
     * has committed, or a period has ended. */
    void (*shown)(void *ctx, struct state *state, bool committed);
    void *ctx;
    unsigned partitions;
    int64_t checkpoint_ms;                    /* their interval */
    size_t budget_bytes;                      /* for the overlays */
    const char *data;                         /* the directory, for applied_file.h */
    const struct applied_position *recovered; /* NULL, or by partition what the last run had applied; copied */
    const atomic_int *log_err;                /* log_writer_stats.err */
    uint64_t node_id;                         /* so that the replicas of a partition flush it at different times */
};

struct state_writer_stats {
    atomic_uint_fast64_t commits, entries, ns, ns_max;
    atomic_uint_fast64_t loaded_pages; /* for flushes (flush_pages.h) */
    atomic_bool is_braking;            /* a checkpoint is late, so fewer pages are read at a time */
    atomic_int err;                    /* enum err that stopped it; ERR_DISK_FULL: a flush or job does not fit */
    atomic_int waited_ms;              /* with ERR_DISK_FULL: for about how long no entry could be stored */
    atomic_int failed_in;              /* the group whose entry failed last */
    struct thread_progress progress;   /* a step is an entry, a commit or a job */
};

struct state_writer; /* opaque */

struct state_writer *state_writer_new(const struct state_writer_options *options);
/* Applies what is queued and flushes, then joins the thread. Stop the log writer first. */
void state_writer_free(struct state_writer *writer);
/* Any thread. The list is empty then. */
void state_writer_submit(struct state_writer *writer, struct list *batches);
/* Any thread: runs it when the batches submitted before are applied, and before those that follow. */
void state_writer_run(struct state_writer *writer, struct state_job *job);
/* Any thread: the log has synced the partition's writes up to this number. Unlike an index, a number cannot belong to
 * an entry that was replaced. Numbers may start again after a job. */
void state_writer_synced(struct state_writer *writer, unsigned partition, uint64_t write_number);
/* Any thread. False while a flush is overdue: with ever new unsynced entries, the log would never catch up. */
bool state_writer_takes_unsynced(const struct state_writer *writer, unsigned partition);
/* Any thread: how many bytes the disk has for further rows. Until the first call it has none. */
void state_writer_set_room(struct state_writer *writer, uint64_t bytes);
/* One thread at a time, and not the writer's: pins the newest commit. Blocks until the writer is between transactions.
 * flushes_all: first it flushes all overlays, unless the disk is full or has failed. Errors: ERR_IO, ERR_SHUTTING_DOWN.
 */
enum err state_writer_pin(struct state_writer *writer, bool flushes_all, struct state_pin **out) MUST_USE;
/* The checkpoint of the last pin has ended, in whatever way. */
void state_writer_checkpointed(struct state_writer *writer);
const struct state_writer_stats *state_writer_stats(const struct state_writer *writer);
/* Whether it applies nothing any more. A full disk is no failure: it goes on when there is room. Any thread. */
bool state_writer_has_failed(const struct state_writer *writer);

#endif
