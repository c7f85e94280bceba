/* Declares the tables of schedules. */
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
    return OK;
}

static enum err revoke_schedule(struct command_context *ctx, struct bytes key, struct bytes value)
{
    struct topic_schedule schedule = {0};
    TRY(field_unpack(topic_schedule_fields, value, &schedule));
    return schedule_remove(ctx->rows, key, &schedule);
}

static const struct table_delegation schedules = {DELEGATION_SCHEDULE, "/v1/topics/", "schedule ", describe_schedule,
                                                  revoke_schedule};

const struct table schedules_tables[] = {
    {TABLE_SCHEDULE, "schedules", true, .payer = {1U << USAGE_TOPIC_EXTRAS, measure_schedule},
     .parent = {KEY_PARENT(TOPIC, 0)}, .erase = schedules_erase, .acts = &schedules},
    {TABLE_SCHEDULE_DUE, "schedules_due", false, .follows = TABLE_SCHEDULE,
     .parent = {KEY_PARENT(TOPIC, sizeof(int64_t))}},
    {0}};
