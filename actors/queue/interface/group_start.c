/* Refuses a consumer's new group if it would repeat finished jobs. */
#include "actors/queue/interface/group_start.h"

#include "actors/hint.h"
#include "actors/queue/rows/group.h"

enum { NAMES_BYTES = 300 }; /* no further name is listed after these */

const char *const group_starts[] = {"start", "end", NULL};

struct findings {
    bool has_group, has_finished_jobs;
    struct buf names; /* of the home's groups */
};

/* By the counters: the shard has more messages than the group has yet to finish. */
static bool has_finished_jobs(const struct topic_state *topic, const struct queue_group_state *group)
{
    const uint64_t taken = group->in_flight + group->ready + group->parked + group->waiting + group->dead;
    return topic->retained > topic->available - group->passed + taken;
}

static void add_name(struct buf *names, struct bytes name)
{
    if (names->len < NAMES_BYTES) {
        buf_printf(names, "%s\"%.*s\"", names->len > 0 ? ", " : "", (int)name.len, (const char *)name.ptr);
    }
}

static enum err look_at_shard(struct procedure *p, const struct topic_handle *handle, unsigned shard,
                              struct bytes wanted, struct findings *found)
{
    struct rows *rows = procedure_rows(p, topic_partition(p, handle, shard));
    struct topic topic;
    struct topic_state state;
    struct bytes name, value;
    HINT(rows, PROBE_GROUP_STATS, .topic = handle->name);
    TRY(topic_find(rows, handle->name, &topic));
    TRY(topic_state_find(rows, (uint64_t)topic.tid, &state, &name));
    struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key((uint64_t)topic.tid, ROW_GROUP_NAME));
    enum err err;
    while ((err = walk_next(&walk, &name, &value)) == OK) {
        struct queue_group_state group;
        uint32_t gid;
        TRY(value.len == sizeof gid ? OK : ERR_CORRUPT);
        memcpy(&gid, value.ptr, sizeof gid);
        TRY(queue_group_find(rows, (uint64_t)topic.tid, gid, &group, &name));
        found->has_group |= bytes_eq(name, wanted);
        found->has_finished_jobs |= has_finished_jobs(&state, &group);
        if (shard == 0) {
            add_name(&found->names, name);
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err group_start_check(struct procedure *p, const struct topic_handle *handle, struct bytes group)
{
    struct findings found = {0};
    enum err err = OK;
    for (unsigned shard = 0; shard < handle->shards && err == OK; shard++) {
        err = topic_skips(p, handle, shard) ? OK : look_at_shard(p, handle, shard, group, &found);
        err = err == ERR_NOT_FOUND && shard > 0 ? OK : err; /* the topic is still being created there */
    }
    if (err == OK && found.has_finished_jobs && !found.has_group) {
        err = reply_limit(p->reply, p->arena, ERR_CONFLICT,
                          "The topic has no such group, and a new one would run finished jobs again. Its groups "
                          "include %.*s. If you mean a further group, set \"start\" to \"start\" for all jobs that "
                          "the topic still has, or to \"end\" for only new ones",
                          (int)found.names.len, (const char *)found.names.ptr);
    }
    buf_free(&found.names);
    return err;
}
