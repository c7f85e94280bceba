/* Finds the group that has the most unfinished jobs. */
#include "actors/queue/rows/room_holder.h"

#include <sys/param.h>

const struct field room_holder_fields[] = {
    FIELD_BLOB(1, room_holder, group, LIMIT_TOPIC_BYTES),     FIELD_INT(2, room_holder, jobs, 0, INT64_MAX, 0),
    FIELD_INT(3, room_holder, dead, 0, INT64_MAX, 0),         FIELD_INT(4, room_holder, undeliverable, 0, INT64_MAX, 0),
    FIELD_INT(5, room_holder, delayed, 0, INT64_MAX, 0),      FIELD_INT(6, room_holder, groups, 0, INT64_MAX, 0),
    FIELD_INT(7, room_holder, needed_bytes, 0, INT64_MAX, 0), FIELDS_END};
#define SET(member, value) FIELD_SET(room_holder_fields, holder, struct room_holder, member, value)

static void begin(struct room_holder *holder, const struct topic_state *state)
{
    *holder = (struct room_holder){0};
    SET(jobs, (int64_t)state->retained);
    SET(delayed, (int64_t)state->delayed);
    SET(groups, (int64_t)state->groups);
}

static void consider(struct room_holder *holder, const struct topic_state *state, struct bytes name,
                     const struct queue_group_state *group)
{
    const uint64_t taken = group->ready + group->parked + group->waiting + group->in_flight;
    const int64_t dead = (int64_t)(group->dead + group->returned);
    const int64_t jobs = (int64_t)(state->available - group->passed + taken) + dead;
    if (holder->group.len == 0 || jobs > holder->jobs) {
        SET(group, name);
        SET(jobs, jobs);
        SET(dead, dead);
        SET(undeliverable, (int64_t)group->returned);
    }
}

enum err room_holder_find(struct rows *rows, uint64_t tid, const struct topic_state *state, struct room_holder *out)
{
    struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key(tid, ROW_GROUP_NAME));
    struct bytes name, value;
    enum err err;
    begin(out, state);
    while ((err = walk_next(&walk, &name, &value)) == OK) {
        struct queue_group_state group;
        uint32_t gid;
        if (value.len != sizeof gid) {
            return ERR_CORRUPT;
        }
        memcpy(&gid, value.ptr, sizeof gid);
        TRY(queue_group_find(rows, tid, gid, &group, &name));
        consider(out, state, name, &group);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

uint64_t room_holder_finished_max(const struct room_holder *holder, const struct topic_state *state)
{
    const uint64_t held = (uint64_t)(holder->jobs - holder->undeliverable); /* those have rows of their own */
    return state->retained - MIN(held, state->retained);
}

/* The open groups may have changes that are not saved yet. */
enum err room_holder_report(struct queue *queue, uint64_t needed_bytes)
{
    struct room_holder holder;
    struct buf packed = {0};
    TRY(queue_all_groups(queue));
    begin(&holder, &queue->state);
    for (const struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        consider(&holder, &queue->state, group->name, &group->state);
    }
    FIELD_SET(room_holder_fields, &holder, struct room_holder, needed_bytes, (int64_t)needed_bytes);
    buf_add_char(&packed, 0);
    field_pack(&packed, room_holder_fields, &holder);
    queue->refusal = arena_copy(queue->ctx->arena, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

bool room_holder_read(struct bytes refusal, struct room_holder *out)
{
    *out = (struct room_holder){0};
    return refusal.len > 0 && refusal.ptr[0] == 0 &&
           field_unpack(room_holder_fields, bytes_of(refusal.ptr + 1, refusal.len - 1), out) == OK;
}
