#include "node/data/log_tail.h"

#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/core/identity.h"
#include "node/data/data_lock.h"

static enum err read_log(struct recovery *recovery, const struct backup_manifest *manifest, char *why, size_t cap)
{
    recovery->partitions = manifest->partitions;
    recovery->damage = damage_new(manifest->partitions);
    enum err err = recovery_run(recovery);
    (void)snprintf(why, cap, "%s", recovery->why);
    TRY(err);
    if (damage_any(recovery->damage)) {
        (void)snprintf(why, cap, "%.200s is damaged: belfry verify says what, belfry recover keeps what is whole",
                       recovery->data);
        return ERR_CORRUPT;
    }
    for (unsigned p = 0; p < manifest->partitions; p++) {
        if (recovery->starts[p].applied_index > manifest->books[p].applied_index) {
            (void)snprintf(why, cap, "the backup is older than the state in %.200s: make a new one of it",
                           recovery->data);
            return ERR_CONFLICT;
        }
    }
    return OK;
}

enum err log_tail_open(struct log_tail *tail, const char *data, const struct backup_manifest *manifest, char *why,
                       size_t cap)
{
    struct identity identity;
    *tail = (struct log_tail){.recovery.data = data};
    (void)snprintf(why, cap, "%.200s cannot be used", data);
    tail->lock = data_lock(data, LOCK_SH);
    TRY(tail->lock < 0 ? ERR_CONFLICT : OK);
    TRY(identity_read(disk_posix(), data, "identity", &identity));
    if (!id_eq(identity.cluster, manifest->cluster) || identity.partitions + 1 != manifest->partitions) {
        (void)snprintf(why, cap, "%.200s belongs to another cluster than the backup", data);
        return ERR_CONFLICT;
    }
    return read_log(&tail->recovery, manifest, why, cap);
}

void log_tail_close(struct log_tail *tail)
{
    if (tail->recovery.damage != NULL) {
        recovery_close(&tail->recovery, true);
        damage_free(tail->recovery.damage);
    }
    if (tail->lock >= 0) {
        (void)close(tail->lock);
    }
}

enum err log_tail_add(const struct log_tail *tail, struct segments *log, uint16_t group, struct bytes members,
                      uint64_t *index, uint64_t *term)
{
    const struct raft_group_start *start = &tail->recovery.starts[group];
    for (size_t i = 0; i < start->entries_len; i++) {
        const struct raft_group_entry *entry = &start->entries[i];
        bool changes = entry->kind == ENTRY_CHANGE;
        if (entry->index != *index + 1) {
            continue; /* the backup has it */
        }
        struct segment_record record = {.type = RECORD_ENTRY,
                                        .kind = entry->kind,
                                        .group = group,
                                        .index = entry->index,
                                        .term = entry->term,
                                        .payload = entry->payload};
        if (changes && entry->index == 1) { /* the backup has nothing of the group, and a log begins with its members */
            record.payload = members;
        } else if (changes) {
            record.kind = ENTRY_BARRIER;
            record.payload = BYTES_NONE;
        }
        TRY(segments_add(log, &record));
        *index = entry->index;
        *term = entry->term;
    }
    return OK;
}
