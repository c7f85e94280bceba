#include "node/modules/files/file_rounds.h"

#include <stdlib.h>

#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "node/base/walk.h"
#include "node/core/damage.h"
#include "node/core/metrics.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "node/membership/room_watch.h"
#include "node/membership/statuses.h"
#include "node/modules/files/file_backlog.h"
#include "node/modules/files/file_holders.h"
#include "node/modules/files/file_jobs.h"
#include "node/modules/files/file_losses.h"
#include "node/modules/files/files.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/time/stamp.h"

enum {
    BATCH = 500,         /* rows or names that are looked at in one turn */
    QUEUED_MAX = 100000, /* with so many files in the backlog, the search for more pauses */
    OVERDUE_MS = 2000,   /* a file that is missing for less time is probably an upload on its way here */
    MARK_EVERY_MS = 1000,
    AWAY_MS = 3000, /* after so long without contact, the node must prove again that it has all files */
    PATIENCE = 3    /* times --replace-after-s: how long a voter stays unready for nodes that it cannot ask */
};

struct file_rounds {
    struct node_worker *worker;
    struct file_partitions *partitions;
    struct file_backlog *backlog;
    uint64_t seen; /* shown_seq when the logs were last read to their ends */
    bool stopped;
    bool busy;          /* the disk is being probed for a batch */
    bool has_more;      /* another batch follows at once */
    int64_t contact_ms; /* the last tick at which the node was in contact with the cluster */
    int64_t marked_ms;
    bool ready;
    int64_t began_ms;   /* the cluster's time when this run first followed the logs */
    bool has_postponed; /* an erasure, until the state is checked */
    uint64_t *reported; /* by partition, for statuses_set_verified */
    /* The round: first the rows, then the names on the disk. */
    int64_t next_ms;     /* the next one begins */
    unsigned partition;  /* whose rows are being scanned; 0: none */
    enum file_scan scan; /* and which of them */
    struct id row;       /* the last one that was looked at there */
    bool lists;          /* the names are still to be listed */
    struct buf names;
    size_t name; /* the next one of them */
};

static struct file_rounds *rounds_of(const struct node *node)
{
    return module_state(node, &file_rounds_module);
}

static void go_on(struct file_rounds *rounds);

/* ---- comparing rows with the disk ---- */

/* An unfinished upload has fewer bytes than its `size`. */
static void add_probe(struct buf *probes, const struct file *file)
{
    struct file_probe probe = {.file = file->id};
    struct stored_part part;
    for (size_t at = 0; at + sizeof part <= file->parts.len; at += sizeof part) {
        memcpy(&part, file->parts.ptr + at, sizeof part);
        probe.len += part.len;
    }
    if (probe.len > 0) {
        buf_add_bytes(probes, bytes_of(&probe, sizeof probe));
    }
}

static void take_missing(struct file_rounds *rounds, struct bytes ids)
{
    struct id id;
    for (size_t at = 0; at + sizeof id <= ids.len; at += sizeof id) {
        memcpy(id.b, ids.ptr + at, sizeof id.b);
        bool is_placed = id_is_placed(id, rounds->worker->node->data_partitions);
        if (is_placed && rounds->partitions->list[id_partition(id)].phase != FILE_PHASE_ABSENT) {
            file_backlog_add_missing(rounds->backlog, id);
        }
    }
}

/* A corrupt page can hide a file's row. So until the state is checked, only this run's deletions erase bytes. */
static bool may_trust_absence(struct file_rounds *rounds)
{
    bool is_checked = damage_is_ruled_out(rounds->worker->node->damage);
    rounds->has_postponed = rounds->has_postponed || !is_checked;
    return is_checked;
}

static void resume_postponed(struct file_rounds *rounds)
{
    if (rounds->has_postponed && damage_is_ruled_out(rounds->worker->node->damage)) {
        rounds->has_postponed = false;
        rounds->lists = true;
        rounds->seen = 0;
        for (unsigned p = 1; p <= rounds->worker->node->data_partitions; p++) {
            rounds->partitions->list[p].place = (struct id){{0}};
        }
    }
}

