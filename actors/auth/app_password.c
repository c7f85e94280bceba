#include "actors/auth/app_password.h"

#include "actors/auth/access.h"
#include "actors/auth/credentials.h"
#include "actors/auth/inner.h"
#include "actors/auth/limits.h"
#include "actors/shared/audit_lines.h"
#include "node/base/limits.h"
#include "node/base/walk.h"

enum { GROUPS = 6 }; /* 120 bits */

const struct field app_password_fields[] = {
    FIELD_ID(1, app_password, id, FIELD_REQUIRED), FIELD_STRING(2, app_password, name, 0, 0, FIELD_REQUIRED),
    FIELD_TIME(3, app_password, created_at, FIELD_REQUIRED), FIELD_BLOB(4, app_password, digest, DIGEST_BYTES),
    FIELDS_NAMED("AppPassword")};
const struct field new_app_password_fields[] = {
    FIELD_ID(1, app_password, id, FIELD_REQUIRED), FIELD_STRING(2, app_password, name, 0, 0, FIELD_REQUIRED),
    FIELD_TIME(3, app_password, created_at, FIELD_REQUIRED),
    FIELD_STRING(5, app_password, password, 0, 0, FIELD_REQUIRED | FIELD_SECRET), FIELDS_NAMED("NewAppPassword")};
const struct field app_password_in_fields[] = {
    FIELD_STRING(1, app_password_in, name, 1, LIMIT_NAME_CHARS, FIELD_REQUIRED),
    FIELD_STRING(2, app_password_in, password, 0, LIMIT_PASSWORD_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES | FIELD_SECRET),
    FIELDS_END};
const struct field app_password_put_fields[] = {FIELD_STRING(1, app_password_put, name, 0, 0, 0),
                                                FIELD_BLOB(2, app_password_put, digest, DIGEST_BYTES),
                                                FIELD_STRING(3, app_password_put, password, 0, 0, 0), FIELDS_END};

/* ---- the rows ---- */

static struct digest digest_for(struct id account, struct bytes text, struct arena *arena)
{
    return digest_of(id_bytes(&account), typed_secret_plain(text, arena));
}

enum err app_password_matches(struct rows *rows, struct id account, struct bytes text, struct arena *arena, bool *out)
{
    struct digest digest = digest_for(account, text, arena);
    struct walk walk = walk_of(rows, TABLE_APP_PASSWORD, id_bytes(&account));
    struct bytes key, value;
    enum err err;
    *out = false;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct app_password row = {0};
        TRY(field_unpack(app_password_fields, value, &row));
        *out = *out || digest_same(row.digest, digest_bytes(&digest));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err app_passwords_erase(struct rows *rows, struct id account)
{
    return walk_erase(rows, TABLE_APP_PASSWORD, id_bytes(&account));
}

enum err app_password_put(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct app_password_put *in = raw;
    struct account account = {0};
    struct app_password row = {0};
    struct buf packed = {0};
    struct id me;
    uint64_t count;
    if (ctx->key.len != sizeof me) {
        return ERR_BAD_REQUEST;
    }
    memcpy(me.b, ctx->key.ptr, sizeof me.b);
    TRY(account_find(ctx->rows, me, &account));
    TRY(bytes_eq(account.password, in->password) ? OK : ERR_CONFLICT);
    TRY(credential_check_creator(ctx));
    TRY(walk_count(ctx->rows, TABLE_APP_PASSWORD, ctx->key, &count));
    if (count >= LIMIT_APP_PASSWORDS) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "An account can have at most %d app passwords: delete one first",
                             LIMIT_APP_PASSWORDS);
    }
    FIELD_SET(app_password_fields, &row, struct app_password, id, context_new_id(ctx));
    FIELD_SET(app_password_fields, &row, struct app_password, name, in->name);
    FIELD_SET(app_password_fields, &row, struct app_password, created_at, ctx->wall_ms);
    FIELD_SET(app_password_fields, &row, struct app_password, digest, in->digest);
    struct id_pair key = id_pair(me, row.id);
    field_pack(&packed, app_password_fields, &row);
    enum err err = rows_put(ctx->rows, TABLE_APP_PASSWORD, id_pair_bytes(&key), buf_bytes(&packed));
    buf_free(&packed);
    reply_struct(reply, app_password_fields, &row);
    return err == OK ? credential_announce(ctx, me, CREDENTIAL_APP_PASSWORD) : err;
}

