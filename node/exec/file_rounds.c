#include "node/exec/file_rounds.h"

#include <stdlib.h>

#include "actors/files/files.h"
#include "node/base/walk.h"
#include "node/core/snapshot.h"
#include "node/exec/file_jobs.h"
#include "node/exec/files.h"
#include "node/time/stamp.h"

enum { SOON_MS = 2000, NAMES_STEP = 500, MISSED_MAX = 10000 };

struct file_rounds {
    struct node_worker *worker;
    atomic_bool anew;
    uint64_t seen;     /* shown_seq when the log was last read to its end */
    struct id *places; /* in each partition's log */
    /* The file that is being looked at. */
    bool busy, stopped;
    struct stored_file file;
    struct buf parts;
    size_t part;
    struct file_read *read; /* of that part; NULL: none */
    /* The round. */
    int64_t next_ms;          /* the next one begins */
    int64_t soon_ms;          /* after so much time, if this one misses a file; twice as long each time */
    struct buf missed, again; /* ids of files of which a part could not be had: now, and in the last round */
    struct buf names;
    size_t name;        /* the next one of them */
    unsigned partition; /* whose rows are next; 0: no round goes on */
    struct id row;      /* the last one that was looked at there */
};

static void go_on(struct file_rounds *rounds);

static bool start(struct file_rounds *rounds, const struct file_job *job)
{
    rounds->busy = file_jobs_start(job) != NULL; /* else at the next tick */
    return rounds->busy;
}

/* ---- one file ---- */

static void look_again_soon(struct file_rounds *rounds)
{
    int64_t soon = rounds->worker->worker.now_ms + rounds->soon_ms;
    struct bytes id = id_bytes(&rounds->file.id);
    size_t len = rounds->missed.len;
    bool noted = len > 0 && memcmp(rounds->missed.ptr + len - id.len, id.ptr, id.len) == 0; /* for another part */
    if (!noted && len < MISSED_MAX * id.len) { /* the readers of the others notice */
        buf_add_bytes(&rounds->missed, id);
    }
    rounds->next_ms = rounds->next_ms < soon ? rounds->next_ms : soon;
}

static void erased(struct file_job *job)
{
    struct file_rounds *rounds = job->data;
    rounds->busy = false;
    go_on(rounds);
}

static bool erase(struct file_rounds *rounds, struct id file)
{
    return start(
        rounds,
        &(struct file_job){.worker = rounds->worker, .work = FILE_ERASE, .file = file, .then = erased, .data = rounds});
}

static void have_part(void *data, enum err err, struct bytes bytes);

/* Reading a part brings it here if it is missing or damaged. */
static void read_next(struct file_rounds *rounds)
{
    bool more = rounds->part < rounds->file.parts.len / sizeof(struct stored_part);
    rounds->read = more ? files_read(rounds->worker, &rounds->file, rounds->part, have_part, rounds) : NULL;
    rounds->busy = rounds->read != NULL;
    if (more && !rounds->busy) {
        look_again_soon(rounds);
    }
}

static void have_part(void *data, enum err err, struct bytes bytes)
{
    struct file_rounds *rounds = data;
    (void)bytes;
    if (err != OK) { /* no node that can be reached has it */
        look_again_soon(rounds);
    }
    rounds->part++;
    read_next(rounds);
    go_on(rounds);
}

static void take(struct file_rounds *rounds, const struct file *file)
{
    rounds->parts.len = 0;
    buf_add_bytes(&rounds->parts, file->parts);
    rounds->file = (struct stored_file){file->id, (uint64_t)file->size, buf_bytes(&rounds->parts)};
    rounds->part = 0;
}

/* ---- the log ---- */

/* Returns true if there is something to do, and it has begun. */
static bool follow_log(struct file_rounds *rounds, unsigned partition)
{
    struct rows *rows = snapshot_rows(rounds->worker, partition);
    struct id *place = &rounds->places[partition], id;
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
    enum err err = file_find(rows, id, &file);
    if (err == ERR_NOT_FOUND) {
        return erase(rounds, id);
    }
    if (err == OK) {
        take(rounds, &file);
        read_next(rounds);
    }
    return true;
}

/* ---- rounds ---- */

static void listed(struct file_job *job)
{
    struct file_rounds *rounds = job->data;
    rounds->names = job->bytes;
    job->bytes = (struct buf){0};
    rounds->busy = false;
    go_on(rounds);
}

static bool begin_round(struct file_rounds *rounds)
{
    buf_free(&rounds->names);
    rounds->name = 0;
    rounds->partition = 1;
    rounds->row = (struct id){{0}};
    rounds->next_ms = rounds->worker->worker.now_ms + LIMIT_FILE_ROUND_MS;
    rounds->soon_ms = rounds->missed.len == 0                     ? SOON_MS
                      : rounds->soon_ms < LIMIT_FILE_ROUND_MS / 2 ? 2 * rounds->soon_ms
                                                                  : LIMIT_FILE_ROUND_MS;
    buf_free(&rounds->again);
    rounds->again = rounds->missed;
    rounds->missed = (struct buf){0};
    return start(rounds,
                 &(struct file_job){.worker = rounds->worker, .work = FILE_LIST, .then = listed, .data = rounds});
}