/* Returns false at the end of that partition's log. */
static bool follow_log(struct file_rounds *rounds, struct rows *rows, struct id *place, struct buf *probes)
{
    struct id id;
    struct bytes key, value;
    struct file file;
    uint8_t behind[sizeof place->b + 1] = {0};
    memcpy(behind, place->b, sizeof place->b);
    if (rows_seek_ge(rows, TABLE_FILE_LOG, bytes_of(behind, sizeof behind), &key, &value) != OK ||
        key.len != sizeof place->b || value.len != sizeof id.b) {
        return false;
    }
    memcpy(id.b, value.ptr, sizeof id.b);
    memcpy(place->b, key.ptr, sizeof place->b);
    bool has_row = file_find(rows, id, &file) == OK;
    if (has_row) {
        add_probe(probes, &file);
    }
    if (has_row || id_ms(*place) > rounds->began_ms || may_trust_absence(rounds)) {
        file_backlog_add_changed(rounds->backlog, id);
    }
    return true;
}

static struct rows *rows_of(struct file_rounds *rounds, unsigned partition)
{
    bool was_here = rounds->partitions->list[partition].phase != FILE_PHASE_ABSENT;
    struct rows *rows = file_partitions_look(rounds->partitions, partition);
    if (was_here && rounds->partitions->list[partition].phase == FILE_PHASE_ABSENT) {
        file_backlog_drop(rounds->backlog, partition);
    }
    return rows;
}

/* Returns true if all logs were read to their ends. */
static bool follow_logs(struct file_rounds *rounds, uint64_t shown_seq, struct buf *probes)
{
    if (rounds->began_ms == 0) {
        rounds->began_ms = stamp_now(rounds->worker->node).now_ms;
    }
    unsigned left = BATCH;
    int64_t deadline = unguarded_deadline(rounds->worker->node);
    for (unsigned p = 1; p <= rounds->worker->node->data_partitions; p++) {
        struct rows *rows = rows_of(rounds, p);
        while (rows != NULL && follow_log(rounds, rows, &rounds->partitions->list[p].place, probes)) {
            if (--left == 0 || unguarded_is_overdue(rounds->worker->node, deadline)) {
                return false;
            }
        }
    }
    rounds->seen = shown_seq;
    return true;
}

/* Returns false at the end of the scan. */
static bool look_at_row(struct file_rounds *rounds, struct rows *rows, struct buf *probes)
{
    struct walk walk = walk_of(rows, rounds->scan == FILE_SCAN_ALL ? TABLE_FILE : TABLE_FILE_LOOSE, BYTES_NONE);
    struct bytes key, packed;
    struct file file = {0};
    walk_begin(&walk, id_bytes(&rounds->row));
    enum err err = walk_next(&walk, &key, &packed);
    if (err == OK && bytes_eq(key, id_bytes(&rounds->row))) {
        err = walk_next(&walk, &key, &packed);
    }
    if (err != OK || key.len != sizeof rounds->row.b) {
        return false;
    }
    memcpy(rounds->row.b, key.ptr, key.len);
    err =
        rounds->scan == FILE_SCAN_ALL ? field_unpack(file_fields, packed, &file) : file_find(rows, rounds->row, &file);
    if (err == OK) {
        add_probe(probes, &file);
    }
    return true;
}

/* Returns false if no scan is under way or due. Before FILE_PHASE_SEARCH files would be overlooked. */
static bool choose_scan(struct file_rounds *rounds)
{
    for (unsigned p = 1; p <= rounds->worker->node->data_partitions && rounds->partition == 0; p++) {
        struct file_partition *files = &rounds->partitions->list[p];
        if (files->phase >= FILE_PHASE_SEARCH && files->scan_due != FILE_SCAN_NONE) {
            rounds->partition = p;
            rounds->scan = files->scan_due;
            rounds->row = (struct id){{0}};
            rounds->lists = rounds->lists || files->scan_due == FILE_SCAN_ALL;
            files->scan_due = FILE_SCAN_NONE;
        }
    }
    return rounds->partition != 0;
}

static void scan_rows(struct file_rounds *rounds, struct buf *probes)
{
    int left = BATCH;
    int64_t deadline = unguarded_deadline(rounds->worker->node);
    while (left > 0 && choose_scan(rounds)) {
        struct rows *rows = rows_of(rounds, rounds->partition);
        while (rows != NULL && left > 0 && look_at_row(rounds, rows, probes)) {
            left = unguarded_is_overdue(rounds->worker->node, deadline) ? 0 : left - 1;
        }
        if (left > 0) {
            rounds->partition = 0;
        }
    }
}

/* ---- orphans ---- */

static void listed(struct file_job *job)
{
    struct file_rounds *rounds = job->data;
    buf_free(&rounds->names);
    rounds->names = job->bytes;
    rounds->name = 0;
    job->bytes = (struct buf){0};
}

