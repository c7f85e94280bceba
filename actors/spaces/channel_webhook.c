/* Webhooks that post into a channel. The key in an address is a keyed hash of the row's seed: those who manage the
 * webhook are shown it again, and nobody who reads log or state learns it. Whoever posts is known by the digest of the
 * key, so an address stays good when the operator changes the cluster's secret. */
#include "actors/auth/delegation.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/services/leaders.h"
#include "actors/services/secrets.h"
#include "actors/spaces/delegations.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/space_storage.h"
#include "node/base/text.h"
#include "node/base/walk.h"
#include "node/base/wipe.h"

#define WEBHOOK_CHANNEL FIELD_ID(1, channel_webhook_in, id, FIELD_QUERY | FIELD_REQUIRED)
#define WEBHOOK_ID FIELD_ID(2, channel_webhook_in, webhook, FIELD_QUERY | FIELD_REQUIRED)
#define WEBHOOK_NAME(flags) FIELD_STRING(3, channel_webhook_in, name, 1, LIMIT_USERNAME_CHARS, flags)
const struct field channel_webhook_create_fields[] = {
    WEBHOOK_CHANNEL, WEBHOOK_NAME(FIELD_REQUIRED), FIELD_BLOB(4, channel_webhook_in, seed, DIGEST_BYTES),
    FIELD_BLOB(5, channel_webhook_in, digest, DIGEST_BYTES), FIELDS_NAMED("NewChannelWebhook")};
const struct field channel_webhook_patch_fields[] = {
    WEBHOOK_CHANNEL,
    WEBHOOK_ID,
    WEBHOOK_NAME(0),
    {FIELD_AT(TYPE_BOOL, 6, channel_webhook_in, take_over, 0), .since = WEBHOOK_TAKE_OVER_SINCE},
    FIELDS_NAMED("ChannelWebhookPatch")};
const struct field channel_webhook_ask_fields[] = {WEBHOOK_CHANNEL, WEBHOOK_ID, FIELDS_END};

#define WEBHOOK_SET(row, which, value) FIELD_SET(channel_webhook_fields, row, struct channel_webhook, which, value)

/* ---- rows ---- */

/* A deleted folder or community has channels for a while that are there for nobody. */
static enum err check_channel(struct rows *rows, struct id id)
{
    struct channel channel = {0};
    struct bytes value;
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel));
    struct id space = channel.space;
    TRY(id_is_none(channel.parent) ? OK : rows_get(rows, TABLE_CHANNEL, id_bytes(&channel.parent), &value));
    return rows_get(rows, TABLE_SPACE_STATE, id_bytes(&space), &value);
}

enum err channel_webhook_find(struct rows *rows, struct id id, struct channel_webhook *out)
{
    *out = (struct channel_webhook){0};
    TRY(record_load(rows, NULL, TABLE_CHANNEL_WEBHOOK, id_bytes(&id), channel_webhook_fields, out));
    return check_channel(rows, out->channel);
}

static struct digest digest_of_key(struct bytes key)
{
    return digest_of(BYTES_LIT("channel webhook"), key);
}

bool channel_webhook_has_key(const struct channel_webhook *webhook, struct bytes key)
{
    struct digest digest = digest_of_key(key);
    return bytes_eq(webhook->digest, digest_bytes(&digest));
}

