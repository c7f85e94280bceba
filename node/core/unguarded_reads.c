/* Bounds the time that a worker spends on rows that may be on the disk. */
#include "node/core/unguarded_reads.h"

#include "storage/read_ahead.h"

enum { LOOP_NS = 2000000 };

struct rows *unguarded_rows(struct rows *rows)
{
    return rows;
}

int64_t unguarded_deadline(const struct node *node)
{
    return read_ahead_is_resident(node->state) ? INT64_MAX : clock_boot_ns(node->clock) + LOOP_NS;
}

bool unguarded_is_overdue(const struct node *node, int64_t deadline)
{
    return deadline != INT64_MAX && clock_boot_ns(node->clock) >= deadline;
}
