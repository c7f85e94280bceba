#include "actors/reminders/feed.h"

#include "actors/auth/auth.h"
#include "actors/auth/credentials.h"
#include "actors/auth/delegation.h"
#include "actors/reminders/feed_choice.h"
#include "node/base/text.h"
#include "node/base/walk.h"

const struct field feed_fields[] = {FIELD_BLOB(1, feed, secret, DIGEST_BYTES),
                                    FIELD_TIME(2, feed, created_at, FIELD_REQUIRED), FIELDS_NAMED("Feed")};
const struct field feed_made_fields[] = {FIELD_STRING(1, feed_made, token, 0, 0, FIELD_SECRET | FIELD_REQUIRED),
                                         FIELD_STRING(2, feed_made, url, 0, 0, FIELD_SECRET | FIELD_REQUIRED),
                                         FIELDS_NAMED("FeedAddress")};
/* Any length, and not required: what is no token is not found. */
const struct field feed_query_fields[] = {FIELD_STRING(1, feed_query_in, token, 0, 0, FIELD_QUERY | FIELD_SECRET),
                                          FIELDS_END};
const struct field feed_none_fields[] = {FIELDS_END};

struct feed_token {
    struct id account;
    uint8_t secret[32];
};

/* Of the procedure that makes one. */
struct feed_state {
    struct feed_token token;
    struct feed in;
    struct digest digest;
};
_Static_assert(sizeof(struct feed_state) <= FEED_STATE_BYTES, "room for the procedure's state");

static struct digest digest_of_token(const struct feed_token *token)
{
    return digest_of(BYTES_LIT("feed"), bytes_of(token->secret, sizeof token->secret));
}

static bool parse_token(struct bytes text, struct feed_token *out)
{
    size_t len;
    _Static_assert(sizeof *out == 48, "a token has no padding");
    return text_base64url_decode(text, (uint8_t *)out, sizeof *out, &len) && len == sizeof *out;
}

/* ---- making and ending it ---- */

static enum err make_command(struct procedure *p)
{
    struct feed_state *st = p->state;
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_UNAUTHORIZED;
    }
    st->token.account = p->caller.account;
    p->services->random(p, st->token.secret, sizeof st->token.secret);
    st->digest = digest_of_token(&st->token);
    FIELD_SET(feed_fields, &st->in, struct feed, secret, digest_bytes(&st->digest));
    procedure_command(p, KIND_REMINDERS, FEED_DO_PUT, address_of_account(&p->caller.account), &st->in, true);
    return OK;
}

static enum err make_answer(struct procedure *p)
{
    struct feed_state *st = p->state;
    struct feed_made out = {0};
    struct buf url = {0};
    buf_add_lit(&url, "/v1/reminders.ics?token=");
    size_t before = url.len;
    text_base64url_add(&url, bytes_of(&st->token, sizeof st->token));
    FIELD_SET(feed_made_fields, &out, struct feed_made, token, bytes_of(url.ptr + before, url.len - before));
    FIELD_SET(feed_made_fields, &out, struct feed_made, url, buf_bytes(&url));
    reply_struct(p->reply, feed_made_fields, &out);
    buf_free(&url);
    return OK;
}

const struct step feed_make_steps[] = {{"command", make_command, false}, {"answer", make_answer, false}, {0}};

static enum err drop_command(struct procedure *p)
{
    static const struct feed_none none;
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_UNAUTHORIZED;
    }
    procedure_command(p, KIND_REMINDERS, FEED_DO_DROP, address_of_account(&p->caller.account), &none, true);
    return OK;
}

static enum err drop_answer(struct procedure *p)
{
    (void)p; /* 204 */
    return OK;
}

const struct step feed_drop_steps[] = {{"command", drop_command, false}, {"answer", drop_answer, false}, {0}};

enum err feed_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    (void)in;
    return context_tag(ctx, TABLE_FEED, id_bytes(&ctx->caller.account), out);
}

enum err feed_put_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct feed *in = raw;
    struct account account = {0};
    struct feed feed = {0};
    struct buf packed = {0};
    (void)reply;
    enum err err = account_find(ctx->rows, ctx->caller.account, &account);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err;
    }
    if (in->secret.len != DIGEST_BYTES) {
        return ERR_BAD_REQUEST;
    }
    FIELD_SET(feed_fields, &feed, struct feed, secret, in->secret);
    FIELD_SET(feed_fields, &feed, struct feed, created_at, ctx->wall_ms);
    field_pack(&packed, feed_fields, &feed);
    err = rows_put(ctx->rows, TABLE_FEED, id_bytes(&ctx->caller.account), buf_bytes(&packed));
    buf_free(&packed);
    return err == OK ? credential_announce(ctx, ctx->caller.account, CREDENTIAL_CALENDAR_FEED) : err;
}

enum err feed_drop_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    (void)in;
    (void)reply;
    return rows_del(ctx->rows, TABLE_FEED, id_bytes(&ctx->caller.account));
}

enum err feed_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    if (*out_erased >= limit) {
        return OK;
    }
    enum err err = rows_del(ctx->rows, TABLE_FEED, id_bytes(&account));
    *out_erased += err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err feed_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_FEED, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct feed feed = {0};
        TRY(field_unpack(feed_fields, value, &feed));
        if (key.len != sizeof(struct id) || feed.secret.len != DIGEST_BYTES) {
            return ERR_CORRUPT;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- reading it ---- */

enum err feed_get_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct id account = ctx->caller.account;
    struct bytes value;
    (void)in;
    TRY(rows_get(ctx->rows(ctx, id_partition(account)), TABLE_FEED, id_bytes(&account), &value));
    reply_record(reply, feed_fields, value, TABLE_FEED, id_bytes(&account));
    return OK;
}

enum err feed_token_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                            struct address *out)
{
    const struct feed_query_in *in = raw;
    struct feed_token token;
    (void)caller;
    if (!parse_token(in->token, &token) || !id_is_placed(token.account, partitions)) {
        return ERR_NOT_FOUND;
    }
    *out = (struct address){id_partition(token.account), arena_copy(arena, id_bytes(&token.account))};
    return OK;
}

/* No feed, a deleted account and a wrong secret are told apart neither by the answer nor by its time: there is always a
 * digest to compare, and it is compared whole. */
static enum err check_token(struct rows *rows, const struct feed_token *token)
{
    static const uint8_t nothing[DIGEST_BYTES];
    struct feed feed = {0};
    struct account account = {0};
    struct bytes value = BYTES_NONE, kept = bytes_of(nothing, sizeof nothing);
    struct digest given = digest_of_token(token);
    enum err err = rows_get(rows, TABLE_FEED, id_bytes(&token->account), &value);
    if (err == OK) {
        err = field_unpack(feed_fields, value, &feed);
        kept = feed.secret.len == sizeof nothing ? feed.secret : kept;
    }
    enum err found = account_find_enabled(rows, token->account, &account);
    bool same = digest_same(digest_bytes(&given), kept);
    err = err == OK ? found : err;
    return err == OK && !same ? ERR_NOT_FOUND : err;
}

enum err feed_ics_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct feed_query_in *in = raw;
    struct feed_token token;
    if (!parse_token(in->token, &token)) {
        return ERR_NOT_FOUND;
    }
    struct rows *rows = ctx->rows(ctx, id_partition(token.account));
    TRY(check_token(rows, &token));
    enum err err = feed_choice_write(rows, token.account, ctx->wall_ms, &reply->body);
    reply->tag = tag_of(id_bytes(&token.account), buf_bytes(&reply->body)); /* the text itself decides */
    reply->type = "text/calendar; charset=utf-8";
    return err;
}
