/* Measures the age of open snapshots, and expires the oldest when the disk runs short. */
#include "node/data/snapshot_expiry.h"

#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/base/text.h"
#include "node/core/disk_reserve.h"
#include "node/core/free_pages.h"
#include "node/core/metrics.h"

/* A symbolic link whose target is the transaction's number: it appears atomically, and needs no free block. */
#define MARK "snapshot-expired"

enum {
    RETAINED_BYTES_MIN = 2 << 20, /* a backup that retains less goes on, even on a full disk */
    MARGIN_BYTES_MAX = 1 << 30,
    MARGIN_SHARE = 4, /* of the retained bytes */
    NUMBER_BYTES = 24
};

struct snapshot_expiry {
    struct state_snapshots open;
    int64_t outdated_ms[READER_SLOTS]; /* of each: when it was last the newest commit, or was first seen */
    atomic_int_fast64_t oldest_age_ms;
    atomic_uint_fast64_t expired_txn;
};

extern struct module snapshot_expiry_module;

static struct snapshot_expiry *expiry_of(const struct node *node)
{
    return module_state(node, &snapshot_expiry_module);
}

bool snapshot_is_expired(const struct node *node, uint64_t txn)
{
    return txn != 0 && txn == atomic_load(&expiry_of(node)->expired_txn);
}

uint64_t snapshot_expiry_read(const char *data)
{
    char path[PATH_MAX], number[NUMBER_BYTES];
    uint64_t txn;
    disk_path(data, MARK, path);
    ssize_t len = readlink(path, number, sizeof number);
    return len > 0 && text_parse_u64(bytes_of(number, (size_t)len), &txn) ? txn : 0;
}

static void publish(struct node *node, uint64_t txn)
{
    char path[PATH_MAX], number[NUMBER_BYTES];
    disk_path(node->config.data, MARK, path);
    (void)snprintf(number, sizeof number, "%llu", (unsigned long long)txn);
    (void)unlink(path);
    if (txn != 0 && symlink(number, path) != 0) {
        log_text(node->log, LOG_WARN, "cannot tell a backup to end", "%s cannot be created: end it yourself", path);
    }
    atomic_store(&expiry_of(node)->expired_txn, txn);
}

static void update_ages(struct node *node, int64_t now_ms)
{
    struct snapshot_expiry *expiry = expiry_of(node);
    struct state_snapshots open;
    int64_t outdated_ms[READER_SLOTS], oldest_ms = now_ms;
    state_list_snapshots(node->state, &open);
    for (unsigned i = 0; i < open.len; i++) {
        outdated_ms[i] = now_ms;
        for (unsigned known = 0; known < expiry->open.len && open.txns[i] < open.newest_txn; known++) {
            if (expiry->open.txns[known] == open.txns[i]) {
                outdated_ms[i] = expiry->outdated_ms[known];
            }
        }
        oldest_ms = MIN(oldest_ms, outdated_ms[i]);
    }
    expiry->open = open;
    memcpy(expiry->outdated_ms, outdated_ms, open.len * sizeof *outdated_ms);
    atomic_store(&expiry->oldest_age_ms, now_ms - oldest_ms);
}

/* The margin leaves room for the next log segment, and for the writes until the backup has ended. */
static bool endangers_writes(const struct node *node, uint64_t retained_bytes)
{
    uint64_t margin = MIN(retained_bytes / MARGIN_SHARE, (uint64_t)MARGIN_BYTES_MAX) + LIMIT_DISK_SPARE_BYTES +
                      config_segment_bytes(&node->config);
    return retained_bytes >= RETAINED_BYTES_MIN && disk_reserve_row_room(node, false) < margin;
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct snapshot_expiry *expiry = expiry_of(node);
    uint64_t expired = atomic_load(&expiry->expired_txn);
    if (expired != 0) {
        state_drop_dead_readers(node->state);
    }
    update_ages(node, worker->worker.now_ms);
    const struct state_free_pages pages = free_pages_get(node);
    if (expired != 0 && expired < expiry->open.oldest_txn) {
        publish(node, 0);
    } else if (expired == 0 && pages.oldest_txn == expiry->open.oldest_txn &&
               endangers_writes(node, pages.retained_bytes)) {
        log_text(node->log, LOG_WARN, "an open snapshot is filling the disk",
                 "it is %lld s old and retains %llu MiB; a backup that reads it is aborted",
                 (long long)atomic_load(&expiry->oldest_age_ms) / 1000, (unsigned long long)pages.retained_bytes >> 20);
        publish(node, pages.oldest_txn);
    }
}

static void run(struct node *node)
{
    if (snapshot_expiry_read(node->config.data) != 0) {
        publish(node, 0);
    }
}

static void metrics(struct node *node, struct buf *out)
{
    metrics_single(out, "belfry_state_oldest_snapshot_seconds", "gauge",
                   "For how long the oldest open snapshot, such as a backup's, has kept pages from reuse.",
                   (double)atomic_load(&expiry_of(node)->oldest_age_ms) / 1000);
}

struct module snapshot_expiry_module = {
    .size = sizeof(struct snapshot_expiry), .run = run, .tick = tick, .metrics = metrics, .needs_storage = true};
