/* Records named consumers. */
#include "actors/queue/control/consumers.h"

enum {
    KEPT_MS = 600000,
    EVICTIONS = 2 /* rows that each new name looks at */
};

/* ---- rows: the time of the last recorded receive, then the name ---- */

uint64_t consumer_label(struct bytes name)
{
    struct digest digest = digest_of(BYTES_LIT("consumer"), name);
    return key_read_u64(digest.b) << 1 | CONSUMER_LABEL;
}

static struct queue_key name_key(uint64_t tid, uint32_t gid, uint64_t label)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_CONSUMER_NAME);
    key_u64_add(&key, label);
    return key;
}

int64_t consumer_seen_at(struct bytes row)
{
    return row.len < sizeof(int64_t) ? 0 : (int64_t)key_read_u64(row.ptr);
}

enum err consumer_is_stale(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t label, int64_t now_ms, bool *out)
{
    struct queue_key key = name_key(tid, gid, label);
    struct bytes row;
    enum err err = rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &row);
    *out = err != OK || consumer_seen_at(row) + CONSUMER_REFRESH_MS <= now_ms;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Looks at the rows that follow a new label, which are random ones, and erases those that are old or too many. */
static enum err evict(struct queue *queue, struct queue_group *group, uint64_t label)
{
    for (unsigned n = 0; n < EVICTIONS && group->state.consumer_names > 0; n++) {
        struct queue_key key = name_key(queue->tid, group->gid, label + 1);
        const size_t prefix = key.len - sizeof label;
        struct bytes found, row;
        enum err err = queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, prefix, &found, &row);
        if (err == ERR_NOT_FOUND) {
            key.len = prefix;
            err = queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, prefix, &found, &row);
        }
        TRY(err);
        label = key_read_u64(found.ptr + prefix);
        if (consumer_seen_at(row) + KEPT_MS <= queue->ctx->now_ms ||
            group->state.consumer_names >= LIMIT_CONSUMER_NAMES) {
            key = name_key(queue->tid, group->gid, label);
            TRY(rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key)));
            group->state.consumer_names--;
        }
    }
    return OK;
}

enum err consumer_note(struct queue *queue, struct queue_group *group, struct bytes name, uint64_t label)
{
    struct queue_key key = name_key(queue->tid, group->gid, label), value = {.len = 0};
    struct bytes row;
    enum err err = rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &row);
    if (err == OK && consumer_seen_at(row) + CONSUMER_REFRESH_MS / 2 > queue->ctx->now_ms) {
        return OK;
    }
    if (err == ERR_NOT_FOUND) {
        err = evict(queue, group, label);
        group->state.consumer_names++;
        group->changed = true;
    }
    TRY(err);
    key_u64_add(&value, (uint64_t)queue->ctx->now_ms);
    key_bytes_add(&value, name);
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), key_of(&value));
}
