/* Creates and ends consumer groups. */
#include "actors/queue/reducers/group_lifecycle.h"

#include "actors/features.h"
#include "actors/queue/control/throttle.h"
#include "actors/queue/copies/copy.h"
#include "actors/queue/reducers/batched_erasure.h"
#include "actors/queue/reducers/retention.h"
#include "actors/queue/reducers/successor.h"
#include "actors/queue/rows/returned.h"
#include "actors/queue/tenants/subqueue.h"
#include "actors/shared/packed_row.h"

enum err queue_group_recreate(struct queue *queue, struct bytes name, struct queue_group **out)
{
    TRY(queue_group_insert(queue, name, out));
    return queue_has_tenants(queue) ? subqueues_catch_up_soon(queue) : OK;
}

enum err queue_group_new(struct queue *queue, struct bytes name, struct queue_group **out)
{
    uint64_t erased = 0;
    TRY(erasure_catch_up(queue, 0, &erased));
    if (queue->state.groups == 0 && queue->ctx->known >= KEEP_SINCE) { /* it may skip what has waited for it */
        TRY(queue_look_anew(queue, false));
    }
    return queue_group_recreate(queue, name, out);
}

bool queue_may_add_group(const struct topic *topic, const struct topic_state *state)
{
    return state->groups < (topic->retain_acked ? LIMIT_QUEUE_GROUPS : 1U);
}

const char *queue_group_limit_text(const struct topic *topic)
{
    _Static_assert(LIMIT_QUEUE_GROUPS == 100, "the text names it");
    return topic->retain_acked ? "A topic can have at most 100 groups"
                               : "A topic without retain_acked can have at most 1 group";
}

enum err queue_group_for(struct queue *queue, struct bytes name, struct queue_group **out)
{
    enum err err = queue_group_named(queue, name, out);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    if (!queue_may_add_group(&queue->topic, &queue->state)) {
        return ERR_LIMIT_REACHED;
    }
    return topic_has_copies(&queue->topic, queue->ctx->known) ? ERR_NOT_FOUND : queue_group_new(queue, name, out);
}

/* The value of a group's TIME_SWEEP, if that is not empty. */
struct replay {
    struct fieldset set;
    int64_t from;
};
static const struct field replay_fields[] = {FIELD_INT(1, replay, from, 1, INT64_MAX, 0), FIELDS_END};

static struct queue_key sweep_key(const struct queue *queue, const struct queue_group *group)
{
    struct queue_key key = time_key(queue->ctx->now_ms, TIME_SWEEP, queue->tid);
    key_u32(&key, group->gid);
    return key;
}

enum err queue_group_store_replay(struct queue *queue, const struct queue_group *old, uint64_t from)
{
    if (queue->ctx->known < STRICT_FORK_SINCE || old->state.has_forks == 0) {
        return OK;
    }
    const struct queue_key sweep = sweep_key(queue, old);
    struct replay replay = {0};
    FIELD_SET(replay_fields, &replay, struct replay, from, (int64_t)from);
    return packed_row_put(queue->rows, TABLE_QUEUE_TIME, key_of(&sweep), replay_fields, &replay);
}

enum err queue_group_find_replay(struct rows *rows, struct bytes sweep, uint64_t *out)
{
    struct replay replay = {0};
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE_TIME, sweep, &value));
    TRY(value.len > 0 ? field_unpack(replay_fields, value, &replay) : OK);
    *out = (uint64_t)replay.from;
    return OK;
}

enum err queue_group_end(struct queue *queue, struct queue_group *group)
{
    struct queue_key sweep = sweep_key(queue, group), name = queue_key(queue->tid, ROW_GROUP_NAME);
    struct queue_key row = queue_group_key(queue->tid, group->gid, ROW_GROUP);
    key_bytes_add(&name, group->name);
    TRY(rows_del(queue->rows, TABLE_QUEUE, key_of(&name)));
    enum err err = rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&row));
    TRY(err == ERR_NOT_FOUND ? OK : err); /* made in this command */
    TRY(queue_resume_at(queue, group, 0));
    TRY(throttle_erase_time(queue->rows, queue->tid, group->gid, group->state.rate.wake_at));
    for (struct queue_group **link = &queue->groups; *link != NULL; link = &(*link)->next) {
        if (*link == group) {
            *link = group->next;
            break;
        }
    }
    TRY(returned_end_group(queue, group));
    TRY(successor_end_group(queue, group));
    queue->state.groups--;
    job_changes_add(&queue->job_changes, JOB_WATCH_ALL);
    TRY(queue_look_anew(queue, false)); /* some was kept for it alone */
    return rows_put(queue->rows, TABLE_QUEUE_TIME, key_of(&sweep), BYTES_NONE);
}
