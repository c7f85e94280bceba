/* Applies a topic's max_messages, max_bytes and overflow. */
#include "actors/queue/reducers/capacity.h"

#include <sys/param.h>

#include "actors/queue/activity/survey.h"
#include "actors/queue/reducers/message_store.h"
#include "actors/queue/reducers/retention.h"
#include "actors/queue/rows/fork_reservation.h"
#include "actors/queue/rows/returned.h"

static uint64_t above(uint64_t value, uint64_t max)
{
    return value > max ? value - max : 0;
}

static uint64_t excess_count(const struct topic *topic, const struct topic_state *state, uint64_t added)
{
    return above(state->retained + state->delayed + added, (uint64_t)topic->max_messages);
}

static uint64_t excess_bytes(const struct topic *topic, const struct topic_state *state, uint64_t added)
{
    return topic->max_bytes <= 0 ? 0 : above(state->bytes + state->delayed_bytes + added, (uint64_t)topic->max_bytes);
}

bool topic_is_over_capacity(const struct topic *topic, const struct topic_state *state)
{
    return excess_count(topic, state, 0) > 0 || excess_bytes(topic, state, 0) > 0;
}

static bool is_out_of_budget(const struct queue *queue, const struct reclaim_goal *goal)
{
    return !goal->ignores_budget && budget_is_spent_since(queue->ctx, goal->budget_start);
}

/* Drops `count` messages, and more until at most `bytes_max` are left, even if groups still need them. Returns
 * COALESCED_DEFERRED if the goal's budget ends first. */
static enum err drop_oldest(struct queue *queue, uint64_t count, uint64_t bytes_max, const struct reclaim_goal *goal)
{
    for (uint64_t n = 0; n < count || queue->state.bytes > bytes_max; n++) {
        if (is_out_of_budget(queue, goal)) {
            return COALESCED_DEFERRED;
        }
        struct queue_message message;
        uint64_t number;
        enum err err = queue_message_seek(queue, queue->state.first, &number, &message);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(queue_drop_oldest(queue, number));
    }
    return OK;
}

/* A topic far over its limits comes down in steps: a publish erases as much as it adds, and a bounded amount more.
 * `goal` brings the budget. Returns COALESCED_DEFERRED if that ends first. */
static enum err erase_for(struct queue *queue, uint64_t count, uint64_t bytes, struct reclaim_goal goal)
{
    const struct topic *topic = &queue->topic;
    const struct topic_state *state = &queue->state;
    uint64_t missing = excess_count(topic, state, count), missing_bytes = excess_bytes(topic, state, bytes);
    if (missing == 0 && (missing_bytes == 0 || bytes == 0)) {
        return OK;
    }
    if (missing_bytes > state->bytes) { /* erasing everything would not help */
        return ERR_TOPIC_FULL;
    }
    goal.count = MIN(missing, count);
    goal.bytes = MIN(missing_bytes, bytes);
    goal.bytes_max = missing_bytes;
    const uint64_t bytes_kept = state->bytes - goal.bytes;
    if (missing > 0) {
        goal.count_max = MIN(missing + LIMIT_RECLAIM_STEP, count + above(LIMIT_QUEUE_DUE_MOVES, queue->moves));
    }
    TRY(queue_reclaim(queue, goal));
    missing = excess_count(topic, state, count);
    if (missing == 0 && excess_bytes(topic, state, bytes) == 0) {
        return OK;
    }
    if (queue->needs_survey && queue->survey == SURVEY_NONE) {
        return SURVEY_NEEDED;
    }
    if (state->retained >= missing && is_out_of_budget(queue, &goal)) {
        return COALESCED_DEFERRED;
    }
    if (topic->overflow != OVERFLOW_DROP_OLDEST || state->retained < missing) {
        TRY(queue_may_reclaim(queue) ? queue_room_at(queue, queue->ctx->now_ms) : OK);
        return ERR_TOPIC_FULL;
    }
    return drop_oldest(queue, MIN(missing, count + above(LIMIT_QUEUE_DUE_MOVES, queue->moves)), bytes_kept, &goal);
}

