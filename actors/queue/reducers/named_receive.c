/* Finds the delivery of a named receive, and keeps the fences of retried names. */
#include "actors/queue/reducers/named_receive.h"

#include <sys/param.h>

#include "actors/queue/rows/row.h"
#include "node/base/endian.h"

/* Fences form a set-associative cache, which needs no timer or counter. A bucket is a row of big-endian names, newest
 * first, and a full one forgets its oldest. So a fence lasts for about 4,000 further retries in its group. */
enum { FENCE_BUCKETS = 256, FENCES_PER_BUCKET = 16, NAME_BYTES = sizeof(uint64_t) };
static const struct row_type fence_rows = {TABLE_QUEUE_GROUP, ROW_RECEIVE_FENCE, .widths = {1}};

uint64_t named_receive_name(struct id account, struct bytes receive_id)
{
    const struct digest digest = digest_of(id_bytes(&account), receive_id);
    const uint64_t name = key_read_u64(digest.b);
    return MAX(name, 1);
}

static bool bucket_has(struct bytes bucket, uint64_t name)
{
    for (size_t at = 0; at + NAME_BYTES <= bucket.len; at += NAME_BYTES) {
        if (key_read_u64(bucket.ptr + at) == name) {
            return true;
        }
    }
    return false;
}

static enum err bucket_add(const struct row_ref *row, struct bytes bucket, uint64_t name)
{
    uint8_t names[FENCES_PER_BUCKET * NAME_BYTES];
    const size_t kept = MIN(bucket.len, sizeof names - NAME_BYTES);
    put_be(names, NAME_BYTES, name);
    if (kept > 0) {
        memcpy(names + NAME_BYTES, bucket.ptr, kept);
    }
    return row_put(row, names, NAME_BYTES + kept);
}

/* No lease becomes shorter: a delayed retry may arrive after the consumer has extended it. */
static enum err repeat(struct queue *queue, struct queue_group *group, const struct receive_ask *ask,
                       struct received *out)
{
    const int64_t lease_ms = ask->visibility_ms < 0 ? queue->topic.visibility_ms : ask->visibility_ms;
    struct delivery delivery;
    const enum err err = delivery_open_named(queue, group, ask->consumer, &delivery);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    for (size_t i = 0; i < delivery.len; i++) {
        delivery.entries[i].deadline = MAX(delivery.entries[i].deadline, queue->ctx->now_ms + lease_ms);
    }
    *out = (struct received){.smallest = delivery.smallest, .id = delivery.id, .gid = group->gid};
    return delivery_update(queue, group, &delivery);
}

enum err named_receive_find(struct queue *queue, struct queue_group *group, const struct receive_ask *ask,
                            struct received *out)
{
    const struct row_ref *row = GROUP_ROW(queue, group, &fence_rows, ask->consumer % FENCE_BUCKETS);
    struct bytes bucket;
    const enum err err = row_get_bytes(row, &bucket);
    if (err != OK) {
        TRY(err == ERR_NOT_FOUND ? OK : err);
        bucket = BYTES_NONE;
    }
    const bool is_fenced = bucket_has(bucket, ask->consumer);
    if ((ask->options & RECEIVE_RECOVERS) != 0) {
        TRY(is_fenced ? OK : bucket_add(row, bucket, ask->consumer));
    } else if (is_fenced) {
        out->is_fenced = true;
        return OK;
    }
    return repeat(queue, group, ask, out);
}
