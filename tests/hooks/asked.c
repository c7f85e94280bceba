/* Records the partitions for which this node begins a read barrier or a fetch. A barrier counts also where the
 * partition is remote and it costs nothing, since it would cost a follower a message. */
#include <stdatomic.h>

#include "node/exec/reads/read.h"
#include "node/remote/fetch.h"
#include "tests/hooks/hooks.h"

HOOK(read_begin);
HOOK(fetch_start);

static atomic_bool was_asked[ID_PARTITION_MAX + 1];

bool hooked_read_begin(struct read *read, struct node_worker *worker, struct arena *arena)
{
    for (unsigned partition = read->first; partition <= read->last; partition++) {
        if (!read_leaves_out(read, partition)) {
            atomic_store_explicit(&was_asked[partition], true, memory_order_relaxed);
        }
    }
    return real_read_begin(read, worker, arena);
}

void hooked_fetch_start(struct node_worker *worker, struct fetch *fetch)
{
    atomic_store_explicit(&was_asked[fetch->request.partition], true, memory_order_relaxed);
    real_fetch_start(worker, fetch);
}

void asked_respond(struct node *node, struct http_conn *conn)
{
    struct buf text = {0};
    for (unsigned partition = 0; partition < node->partitions_len; partition++) {
        if (atomic_exchange(&was_asked[partition], false)) {
            buf_printf(&text, "%u\n", partition);
        }
    }
    hook_respond(conn, 200, buf_bytes(&text));
    buf_free(&text);
}