enum err app_password_drop(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct session_id_in *in = raw;
    struct id me;
    (void)reply;
    if (ctx->key.len != sizeof me) {
        return ERR_BAD_REQUEST;
    }
    memcpy(me.b, ctx->key.ptr, sizeof me.b);
    struct id_pair key = id_pair(me, in->id);
    TRY(rows_del(ctx->rows, TABLE_APP_PASSWORD, id_pair_bytes(&key)));
    return access_revoke_tokens(ctx, me, ctx->caller.session);
}

enum err app_passwords_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct id me = ctx->caller.account;
    struct walk walk = walk_of(ctx->rows(ctx, id_partition(me)), TABLE_APP_PASSWORD, id_bytes(&me));
    struct bytes key, value;
    enum err err;
    (void)in;
    reply->fields = app_password_fields;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        reply_item(reply, app_password_fields, value);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- making one: whoever has only found an open session does not get in for good ---- */

static enum err read_me(struct procedure *p)
{
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

static enum err make_verify(struct procedure *p)
{
    struct account account;
    return change_verify(p, ((const struct app_password_in *)p->in)->password, &account);
}

static enum err make_put(struct procedure *p)
{
    const struct app_password_in *in = p->in;
    struct app_password_state *st = p->state;
    TRY(st->shared.job.matches ? OK : ERR_INVALID_CREDENTIALS);
    st->text = typed_secret_draw(p, GROUPS);
    struct digest digest = digest_for(p->caller.account, st->text, p->arena);
    FIELD_SET(app_password_put_fields, &st->put, struct app_password_put, name, in->name);
    FIELD_SET(app_password_put_fields, &st->put, struct app_password_put, digest,
              arena_copy(p->arena, digest_bytes(&digest)));
    FIELD_SET(app_password_put_fields, &st->put, struct app_password_put, password, bytes_str(st->shared.job.phc));
    procedure_audit_command(p, "app_password_made", st->shared.username, in->name);
    procedure_command(p, KIND_AUTH, AUTH_PUT_APP_PASSWORD, address_of_account(&p->caller.account), &st->put, true);
    return OK;
}

static enum err make_answer(struct procedure *p)
{
    const struct app_password_state *st = p->state;
    struct app_password row = {0};
    TRY(field_unpack(app_password_fields, buf_bytes(&p->answer.body), &row));
    row.set.has = 0;
    FIELD_SET(new_app_password_fields, &row, struct app_password, id, row.id);
    FIELD_SET(new_app_password_fields, &row, struct app_password, name, row.name);
    FIELD_SET(new_app_password_fields, &row, struct app_password, created_at, row.created_at);
    FIELD_SET(new_app_password_fields, &row, struct app_password, password, st->text);
    reply_struct(p->reply, new_app_password_fields, &row);
    return OK;
}

const struct step make_app_password_steps[] = {{"read", read_me, false},
                                               {"verify", make_verify, false},
                                               {"put", make_put, false},
                                               {"answer", make_answer, false},
                                               {0}};

/* ---- ending one. Its app has a token that belongs to no session, so all such tokens of the account end: the other
 * apps sign in again, and sessions refresh theirs ---- */

static enum err end_find(struct procedure *p)
{
    struct app_password_state *st = p->state;
    struct id_pair key = id_pair(p->caller.account, ((const struct session_id_in *)p->in)->id);
    struct app_password row = {0};
    struct bytes value;
    TRY(rows_get(procedure_rows(p, id_partition(p->caller.account)), TABLE_APP_PASSWORD, id_pair_bytes(&key), &value));
    TRY(field_unpack(app_password_fields, value, &row));
    st->text = arena_copy(p->arena, row.name);
    return OK;
}

static enum err end_drop(struct procedure *p)
{
    procedure_audit_command(p, "app_password_ended", BYTES_NONE, ((const struct app_password_state *)p->state)->text);
    procedure_command(p, KIND_AUTH, AUTH_DROP_APP_PASSWORD, address_of_account(&p->caller.account), p->in, true);
    return OK;
}

const struct step end_app_password_steps[] = {
    {"read", read_me, false}, {"find", end_find, false}, {"drop", end_drop, false}, {0}};
