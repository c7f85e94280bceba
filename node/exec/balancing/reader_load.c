/* Estimates a new query's wait for a reader thread. */
#include "node/exec/balancing/reader_load.h"

enum {
    WAIT_NS = 1000 * 1000,      /* several round trips in a data center */
    CHEAP_NS = 100 * 1000,      /* the messages of a handover would cost a large part of such a query */
    STALL_NS = 5 * 1000 * 1000, /* without progress: the running queries are longer than the average says */
    AVERAGED_QUERIES = 8
};

void reader_load_add(struct reader_load *load)
{
    if (load != NULL && atomic_fetch_add(&load->queries, 1) < load->threads) {
        atomic_store(&load->progress_ns, clock_boot_ns(load->clock));
    }
}

void reader_load_remove(struct reader_load *load)
{
    if (load != NULL) {
        atomic_fetch_sub(&load->queries, 1);
    }
}

int64_t reader_load_begin(struct reader_load *load)
{
    if (load == NULL) {
        return 0;
    }
    int64_t now_ns = clock_boot_ns(load->clock);
    atomic_store(&load->progress_ns, now_ns);
    return now_ns;
}

void reader_load_end(struct reader_load *load, int64_t began_ns)
{
    if (load != NULL) {
        int64_t took_ns = clock_boot_ns(load->clock) - began_ns, known_ns = atomic_load(&load->service_ns);
        atomic_store(&load->service_ns, known_ns == 0 ? took_ns : known_ns + (took_ns - known_ns) / AVERAGED_QUERIES);
    }
}

bool reader_load_is_busy(const struct reader_load *load)
{
    unsigned queries = atomic_load(&load->queries);
    if (queries < load->threads) {
        return false;
    }
    int64_t service_ns = atomic_load(&load->service_ns);
    int64_t wait_ns = service_ns * (queries - load->threads + 1) / load->threads;
    return (service_ns >= CHEAP_NS && wait_ns >= WAIT_NS) ||
           clock_boot_ns(load->clock) - atomic_load(&load->progress_ns) >= STALL_NS;
}