/* Bytes that no row names, and that no command will name any more; or those of a partition that is released. */
static bool is_orphan(struct file_rounds *rounds, struct id id)
{
    struct node *node = rounds->worker->node;
    struct file file;
    if (id_is_placed(id, node->data_partitions)) {
        const struct file_partition *files = &rounds->partitions->list[id_partition(id)];
        if (!files->is_released && (files->phase < FILE_PHASE_SEARCH || !may_trust_absence(rounds))) {
            return false;
        }
    }
    return id_ms(id) + LIMIT_FILE_ORPHAN_MS < stamp_now(node).now_ms &&
           file_partitions_find(rounds->partitions, id, &file) == FILE_UNWANTED;
}

/* The names are listed once for all partitions that are catching up. */
static bool is_list_due(const struct file_rounds *rounds)
{
    bool is_due = rounds->lists && rounds->partition == 0;
    for (unsigned p = 0; p <= rounds->worker->node->data_partitions && is_due; p++) {
        enum file_phase phase = rounds->partitions->list[p].phase;
        is_due = phase == FILE_PHASE_ABSENT || phase >= FILE_PHASE_FETCH;
    }
    return is_due;
}

static void look_for_orphans(struct file_rounds *rounds)
{
    int64_t deadline = unguarded_deadline(rounds->worker->node);
    for (int i = 0; i < BATCH && rounds->name + sizeof(struct id) <= rounds->names.len; i++) {
        struct id id;
        memcpy(id.b, rounds->names.ptr + rounds->name, sizeof id.b);
        rounds->name += sizeof id.b;
        if (is_orphan(rounds, id)) {
            file_backlog_add_changed(rounds->backlog, id);
        }
        if (unguarded_is_overdue(rounds->worker->node, deadline)) {
            break;
        }
    }
}

/* ---- phases ---- */

/* A node that was away may have missed uploads. */
static void notice_absence(struct file_rounds *rounds)
{
    struct node *node = rounds->worker->node;
    int64_t now_ms = rounds->worker->worker.now_ms, away_ms = now_ms - rounds->contact_ms;
    bool is_sole_voter = members_count(node->members) <= 1 || atomic_load(&node->partitions[0].contact_ns) == INT64_MAX;
    if (away_ms > AWAY_MS && !is_sole_voter) {
        for (unsigned p = 0; p < node->partitions_len; p++) {
            if (rounds->partitions->list[p].phase != FILE_PHASE_ABSENT) {
                file_partitions_enter(rounds->partitions, p, FILE_PHASE_CONTACT);
            }
        }
        rounds->ready = false;
        if (away_ms > LIMIT_FILE_LOG_MS / 2) {
            rounds->next_ms = now_ms;
        }
    }
    if (partition_is_in_contact(node)) {
        rounds->contact_ms = now_ms;
    }
}

static void catch_up(struct file_rounds *rounds)
{
    for (unsigned p = 0; p < rounds->worker->node->partitions_len; p++) {
        const struct file_partition *files = &rounds->partitions->list[p];
        bool was_here = files->phase != FILE_PHASE_ABSENT;
        file_partitions_tend(rounds->partitions, p, file_backlog_counts(rounds->backlog, p).entries == 0);
        if (was_here && files->phase == FILE_PHASE_ABSENT) {
            file_backlog_drop(rounds->backlog, p);
        }
    }
}

/* After a restart of all nodes, one lost file and one dead node must not keep the whole cluster out of service. */
static bool has_waited_enough(const struct file_rounds *rounds, unsigned partition, struct file_backlog_counts counts)
{
    struct node *node = rounds->worker->node;
    const struct file_partition *files = &rounds->partitions->list[partition];
    struct holders holders;
    if (files->phase != FILE_PHASE_FETCH || counts.overdue != counts.unreachable ||
        rounds->worker->worker.now_ms - files->phase_ms < PATIENCE * 1000 * node->config.replace_after_s) {
        return false;
    }
    members_of_partition(node, partition, &holders);
    return file_holders_has_voter(&holders, node->replica);
}

