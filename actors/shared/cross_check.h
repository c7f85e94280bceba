/* An invariant that spans partitions, and its repair.
 *
 * Releases before 0.5.0 could leave a request half done. One function finds such rows, both for
 * `belfry verify --invariants` and for the background pass that repairs them (actors/consistency/consistency.md). */
#ifndef BELFRY_ACTORS_SHARED_CROSS_CHECK_H
#define BELFRY_ACTORS_SHARED_CROSS_CHECK_H

#include "actors/kind.h"

/* The partitions that a check can read. */
struct cross_view {
    struct arena *arena;
    unsigned partitions; /* data partitions: 1 to partitions */
    /* Returns NULL for a partition that is not available. */
    struct rows *(*rows)(struct cross_view *view, unsigned partition);
    /* Whether the outbox of `source` has anything for `target`. Such work is no violation. The background pass always
     * gets false, because a busy outbox must not hide old damage from it. */
    bool (*is_in_flight)(struct cross_view *view, unsigned source, unsigned target);
};

struct cross_row {
    unsigned partition;
    struct bytes key, value;
};

struct cross_check {
    const char *name;
    uint8_t table; /* each of its rows is checked, in every partition */
    /* Appends one sentence without a newline to `problem` if the row disagrees with another partition. It returns the
     * errors of reads, and may be called again for the same row. */
    enum err (*check)(struct cross_view *view, const struct cross_row *row, struct buf *problem);
    /* An internal OP_PROCEDURE of the kind, which is run for each row with a problem. Its input is the struct
     * cross_row. The check may have seen a request in progress, so a reducer must decide. Text that the procedure
     * appends to p->reply->body is logged: as a repair, or with the status CROSS_NEEDS_OPERATOR as a report. */
    uint8_t kind, repair_op;
};
enum { CROSS_NEEDS_OPERATOR = 409 };

#endif
