#include "actors/auth/username.h"

#include "actors/auth/account_etag.h"
#include "actors/auth/inner.h"
#include "actors/auth/limits.h"
#include "actors/auth/notices.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/routed_event.h"
#include "node/base/walk.h"

const struct field former_name_fields[] = {FIELD_STRING(1, former_name, username, 0, 0, FIELD_REQUIRED), FIELDS_END};
const struct field new_username_fields[] = {
    FIELD_STRING(1, username_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_REQUIRED), FIELDS_NAMED("NewUsername")};
const struct field username_rename_fields[] = {FIELD_STRING(1, username_rename, username, 0, 0, 0),
                                               FIELD_INT(2, username_rename, epoch, 0, INT64_MAX, 0), FIELDS_END};
const struct field username_of_fields[] = {
    FIELD_STRING(1, username_of_in, username, 1, LIMIT_USERNAME_CHARS, FIELD_QUERY | FIELD_REQUIRED),
    {.name = "new",
     .tag = 2,
     .type = TYPE_STRING,
     .flags = FIELD_REQUIRED,
     .min = 1,
     .max = LIMIT_USERNAME_CHARS,
     .offset = offsetof(struct username_of_in, new_)},
    FIELDS_END};

enum err username_check(struct bytes key, const char *pointer, struct reply *reply)
{
    if (!username_is_good(key)) {
        return reply_invalid(
            reply, pointer, "not_a_username",
            "A username cannot contain @, /, invisible characters, or leading, trailing or repeated spaces");
    }
    return username_is_reserved(key) ? reply_invalid(reply, pointer, "reserved_username", "This username is reserved")
                                     : OK;
}

void username_generate(struct procedure *p, uint8_t out[USERNAME_GENERATED_CHARS])
{
    static const char prefix[] = "user-", hex[] = "0123456789abcdef";
    uint8_t chance[(USERNAME_GENERATED_CHARS - (sizeof prefix - 1)) / 2], *digits = out + sizeof prefix - 1;
    memcpy(out, prefix, sizeof prefix - 1);
    p->services->random(p, chance, sizeof chance);
    for (size_t i = 0; i < sizeof chance; i++) {
        digits[2 * i] = (uint8_t)hex[chance[i] >> 4];
        digits[2 * i + 1] = (uint8_t)hex[chance[i] & 15];
    }
}

/* ---- rows ---- */

static struct bytes row_key(struct arena *arena, struct id account, struct bytes name)
{
    struct buf key = {0};
    buf_add(&key, account.b, sizeof account.b);
    buf_add_bytes(&key, name);
    struct bytes out = arena_copy(arena, buf_bytes(&key));
    buf_free(&key);
    return out;
}

