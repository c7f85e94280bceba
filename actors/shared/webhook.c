#include "actors/shared/webhook.h"

#include "actors/features.h"
#include "node/base/backoff.h"
#include "node/base/text.h"

const struct field webhook_fields[] = {
    FIELD_STRING(1, webhook, url, 0, 0, FIELD_REQUIRED),
    FIELD_INT(2, webhook, retry_ms, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_TIME(3, webhook, created_at, FIELD_REQUIRED),
    FIELD_TIME(4, webhook, updated_at, FIELD_REQUIRED),
    FIELD_TIME(5, webhook, disabled_at, 0),
    FIELD_STRING(6, webhook, failure, 0, 0, 0),
    FIELD_TIME(7, webhook, failed_at, 0),
    FIELD_BLOB(8, webhook, sealed, 1024),
    FIELD_STRING(9, webhook, secret, 0, 0, 0),
    FIELD_INT(10, webhook, cursor, 0, INT64_MAX, FIELD_HIDDEN),
    {FIELD_AT(TYPE_BYTES, 11, webhook, previous, FIELD_HIDDEN), .max = 1024, .since = OVERLAP_SINCE},
    {FIELD_AT(TYPE_INT, 12, webhook, previous_until, FIELD_HIDDEN), .max = INT64_MAX, .since = OVERLAP_SINCE},
    {FIELD_AT(TYPE_ID, 13, webhook, put_by, FIELD_HIDDEN), .since = PUT_BY_SINCE},
    {FIELD_AT(TYPE_BOOL, 14, webhook, retry_after_per_tenant, 0), .since = JOB_PROGRESS_SINCE},
    {FIELD_AT(TYPE_INT, 15, webhook, backoff_until, FIELD_HIDDEN), .max = INT64_MAX, .since = JOB_PROGRESS_SINCE},
    WEBHOOK_CONCURRENCY_FIELD(16, webhook),
    FIELDS_NAMED("Webhook")};

const struct field webhook_ask_fields[] = {
    FIELD_INT(1, webhook_ask, verb, WEBHOOK_PUT, WEBHOOK_SENT, 0),
    FIELD_INT(2, webhook_ask, tid, 0, INT64_MAX, 0),
    FIELD_STRING(3, webhook_ask, group, 1, 200, 0),
    FIELD_STRING(4, webhook_ask, url, 1, LIMIT_WEBHOOK_URL_BYTES, 0),
    FIELD_BLOB(5, webhook_ask, sealed, 1024),
    FIELD_STRING(6, webhook_ask, failure, 0, 200, 0),
    FIELD_INT(7, webhook_ask, retry_ms, 0, LIMIT_WEBHOOK_RETRY_MS, 0),
    FIELD_BOOL(8, webhook_ask, changes_secret, 0),
    FIELD_INT(9, webhook_ask, cursor, 0, INT64_MAX, 0),
    {FIELD_AT(TYPE_BYTES, 10, webhook_ask, previous, FIELD_HIDDEN), .max = 1024, .since = OVERLAP_SINCE},
    {FIELD_AT(TYPE_INT, 11, webhook_ask, overlap_ms, 0), .max = LIMIT_WEBHOOK_OVERLAP_MS, .since = OVERLAP_SINCE},
    {FIELD_AT(TYPE_BOOL, 12, webhook_ask, retry_after_per_tenant, 0), .since = JOB_PROGRESS_SINCE},
    {FIELD_AT(TYPE_INT, 13, webhook_ask, backoff_until, 0), .max = INT64_MAX, .since = JOB_PROGRESS_SINCE},
    {FIELD_AT(TYPE_INT, 14, webhook_ask, updated_at, 0), .max = INT64_MAX, .since = JOB_PROGRESS_SINCE},
    WEBHOOK_CONCURRENCY_FIELD(15, webhook_ask),
    FIELDS_END};

/* ---- rows ---- */

#define SET(member, value) FIELD_SET(webhook_fields, webhook, struct webhook, member, value)
#define GIVEN(member) FIELD_HAS(webhook_ask_fields, in, struct webhook_ask, member)
#define CLEAR(member) FIELD_CLEAR(webhook_fields, webhook, struct webhook, member)

enum err webhook_find(struct rows *rows, uint8_t table, struct bytes key, struct webhook *out)
{
    struct bytes packed;
    *out = (struct webhook){0};
    TRY(rows_get(rows, table, key, &packed));
    return field_unpack(webhook_fields, packed, out);
}

static void forget_previous(struct webhook *webhook)
{
    CLEAR(previous);
    CLEAR(previous_until);
}

/* On request the replaced secret signs for a while longer, so the receiver can change over without losing a request.
 * Not by default: receivers written for 0.1.0 expect one signature. A PUT that is repeated replaces nothing. Another
 * URL gets no signature with a secret that it may never have had. */
static void keep_previous(const struct command_context *ctx, const struct webhook_ask *in, struct webhook *webhook)
{
    bool replaces = in->changes_secret && !bytes_eq(in->sealed, webhook->sealed);
    if (!bytes_eq(in->url, webhook->url) || (replaces && in->overlap_ms == 0)) {
        forget_previous(webhook);
    } else if (replaces) {
        SET(previous, webhook->sealed);
        SET(previous_until, ctx->now_ms + in->overlap_ms);
    }
}

static void reseal(const struct webhook_ask *in, struct webhook *webhook)
{
    SET(sealed, in->sealed);
    if (in->previous.len > 0) {
        SET(previous, in->previous);
    }
}

static void clear_failure(struct webhook *webhook)
{
    CLEAR(failure);
    CLEAR(failed_at);
}

static void note(const struct command_context *ctx, const struct webhook_ask *in, struct webhook *webhook)
{
    if (GIVEN(updated_at) && in->updated_at != webhook->updated_at) {
        return;
    }
    if (GIVEN(backoff_until)) {
        SET(backoff_until, in->backoff_until);
        if (in->failure.len == 0) {
            return;
        }
    }
    if (in->verb == WEBHOOK_NOTE && in->failure.len == 0 && ctx->known >= WEBHOOK_AWAITS_GROUP_SINCE) {
        clear_failure(webhook);
        return;
    }
    SET(failure, in->failure);
    SET(failed_at, ctx->wall_ms);
    if (in->verb == WEBHOOK_DISABLE) {
        SET(disabled_at, ctx->wall_ms);
    }
}

static void put(const struct command_context *ctx, const struct webhook_ask *in, bool fresh, struct webhook *webhook)
{
    keep_previous(ctx, in, webhook);
    SET(url, in->url);
    if (fresh || in->changes_secret) {
        SET(sealed, in->sealed);
    }
    if (fresh || in->retry_ms > 0) {
        SET(retry_ms, in->retry_ms > 0 ? in->retry_ms : LIMIT_WEBHOOK_RETRY_DEFAULT_MS);
    }
    if (fresh) {
        SET(created_at, ctx->wall_ms);
        SET(cursor, in->cursor);
    }
    if (ctx->known >= PUT_BY_SINCE) {
        SET(put_by, ctx->caller.account);
    }
    if (GIVEN(retry_after_per_tenant)) {
        SET(retry_after_per_tenant, in->retry_after_per_tenant);
    }
    if (GIVEN(concurrency)) {
        SET(concurrency, in->concurrency);
    }
    SET(updated_at, ctx->wall_ms);
    CLEAR(backoff_until);
    CLEAR(disabled_at);
    clear_failure(webhook);
    if (in->failure.len > 0 && ctx->known >= WEBHOOK_AWAITS_GROUP_SINCE) {
        note(ctx, in, webhook);
    }
}

enum err webhook_change(struct command_context *ctx, uint8_t table, struct bytes key, const struct webhook_ask *in,
                        struct reply *reply)
{
    struct webhook found, *webhook = &found;
    struct buf packed = {0};
    enum err err = webhook_find(ctx->rows, table, key, webhook);
    bool fresh = err == ERR_NOT_FOUND;
    TRY(fresh && in->verb == WEBHOOK_PUT ? OK : err);
    switch ((enum webhook_verb)in->verb) {
    case WEBHOOK_DELETE: return rows_del(ctx->rows, table, key);
    case WEBHOOK_PUT: put(ctx, in, fresh, webhook); break;
    case WEBHOOK_RESEAL: reseal(in, webhook); break;
    case WEBHOOK_SENT: SET(cursor, in->cursor > webhook->cursor ? in->cursor : webhook->cursor); break;
    case WEBHOOK_NOTE:
    case WEBHOOK_DISABLE: note(ctx, in, webhook); break;
    }
    if (webhook->previous_until <= ctx->now_ms) {
        forget_previous(webhook);
    }
    field_pack(&packed, webhook_fields, webhook);
    reply->status = fresh ? 201 : 200;
    reply_record(reply, webhook_fields, buf_bytes(&packed), table, key);
    err = rows_put(ctx->rows, table, key, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* ---- what clients send ---- */

enum { SECRET_TEXT = 6 /* "whsec_" */, SECRET_LEAST = 24, SECRET_MOST = 64, SECRET_NEW = 32 };

/* Not more is looked at here: libcurl says what else is wrong with a URL, and that is the webhook's failure. */
static bool is_url(struct bytes url)
{
    struct bytes rest = url, scheme = bytes_cut(&rest, ':');
    bool known = bytes_is_nocase(scheme, "https") || bytes_is_nocase(scheme, "http");
    for (size_t i = 0; i < url.len; i++) {
        known = known && url.ptr[i] > ' ' && url.ptr[i] < 0x7f;
    }
    return known && rest.len > 2 && bytes_start_with(rest, BYTES_LIT("//")) && rest.ptr[2] != '/';
}

/* The secret's bytes, from the client's text or new ones. */
static enum err take_secret(struct procedure *p, struct bytes *text, uint8_t out[SECRET_MOST], size_t *out_len)
{
    if (text->len > 0) {
        bool good =
            bytes_start_with(*text, BYTES_LIT("whsec_")) &&
            text_base64_decode(bytes_of(text->ptr + SECRET_TEXT, text->len - SECRET_TEXT), out, SECRET_MOST, out_len) &&
            *out_len >= SECRET_LEAST;
        return good ? OK
                    : reply_invalid(p->reply, "/secret", "not_a_secret",
                                    "Use whsec_ followed by the base64 of 24 to 64 random bytes");
    }
    struct buf fresh = {0};
    *out_len = SECRET_NEW;
    p->services->random(p, out, SECRET_NEW);
    buf_add_lit(&fresh, "whsec_");
    text_base64_add(&fresh, bytes_of(out, SECRET_NEW));
    *text = arena_copy(p->arena, buf_bytes(&fresh));
    buf_free(&fresh);
    return OK;
}

#define ASK(member, value) FIELD_SET(webhook_ask_fields, out, struct webhook_ask, member, value)

/* Deterministic, so that keep_previous sees whether a PUT has the same secret as the row. */
static struct sealed_secret in_row(const struct sealed_secret *place, struct bytes value)
{
    return (struct sealed_secret){.table = place->table, .key = place->key, .value = value, .deterministic = true};
}

enum err webhook_ask_put(struct procedure *p, struct bytes url, struct bytes secret, int64_t retry_ms,
                         int64_t overlap_ms, const struct sealed_secret *place, struct webhook_ask *out,
                         struct bytes *out_secret)
{
    uint8_t raw[SECRET_MOST];
    size_t len;
    struct buf sealed = {0};
    if (!is_url(url)) {
        return reply_invalid(p->reply, "/url", "not_a_url", "Use a URL that starts with https:// or http://");
    }
    *out_secret = secret;
    TRY(take_secret(p, out_secret, raw, &len));
    struct sealed_secret row = in_row(place, BYTES_NONE);
    procedure_seal(p, &row, bytes_of(raw, len), &sealed);
    ASK(verb, WEBHOOK_PUT);
    ASK(sealed, arena_copy(p->arena, buf_bytes(&sealed)));
    ASK(url, url);
    ASK(changes_secret, secret.len > 0);
    ASK(retry_ms, retry_ms);
    if (overlap_ms > 0) {
        ASK(overlap_ms, overlap_ms);
    }
    buf_free(&sealed);
    return OK;
}

enum err webhook_answer_put(struct procedure *p, const struct webhook_ask *ask, struct bytes secret)
{
    struct webhook shown = {0};
    TRY(field_unpack(webhook_fields, buf_bytes(&p->answer.body), &shown));
    if (p->answer.status == 201 || ask->changes_secret) {
        FIELD_SET(webhook_fields, &shown, struct webhook, secret, secret);
    }
    reply_struct(p->reply, webhook_fields, &shown);
    p->reply->status = p->answer.status;
    p->reply->tag = p->answer.tag;
    return procedure_done(p);
}

/* ---- sending ---- */

struct id webhook_account(const struct webhook *webhook, struct id owner)
{
    return FIELD_HAS(webhook_fields, webhook, struct webhook, put_by) ? webhook->put_by : owner;
}

struct bytes webhook_previous_secret(const struct procedure *p, const struct webhook *webhook)
{
    return p->now_ms < webhook->previous_until ? webhook->previous : BYTES_NONE;
}

bool webhook_has_taken(const struct webhook_post *post)
{
    return post->status >= 200 && post->status < 300;
}

int64_t webhook_asked_ms(const struct webhook_post *post)
{
    int64_t s = webhook_has_taken(post) || post->retry_after_s < 0 ? 0 : post->retry_after_s;
    return s < LIMIT_WEBHOOK_PAUSE_MS / 1000 ? s * 1000 : LIMIT_WEBHOOK_PAUSE_MS;
}

const char *webhook_failure(struct procedure *p, const struct webhook_post *post)
{
    struct buf text = {0};
    if (post->status == 0) {
        return post->why;
    }
    buf_printf(&text, "the server responded with status %u", post->status);
    buf_add_char(&text, 0);
    const char *out = (const char *)arena_copy(p->arena, buf_bytes(&text)).ptr;
    buf_free(&text);
    return out;
}

int64_t webhook_retry_ms(struct procedure *p, const struct webhook *webhook, unsigned attempt,
                         const struct webhook_post *post)
{
    int64_t ms = backoff_delay_ms(webhook->retry_ms, (int64_t)attempt - 1, LIMIT_WEBHOOK_PAUSE_MS);
    int64_t asked = webhook_asked_ms(post);
    uint64_t chance;
    p->services->random(p, &chance, sizeof chance);
    ms += (int64_t)(chance % (uint64_t)(ms / 4 + 1));
    return ms > asked ? ms : asked;
}

bool webhook_may_run(const struct procedure *p, const struct errand_in *errand, const struct webhook *webhook)
{
    struct errand_memory *memory = errand->memory;
    if (memory->version != webhook->updated_at) {
        *memory = (struct errand_memory){.version = webhook->updated_at};
    }
    bool may = webhook->disabled_at == 0 && memory->until_ms <= p->now_ms;
    *errand->again_ms = may ? 0 : WEBHOOK_LOOK_MS;
    return may;
}
