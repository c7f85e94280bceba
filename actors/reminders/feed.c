#include "actors/reminders/feed.h"

#include "actors/auth/auth.h"
#include "actors/auth/credentials.h"
#include "actors/auth/delegation.h"
#include "actors/features.h"
#include "actors/reminders/feed_choice.h"
#include "actors/reminders/list_ops.h"
#include "node/base/text.h"
#include "node/base/walk.h"

#define LIST_FIELD                                                     \
    {                                                                  \
        FIELD_AT(TYPE_ID, 3, feed, list, 0), .since = LIST_FEEDS_SINCE \
    }
const struct field feed_fields[] = {FIELD_BLOB(1, feed, secret, DIGEST_BYTES),
                                    FIELD_TIME(2, feed, created_at, FIELD_REQUIRED), LIST_FIELD, FIELDS_NAMED("Feed")};
const struct field feed_made_fields[] = {FIELD_STRING(1, feed_made, token, 0, 0, FIELD_SECRET | FIELD_REQUIRED),
                                         FIELD_STRING(2, feed_made, url, 0, 0, FIELD_SECRET | FIELD_REQUIRED),
                                         FIELDS_NAMED("FeedAddress")};
/* Any length, and not required: what is no token is not found. */
const struct field feed_query_fields[] = {FIELD_STRING(1, feed_query_in, token, 0, 0, FIELD_QUERY | FIELD_SECRET),
                                          FIELDS_END};
const struct field feed_drop_fields[] = {LIST_FIELD, FIELDS_END};

struct feed_token {
    struct id account;
    uint8_t secret[32];
    struct id list; /* none is left out of the text */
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

static struct bytes token_bytes(const struct feed_token *token)
{
    _Static_assert(sizeof *token == 64, "a token has no padding");
    return bytes_of(token, id_is_none(token->list) ? offsetof(struct feed_token, list) : sizeof *token);
}

static bool parse_token(struct bytes text, struct feed_token *out)
{
    size_t len;
    *out = (struct feed_token){0};
    return text_base64url_decode(text, (uint8_t *)out, sizeof *out, &len) && len == token_bytes(out).len;
}

static struct bytes feed_key(struct arena *arena, struct id account, struct id list)
{
    struct id_pair pair = id_pair(account, list);
    return arena_copy(arena, id_is_none(list) ? id_bytes(&account) : id_pair_bytes(&pair));
}

/* Errors: ERR_NOT_FOUND, also for a user who is only invited. */
static enum err load_joined_list(struct rows *rows, struct id list, struct id account, struct reminder_list *out)
{
    enum err err = list_load_as(rows, NULL, list, account, LIST_MEMBER, out);
    return err == ERR_FORBIDDEN ? ERR_NOT_FOUND : err;
}

/* Takes the list from a request's path. The nil id must not stand for the account's own feed. */
static enum err requested_list(const struct list_change *in, unsigned partitions, struct id *out)
{
    *out = in->id;
    return id_is_placed(in->id, partitions) ? OK : ERR_NOT_FOUND;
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
    text_base64url_add(&url, token_bytes(&st->token));
    FIELD_SET(feed_made_fields, &out, struct feed_made, token, bytes_of(url.ptr + before, url.len - before));
    FIELD_SET(feed_made_fields, &out, struct feed_made, url, buf_bytes(&url));
    reply_struct(p->reply, feed_made_fields, &out);
    buf_free(&url);
    return OK;
}

const struct step feed_make_steps[] = {{"command", make_command, false}, {"answer", make_answer, false}, {0}};

static enum err read_list(struct procedure *p)
{
    struct feed_state *st = p->state;
    TRY(requested_list(p->in, p->partitions, &st->token.list));
    procedure_read(p, id_partition(st->token.list));
    return OK;
}

static enum err make_list_command(struct procedure *p)
{
    struct feed_state *st = p->state;
    struct reminder_list list;
    TRY(load_joined_list(procedure_rows(p, id_partition(st->token.list)), st->token.list, p->caller.account, &list));
    FIELD_SET(feed_fields, &st->in, struct feed, list, list.id);
    return make_command(p);
}

const struct step list_feed_make_steps[] = {
    {"list", read_list, false}, {"command", make_list_command, false}, {"answer", make_answer, false}, {0}};

static enum err drop_command(struct procedure *p)
{
    struct feed_state *st = p->state;
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_UNAUTHORIZED;
    }
    procedure_command(p, KIND_REMINDERS, FEED_DO_DROP, address_of_account(&p->caller.account), &st->in, true);
    return OK;
}

static enum err drop_answer(struct procedure *p)
{
    (void)p; /* 204 */
    return OK;
}

const struct step feed_drop_steps[] = {{"command", drop_command, false}, {"answer", drop_answer, false}, {0}};

/* It needs no membership, so that a former member can revoke their address. */
static enum err drop_list_command(struct procedure *p)
{
    struct feed_state *st = p->state;
    struct id list;
    TRY(requested_list(p->in, p->partitions, &list));
    FIELD_SET(feed_drop_fields, &st->in, struct feed, list, list);
    return drop_command(p);
}

