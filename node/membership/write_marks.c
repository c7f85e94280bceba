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

/* The file: its version; for each of LINK_RUNS marks its run and its count, or zeros; then a CRC-32C. All are little
 * endian. */
#define MARKS_FOLDER "history"
#define MARKS_FILE MARKS_FOLDER "/writes"
enum { VERSION = 1, VERSION_BYTES = 4, NUMBER_BYTES = 8, MARK_BYTES = 2 * NUMBER_BYTES, CRC_BYTES = 4 };
enum { CRC_AT = VERSION_BYTES + LINK_RUNS * MARK_BYTES, FILE_BYTES = CRC_AT + CRC_BYTES };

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

unsigned write_marks_unpack(struct bytes file, struct link_writes out[LINK_RUNS])
{
    unsigned len = 0;
    if (file.len != FILE_BYTES || get_le(file.ptr, VERSION_BYTES) != VERSION ||
        get_le(file.ptr + CRC_AT, CRC_BYTES) != crc32c(0, file.ptr, CRC_AT)) {
        return 0;
    }
    for (size_t at = VERSION_BYTES; at < CRC_AT && get_le(file.ptr + at, NUMBER_BYTES) != 0; at += MARK_BYTES) {
        out[len++] = (struct link_writes){get_le(file.ptr + at, NUMBER_BYTES),
                                          get_le(file.ptr + at + NUMBER_BYTES, NUMBER_BYTES)};
    }
    return len;
}

void write_marks_pack(const struct link_writes *list, unsigned len, struct buf *out)
{
    uint8_t file[FILE_BYTES] = {0};
    put_le(file, VERSION_BYTES, VERSION);
    for (size_t i = 0; i < len; i++) {
        put_le(file + VERSION_BYTES + i * MARK_BYTES, NUMBER_BYTES, list[i].run);
        put_le(file + VERSION_BYTES + i * MARK_BYTES + NUMBER_BYTES, NUMBER_BYTES, list[i].count);
    }
    put_le(file + CRC_AT, CRC_BYTES, crc32c(0, file, CRC_AT));
    buf_add(out, file, sizeof file);
}

static enum err load(struct node *node, char *why, size_t why_cap) /* NOLINT(readability-non-const-parameter): a hook */
{
    struct write_marks *marks = marks_of(node);
    struct buf file = {0};
    char path[PATH_MAX];
    (void)why, (void)why_cap;
    disk_path(node->config.data, MARKS_FILE, path);
    if (disk_load(disk_posix(), path, FILE_BYTES, &file) == OK) {
        marks->len = write_marks_unpack(buf_bytes(&file), marks->list);
    }
    buf_free(&file);
    return OK;
}

/* After a failure, the next write tries again. */
static void save(struct job *job)
{
    struct write_marks *marks = container_of(job, struct write_marks, job);
    struct buf file = {0};
    char path[PATH_MAX];
    CHECK(pthread_mutex_lock(&marks->mutex) == 0);
    write_marks_pack(marks->list, marks->len, &file);
    CHECK(pthread_mutex_unlock(&marks->mutex) == 0);
    disk_path(marks->node->config.data, MARKS_FOLDER, path);
    (void)disk_posix()->make_dir(disk_posix(), path);
    disk_path(marks->node->config.data, MARKS_FILE, path);
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)(pwrite(fd, file.ptr, file.len, 0) == (ssize_t)file.len);
        (void)close(fd);
    }
    buf_free(&file);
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
