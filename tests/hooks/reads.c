/* Counts the lookups and seeks in the state, by any thread. A query that runs at its data ships no rows, so only
 * this count shows how much it has read. */
#include <stdatomic.h>

#include "node/exec/background/errands.h"
#include "node/remote/fetch.h"
#include "storage/state_inner.h"
#include "tests/hooks/hooks.h"

HOOK(state_lookup_get);
HOOK(state_lookup_seek);

static atomic_ullong reads;
_Thread_local bool reads_are_ignored;

enum err hooked_state_lookup_get(struct view *view, struct bytes key, struct bytes *out)
{
    atomic_fetch_add_explicit(&reads, !reads_are_ignored, memory_order_relaxed);
    unguarded_check_read(view->partition, key.ptr[ROW_PREFIX_BYTES - 1]);
    return real_state_lookup_get(view, key, out);
}

enum err hooked_state_lookup_seek(struct view *view, struct bytes key, bool is_backward, struct overlay_row *out)
{
    atomic_fetch_add_explicit(&reads, !reads_are_ignored, memory_order_relaxed);
    unguarded_check_read(view->partition, key.ptr[ROW_PREFIX_BYTES - 1]);
    return real_state_lookup_seek(view, key, is_backward, out);
}

static void (*find_background_jobs)(struct node_worker *worker);

/* The periodic search for background jobs belongs to no request. The jobs themselves run later, and are counted. */
static void find_background_jobs_uncounted(struct node_worker *worker)
{
    reads_are_ignored = true;
    find_background_jobs(worker);
    reads_are_ignored = false;
}

__attribute__((constructor)) static void wrap_tick(void)
{
    find_background_jobs = errands_module.worker_tick;
    errands_module.worker_tick = find_background_jobs_uncounted;
}

void reads_respond(struct node *node, struct http_conn *conn)
{
    struct buf text = {0};
    buf_printf(&text, "state_reads_total %llu\n", atomic_load(&reads));
    fetch_module.metrics(node, &text);
    hook_respond(conn, 200, buf_bytes(&text));
    buf_free(&text);
}
