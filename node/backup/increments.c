/* Supervises the writer of increments, and reports on it. */
#include "node/backup/increments.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "node/base/clock.h"
#include "node/base/log.h"
#include "node/core/metrics.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"

enum {
    RESTART_MS_MAX = 5000,
    STANDBY_MS = 10000, /* a report of BACKUP_STANDBY holds for this long */
    WRONG_CLOCK_MS = 2000
};

/* Its thread may outlive the node (backup_process_close), so it has a copy of the settings. */
struct increments {
    struct config config;
    struct backup_process process;
    struct job job;
    char said[BACKUP_SAID_BYTES]; /* the job's, while it runs */
    bool has_run;                 /* this and the next: the tick's */
    int64_t start_ms;
    pthread_mutex_t mutex; /* protects the members below */
    int64_t from_ms, until_ms, current_ms;
    int64_t confirmed_ms, standby_until_ms; /* by the boot clock */
    char error[BACKUP_SAID_BYTES];
};

static struct increments *increments_of(const struct node *node)
{
    return module_state(node, &increments_module);
}

/* Operators read times from wall clocks and from the API, so a cut is dated by the later one, rounded up. A wall clock
 * that the cluster knows to be wrong does not count. */
int64_t increments_date_ms(struct node *node)
{
    struct clock_walls walls;
    int64_t date_ms = stamp_now(node).wall_ms, wall_ms = clock_wall_ms(clock_system());
    bool is_date_current = clocks_have_date(node) && clocks_look(node, &walls) && walls.dates.lost_ms >= walls.lost_ms;
    return 1 + (is_date_current && wall_ms > date_ms + WRONG_CLOCK_MS ? date_ms : MAX(date_ms, wall_ms));
}

/* Another node's writer counts only while this one's stands by: each may have a directory of its own. */
void increments_note(const struct node *node, uint64_t origin, const struct backup_ask *ask)
{
    struct increments *increments = increments_of(node);
    int64_t now_ms = clock_boot_ms(clock_system());
    if (increments == NULL) {
        return;
    }
    CHECK(pthread_mutex_lock(&increments->mutex) == 0);
    if (origin == node->replica) {
        increments->standby_until_ms = ask->op == BACKUP_STANDBY ? now_ms + STANDBY_MS : 0;
    }
    if (ask->op == BACKUP_PERIOD && (origin == node->replica || now_ms < increments->standby_until_ms)) {
        increments->error[0] = 0;
        increments->from_ms = ask->from_ms;
        increments->until_ms = ask->until_ms;
        if (ask->current_ms != 0 && ask->current_ms != increments->current_ms) {
            int64_t took_ms = stamp_now(node).wall_ms - ask->current_ms;
            increments->current_ms = ask->current_ms;
            increments->confirmed_ms = now_ms - MAX(took_ms, 0);
        }
    }
    CHECK(pthread_mutex_unlock(&increments->mutex) == 0);
}

