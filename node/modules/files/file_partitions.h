/* For each partition: how far this node is on the way to having its files, or whether it may give them up.
 *
 * Rows also are absent while a partition is remote, being erased or being installed. So every decision to erase bytes
 * goes through file_partitions_find, which tells these cases from a deleted file. It belongs to the first worker. */
#ifndef BELFRY_FILES_FILE_PARTITIONS_H
#define BELFRY_FILES_FILE_PARTITIONS_H

#include "actors/files/files.h"
#include "node/core/node.h"

/* Each phase has a fixed goal, so that new uploads cannot keep it from ending. */
enum file_phase {
    FILE_PHASE_ABSENT,  /* the rows are not here */
    FILE_PHASE_CONTACT, /* hears from the leader what is committed */
    FILE_PHASE_APPLY,   /* applies that much */
    FILE_PHASE_SEARCH,  /* compares the rows with the disk */
    FILE_PHASE_FETCH,   /* fetches what the search has found missing */
    FILE_PHASE_COMPLETE /* follows the file log */
};

enum file_scan {
    FILE_SCAN_NONE,
    FILE_SCAN_LOOSE, /* unattached files: they include unfinished uploads, which the file log does not name */
    FILE_SCAN_ALL
};

struct file_partition {
    enum file_phase phase;
    int64_t phase_ms; /* when it began */
    uint64_t goal;    /* of FILE_PHASE_APPLY */
    /* As of the last snapshot that was looked at. `configuration` is the log index of the group's members. */
    uint64_t applied, installed, configuration;
    struct id place; /* in the file log */
    enum file_scan scan_due;
    bool is_last_batch; /* the batch under way ends the search */
    bool is_replaced;   /* a snapshot has replaced its rows since it was last complete */
    uint64_t searched;  /* the newest configuration since which the rows were compared with the disk */
    /* While it is absent, by the cluster's clock; 0: not yet. Since when it is absent, and when its holders began to
     * report all its files. */
    int64_t left_ms, safe_ms;
    bool is_released; /* its files may be erased */
};

struct file_partitions {
    struct node_worker *worker;
    struct file_partition list[]; /* by number. The system partition has no files, and only passes through the phases */
};

struct file_partitions *file_partitions_new(struct node_worker *worker);
void file_partitions_enter(struct file_partitions *partitions, unsigned number, enum file_phase phase);
/* Moves a partition on as far as FILE_PHASE_SEARCH, or to FILE_PHASE_ABSENT. may_return: an absent one may come back,
 * because no work on its files is left over. Call it on each tick. */
void file_partitions_tend(struct file_partitions *partitions, unsigned number, bool may_return);
/* Decides which absent partitions are released. Returns true if one is new. Call it about once a second. */
bool file_partitions_release(struct file_partitions *partitions);
/* Whether the node is not ready without the partition's files. It is while a partition is only being moved here. */
bool file_partitions_is_required(const struct file_partitions *partitions, unsigned number);
/* Whether the partition's files are being moved here, so that --move-rate-mib applies. */
bool file_partitions_is_moving_in(const struct file_partitions *partitions, unsigned number);

/* Returns the partition's rows in the worker's snapshot, or NULL if they are not all there. Notices new members and
 * installed snapshots, and schedules the scans that these need. */
struct rows *file_partitions_look(struct file_partitions *partitions, unsigned number);

enum file_verdict {
    FILE_WANTED,    /* *out is its row, in the worker's snapshot */
    FILE_UNWANTED,  /* it has no row, or its partition is released */
    FILE_ELSEWHERE, /* its partition's rows are not here: leave its bytes alone */
    FILE_UNREADABLE
};
enum file_verdict file_partitions_find(const struct file_partitions *partitions, struct id id, struct file *out);

#endif