const struct step list_feed_drop_steps[] = {{"command", drop_list_command, false}, {"answer", drop_answer, false}, {0}};

static struct bytes command_key(const struct command_context *ctx, const struct feed *in)
{
    return feed_key(ctx->arena, ctx->caller.account, in->list);
}

enum err feed_tag(const struct command_context *ctx, const void *in, uint64_t *out)
{
    return context_tag(ctx, TABLE_FEED, command_key(ctx, in), out);
}

static enum err check_list_feed_limit(struct command_context *ctx, struct id list)
{
    struct walk walk = walk_of(ctx->rows, TABLE_FEED, id_bytes(&ctx->caller.account));
    struct bytes rest, value;
    unsigned others = 0;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        others += rest.len > 0 && !bytes_eq(rest, id_bytes(&list));
    }
    if (others >= LIMIT_LIST_FEEDS) {
        return context_limit(
            ctx, ERR_LIMIT_REACHED,
            "An account may have at most %d feeds of lists: revoke one first. Your export names them all",
            LIMIT_LIST_FEEDS);
    }
    return err == ERR_NOT_FOUND ? OK : err;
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
    if (!id_is_none(in->list)) {
        TRY(check_list_feed_limit(ctx, in->list));
        FIELD_SET(feed_fields, &feed, struct feed, list, in->list);
    }
    field_pack(&packed, feed_fields, &feed);
    err = rows_put(ctx->rows, TABLE_FEED, command_key(ctx, in), buf_bytes(&packed));
    buf_free(&packed);
    return err == OK ? credential_announce(ctx, ctx->caller.account, CREDENTIAL_CALENDAR_FEED) : err;
}

enum err feed_drop_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    (void)reply;
    return rows_del(ctx->rows, TABLE_FEED, command_key(ctx, in));
}

enum err feed_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    struct walk walk = walk_of(ctx->rows, TABLE_FEED, id_bytes(&account));
    struct bytes rest, value;
    enum err err = OK;
    for (; *out_erased < limit && (err = walk_next(&walk, &rest, &value)) == OK; ++*out_erased) {
        TRY(rows_del(ctx->rows, TABLE_FEED, walk_key(&walk)));
    }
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
        if (key.len != (id_is_none(feed.list) ? 1 : 2) * sizeof(struct id) || feed.secret.len != DIGEST_BYTES) {
            return ERR_CORRUPT;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- reading it ---- */

static enum err show_feed(struct query_context *ctx, struct id list, struct reply *reply)
{
    struct bytes key = feed_key(ctx->arena, ctx->caller.account, list), value;
    TRY(rows_get(ctx->rows(ctx, id_partition(ctx->caller.account)), TABLE_FEED, key, &value));
    reply_record(reply, feed_fields, value, TABLE_FEED, key);
    return OK;
}

enum err feed_get_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    (void)in;
    return show_feed(ctx, (struct id){{0}}, reply);
}

enum err list_feed_get_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct id list;
    TRY(requested_list(in, ctx->partitions, &list));
    return show_feed(ctx, list, reply);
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
    if (!id_is_none(token.list)) { /* a query reads one partition or all, and this one needs two */
        *out = (struct address){.partition = PROCEDURE_ALL_PARTITIONS};
        return id_is_placed(token.list, partitions) ? OK : ERR_NOT_FOUND;
    }
    *out = (struct address){id_partition(token.account), arena_copy(arena, id_bytes(&token.account))};
    return OK;
}

/* No feed, a deleted account and a wrong secret are told apart neither by the answer nor by its time: there is always a
 * digest to compare, and it is compared whole. */
static enum err check_token(struct rows *rows, struct arena *arena, const struct feed_token *token)
{
    static const uint8_t nothing[DIGEST_BYTES];
    struct feed feed = {0};
    struct account account = {0};
    struct bytes value = BYTES_NONE, kept = bytes_of(nothing, sizeof nothing);
    struct digest given = digest_of_token(token);
    enum err err = rows_get(rows, TABLE_FEED, feed_key(arena, token->account, token->list), &value);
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
    struct feed_source source = {ORDER_OWN, token.account, BYTES_NONE};
    TRY(check_token(rows, ctx->arena, &token));
    if (!id_is_none(token.list)) {
        struct reminder_list list;
        rows = ctx->rows(ctx, id_partition(token.list));
        TRY(load_joined_list(rows, token.list, token.account, &list));
        source = (struct feed_source){ORDER_LIST, list.id, arena_copy(ctx->arena, list.name)};
    }
    enum err err = feed_choice_write(rows, &source, ctx->wall_ms, &reply->body);
    reply->tag = tag_of(id_bytes(&token.account), buf_bytes(&reply->body)); /* the text itself decides */
    reply->type = "text/calendar; charset=utf-8";
    return err;
}
