#include "node/core/snapshot.h"

enum err snapshot_renew(struct node_worker *worker)
{
    /* Read this before the snapshot is opened. A change in between is then shown, and causes one needless renewal
     * later. */
    uint64_t seq = atomic_load_explicit(&worker->node->shown_seq, memory_order_acquire);
    if (worker->reader_seq == seq) {
        return OK;
    }
    enum err err = state_reader_renew(worker->reader);
    worker->reader_seq = seq;
    if (err != OK) {
        snapshot_end(worker);
    }
    return err;
}

bool snapshot_is_newest(const struct node_worker *worker)
{
    return atomic_load_explicit(&worker->node->shown_seq, memory_order_relaxed) == worker->reader_seq;
}

struct rows *snapshot_rows(struct node_worker *worker, unsigned partition)
{
    return state_reader_rows(worker->reader, partition);
}

void snapshot_end(struct node_worker *worker)
{
    if (worker->reader_seq != 0) {
        state_reader_reset(worker->reader);
        worker->reader_seq = 0;
    }
}
