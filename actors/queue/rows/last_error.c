/* Reads, writes and counts the rows that hold the reasons of nacks. */
#include "actors/queue/rows/last_error.h"

static struct queue_key error_key(uint64_t tid, uint32_t gid, uint64_t number)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_LAST_ERROR);
    key_u64_add(&key, number);
    return key;
}

enum err last_error_find(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t number, struct bytes *out)
{
    struct queue_key key = error_key(tid, gid, number);
    enum err err = rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), out);
    if (err == ERR_NOT_FOUND) {
        *out = BYTES_NONE;
        return OK;
    }
    return err;
}

enum err last_error_put(struct queue *queue, struct queue_group *group, uint64_t number, struct bytes text)
{
    struct queue_key key = error_key(queue->tid, group->gid, number);
    TRY(last_error_forget(queue, group, number));
    group->state.last_errors++;
    group->changed = true;
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), text);
}

enum err last_error_forget(struct queue *queue, struct queue_group *group, uint64_t number)
{
    if (group->state.last_errors == 0) {
        return OK;
    }
    struct queue_key key = error_key(queue->tid, group->gid, number);
    enum err err = rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
    if (err == OK) {
        group->state.last_errors--;
        group->changed = true;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
