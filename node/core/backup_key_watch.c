/* Reads the backup key and the cluster secrets every second, and stores their history when it changes. */
#include "node/core/backup_key_watch.h"

#include <limits.h>
#include <sodium.h>

#include "node/core/backup_key_history.h"
#include "node/core/sealed.h"
#include "node/crypto/key_file.h"
#include "node/loop/job_pool.h"
#include "storage/disk.h"

#define HISTORY_FILE "backup-key-history"
enum { POLL_TICKS = 10, HISTORY_BYTES_MAX = 4096 };

struct backup_key_watch {
    struct node *node;
    struct job_queue *jobs; /* NULL without a backup key */
    struct job job;
    unsigned ticks;
    struct buf packed; /* the history; only the job uses it, and the next member */
    bool is_unsaved;
    atomic_bool is_exposed;
};

static struct backup_key_watch *watch_of(const struct node *node)
{
    return module_state(node, &backup_key_watch_module);
}

bool backup_key_exposes_secret(const struct node *node)
{
    return atomic_load(&watch_of(node)->is_exposed);
}

static void observe(struct backup_key_watch *watch, const uint8_t *key, const struct secrets *secrets)
{
    const struct node *node = watch->node;
    struct backup_key_history history = {0};
    struct arena arena = {0};
    const struct bytes before = arena_copy(&arena, buf_bytes(&watch->packed));
    if (before.len > 0 && field_unpack(backup_key_history_fields, before, &history) != OK) {
        history = (struct backup_key_history){0};
    }
    const bool is_exposed = backup_key_history_observe(&history, key, secrets, clock_wall_ms(node->clock), &arena);
    watch->packed.len = 0;
    field_pack(&watch->packed, backup_key_history_fields, &history);
    if (watch->is_unsaved || !bytes_eq(before, buf_bytes(&watch->packed))) {
        watch->is_unsaved =
            disk_replace(disk_posix(), node->config.data, HISTORY_FILE, buf_bytes(&watch->packed)) != OK;
    }
    atomic_store(&watch->is_exposed, is_exposed);
    arena_close(&arena);
}

/* While a file cannot be read, no backup is made either. */
static void poll_files(struct job *job)
{
    struct backup_key_watch *watch = container_of(job, struct backup_key_watch, job);
    const struct config *config = &watch->node->config;
    struct secrets keys = {0}, secrets = {0};
    enum err err = config->secret_file[0] != 0 ? key_file_read_secrets(config->secret_file, &secrets)
                                               : sealed_read_own(config->data, &secrets);
    if (err == OK && key_file_read_secrets(config->backup_key_file, &keys) == OK) {
        observe(watch, keys.list[0], &secrets);
    }
    sodium_memzero(&keys, sizeof keys);
    sodium_memzero(&secrets, sizeof secrets);
}

static void tick(struct node_worker *worker)
{
    struct backup_key_watch *watch = watch_of(worker->node);
    if (watch->jobs != NULL && ++watch->ticks % POLL_TICKS == 0 && job_queue_is_idle(watch->jobs)) {
        watch->job = (struct job){.work = poll_files};
        CHECK(job_submit(watch->jobs, &watch->job));
    }
}

static void run(struct node *node)
{
    struct backup_key_watch *watch = watch_of(node);
    char path[PATH_MAX];
    if (node->durable == NULL || node->config.backup_key_file[0] == 0) {
        return;
    }
    watch->node = node;
    watch->jobs = job_queue_new(node->jobs, &(struct job_kind){.name = "backup key", .threads = 1});
    disk_path(node->config.data, HISTORY_FILE, path);
    if (disk_load(disk_posix(), path, HISTORY_BYTES_MAX, &watch->packed) != OK) {
        watch->packed.len = 0;
    }
    poll_files(&watch->job);
}

static void stop(struct node *node)
{
    struct backup_key_watch *watch = watch_of(node);
    if (watch->jobs != NULL) {
        job_queue_free(watch->jobs);
        buf_free(&watch->packed);
    }
}

struct module backup_key_watch_module = {
    .size = sizeof(struct backup_key_watch), .run = run, .stop = stop, .tick = tick};
