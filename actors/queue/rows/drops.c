/* Counts and stores why groups have dropped messages. */
#include "actors/queue/rows/drops.h"

#include "actors/features.h"
#include "actors/queue/rows/group.h"
#include "actors/shared/packed_row.h"

#define COUNT_SINCE(reason, text, version)                          \
    [reason] = {.name = (text),                                     \
                .type = TYPE_INT,                                   \
                .tag = (reason) + 1,                                \
                .offset = offsetof(struct drop_counts, by[reason]), \
                .max = INT64_MAX,                                   \
                .since = (version)}
#define COUNT(reason, text) COUNT_SINCE(reason, text, 0)
const struct field drop_counts_fields[] = {
    COUNT(DROP_RETENTION, "retention"),
    COUNT(DROP_OVERFLOW, "overflow"),
    COUNT(DROP_IDLE_GROUP, "idle_group"),
    COUNT(DROP_DELETED, "deleted"),
    COUNT(DROP_DEAD_LETTER_RETENTION, "dead_letter_retention"),
    COUNT(DROP_UNDELIVERABLE_LIMIT, "undeliverable_limit"),
    COUNT(DROP_ERASED_IN_FLIGHT, "erased_in_flight"),
    COUNT_SINCE(DROP_UNDELIVERABLE_CHILD, "undeliverable_child", FORK_STEPS_SINCE),
    [DROP_REASONS] = FIELDS_NAMED("DropCounts")};

void drops_count(struct queue_group *group, enum drop_reason reason)
{
    group->changed = true;
    if (reason == DROP_AS_EXPIRED) {
        group->state.expired++;
    } else if (reason == DROP_AS_ACKED) {
        group->state.acked++;
    } else if (reason != DROP_UNCOUNTED) {
        group->state.dropped++;
        group->unsaved_drops.by[reason]++;
        group->unsaved_drops.set.has |= field_bit(reason);
    }
}

enum err drops_add_stored(struct rows *rows, uint64_t tid, uint32_t gid, struct drop_counts *sum)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_DROPS);
    struct drop_counts stored = {0};
    struct bytes row;
    enum err err = rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(field_unpack(drop_counts_fields, row, &stored));
    sum->set.has |= stored.set.has;
    for (size_t i = 0; i < DROP_REASONS; i++) {
        sum->by[i] += stored.by[i];
    }
    return OK;
}

enum err drops_save(struct queue *queue, struct queue_group *group)
{
    if (group->unsaved_drops.set.has == 0 || queue->ctx->known < DROP_REASONS_SINCE) {
        return OK;
    }
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_DROPS);
    struct drop_counts sum = group->unsaved_drops;
    group->unsaved_drops = (struct drop_counts){0};
    TRY(drops_add_stored(queue->rows, queue->tid, group->gid, &sum));
    return packed_row_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), drop_counts_fields, &sum);
}
