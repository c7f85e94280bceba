/* Collects the ranges of erased, acknowledged jobs during a command, and stores them at its end. */
#include "actors/queue/rows/recent_acks.h"

#include "actors/features.h"
#include "actors/queue/rows/row.h"
#include "node/base/endian.h"

static const struct row_type ack_rows = {TABLE_QUEUE_GROUP, ROW_RECENT_ACKS, .widths = {0}};

/* The row has three big-endian numbers for each range, oldest first. */
enum { RANGES_MAX = 128, FIRST_AT = 0, LAST_AT = 8, TIME_AT = 16, RANGE_BYTES = 24 };
struct recent_acks {
    size_t len;
    struct ack_range ranges[RANGES_MAX];
};

/* Leaves out the ranges that are older than WAITER_GRACE_MS. */
static enum err load(struct queue *queue, const struct queue_group *group, struct recent_acks *out)
{
    struct bytes row;
    out->len = 0;
    enum err err = row_get_bytes(GROUP_ROW(queue, group, &ack_rows), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    for (size_t at = 0; at + RANGE_BYTES <= row.len && out->len < RANGES_MAX; at += RANGE_BYTES) {
        const struct ack_range range = {key_read_u64(row.ptr + at + FIRST_AT), key_read_u64(row.ptr + at + LAST_AT),
                                        (int64_t)key_read_u64(row.ptr + at + TIME_AT)};
        if (range.at > queue->ctx->now_ms - WAITER_GRACE_MS) {
            out->ranges[out->len++] = range;
        }
    }
    return OK;
}

enum err recent_acks_save(struct queue *queue, struct queue_group *group)
{
    const struct recent_acks *acks = group->unsaved_acks;
    uint8_t row[RANGES_MAX][RANGE_BYTES];
    for (size_t i = 0; i < acks->len; i++) {
        put_be(row[i] + FIRST_AT, sizeof(uint64_t), acks->ranges[i].first);
        put_be(row[i] + LAST_AT, sizeof(uint64_t), acks->ranges[i].last);
        put_be(row[i] + TIME_AT, sizeof(uint64_t), (uint64_t)acks->ranges[i].at);
    }
    group->unsaved_acks = NULL;
    return row_put(GROUP_ROW(queue, group, &ack_rows), row, acks->len * RANGE_BYTES);
}

/* Takes out the ranges that adjoin this one, and widens it by them. */
static void absorb_neighbours(struct recent_acks *acks, struct ack_range *range)
{
    size_t kept = 0;
    for (size_t i = 0; i < acks->len; i++) {
        const struct ack_range other = acks->ranges[i];
        if (other.last + 1 == range->first) {
            range->first = other.first;
        } else if (range->last + 1 == other.first) {
            range->last = other.last;
        } else {
            acks->ranges[kept++] = other;
        }
    }
    acks->len = kept;
}

/* Takes out the oldest range that is short enough. Errors: ERR_LIMIT_REACHED. */
static enum err evict(struct recent_acks *acks, struct ack_range *out)
{
    for (size_t i = 0; i < acks->len; i++) {
        if (acks->ranges[i].last - acks->ranges[i].first < EVICTED_IDS_MAX) {
            *out = acks->ranges[i];
            memmove(acks->ranges + i, acks->ranges + i + 1, (--acks->len - i) * sizeof *out);
            return OK;
        }
    }
    return ERR_LIMIT_REACHED;
}

enum err recent_acks_add(struct queue *queue, struct queue_group *group, uint64_t id, struct ack_range *out_evicted)
{
    struct ack_range range = {id, id, queue->ctx->now_ms};
    if (group->unsaved_acks == NULL) {
        group->unsaved_acks = arena_alloc(queue->ctx->arena, sizeof *group->unsaved_acks);
        TRY(load(queue, group, group->unsaved_acks));
    }
    struct recent_acks *acks = group->unsaved_acks;
    if (queue->ctx->known >= SURE_SUCCESS_SINCE) {
        absorb_neighbours(acks, &range);
        TRY(acks->len == RANGES_MAX ? evict(acks, out_evicted) : OK);
    } else if (acks->len > 0 && acks->ranges[acks->len - 1].last + 1 == id) {
        range.first = acks->ranges[--acks->len].first;
    } else if (acks->len == RANGES_MAX) {
        if (acks->ranges[0].at == range.at) {
            return ERR_LIMIT_REACHED;
        }
        memmove(acks->ranges, acks->ranges + 1, --acks->len * sizeof range);
    }
    acks->ranges[acks->len++] = range;
    return OK;
}

enum err recent_acks_find(struct queue *queue, const struct queue_group *group, uint64_t id)
{
    struct recent_acks acks;
    TRY(load(queue, group, &acks));
    for (size_t i = 0; i < acks.len; i++) {
        if (acks.ranges[i].first <= id && id <= acks.ranges[i].last) {
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}