/* Bytes that no row names, and that no command will name any more. */
static bool is_orphan(struct file_rounds *rounds, struct id id)
{
    struct file file;
    unsigned partition = id_partition(id);
    bool placed = id_is_placed(id, rounds->worker->node->data_partitions);
    return id_ms(id) + LIMIT_FILE_ORPHAN_MS < stamp_now(rounds->worker->node).now_ms &&
           (!placed || file_find(snapshot_rows(rounds->worker, partition), id, &file) == ERR_NOT_FOUND);
}

static bool look_at_missed(struct file_rounds *rounds)
{
    struct file file;
    struct id id;
    if (rounds->again.len == 0) {
        return false;
    }
    rounds->again.len -= sizeof id;
    memcpy(id.b, rounds->again.ptr + rounds->again.len, sizeof id.b);
    if (file_find(snapshot_rows(rounds->worker, id_partition(id)), id, &file) == OK) {
        take(rounds, &file);
        read_next(rounds);
    }
    return true;
}

static bool look_for_orphans(struct file_rounds *rounds)
{
    for (int i = 0; i < NAMES_STEP && rounds->name + sizeof(struct id) <= rounds->names.len; i++) {
        struct id id;
        memcpy(id.b, rounds->names.ptr + rounds->name, sizeof id.b);
        rounds->name += sizeof id.b;
        if (is_orphan(rounds, id)) {
            return erase(rounds, id);
        }
    }
    return false;
}

/* A file whose last byte is there is taken for whole. */
static void looked(struct file_job *job)
{
    struct file_rounds *rounds = job->data;
    rounds->busy = false;
    if (job->err != OK) {
        read_next(rounds);
    }
    go_on(rounds);
}

static bool look_at_rows(struct file_rounds *rounds)
{
    struct walk walk = walk_of(snapshot_rows(rounds->worker, rounds->partition), TABLE_FILE, BYTES_NONE);
    struct bytes key, packed;
    struct file file = {0};
    walk_begin(&walk, id_bytes(&rounds->row));
    enum err err = walk_next(&walk, &key, &packed);
    if (err == OK && bytes_eq(key, id_bytes(&rounds->row))) {
        err = walk_next(&walk, &key, &packed);
    }
    if (err != OK || field_unpack(file_fields, packed, &file) != OK) {
        rounds->row = (struct id){{0}};
        rounds->partition = rounds->partition < rounds->worker->node->data_partitions ? rounds->partition + 1 : 0;
        return false;
    }
    rounds->row = file.id;
    take(rounds, &file);
    return file.size > 0 && start(rounds, &(struct file_job){.worker = rounds->worker,
                                                             .work = FILE_READ,
                                                             .file = file.id,
                                                             .at = (uint64_t)file.size - 1,
                                                             .len = 1,
                                                             .then = looked,
                                                             .data = rounds});
}

/* ---- what is next ---- */

static bool follow_logs(struct file_rounds *rounds)
{
    const struct node *node = rounds->worker->node;
    uint64_t now = atomic_load(&node->shown_seq);
    for (unsigned p = 1; p <= node->data_partitions && now != rounds->seen; p++) {
        if (follow_log(rounds, p)) {
            return true;
        }
    }
    rounds->seen = now;
    return false;
}

/* Begins the next thing that is to be done, if there is any. */
static void go_on(struct file_rounds *rounds)
{
    struct node_worker *worker = rounds->worker;
    bool due = worker->worker.now_ms >= rounds->next_ms || atomic_load(&rounds->anew);
    bool resting = !due && rounds->partition == 0 && rounds->again.len == 0 && rounds->name == rounds->names.len &&
                   atomic_load(&worker->node->shown_seq) == rounds->seen;
    if (rounds->busy || resting || rounds->stopped || snapshot_renew(worker) != OK) {
        return;
    }
    if (follow_logs(rounds)) {
        return;
    }
    if (due) {
        atomic_store(&rounds->anew, false);
        (void)begin_round(rounds);
    } else if (!look_at_missed(rounds) && !look_for_orphans(rounds) && rounds->partition != 0) {
        (void)look_at_rows(rounds);
    }
}

void file_rounds_tick(struct node_worker *worker)
{
    go_on(worker->node->file_rounds);
}

void file_rounds_stop(struct node_worker *worker)
{
    struct file_rounds *rounds = worker->node->file_rounds;
    if (rounds->read != NULL) {
        files_read_abandon(rounds->read);
    }
    rounds->stopped = true;
}

void file_rounds_restart(struct node *node)
{
    atomic_store(&node->file_rounds->anew, true);
}

enum err file_rounds_open(struct node *node)
{
    struct file_rounds *rounds = mem_zalloc(sizeof *rounds);
    rounds->worker = &node->workers[0];
    rounds->places = mem_zalloc((node->data_partitions + 1) * sizeof *rounds->places);
    rounds->soon_ms = SOON_MS;
    rounds->next_ms = clock_boot_ms(node->clock) + SOON_MS;
    node->file_rounds = rounds;
    for (unsigned w = 0; w < node->workers_len; w++) {
        files_init(&node->workers[w]);
    }
    return file_jobs_open(node);
}

void file_rounds_end(struct node *node)
{
    file_jobs_stop(node);
}

void file_rounds_free(struct node *node)
{
    struct file_rounds *rounds = node->file_rounds;
    for (unsigned w = 0; w < node->workers_len; w++) {
        files_free(&node->workers[w]);
    }
    file_jobs_free(node);
    buf_free(&rounds->parts);
    buf_free(&rounds->names);
    buf_free(&rounds->missed);
    buf_free(&rounds->again);
    free(rounds->places);
    free(rounds);
}