static void publish(struct file_rounds *rounds)
{
    struct node *node = rounds->worker->node;
    bool is_enough = rounds->partitions->list[0].phase == FILE_PHASE_COMPLETE;
    struct file_status status = {.is_pending = !is_enough};
    for (unsigned p = 1; p <= node->data_partitions; p++) {
        struct file_partition *files = &rounds->partitions->list[p];
        struct file_backlog_counts counts = file_backlog_counts(rounds->backlog, p);
        if (files->phase == FILE_PHASE_FETCH && counts.overdue == 0) {
            file_partitions_enter(rounds->partitions, p, FILE_PHASE_COMPLETE);
        }
        bool complete = files->phase == FILE_PHASE_COMPLETE, has_all = complete && counts.overdue == 0;
        rounds->reported[p] = has_all ? files->searched : 0;
        status.missing += complete ? counts.overdue : counts.missing;
        status.lost += counts.lost;
        bool is_halted = halt_index(&node->partitions[p]) != 0; /* it cannot catch up, perhaps on any node */
        if (complete || is_halted || has_waited_enough(rounds, p, counts)) {
            files->is_replaced = false;
        } else if (file_partitions_is_required(rounds->partitions, p)) {
            is_enough = false;
            rounds->ready = rounds->ready && !(files->is_replaced && counts.overdue > 0);
        }
        status.is_pending = status.is_pending || (!has_all && file_partitions_is_required(rounds->partitions, p));
    }
    /* Whoever waits for readiness takes the next node away at once, so this node's vote must count by then. */
    rounds->ready = rounds->ready || (is_enough && !members_awaits_vote(node));
    status.is_ready = rounds->ready;
    statuses_set_files(node->statuses, status);
    statuses_set_verified(node->statuses, rounds->reported);
}

/* ---- what is next ---- */

static void begin_round_if_due(struct file_rounds *rounds)
{
    int64_t now_ms = rounds->worker->worker.now_ms;
    if (now_ms >= rounds->next_ms) {
        rounds->next_ms = now_ms + LIMIT_FILE_ROUND_MS;
        rounds->lists = true;
        for (unsigned p = 1; p <= rounds->worker->node->data_partitions; p++) {
            rounds->partitions->list[p].scan_due = FILE_SCAN_ALL;
        }
    }
}

/* Whether somebody waits for the partition's rows to be compared with the disk. */
static bool is_searching(const struct file_partition *files)
{
    return files->phase == FILE_PHASE_SEARCH ||
           (files->phase > FILE_PHASE_SEARCH && files->searched != files->configuration);
}

static void end_searches(struct file_rounds *rounds)
{
    bool any = false;
    for (unsigned p = 1; p <= rounds->worker->node->data_partitions; p++) {
        struct file_partition *files = &rounds->partitions->list[p];
        if (!files->is_last_batch) {
            continue;
        }
        any = true;
        files->is_last_batch = false;
        files->searched = files->configuration;
        file_backlog_mark_overdue(rounds->backlog, p, INT64_MAX);
        if (files->phase == FILE_PHASE_SEARCH) {
            file_partitions_enter(rounds->partitions, p, FILE_PHASE_FETCH);
        }
    }
    if (any) {
        publish(rounds);
    }
}

static void probed(struct file_job *job)
{
    struct file_rounds *rounds = job->data;
    rounds->busy = false;
    take_missing(rounds, buf_bytes(&job->bytes));
    end_searches(rounds);
    if (rounds->has_more) {
        go_on(rounds);
    }
    file_backlog_run(rounds->backlog);
}

static bool has_work(struct file_rounds *rounds, uint64_t shown_seq)
{
    bool any = shown_seq != rounds->seen || choose_scan(rounds) || rounds->name < rounds->names.len;
    for (unsigned p = 1; p <= rounds->worker->node->data_partitions && !any; p++) {
        any = is_searching(&rounds->partitions->list[p]);
    }
    return any;
}

/* Takes the next batch of the logs and of the round. */
static void go_on(struct file_rounds *rounds)
{
    struct node_worker *worker = rounds->worker;
    struct file_job job = {.worker = worker, .work = FILE_PROBE, .then = probed, .data = rounds};
    if (rounds->busy || rounds->stopped || file_backlog_counts(rounds->backlog, 0).queued >= QUEUED_MAX) {
        return;
    }
    begin_round_if_due(rounds);
    uint64_t shown_seq = atomic_load(&worker->node->shown_seq);
    if (!has_work(rounds, shown_seq) || snapshot_renew(worker) != OK) {
        return;
    }
    bool at_end = follow_logs(rounds, shown_seq, &job.bytes);
    scan_rows(rounds, &job.bytes);
    rounds->has_more = !at_end || choose_scan(rounds);
    for (unsigned p = 1; p <= worker->node->data_partitions; p++) {
        struct file_partition *files = &rounds->partitions->list[p];
        files->is_last_batch =
            at_end && is_searching(files) && files->scan_due == FILE_SCAN_NONE && rounds->partition != p;
    }
    look_for_orphans(rounds);
    if (job.bytes.len > 0 || rounds->has_more) {
        rounds->busy = file_jobs_start(&job) != NULL;
        CHECK(rounds->busy);
    } else {
        end_searches(rounds);
    }
}

