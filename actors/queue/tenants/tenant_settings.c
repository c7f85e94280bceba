/* Stores the settings of single tenants. */
#include "actors/queue/tenants/tenant_settings.h"

#include "actors/queue/rows/row.h"
#include "actors/shared/packed_row.h"

/* The hashes of the group's name and of the tenant. */
static const struct row_type settings_rows = {TABLE_QUEUE, ROW_TENANT_SETTINGS, .widths = {8, 8}};

#define NAME_QUERY (FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES)
#define SETTINGS(tenant_flags)                                                                            \
    FIELD_STRING(1, tenant_settings, tenant, 1, LIMIT_TENANT_BYTES, tenant_flags),                        \
        FIELD_BOOL(2, tenant_settings, paused, 0),                                                        \
        FIELD_INT(3, tenant_settings, max_in_flight, 0, LIMIT_GROUP_LIMIT, 0),                            \
        FIELD_INT(4, tenant_settings, rate_limit, 0, LIMIT_GROUP_LIMIT, 0),                               \
        FIELD_INT(5, tenant_settings, rate_window_ms, LIMIT_RATE_WINDOW_MIN_MS, LIMIT_RATE_WINDOW_MS, 0), \
        FIELD_INT(6, tenant_settings, max_backlog, 0, LIMIT_TOPIC_MESSAGES, 0)
const struct field tenant_settings_fields[] = {SETTINGS(FIELD_REQUIRED | FIELD_IN_BYTES),
                                               FIELD_TIME(7, tenant_settings, paused_until, 0),
                                               FIELDS_NAMED("TenantSettings")};
const struct field put_tenant_settings_fields[] = {
    SETTINGS(NAME_QUERY), FIELD_STRING(8, tenant_settings, topic, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
    FIELD_STRING(9, tenant_settings, group, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
    FIELD_BOOL(10, tenant_settings, replace, FIELD_QUERY), FIELDS_END};

enum err tenant_settings_find(struct queue *queue, const struct queue_group *group, uint64_t tenant,
                              struct tenant_settings *out)
{
    struct bytes value;
    *out = (struct tenant_settings){0};
    if (queue->state.tenant_settings == 0) {
        return OK;
    }
    enum err err = row_get_bytes(TOPIC_ROW(queue, &settings_rows, queue_message_key_hash(group->name), tenant), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return field_unpack(tenant_settings_fields, value, out);
}

struct walk tenant_settings_walk(struct rows *rows, uint64_t tid, struct bytes group)
{
    return queue_rows(rows, TABLE_QUEUE, row_key(ROW_AT(rows, tid, 0, &settings_rows, queue_message_key_hash(group))));
}

#define TAKE(member)                                              \
    do {                                                          \
        if (TENANT_SETTING_HAS(change, member)) {                 \
            TENANT_SETTING_SET(settings, member, change->member); \
        }                                                         \
    } while (0)

void tenant_settings_merge(struct tenant_settings *settings, const struct tenant_settings *change)
{
    TAKE(tenant);
    TAKE(paused);
    TAKE(max_in_flight);
    TAKE(rate_limit);
    TAKE(rate_window_ms);
    TAKE(max_backlog);
    if (change->paused_until != 0 || (TENANT_SETTING_HAS(change, paused) && !change->paused)) {
        TENANT_SETTING_SET(settings, paused_until, change->paused_until);
    }
}

void tenant_settings_clear_limits(struct tenant_settings *settings)
{
    FIELD_CLEAR(tenant_settings_fields, settings, struct tenant_settings, max_in_flight);
    FIELD_CLEAR(tenant_settings_fields, settings, struct tenant_settings, rate_limit);
    FIELD_CLEAR(tenant_settings_fields, settings, struct tenant_settings, rate_window_ms);
    FIELD_CLEAR(tenant_settings_fields, settings, struct tenant_settings, max_backlog);
}

bool tenant_settings_prune(struct tenant_settings *settings, int64_t now_ms)
{
    struct tenant_settings empty = {0};
    TENANT_SETTING_SET(&empty, tenant, settings->tenant);
    if (!settings->paused) {
        FIELD_CLEAR(tenant_settings_fields, settings, struct tenant_settings, paused);
    }
    if (settings->paused_until <= now_ms) {
        FIELD_CLEAR(tenant_settings_fields, settings, struct tenant_settings, paused_until);
    }
    return settings->set.has != empty.set.has;
}

static enum err erase_row(struct queue *queue, struct bytes key)
{
    TRY(rows_del(queue->rows, TABLE_QUEUE, key));
    if (--queue->state.tenant_settings == 0) {
        queue->state.has_tenant_bounds = 0;
    }
    queue->changed = true;
    return OK;
}

/* A timed pause leaves its row behind, until the space is needed. */
static enum err erase_ended_pauses(struct queue *queue)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, row_key(TOPIC_ROW(queue, &settings_rows)));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct tenant_settings settings = {0};
        TRY(field_unpack(tenant_settings_fields, value, &settings));
        TRY(tenant_settings_prune(&settings, queue->ctx->now_ms) ? OK : erase_row(queue, walk_key(&walk)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err count_new_row(struct queue *queue)
{
    TRY(queue->state.tenant_settings >= LIMIT_TENANT_SETTINGS ? erase_ended_pauses(queue) : OK);
    if (queue->state.tenant_settings >= LIMIT_TENANT_SETTINGS) {
        return context_limit(queue->ctx, ERR_LIMIT_REACHED,
                             "A topic's groups can have settings for at most %d tenants per partition: delete some",
                             LIMIT_TENANT_SETTINGS);
    }
    queue->state.tenant_settings++;
    queue->changed = true;
    return OK;
}

enum err tenant_settings_store(struct queue *queue, const struct queue_group *group, struct tenant_settings *settings)
{
    const struct queue_key key = row_key(TOPIC_ROW(queue, &settings_rows, queue_message_key_hash(group->name),
                                                   queue_message_key_hash(settings->tenant)));
    struct bytes value;
    const enum err found = rows_get(queue->rows, TABLE_QUEUE, key_of(&key), &value);
    TRY(found == ERR_NOT_FOUND ? OK : found);
    if (!tenant_settings_prune(settings, queue->ctx->now_ms)) {
        return found == OK ? erase_row(queue, key_of(&key)) : OK;
    }
    TRY(found == OK ? OK : count_new_row(queue));
    if (settings->max_backlog > 0) {
        queue->state.has_tenant_bounds = 1;
        queue->changed = true;
    }
    return packed_row_put(queue->rows, TABLE_QUEUE, key_of(&key), tenant_settings_fields, settings);
}

enum err tenant_settings_recount(struct queue *queue)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, row_key(TOPIC_ROW(queue, &settings_rows)));
    struct bytes rest, value;
    enum err err;
    queue->state.tenant_settings = queue->state.has_tenant_bounds = 0;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct tenant_settings settings = {0};
        TRY(field_unpack(tenant_settings_fields, value, &settings));
        queue->state.tenant_settings++;
        queue->state.has_tenant_bounds |= settings.max_backlog > 0;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err tenant_settings_erase_group(struct queue *queue, const struct queue_group *group)
{
    struct walk walk = tenant_settings_walk(queue->rows, queue->tid, group->name);
    struct bytes rest, value;
    enum err err = OK;
    while (queue->state.tenant_settings > 0 && (err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(erase_row(queue, walk_key(&walk)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
