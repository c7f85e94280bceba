/* Measures how busy the reader threads (long_queries.h) are. Any thread may call these. The figures only guide
 * balancing, so an update that is lost in a race does no harm. */
#ifndef BELFRY_READER_LOAD_H
#define BELFRY_READER_LOAD_H

#include <stdatomic.h>

#include "node/base/clock.h"

struct reader_load {
    struct clock *clock;
    unsigned threads;
    atomic_uint queries;             /* that wait or run */
    atomic_int_fast64_t progress_ns; /* when a query last found a free thread */
    atomic_int_fast64_t service_ns;  /* moving average of a query's run time; 0: none has run */
};

/* A query is queued, and has ended, whether it ran or not. These four ignore a `load` of NULL. */
void reader_load_add(struct reader_load *load);
void reader_load_remove(struct reader_load *load);
/* A thread runs a query. The first returns the argument of the second. */
int64_t reader_load_begin(struct reader_load *load);
void reader_load_end(struct reader_load *load, int64_t began_ns);

/* Whether a new query would wait so long that another node should be considered. */
bool reader_load_is_busy(const struct reader_load *load);

#endif
