/* Decides which overlays are due for a flush. The later a flush, the more changes share each page that it writes. But
 * unflushed entries take memory, will need room on the disk, keep the log from being truncated, and are replayed after
 * a crash. Each of these costs has a bound here. It does no I/O and reads no clock. */
#ifndef BELFRY_STORAGE_FLUSH_POLICY_H
#define BELFRY_STORAGE_FLUSH_POLICY_H

#include "storage/overlay.h"

enum {
    FLUSH_BUDGET_BYTES_MAX = 64 << 20,
    FLUSH_MEMORY_SHARE = 16,     /* of the node's memory budget */
    FLUSH_ROOM_SHARE = 16,       /* of the room on the disk or in the quota: a small row can take a whole page */
    FLUSH_PARTITION_SHARE = 8,   /* of the budget, for one overlay */
    FLUSH_SMALL_BYTES = 2 << 20, /* no share is smaller, and overlays share a transaction up to this size */
    FLUSH_LARGE_BYTES = 2 << 20, /* of large values in all overlays: they share no page, so waiting gains nothing */
    FLUSH_ERASED_ROWS = 16384,   /* in one overlay: a reader may have to pass over them once */
    FLUSH_AGE_MS = 30000,
    FLUSH_AGE_CHECKPOINTS = 15, /* an operator who shortens their interval wants a shorter replay and log */
    FLUSH_REPLAY_MS = 1500,     /* the time that applying all unflushed entries has taken */
    /* That bound stretches with the waits for the disk, because early flushes would make them longer: they write the
     * same pages again and again. Each wait excuses twice its time, up to this factor. It must not stretch for a few
     * cold pages, since larger overlays make every write wait for longer flushes. */
    FLUSH_REPLAY_COLD_FACTOR = 4,
    FLUSH_EXCUSED_PER_WAIT = 2,
    /* A burst leaves large overlays. The flush of everything after a quiet period would stall the writes that resume
     * just then. So a pause of this length begins to flush them, one at a time, and the next entry ends that. */
    FLUSH_PAUSE_MS = 100,
    FLUSH_PAUSE_BYTES = 8 << 20, /* in all overlays; less is flushed quickly, and should collect more changes */
    FLUSH_QUIET_ENTRIES = 16     /* after a period with no more, everything is flushed */
};

struct unflushed {
    struct overlay_usage usage; /* without bytes: the partition has no overlay */
    int64_t apply_ns;
    int64_t since_ns;         /* the time of its first entry, */
    uint64_t since_log_bytes; /* and the policy's log_bytes then */
    bool is_due;
    bool skips_turn;       /* a bound on size or time has made it due since its last turn; this outlasts the flush */
    uint64_t postponement; /* the number of the last one; 0: no flush of it has met a full disk */
};

struct flush_policy {
    struct unflushed *partitions;
    unsigned len, dirty, due; /* partitions: all, those with an overlay, and those that are due */
    unsigned postponed;       /* partitions whose flush did not fit */
    uint64_t postponements;
    size_t budget_bytes_max, budget_bytes;
    size_t memory_bytes; /* the budget, if the disk had room */
    int64_t age_ms;      /* at which an overlay is due; the owner may lower it */
    bool lacks_room;
    bool is_using_pause;
    size_t bytes, large_bytes; /* sums over the partitions, as is apply_ns */
    int64_t apply_ns;
    int64_t excused_ns; /* of the time that is added next; at most FLUSH_REPLAY_MS */
    uint64_t log_bytes; /* of all entries so far */
    size_t period_entries;
    bool was_busy;                 /* in the last period */
    int64_t period_end_ns;         /* of the last period, */
    uint64_t period_end_log_bytes; /* and log_bytes then */
    uint32_t hand;                 /* a fraction of a turn over all partitions; the owner may choose where it begins */
};

void flush_policy_init(struct flush_policy *policy, unsigned partitions, size_t budget_bytes);
void flush_policy_close(struct flush_policy *policy);
/* Shrinks the budget to what the room for rows allows, and by flushed overlays that snapshots still hold. */
void flush_policy_limit(struct flush_policy *policy, uint64_t room_bytes, size_t held_bytes);

/* An entry was applied, and has left the overlay with this usage. */
void flush_policy_add_entry(struct flush_policy *policy, unsigned partition, struct overlay_usage usage,
                            size_t payload_bytes, int64_t now_ns);
void flush_policy_add_time(struct flush_policy *policy, unsigned partition, int64_t apply_ns);
/* Entries have waited for the disk for so long. */
void flush_policy_add_wait(struct flush_policy *policy, int64_t wait_ns);
void flush_policy_flushed(struct flush_policy *policy, unsigned partition);
/* Its flush did not fit on the disk. It stays due, and until it is flushed only memory bounds the overlays. */
void flush_policy_postpone(struct flush_policy *policy, unsigned partition);
/* The order of flushes: the oldest first, but postponed ones last and in turn. Another may fit, and free pages. */
bool flush_policy_precedes(const struct unflushed *partition, const struct unflushed *other);

/* These make partitions due. */
void flush_policy_check_sums(struct flush_policy *policy);
void flush_policy_end_period(struct flush_policy *policy, int64_t now_ns);
void flush_policy_before_checkpoint(struct flush_policy *policy);
void flush_policy_want_all(struct flush_policy *policy);
/* No entry has come for FLUSH_PAUSE_MS. Call it only if flush_policy_can_use_pause. */
void flush_policy_use_pause(struct flush_policy *policy);

bool flush_policy_can_use_pause(const struct flush_policy *policy);
/* Whether a replay would take twice as long as its bound allows. */
bool flush_policy_is_behind(const struct flush_policy *policy);
/* Whether memory is so far over a bound that the partition's next entry must wait for a flush. */
bool flush_policy_is_overrun(const struct flush_policy *policy, unsigned partition);

#endif
