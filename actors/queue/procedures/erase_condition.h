/* Conditions on the requests that erase many jobs: `if_published` and `if_died`.
 *
 * Whoever counts jobs and then erases them does not mean those that came in between. A count of unfinished jobs cannot
 * show them, since others finish meanwhile. So the request names a total that only grows, and is refused if that total
 * is another by now. It is read behind a barrier before the first command: a job that was acknowledged before the
 * request arrived is never erased uncounted.
 *
 * A command that erases in one partition also carries that partition's share of the total, and its reducer compares
 * it. So a job that arrives meanwhile is safe too. But no other partition can refuse a command that the home copies
 * there (copies/copy.h). So a purge or a seek carries the `ends` that the partitions had at the check, and spares later
 * messages. A topic's deletion first seals each partition (withdrawal.h), with its share. To a group that is deleted, a
 * later message is like one that came after the deletion. */
#ifndef BELFRY_ACTORS_QUEUE_ERASE_CONDITION_H
#define BELFRY_ACTORS_QUEUE_ERASE_CONDITION_H

#include "actors/procedure.h"

enum erase_total { ERASE_ALWAYS, ERASE_IF_PUBLISHED, ERASE_IF_DIED };
struct erase_condition {
    enum erase_total total;
    int64_t value;
    int64_t *shares;   /* by shard, once it is checked */
    struct bytes ends; /* for queue_counted_end, once it is checked; empty with one partition */
};

/* Both need a struct client with its topic as the state. The first keeps the condition, and ends its step. */
void erase_condition_read(struct procedure *p, enum erase_total total, int64_t value);
#define ERASE_CONDITION_READ(p, fields, type, member, total)                                                 \
    erase_condition_read(p, FIELD_HAS(fields, (const type *)(p)->in, type, member) ? (total) : ERASE_ALWAYS, \
                         ((const type *)(p)->in)->member)
/* In a later step. For ERASE_IF_DIED the input begins like struct queue_group_in. Errors: ERR_PRECONDITION_FAILED. */
enum err erase_condition_check(struct procedure *p) MUST_USE;
/* After that: whether a command that erases only in this shard carries a condition, and its value. */
bool erase_condition_of_shard(const struct procedure *p, unsigned shard, int64_t *out);

#endif
