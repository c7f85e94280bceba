/* Generations of shared views, and the streams that wait for them. */
#include "node/api/streams/stream_views.h"

#include <stdlib.h>

#include "node/exec/reads/watch.h"
#include "node/modules/remote_watch/feed_receiver.h"
#include "node/partition/partition.h"
#include "node/remote/fetch.h"
#include "node/remote/views.h"

enum { GENERATION_MS = 50 /* for rows that no watch covers */ };

struct view_generation {
    struct stream_views *shared;
    struct node_worker *worker;
    struct views *views;
    unsigned refs;
    struct list waiting; /* struct view_reader */
    struct view_generation *next_missing;
    bool is_missing;
    uint64_t stamp, wakes, arrivals;
    int64_t began_ms;
};

static void release(struct view_generation *generation)
{
    if (generation != NULL && --generation->refs == 0) {
        views_free(generation->views);
        free(generation);
    }
}

void stream_views_renew(struct stream_views *shared)
{
    release(shared->current);
    shared->current = NULL;
}

void stream_views_leave(struct view_reader *reader)
{
    if (reader->waits) {
        list_remove(&reader->link);
        reader->waits = false;
    }
    release(reader->generation);
    reader->generation = NULL;
}

/* Without a leader the readers begin again, and so wait for as long as it takes: they lose nothing. */
static void on_rows(void *data, enum err err)
{
    struct view_generation *generation = data;
    struct stream_views *shared = generation->shared;
    generation->refs++;
    generation->stamp = ++shared->stamps;
    if (generation != shared->current || err != OK) {
        stream_views_renew(shared); /* its rows may be older than these, and no stream must go back in time */
    }
    for (struct list *link = list_pop(&generation->waiting); link != NULL; link = list_pop(&generation->waiting)) {
        struct view_reader *reader = container_of(link, struct view_reader, link);
        reader->waits = false;
        if (err != OK) {
            reader->generation = NULL;
            generation->refs--;
        }
        reader->retry(reader);
    }
    release(generation);
}

static struct view_generation *current(struct node_worker *worker, struct stream_views *shared)
{
    struct view_generation *generation = shared->current;
    if (generation != NULL && generation->wakes == watch_remote_wakes(worker) &&
        generation->arrivals == feed_arrivals(worker) && worker->worker.now_ms - generation->began_ms < GENERATION_MS) {
        return generation;
    }
    stream_views_renew(shared);
    generation = shared->current = mem_zalloc(sizeof *generation);
    generation->shared = shared;
    generation->worker = worker;
    generation->views = views_new(worker, &(struct views_options){.arrived = on_rows, .data = generation});
    generation->refs = 1;
    generation->stamp = ++shared->stamps;
    generation->wakes = watch_remote_wakes(worker);
    generation->arrivals = feed_arrivals(worker);
    generation->began_ms = worker->worker.now_ms;
    list_init(&generation->waiting);
    return generation;
}

uint64_t stream_views_begin(struct node_worker *worker, struct stream_views *shared, struct view_reader *reader)
{
    CHECK(!reader->waits);
    if (reader->generation == NULL) {
        reader->generation = current(worker, shared);
        reader->generation->refs++;
    }
    views_begin(reader->generation->views);
    return reader->generation->stamp;
}

struct rows *stream_views_rows(void *data, unsigned partition)
{
    const struct view_reader *reader = data;
    struct view_generation *generation = reader->generation;
    struct rows *rows = generation == NULL ? NULL : views_rows(generation->views, partition);
    if (rows != NULL && !partition_is_remote(&generation->worker->node->partitions[partition])) {
        stream_views_renew(generation->shared); /* it has just become local, so no leader reports its commits */
    }
    return rows;
}

uint64_t stream_views_arrivals(const struct view_reader *reader)
{
    return reader->generation->arrivals;
}

bool stream_views_end(struct view_reader *reader)
{
    struct view_generation *generation = reader->generation;
    if (!views_missed(generation->views)) {
        stream_views_leave(reader);
        return false;
    }
    reader->waits = true;
    list_add_tail(&generation->waiting, &reader->link);
    if (!generation->is_missing) {
        generation->is_missing = true;
        generation->refs++;
        generation->next_missing = generation->shared->missing;
        generation->shared->missing = generation;
    }
    return true;
}

bool stream_views_flush(struct stream_views *shared)
{
    bool any = shared->missing != NULL;
    while (shared->missing != NULL) {
        struct view_generation *generation = shared->missing;
        shared->missing = generation->next_missing;
        generation->is_missing = false;
        if (!list_empty(&generation->waiting)) {
            fetches_count_round_trip(generation->worker->node);
            views_fetch(generation->views);
        }
        release(generation);
    }
    return any;
}
