/* Declares the tables of schedules. */
#include "actors/features.h"
#include "actors/queue/interface/from_reducers.h"
#include "actors/schedules/record.h"
#include "actors/schedules/schedules.h"
#include "node/base/text.h"

static enum err measure_schedule(struct row_usage *row)
{
    struct topic topic;
    TRY(topic_of_child(row->rows, row->key, &topic));
    row->payer = *topic_storage_payer(&topic);
    row->bytes = row->key.len + row->value.len;
    row->cost = 1 + row_usage_cost(topic.tags);
    return OK;
}

static enum err describe_schedule(struct delegation_row *row)
{
    struct topic_schedule schedule = {0};
    TRY(field_unpack(topic_schedule_fields, row->value, &schedule));
    text_percent_encode(&row->path, schedule.topic);
    buf_add_lit(&row->path, "/schedules/");
    text_percent_encode(&row->path, schedule.name);
    buf_add_bytes(&row->label, schedule.name);
    buf_add_lit(&row->label, " of topic ");
    buf_add_bytes(&row->label, schedule.topic);
    row->name = schedule.name;
    row->account = schedule.account;
    row->is_inactive = SCHEDULE_HAS(&schedule, revoked_at);
    return OK;
}

/* The owner of another topic depends on its schedule, but a thief may have changed it. So it stops, and stays. */
static enum err revoke_schedule(struct command_context *ctx, struct bytes key, struct bytes value)
{
    struct topic_schedule stored = {0};
    struct topic topic;
    TRY(field_unpack(topic_schedule_fields, value, &stored));
    enum err err = ctx->known >= REVOKED_SCHEDULES_SINCE ? topic_of_child(ctx->rows, key, &topic) : ERR_NOT_FOUND;
    if (err == ERR_NOT_FOUND || (err == OK && id_eq(topic.owner, stored.account))) {
        return schedule_remove(ctx->rows, key, &stored);
    }
    TRY(err);
    if (SCHEDULE_HAS(&stored, revoked_at)) {
        return ERR_NOT_FOUND;
    }
    struct topic_schedule schedule = stored;
    SCHEDULE_SET(&schedule, revoked_at, ctx->wall_ms);
    schedule_clear_failure(&schedule);
    schedule_set_next(&schedule, SCHEDULE_NEVER, 0);
    return schedule_replace(ctx, key, &stored, &schedule);
}

static const struct table_delegation schedules = {DELEGATION_SCHEDULE, "/v1/topics/", "schedule ", describe_schedule,
                                                  revoke_schedule};

const struct table schedules_tables[] = {
    {TABLE_SCHEDULE, "schedules", true, .payer = {1U << USAGE_TOPIC_EXTRAS, measure_schedule},
     .parent = {KEY_PARENT(TOPIC, 0)}, .erase = schedules_erase, .acts = &schedules},
    {TABLE_SCHEDULE_DUE, "schedules_due", false, .follows = TABLE_SCHEDULE,
     .parent = {KEY_PARENT(TOPIC, sizeof(int64_t))}},
    {TABLE_SCHEDULE_COUNT, "schedule_counts", false, .follows = TABLE_SCHEDULE, .parent = {KEY_PARENT(TOPIC, 0)}},
    {0}};
