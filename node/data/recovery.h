/* Reads and checks everything in a data directory: how the last run ended, the state file page by page and row by row,
 * the log record by record, and whether state and log fit together. The start of a node, `belfry verify` and `belfry
 * recover` use it. */
#ifndef BELFRY_RECOVERY_H
#define BELFRY_RECOVERY_H

#include "cluster/raft_group.h"
#include "node/core/damage.h"
#include "storage/durable.h"
#include "storage/segment_scan.h"
#include "storage/segments.h"
#include "storage/state_check.h"

/* The state to start from. */
enum recovery_belief {
    BELIEVE_THE_RUN, /* as the last run left it: the file, or after a crash of the operating system its durable point */
    BELIEVE_THE_POINT, /* the durable point */
    BELIEVE_THE_FILE,  /* the state's file, as it is */
    BELIEVE_THE_LOG    /* no state, because the log holds everything */
};

struct recovery {
    /* Set by the caller. */
    const char *data;
    unsigned partitions;
    struct damage *damage; /* gets the findings */
    enum recovery_belief belief;
    const struct state *open_state; /* NULL, or the state to start from; its file is then not checked */
    bool is_first_layout;           /* written by commit 173472af */
    /* Called for every good row of the state; may be NULL. */
    void (*row)(void *ctx, unsigned partition, uint8_t table, struct bytes key, struct bytes value);
    void *ctx;
    atomic_uint_fast64_t *bytes_read; /* NULL, or a counter of progress: pages of the state, payloads of the log */
    size_t memory_bytes;              /* as in struct state_check */
    /* NULL, or the sizes from a valid hint (deferred_check.h). After a graceful stop or a kill the state then gets only
     * the quick check, unless anything turns out to be corrupt. */
    const struct state_size *hinted_sizes;

    /* The results. */
    bool is_deferred; /* the state has had only the quick check */
    struct durable_status status;
    bool has_state;
    struct state_partition *books; /* metadata of the state, by partition */
    struct state_size *sizes;      /* by partition */
    struct tree_stats tree;
    struct segment_scan scan; /* result of reading the log */
    bool from_log;            /* the state must be erased, because the log holds everything */
    /* By partition: hard state; the entries that are not in the state yet; and the terms of older entries, as far back
     * as the log has them without a gap. */
    struct raft_group_start *starts;
    uint64_t *last, *last_term; /* by partition: the last entry of the log */
    /* By partition: the state was installed from another replica, and the log does not say so yet. `starts` and `last`
     * already treat the log as one that begins behind the applied entry. Call recovery_restart_logs before all else. */
    bool *restart_log;
    uint64_t *highest_term; /* by partition: of any record, also behind damage */
    /* By partition: what applied_file.h says, as far as the log and the state confirm it; otherwise zeros. */
    struct applied_position *positions;
    uint64_t records;
    bool clean; /* the log's last record says that the node stopped in order */
    char why[512];
    char log_dir[4096];
    struct log_salvage *salvages; /* by partition */
    size_t *caps, *run_caps;
    uint64_t *begin, *begin_term; /* by partition: the log is known from the entry behind this one */
};

/* Changes nothing on disk. Damage is not an error; it goes into `damage`. Errors: ERR_IO: the directory cannot be read;
 * `why` says more. */
enum err recovery_run(struct recovery *recovery) MUST_USE;
/* Finishes installs that were interrupted between the switch of the state and the record of it in the log. Takes a
 * durable point of the state, then begins the logs anew. Call this before anything else is written; state and log must
 * be open, and nobody else may use them. Errors: ERR_IO, ERR_DISK_FULL. */
enum err recovery_restart_logs(struct recovery *recovery, struct state *state, struct segments *log) MUST_USE;
/* Frees the results; the payloads of entries only if `payloads` is true. */
void recovery_close(struct recovery *recovery, bool payloads);

#endif
