#include "actors/queue/rows/job_stats.h"

#include "actors/queue/rows/group.h"

static struct queue_key job_stats_key(uint64_t tid, uint32_t gid, uint64_t number)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_JOB_STATS);
    key_u64_add(&key, number);
    return key;
}

enum err job_stats_find(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t number, struct job_stats *out)
{
    struct queue_key key = job_stats_key(tid, gid, number);
    struct bytes value;
    *out = (struct job_stats){0};
    enum err err = rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &value);
    if (err == OK) {
        TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
        memcpy(out, value.ptr, sizeof *out);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void note(struct job_stats *stats, enum job_event event, int64_t much)
{
    switch (event) {
    case JOB_EVENT_NOTHING: return;
    case JOB_EVENT_TIMEOUT: stats->timeouts++; return;
    case JOB_EVENT_BURY: stats->buries++; return;
    case JOB_EVENT_RELEASE:
        stats->releases++;
        stats->delay_s = (uint32_t)(much / 1000);
        return;
    case JOB_EVENT_RESERVE_DELAYED: stats->delay_s = (uint32_t)(much / 1000); return;
    case JOB_EVENT_KICK_DELAYED:
        stats->kicks++;
        stats->delay_s = (uint32_t)(much / 1000);
        return;
    case JOB_EVENT_KICK:
        stats->kicks++;
        stats->reserves += (uint32_t)much;
        return;
    }
}

enum err job_stats_note(struct queue *queue, const struct queue_group *group, uint64_t number,
                        const struct queue_message *message, enum job_event event, int64_t much)
{
    struct queue_key key = job_stats_key(queue->tid, group->gid, number);
    struct job_stats stats;
    if (message->lease_s == 0 || event == JOB_EVENT_NOTHING) {
        return OK;
    }
    TRY(job_stats_find(queue->rows, queue->tid, group->gid, number, &stats));
    note(&stats, event, much);
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), bytes_of(&stats, sizeof stats));
}

enum err job_stats_forget(struct queue *queue, uint64_t number)
{
    for (const struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        struct queue_key key = job_stats_key(queue->tid, group->gid, number);
        enum err err = rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}
