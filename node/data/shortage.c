/* Chooses the remedy for a lack of disk space, explains it, and carries it out. */
#include "node/data/shortage.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/core/damage.h"
#include "node/core/disk_reserve.h"
#include "node/core/free_pages.h"
#include "node/data/compact.h"
#include "node/data/reclaim.h"
#include "node/data/rejoin.h"
#include "node/membership/members.h"
#include "node/membership/shortage_reports.h"
#include "node/partition/holding.h"
#include "node/partition/install_room.h"
#include "storage/compaction.h"
#include "storage/map_size.h"

#define DISCARDED "identity.discarded"
#define ATTEMPTED "space-recovery" /* exists for REST_MS after an attempt */

enum {
    PATIENCE_MS = 30000, /* checkpoints, or another program, may free space meanwhile */
    CONSENT_MS = 5000,   /* longer than a report or a status stays fresh */
    NOTICE_MS_MIN = 1000,
    NOTICE_MS_MAX = 15000,
    REST_MS = 600000,
    WORTH_BYTES = 16 << 20,
    MARGIN_SHARE = 16,
    LOG_SEGMENTS = 2, /* of an empty node */
    MEMBERS_MIN = 3
};

enum remedy { REMEDY_NONE, REMEDY_COMPACT, REMEDY_REBUILD };

struct shortage {
    int64_t checked_ms;
    int64_t since_ms;   /* of the shortage; 0: there is none */
    int64_t planned_ms; /* since when `planned` has been possible */
    enum remedy planned;
    int64_t rests_until_ms; /* 0: there was no recent attempt */
    int64_t rebuild_ms;     /* when the node asked for the restart that rebuilds it */
};

struct symptoms {
    bool is_stuck, is_bloated, is_outdated;
    unsigned partition;     /* of the largest refused snapshot */
    uint64_t refused_bytes; /* 0: there is none */
};

extern struct module shortage_module;

static unsigned long long mib(uint64_t bytes)
{
    return (bytes + (1 << 20) - 1) >> 20;
}

/* ---- symptoms ---- */

bool shortage_blocks_replica(const struct node *node)
{
    for (unsigned p = 0; p < node->partitions_len; p++) {
        const struct partition *partition = &node->partitions[p];
        bool has_copy = holding_cluster_size(node) <= HOLDING_SMALL_NODES ? !partition_is_outside(partition)
                                                                          : !partition_is_remote(partition);
        if (has_copy && install_room_refused_bytes(partition) > 0) {
            return true;
        }
    }
    return false;
}

static struct symptoms find_symptoms(const struct node *node)
{
    struct symptoms found = {.is_stuck = atomic_load(&state_writer_stats(node->state_writer)->err) == ERR_DISK_FULL ||
                                         atomic_load(&log_writer_stats(node->log_writer)->err) == ERR_DISK_FULL,
                             .is_bloated = node_disk_is_low(node) &&
                                           state_file_bytes(node->state) >= state_used_bytes(node->state) + WORTH_BYTES,
                             .is_outdated = shortage_blocks_replica(node)};
    for (unsigned p = 0; p < node->partitions_len; p++) {
        uint64_t bytes = install_room_refused_bytes(&node->partitions[p]);
        if (bytes > found.refused_bytes) {
            found.refused_bytes = bytes;
            found.partition = p;
        }
    }
    return found;
}

static void describe(const struct node *node, const struct symptoms *found, struct buf *text)
{
    if (found->is_stuck) {
        buf_add_lit(text, "it cannot store new entries");
    } else if (found->refused_bytes > 0) {
        buf_printf(text, "a snapshot of partition %u does not fit", found->partition);
        if (found->refused_bytes > 1) {
            buf_printf(text, " (%llu MiB; %llu are available)", mib(found->refused_bytes),
                       (unsigned long long)disk_reserve_row_room(node, false) >> 20);
        }
    } else {
        uint64_t used = state_used_bytes(node->state);
        buf_printf(text, "its state file has %llu MiB of free pages", mib(state_file_bytes(node->state) - used));
    }
}

/* ---- remedies ---- */

/* The space for rows, if the node deleted its state and its log. */
static uint64_t capacity_bytes(const struct node *node)
{
    uint64_t segment = config_segment_bytes(&node->config);
    uint64_t overhead =
        ((uint64_t)node->config.disk_reserve_mib << 20) + LIMIT_DISK_SPARE_BYTES + LOG_SEGMENTS * segment;
    uint64_t bytes = disk_folder_bytes(node->config.data, "state") + disk_folder_bytes(node->config.data, "log") +
                     compact_available_bytes(node);
    overhead += segments_pool_bytes(node->segments); /* counted twice above */
    return MIN(bytes - MIN(bytes, overhead), map_size_bytes());
}