/* ---- room that takes more than one budget ---- */

/* The continuation of a publish. */
struct room_progress {
    struct fieldset set;
    int64_t count, bytes; /* needed */
    bool has_unique_ids;
    int64_t erased_count, erased_bytes, looks;
    int64_t published; /* the topic's counter when the need was computed */
};
static const struct field room_progress_fields[] = {FIELD_INT(1, room_progress, count, 0, INT64_MAX, 0),
                                                    FIELD_INT(2, room_progress, bytes, 0, INT64_MAX, 0),
                                                    FIELD_BOOL(3, room_progress, has_unique_ids, 0),
                                                    FIELD_INT(4, room_progress, erased_count, 0, INT64_MAX, 0),
                                                    FIELD_INT(5, room_progress, erased_bytes, 0, INT64_MAX, 0),
                                                    FIELD_INT(6, room_progress, looks, 0, INT64_MAX, 0),
                                                    FIELD_INT(7, room_progress, published, 0, INT64_MAX, 0),
                                                    FIELDS_END};

static enum err defer(struct room_progress *progress, enum coalesced_resume resume, struct buf *continuation)
{
    progress->set.has = field_bit(ARRAY_LEN(room_progress_fields) - 1) - 1;
    continuation->len = 0;
    buf_add_char(continuation, (char)resume);
    field_pack(continuation, room_progress_fields, progress);
    return COALESCED_DEFERRED;
}

static enum err erase_step(struct queue *queue, struct room_progress *progress)
{
    const uint64_t retained = queue->state.retained, bytes = queue->state.bytes;
    unsigned looks = (unsigned)progress->looks;
    enum err err = erase_for(queue, (uint64_t)progress->count, (uint64_t)progress->bytes,
                             (struct reclaim_goal){.budget_start = queue->ctx->spent, .looks = &looks});
    progress->erased_count += (int64_t)(retained - queue->state.retained);
    progress->erased_bytes += (int64_t)(bytes - queue->state.bytes);
    progress->looks = looks;
    return err;
}

/* Whether the publish has erased as much as it adds. If room is still missing, other publishers have taken it. */
static bool has_erased_enough(const struct queue *queue, const struct room_progress *progress)
{
    return (progress->erased_count >= progress->count ||
            excess_count(&queue->topic, &queue->state, (uint64_t)progress->count) == 0) &&
           (progress->erased_bytes >= progress->bytes ||
            excess_bytes(&queue->topic, &queue->state, (uint64_t)progress->bytes) == 0);
}

/* Ends a publish that other publishers would starve. A topic that rejects never exceeds its limits. */
static enum err stop_waiting(struct queue *queue, struct room_need need)
{
    if (queue->topic.overflow == OVERFLOW_DROP_OLDEST) {
        return queue_room_at(queue, queue->ctx->now_ms);
    }
    if (topic_is_over_capacity(&queue->topic, &queue->state)) {
        return ERR_TOPIC_FULL; /* a limit was lowered, and the alarm is erasing */
    }
    return erase_for(queue, need.count, need.bytes, (struct reclaim_goal){.ignores_budget = true});
}

/* Groups that have taken everything must not look quiet to the alarm only because of the message above the limit. */
static void touch_groups_without_backlog(struct queue *queue)
{
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        if (group->state.ready == 0 && group->state.passed == queue->state.available && group->state.idle == 0) {
            queue_group_is_active(queue, group);
        }
    }
}

/* For a message from a schedule or another topic, which cannot wait. With drop_oldest, or if only a survey can tell
 * whether there is room, the alarm erases the rest, unless it is a whole publish behind already. */
static enum err make_room_now(struct queue *queue, struct room_need need)
{
    const bool is_behind = excess_count(&queue->topic, &queue->state, 0) > LIMIT_BATCH ||
                           excess_bytes(&queue->topic, &queue->state, 0) > LIMIT_PUBLISH_BYTES;
    const struct reclaim_goal goal = {.ignores_budget = is_behind || queue->topic.overflow != OVERFLOW_DROP_OLDEST};
    enum err err = erase_for(queue, need.count, need.bytes, goal);
    if (err != COALESCED_DEFERRED && err != SURVEY_NEEDED) {
        return err;
    }
    TRY(queue_room_at(queue, queue->ctx->now_ms));
    if (err == SURVEY_NEEDED) {
        touch_groups_without_backlog(queue);
    }
    if (!is_behind) {
        return OK;
    }
    queue->survey = SURVEY_FAILED;
    return erase_for(queue, need.count, need.bytes, goal);
}

