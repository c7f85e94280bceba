/* Reads and writes the messages that hold a key. */
#include "actors/queue/rows/key_hold.h"

static struct queue_key hold_key(const struct queue *queue, const struct queue_group *group, uint64_t key_hash)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_HOLD);
    key_u64_add(&key, key_hash);
    return key;
}

enum err key_hold_read(struct bytes row, struct key_hold *out)
{
    if (row.len == 0 || row.len > sizeof out->numbers || row.len % sizeof *out->numbers != 0) {
        return ERR_CORRUPT;
    }
    memcpy(out->numbers, row.ptr, row.len);
    out->is_batch = row.len > sizeof *out->numbers;
    out->len = row.len / sizeof *out->numbers - out->is_batch;
    return OK;
}

static enum err store(struct queue *queue, const struct queue_group *group, uint64_t key_hash, struct key_hold *hold)
{
    const struct queue_key key = hold_key(queue, group, key_hash);
    if (hold->len == 0) {
        return rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
    }
    hold->numbers[hold->len] = 0;
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key),
                    bytes_of(hold->numbers, (hold->len + hold->is_batch) * sizeof *hold->numbers));
}

enum err key_hold_find(struct queue *queue, const struct queue_group *group, uint64_t key_hash, struct key_hold *out)
{
    const struct queue_key key = hold_key(queue, group, key_hash);
    struct bytes row;
    *out = (struct key_hold){0};
    enum err err = rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return key_hold_read(row, out);
}

static size_t place_of(const struct key_hold *hold, uint64_t number)
{
    size_t at = 0;
    while (at < hold->len && hold->numbers[at] != number) {
        at++;
    }
    return at;
}

bool key_hold_has(const struct key_hold *hold, uint64_t number)
{
    return place_of(hold, number) < hold->len;
}

bool key_hold_admits(const struct key_hold *hold, uint64_t previous, uint64_t number)
{
    for (size_t i = 0; i < hold->len; i++) {
        if (hold->numbers[i] > previous && hold->numbers[i] < number) {
            return false;
        }
    }
    return hold->len < LIMIT_KEY_BATCH;
}

enum err key_hold_join(struct queue *queue, const struct queue_group *group, uint64_t key_hash, uint64_t number)
{
    struct key_hold hold;
    TRY(key_hold_find(queue, group, key_hash, &hold));
    TRY(hold.len < LIMIT_KEY_BATCH ? OK : ERR_CORRUPT);
    hold.is_batch = hold.len > 0;
    hold.numbers[hold.len++] = number;
    return store(queue, group, key_hash, &hold);
}

enum err key_hold_leave(struct queue *queue, const struct queue_group *group, uint64_t key_hash, uint64_t number,
                        bool *out_is_free)
{
    struct key_hold hold;
    TRY(key_hold_find(queue, group, key_hash, &hold));
    const size_t at = place_of(&hold, number);
    if (at < hold.len) {
        hold.len--;
        memmove(hold.numbers + at, hold.numbers + at + 1, (hold.len - at) * sizeof *hold.numbers);
        TRY(store(queue, group, key_hash, &hold));
    }
    *out_is_free = hold.len == 0;
    return OK;
}
