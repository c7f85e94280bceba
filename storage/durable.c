#include "storage/durable.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/cond.h"
#include "node/base/crc32c.h"
#include "storage/compaction_files.h"
#include "storage/kill_hint.h"
#include "storage/write_back.h"

enum { FILE_MAX = 1 << 20, MAGIC_BYTES = 8 };
static const char magic[] = "BLFRYDP1";
static const char restored[] = "restored\n"; /* in place of a run's identity */

struct durable {
    struct disk *disk;
    char dir[PATH_MAX - 64];
    unsigned partitions;
    int64_t interval_ms;
    struct state_writer *states;
    struct log_writer *log;
    pthread_mutex_t point_mutex; /* over pin, applied: one point at a time */
    struct state_pin *pin;       /* of the newest point */
    uint64_t *applied;           /* of the newest point */
    bool any;
    atomic_bool failed;
    atomic_uint_fast64_t points, txn;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    bool stopping;
    pthread_t thread;
};

/* ---- what happened before ---- */

enum err durable_parse(struct bytes file, unsigned partitions, struct durable_status *out)
{
    uint32_t crc, count;
    size_t head = MAGIC_BYTES + sizeof crc, applied = partitions * sizeof *out->applied;
    size_t meta_at = head + sizeof count, applied_at = meta_at + STATE_META_BYTES;
    if (file.len != applied_at + applied + sizeof out->state_bytes || memcmp(file.ptr, magic, MAGIC_BYTES) != 0) {
        return ERR_CORRUPT;
    }
    memcpy(&crc, file.ptr + MAGIC_BYTES, sizeof crc);
    memcpy(&count, file.ptr + head, sizeof count);
    if (crc != crc32c(0, file.ptr + head, file.len - head) || count != partitions) {
        return ERR_CORRUPT;
    }
    memcpy(out->meta, file.ptr + meta_at, sizeof out->meta);
    memcpy(&out->state_bytes, file.ptr + applied_at + applied, sizeof out->state_bytes);
    out->applied = mem_copy(file.ptr + applied_at, applied);
    out->has_point = true;
    return OK;
}

/* After the commit point of a compaction, its checkpoint is the one that fits the state file (compaction.h). */
static enum err load_point_file(struct disk *disk, const char *dir, struct buf *out)
{
    char path[PATH_MAX];
    bool is_committed = !disk_exists(dir, "state/" COMPACTION_COPY) && disk_exists(dir, "state/" COMPACTION_CHECKPOINT);
    disk_path(dir, is_committed ? "state/" COMPACTION_CHECKPOINT : "durable", path);
    return disk_load(disk, path, FILE_MAX, out);
}

static enum err load_point(struct disk *disk, const char *dir, unsigned partitions, struct durable_status *out)
{
    struct buf file = {0};
    enum err err = load_point_file(disk, dir, &file);
    if (err == OK) {
        err = durable_parse(buf_bytes(&file), partitions, out);
    }
    buf_free(&file);
    return err == ERR_TOO_LARGE ? ERR_CORRUPT : err;
}

static enum err look_at_run(struct disk *disk, const char *dir, bool *out_marked, bool *out_same, bool *out_restored)
{
    char path[PATH_MAX];
    struct buf now = {0}, then = {0};
    disk_path(dir, "running", path);
    enum err err = disk_load(disk, path, FILE_MAX, &then);
    *out_marked = err != ERR_NOT_FOUND;
    if (err == OK) {
        err = durable_run_identity(dir, &now);
        *out_same = err == OK && bytes_eq(buf_bytes(&now), buf_bytes(&then));
        *out_restored = bytes_eq(buf_bytes(&then), bytes_str(restored));
    }
    buf_free(&now);
    buf_free(&then);
    return err == ERR_NOT_FOUND || err == ERR_TOO_LARGE ? OK : err;
}

