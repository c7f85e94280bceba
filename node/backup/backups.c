#include "node/backup/backups.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/backup/backup_catalog.h"
#include "node/backup/backup_chain.h"
#include "node/backup/backup_drill.h"
#include "node/backup/backup_lock.h"
#include "node/backup/increments.h"
#include "node/base/clock.h"
#include "node/base/log.h"
#include "node/core/metrics.h"
#include "node/crypto/key_file.h"
#include "node/loop/job_pool.h"
#include "node/partition/partition.h"
#include "storage/disk_names.h"

enum {
    LATE_MS = 5000,
    SKEW_MS = 60000, /* by so much the wall clock of another node may be ahead */
    FIRST_MS = 10000,
    LOCK_MS_MIN = 60000, /* a node may hold the directory's lock for an interval, and at least so long */
    AGAIN_MS_MIN = 500,
    AGAIN_MS_MAX = 600000,
    BASE_RETRY_MS = 5000, /* after a failed base, beyond the time that it took */
    LISTED_MAX = 50       /* the newest backups, in the API */
};

/* One run of something, and how it ended. */
struct run {
    bool any, good;
    int64_t started_ms, finished_ms;
    char file[PATH_MAX], said[BACKUP_SAID_BYTES];
};

struct backups {
    char dir[CONFIG_PATH], key_file[CONFIG_PATH], data[CONFIG_PATH];
    char endpoint[CONFIG_TEXT], region[CONFIG_TEXT], credentials[CONFIG_PATH], addressing[CONFIG_TEXT];
    uint64_t reserve_bytes;
    struct id cluster;
    bool has_increments;
    /* The job may outlive the node (backup_process_close), so it uses this only under the mutex; then it is NULL.
     */
    const struct node *node;
    struct job job;            /* the only one; the tick reads the two times below only while the queue is idle */
    int64_t turn_ms, pause_ms; /* the boot clock at the end of the last turn; the time until the next */
    struct backup_process process;
    atomic_bool cut;               /* ends what the job asks a storage */
    unsigned undrilled;            /* backups made since the last drill; the job's alone */
    struct backup_catalog catalog; /* as of the last look; the job's alone */
    struct backup_lock lock;       /* the job's alone */
    struct buf reported;           /* the ids of the foreign clusters that the log has named; the job's alone */
    pthread_mutex_t mutex;         /* protects the members below */
    int64_t every_s, keep, drill_every;
    int64_t planned_s; /* the every_s of the last turn */
    bool asked, running;
    bool needs_listing;    /* without a schedule, nothing else would find another node's base */
    bool is_base_fresh;    /* the writer of increments may not have seen the last backup yet */
    int64_t base_retry_ms; /* by the boot clock: its requests wait until then, after a failure */
    struct run last, drill;
    int64_t good_ms, named_ms; /* the last good backup of this node: when it began, and the time in its name */
    int64_t newest_ms;  /* what was acknowledged by then is in the newest backup, whoever made it; 0: there is none */
    int64_t behind_ms;  /* so much the last backup made here lacks; -1: not known */
    int64_t drilled_ms; /* the end of the last good drill */
    uint64_t bytes;     /* of the last backup */
    size_t foreign;     /* backups in the catalog that are not known to be this cluster's */
    struct buf listed;  /* of struct stored_out, for field_objects_next */
};

static struct backup_where where(const struct backups *backups)
{
    return (struct backup_where){.path = backups->dir,
                                 .s3 = {backups->endpoint, backups->region, backups->credentials, backups->addressing}};
}

