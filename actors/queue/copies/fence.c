/* Stores the fences of a partition: ROW_FENCE, a byte of the name's hash -> the log index of the last deletion. */
#include "actors/queue/copies/fence.h"

#include "actors/queue/rows/topic.h"
#include "actors/shared/packed_row.h"

struct topic_fence {
    struct fieldset set;
    int64_t index;
};
static const struct field topic_fence_fields[] = {FIELD_INT(1, topic_fence, index, 0, INT64_MAX, 0), FIELDS_END};

static struct queue_key fence_key(struct bytes topic)
{
    const struct digest hash = digest_of(BYTES_LIT("fence"), topic);
    struct queue_key key = queue_key(0, ROW_FENCE);
    key_bytes_add(&key, bytes_of(hash.b, 1));
    return key;
}

enum err fence_find(struct rows *rows, struct bytes topic, int64_t *out)
{
    const struct queue_key key = fence_key(topic);
    struct topic_fence fence = {0};
    struct bytes value;
    enum err err = rows_get(rows, TABLE_QUEUE, key_of(&key), &value);
    if (err == OK) {
        err = field_unpack(topic_fence_fields, value, &fence);
    }
    *out = fence.index;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err fence_raise(struct command_context *ctx)
{
    const struct queue_key key = fence_key(ctx->key);
    struct topic_fence fence = {0};
    FIELD_SET(topic_fence_fields, &fence, struct topic_fence, index, (int64_t)ctx->version);
    return packed_row_put(ctx->rows, TABLE_QUEUE, key_of(&key), topic_fence_fields, &fence);
}

enum err fence_check(const struct command_context *ctx, int64_t seen)
{
    int64_t fence;
    TRY(fence_find(ctx->rows, ctx->key, &fence));
    return fence == seen ? OK : ERR_OVERLOADED;
}
