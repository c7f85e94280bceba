/* Holds the reader threads back, for nodes whose environment has HOLD=DIR. While DIR/readers exists, no long query
 * begins. While DIR/queue exists, their queue refuses all. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/exec/reads/long_queries.h"
#include "node/remote/views.h"
#include "tests/hooks/hooks.h"

HOOK(long_query_start);
HOOK(reader_load_begin);

static bool is_held(const char *name)
{
    const char *dir = getenv("HOLD");
    char path[PATH_MAX];
    return dir != NULL && snprintf(path, sizeof path, "%s/%s", dir, name) > 0 && access(path, F_OK) == 0;
}

/* The node's own queries are refused rather than held, or /metrics would wait for them. */
struct long_query *hooked_long_query_start(struct long_queries *queries, const struct long_ask *ask)
{
    if (is_held("queue") || (id_is_none(ask->caller.account) && is_held("readers"))) {
        views_free(ask->views);
        return NULL;
    }
    return real_long_query_start(queries, ask);
}

int64_t hooked_reader_load_begin(struct reader_load *load)
{
    while (is_held("readers")) {
        (void)usleep(2000);
    }
    return real_reader_load_begin(load);
}
