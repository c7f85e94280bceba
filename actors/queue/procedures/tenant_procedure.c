/* Sends a tenant's settings to its partition, and lists those of a group. */
#include "actors/queue/procedures/tenant_procedure.h"

#include "actors/queue/inspection/tenant_list.h"
#include "node/base/text.h"

#define NAME_QUERY (FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES)
const struct field delete_tenant_settings_fields[] = {
    FIELD_STRING(1, tenant_settings, topic, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
    FIELD_STRING(2, tenant_settings, group, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
    FIELD_STRING(3, tenant_settings, tenant, 1, LIMIT_TENANT_BYTES, NAME_QUERY), FIELDS_END};

static const struct tenant_settings *with_date(struct procedure *p, struct tenant_settings *settings)
{
    if (TENANT_SETTING_HAS(settings, paused_until)) {
        settings->paused_until = procedure_date(p, settings->paused_until);
    }
    return settings;
}

/* ---- changing ---- */

#define CHANGE_SET(member, value) FIELD_SET(tenant_change_fields, change, struct tenant_change, member, value)

static enum err send_change(struct procedure *p, struct bytes tenant, struct tenant_settings settings, bool resets)
{
    const struct client *client = p->state;
    struct tenant_change *change = arena_zalloc(p->arena, sizeof *change);
    const unsigned shard = topic_shard_of_tenant(&client->handle.topic, tenant);
    TRY(topic_require(p, &client->handle, shard));
    TENANT_SETTING_SET(&settings, tenant, tenant);
    CHANGE_SET(group, ((const struct queue_group_in *)p->in)->group);
    CHANGE_SET(settings, settings);
    CHANGE_SET(resets, resets);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_TENANT, client_address(p, shard), change, false);
    return OK;
}

static enum err send_put(struct procedure *p)
{
    const struct tenant_settings *in = p->in;
    struct tenant_settings given = {0};
    tenant_settings_merge(&given, in);
    return send_change(p, given.tenant, given, in->replace);
}

static enum err respond(struct procedure *p)
{
    struct tenant_settings settings = {0};
    TRY(field_unpack(tenant_settings_fields, buf_bytes(&p->answer.body), &settings));
    reply_struct(p->reply, tenant_settings_fields, with_date(p, &settings));
    return procedure_done(p);
}

static enum err send_delete(struct procedure *p)
{
    struct tenant_settings settings = {0};
    TENANT_SETTING_SET(&settings, paused, false);
    return send_change(p, ((const struct tenant_settings *)p->in)->tenant, settings, true);
}

const struct step put_tenant_settings_steps[] = {
    {"find", client_find_to_consume, false}, {"send", send_put, false}, {"respond", respond, false}, {0}};
const struct step delete_tenant_settings_steps[] = {
    {"find", client_find_to_consume, false}, {"send", send_delete, false}, {0}};
static const struct step end_steps[] = {{"end", procedure_done, false}, {0}};

enum err tenant_pause(struct procedure *p, struct bytes tenant, int64_t duration_ms)
{
    struct tenant_settings settings = {0};
    if (duration_ms > 0) {
        TENANT_SETTING_SET(&settings, paused_until, p->now_ms + duration_ms);
    } else {
        TENANT_SETTING_SET(&settings, paused, true);
    }
    procedure_chain(p, end_steps);
    return send_change(p, tenant, settings, false);
}

enum err tenant_resume(struct procedure *p, struct bytes tenant)
{
    struct tenant_settings settings = {0};
    TENANT_SETTING_SET(&settings, paused, false);
    procedure_chain(p, end_steps);
    return send_change(p, tenant, settings, false);
}

/* ---- listing ---- */

/* A cursor is the hash of the next tenant, which also tells its shard. */
static enum err list_begin(struct procedure *p)
{
    const struct tenants_in *in = p->in;
    struct client *client = p->state;
    TRY(inspect_found(p));
    if (in->cursor.len > 0 && !text_parse_u64(in->cursor, &client->at)) {
        return ERR_INVALID_CURSOR;
    }
    if (in->tenant.len > 0) {
        client->at = queue_message_key_hash(in->tenant);
    }
    client->shard = (unsigned)(client->at % client->handle.shards);
    p->reply->fields = tenant_settings_fields;
    return topic_name_is_good(in->group) ? OK : ERR_NOT_FOUND;
}

static enum err add_item(struct procedure *p, struct bytes row)
{
    struct client *client = p->state;
    struct tenant_settings settings = {0};
    struct buf packed = {0};
    TRY(field_unpack(tenant_settings_fields, row, &settings));
    if (tenant_settings_prune(&settings, p->now_ms)) {
        client->count++;
        field_pack(&packed, tenant_settings_fields, with_date(p, &settings));
        reply_item(p->reply, tenant_settings_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    return OK;
}

static enum err add_items(struct procedure *p, uint64_t tid)
{
    const struct tenants_in *in = p->in;
    struct client *client = p->state;
    struct walk walk = tenant_settings_walk(inspect_shard_rows(p), tid, in->group);
    struct queue_key from = {.len = 0};
    struct bytes hash, row;
    enum err err;
    key_u64_add(&from, client->at);
    walk_begin(&walk, key_of(&from));
    while ((err = walk_next(&walk, &hash, &row)) == OK && (in->tenant.len == 0 || bytes_eq(hash, key_of(&from)))) {
        if ((size_t)client->count == inspect_limit_of(in->limit) || client->tries++ == LIMIT_SCAN_ROWS) {
            buf_add_u64(&p->reply->cursor, key_read_u64(hash.ptr));
            break;
        }
        TRY(add_item(p, row));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err list_shard(struct procedure *p)
{
    const struct tenants_in *in = p->in;
    struct client *client = p->state;
    struct topic_state state;
    uint64_t tid;
    uint32_t gid;
    inspect_hint_stats(p, PROBE_GROUP, in->group);
    TRY(inspect_open_shard(p, &tid, &state));
    enum err err = queue_group_find_gid(inspect_shard_rows(p), tid, in->group, &gid);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    client->fresh |= err == OK;
    TRY(state.tenant_settings > 0 ? add_items(p, tid) : OK);
    client->at = 0;
    if (p->reply->cursor.len == 0 && in->tenant.len == 0 && inspect_next_shard(p)) {
        return OK;
    }
    return client->fresh ? procedure_done(p) : ERR_NOT_FOUND;
}

const struct step list_tenant_settings_steps[] = {{"find", client_find_fresh, false},
                                                  {"begin", list_begin, false},
                                                  {"read", inspect_read, false},
                                                  {"list", list_shard, false},
                                                  {0}};
