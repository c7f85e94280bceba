/* Reads the groups of all shards of a topic, and adds up their activity. */
#include "actors/queue/interface/survey_procedure.h"

#include "actors/hint.h"
#include "actors/queue/activity/survey.h"
#include "actors/queue/interface/topic_handle.h"
#include "actors/queue/queue.h"
#include "actors/services/leaders.h"

struct activity_sums {
    struct group_activity groups[LIMIT_QUEUE_GROUPS];
    size_t len;
    bool is_incomplete;
};

/* Takes a walk over ROW_GROUP_NAME. Errors: ERR_NOT_FOUND at its end. */
static enum err next_group(struct walk *walk, struct rows *rows, uint64_t tid, struct queue_group_state *out,
                           struct bytes *out_name)
{
    struct bytes value;
    uint32_t gid;
    TRY(walk_next(walk, out_name, &value));
    TRY(value.len == sizeof gid ? OK : ERR_CORRUPT);
    memcpy(&gid, value.ptr, sizeof gid);
    return queue_group_find(rows, tid, gid, out, out_name);
}

enum err survey_is_useful(struct procedure *p, struct rows *rows, const struct topic *topic, bool *out)
{
    const uint64_t tid = (uint64_t)topic->tid;
    struct topic_state state;
    struct queue_group_state group;
    struct bytes name;
    *out = false;
    if (topic->partitions == 1) {
        return OK;
    }
    struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key(tid, ROW_GROUP_NAME));
    enum err err = topic_state_find(rows, tid, &state, &name);
    while (err == OK && state.groups > 1 && !*out && (err = next_group(&walk, rows, tid, &group, &name)) == OK) {
        *out = queue_group_lacks_consumers(topic, &state, &group, p->now_ms);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void add_group(struct activity_sums *sums, struct bytes name, const struct queue_group_state *state,
                      int64_t now_ms)
{
    const int64_t name_hash = survey_name_hash(name);
    size_t at = 0;
    while (at < sums->len && sums->groups[at].name_hash != name_hash) {
        at++;
    }
    if (at == ARRAY_LEN(sums->groups)) { /* the shards have different groups for a moment */
        sums->is_incomplete = true;
        return;
    }
    sums->len += at == sums->len;
    sums->groups[at].name_hash = name_hash;
    group_activity_add(&sums->groups[at], state, now_ms);
}

/* A shard that lacks the topic has delivered nothing. */
static enum err add_shard(struct activity_sums *sums, struct rows *rows, struct bytes topic_name, int64_t now_ms)
{
    struct topic topic;
    struct queue_group_state group;
    struct bytes name;
    enum err err = topic_find(rows, topic_name, &topic);
    if (err == OK) {
        struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key((uint64_t)topic.tid, ROW_GROUP_NAME));
        while ((err = next_group(&walk, rows, (uint64_t)topic.tid, &group, &name)) == OK) {
            add_group(sums, name, &group, now_ms);
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err survey_read_shard(struct rows *rows, struct bytes topic)
{
    struct activity_sums sums = {0};
    return add_shard(&sums, rows, topic, 0);
}

static struct bytes pack(struct procedure *p, struct activity_sums *sums)
{
    struct group_survey survey = {0};
    struct buf groups = {0}, packed = {0};
    for (struct group_activity *sum = sums->groups; sum < sums->groups + sums->len; sum++) {
        FIELD_SET(group_activity_fields, sum, struct group_activity, name_hash, sum->name_hash);
        FIELD_SET(group_activity_fields, sum, struct group_activity, active_at, sum->active_at);
        FIELD_SET(group_activity_fields, sum, struct group_activity, has_received, sum->has_received);
        field_objects_add(&groups, group_activity_fields, sum);
    }
    FIELD_SET(group_survey_fields, &survey, struct group_survey, groups, buf_bytes(&groups));
    if (!sums->is_incomplete) {
        FIELD_SET(group_survey_fields, &survey, struct group_survey, at, p->now_ms);
    }
    field_pack(&packed, group_survey_fields, &survey);
    const struct bytes copy = arena_copy(p->arena, buf_bytes(&packed));
    buf_free(&groups);
    buf_free(&packed);
    return copy;
}

enum err survey_take(struct procedure *p, const struct topic *topic, struct bytes *out)
{
    struct topic_handle handle = {0};
    struct activity_sums sums = {0};
    TRY(topic_locate(p, &handle, topic->name));
    for (unsigned shard = 0; shard < topic->partitions; shard++) {
        const unsigned partition = topic_partition(p, &handle, shard);
        if (procedure_is_down(p, partition)) {
            sums.is_incomplete = true;
            continue;
        }
        struct rows *rows = procedure_rows(p, partition);
        HINT(rows, PROBE_GROUP, .topic = topic->name, .table = TABLE_QUEUE_GROUP);
        TRY(add_shard(&sums, rows, topic->name, p->now_ms));
    }
    *out = pack(p, &sums);
    return OK;
}

/* ---- for the alarm ---- */

static enum err send_shrink(struct procedure *p)
{
    const struct run_due_state *state = p->state;
    const struct address address = {((const struct alarm_in *)p->in)->partition, state->unsurveyed};
    struct surveyed *in = arena_zalloc(p->arena, sizeof *in);
    struct topic topic;
    struct bytes survey;
    enum err err = topic_find(procedure_rows(p, address.partition), address.key, &topic);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    topic.name = address.key; /* it outlasts further reads */
    TRY(survey_take(p, &topic, &survey));
    SURVEYED_SET(in, survey, survey);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_SHRINK, address, in, false);
    return OK;
}

void survey_and_shrink(struct procedure *p, struct bytes topic)
{
    static const struct step steps[] = {{"shrink", send_shrink, false}, {0}};
    ((struct run_due_state *)p->state)->unsurveyed = arena_copy(p->arena, topic);
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    procedure_chain(p, steps);
}
