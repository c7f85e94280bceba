/* Records a request for compaction, and carries it out during the next start. */
#include "node/data/compact.h"

#include <limits.h>
#include <sys/stat.h>

#include "node/membership/waiting_room.h"
#include "storage/compaction.h"
#include "storage/disk.h"

#define REQUEST "state/compact.request"
#define DUE "state/compact.due"

static struct compact_result result;

const struct compact_result *compact_result(void)
{
    return &result;
}

uint64_t compact_available_bytes(const struct node *node)
{
    char path[PATH_MAX];
    struct stat spare;
    uint64_t bytes;
    if (disk_posix()->space(disk_posix(), node->config.data, &bytes) != OK) {
        return 0;
    }
    disk_path(node->config.data, "spare", path);
    bytes += node->segments == NULL ? 0 : segments_pool_bytes(node->segments); /* the restart deletes them */
    return bytes + (stat(path, &spare) == 0 ? (uint64_t)spare.st_size : 0);
}

static enum err check_room(const struct node *node)
{
    return compact_available_bytes(node) >= compaction_needed_bytes(node->state) ? OK : ERR_DISK_FULL;
}

static enum err create_empty(const struct node *node, const char *name)
{
    struct disk *disk = disk_posix();
    struct disk_file *file;
    char path[PATH_MAX];
    disk_path(node->config.data, name, path);
    TRY(disk->open(disk, path, true, &file));
    disk->close(file);
    return OK;
}

enum err compact_request(const struct node *node)
{
    TRY(check_room(node));
    return create_empty(node, REQUEST);
}

bool compact_is_requested(const struct node *node)
{
    return disk_exists(node->config.data, REQUEST);
}

enum err compact_mark_due(const struct node *node)
{
    return create_empty(node, DUE);
}

bool compact_is_due(const struct node *node)
{
    return disk_exists(node->config.data, DUE);
}

/* The request is removed first, so a compaction that crashes is not repeated by every start. */
static bool take_request(const struct node *node)
{
    char path[PATH_MAX];
    disk_path(node->config.data, REQUEST, path);
    if (disk_posix()->remove(disk_posix(), path) != OK) {
        return false;
    }
    disk_path(node->config.data, DUE, path);
    (void)disk_posix()->remove(disk_posix(), path);
    return true;
}

enum err compact_if_requested(struct node *node, struct waiting_room *room,
                              enum err (*reopen)(struct node *node, bool salvage))
{
    if (!take_request(node)) {
        return OK;
    }
    uint64_t before = state_file_bytes(node->state);
    log_text(node->log, LOG_INFO, "compacting the state file", "%llu bytes", (unsigned long long)before);
    log_flush(node->log);
    result = (struct compact_result){true, check_room(node), before, before};
    if (result.err == OK) {
        atomic_uint_fast64_t *bytes_read =
            waiting_room_reading_step(room, "compacting the state", 2 * compaction_needed_bytes(node->state));
        result.err = compaction_prepare(node->config.data, node->state, bytes_read);
    }
    if (result.err != OK) {
        log_text(node->log, LOG_ERROR, "compaction failed: the state file is unchanged", "%s", err_code(result.err));
        return compaction_recover(node->config.data);
    }
    state_close(node->state);
    node->state = NULL;
    TRY(compaction_commit(node->config.data));
    TRY(reopen(node, false));
    result.after_bytes = state_file_bytes(node->state);
    log_text(node->log, LOG_INFO, "compacted the state file", "from %llu to %llu bytes", (unsigned long long)before,
             (unsigned long long)result.after_bytes);
    enum err err = segments_shed(node->segments); /* deleted data is also in the log */
    if (err == ERR_DISK_FULL) {
        log_text(node->log, LOG_WARN, "compaction kept the write-ahead log", "%s",
                 "there is no room for a new segment");
    }
    return err == ERR_DISK_FULL ? OK : err;
}