static bool compaction_suffices(const struct node *node, const struct symptoms *found)
{
    uint64_t needed = compaction_needed_bytes(node->state);
    return !found->is_stuck && (found->is_bloated || free_pages_get(node).scattered_bytes >= WORTH_BYTES) &&
           compact_available_bytes(node) >= needed && capacity_bytes(node) >= needed + found->refused_bytes;
}

/* Returns what the node can do by itself, and appends that, or what the operator can do. */
static enum remedy choose(struct node *node, const struct symptoms *found, const struct shortage_verdicts *verdicts,
                          struct buf *text)
{
    bool compacts = compaction_suffices(node, found);
    bool has_peers = node->config.join[0] != 0 && members_count(node->members) >= MEMBERS_MIN;
    uint64_t needed = verdicts->bytes + verdicts->bytes / MARGIN_SHARE, capacity = capacity_bytes(node);
    if (free_pages_get(node).retained_bytes > 0) { /* a backup would also keep a deleted file's space */
        buf_add_lit(text, "; an open snapshot retains pages: end any stalled `belfry backup`");
    } else if (compacts && (!has_peers || verdicts->needed_by >= 0)) {
        buf_add_lit(text, "; run `belfry compact` on it");
    } else if (compacts) {
        buf_add_lit(text, "; it will restart and compact");
        return REMEDY_COMPACT;
    } else if (!has_peers || !(found->is_stuck || found->is_bloated || found->is_outdated)) {
        buf_add_lit(text, "; enlarge the volume, or delete data");
    } else if (verdicts->needed_by >= 0) {
        buf_printf(text,
                   "; it keeps its data until the leader of partition %d confirms a ready majority without it: repair "
                   "or upgrade the other nodes, or enlarge the volume",
                   verdicts->needed_by);
    } else if (needed > capacity) {
        buf_printf(text,
                   "; it recovers from its peers once their data fits, which needs %llu MiB more: delete data, or "
                   "enlarge the volume",
                   mib(needed - capacity));
    } else {
        buf_add_lit(text, "; it will discard its data and recover from its peers");
        return REMEDY_REBUILD;
    }
    return REMEDY_NONE;
}

static enum err rename_durably(const char *data, const char *from, const char *to)
{
    char from_path[PATH_MAX], to_path[PATH_MAX];
    disk_path(data, from, from_path);
    disk_path(data, to, to_path);
    TRY(disk_posix()->rename(disk_posix(), from_path, to_path));
    return disk_posix()->sync_dir(disk_posix(), data);
}

static void begin_remedy(struct node_worker *worker, struct shortage *shortage, const char *text)
{
    struct node *node = worker->node;
    struct disk_file *file;
    char path[PATH_MAX];
    disk_path(node->config.data, ATTEMPTED, path);
    if (disk_posix()->open(disk_posix(), path, true, &file) == OK) {
        disk_posix()->close(file);
    }
    shortage->rests_until_ms = shortage->checked_ms + REST_MS;
    if (shortage->planned == REMEDY_COMPACT) {
        reclaim_restart_and_compact(worker, text);
        return;
    }
    shortage->rebuild_ms = shortage->checked_ms;
    log_text(node->log, LOG_WARN, "restarting", "%s", text);
    (void)kill(getpid(), SIGUSR2); /* node/main.c */
}

/* A peer may have failed during the shutdown, so the node asks again, as a corrupt one does. */
static void stopped(struct node *node)
{
    const struct shortage *shortage = module_state(node, &shortage_module);
    const struct identity identity = {.cluster = node->cluster_id, .node = node->id};
    if (shortage->rebuild_ms == 0 || shortage->checked_ms - shortage->rebuild_ms > CONSENT_MS ||
        !rejoin_is_restart_wanted()) {
        return; /* if ticks went on, the restart was cancelled, and this is another stop */
    }
    /* Until its election timer fires, a peer still reports the leader that it had with this node. */
    uv_sleep((unsigned)MIN(NOTICE_MS_MIN + 3 * node->config.election_timeout_ms, NOTICE_MS_MAX));
    enum err err = rejoin_is_possible(&node->config, node->log, &identity)
                       ? rename_durably(node->config.data, "identity", DISCARDED)
                       : ERR_NO_QUORUM;
    if (err == OK) {
        log_text(node->log, LOG_WARN, "the disk is full: data discarded, recovering from peers", "%s",
                 node->config.data);
    } else {
        log_text(node->log, LOG_WARN, "recovery from peers is postponed", "%s: check the nodes in --join",
                 err_code(err));
    }
}

