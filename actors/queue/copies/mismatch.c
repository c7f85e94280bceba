/* Compares the partitions of a topic with its home. */
#include "actors/queue/copies/mismatch.h"

#include <sys/param.h>

#include "actors/hint.h"
#include "actors/queue/copies/copy.h"
#include "actors/queue/reducers/capacity.h"
#include "actors/queue/reducers/ownership.h"

/* ---- what a repair must spare ---- */

enum err shard_has_unfinished(struct queue *shard, bool *out)
{
    TRY(queue_all_groups(shard));
    *out = shard->state.delayed > 0 || (shard->groups == NULL && shard->state.retained > 0);
    for (const struct queue_group *group = shard->groups; group != NULL; group = group->next) {
        const struct queue_group_state *state = &group->state;
        const uint64_t taken = state->in_flight + state->ready + state->parked + state->waiting;
        *out |= state->passed < shard->state.available || taken + state->dead + state->returned > 0;
    }
    return OK;
}

bool shard_is_foreign(const struct queue *shard, const struct topic *home)
{
    return shard->topic.created_at != home->created_at && !id_eq(shard->topic.owner, home->owner);
}

/* Unless the owner's deletion has given the home a retention, and has yet to reach this partition. */
static bool keeps_its_jobs(const struct queue *shard, const struct topic *wanted)
{
    const bool has_lost_its_owner = topic_has_no_users(wanted) && !id_is_none(shard->topic.owner);
    return topic_keeps_unfinished(&shard->topic, shard->ctx->known) && topic_names_retention(wanted) &&
           !has_lost_its_owner;
}

void shard_keep_limits(const struct queue *shard, struct topic *settings)
{
    const struct topic *own = &shard->topic, wanted = *settings;
    settings->retention_ms = MAX(wanted.retention_ms, own->retention_ms);
    if (keeps_its_jobs(shard, &wanted)) {
        settings->retention_ms = own->retention_ms;
        FIELD_SET(topic_fields, settings, struct topic, is_retention_named, false);
    } else if (topic_keeps_unfinished(&wanted, shard->ctx->known)) {
        settings->retention_ms = wanted.retention_ms;
    }
    settings->idle_group_ms = MAX(wanted.idle_group_ms, own->idle_group_ms);
    if (own->overflow == OVERFLOW_REJECT) {
        settings->overflow = OVERFLOW_REJECT;
    }
    if (topic_is_over_capacity(&wanted, &shard->state)) {
        settings->max_messages = MAX(wanted.max_messages, own->max_messages);
        if (wanted.max_bytes > 0 && (own->max_bytes == 0 || own->max_bytes > wanted.max_bytes)) {
            settings->max_bytes = own->max_bytes;
        }
    }
    if (!topic_is_same(settings, &wanted)) {
        settings->version = 0;
    }
}

/* ---- comparing ---- */

/* A partition of the topic, opened for reading. */
struct compared_shard {
    struct command_context ctx;
    struct queue queue;
};

static enum err open_shard(struct cross_view *view, unsigned partition, struct bytes name, struct compared_shard *out)
{
    out->ctx =
        (struct command_context){.rows = view->rows(view, partition), .arena = view->arena, .partition = partition};
    HINT(out->ctx.rows, PROBE_GROUP_STATS, .topic = name);
    TRY(queue_open(&out->queue, &out->ctx, name));
    return queue_all_groups(&out->queue);
}

static void note(struct mismatch *first, enum mismatch_type type, unsigned partition, struct bytes group)
{
    if (type < first->type) {
        *first = (struct mismatch){type, partition, group};
    }
}

/* The versions of a group with limits differ, and the job that divides those also copies its settings. */
static bool is_outdated(const struct group_control *home, const struct group_control *copy)
{
    return home->max_in_flight == 0 && home->rate_limit == 0 && copy->version < home->version;
}

/* Notes the groups of `from` that `to` lacks. */
static void compare_groups(const struct queue *from, const struct queue *to, bool is_from_home, struct mismatch *first)
{
    for (const struct queue_group *group = from->groups; group != NULL; group = group->next) {
        const struct queue_group *other = to->groups;
        while (other != NULL && !bytes_eq(other->name, group->name)) {
            other = other->next;
        }
        if (other == NULL) {
            const bool has_room = queue_may_add_group(&to->topic, &to->state);
            note(first, has_room ? MISMATCH_GROUP : MISMATCH_GROUP_LIMIT, to->ctx->partition, group->name);
        } else if (is_from_home && (is_outdated(&group->state.control, &other->state.control) ||
                                    (group->state.control.version == 0 && other->state.control.version != 0))) {
            note(first, MISMATCH_GROUP, to->ctx->partition, group->name);
        }
    }
}

