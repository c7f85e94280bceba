#include "node/modules/files/file_jobs.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/map.h"
#include "node/membership/health.h"
#include "storage/disk_names.h"
#include "storage/file_bytes.h"

enum { THREADS = HEALTH_FILE_QUEUES }; /* they mostly wait for syncs, which a file system can combine */
/* Jobs without a slot are mostly those of other nodes, which have one there. There is room for so many nodes' slots. */
enum { PEERS_AT_ONCE = 4 };

struct file_jobs {
    char dir[PATH_MAX];
    struct job_queue *queues[THREADS];
    atomic_size_t waiting; /* the cost of the jobs without a slot */
    bool ended;            /* the workers have stopped, and nobody waits for a job any more */
};

static struct file_jobs *jobs_of(const struct node *node)
{
    return module_state(node, &file_jobs_module);
}

static unsigned queue_of(const struct file_job *job)
{
    return (unsigned)(map_hash(id_bytes(&job->file)) % THREADS);
}

static enum err hash_part(struct file_job *job)
{
    struct digest digest = digest_of(id_bytes(&job->file), buf_bytes(&job->bytes));
    if (job->is_known && memcmp(&digest, &job->digest, sizeof digest) != 0) {
        return ERR_CORRUPT;
    }
    job->digest = digest;
    return OK;
}

static enum err write_part(struct file_job *job, const char *dir)
{
    TRY(hash_part(job));
    struct thread_progress *progress = health_file_progress(job->worker->node, queue_of(job));
    thread_progress_step(progress);
    enum err err = file_bytes_write(disk_posix(), dir, job->file, job->at, buf_bytes(&job->bytes));
    thread_progress_idle(progress);
    if (err == ERR_IO || err == ERR_NOT_FOUND) { /* the folder is gone, which is no 404 */
        health_note_file_error(job->worker->node);
        return ERR_IO;
    }
    return err;
}

static enum err read_part(struct file_job *job, const char *dir)
{
    TRY(file_bytes_read(disk_posix(), dir, job->file, job->at, job->len, &job->bytes));
    job->digest = digest_of(id_bytes(&job->file), buf_bytes(&job->bytes));
    return OK;
}

/* Parts arrive in any order, so a file of the right size may still have a hole. */
static bool has_bytes(const char *dir, const struct file_probe *probe)
{
    char name[ID_TEXT_BYTES + 1] = "", path[PATH_MAX];
    id_format(probe->file, name);
    disk_path(dir, name, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    off_t end = lseek(fd, 0, SEEK_HOLE);
    (void)close(fd);
    return end >= 0 && (uint64_t)end >= probe->len;
}

static void probe_files(struct file_job *job, const char *dir)
{
    struct buf missing = {0};
    struct file_probe probe;
    for (size_t at = 0; at + sizeof probe <= job->bytes.len; at += sizeof probe) {
        memcpy(&probe, job->bytes.ptr + at, sizeof probe);
        if (!has_bytes(dir, &probe)) {
            buf_add_bytes(&missing, id_bytes(&probe.file));
        }
    }
    buf_free(&job->bytes);
    job->bytes = missing;
}

static void work(struct job *io)
{
    struct file_job *job = container_of(io, struct file_job, io);
    const char *dir = jobs_of(job->worker->node)->dir;
    switch (job->work) {
    case FILE_WRITE: job->err = write_part(job, dir); return;
    case FILE_READ: job->err = read_part(job, dir); return;
    case FILE_COPY: job->err = file_bytes_read(disk_posix(), dir, job->file, job->at, job->len, &job->bytes); return;
    case FILE_HASH: job->err = hash_part(job); return;
    case FILE_ERASE: job->err = file_bytes_erase(disk_posix(), dir, job->file); return;
    case FILE_LIST: job->err = file_bytes_list(disk_posix(), dir, &job->bytes); return;
    case FILE_PROBE: probe_files(job, dir); return;
    }
}

static void done(struct job *io)
{
    struct file_job *job = container_of(io, struct file_job, io);
    struct file_jobs *jobs = jobs_of(job->worker->node);
    atomic_fetch_sub(&jobs->waiting, job->cost);
    if (job->then != NULL && !jobs->ended) {
        job->then(job);
    }
    if (!jobs->ended) {
        file_slot_release(&job->slot);
    }
    buf_free(&job->bytes);
    free(job);
}

struct file_job *file_jobs_start(const struct file_job *what)
{
    struct file_jobs *jobs = jobs_of(what->worker->node);
    size_t cost = what->slot.is_held || what->work == FILE_PROBE ? 0 : file_slot_cost(what->len + what->bytes.len);
    if (atomic_fetch_add(&jobs->waiting, cost) >= PEERS_AT_ONCE * file_slots_bytes() && cost > 0) {
        struct buf bytes = what->bytes;
        atomic_fetch_sub(&jobs->waiting, cost);
        buf_free(&bytes);
        return NULL;
    }
    struct file_job *job = mem_alloc(sizeof *job);
    *job = *what;
    job->cost = cost;
    job->io = (struct job){.worker = &what->worker->worker, .work = work, .done = done};
    CHECK(job_submit(jobs->queues[queue_of(job)], &job->io));
    return job;
}

static enum err file_jobs_open(struct node *node, char *why, size_t why_cap)
{
    struct file_jobs *jobs = jobs_of(node);
    (void)snprintf(why, why_cap, "the folder `files` cannot be created in %s", node->config.data);
    disk_path(node->config.data, "files", jobs->dir);
    for (int i = 0; i < THREADS; i++) {
        jobs->queues[i] = job_queue_new(node->jobs, &(struct job_kind){.name = "files", .threads = 1});
    }
    return disk_create_dir(jobs->dir);
}

static void file_jobs_stop(struct node *node)
{
    jobs_of(node)->ended = true;
    for (int i = 0; i < THREADS; i++) {
        job_queue_free(jobs_of(node)->queues[i]);
    }
}

struct module file_jobs_module = {.size = sizeof(struct file_jobs), .start = file_jobs_open, .stop = file_jobs_stop};
