/* Decides whether a topic may get everybody's events: no ordinary user may read, forge or redirect them. */
#include "actors/auth/auth.h"
#include "actors/queue/rows/topic.h"
#include "actors/routing/inner.h"

const char *const route_status_names[] = {"ok", "incomplete", "topic_missing", "topic_unsuitable", "topic_full", NULL};

/* Only administrators create bots and their keys. `ids` stand one behind another; none is the operator. */
static enum err are_trusted(struct query_context *ctx, struct bytes ids, bool *out)
{
    *out = true;
    for (size_t at = 0; at + sizeof(struct id) <= ids.len; at += sizeof(struct id)) {
        struct account account;
        struct id id;
        memcpy(id.b, ids.ptr + at, sizeof id.b);
        if (id_is_none(id)) {
            continue;
        }
        enum err err = id_is_placed(id, ctx->partitions) ? account_find(ctx->rows(ctx, id_partition(id)), id, &account)
                                                         : ERR_NOT_FOUND;
        TRY(err == ERR_NOT_FOUND ? OK : err);
        *out = *out && err == OK && (account.bot || account.role != 0);
    }
    return OK;
}

static enum err find_problem(struct query_context *ctx, const struct topic *topic, const char **out)
{
    bool has_good_owner, has_good_consumers, has_good_publishers;
    TRY(are_trusted(ctx, id_bytes(&topic->owner), &has_good_owner));
    TRY(are_trusted(ctx, topic->consume_ids, &has_good_consumers));
    TRY(are_trusted(ctx, topic->publish_ids, &has_good_publishers));
    if (!has_good_owner) {
        *out = "The topic's owner must be a bot or an administrator";
    } else if (topic->is_given) {
        *out = "The topic is a gift that its owner has not accepted, so the giver can still delete it";
    } else if (topic->consume_all || !has_good_consumers) {
        *out = "The topic's `consume` list must name only bots and administrators";
    } else if (topic->publish_all || !has_good_publishers) {
        *out = "The topic's `publish` list must name only bots and administrators";
    } else if (topic->partitions != 1) {
        *out = "The topic must have one partition";
    }
    return OK;
}

enum err route_target_judge(struct query_context *ctx, struct bytes name, struct route_target *out)
{
    struct topic topic = {0};
    struct bytes row;
    enum err err = rows_get(ctx->rows(ctx, partition_of_name(name, ctx->partitions)), TABLE_TOPIC, name, &row);
    if (err != OK) {
        *out = (struct route_target){ROUTE_TOPIC_MISSING, "There is no such topic: create it first", 0};
        return err == ERR_NOT_FOUND ? OK : err;
    }
    *out = (struct route_target){.tag = tag_of(name, row)};
    TRY(field_unpack(topic_fields, arena_copy(ctx->arena, row), &topic));
    TRY(find_problem(ctx, &topic, &out->problem));
    out->status = out->problem == NULL ? ROUTE_OK : ROUTE_TOPIC_UNSUITABLE;
    return OK;
}
