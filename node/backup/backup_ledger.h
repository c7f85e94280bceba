/* What a history knows of its own backups.
 *
 * A cloned or rolled-back machine has its original's cluster id, and may write to the same place. Neither times nor
 * log indexes tell their backups apart: a clone may run later, and a busy one is soon ahead in every partition.
 *
 * So each backup and each increment is *recorded* in the system partition, after its cut and before its file exists.
 * The invariant: a state that has the record has all writes of that backup. For example, a machine is copied on
 * Tuesday. Both have Monday's record, but only the original has Wednesday's. A restore keeps the records, and adds the
 * position that it has reached in the old cluster's logs.
 *
 * The manifest has the log index of its record. So a state that has passed that index without the record is of another
 * history. A backup of an earlier release, or of a node that is stopped or has no quorum, is not recorded.
 * backup_branches.h draws the conclusions. Calls block. */
#ifndef BELFRY_BACKUP_LEDGER_H
#define BELFRY_BACKUP_LEDGER_H

#include "actors/system/backup_records.h"
#include "node/backup/backup_client.h"
#include "node/backup/backup_place.h"

/* Whether a history descends from a point. */
enum ancestry {
    ANCESTRY_UNKNOWN,
    ANCESTRY_OWN,
    ANCESTRY_FOREIGN /* the point has a log entry that the history lacks */
};

/* The records of one state. */
struct backup_ledger {
    struct id cluster;
    uint64_t horizon;   /* it has all records of its history up to this log index */
    struct buf records; /* of struct backup_record, in the order of their keys */
    struct buf origins; /* of struct backup_manifest, with only the cluster and its positions */
};

/* The ledger is zeroed. Close it in any case. */
enum err backup_ledger_load(struct backup_ledger *ledger, struct id cluster, struct state *state) MUST_USE;
/* The same from the first rows of a full backup. It stays empty if that is corrupt, or no key opens it. */
enum err backup_ledger_read(struct backup_ledger *ledger, struct backup_place *place, const char *name,
                            const struct secrets *keys, char *out_why) MUST_USE;
/* For backup_sink.row. It ends the reading with ERR_SHUTTING_DOWN after the last record. */
enum err backup_ledger_add_row(void *ledger, unsigned partition, uint8_t table, struct bytes key,
                               struct bytes value) MUST_USE;
void backup_ledger_close(struct backup_ledger *ledger);

/* These return NULL if the ledger has none. */
const struct backup_record *backup_ledger_find(const struct backup_ledger *ledger, int64_t created_ms,
                                               uint64_t system_hash);
const struct backup_manifest *backup_ledger_origin(const struct backup_ledger *ledger, struct id cluster);
/* For a backup that cannot be read: whether it is dated after the first record, and no record has its name. */
bool backup_ledger_lacks_name(const struct backup_ledger *ledger, int64_t named_ms);

/* Has the node record a backup whose cut is taken. Returns the value for backup_manifest.record_index. */
uint64_t backup_ledger_record(struct backup_client *client, uint64_t replica, struct backup_record record);
/* For a restore: notes how far the state has come in the manifest's cluster. It commits a transaction of its own.
 * is_share: the state holds only some partitions, so the manifest has the positions. */
enum err backup_ledger_add_origin(struct state *state, const struct backup_manifest *manifest, bool is_share) MUST_USE;

#endif