enum err durable_status(struct disk *disk, const char *dir, unsigned partitions, struct durable_status *out)
{
    bool marked = false, same = false;
    *out = (struct durable_status){0};
    TRY(look_at_run(disk, dir, &marked, &same, &out->restored));
    enum err err = load_point(disk, dir, partitions, out);
    if (marked) {
        out->start = same ? DURABLE_KILLED : DURABLE_CRASHED;
    } else {
        out->start = err == ERR_NOT_FOUND ? DURABLE_FRESH : DURABLE_CLEAN;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err durable_restore(const char *dir, const struct durable_status *status)
{
    char path[PATH_MAX];
    disk_path(dir, "state", path);
    return status->has_point ? state_meta_restore(path, bytes_of(status->meta, sizeof status->meta))
                             : state_erase(path);
}

enum err durable_mark_running(struct disk *disk, const char *dir)
{
    struct buf now = {0};
    enum err err = durable_run_identity(dir, &now);
    if (err == OK) {
        err = disk_replace(disk, dir, "running", buf_bytes(&now));
    }
    buf_free(&now);
    return err;
}

enum err durable_mark_clean(struct disk *disk, const char *dir)
{
    char path[PATH_MAX];
    disk_path(dir, "running", path);
    TRY(disk->remove(disk, path));
    return disk->sync_dir(disk, dir);
}

enum err durable_mark_restored(struct disk *disk, const char *dir)
{
    return disk_replace(disk, dir, "running", bytes_str(restored));
}

/* ---- taking points ---- */

enum err durable_save(struct disk *disk, const char *dir, const char *name, unsigned partitions,
                      const struct state_pin *pin)
{
    struct buf file = {0};
    uint32_t crc = 0, count = partitions;
    uint64_t state_bytes = state_pin_bytes(pin);
    buf_add(&file, magic, MAGIC_BYTES);
    buf_add(&file, &crc, sizeof crc);
    buf_add(&file, &count, sizeof count);
    buf_add_bytes(&file, state_pin_meta(pin));
    buf_add(&file, state_pin_applied(pin), partitions * sizeof(uint64_t));
    buf_add(&file, &state_bytes, sizeof state_bytes);
    crc = crc32c(0, file.ptr + MAGIC_BYTES + sizeof crc, file.len - MAGIC_BYTES - sizeof crc);
    memcpy(file.ptr + MAGIC_BYTES, &crc, sizeof crc);
    enum err err = disk_replace(disk, dir, name, buf_bytes(&file));
    buf_free(&file);
    return err;
}

static enum err sync_state(struct state_pin *pin, const struct state_pin *previous)
{
    TRY(state_write_back(state_pin_state(pin), previous));
    return state_pin_sync(pin);
}

enum err durable_save_state(struct disk *disk, const char *dir, const char *state_dir, const char *name,
                            unsigned partitions, struct state *state)
{
    struct state_pin *pin;
    char path[PATH_MAX];
    disk_path(dir, state_dir, path);
    TRY(state_pin(state, &pin));
    enum err err = sync_state(pin, NULL);
    err = err == OK ? disk->sync_dir(disk, path) : err;
    err = err == OK ? durable_save(disk, dir, name, partitions, pin) : err;
    state_pin_free(pin);
    return err;
}

/* The state's file was made since the start, perhaps, and its directory: both must have their names. */
static enum err sync_directories(struct durable *durable)
{
    char path[PATH_MAX];
    disk_path(durable->dir, "state", path);
    TRY(durable->disk->sync_dir(durable->disk, path));
    return durable->disk->sync_dir(durable->disk, durable->dir);
}

/* A file that could not be opened for lack of descriptors has had no failed sync. Call it directly after the step. */
static enum err unless_out_of_files(enum err err)
{
    return err == ERR_IO && (errno == EMFILE || errno == ENFILE) ? ERR_OVERLOADED : err;
}

bool durable_is_postponed(enum err err)
{
    return err == ERR_DISK_FULL || err == ERR_OVERLOADED;
}

static enum err take_point(struct durable *durable, bool flushes_all)
{
    struct state_pin *pin;
    size_t size = durable->partitions * sizeof *durable->applied;
    TRY(state_writer_pin(durable->states, flushes_all, &pin));
    state_drop_dead_readers(state_pin_state(pin)); /* a backup's process that was killed would keep pages for ever */
    if (durable->any && state_pin_txn(pin) == state_pin_txn(durable->pin)) {
        state_pin_free(pin); /* nothing happened since the last point */
        return OK;
    }
    enum err err = durable->any ? OK : unless_out_of_files(sync_directories(durable));
    if (err == OK) {
        err = sync_state(pin, durable->pin);
    }
    if (err == OK) {
        errno = 0;
        err = unless_out_of_files(durable_save(durable->disk, durable->dir, "durable", durable->partitions, pin));
    }
    if (err != OK) {
        state_pin_free(pin);
        return err;
    }
    if (durable->any) {
        log_writer_release(durable->log, durable->applied); /* behind the older point */
    }
    memcpy(durable->applied, state_pin_applied(pin), size);
    state_pin_free(durable->pin);
    durable->pin = pin;
    durable->any = true;
    atomic_store(&durable->txn, state_pin_txn(pin));
    atomic_fetch_add(&durable->points, 1);
    return OK;
}

static enum err checkpoint(struct durable *durable, bool flushes_all)
{
    CHECK(pthread_mutex_lock(&durable->point_mutex) == 0);
    enum err err = atomic_load(&durable->failed) ? ERR_IO : take_point(durable, flushes_all);
    state_writer_checkpointed(durable->states);
    if (err != OK && !durable_is_postponed(err) && err != ERR_SHUTTING_DOWN && !atomic_load(&durable->failed)) {
        /* A failed sync ends trust in the file: it may never be told again which pages are on disk. No
         * identity of a run matches this one, so the next start goes back to the last point. */
        kill_hint_revoke(); /* in case the disk refuses that note too */
        atomic_store(&durable->failed, true);
        if (disk_replace(durable->disk, durable->dir, "running", BYTES_LIT("a sync failed\n")) != OK) {
            err = ERR_IO;
        }
    }
    CHECK(pthread_mutex_unlock(&durable->point_mutex) == 0);
    return err;
}

enum err durable_point(struct durable *durable)
{
    enum { RETRY_PAUSE_US = 100000 };
    enum err err = checkpoint(durable, true);
    if (err == ERR_OVERLOADED) {
        (void)usleep(RETRY_PAUSE_US); /* callers try again at once */
    }
    return err;
}

uint64_t durable_index(struct durable *durable, unsigned partition)
{
    CHECK(pthread_mutex_lock(&durable->point_mutex) == 0);
    uint64_t index = durable->applied[partition];
    CHECK(pthread_mutex_unlock(&durable->point_mutex) == 0);
    return index;
}

uint64_t durable_points(const struct durable *durable)
{
    return atomic_load(&durable->points);
}

uint64_t durable_txn(const struct durable *durable)
{
    return atomic_load(&durable->txn);
}

static bool wait_interval(struct durable *durable)
{
    struct timespec until = cond_deadline(durable->interval_ms * 1000000LL);
    CHECK(pthread_mutex_lock(&durable->mutex) == 0);
    int rc = 0;
    while (!durable->stopping && rc != ETIMEDOUT) {
        rc = pthread_cond_timedwait(&durable->wake, &durable->mutex, &until);
    }
    bool more = !durable->stopping;
    CHECK(pthread_mutex_unlock(&durable->mutex) == 0);
    return more;
}

static void *durable_main(void *arg)
{
    (void)pthread_setname_np(pthread_self(), "durable");
    struct durable *durable = arg;
    while (wait_interval(durable)) {
        enum err err = checkpoint(durable, false);
        if (err != OK && !durable_is_postponed(err)) {
            break;
        }
    }
    return NULL;
}

struct durable *durable_new(struct disk *disk, const char *dir, unsigned partitions, int64_t interval_ms,
                            struct state_writer *states, struct log_writer *log)
{
    struct durable *durable = mem_zalloc(sizeof *durable);
    durable->disk = disk;
    (void)snprintf(durable->dir, sizeof durable->dir, "%s", dir);
    durable->partitions = partitions;
    durable->interval_ms = interval_ms;
    durable->states = states;
    durable->log = log;
    durable->applied = mem_zalloc(partitions * sizeof *durable->applied);
    CHECK(pthread_mutex_init(&durable->mutex, NULL) == 0);
    CHECK(pthread_mutex_init(&durable->point_mutex, NULL) == 0);
    cond_init(&durable->wake);
    CHECK(pthread_create(&durable->thread, NULL, durable_main, durable) == 0);
    return durable;
}

bool durable_failed(const struct durable *durable)
{
    return atomic_load(&durable->failed);
}

void durable_stop(struct durable *durable)
{
    CHECK(pthread_mutex_lock(&durable->mutex) == 0);
    durable->stopping = true;
    CHECK(pthread_cond_signal(&durable->wake) == 0);
    CHECK(pthread_mutex_unlock(&durable->mutex) == 0);
    CHECK(pthread_join(durable->thread, NULL) == 0);
}

bool durable_covers(const struct durable *durable)
{
    return durable->any && state_pin_is_newest(durable->pin);
}

void durable_free(struct durable *durable)
{
    state_pin_free(durable->pin);
    (void)pthread_cond_destroy(&durable->wake);
    (void)pthread_mutex_destroy(&durable->mutex);
    (void)pthread_mutex_destroy(&durable->point_mutex);
    free(durable->applied);
    free(durable);
}