const struct field increments_status_fields[] = {
    FIELD_INT(1, increments_status, interval_s, 1, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(2, increments_status, age_ms, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_TIME(3, increments_status, restorable_from, 0),
    FIELD_TIME(4, increments_status, restorable_until, 0),
    FIELD_TIME(5, increments_status, complete_at, 0),
    FIELD_STRING(6, increments_status, error, 0, 0, 0),
    FIELDS_NAMED("BackupIncrements")};
#define SET(member, value) FIELD_SET(increments_status_fields, out, struct increments_status, member, value)

bool increments_status(const struct node *node, struct increments_status *out, char error[BACKUP_SAID_BYTES])
{
    struct increments *increments = increments_of(node);
    *out = (struct increments_status){0};
    if (increments == NULL) {
        return false;
    }
    CHECK(pthread_mutex_lock(&increments->mutex) == 0);
    SET(interval_s, increments->config.backup_increment_s);
    SET(age_ms, clock_boot_ms(clock_system()) - increments->confirmed_ms);
    if (increments->from_ms != 0) {
        SET(restorable_from, increments->from_ms);
        SET(restorable_until, increments->until_ms);
    }
    if (increments->current_ms != 0) {
        SET(complete_at, increments->current_ms);
    }
    if (increments->error[0] != 0) {
        memcpy(error, increments->error, BACKUP_SAID_BYTES);
        SET(error, bytes_str(error));
    }
    CHECK(pthread_mutex_unlock(&increments->mutex) == 0);
    return true;
}

/* ---- the process ---- */

static void run_writer(struct job *job)
{
    struct increments *increments = container_of(job, struct increments, job);
    const struct config *config = &increments->config;
    const struct s3_settings s3 = {config->s3_endpoint, config->s3_region, config->s3_credentials_file,
                                   config->s3_addressing};
    char interval[24];
    (void)snprintf(interval, sizeof interval, "%lld", (long long)config->backup_increment_s);
    const char *const argv[] = {"backup-increments", config->backup_dir, interval,
                                BACKUP_PROCESS_OPTIONS(config->data, config->backup_key_file, s3), NULL};
    if (backup_process_run(&increments->process, argv, 0, false, increments->said) || increments->said[0] == 0) {
        (void)snprintf(increments->said, sizeof increments->said, "the process was killed, or could not start");
    }
}

/* Logs an error once, until an increment succeeds. */
static void note_exit(const struct node *node, struct increments *increments)
{
    CHECK(pthread_mutex_lock(&increments->mutex) == 0);
    bool is_new = strcmp(increments->error, increments->said) != 0;
    memcpy(increments->error, increments->said, sizeof increments->error);
    CHECK(pthread_mutex_unlock(&increments->mutex) == 0);
    if (is_new) {
        log_text(node->log, LOG_WARN, "backup increment failed", "%s: %s", increments->config.backup_dir,
                 increments->said);
    }
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct increments *increments = increments_of(node);
    if (increments == NULL || atomic_load(&node->stopping) || !job_queue_is_idle(increments->process.queue)) {
        return;
    }
    int64_t now_ms = clock_boot_ms(clock_system());
    if (increments->has_run) {
        note_exit(node, increments);
        increments->has_run = false;
        increments->start_ms = now_ms + MIN(increments->config.backup_increment_s * 1000, RESTART_MS_MAX);
    } else if (now_ms >= increments->start_ms && clocks_have_date(node)) {
        increments->has_run = job_submit(increments->process.queue, &increments->job);
    }
}

static void run(struct node *node)
{
    if (node->config.backup_increment_s == 0 || node->durable == NULL) {
        return;
    }
    struct increments *increments = mem_zalloc(sizeof *increments);
    increments->config = node->config;
    increments->job.work = run_writer;
    increments->confirmed_ms = clock_boot_ms(clock_system());
    CHECK(pthread_mutex_init(&increments->mutex, NULL) == 0);
    backup_process_init(&increments->process, "increments");
    increments->process.keeps_priority = true; /* writes pause while it looks for a cut */
    module_set_state(node, &increments_module, increments);
}

static void stop(struct node *node)
{
    struct increments *increments = increments_of(node);
    module_set_state(node, &increments_module, NULL);
    if (increments != NULL && backup_process_close(&increments->process)) {
        (void)pthread_mutex_destroy(&increments->mutex);
        free(increments);
    }
}

static void write_metrics(struct node *node, struct buf *out)
{
    struct increments_status status;
    char error[BACKUP_SAID_BYTES];
    if (!increments_status(node, &status, error)) {
        return;
    }
    metrics_single(out, "belfry_backup_restorable_from_seconds", "gauge",
                   "Earliest time for restore --at, seconds since 1970; 0: unknown.",
                   (double)status.restorable_from / 1000);
    metrics_single(out, "belfry_backup_restorable_until_seconds", "gauge",
                   "Time of the newest increment, seconds since 1970; 0: unknown.",
                   (double)status.restorable_until / 1000);
    metrics_single(out, "belfry_backup_increment_age_seconds", "gauge",
                   "Time since the increments last held every acknowledged write, or since the node's start.",
                   (double)status.age_ms / 1000);
    metrics_single(out, "belfry_backup_increment_interval_seconds", "gauge", "The value of --backup-increment-s.",
                   (double)status.interval_s);
}

struct module increments_module = {.run = run, .stop = stop, .tick = tick, .metrics = write_metrics};
