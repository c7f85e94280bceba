/* Declares the tables of the queue. topic_usage.c declares the row types of TABLE_QUEUE and TABLE_QUEUE_GROUP. */
#include "actors/queue/control/control.h"
#include "actors/queue/queue.h"
#include "actors/queue/rows/topic.h"
#include "actors/queue/rows/topic_usage.h"
#include "actors/queue/webhooks/webhook.h"
#include "node/base/text.h"

static enum err describe_webhook(struct delegation_row *row)
{
    struct webhook webhook = {0};
    struct topic topic;
    TRY(topic_of_child(row->rows, row->key, &topic));
    TRY(field_unpack(webhook_fields, row->value, &webhook));
    struct bytes group = bytes_of(row->key.ptr + sizeof(uint64_t), row->key.len - sizeof(uint64_t));
    text_percent_encode(&row->path, topic.name);
    buf_add_lit(&row->path, "/groups/");
    text_percent_encode(&row->path, group);
    buf_add_lit(&row->path, "/webhook");
    buf_add_bytes(&row->label, group);
    buf_add_lit(&row->label, " of topic ");
    buf_add_bytes(&row->label, topic.name);
    row->account = webhook_account(&webhook, topic.owner);
    return OK;
}

static enum err erase_shares(struct rows *rows, uint64_t tid)
{
    return group_shares_erase(rows, tid, BYTES_NONE);
}

static const struct table_delegation webhooks = {DELEGATION_TOPIC_WEBHOOK, "/v1/topics/", "webhook of group ",
                                                 describe_webhook};

const struct table queue_tables[] = {
    {TABLE_TOPIC, "topics", true, .payer = {1U << USAGE_TOPICS | 1U << USAGE_TOPIC_EXTRAS, topic_measure}},
    {TABLE_TOPIC_USER, "topic_users", false, .follows = TABLE_TOPIC, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .contents = "topics"},
    {TABLE_TOPIC_COUNT, "topic_counts", false, .bound = "one for each account", .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_QUEUE, "queue_rows", false, .paid_through = TABLE_TOPIC, .parent = {KEY_PARENT(TOPIC, 0)},
     .range_bytes = sizeof(uint64_t) + 1},
    {TABLE_QUEUE_MESSAGE, "messages", true, .paid_through = TABLE_TOPIC, .parent = {KEY_PARENT(TOPIC, 0)}},
    {TABLE_QUEUE_GROUP, "group_rows", false, .paid_through = TABLE_TOPIC, .parent = {KEY_PARENT(TOPIC, 0)},
     .range_bytes = sizeof(uint64_t) + sizeof(uint32_t) + 1},
    {TABLE_QUEUE_TIME, "queue_times", false, .bound = "a few for each topic, group, message and delivery",
     .parent = {KEY_PARENT(TOPIC, sizeof(int64_t) + 1)}},
    {TABLE_QUEUE_DATE, "queue_dates", false, .follows = TABLE_QUEUE,
     .parent = {KEY_PARENT(TOPIC, sizeof(int64_t) + 1)}},
    {TABLE_QUEUE_WEBHOOK, "webhooks", true, .bound = "LIMIT_QUEUE_GROUPS of a topic", .parent = {KEY_PARENT(TOPIC, 0)},
     .erase = webhooks_erase, .acts = &webhooks},
    {TABLE_QUEUE_SHARES, "group_shares", false, .bound = "LIMIT_QUEUE_GROUPS of a topic",
     .parent = {KEY_PARENT(TOPIC, 0)}, .erase = erase_shares},
    {0}};