enum err channel_webhooks_erase(struct rows *rows, struct id channel)
{
    struct walk walk = walk_of(rows, TABLE_CHANNEL_WEBHOOKS, id_bytes(&channel));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct id id;
        memcpy(id.b, rest.ptr, sizeof id.b);
        TRY(rows_del(rows, TABLE_CHANNEL_WEBHOOK, id_bytes(&id)));
        TRY(rows_del(rows, TABLE_CHANNEL_WEBHOOKS, walk_key(&walk)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- commands ---- */

static enum err check_manager(struct rows *rows, struct id channel, const struct caller *caller, struct id *out_space)
{
    struct channel_access access;
    TRY(channel_access(rows, channel, caller, &access));
    *out_space = access.space;
    return (access.rights & RIGHT_MANAGE_WEBHOOKS) != 0 && access.type != CHANNEL_FOLDER ? OK : ERR_FORBIDDEN;
}

static enum err store(struct command_context *ctx, struct id space, enum space_audit action,
                      struct channel_webhook *webhook, struct reply *reply)
{
    WEBHOOK_SET(webhook, updated_at, ctx->wall_ms);
    TRY(packed_row_put(ctx->rows, TABLE_CHANNEL_WEBHOOK, id_bytes(&webhook->id), channel_webhook_fields, webhook));
    reply_struct(reply, channel_webhook_fields, webhook);
    return audit_channel(ctx, space, action, webhook->channel, webhook->name);
}

enum err channel_webhook_create(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct channel_webhook_in *in = raw;
    struct channel_webhook webhook = {0};
    struct id space;
    uint64_t count;
    TRY(in->seed.len == DIGEST_BYTES && in->digest.len == DIGEST_BYTES ? OK : ERR_BAD_REQUEST);
    TRY(check_manager(ctx->rows, in->id, &ctx->caller, &space));
    TRY(walk_count(ctx->rows, TABLE_CHANNEL_WEBHOOKS, id_bytes(&in->id), &count));
    if (count >= LIMIT_CHANNEL_WEBHOOKS) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A channel can have at most %d webhooks", LIMIT_CHANNEL_WEBHOOKS);
    }
    WEBHOOK_SET(&webhook, id, context_new_id(ctx));
    WEBHOOK_SET(&webhook, channel, in->id);
    WEBHOOK_SET(&webhook, name, in->name);
    WEBHOOK_SET(&webhook, seed, in->seed);
    WEBHOOK_SET(&webhook, digest, in->digest);
    WEBHOOK_SET(&webhook, created_at, ctx->wall_ms);
    if (ctx->known >= WEBHOOK_CREATOR_SINCE) {
        WEBHOOK_SET(&webhook, creator_id, ctx->caller.account);
    }
    struct id_pair key = id_pair(in->id, webhook.id);
    TRY(rows_put(ctx->rows, TABLE_CHANNEL_WEBHOOKS, id_pair_bytes(&key), BYTES_NONE));
    reply->location = webhook.id;
    return store(ctx, space, AUDIT_WEBHOOK_CREATED, &webhook, reply);
}

/* One of this channel, which the caller may manage. */
static enum err find_managed(struct command_context *ctx, const struct channel_webhook_in *in, struct id *out_space,
                             struct channel_webhook *out)
{
    *out = (struct channel_webhook){0};
    TRY(check_manager(ctx->rows, in->id, &ctx->caller, out_space));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_CHANNEL_WEBHOOK, id_bytes(&in->webhook), channel_webhook_fields, out));
    return id_eq(out->channel, in->id) ? OK : ERR_NOT_FOUND;
}

static enum err take_over(struct command_context *ctx, struct channel_webhook *webhook)
{
    struct channel_access access;
    TRY(channel_access(ctx->rows, webhook->channel, &ctx->caller, &access));
    if (id_is_none(ctx->caller.account) || (access.rights & RIGHT_SEND) == 0) {
        return context_limit(ctx, ERR_FORBIDDEN,
                             "Only a user who may send messages in the channel can take over its webhooks");
    }
    WEBHOOK_SET(webhook, creator_id, ctx->caller.account);
    return OK;
}

enum err channel_webhook_patch(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct channel_webhook_in *in = raw;
    struct channel_webhook webhook;
    struct id space;
    TRY(find_managed(ctx, in, &space, &webhook));
    if (FIELD_HAS(channel_webhook_patch_fields, in, struct channel_webhook_in, name)) {
        WEBHOOK_SET(&webhook, name, in->name);
    }
    TRY(in->take_over ? take_over(ctx, &webhook) : OK);
    return store(ctx, space, AUDIT_WEBHOOK_CHANGED, &webhook, reply);
}

static enum err erase(struct command_context *ctx, struct id space, const struct channel_webhook *webhook)
{
    struct id_pair key = id_pair(webhook->channel, webhook->id);
    TRY(rows_del(ctx->rows, TABLE_CHANNEL_WEBHOOK, id_bytes(&webhook->id)));
    TRY(rows_del(ctx->rows, TABLE_CHANNEL_WEBHOOKS, id_pair_bytes(&key)));
    return audit_channel(ctx, space, AUDIT_WEBHOOK_DELETED, webhook->channel, webhook->name);
}

/* The community's audit log names the creator, also if a reset link or an alarm has led here. */
enum err channel_webhook_revoke(struct command_context *ctx, struct bytes key, struct bytes value)
{
    const struct caller caller = ctx->caller;
    struct channel_webhook webhook = {0};
    struct channel channel = {0};
    struct id creator;
    (void)key;
    TRY(field_unpack(channel_webhook_fields, value, &webhook));
    TRY(record_load(ctx->rows, NULL, TABLE_CHANNEL, id_bytes(&webhook.channel), channel_fields, &channel));
    TRY(channel_webhook_creator(ctx->rows, &webhook, &creator));
    ctx->caller = (struct caller){.account = creator, .role = ROLE_USER};
    enum err err = erase(ctx, channel.space, &webhook);
    ctx->caller = caller;
    return err;
}

