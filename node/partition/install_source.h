/* Reads the rows of a snapshot for its sender (install_send.h), one chunk at a time, in the job pool. The rows may be
 * on the disk, and a worker that waited for them would send no heartbeats, lose its leadership, and begin again.
 *
 * While a job runs, it owns the reader. So a source that is freed meanwhile lasts until its job has ended. All sources
 * of a node share two threads, which bounds the reads that compete with the log. */
#ifndef BELFRY_INSTALL_SOURCE_H
#define BELFRY_INSTALL_SOURCE_H

#include "node/core/module.h"
#include "node/partition/install_wire.h"

struct install_source;

struct install_source_chunk {
    enum err err;
    struct buf rows;
    struct install_cursor cursor; /* after these rows */
};

/* Takes over `reader`, which has an open snapshot. `on_read` runs on `worker` after each chunk, and may free the
 * source. All functions are for that worker. */
struct install_source *install_source_new(struct node_worker *worker, struct state_reader *reader, unsigned partition,
                                          void (*on_read)(void *ctx), void *ctx);
/* `source` may be NULL. */
void install_source_free(struct install_source *source);

/* Starts reading the next chunk, unless one is being read or waits to be taken. */
void install_source_read(struct install_source *source);
bool install_source_is_reading(const struct install_source *source);
/* Returns each chunk once, or NULL if none is ready. It is valid until the next install_source_read. */
const struct install_source_chunk *install_source_take(struct install_source *source);

extern struct module install_source_module;

#endif