/* With drop_oldest, children make their room when they arrive. */
static enum err add_reserved(struct queue *queue, struct room_need *need)
{
    struct reserved_room reserved;
    if (queue->topic.overflow == OVERFLOW_DROP_OLDEST || (need->count == 0 && need->bytes == 0)) {
        return OK;
    }
    TRY(fork_reservations_sum(queue, 0, &reserved));
    need->count += (uint64_t)reserved.count;
    need->bytes += (uint64_t)reserved.bytes;
    return OK;
}

static enum err add_returned(struct queue *queue, struct room_need *need)
{
    struct returned_size returned;
    if (need->count == 0 && need->bytes == 0) {
        return OK;
    }
    TRY(returned_room_taken(queue, &returned));
    need->count += (uint64_t)returned.count;
    need->bytes += (uint64_t)returned.bytes;
    return OK;
}

enum err queue_make_room(struct queue *queue, struct room_need need, struct buf *continuation)
{
    struct room_progress progress = {0};
    TRY(UNLIKELY(fork_reservations_may_exist(queue)) ? add_reserved(queue, &need) : OK);
    TRY(UNLIKELY(queue->state.returned_bytes > 0) ? add_returned(queue, &need) : OK);
    if (!queue->may_defer) {
        return make_room_now(queue, need);
    }
    TRY(queue->continuation.len > 0 ? field_unpack(room_progress_fields, queue->continuation, &progress) : OK);
    progress.count = (int64_t)need.count;
    progress.bytes = (int64_t)need.bytes;
    progress.has_unique_ids = need.has_unique_ids;
    progress.published = (int64_t)queue->state.published;
    enum err err = erase_step(queue, &progress);
    if (err != COALESCED_DEFERRED) {
        return err;
    }
    const enum coalesced_resume resume = queue->survey == SURVEY_NONE ? RESUME_WITHOUT_ITEM : RESUME_WITH_ITEM;
    return has_erased_enough(queue, &progress) ? stop_waiting(queue, need) : defer(&progress, resume, continuation);
}

enum err queue_resume_room(struct queue *queue, struct buf *continuation)
{
    struct room_progress progress = {0};
    TRY(field_unpack(room_progress_fields, queue->continuation, &progress));
    /* A concurrent retry may have published the same messages. Then they need no room, and must not be dropped. */
    if ((uint64_t)progress.published != queue->state.published &&
        (progress.has_unique_ids || queue->state.dedups > 0)) {
        return defer(&progress, RESUME_WITH_ITEM, continuation);
    }
    enum err err = erase_step(queue, &progress);
    TRY(err == COALESCED_DEFERRED ? OK : err);
    bool is_done = err == OK || has_erased_enough(queue, &progress);
    return defer(&progress, is_done ? RESUME_WITH_ITEM : RESUME_WITHOUT_ITEM, continuation);
}

enum err queue_shrink(struct queue *queue, bool *out_more)
{
    const uint64_t retained = queue->state.retained;
    TRY(queue_reclaim(queue, (struct reclaim_goal){.count_max = 1, .budget_start = queue->ctx->spent}));
    if (queue->needs_survey) {
        *out_more = false;
        return OK;
    }
    bool may_reclaim = queue_may_reclaim(queue);
    if (queue->state.retained == retained && !may_reclaim && queue->topic.overflow == OVERFLOW_DROP_OLDEST) {
        TRY(drop_oldest(queue, 1, UINT64_MAX, &(struct reclaim_goal){.ignores_budget = true}));
    }
    *out_more =
        (may_reclaim || queue->state.retained < retained) && topic_is_over_capacity(&queue->topic, &queue->state);
    return OK;
}