static enum err put(struct command_context *ctx, struct id account, struct bytes username)
{
    struct former_name row = {0};
    struct buf packed = {0};
    struct bytes name = name_key(NAME_USERNAME, username, ctx->arena);
    FIELD_SET(former_name_fields, &row, struct former_name, username, username);
    field_pack(&packed, former_name_fields, &row);
    enum err err = rows_put(ctx->rows, TABLE_FORMER_NAME, row_key(ctx->arena, account, name), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err username_find(struct rows *rows, const struct account *account, struct bytes key, struct arena *arena)
{
    struct bytes value;
    if (bytes_eq(name_key(NAME_USERNAME, account->username, arena), key)) {
        return OK;
    }
    return rows_get(rows, TABLE_FORMER_NAME, row_key(arena, account->id, key), &value);
}

enum err username_erase(struct command_context *ctx, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_FORMER_NAME, id_bytes(&account));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(rows_del(ctx->rows, TABLE_FORMER_NAME, row_key(ctx->arena, account, rest)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- reducers of the account ---- */

static enum err find(struct command_context *ctx, struct account *out)
{
    struct id id;
    TRY(ctx->key.len == sizeof id.b ? OK : ERR_BAD_REQUEST);
    memcpy(id.b, ctx->key.ptr, sizeof id.b);
    *out = (struct account){0};
    return account_find(ctx->rows, id, out);
}

/* The name is noted before it is taken. So it is given back with the account, wherever a change may have ended. */
enum err username_want(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct username_in *in = raw;
    struct account account;
    struct bytes rest, value, name = name_key(NAME_USERNAME, in->username, ctx->arena);
    unsigned names = 0;
    (void)reply;
    TRY(find(ctx, &account));
    struct walk walk = walk_of(ctx->rows, TABLE_FORMER_NAME, id_bytes(&account.id));
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        if (bytes_eq(rest, name)) {
            return OK;
        }
        names++;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (names >= LIMIT_FORMER_NAMES) {
        return context_limit(ctx, ERR_LIMIT_REACHED,
                             "An account can have at most %d former usernames: you can only change back to one of them",
                             LIMIT_FORMER_NAMES);
    }
    return put(ctx, account.id, in->username);
}

/* The row of the new name goes, and the old one gets one. Other kinds hear of it. */
enum err username_replace(struct command_context *ctx, const struct username_in *in, struct reply *reply)
{
    struct account account;
    struct buf packed = {0};
    TRY(find(ctx, &account));
    struct id id = account.id;
    struct bytes old = arena_copy(ctx->arena, account.username);
    TRY(put(ctx, id, old));
    enum err err = rows_del(ctx->rows, TABLE_FORMER_NAME,
                            row_key(ctx->arena, id, name_key(NAME_USERNAME, in->username, ctx->arena)));
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(find(ctx, &account));
    FIELD_SET(account_fields, &account, struct account, username, in->username);
    FIELD_SET(account_fields, &account, struct account, updated_at, ctx->wall_ms);
    field_pack(&packed, account_fields, &account);
    err = rows_put(ctx->rows, TABLE_ACCOUNT, id_bytes(&id), buf_bytes(&packed));
    buf_add_bytes(&reply->body, buf_bytes(&packed));
    buf_free(&packed);
    for (size_t i = 0; kinds[i] != NULL && err == OK; i++) {
        err = kinds[i]->renamed == NULL ? OK : kinds[i]->renamed(ctx, id, in->username);
    }
    return err;
}

enum err username_set(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct username_in *in = raw;
    struct account account;
    TRY(find(ctx, &account));
    bool is_same = bytes_eq(account.username, in->username);
    TRY(username_replace(ctx, in, reply));
    TRY(is_same ? OK : account_notify_by_id(ctx, account.id, MAIL_USERNAME_CHANGED));
    return route_account_event(ctx, ROUTED_ACCOUNT_CHANGED, account.id);
}

enum err username_rename_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct username_rename *in = raw;
    const struct username_in name = {.username = in->username};
    struct bytes key = name_key(NAME_USERNAME, in->username, ctx->arena);
    struct account account;
    TRY(find(ctx, &account));
    TRY(claim_check_epoch(ctx, account.id, in->epoch));
    enum err err = username_find(ctx->rows, &account, key, ctx->arena);
    TRY(err == ERR_NOT_FOUND ? username_want(ctx, &name, reply) : err);
    TRY(username_set(ctx, &name, reply));
    return claim_announce(ctx, account.id, key);
}

/* ---- PUT /v1/users/me/username ---- */

static void audit_change(struct procedure *p, const struct username_state *st)
{
    char account[ID_TEXT_BYTES];
    id_format(st->shared.account, account);
    procedure_audit_command(p, "username_changed", st->ask.username, bytes_of(account, sizeof account));
}

/* Of the account st->shared.account. */
static enum err begin(struct procedure *p, struct bytes username, const char *pointer)
{
    struct username_state *st = p->state;
    st->shared.key = name_key(NAME_USERNAME, username, p->arena);
    FIELD_SET(new_username_fields, &st->ask, struct username_in, username, username);
    return username_check(st->shared.key, pointer, p->reply);
}

static void put_decide(struct procedure *p, struct claim *claim)
{
    const struct username_state *st = container_of(claim, struct username_state, claim);
    struct username_rename *in = arena_zalloc(p->arena, sizeof *in);
    FIELD_SET(username_rename_fields, in, struct username_rename, username, st->ask.username);
    FIELD_SET(username_rename_fields, in, struct username_rename, epoch, claim->epoch);
    audit_change(p, st);
    procedure_command(p, KIND_AUTH, AUTH_RENAME, address_of_account(&claim->account), in, true);
}

static enum err put_claim(struct procedure *p)
{
    struct username_state *st = p->state;
    st->claim = (struct claim){.account = st->shared.account, .key = st->shared.key, .decide = put_decide};
    return claim_run(p, &st->claim);
}

static enum err put_renamed(struct procedure *p)
{
    const struct username_state *st = p->state;
    account_reply(p->reply, account_fields, buf_bytes(&p->answer.body), &st->shared.account);
    return OK;
}

static const struct step put_steps[] = {{"claim", put_claim, false}, {"answer", put_renamed, false}, {0}};

static enum err put_begin(struct procedure *p)
{
    struct username_state *st = p->state;
    st->shared.account = p->caller.account;
    procedure_chain(p, put_steps);
    return begin(p, ((const struct username_in *)p->in)->username, "/username");
}

const struct step put_username_steps[] = {{"begin", put_begin, false}, {0}};

/* ---- PUT /v1/users/{username}/username ---- */

static enum err of_name(struct procedure *p)
{
    return change_find_name(p, ((const struct username_of_in *)p->in)->username);
}

static enum err of_begin(struct procedure *p)
{
    procedure_chain(p, put_steps);
    return begin(p, ((const struct username_of_in *)p->in)->new_, "/new");
}

const struct step username_of_steps[] = {
    {"name", of_name, false}, {"account", change_find_account, false}, {"begin", of_begin, false}, {0}};
