/* What a node writes down of itself: since when, for how long it ran and took writes, and when it did not. All times
 * are dates. This code knows no clock, disk or node; availability.h brings them. */
#ifndef BELFRY_ADMIN_OUTAGES_H
#define BELFRY_ADMIN_OUTAGES_H

#include "node/codec/field.h"

enum { OUTAGES = 100 /* are kept of a node; then the oldest one goes, and only the sums know of it */ };
enum {
    OUTAGE_WHY_BYTES = 24,
    OUTAGES_STILL_MS = 5000,  /* a node that did not look for so long stood still */
    OUTAGES_SETTLE_MS = 30000 /* what a node lacks in so long after its start belongs to the start */
};

struct outage {
    int64_t from_ms, to_ms; /* to_ms 0: it goes on */
    char why[OUTAGE_WHY_BYTES];
};

struct outages {
    int64_t since_ms, seen_ms;   /* it first took writes; it looked last. 0: never yet */
    int64_t up_ms, took_ms;      /* in that time: it ran, it took writes */
    int64_t forgotten_ms;        /* outages that ended by then are not in the list any more */
    struct outage list[OUTAGES]; /* the oldest first; they do not overlap */
    unsigned len;
    int64_t run_ms; /* of this process; not kept */
};

/* The node runs. ran_ms: since the last look, by a clock that nobody sets. why: what keeps it from taking writes; NULL:
 * it takes them. Returns whether the history began, or an outage began or ended. */
bool outages_look(struct outages *outages, int64_t now_ms, int64_t ran_ms, const char *why);
/* The process has ended, or is about to. seen_ms: when it still ran. If it said before that it was stopped, that
 * counts. */
extern const char outages_stopped[];
void outages_end(struct outages *outages, int64_t seen_ms, const char *why);

/* The times in which none of these nodes took writes, up to now: into `out`, which has room for `cap`. Returns how
 * many; if there are more, the oldest are left out. *out_since: from when on the nodes know it. *out_ms: the time in
 * all. */
size_t outages_common(const struct outages *nodes, size_t len, int64_t now_ms, struct outage *out, size_t cap,
                      int64_t *out_since, int64_t *out_ms);

/* As bytes, for the disk and for other nodes. Errors: ERR_CORRUPT. */
void outages_pack(const struct outages *outages, struct buf *out);
enum err outages_unpack(struct bytes packed, struct outages *out) MUST_USE;

/* As clients see an outage. */
struct outage_out {
    struct fieldset set;
    int64_t from, to;
    struct bytes why;
};
extern const struct field outage_out_fields[];
void outage_add(struct buf *objects, const struct outage *outage);

#endif
