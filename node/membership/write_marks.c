/* Counts clients' writes, and keeps the counts in a file. */
#include "node/membership/write_marks.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/crc32c.h"
#include "node/base/endian.h"
#include "node/loop/job_pool.h"
#include "node/membership/members.h"
#include "node/peers/peer_net.h"
#include "storage/disk.h"

/* The file: for each of LINK_RUNS marks its run and its count, or zeros; then a CRC-32C. All are little endian. */
#define MARKS_FOLDER "history"
#define MARKS_FILE MARKS_FOLDER "/writes"
enum { NUMBER_BYTES = 8, MARK_BYTES = 2 * NUMBER_BYTES, MARKS_BYTES = LINK_RUNS * MARK_BYTES, CRC_BYTES = 4 };

struct write_marks {
    struct node *node;
    struct job_queue *queue;
    struct job job;
    atomic_bool has_written; /* since the last tick */
    bool is_unsaved;         /* the tick's */
    pthread_mutex_t mutex;   /* protects the members below */
    struct link_writes list[LINK_RUNS];
    unsigned len;
};

static struct write_marks *marks_of(const struct node *node)
{
    return module_state(node, &write_marks_module);
}

void write_marks_note(struct node *node)
{
    atomic_bool *has_written = &marks_of(node)->has_written;
    if (!atomic_load_explicit(has_written, memory_order_relaxed)) { /* the workers share its cache line */
        atomic_store(has_written, true);
    }
}

void write_marks_tell(struct node *node, struct link_hello *own)
{
    struct write_marks *marks = marks_of(node);
    CHECK(pthread_mutex_lock(&marks->mutex) == 0);
    memcpy(own->writes, marks->list, sizeof own->writes);
    own->writes_len = marks->len;
    CHECK(pthread_mutex_unlock(&marks->mutex) == 0);
}

/* A file that is missing or corrupt has no marks. */
static enum err load(struct node *node, char *why, size_t why_cap) /* NOLINT(readability-non-const-parameter): a hook */
{
    struct write_marks *marks = marks_of(node);
    struct buf file = {0};
    char path[PATH_MAX];
    (void)why, (void)why_cap;
    disk_path(node->config.data, MARKS_FILE, path);
    bool is_intact = disk_load(disk_posix(), path, MARKS_BYTES + CRC_BYTES, &file) == OK &&
                     file.len == MARKS_BYTES + CRC_BYTES &&
                     get_le(file.ptr + MARKS_BYTES, CRC_BYTES) == crc32c(0, file.ptr, MARKS_BYTES);
    for (size_t at = 0; is_intact && at < MARKS_BYTES && get_le(file.ptr + at, NUMBER_BYTES) != 0; at += MARK_BYTES) {
        marks->list[marks->len++] = (struct link_writes){get_le(file.ptr + at, NUMBER_BYTES),
                                                         get_le(file.ptr + at + NUMBER_BYTES, NUMBER_BYTES)};
    }
    buf_free(&file);
    return OK;
}

/* After a failure, the next write tries again. */
static void save(struct job *job)
{
    struct write_marks *marks = container_of(job, struct write_marks, job);
    uint8_t file[MARKS_BYTES + CRC_BYTES] = {0};
    char path[PATH_MAX];
    CHECK(pthread_mutex_lock(&marks->mutex) == 0);
    for (size_t i = 0; i < marks->len; i++) {
        put_le(file + i * MARK_BYTES, NUMBER_BYTES, marks->list[i].run);
        put_le(file + i * MARK_BYTES + NUMBER_BYTES, NUMBER_BYTES, marks->list[i].count);
    }
    CHECK(pthread_mutex_unlock(&marks->mutex) == 0);
    put_le(file + MARKS_BYTES, CRC_BYTES, crc32c(0, file, MARKS_BYTES));
    disk_path(marks->node->config.data, MARKS_FOLDER, path);
    (void)disk_posix()->make_dir(disk_posix(), path);
    disk_path(marks->node->config.data, MARKS_FILE, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)(pwrite(fd, file, sizeof file, 0) == (ssize_t)sizeof file);
        (void)close(fd);
    }
}

static void count_writes(struct write_marks *marks, uint64_t run)
{
    if (!atomic_exchange(&marks->has_written, false)) {
        return;
    }
    CHECK(pthread_mutex_lock(&marks->mutex) == 0);
    if (marks->list[0].run != run) {
        memmove(marks->list + 1, marks->list, sizeof marks->list - sizeof *marks->list);
        marks->len += marks->len < LINK_RUNS;
        marks->list[0].run = run;
    }
    marks->list[0].count++;
    CHECK(pthread_mutex_unlock(&marks->mutex) == 0);
    marks->is_unsaved = true;
}

static void tick(struct node_worker *worker)
{
    struct write_marks *marks = marks_of(worker->node);
    if (members_count(worker->node->members) > 1) {
        atomic_store(&marks->has_written, false);
    }
    count_writes(marks, worker->peers->hello.run);
    if (marks->is_unsaved && job_queue_is_idle(marks->queue)) {
        marks->is_unsaved = !job_submit(marks->queue, &marks->job);
    }
}

static void run(struct node *node)
{
    marks_of(node)->queue = job_queue_new(node->jobs, &(struct job_kind){.name = "write marks", .threads = 1});
}

static void stop(struct node *node)
{
    struct write_marks *marks = marks_of(node);
    if (marks->queue == NULL) {
        return; /* the start failed */
    }
    job_queue_free(marks->queue);
    if (members_count(node->members) == 1) {
        count_writes(marks, node->workers[0].peers->hello.run);
    }
    if (marks->is_unsaved) {
        save(&marks->job);
    }
}

static void *create(struct node *node)
{
    struct write_marks *marks = mem_zalloc(sizeof *marks);
    marks->node = node;
    marks->job.work = save;
    CHECK(pthread_mutex_init(&marks->mutex, NULL) == 0);
    return marks;
}

static void destroy(void *state)
{
    struct write_marks *marks = state;
    (void)pthread_mutex_destroy(&marks->mutex);
    free(marks);
}

struct module write_marks_module = {
    .create = create, .destroy = destroy, .start = load, .run = run, .stop = stop, .tick = tick, .needs_storage = true};