enum err shortage_finish_rebuild(const char *data)
{
    if (!disk_exists(data, DISCARDED) || disk_exists(data, "identity")) {
        return OK;
    }
    TRY(rejoin_discard(data));
    return rename_durably(data, DISCARDED, ATTEMPTED);
}

/* ---- the module ---- */

static void plan(struct node_worker *worker, struct shortage *shortage, const struct symptoms *found)
{
    struct node *node = worker->node;
    const struct shortage_verdicts verdicts = shortage_reports_verdicts(node);
    int64_t now_ms = shortage->checked_ms;
    struct buf text = {0};
    describe(node, found, &text);
    enum remedy remedy = choose(node, found, &verdicts, &text);
    if (remedy != REMEDY_NONE && now_ms < shortage->rests_until_ms) {
        buf_printf(&text, " in %lld s", (long long)(shortage->rests_until_ms - now_ms) / 1000);
        remedy = REMEDY_NONE;
    } else if (remedy != REMEDY_NONE && atomic_load(&node->draining)) {
        buf_add_lit(&text, " when it no longer drains");
        remedy = REMEDY_NONE;
    }
    buf_add_char(&text, 0);
    if (remedy != shortage->planned || !verdicts.has_turn) {
        shortage->planned = remedy;
        shortage->planned_ms = now_ms;
    }
    shortage_reports_send(worker, (const char *)text.ptr, remedy != REMEDY_NONE, found->is_stuck || found->is_outdated);
    if (remedy != REMEDY_NONE && now_ms - shortage->since_ms >= PATIENCE_MS &&
        now_ms - shortage->planned_ms >= CONSENT_MS) {
        begin_remedy(worker, shortage, (const char *)text.ptr);
    }
    buf_free(&text);
}

static void note_no_shortage(struct node_worker *worker, struct shortage *shortage)
{
    if (shortage->since_ms != 0) {
        shortage_reports_send(worker, "", false, false);
    }
    shortage->since_ms = 0;
    shortage->planned = REMEDY_NONE;
    if (shortage->rests_until_ms != 0 && shortage->checked_ms >= shortage->rests_until_ms) {
        char path[PATH_MAX];
        disk_path(worker->node->config.data, ATTEMPTED, path);
        (void)unlink(path);
        shortage->rests_until_ms = 0;
    }
}

static void note_needed_votes(struct node_worker *worker)
{
    for (unsigned p = 0; p < worker->node->partitions_len; p++) {
        const struct partition *partition = &worker->node->partitions[p];
        if (install_room_refused_bytes(partition) > 0) {
            install_room_set_needed(partition, members_need_own_vote(worker, p));
        }
    }
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct shortage *shortage = module_state(node, &shortage_module);
    int64_t now_ms = clock_boot_ms(node->clock);
    if (now_ms - shortage->checked_ms < SHORTAGE_REPORT_MS || atomic_load(&node->leaving)) {
        return;
    }
    shortage->checked_ms = now_ms;
    note_needed_votes(worker);
    const struct symptoms found = find_symptoms(node);
    if (damage_any(node->damage) || members_is_retired(node->members) ||
        !(found.is_stuck || found.is_bloated || found.refused_bytes > 0)) {
        note_no_shortage(worker, shortage);
        return;
    }
    if (shortage->since_ms == 0 || (!found.is_stuck && install_room_is_changing(node))) {
        shortage->since_ms = now_ms;
    }
    plan(worker, shortage, &found);
}

/* The log that the peers keep may hold the very data that filled this disk, so an empty replica asks for a snapshot. */
static void run(struct node *node)
{
    struct shortage *shortage = module_state(node, &shortage_module);
    if (node->durable != NULL && disk_exists(node->config.data, ATTEMPTED)) {
        shortage->rests_until_ms = clock_boot_ms(node->clock) + REST_MS;
        for (unsigned p = 1; p < node->partitions_len; p++) {
            node->partitions[p].holding->prefers_snapshot = true;
        }
    }
}

struct module shortage_module = {
    .size = sizeof(struct shortage), .run = run, .tick = tick, .stopped = stopped, .needs_storage = true};
