/* The kind's operations, and the list of the largest accounts. */
#include "actors/usage/usage.h"

#include "actors/auth/auth.h"
#include "actors/features.h"
#include "actors/shared/quota.h"
#include "actors/usage/measure.h"
#include "node/base/limits.h"
#include "node/codec/field_list.h"

enum { LIST_DEFAULT = 20 };

struct usage_list_in {
    struct fieldset set;
    int64_t limit;
    struct bytes user;
};
static const struct field list_in_fields[] = {FIELD_INT(1, usage_list_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                              FIELD_STRING(2, usage_list_in, user, 1, LIMIT_KEY_BYTES, FIELD_QUERY),
                                              FIELDS_END};

struct usage_item {
    struct fieldset set;
    struct id id;
    struct bytes username;
    int64_t bytes, topic_bytes, reminder_bytes, message_bytes, file_bytes, community_bytes;
    bool refused;
};
static const struct field item_fields[] = {FIELD_ID(1, usage_item, id, 0),
                                           FIELD_STRING(2, usage_item, username, 0, 0, 0),
                                           FIELD_INT(3, usage_item, bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                           FIELD_INT(4, usage_item, topic_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                           FIELD_INT(5, usage_item, reminder_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                           FIELD_INT(6, usage_item, message_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                           FIELD_INT(7, usage_item, file_bytes, 0, INT64_MAX, FIELD_REQUIRED),
                                           FIELD_BOOL(8, usage_item, refused, FIELD_REQUIRED),
                                           FIELD_INT(9, usage_item, community_bytes, 0, INT64_MAX, 0),
                                           FIELDS_END};

struct usage_list {
    struct fieldset set;
    struct bytes items;
    int64_t measured_at, quota_bytes;
};
static const struct field list_fields[] = {
    FIELD_OBJECTS(1, usage_list, items, item_fields, struct usage_item, 0, LIMIT_PAGE, FIELD_REQUIRED),
    FIELD_TIME(2, usage_list, measured_at, 0), FIELD_INT(3, usage_list, quota_bytes, 0, INT64_MAX, 0),
    FIELDS_NAMED("StorageUsage")};

static enum err list_measure(struct procedure *p)
{
    procedure_refresh_usage(p, (1U << USAGE_CATEGORIES) - 1);
    return OK;
}

static enum err list_read(struct procedure *p)
{
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

#define ITEM_SET(member, value) FIELD_SET(item_fields, &item, struct usage_item, member, value)

static void add_item(struct procedure *p, const struct account_usage *usage, struct buf *items)
{
    struct usage_item item = {0};
    struct account account = {0};
    if (!id_is_none(usage->account)) {
        ITEM_SET(id, usage->account);
    }
    if (id_is_placed(usage->account, p->partitions) &&
        account_find(procedure_rows(p, id_partition(usage->account)), usage->account, &account) == OK) {
        ITEM_SET(username, account.username);
    }
    ITEM_SET(bytes, usage->total);
    ITEM_SET(topic_bytes, usage->bytes[USAGE_TOPICS] + usage->bytes[USAGE_TOPIC_EXTRAS]);
    ITEM_SET(reminder_bytes, usage->bytes[USAGE_REMINDERS]);
    ITEM_SET(message_bytes, usage->bytes[USAGE_MESSAGES]);
    ITEM_SET(file_bytes, usage->bytes[USAGE_FILES]);
    ITEM_SET(community_bytes, usage->bytes[USAGE_COMMUNITIES]);
    ITEM_SET(refused, usage->is_refused);
    field_objects_add(items, item_fields, &item);
}

static enum err list_answer(struct procedure *p)
{
    const struct usage_list_in *in = p->in;
    struct usage_report report = {.limit = in->limit > 0 ? (size_t)in->limit : LIST_DEFAULT};
    struct usage_list list = {0};
    struct buf items = {0};
    struct id account;
    if (in->user.len > 0) {
        struct bytes key = name_key(NAME_USERNAME, in->user, p->arena);
        TRY(key.len > 0 ? OK : ERR_NOT_FOUND);
        TRY(name_find(procedure_rows(p, partition_of_name(key, p->partitions)), key, &account));
        report.account = &account;
    }
    report.items = arena_alloc(p->arena, report.limit * sizeof *report.items);
    procedure_report_usage(p, &report);
    for (size_t i = 0; i < report.len; i++) {
        add_item(p, &report.items[i], &items);
    }
    FIELD_SET(list_fields, &list, struct usage_list, items, buf_bytes(&items));
    if (report.measured_at != 0) {
        FIELD_SET(list_fields, &list, struct usage_list, measured_at, report.measured_at);
    }
    if (p->quotas != NULL && p->quotas->list[QUOTA_STORAGE_MIB] != INT64_MAX) {
        FIELD_SET(list_fields, &list, struct usage_list, quota_bytes, p->quotas->list[QUOTA_STORAGE_MIB]);
    }
    reply_struct(p->reply, list_fields, &list);
    buf_free(&items);
    return procedure_done(p);
}

static const struct step list_steps[] = {
    {"measure", list_measure, false}, {"read", list_read, false}, {"answer", list_answer, false}, {0}};

static const struct table tables[] = {{0}};
static const struct op ops[] = {{.tag = USAGE_LIST,
                                 .type = OP_PROCEDURE,
                                 .role = ROLE_ADMIN,
                                 .success = 200,
                                 .name = "get_storage_usage",
                                 .method = METHOD_GET,
                                 .path = "/v1/cluster/storage",
                                 .summary = "List the accounts that store the most",
                                 .in = list_in_fields,
                                 .in_size = sizeof(struct usage_list_in),
                                 .out = list_fields,
                                 .steps = list_steps,
                                 .since = USAGE_SINCE,
                                 .scope = NEEDS_SESSION},
                                {.tag = USAGE_MEASURE,
                                 .type = OP_QUERY,
                                 .flags = OP_LONG,
                                 .role = ROLE_ADMIN,
                                 .name = "measure",
                                 .method = METHOD_GET,
                                 .in = measure_in_fields,
                                 .in_size = sizeof(struct measure_in),
                                 .out = usage_slice_fields,
                                 .address = measure_address,
                                 .query = measure_query,
                                 .since = USAGE_SINCE},
                                {0}};

const struct kind usage_kind = {.id = KIND_USAGE, .name = "usage", .tables = tables, .ops = ops};
