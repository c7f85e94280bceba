/* Decides whether a topic may get everybody's events: no ordinary user may read, forge or redirect them. */
#include "actors/queue/interface/trust.h"
#include "actors/routing/inner.h"

const char *const route_status_names[] = {"ok", "incomplete", "topic_missing", "topic_unsuitable", "topic_full", NULL};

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
    TRY(topic_find_distrust(ctx, &topic, &out->problem));
    out->status = out->problem == NULL ? ROUTE_OK : ROUTE_TOPIC_UNSUITABLE;
    return OK;
}
