/* Subscribing, listing and unsubscribing. A session has at most one subscription. */
#include "actors/auth/session.h"
#include "actors/push/endpoint.h"
#include "actors/push/inner.h"
#include "actors/push/limits.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { KEY_TEXT_CHARS = 100 };

static const struct field keys_fields[] = {
    FIELD_STRING(1, push_browser_keys, p256dh, 1, KEY_TEXT_CHARS, FIELD_REQUIRED),
    FIELD_STRING(2, push_browser_keys, auth, 1, KEY_TEXT_CHARS, FIELD_REQUIRED | FIELD_SECRET), FIELDS_END};
const struct field push_subscribe_fields[] = {
    FIELD_STRING(1, push_subscribe_in, endpoint, 1, LIMIT_PUSH_ENDPOINT_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES),
    FIELD_OBJECT(2, push_subscribe_in, keys, keys_fields, FIELD_REQUIRED),
    /* Browsers send it, under this name. It is ignored: the push service reports the end with 404 or 410. */
    {.name = "expirationTime",
     .tag = 3,
     .type = TYPE_INT,
     .flags = FIELD_NULLABLE,
     .offset = offsetof(struct push_subscribe_in, expiration_time),
     .max = INT64_MAX},
    FIELDS_NAMED("NewPushSubscription")};