enum err channel_webhook_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct channel_webhook_in *in = raw;
    struct channel_webhook webhook;
    struct id space;
    (void)reply;
    TRY(find_managed(ctx, in, &space, &webhook));
    return erase(ctx, space, &webhook);
}

/* With its creator, if that is known. */
static enum err load_with_creator(struct rows *rows, struct arena *arena, struct id space, struct bytes id,
                                  struct channel_webhook *out)
{
    struct id creator;
    *out = (struct channel_webhook){0};
    TRY(record_load(rows, arena, TABLE_CHANNEL_WEBHOOK, id, channel_webhook_fields, out));
    if (id_is_none(out->creator_id)) {
        TRY(audit_find_creator(rows, space, out, &creator));
        if (!id_is_none(creator)) {
            WEBHOOK_SET(out, creator_id, creator);
        }
    }
    return OK;
}

enum err channel_webhook_creator(struct rows *rows, const struct channel_webhook *webhook, struct id *out)
{
    struct id space;
    *out = webhook->creator_id;
    if (!id_is_none(*out)) {
        return OK;
    }
    TRY(space_of_channel(rows, webhook->channel, &space));
    return audit_find_creator(rows, space, webhook, out);
}

static enum err explain_account(struct procedure *p, struct id creator, enum channel_webhook_pause *out)
{
    struct account account;
    enum err err = ERR_NOT_FOUND;
    if (id_is_placed(creator, p->partitions)) {
        err = account_find(procedure_rows(p, id_partition(creator)), creator, &account);
    }
    *out = err == OK ? PAUSE_CREATOR_DISABLED : PAUSE_CREATOR_DELETED;
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err explain_member(struct rows *rows, struct id channel, struct id creator, enum channel_webhook_pause *out)
{
    struct id space;
    struct bytes name;
    TRY(space_of_channel(rows, channel, &space));
    enum err err = space_member_name(rows, space, creator, &name);
    *out = err == OK ? PAUSE_CREATOR_LACKS_PERMISSION : PAUSE_CREATOR_LEFT;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err channel_webhook_find_pause(struct procedure *p, struct id channel, struct id creator,
                                    enum channel_webhook_pause *out)
{
    struct caller caller;
    struct id space;
    *out = PAUSE_NONE;
    if (id_is_none(creator)) {
        return OK;
    }
    if (id_is_placed(creator, p->partitions) && procedure_is_down(p, id_partition(creator))) {
        *out = PAUSE_CREATOR_UNAVAILABLE;
        return OK;
    }
    enum err err = delegation_caller(p, creator, &caller);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? explain_account(p, creator, out) : err;
    }
    struct rows *rows = procedure_rows(p, id_partition(channel));
    err = check_manager(rows, channel, &caller, &space);
    return err == ERR_NOT_FOUND || err == ERR_FORBIDDEN ? explain_member(rows, channel, creator, out) : err;
}

static enum err revoke_in(struct command_context *ctx, struct id space, struct bytes channel, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_CHANNEL_WEBHOOKS, channel);
    struct bytes id, value;
    enum err err;
    while ((err = walk_next(&walk, &id, &value)) == OK) {
        struct channel_webhook webhook;
        TRY(load_with_creator(ctx->rows, ctx->arena, space, id, &webhook));
        TRY(id_eq(webhook.creator_id, account) ? erase(ctx, space, &webhook) : OK);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err channel_webhooks_revoke(struct command_context *ctx, struct id space, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct bytes channel, value;
    enum err err;
    while ((err = walk_next(&walk, &channel, &value)) == OK) {
        TRY(revoke_in(ctx, space, channel, account));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the key ---- */

/* Replaces the content of `out`. False: the cluster has no n-th secret. */
static bool make_key(struct procedure *p, unsigned n, struct bytes seed, struct buf *out)
{
    uint8_t raw[PROCEDURE_DERIVED_BYTES];
    if (!procedure_derive(p, n, seed, raw)) {
        return false;
    }
    out->len = 0;
    text_base64url_add(out, bytes_of(raw, sizeof raw));
    return true;
}

bool channel_webhook_derive_key(struct procedure *p, const void *record, struct buf *out, unsigned *out_n)
{
    const struct channel_webhook *webhook = record;
    for (*out_n = 0; make_key(p, *out_n, webhook->seed, out); (*out_n)++) {
        if (channel_webhook_has_key(webhook, buf_bytes(out))) {
            return true;
        }
    }
    return false;
}

/* It has none if the cluster has lost the secret that the key needs. */
static void add_address(struct procedure *p, struct channel_webhook *webhook)
{
    const struct sealed_secret sealed = {TABLE_CHANNEL_WEBHOOK, id_bytes(&webhook->id), webhook->sealed_key};
    char id[ID_TEXT_BYTES];
    struct buf address = {0}, key = {0};
    unsigned n;
    if (procedure_open_secret(p, &sealed, &key) || channel_webhook_derive_key(p, webhook, &key, &n)) {
        id_format(webhook->id, id);
        buf_printf(&address, "/v1/webhooks/%.*s/", ID_TEXT_BYTES, id);
        buf_add_bytes(&address, buf_bytes(&key));
        WEBHOOK_SET(webhook, address, arena_copy(p->arena, buf_bytes(&address)));
    }
    buf_free(&address);
    buf_wipe(&key);
}

/* ---- procedures ---- */

static enum err create_send(struct procedure *p)
{
    struct channel_webhook_state *st = p->state;
    struct bytes seed = bytes_of(st->seed, sizeof st->seed);
    struct address address;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    TRY(spaces_check_name(p, ((const struct channel_webhook_in *)p->in)->name));
    p->services->random(p, st->seed, sizeof st->seed);
    struct buf key = {0};
    (void)make_key(p, 0, seed, &key); /* there is always a first secret */
    st->digest = digest_of_key(buf_bytes(&key));
    buf_wipe(&key);
    st->in = *(const struct channel_webhook_in *)p->in;
    FIELD_SET(channel_webhook_create_fields, &st->in, struct channel_webhook_in, seed, seed);
    FIELD_SET(channel_webhook_create_fields, &st->in, struct channel_webhook_in, digest, digest_bytes(&st->digest));
    procedure_command(p, KIND_SPACES, SPACES_DO + CHANNEL_WEBHOOK_CREATE, address, &st->in, true);
    return OK;
}

static enum err send_patch(struct procedure *p)
{
    TRY(spaces_check_name(p, ((const struct channel_webhook_in *)p->in)->name));
    return spaces_send(p, CHANNEL_WEBHOOK_PATCH);
}

static enum err answer(struct procedure *p)
{
    struct channel_webhook webhook = {0};
    TRY(procedure_answer(p));
    TRY(field_unpack(channel_webhook_fields, arena_copy(p->arena, buf_bytes(&p->reply->body)), &webhook));
    add_address(p, &webhook);
    reply_struct(p->reply, channel_webhook_fields, &webhook);
    return OK;
}

static enum err send_delete(struct procedure *p)
{
    return spaces_send(p, CHANNEL_WEBHOOK_DELETE);
}

static enum err list_read(struct procedure *p)
{
    struct address address;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    procedure_read(p, PROCEDURE_ALL_PARTITIONS); /* the creators' accounts can be in any */
    return OK;
}

static enum err list_answer(struct procedure *p)
{
    struct id channel = ((const struct space_ask *)p->in)->id, space;
    struct rows *rows = procedure_rows(p, id_partition(channel));
    struct walk walk = walk_of(rows, TABLE_CHANNEL_WEBHOOKS, id_bytes(&channel));
    struct bytes rest, value;
    enum err err;
    TRY(check_manager(rows, channel, &p->caller, &space));
    p->reply->fields = channel_webhook_fields;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct channel_webhook webhook;
        struct buf packed = {0};
        TRY(load_with_creator(rows, NULL, space, rest, &webhook));
        if (space_member_name(rows, space, webhook.creator_id, &value) == OK) {
            WEBHOOK_SET(&webhook, creator, value);
        }
        enum channel_webhook_pause pause;
        TRY(channel_webhook_find_pause(p, channel, webhook.creator_id, &pause));
        WEBHOOK_SET(&webhook, paused, pause != PAUSE_NONE);
        if (webhook.paused) {
            WEBHOOK_SET(&webhook, paused_reason, (int)pause);
        }
        add_address(p, &webhook);
        field_pack(&packed, channel_webhook_fields, &webhook);
        reply_item(p->reply, channel_webhook_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

const struct step channel_webhook_create_steps[] = {
    {"payer", space_charge_owner, false}, {"command", create_send, false}, {"answer", answer, false}, {0}};
const struct step channel_webhook_patch_steps[] = {{"command", send_patch, false}, {"answer", answer, false}, {0}};
const struct step channel_webhook_delete_steps[] = {
    {"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};
const struct step channel_webhook_list_steps[] = {{"read", list_read, false}, {"answer", list_answer, false}, {0}};
