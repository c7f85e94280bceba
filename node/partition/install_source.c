/* The jobs that read the chunks of snapshots. */
#include "node/partition/install_source.h"

#include <stdlib.h>

#include "node/loop/job_pool.h"
#include "storage/read_ahead.h"

enum { CHUNK_BYTES = 256 * 1024, THREADS = 2 };

struct install_sources {
    struct job_queue *queue; /* has at most one job of each source */
};

struct install_source {
    struct job job;
    struct node *node;
    struct state_reader *reader;
    unsigned partition;
    void (*on_read)(void *ctx);
    void *ctx;
    enum { SOURCE_IDLE, SOURCE_READING, SOURCE_READY } phase;
    atomic_bool is_freed;
    struct install_source_chunk chunk;
};

static struct install_sources *sources_of(const struct node *node)
{
    return module_state(node, &install_source_module);
}

static bool is_wanted(const struct install_source *source)
{
    return !atomic_load(&source->is_freed) && !atomic_load(&source->node->stopping);
}

static void read_chunk(struct job *job)
{
    struct install_source *source = container_of(job, struct install_source, job);
    struct install_source_chunk *chunk = &source->chunk;
    if (is_wanted(source)) {
        struct rows *rows = state_reader_rows(source->reader, source->partition);
        chunk->rows.len = 0;
        read_ahead_set_mode(source->reader, READ_AHEAD_BULK);
        chunk->err = install_rows_read(rows, &chunk->cursor, CHUNK_BYTES, &chunk->rows);
    }
}

static void on_chunk_read(struct job *job)
{
    struct install_source *source = container_of(job, struct install_source, job);
    source->phase = SOURCE_IDLE;
    if (is_wanted(source)) {
        source->phase = SOURCE_READY;
        source->on_read(source->ctx);
    } else if (atomic_load(&source->is_freed)) {
        install_source_free(source);
    }
}

struct install_source *install_source_new(struct node_worker *worker, struct state_reader *reader, unsigned partition,
                                          void (*on_read)(void *ctx), void *ctx)
{
    struct install_source *source = mem_alloc(sizeof *source);
    *source = (struct install_source){.job = {.worker = &worker->worker, .work = read_chunk, .done = on_chunk_read},
                                      .node = worker->node,
                                      .reader = reader,
                                      .partition = partition,
                                      .on_read = on_read,
                                      .ctx = ctx,
                                      .chunk.cursor.table = 1};
    return source;
}

void install_source_free(struct install_source *source)
{
    if (source == NULL) {
        return;
    }
    if (source->phase == SOURCE_READING) {
        atomic_store(&source->is_freed, true);
        return;
    }
    state_reader_free(source->reader);
    buf_free(&source->chunk.rows);
    free(source);
}

void install_source_read(struct install_source *source)
{
    if (source->phase == SOURCE_IDLE && is_wanted(source)) {
        source->phase = SOURCE_READING;
        CHECK(job_submit(sources_of(source->node)->queue, &source->job));
    }
}

bool install_source_is_reading(const struct install_source *source)
{
    return source->phase == SOURCE_READING;
}

const struct install_source_chunk *install_source_take(struct install_source *source)
{
    if (source->phase != SOURCE_READY) {
        return NULL;
    }
    source->phase = SOURCE_IDLE;
    return &source->chunk;
}

static void run(struct node *node)
{
    sources_of(node)->queue = job_queue_new(node->jobs, &(struct job_kind){.name = "snapshot", .threads = THREADS});
}

static void stop(struct node *node)
{
    if (sources_of(node)->queue != NULL) {
        job_queue_free(sources_of(node)->queue);
    }
}

struct module install_source_module = {.size = sizeof(struct install_sources), .run = run, .stop = stop};