/* Equal versions may still differ while an account is erased, which each partition does by itself. */
static bool has_settings(const struct topic *copy, const struct topic *home)
{
    return (home->version != 0 && copy->version == home->version) ||
           (topic_is_same(copy, home) && id_eq(*topic_payer(copy), *topic_payer(home)));
}

static enum err compare_shard(const struct queue *home, struct queue *shard, struct mismatch *first)
{
    const unsigned partition = shard->ctx->partition;
    bool has_unfinished;
    TRY(shard_has_unfinished(shard, &has_unfinished));
    if (shard->topic.created_at != home->topic.created_at) {
        const bool stays = has_unfinished && shard_is_foreign(shard, &home->topic);
        note(first, stays ? MISMATCH_FOREIGN : MISMATCH_MISSING, partition, BYTES_NONE);
        return OK;
    }
    compare_groups(home, shard, true, first);
    compare_groups(shard, home, false, first);
    if (!has_settings(&shard->topic, &home->topic)) {
        struct topic safe = home->topic;
        if (has_unfinished) {
            shard_keep_limits(shard, &safe);
        }
        note(first, has_settings(&shard->topic, &safe) ? MISMATCH_LIMITS : MISMATCH_SETTINGS, partition, BYTES_NONE);
    }
    return OK;
}

static bool is_comparable(struct cross_view *view, unsigned home, unsigned partition)
{
    return view->rows(view, home) != NULL && view->rows(view, partition) != NULL &&
           !view->is_in_flight(view, home, partition);
}

static enum err compare_shards(struct cross_view *view, const struct cross_row *row, struct mismatch *first)
{
    struct compared_shard home, other;
    TRY(open_shard(view, row->partition, row->key, &home));
    for (unsigned shard = 1; shard < home.queue.topic.partitions; shard++) {
        const unsigned partition = shard_partition(row->partition, shard, view->partitions);
        if (!is_comparable(view, row->partition, partition)) {
            continue;
        }
        enum err err = open_shard(view, partition, row->key, &other);
        if (err == ERR_NOT_FOUND) {
            note(first, MISMATCH_MISSING, partition, BYTES_NONE);
        } else {
            TRY(err);
            TRY(compare_shard(&home.queue, &other.queue, first));
        }
    }
    return OK;
}

enum err mismatch_find(struct cross_view *view, const struct cross_row *row, struct mismatch *out)
{
    struct topic topic = {0}, at_home = {0};
    *out = (struct mismatch){.type = MISMATCH_NONE};
    enum err err = topic_find(view->rows(view, row->partition), row->key, &topic);
    if (err != OK || topic.partitions <= 1) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    const unsigned home = partition_of_name(row->key, view->partitions);
    if (home == row->partition) {
        return compare_shards(view, row, out);
    }
    if (is_comparable(view, home, row->partition)) {
        err = topic_find(view->rows(view, home), row->key, &at_home);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (partition_shard(home, row->partition, view->partitions) >= at_home.partitions) {
            note(out, MISMATCH_ORPHAN, row->partition, BYTES_NONE);
        }
    }
    return OK;
}

void mismatch_describe(struct buf *out, struct bytes topic, const struct mismatch *mismatch)
{
    static const char *const texts[MISMATCH_NONE] = {
        [MISMATCH_ORPHAN] = "still has a part of it, although it was deleted",
        [MISMATCH_MISSING] = "lacks it, because its creation or deletion was interrupted",
        [MISMATCH_GROUP] = "lacks the current version of the group ",
        [MISMATCH_SETTINGS] = "has other settings than the topic shows",
        [MISMATCH_FOREIGN] = "has unfinished messages of another account's deleted topic with this name",
        [MISMATCH_GROUP_LIMIT] = "has too many groups to add the group ",
        [MISMATCH_LIMITS] =
            "keeps its earlier retention or limits, because the topic's could erase unfinished messages"};
    buf_printf(out, "topic %.*s: partition %u %s", (int)topic.len, (const char *)topic.ptr, mismatch->partition,
               texts[mismatch->type]);
    buf_add_bytes(out, mismatch->group);
}

static enum err check_topic(struct cross_view *view, const struct cross_row *row, struct buf *problem)
{
    struct mismatch mismatch;
    TRY(mismatch_find(view, row, &mismatch));
    if (mismatch.type != MISMATCH_NONE) {
        mismatch_describe(problem, row->key, &mismatch);
    }
    return OK;
}

const struct cross_check topic_cross_check = {
    .name = "topics", .table = TABLE_TOPIC, .check = check_topic, .kind = KIND_QUEUE, .repair_op = QUEUE_ALIGN};
