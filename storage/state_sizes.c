/* Publishes the sizes that the writer counts. */
#include "storage/state_sizes.h"

#include "storage/state_inner.h"
#include "storage/state_space.h"

void state_allocate_sizes(struct state *state)
{
    size_t partitions = state->options.partitions;
    state->sizes = mem_zalloc(2 * partitions * sizeof *state->sizes);
    state->stored_sizes = mem_zalloc(partitions * sizeof *state->stored_sizes);
    state->next_sizes = mem_zalloc(partitions * sizeof *state->next_sizes);
}

void state_settle_size(struct view *view, bool committed)
{
    struct committed_size *size = &view->owner->state->sizes[view - view->owner->views];
    if (committed) {
        atomic_store_explicit(&size->bytes, view->bytes, memory_order_relaxed);
        atomic_store_explicit(&size->written, view->written, memory_order_relaxed);
    } else {
        view->bytes = atomic_load(&size->bytes);
        view->written = atomic_load(&size->written);
    }
}

void state_sizes_init(struct state *state, const struct state_size *sizes)
{
    unsigned partitions = state->options.partitions;
    for (unsigned i = 0; i < 2 * partitions; i++) {
        state->writer.views[i].bytes = i < partitions ? sizes[i].live : sizes[i - partitions].staged;
        state_settle_size(&state->writer.views[i], true);
    }
    memcpy(state->stored_sizes, sizes, partitions * sizeof *sizes);
}

void state_plan_sizes(struct state *state, const uint16_t *flushed, size_t flushed_len)
{
    const struct view *views = state->writer.views;
    unsigned partitions = state->options.partitions;
    for (unsigned p = 0; p < partitions; p++) {
        uint64_t live = flushed == NULL ? views[p].bytes : state->stored_sizes[p].live;
        state->next_sizes[p] = (struct state_size){.live = live, .staged = views[partitions + p].bytes};
    }
    for (size_t i = 0; flushed != NULL && i < flushed_len; i++) {
        state->next_sizes[flushed[i]].live = views[flushed[i]].bytes;
    }
}

void state_keep_planned_sizes(struct state *state)
{
    memcpy(state->stored_sizes, state->next_sizes, state->options.partitions * sizeof *state->stored_sizes);
}

const struct state_size *state_stored_sizes(const struct state *state)
{
    return state->stored_sizes;
}

struct state_size state_size(const struct state *state, unsigned partition)
{
    CHECK(partition < state->options.partitions);
    return (struct state_size){.live = atomic_load(&state->sizes[partition].bytes),
                               .staged = atomic_load(&state->sizes[state->options.partitions + partition].bytes),
                               .written = atomic_load(&state->sizes[partition].written)};
}

struct state_size state_copy_size(const struct state *state, unsigned partition)
{
    struct state_size size = state_size(state, partition);
    uint64_t estimated = 0;
    for (unsigned i = 0; i < 2 * state->options.partitions; i++) {
        estimated += atomic_load_explicit(&state->sizes[i].bytes, memory_order_relaxed);
    }
    uint64_t used = state_used_bytes(state);
    if (used < estimated) {
        double scale = (double)used / (double)estimated;
        size.live = (uint64_t)((double)size.live * scale);
        size.staged = (uint64_t)((double)size.staged * scale);
    }
    return size;
}
