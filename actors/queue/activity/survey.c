/* Applies a survey in a reducer. */
#include "actors/queue/activity/survey.h"

#include "actors/features.h"
#include "actors/queue/reducers/capacity.h"
#include "actors/queue/reducers/message_store.h"
#include "actors/queue/reducers/retention.h"
#include "node/base/limits.h"

enum { SURVEY_AGE_MAX_MS = 5000 }; /* a command that an outage has delayed for longer proves nothing */

const struct field group_activity_fields[] = {FIELD_INT(1, group_activity, name_hash, 0, INT64_MAX, 0),
                                              FIELD_INT(2, group_activity, active_at, 0, INT64_MAX, 0),
                                              FIELD_BOOL(3, group_activity, has_received, 0), FIELDS_END};
const struct field group_survey_fields[] = {
    FIELD_INT(1, group_survey, at, 0, INT64_MAX, 0),
    FIELD_OBJECTS(2, group_survey, groups, group_activity_fields, struct group_activity, 0, LIMIT_QUEUE_GROUPS, 0),
    FIELDS_END};
const struct field surveyed_fields[] = {FIELD_BLOB(1, surveyed, survey, SURVEY_BYTES_MAX),
                                        FIELD_BLOB(2, surveyed, item, LIMIT_COALESCED_ITEM_BYTES),
                                        FIELD_INT(3, surveyed, op, 0, UINT8_MAX, 0), FIELDS_END};

int64_t survey_name_hash(struct bytes group)
{
    const struct digest digest = digest_of(BYTES_LIT("group"), group);
    return (int64_t)(key_read_u64(digest.b) >> 1);
}

bool survey_is_missing(const struct queue *queue)
{
    return queue->topic.partitions > 1 && queue->survey != SURVEY_COMPLETE && queue->ctx->known >= GROUP_ACTIVITY_SINCE;
}

static void merge(struct queue *queue, struct queue_group *group, const struct group_activity *activity)
{
    if (activity->active_at > group->state.active_at) {
        queue_group_is_active(queue, group);
        group->state.active_at = activity->active_at;
    }
    if (activity->has_received && !group_has_received(&group->state)) {
        group->state.receipts_from = queue->ctx->version * LIMIT_DELIVERIES_EACH; /* as after a seek */
        group->changed = true;
    }
}

enum err survey_apply(struct queue *queue, struct bytes packed)
{
    struct group_survey survey = {0};
    struct group_activity activities[LIMIT_QUEUE_GROUPS] = {0};
    struct bytes item;
    size_t len = 0;
    TRY(field_unpack(group_survey_fields, packed, &survey) == OK ? OK : ERR_BAD_REQUEST);
    while (len < ARRAY_LEN(activities) && field_objects_next(&survey.groups, &item)) {
        TRY(field_unpack(group_activity_fields, item, &activities[len++]) == OK ? OK : ERR_BAD_REQUEST);
    }
    budget_spend(queue->ctx, len);
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        const int64_t name_hash = survey_name_hash(group->name);
        for (size_t i = 0; i < len; i++) {
            if (activities[i].name_hash == name_hash) {
                merge(queue, group, &activities[i]);
            }
        }
    }
    const bool is_fresh = survey.at != 0 && survey.at >= queue->ctx->now_ms - SURVEY_AGE_MAX_MS;
    queue->survey = is_fresh ? SURVEY_COMPLETE : SURVEY_FAILED;
    return OK;
}

enum err shrink_surveyed_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct queue queue;
    (void)reply;
    enum err err = queue_open(&queue, ctx, ctx->key);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(survey_apply(&queue, ((const struct surveyed *)in)->survey));
    const uint64_t budget_start = ctx->spent;
    bool more = topic_is_over_capacity(&queue.topic, &queue.state);
    while (more && queue.moves < LIMIT_QUEUE_DUE_MOVES && !budget_is_spent_since(ctx, budget_start)) {
        TRY(queue_shrink(&queue, &more));
    }
    if (!queue.needs_survey) { /* otherwise the alarm's retry stands */
        TRY(queue_room_at(&queue, more ? ctx->now_ms : 0));
    }
    return queue_save(&queue);
}
