/* Polls the read barriers of streams that wait for partitions. */
#include "node/api/streams/stream_outage.h"

#include <stdlib.h>

struct stream_outage *stream_outage_new(struct node_worker *worker, void *source)
{
    struct stream_outage *outage = mem_zalloc(sizeof *outage);
    list_init(&outage->link);
    outage->source = source;
    outage->stale = UINT64_MAX;
    outage->barrier.first = 1;
    outage->barrier.last = worker->node->data_partitions;
    outage->barrier.many = mem_alloc(worker->node->partitions_len * sizeof *outage->barrier.many);
    (void)read_begin(&outage->barrier, worker, NULL);
    return outage;
}

void stream_outage_free(struct stream_outage *outage)
{
    if (outage != NULL) {
        list_remove(&outage->link);
        free(outage->barrier.many);
        free(outage);
    }
}

void stream_outage_await(struct list *outages, struct stream_outage *outage, uint64_t partitions)
{
    outage->awaited |= partitions;
    list_remove(&outage->link);
    list_add_tail(outages, &outage->link);
}

void stream_outages_poll(struct node_worker *worker, struct list *outages, void (*returned)(void *source))
{
    uint64_t leaderless = read_leaderless(worker->node);
    for (struct list *link = outages->next, *next = link->next; link != outages; link = next, next = link->next) {
        struct stream_outage *outage = container_of(link, struct stream_outage, link);
        if ((outage->awaited & outage->stale & ~leaderless) != 0) {
            outage->stale &= read_pending(&outage->barrier, worker);
        }
        uint64_t missing = outage->awaited & (outage->stale | leaderless);
        if (missing != outage->awaited) {
            outage->awaited = missing;
            returned(outage->source);
        }
        if (missing == 0) {
            list_remove(link);
        }
    }
}
