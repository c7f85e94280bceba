/* Finds a backlog by the counters of a topic and its groups. */
#include "actors/queue/interface/backlog.h"

#include "actors/queue/rows/group.h"

enum err topic_has_backlog(struct rows *rows, uint64_t tid, bool *out)
{
    struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key(tid, ROW_GROUP_NAME));
    struct topic_state topic;
    struct bytes name, value;
    enum err err = OK;
    TRY(topic_state_find(rows, tid, &topic, &name));
    *out = topic.retained > 0;
    while (*out && (err = walk_next(&walk, &name, &value)) == OK) {
        struct queue_group_state group;
        uint32_t gid;
        if (value.len != sizeof gid) {
            return ERR_CORRUPT;
        }
        memcpy(&gid, value.ptr, sizeof gid);
        TRY(queue_group_find(rows, tid, gid, &group, &name));
        *out = topic.available - group.passed + group.ready + group.parked > 0;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
