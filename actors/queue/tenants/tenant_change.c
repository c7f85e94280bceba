/* Changes one tenant's settings, and applies them to its turn. */
#include "actors/queue/tenants/tenant_change.h"

#include "actors/queue/tenants/tenant.h"

const struct field tenant_change_fields[] = {FIELD_STRING(1, tenant_change, group, 1, LIMIT_TOPIC_BYTES, 0),
                                             FIELD_OBJECT(2, tenant_change, settings, tenant_settings_fields, 0),
                                             FIELD_BOOL(3, tenant_change, resets, 0), FIELDS_END};

/* max_backlog overrides a setting of the topic and refuses publishes, so a consumer may not change it. */
static enum err authorize_backlog(struct queue *queue, const struct tenant_settings *before,
                                  const struct tenant_settings *after)
{
    if (TENANT_SETTING_OR(before, max_backlog, -1) == TENANT_SETTING_OR(after, max_backlog, -1) ||
        topic_allows(&queue->topic, &queue->ctx->caller, USE_MANAGE)) {
        return OK;
    }
    return context_limit(queue->ctx, ERR_FORBIDDEN,
                         "Only the topic's owner or an administrator can change a tenant's max_backlog");
}

enum err tenant_change_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct tenant_change *in = raw;
    const uint64_t hash = queue_message_key_hash(in->settings.tenant);
    struct tenant_settings before;
    struct queue queue;
    struct queue_group *group;
    TRY(queue_open(&queue, ctx, ctx->key));
    TRY(topic_allows(&queue.topic, &ctx->caller, USE_CONSUME) ? OK : ERR_FORBIDDEN);
    TRY(hash != 0 && topic_name_is_good(in->group) ? queue_group_named(&queue, in->group, &group) : ERR_NOT_FOUND);
    TRY(tenant_settings_find(&queue, group, hash, &before));
    struct tenant_settings after = before;
    if (in->resets) {
        tenant_settings_clear_limits(&after);
    }
    tenant_settings_merge(&after, &in->settings);
    TRY(authorize_backlog(&queue, &before, &after));
    TRY(tenant_settings_store(&queue, group, &after));
    enum err err = tenant_refresh(&queue, group, hash);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    reply_struct(reply, tenant_settings_fields, &after);
    return queue_save(&queue);
}