static void file_rounds_tick(struct node_worker *worker)
{
    struct file_rounds *rounds = rounds_of(worker->node);
    struct buf reported = file_losses_take_reports(files_losses(worker->node));
    take_missing(rounds, buf_bytes(&reported));
    buf_free(&reported);
    resume_postponed(rounds);
    notice_absence(rounds);
    catch_up(rounds);
    go_on(rounds);
    if (!rounds->stopped && is_list_due(rounds)) {
        struct file_job job = {.worker = worker, .work = FILE_LIST, .then = listed, .data = rounds};
        rounds->lists = file_jobs_start(&job) == NULL;
    }
    file_backlog_run(rounds->backlog);
    if (worker->worker.now_ms - rounds->marked_ms >= MARK_EVERY_MS) {
        rounds->marked_ms = worker->worker.now_ms;
        file_backlog_mark_overdue(rounds->backlog, 0, worker->worker.now_ms - OVERDUE_MS);
        rounds->lists = file_partitions_release(rounds->partitions) || rounds->lists;
    }
    publish(rounds);
}

static void file_rounds_stop(struct node_worker *worker)
{
    struct file_rounds *rounds = rounds_of(worker->node);
    if (worker == rounds->worker) {
        file_backlog_stop(rounds->backlog);
        rounds->stopped = true;
    }
}

enum file_copy file_rounds_copy(struct node *node, struct id file, uint64_t shown_seq)
{
    const struct file_rounds *rounds = rounds_of(node);
    enum file_phase phase = rounds->partitions->list[id_partition(file)].phase;
    if (phase == FILE_PHASE_ABSENT || file_backlog_has(rounds->backlog, file)) {
        return FILE_COPY_PENDING;
    }
    bool has_caught_up = phase >= FILE_PHASE_FETCH && rounds->seen >= shown_seq;
    return has_caught_up ? FILE_COPY_SETTLED : FILE_COPY_UNKNOWN;
}

void file_rounds_refetch(struct node *node, struct id file)
{
    file_backlog_add_missing(rounds_of(node)->backlog, file);
}

static void file_rounds_open(struct node *node)
{
    struct file_rounds *rounds = rounds_of(node);
    rounds->worker = &node->workers[0];
    rounds->partitions = file_partitions_new(rounds->worker);
    rounds->backlog = file_backlog_new(rounds->partitions);
    rounds->reported = mem_zalloc(node->partitions_len * sizeof *rounds->reported);
    rounds->contact_ms = clock_boot_ms(node->clock);
    rounds->ready = partitions_are_alone(node); /* it has nobody to fetch from */
    publish(rounds);
}

static void file_rounds_free(void *state)
{
    struct file_rounds *rounds = state;
    file_backlog_free(rounds->backlog);
    buf_free(&rounds->names);
    free(rounds->reported);
    free(rounds->partitions);
    free(rounds);
}

static void write_files(struct node *node, struct buf *out)
{
    struct file_status files = statuses_own_files(node->statuses);
    metrics_single(out, "belfry_files_missing", "gauge", "Files that this node has yet to copy from another one.",
                   (double)files.missing);
    metrics_single(out, "belfry_files_lost", "gauge", "Files of which no node has a copy.", (double)files.lost);
}

static void check_files(struct node *node, struct readiness *out)
{
    struct file_status files = statuses_own_files(node->statuses);
    const char *why = files.missing > 0  ? readiness_text(out, "%llu still to be copied from other nodes",
                                                          (unsigned long long)files.missing)
                      : files.is_pending ? "it must still catch up, and check that it has all files"
                                         : "it has all files, and is waiting for promotion to voter";
    if (!files.is_ready && room_watch_keeps_empty(node)) {
        why = "this node has no room for its copies: see belfry nodes";
    }
    readiness_add(out, files.is_ready, "files", why);
}

struct module file_rounds_module = {.size = sizeof(struct file_rounds),
                                    .destroy = file_rounds_free,
                                    .run = file_rounds_open,
                                    .worker_stop = file_rounds_stop,
                                    .tick = file_rounds_tick,
                                    .needs_storage = true,
                                    .metrics = write_files,
                                    .readiness = check_files};