PRINTF_LIKE(4, 5)
static void job_log(struct backups *backups, enum log_level level, const char *msg, const char *fmt, ...)
{
    char text[PATH_MAX + BACKUP_SAID_BYTES];
    va_list arguments;
    va_start(arguments, fmt);
    (void)vsnprintf(text, sizeof text, fmt, arguments);
    va_end(arguments);
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    if (backups->node != NULL) {
        log_text(backups->node->log, level, msg, "%s", text);
    }
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

struct node_standing {
    int64_t behind_ms; /* as partitions_behind_ms */
    bool leads;        /* the system partition */
};

static struct node_standing standing_of(struct backups *backups)
{
    struct node_standing standing = {.behind_ms = -1};
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    if (backups->node != NULL) {
        standing.behind_ms = partitions_behind_ms(backups->node);
        standing.leads = atomic_load(&backups->node->partitions[0].leader);
    }
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    return standing;
}

/* ---- what is there ---- */

/* Warns once of each foreign cluster. */
static void report_foreign(struct backups *backups, const struct backup_entry *entry)
{
    const struct id *cluster = &entry->label.cluster;
    char theirs[BACKUP_CLUSTER_TEXT_BYTES], ours[BACKUP_CLUSTER_TEXT_BYTES];
    for (size_t at = 0; at < backups->reported.len; at += sizeof *cluster) {
        if (memcmp(backups->reported.ptr + at, cluster, sizeof *cluster) == 0) {
            return;
        }
    }
    buf_add(&backups->reported, cluster, sizeof *cluster);
    backup_cluster_text(*cluster, theirs);
    backup_cluster_text(backups->cluster, ours);
    if (id_is_none(*cluster)) {
        job_log(backups, LOG_WARN, "found backups of an unknown cluster",
                "%s %s in %s; such backups are neither counted nor deleted",
                entry->is_inspected ? "--backup-key-file does not decrypt" : "cannot read", entry->name, backups->dir);
    } else {
        job_log(backups, LOG_WARN, "found backups of another cluster",
                "%s has backups of cluster %s, and this is cluster %s; they are neither counted nor deleted. If this "
                "node has lost its data, stop it and restore one of them",
                backups->dir, theirs, ours);
    }
}

struct stored_out {
    struct fieldset set;
    struct bytes name;
    int64_t bytes;
    bool manual, partial;
    int64_t made_at;
};
static const struct field stored_fields[] = {FIELD_STRING(1, stored_out, name, 0, 0, FIELD_REQUIRED),
                                             FIELD_INT(2, stored_out, bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                             FIELD_BOOL(3, stored_out, manual, FIELD_REQUIRED),
                                             FIELD_BOOL(4, stored_out, partial, FIELD_REQUIRED),
                                             FIELD_TIME(5, stored_out, made_at, 0),
                                             FIELDS_NAMED("StoredBackup")};

/* Lists this cluster's backups for other threads, newest first. Of those that it manages, only `keep` are left. */
static void publish_catalog(struct backups *backups, size_t keep)
{
    size_t managed = 0, listed = 0;
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    backups->listed.len = 0;
    for (size_t i = backups->catalog.len; i > 0 && listed < LISTED_MAX; i--) {
        const struct backup_entry *entry = &backups->catalog.entries[i - 1];
        if (!id_eq(entry->label.cluster, backups->cluster) ||
            (backup_is_managed_by(entry, backups->cluster) && managed++ >= keep)) {
            continue;
        }
        struct stored_out out = {.set.has = field_bit(entry->label.made_ms > 0 ? 5 : 4) - 1,
                                 .name = bytes_str(entry->name),
                                 .bytes = (int64_t)entry->bytes,
                                 .manual = entry->label.is_manual,
                                 .partial = entry->label.is_partial,
                                 .made_at = entry->label.made_ms};
        field_objects_add(&backups->listed, stored_fields, &out);
        listed++;
    }
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

static enum err read_catalog(struct backups *backups, struct backup_place *place, char *out_why)
{
    struct secrets keys;
    size_t foreign = 0;
    bool has_key = key_file_read_secrets(backups->key_file, &keys) == OK;
    enum err err = backup_catalog_read(&backups->catalog, place, has_key ? &keys : NULL, out_why);
    sodium_memzero(&keys, sizeof keys);
    TRY(err);
    for (size_t i = 0; i < backups->catalog.len; i++) {
        if (!id_eq(backups->catalog.entries[i].label.cluster, backups->cluster)) {
            report_foreign(backups, &backups->catalog.entries[i]);
            foreign++;
        }
    }
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    backups->foreign = foreign;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    publish_catalog(backups, SIZE_MAX);
    return OK;
}

/* Reads the catalog. A storage that does not answer is asked again at the next look. */
static enum err list(struct backups *backups, char *out_why)
{
    const struct backup_where place_where = where(backups);
    struct backup_place *place;
    TRY(backup_place_new(&place_where, 1, &backups->cut, &place, out_why));
    enum err err = read_catalog(backups, place, out_why);
    backup_place_free(place);
    return err;
}

/* Looks for this cluster's newest backup, which another node may have made. Returns the time in its name, 0: none. */
static int64_t look(struct backups *backups)
{
    char why[BACKUP_WHY_BYTES] = "";
    int64_t now_ms = clock_wall_ms(clock_system()), newest_ms = 0;
    enum err err = list(backups, why);
    for (size_t i = 0; i < backups->catalog.len && err == OK; i++) {
        const struct backup_entry *entry = &backups->catalog.entries[i];
        if (backup_is_managed_by(entry, backups->cluster) && entry->label.made_ms > newest_ms) {
            newest_ms = entry->label.made_ms;
        }
    }
    if (err != OK && err != ERR_NOT_FOUND && !atomic_load(&backups->cut)) {
        job_log(backups, LOG_WARN, "cannot list the backups", "%s: %s", backups->dir, why);
    }
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    if (newest_ms > backups->named_ms &&
        newest_ms <= now_ms + SKEW_MS) { /* else it is this node's, which knows it better */
        backups->newest_ms = newest_ms;
    }
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    return newest_ms;
}

/* Deletes what is too much. Returns the size of the backup that was just made. */
static uint64_t tidy(struct backups *backups, const char *made, bool good, size_t keep)
{
    const struct backup_where place_where = where(backups);
    struct backup_place *place;
    char why[BACKUP_WHY_BYTES] = "";
    uint64_t bytes = 0;
    enum err err = backup_place_new(&place_where, 2, &backups->cut, &place, why);
    if (err == OK) {
        err = good ? read_catalog(backups, place, why) : OK;
        if (err == OK && good) {
            err = backup_catalog_prune(&backups->catalog, place, backups->cluster, keep, made, why);
            publish_catalog(backups, err == OK ? keep : SIZE_MAX);
            if (backups->catalog.len > keep) {
                char unused[BACKUP_WHY_BYTES];
                int64_t made_ms = backup_name_parse(made).made_ms;
                enum err pruned = backup_chain_prune(place, backups->cluster, made_ms, err == OK ? why : unused);
                err = err == OK ? pruned : err;
            }
        }
        enum err tidied = backup_place_tidy(place, made, why); /* also without the permission to delete objects */
        err = err == OK ? tidied : err;
        backup_place_free(place);
    }
    for (size_t i = 0; i < backups->catalog.len; i++) {
        if (strcmp(backups->catalog.entries[i].name, made) == 0) {
            bytes = backups->catalog.entries[i].bytes;
        }
    }
    if (err != OK && !atomic_load(&backups->cut)) {
        job_log(backups, LOG_WARN, "cannot delete old or unfinished backups", "%s: %s", backups->dir, why);
    }
    return bytes;
}

/* ---- making a backup ---- */

static void begin(struct backups *backups, struct run *run, const char *file)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    *run = (struct run){.started_ms = clock_wall_ms(clock_system())};
    (void)snprintf(run->file, sizeof run->file, "%s", file);
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

/* The caller holds the mutex. */
static void end(struct run *run, bool good, const char *said)
{
    run->any = true;
    run->good = good;
    run->finished_ms = clock_wall_ms(clock_system());
    (void)snprintf(run->said, sizeof run->said, "%s", said);
}

/* at: NULL, or the point in time to restore from the place `file`. */
static bool drill(struct backups *backups, const char *file, uint64_t bytes, const char *at)
{
    char cluster[BACKUP_CLUSTER_TEXT_BYTES];
    backup_cluster_text(backups->cluster, cluster);
    const struct s3_settings s3 = where(backups).s3;
    const struct backup_drill drill = {backups->data, backups->key_file,      file, &s3,
                                       bytes,         backups->reserve_bytes, at,   cluster};
    char why[BACKUP_SAID_BYTES] = "";
    begin(backups, &backups->drill, file);
    bool good = backup_drill_run(&drill, &backups->process, why);
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    end(&backups->drill, good, good ? "" : why);
    backups->drilled_ms = good ? backups->drill.finished_ms : backups->drilled_ms;
    int64_t took_ms = backups->drill.finished_ms - backups->drill.started_ms;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    if (atomic_load(&backups->cut)) {
        return false;
    }
    job_log(backups, good ? LOG_INFO : LOG_ERROR, good ? "restore drill succeeded" : "restore drill failed",
            "%s%s%s: %lld ms%s%s", file, at != NULL ? " --at " : "", at != NULL ? at : "", (long long)took_ms,
            good ? "" : ": ", good ? "" : why);
    return good;
}

/* Restores the end of the chain that the backup of `bytes` has just replaced. */
static void drill_chain(struct backups *backups, int64_t base_ms, uint64_t bytes)
{
    const struct backup_where place_where = where(backups);
    struct backup_place *place;
    struct increment_list increments = {0};
    char why[BACKUP_WHY_BYTES];
    if (backup_place_new(&place_where, 2, &backups->cut, &place, why) != OK ||
        increment_list_read(place, backups->cluster, base_ms, &increments, why) != OK) {
        job_log(backups, LOG_WARN, "cannot list the backups", "%s: %s", backups->dir, why);
    }
    backup_place_free(place);
    for (size_t i = 0; i < backups->catalog.len; i++) {
        if (backups->catalog.entries[i].label.made_ms == base_ms) {
            bytes += backups->catalog.entries[i].bytes;
        }
    }
    if (increments.len > 0) {
        (void)drill(backups, backups->dir, bytes, time_text_of(increments.items[increments.len - 1].cut_ms).text);
    }
    free(increments.items);
}

static void report(struct backups *backups, bool good, bool late, const char *file, const char *said)
{
    job_log(backups,
            !good                  ? LOG_ERROR
            : late || said[0] != 0 ? LOG_WARN
                                   : LOG_INFO,
            !good  ? "backup failed"
            : late ? "backup made without contact to a leader: it lacks the newest writes"
                   : "backup made",
            "%s%s%s", file, said[0] != 0 ? ": " : "", said);
}

static void make_one(struct backups *backups)
{
    char name[BACKUP_NAME_BYTES], file[PATH_MAX], said[BACKUP_SAID_BYTES];
    int64_t now_ms = clock_wall_ms(clock_system()), behind_ms = standing_of(backups).behind_ms;
    int64_t newest_ms = look(backups); /* may be ahead of the clock; the new name must still sort last */
    const struct backup_label label = {.made_ms = now_ms > newest_ms ? now_ms : newest_ms + 1,
                                       .cluster = backups->cluster};
    backup_name_format(&label, name);
    disk_path(backups->dir, name, file);
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    backups->running = true;
    backups->asked = false;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    begin(backups, &backups->last, file);
    const char *const argv[] = {backups->has_increments ? "backup-base" : "backup", file,
                                BACKUP_PROCESS_OPTIONS(backups->data, backups->key_file, where(backups).s3), NULL};
    bool good = backup_process_run(&backups->process, argv, 0, false, said);
    if (good && backups->has_increments && said[0] == 0) {
        behind_ms = 0; /* it may begin before the first elections end; without a warning it has waited for a cut */
    }
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    size_t keep = (size_t)backups->keep;
    int64_t drill_every = backups->drill_every;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    bool drills = good && drill_every > 0 && backups->undrilled++ % (uint64_t)drill_every == 0;
    bool drills_chain = drills && backups->has_increments && newest_ms != 0;
    uint64_t bytes = tidy(backups, name, good, drills_chain ? MAX(keep, 2) : keep);
    backup_lock_release(&backups->lock);
    report(backups, good, behind_ms < 0 || behind_ms > LATE_MS, file, said);
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    end(&backups->last, good, said);
    backups->running = false;
    backups->is_base_fresh = true;
    backups->base_retry_ms =
        good ? 0
             : clock_boot_ms(clock_system()) + MIN(backups->last.finished_ms - now_ms + BASE_RETRY_MS, AGAIN_MS_MAX);
    backups->bytes = bytes;
    backups->behind_ms = behind_ms;
    if (good) {
        backups->good_ms = now_ms;
        backups->named_ms = label.made_ms;
        backups->newest_ms = behind_ms >= 0 ? now_ms - behind_ms : backups->newest_ms;
    }
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    if (drills && drill(backups, file, bytes, NULL) && drills_chain) {
        drill_chain(backups, newest_ms, bytes);
    }
    if (drills_chain && keep < 2) {
        (void)tidy(backups, name, good, keep);
    }
}

/* ---- the schedule ---- */

/* In a storage, the leader of the system partition makes the backups for all. A directory may be this node's alone, so
 * any node makes them; but one that lags waits until the backup is overdue, in case an up-to-date one shares it. */
static bool is_the_one(struct backups *backups, bool is_overdue)
{
    int64_t behind_ms = standing_of(backups).behind_ms;
    bool is_current = behind_ms >= 0 && behind_ms <= LATE_MS;
    if (backup_is_remote(backups->dir)) {
        return is_current && standing_of(backups).leads;
    }
    return is_current || is_overdue;
}

/* A backup is due every_s after the newest one, also if that was made before a restart or by another node. After a
 * failure it stays due. *out_ms: look again after so long. */
static bool is_due(struct backups *backups, int64_t *out_ms)
{
    int64_t newest_ms = look(backups), now_ms = clock_wall_ms(clock_system());
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    int64_t every_ms = backups->every_s * 1000, last_ms = backups->good_ms;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    last_ms = last_ms > now_ms ? 0 : last_ms; /* the clock was set back */
    last_ms = newest_ms > last_ms && newest_ms <= now_ms + SKEW_MS ? newest_ms : last_ms;
    int64_t left_ms = last_ms + every_ms - now_ms, again_ms = every_ms / 10;
    again_ms = again_ms < AGAIN_MS_MIN ? AGAIN_MS_MIN : again_ms > AGAIN_MS_MAX ? AGAIN_MS_MAX : again_ms;
    *out_ms = left_ms > 0 ? left_ms : again_ms;
    return every_ms > 0 && left_ms <= 0 && is_the_one(backups, -left_ms >= 2 * again_ms);
}

static void first_turn(struct job *job)
{
    struct backups *backups = container_of(job, struct backups, job);
    backup_drill_clean(backups->data);
    (void)look(backups);
    backups->turn_ms = clock_boot_ms(clock_system());
}

/* Returns false, and plans the next try, while another node makes a backup in the same directory. */
static bool lock_directory(struct backups *backups, int64_t hold_ms_max)
{
    if (backup_is_remote(backups->dir)) {
        return true;
    }
    (void)disk_create_dir(backups->dir);
    int64_t stale_ms = clock_wall_ms(clock_system()) - MAX(hold_ms_max, LOCK_MS_MIN);
    if (backup_lock_try(&backups->lock, backups->dir, backups->cluster, stale_ms)) {
        return true;
    }
    backups->pause_ms = AGAIN_MS_MIN;
    return false;
}

static void take_turn(struct job *job)
{
    struct backups *backups = container_of(job, struct backups, job);
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    bool asked = backups->asked;
    int64_t every_ms = backups->every_s * 1000;
    backups->needs_listing = false;
    backups->planned_s = backups->every_s;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    if (!atomic_load(&backups->cut) && (asked || is_due(backups, &backups->pause_ms)) &&
        lock_directory(backups, asked ? 0 : every_ms)) {
        /* The lock's last holder may have finished since the first look. */
        if (asked || !backups->lock.is_held || is_due(backups, &backups->pause_ms)) {
            make_one(backups);
        }
        backup_lock_release(&backups->lock);
    }
    backups->turn_ms = clock_boot_ms(clock_system());
}

/* Starts a turn if a backup is asked for, the schedule has changed, or the pause of a schedule is over. */
static void tick(struct node_worker *worker)
{
    struct backups *backups = backups_of(worker->node);
    if (backups == NULL || !job_queue_is_idle(backups->process.queue)) {
        return;
    }
    bool paused = clock_boot_ms(clock_system()) - backups->turn_ms < backups->pause_ms;
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    bool wanted = backups->asked || backups->needs_listing || backups->planned_s != backups->every_s ||
                  (backups->every_s > 0 && !paused);
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
    backups->job.work = take_turn;
    CHECK(!wanted || job_submit(backups->process.queue, &backups->job));
}

static void backups_change(struct backups *backups, const struct config *config)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    backups->every_s = config->backup_every_s;
    backups->keep = config->backup_keep;
    backups->drill_every = config->verify_backups;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

static struct backups *backups_new(const struct node *node)
{
    const struct config *config = &node->config;
    if (config->backup_dir[0] == 0) {
        return NULL;
    }
    struct backups *backups = mem_zalloc(sizeof *backups);
    (void)snprintf(backups->dir, sizeof backups->dir, "%s", config->backup_dir);
    for (size_t len = strlen(backups->dir); len > 1 && backups->dir[len - 1] == '/'; len--) {
        backups->dir[len - 1] = 0;
    }
    (void)snprintf(backups->key_file, sizeof backups->key_file, "%s", config->backup_key_file);
    (void)snprintf(backups->data, sizeof backups->data, "%s", config->data);
    (void)snprintf(backups->endpoint, sizeof backups->endpoint, "%s", config->s3_endpoint);
    (void)snprintf(backups->region, sizeof backups->region, "%s", config->s3_region);
    (void)snprintf(backups->credentials, sizeof backups->credentials, "%s", config->s3_credentials_file);
    (void)snprintf(backups->addressing, sizeof backups->addressing, "%s", config->s3_addressing);
    backups->reserve_bytes = (uint64_t)config->disk_reserve_mib << 20;
    backups->node = node;
    backups->cluster = node->cluster_id;
    backups->has_increments = config->backup_increment_s > 0;
    backup_process_init(&backups->process, "backups");
    CHECK(pthread_mutex_init(&backups->mutex, NULL) == 0);
    backups_change(backups, config);
    backups->planned_s = backups->every_s;
    backups->pause_ms = backups->every_s * 1000 < FIRST_MS ? backups->every_s * 1000 : FIRST_MS;
    backups->job.work = first_turn;
    CHECK(job_submit(backups->process.queue, &backups->job));
    return backups;
}

static void backups_free(struct backups *backups)
{
    if (backups == NULL) {
        return;
    }
    atomic_store(&backups->cut, true);
    if (!backup_process_close(&backups->process)) {
        log_text(backups->node->log, LOG_WARN, "the backup directory does not respond",
                 "%s: stopping without waiting for it", backups->dir);
        CHECK(pthread_mutex_lock(&backups->mutex) == 0);
        backups->node = NULL;
        CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
        return;
    }
    (void)pthread_mutex_destroy(&backups->mutex);
    backup_catalog_close(&backups->catalog);
    buf_free(&backups->reported);
    buf_free(&backups->listed);
    free(backups);
}

void backups_ask(struct backups *backups)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    backups->asked = backups->asked || !backups->running;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

void backups_need_base(struct backups *backups)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    if (!backups->running && !backups->is_base_fresh && clock_boot_ms(clock_system()) >= backups->base_retry_ms) {
        backups->asked = true;
    }
    backups->is_base_fresh = false;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

void backups_note_chain(struct backups *backups)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    backups->needs_listing = backups->has_increments && backups->every_s == 0 && backups->newest_ms == 0;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

/* ---- what others ask ---- */

struct run_out {
    struct fieldset set;
    struct bytes file, detail;
    bool ok;
    int64_t bytes, behind_ms, started_at, finished_at;
};
static const struct field last_fields[] = {FIELD_STRING(1, run_out, file, 0, 0, FIELD_REQUIRED),
                                           FIELD_BOOL(2, run_out, ok, FIELD_REQUIRED),
                                           FIELD_INT(3, run_out, bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                           FIELD_TIME(4, run_out, started_at, FIELD_REQUIRED),
                                           FIELD_TIME(5, run_out, finished_at, FIELD_REQUIRED),
                                           FIELD_INT(6, run_out, behind_ms, 0, INT64_MAX, 0),
                                           FIELD_STRING(7, run_out, detail, 0, 0, 0),
                                           FIELDS_NAMED("Backup")};
static const struct field drill_fields[] = {FIELD_STRING(1, run_out, file, 0, 0, FIELD_REQUIRED),
                                            FIELD_BOOL(2, run_out, ok, FIELD_REQUIRED),
                                            FIELD_TIME(3, run_out, started_at, FIELD_REQUIRED),
                                            FIELD_TIME(4, run_out, finished_at, FIELD_REQUIRED),
                                            FIELD_STRING(5, run_out, detail, 0, 0, 0),
                                            FIELDS_NAMED("BackupDrill")};
struct backups_out {
    struct fieldset set;
    bool running;
    struct run_out last, drill;
    int64_t newest_at, foreign_backups;
    struct bytes stored;
    struct increments_status increments;
};
const struct field backups_fields[] = {
    FIELD_BOOL(1, backups_out, running, FIELD_REQUIRED),
    FIELD_OBJECT(2, backups_out, last, last_fields, FIELD_REQUIRED | FIELD_NULLABLE),
    FIELD_TIME(3, backups_out, newest_at, 0),
    FIELD_OBJECT(4, backups_out, drill, drill_fields, 0),
    FIELD_INT(5, backups_out, foreign_backups, 0, INT64_MAX, 0),
    FIELD_OBJECTS(6, backups_out, stored, stored_fields, struct stored_out, 0, LISTED_MAX, 0),
    FIELD_OBJECT(7, backups_out, increments, increments_status_fields, 0),
    FIELDS_NAMED("Backups")};

/* `required`: how many fields of its table are always there. */
static struct run_out say(const struct run *run, unsigned required)
{
    return (struct run_out){.set.has = field_bit(required) - 1,
                            .file = bytes_str(run->file),
                            .ok = run->good,
                            .started_at = run->started_ms,
                            .finished_at = run->finished_ms,
                            .detail = bytes_str(run->said)};
}

void backups_pack(struct backups *backups, struct buf *out)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    const struct run *last = &backups->last, *drill = &backups->drill;
    struct backups_out answer = {.set.has = field_bit(0), .running = backups->running || backups->asked};
    if (last->any) {
        answer.last = say(last, 5);
        answer.last.bytes = (int64_t)backups->bytes;
        answer.last.behind_ms = backups->behind_ms;
        answer.last.set.has |= backups->behind_ms >= 0 ? field_bit(5) : 0;
        answer.last.set.has |= last->said[0] != 0 ? field_bit(6) : 0;
        answer.set.has |= field_bit(1);
    }
    if (backups->newest_ms > 0) {
        answer.newest_at = backups->newest_ms;
        answer.set.has |= field_bit(2);
    }
    if (drill->any) {
        answer.drill = say(drill, 4);
        answer.drill.set.has |= drill->said[0] != 0 ? field_bit(4) : 0;
        answer.set.has |= field_bit(3);
    }
    if (backups->foreign > 0) {
        answer.foreign_backups = (int64_t)backups->foreign;
        answer.set.has |= field_bit(4);
    }
    if (backups->listed.len > 0) {
        FIELD_SET(backups_fields, &answer, struct backups_out, stored, buf_bytes(&backups->listed));
    }
    char error[BACKUP_SAID_BYTES];
    if (increments_status(backups->node, &answer.increments, error)) {
        answer.set.has |= field_bit(6);
    }
    field_pack(out, backups_fields, &answer);
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

void backups_figures(struct backups *backups, struct backups_figures *out)
{
    CHECK(pthread_mutex_lock(&backups->mutex) == 0);
    *out = (struct backups_figures){.newest_ms = backups->newest_ms,
                                    .behind_ms = backups->last.any ? backups->behind_ms : 0,
                                    .drilled_ms = backups->drilled_ms,
                                    .every_ms = backups->every_s * 1000,
                                    .foreign = backups->foreign,
                                    .failed = backups->last.any && !backups->last.good &&
                                              backups->newest_ms <= backups->last.started_ms,
                                    .drill_failed = backups->drill.any && !backups->drill.good};
    out->drill_ms = backups->drill.any ? backups->drill.finished_ms - backups->drill.started_ms : 0;
    CHECK(pthread_mutex_unlock(&backups->mutex) == 0);
}

void backups_describe(struct backups *backups, struct buf *out)
{
    struct backups_figures figures;
    backups_figures(backups, &figures);
    int64_t minutes = (clock_wall_ms(clock_system()) - figures.newest_ms) / 60000;
    if (figures.newest_ms == 0) {
        buf_add_lit(out, "there is none");
    } else {
        buf_printf(out, "the newest has all writes acknowledged by %lld h %lld min ago", (long long)minutes / 60,
                   (long long)minutes % 60);
    }
    struct increments_status increments;
    char error[BACKUP_SAID_BYTES];
    if (increments_status(backups->node, &increments, error) && increments.complete_at != 0) {
        buf_printf(out, "; the increments have all by %lld s ago", (long long)increments.age_ms / 1000);
    }
    buf_printf(out, "%s%s", figures.failed ? "; the last one failed" : "",
               figures.drill_failed ? "; the last restore drill failed" : "");
    if (figures.foreign > 0) {
        buf_printf(out, "; backups of another cluster in the same location: %zu", figures.foreign);
    }
}

/* ---- the module ---- */

static void run(struct node *node)
{
    module_set_state(node, &backups_module, node->durable == NULL ? NULL : backups_new(node));
}

static void stop(struct node *node)
{
    backups_free(backups_of(node));
    module_set_state(node, &backups_module, NULL);
}

static void reload(struct node *node, const struct config *config)
{
    if (backups_of(node) != NULL) {
        backups_change(backups_of(node), config);
    }
}

static void write_backups(struct node *node, struct buf *out)
{
    struct backups_figures figures;
    if (backups_of(node) == NULL) {
        return;
    }
    backups_figures(backups_of(node), &figures);
    metrics_single(out, "belfry_backup_last_success_seconds", "gauge",
                   "Recovery point: the newest backup has all writes acknowledged by then, seconds since 1970.",
                   (double)figures.newest_ms / 1000);
    metrics_single(out, "belfry_backup_behind_seconds", "gauge",
                   "Replication lag of this node at its last backup; -1: unknown.",
                   figures.behind_ms < 0 ? -1 : (double)figures.behind_ms / 1000);
    metrics_single(out, "belfry_backup_failed", "gauge",
                   "1 when the last backup of this node failed, and there is no newer one.", figures.failed);
    metrics_single(out, "belfry_backup_foreign", "gauge", "Backups in --backup-dir from another or an unknown cluster.",
                   (double)figures.foreign);
    metrics_single(out, "belfry_backup_drill_last_success_seconds", "gauge",
                   "When a restore drill last succeeded, seconds since 1970; 0: not since the start.",
                   (double)figures.drilled_ms / 1000);
    metrics_single(out, "belfry_backup_drill_duration_seconds", "gauge", "Duration of the last restore drill.",
                   (double)figures.drill_ms / 1000);
    metrics_single(out, "belfry_backup_drill_failed", "gauge", "1 when the last restore drill failed.",
                   figures.drill_failed);
}

struct module backups_module = {.run = run, .stop = stop, .tick = tick, .reload = reload, .metrics = write_backups};
