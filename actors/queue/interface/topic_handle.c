/* Finds a topic and its partitions for a procedure. */
#include "actors/queue/interface/topic_handle.h"

#include "actors/queue/interface/operations.h"
#include "actors/services/leaders.h"
#include "actors/services/partition_reads.h"
#include "actors/shared/placement.h"

enum err topic_locate(const struct procedure *p, struct topic_handle *handle, struct bytes name)
{
    if (!topic_name_is_good(name)) {
        return ERR_NOT_FOUND;
    }
    handle->name = name;
    handle->home = partition_of_name(name, p->partitions);
    return OK;
}

enum err topic_load(struct procedure *p, struct topic_handle *handle)
{
    struct bytes packed;
    if (handle->shards > 0) {
        handle->shards = 0;
        handle->topic = (struct topic){0};
    }
    TRY(rows_get(procedure_rows(p, handle->home), TABLE_TOPIC, handle->name, &packed));
    TRY(field_unpack(topic_fields, arena_copy(p->arena, packed), &handle->topic));
    if (handle->is_meant != NULL && !handle->is_meant(p, handle)) {
        handle->topic = (struct topic){0};
        return ERR_NOT_FOUND;
    }
    handle->shards = (unsigned)handle->topic.partitions;
    return handle->shards >= 1 && handle->shards <= p->partitions ? OK : ERR_CORRUPT;
}

enum err topic_look_up(struct procedure *p, struct topic_handle *handle)
{
    enum err err = topic_load(p, handle);
    if (err == ERR_NOT_FOUND) {
        procedure_read(p, handle->home); /* it may be new */
        return OK;
    }
    return err;
}

enum err topic_found(struct procedure *p, struct topic_handle *handle)
{
    return handle->shards > 0 ? OK : topic_load(p, handle);
}

/* An empty PATCH checks the quota, and reaches all partitions. */
static void accept_topic(struct procedure *p, struct topic_handle *handle)
{
    struct put_in *patch = arena_zalloc(p->arena, sizeof *patch);
    FIELD_SET(put_in_fields, patch, struct put_in, topic, handle->name);
    handle->has_accepted = true;
    procedure_operate(p, &queue_kind, kind_op(&queue_kind, QUEUE_PATCH), patch);
}

bool topic_refresh(struct procedure *p, struct topic_handle *handle, unsigned open_step)
{
    if (handle->is_fresh) {
        return false;
    }
    handle->is_fresh = true;
    p->reply->pointer = p->reply->code = p->reply->detail = NULL;
    procedure_read(p, handle->home);
    procedure_goto(p, open_step);
    return true;
}

enum err topic_open(struct procedure *p, struct topic_handle *handle, enum topic_use use,
                    enum topic_acceptance acceptance)
{
    enum err err = topic_load(p, handle);
    if (err == OK && !topic_allows(&handle->topic, &p->caller, use)) {
        err = ERR_FORBIDDEN;
    }
    bool accepts = err == OK && handle->topic.is_given && acceptance == TOPIC_ACCEPT && !handle->has_accepted &&
                   id_eq(handle->topic.owner, p->caller.account);
    if ((accepts || err == ERR_NOT_FOUND || err == ERR_FORBIDDEN) && topic_refresh(p, handle, p->next - 1)) {
        return OK; /* this step runs again */
    }
    if (accepts) {
        accept_topic(p, handle);
    }
    return err == ERR_FORBIDDEN ? topic_refuse(p, use) : err;
}

enum err topic_refuse(struct procedure *p, enum topic_use use)
{
    if (use == USE_MANAGE) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "This request needs the topic's owner or an administrator: ask one of them to send it");
    }
    const char *name = use == USE_PUBLISH ? "publish" : "consume";
    return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                       "You lack the %s permission: ask the topic's owner to add you to its \"%s\" list", name, name);
}

enum err topic_authorize(struct procedure *p, const struct topic_handle *handle, enum topic_use use)
{
    return topic_allows(&handle->topic, &p->caller, use) ? OK : topic_refuse(p, use);
}

enum err topic_refuse_group(struct procedure *p, const struct topic_handle *handle)
{
    return reply_limit(p->reply, p->arena, ERR_LIMIT_REACHED, "%s", queue_group_limit_text(&handle->topic));
}

void topic_read_shards(struct procedure *p, const struct topic_handle *handle)
{
    procedure_read_range(p, (struct partition_range){handle->home, handle->shards});
}

bool topic_is_spread(struct procedure *p, const struct topic_handle *handle)
{
    for (unsigned shard = 0; shard < handle->shards && handle->shards > 1; shard++) {
        if (rows_are_remote(procedure_rows(p, topic_partition(p, handle, shard)))) {
            return true;
        }
    }
    return false;
}

unsigned topic_some_shard(struct procedure *p, const struct topic_handle *handle)
{
    uint64_t chance;
    if (handle->shards == 1) {
        return 0;
    }
    p->services->random(p, &chance, sizeof chance);
    return placement_pick(p, handle->home, handle->shards, chance);
}

bool topic_skips(struct procedure *p, const struct topic_handle *handle, unsigned shard)
{
    return shard > 0 && procedure_is_down(p, topic_partition(p, handle, shard));
}

enum err topic_require(struct procedure *p, const struct topic_handle *handle, unsigned shard)
{
    return topic_skips(p, handle, shard) ? procedure_refuse_down(p, topic_partition(p, handle, shard)) : OK;
}