const struct field push_id_fields[] = {FIELD_ID(1, push_id_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELDS_END};

#define SET(subscription, member, value) \
    FIELD_SET(push_subscription_fields, subscription, struct push_subscription, member, value)

/* ---- subscribing ---- */

/* Returns nothing unless the text is base64url of that many bytes. Some clients pad it. */
static struct bytes decode_key(struct bytes text, size_t size, struct arena *arena)
{
    uint8_t *key = arena_alloc(arena, size);
    size_t len;
    while (text.len > 0 && text.ptr[text.len - 1] == '=') {
        text.len--;
    }
    return text_base64url_decode(text, key, size, &len) && len == size ? bytes_of(key, size) : BYTES_NONE;
}

static enum err subscribe_check(struct procedure *p)
{
    const struct push_subscribe_in *in = p->in;
    struct push_subscription *wanted = p->state;
    TRY(id_is_none(p->caller.account) ? ERR_UNAUTHORIZED : OK);
    SET(wanted, session, p->caller.session);
    SET(wanted, endpoint, in->endpoint);
    SET(wanted, p256dh, decode_key(in->keys.p256dh, PUSH_PUBLIC_KEY_BYTES, p->arena));
    SET(wanted, auth, decode_key(in->keys.auth, PUSH_AUTH_BYTES, p->arena));
    if (push_endpoint_origin(in->endpoint, p->arena).len == 0) {
        return reply_invalid(p->reply, "/endpoint", "not_a_url",
                             "Use the subscription's endpoint: a URL that starts with https:// and has no username");
    }
    if (!procedure_is_push_key(p, wanted->p256dh)) {
        return reply_invalid(p->reply, "/keys/p256dh", "not_a_key",
                             "Use the base64url of an uncompressed P-256 public key (65 bytes)");
    }
    if (wanted->auth.len == 0) {
        return reply_invalid(p->reply, "/keys/auth", "not_a_key", "Use the base64url of 16 bytes");
    }
    procedure_command(p, KIND_PUSH, PUSH_DO_SUBSCRIBE, address_of_account(&p->caller.account), wanted, true);
    return OK;
}

/* Ends the account's other subscriptions of this session or endpoint. If the same one exists, it is the reply. */
static enum err replace(struct command_context *ctx, const struct push_subscription *wanted, struct reply *reply)
{
    struct walk walk = walk_of(ctx->rows, TABLE_PUSH_SUBSCRIPTION, id_bytes(&ctx->caller.account));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct push_subscription old = {0};
        TRY(field_unpack(push_subscription_fields, value, &old));
        bool same_session = id_eq(old.session, wanted->session);
        bool same_endpoint = bytes_eq(old.endpoint, wanted->endpoint);
        if (same_session && same_endpoint && bytes_eq(old.p256dh, wanted->p256dh) && bytes_eq(old.auth, wanted->auth)) {
            reply->status = 200;
            reply_struct(reply, push_subscription_fields, &old);
        } else if (same_session || same_endpoint) {
            TRY(push_unsubscribe(ctx->rows, walk_key(&walk)));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err push_subscribe_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct push_subscription fresh = *(const struct push_subscription *)in;
    enum err err = session_find_live(ctx->rows, ctx->caller.account, fresh.session, ctx->now_ms);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    TRY(replace(ctx, &fresh, reply));
    if (reply->body.len > 0) {
        return OK;
    }
    SET(&fresh, id, context_new_id(ctx));
    SET(&fresh, created_at, ctx->wall_ms);
    struct id_pair key = id_pair(ctx->caller.account, fresh.id);
    reply->location = fresh.id;
    reply_struct(reply, push_subscription_fields, &fresh);
    return rows_put(ctx->rows, TABLE_PUSH_SUBSCRIPTION, id_pair_bytes(&key), buf_bytes(&reply->body));
}

const struct step push_subscribe_steps[] = {
    {"check", subscribe_check, false}, {"answer", procedure_answer, false}, {0}};

/* ---- reading ---- */

/* A session whose refresh token was reused leaves its row, and so its subscription, for a while. */
static enum err check_session(struct query_context *ctx, struct rows *rows, struct bytes packed)
{
    struct push_subscription subscription = {0};
    TRY(field_unpack(push_subscription_fields, packed, &subscription));
    return session_find_unrevoked(rows, ctx->caller.account, subscription.session);
}

enum err push_list_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct rows *rows = ctx->rows(ctx, id_partition(ctx->caller.account));
    struct walk walk = walk_of(rows, TABLE_PUSH_SUBSCRIPTION, id_bytes(&ctx->caller.account));
    struct bytes rest, packed;
    enum err err;
    (void)in;
    reply->fields = push_subscription_fields;
    while ((err = walk_next(&walk, &rest, &packed)) == OK) {
        err = check_session(ctx, rows, packed);
        if (err == OK) {
            reply_item(reply, push_subscription_fields, packed);
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err push_get_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct rows *rows = ctx->rows(ctx, id_partition(ctx->caller.account));
    struct id_pair key = id_pair(ctx->caller.account, ((const struct push_id_in *)in)->id);
    struct bytes packed;
    TRY(rows_get(rows, TABLE_PUSH_SUBSCRIPTION, id_pair_bytes(&key), &packed));
    TRY(check_session(ctx, rows, packed));
    reply->fields = push_subscription_fields;
    buf_add_bytes(&reply->body, packed);
    return OK;
}

/* ---- unsubscribing ---- */

static enum err unsubscribe(struct procedure *p)
{
    TRY(id_is_none(p->caller.account) ? ERR_UNAUTHORIZED : OK);
    procedure_command(p, KIND_PUSH, PUSH_DO_UNSUBSCRIBE, address_of_account(&p->caller.account), p->in, true);
    return OK;
}

const struct step push_unsubscribe_steps[] = {{"unsubscribe", unsubscribe, false}, {0}};

enum err push_unsubscribe_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct id_pair key = id_pair(ctx->caller.account, ((const struct push_id_in *)in)->id);
    (void)reply;
    return push_unsubscribe(ctx->rows, id_pair_bytes(&key));
}

enum err push_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    struct walk walk = walk_of(ctx->rows, TABLE_PUSH_SUBSCRIPTION, id_bytes(&account));
    struct bytes rest, value;
    enum err err = OK;
    while (*out_erased < limit && (err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(push_unsubscribe(ctx->rows, walk_key(&walk)));
        ++*out_erased;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
