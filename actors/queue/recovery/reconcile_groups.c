/* Copies groups between the surviving and the older shards of a topic. */
#include "actors/queue/recovery/reconcile_groups.h"

#include "actors/queue/control/control.h"
#include "actors/queue/copies/copy.h"
#include "actors/queue/reducers/manage.h"

struct group_transfer {
    struct reconcile *r;
    unsigned from;  /* a partition */
    unsigned shard; /* that gets the groups */
    bool deletes;   /* the groups that `from` lacks */
};

/* A group without a version is from an earlier release, and may never have been in the other shard. */
static enum err delete_missing(const struct group_transfer *transfer, struct queue *from, struct queue *to)
{
    static const struct queue_group_ask deletion = {.verb = QUEUE_GROUP_END};
    TRY(queue_all_groups(to));
    for (struct queue_group *group = to->groups, *next; group != NULL; group = next) {
        struct queue_group *other;
        next = group->next;
        enum err err = queue_group_named(from, group->name, &other);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == ERR_NOT_FOUND && group->state.control.version != 0 && to->topic.version != 0) {
            reconcile_report(
                transfer->r, "topic: partition %u of %s drops the group %s, which was deleted after the older backup",
                to->ctx->partition, reconcile_text(transfer->r, to->name), reconcile_text(transfer->r, group->name));
            TRY(queue_group_act(to, group, &deletion));
        }
    }
    return OK;
}

static enum err transfer_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct group_transfer *transfer = in;
    struct command_context reading = {
        .rows = reconcile_rows(transfer->r, transfer->from), .arena = ctx->arena, .known = ctx->known};
    struct queue from, to;
    (void)reply;
    TRY(queue_open(&from, &reading, ctx->key));
    TRY(queue_open(&to, ctx, ctx->key));
    if (from.topic.created_at != to.topic.created_at) {
        return OK; /* the repair pass reports it */
    }
    TRY(queue_all_groups(&from));
    TRY(transfer->deletes ? delete_missing(transfer, &from, &to) : OK);
    for (const struct queue_group *group = from.groups; group != NULL; group = group->next) {
        struct control_ask copy;
        TRY(control_make_copy(&from, group, transfer->shard, &copy));
        enum err err = control_take_copy(&to, &copy);
        TRY(err == ERR_LIMIT_REACHED ? OK : err);
    }
    return queue_save(&to);
}

/* The older home's shares may have been handed on since, so all limits start without any. */
static enum err raise_versions_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct queue home;
    (void)in;
    (void)reply;
    TRY(queue_open(&home, ctx, ctx->key));
    TRY(queue_all_groups(&home));
    TRY(group_shares_erase(home.rows, home.tid, BYTES_NONE));
    for (struct queue_group *group = home.groups; group != NULL; group = group->next) {
        TRY(control_raise_version(&home, group));
    }
    return queue_save(&home);
}

static enum err update_home(struct reconcile *r, const struct topic *topic, unsigned home, unsigned source)
{
    const struct address address = {home, topic->name};
    if (source != home) {
        TRY(reconcile_apply(r, address, transfer_reduce,
                            &(struct group_transfer){.r = r, .from = source, .deletes = true}));
    }
    for (unsigned shard = 1; shard < topic->partitions; shard++) {
        const struct group_transfer transfer = {.r = r, .from = shard_partition(home, shard, r->partitions)};
        TRY(r->is_older[transfer.from] ? OK : reconcile_apply(r, address, transfer_reduce, &transfer));
    }
    return reconcile_apply(r, address, raise_versions_reduce, NULL);
}

enum err reconcile_groups(struct reconcile *r, const struct topic *topic, unsigned source)
{
    const unsigned home = partition_of_name(topic->name, r->partitions);
    TRY(r->is_older[home] ? update_home(r, topic, home, source) : OK);
    for (unsigned shard = 1; shard < topic->partitions; shard++) {
        const unsigned partition = shard_partition(home, shard, r->partitions);
        const struct group_transfer transfer = {r, home, shard, r->is_older[partition]};
        if (r->is_older[partition] || r->is_older[home]) {
            TRY(reconcile_apply(r, (struct address){partition, topic->name}, transfer_reduce, &transfer));
        }
    }
    return OK;
}
