/* The row of a second factor: which codes are good, and what becomes of them. */
#include "actors/auth/access.h"
#include "actors/auth/credentials.h"
#include "actors/auth/inner.h"
#include "actors/auth/limits.h"
#include "actors/auth/notices.h"
#include "actors/services/rate_limit.h"
#include "actors/services/secrets.h"
#include "node/base/endian.h"

enum { STEP_BYTES = 8 };

const struct field second_factor_fields[] = {
    FIELD_TIME(1, second_factor, confirmed_at, FIELD_REQUIRED),
    FIELD_INT(2, second_factor, recovery_codes, 0, LIMIT_RECOVERY_CODES, FIELD_REQUIRED),
    FIELD_BLOB(3, second_factor, secret, 0),
    FIELD_BLOB(4, second_factor, used, LIMIT_USED_CODES *STEP_BYTES),
    FIELD_BLOB(5, second_factor, recovery, LIMIT_RECOVERY_CODES *DIGEST_BYTES),
    FIELDS_NAMED("SecondFactor")};
const struct field code_use_fields[] = {FIELD_INT(1, code_use, step, 0, INT64_MAX, 0),
                                        FIELD_BLOB(2, code_use, recovery, DIGEST_BYTES), FIELDS_END};
const struct field factor_change_fields[] = {FIELD_STRING(1, factor_change, password, 0, 0, 0),
                                             FIELD_BLOB(2, factor_change, secret, 0),
                                             FIELD_BLOB(3, factor_change, recovery, LIMIT_RECOVERY_CODES *DIGEST_BYTES),
                                             FIELD_OBJECT(4, factor_change, code, code_use_fields, 0), FIELDS_END};

const struct field factor_reseal_fields[] = {FIELD_BLOB(1, factor_reseal, old, 0),
                                             FIELD_BLOB(2, factor_reseal, fresh, 0), FIELDS_END};

#define SET(factor, member, value) FIELD_SET(second_factor_fields, factor, struct second_factor, member, value)

/* ---- secrets that people type ---- */

struct bytes typed_secret_draw(struct procedure *p, unsigned groups)
{
    static const char letters[] = "0123456789abcdefghjkmnpqrstvwxyz";
    size_t len = groups * 5 - 1;
    uint8_t *text = arena_alloc(p->arena, len);
    _Static_assert(sizeof letters == 32 + 1, "five bits each");
    p->services->random(p, text, len);
    for (size_t i = 0; i < len; i++) {
        text[i] = i % 5 == 4 ? '-' : (uint8_t)letters[text[i] % 32];
    }
    return bytes_of(text, len);
}

struct bytes typed_secret_plain(struct bytes text, struct arena *arena)
{
    uint8_t *plain = arena_alloc(arena, text.len + 1);
    size_t len = 0;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];
        if (c != ' ' && c != '-') {
            plain[len++] = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
        }
    }
    return bytes_of(plain, len);
}

/* ---- the row ---- */

/* In memory of the arena: what the row gave is gone with the next write. */
static enum err load(struct rows *rows, struct id account, struct arena *arena, struct second_factor *out)
{
    struct bytes value;
    *out = (struct second_factor){0};
    TRY(rows_get(rows, TABLE_SECOND_FACTOR, id_bytes(&account), &value));
    return field_unpack(second_factor_fields, arena_copy(arena, value), out);
}

static enum err store(struct rows *rows, struct id account, const struct second_factor *factor)
{
    struct buf packed = {0};
    field_pack(&packed, second_factor_fields, factor);
    enum err err = rows_put(rows, TABLE_SECOND_FACTOR, id_bytes(&account), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err second_factor_erase(struct rows *rows, struct id account)
{
    enum err err = rows_del(rows, TABLE_SECOND_FACTOR, id_bytes(&account));
    return err == ERR_NOT_FOUND ? OK : err;
}

static const struct bytes seals_key = {(const uint8_t *)"all", 3}; /* the key of the only row of TABLE_FACTOR_SEALS */

enum err second_factor_import(struct command_context *ctx, struct id account, struct bytes sealed)
{
    struct second_factor factor = {0};
    SET(&factor, secret, sealed);
    SET(&factor, confirmed_at, ctx->wall_ms);
    SET(&factor, recovery_codes, 0);
    TRY(rows_put(ctx->rows, TABLE_FACTOR_SEALS, seals_key, BYTES_NONE));
    return store(ctx->rows, account, &factor);
}

enum err second_factor_is_imported(struct rows *rows, struct id account, struct arena *arena, bool *out)
{
    struct second_factor factor;
    TRY(load(rows, account, arena, &factor));
    *out = !FIELD_HAS(second_factor_fields, &factor, struct second_factor, recovery);
    return OK;
}

enum err second_factors_check(struct rows *rows)
{
    struct bytes key, value;
    enum err err = rows_seek_ge(rows, TABLE_SECOND_FACTOR, BYTES_NONE, &key, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    err = rows_get(rows, TABLE_FACTOR_SEALS, seals_key, &value);
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

enum err second_factors_repair(struct rows *rows)
{
    return second_factors_check(rows) == ERR_CORRUPT ? rows_put(rows, TABLE_FACTOR_SEALS, seals_key, BYTES_NONE) : OK;
}

/* The place of a piece in pieces of the same length; their whole length if it is not there. Each is compared. */
static size_t find(struct bytes pieces, struct bytes piece)
{
    size_t at = pieces.len;
    for (size_t i = 0; piece.len > 0 && i + piece.len <= pieces.len; i += piece.len) {
        at = digest_same(bytes_of(pieces.ptr + i, piece.len), piece) ? i : at;
    }
    return at;
}

static struct bytes step_bytes(int64_t step, uint8_t out[STEP_BYTES])
{
    put_be(out, STEP_BYTES, (uint64_t)step);
    return bytes_of(out, STEP_BYTES);
}

/* ---- is a code good? ---- */

enum err second_factor_judge(struct procedure *p, const struct account *account, struct bytes code,
                             struct code_use *out_use, enum err *out_barred)
{
    struct second_factor factor;
    uint8_t step_text[STEP_BYTES];
    int64_t step;
    *out_barred = OK;
    if (!account->second_factor) {
        return OK;
    }
    code = typed_secret_plain(code, p->arena);
    *out_barred = code.len == 0 ? ERR_SECOND_FACTOR_REQUIRED : ERR_INVALID_CODE;
    enum err err = load(procedure_rows(p, id_partition(account->id)), account->id, p->arena, &factor);
    TRY(err == ERR_NOT_FOUND ? ERR_CORRUPT : err);
    struct digest digest = digest_of(id_bytes(&account->id), code);
    struct sealed_secret sealed = {TABLE_SECOND_FACTOR, id_bytes(&account->id), factor.secret};
    if (code.len > 0 && find(factor.recovery, digest_bytes(&digest)) < factor.recovery.len) {
        FIELD_SET(code_use_fields, out_use, struct code_use, recovery, arena_copy(p->arena, digest_bytes(&digest)));
        *out_barred = OK;
    } else if (procedure_find_code(p, &sealed, code, &step) &&
               find(factor.used, step_bytes(step, step_text)) == factor.used.len) {
        FIELD_SET(code_use_fields, out_use, struct code_use, step, step);
        *out_barred = OK;
    }
    return OK;
}

enum err second_factor_limit(struct procedure *p, struct id account)
{
    static const struct bucket_rate rate = {20, 3600LL * 1000000000};
    struct digest digest = digest_of(BYTES_LIT("second factor"), id_bytes(&account));
    struct id who;
    memcpy(who.b, digest.b, sizeof who.b);
    return procedure_limit(p, who, &rate);
}

static struct bytes without(struct bytes pieces, size_t at, size_t len, struct arena *arena)
{
    uint8_t *rest = arena_alloc(arena, pieces.len);
    memcpy(rest, pieces.ptr, at);
    memcpy(rest + at, pieces.ptr + at + len, pieces.len - at - len);
    return bytes_of(rest, pieces.len - len);
}

/* Steps are remembered one by one, and not just the last: a clock that was years ahead for a moment must neither shut
 * the owner out until then, nor make codes good again that were used before it was set right. */
static struct bytes with_step(struct bytes used, struct bytes step, struct arena *arena)
{
    size_t kept = used.len < (LIMIT_USED_CODES - 1) * STEP_BYTES ? used.len : (LIMIT_USED_CODES - 1) * STEP_BYTES;
    uint8_t *all = arena_alloc(arena, STEP_BYTES + kept);
    memcpy(all, step.ptr, STEP_BYTES);
    if (kept > 0) {
        memcpy(all + STEP_BYTES, used.ptr, kept);
    }
    return bytes_of(all, STEP_BYTES + kept);
}

static enum err take_code(struct second_factor *factor, const struct code_use *use, struct arena *arena)
{
    uint8_t step_text[STEP_BYTES];
    if (FIELD_HAS(code_use_fields, use, struct code_use, recovery)) {
        size_t at = find(factor->recovery, use->recovery);
        if (at == factor->recovery.len) {
            return ERR_INVALID_CODE;
        }
        SET(factor, recovery, without(factor->recovery, at, use->recovery.len, arena));
        SET(factor, recovery_codes, (int64_t)(factor->recovery.len / DIGEST_BYTES));
        return OK;
    }
    if (!FIELD_HAS(code_use_fields, use, struct code_use, step)) {
        return ERR_SECOND_FACTOR_REQUIRED;
    }
    struct bytes step = step_bytes(use->step, step_text);
    if (find(factor->used, step) < factor->used.len) {
        return ERR_INVALID_CODE;
    }
    SET(factor, used, with_step(factor->used, step, arena));
    return OK;
}

enum err second_factor_use(struct command_context *ctx, const struct account *account, const struct code_use *use)
{
    struct second_factor factor;
    if (!account->second_factor) {
        return OK;
    }
    TRY(load(ctx->rows, account->id, ctx->arena, &factor));
    TRY(take_code(&factor, use, ctx->arena));
    return store(ctx->rows, account->id, &factor);
}

/* ---- turning it on and off: each command has the account as its key ---- */

static enum err load_account(struct command_context *ctx, struct account *out)
{
    struct bytes value;
    *out = (struct account){0};
    TRY(rows_get(ctx->rows, TABLE_ACCOUNT, ctx->key, &value));
    TRY(field_unpack(account_fields, arena_copy(ctx->arena, value), out));
    return out->deleted ? ERR_NOT_FOUND : OK;
}

/* The password that was verified is still the account's. */
static enum err load_verified(struct command_context *ctx, const struct factor_change *in, struct account *out)
{
    TRY(load_account(ctx, out));
    return bytes_eq(out->password, in->password) ? OK : ERR_CONFLICT;
}

static enum err mark_account(struct command_context *ctx, struct account *account, bool on)
{
    struct buf packed = {0};
    TRY(account_notify(ctx, account, on ? credentials[CREDENTIAL_SECOND_FACTOR].notice : MAIL_FACTOR_DISABLED));
    FIELD_SET(account_fields, account, struct account, second_factor, on);
    FIELD_SET(account_fields, account, struct account, updated_at, ctx->wall_ms);
    field_pack(&packed, account_fields, account);
    enum err err = rows_put(ctx->rows, TABLE_ACCOUNT, ctx->key, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err factor_put(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct factor_change *in = raw;
    struct account account;
    struct second_factor factor = {0};
    (void)reply;
    TRY(load_verified(ctx, in, &account));
    if (account.second_factor) {
        return ERR_CONFLICT;
    }
    SET(&factor, secret, in->secret);
    TRY(rows_put(ctx->rows, TABLE_FACTOR_SEALS, seals_key, BYTES_NONE));
    return store(ctx->rows, account.id, &factor);
}

enum err factor_start(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct factor_change *in = raw;
    struct account account;
    struct second_factor factor;
    (void)reply;
    TRY(load_account(ctx, &account));
    TRY(load(ctx->rows, account.id, ctx->arena, &factor));
    if (account.second_factor || !bytes_eq(factor.secret, in->secret)) {
        return ERR_CONFLICT; /* it was begun anew meanwhile */
    }
    TRY(credential_check_creator(ctx));
    TRY(take_code(&factor, &in->code, ctx->arena));
    SET(&factor, confirmed_at, ctx->wall_ms);
    SET(&factor, recovery, in->recovery);
    SET(&factor, recovery_codes, (int64_t)(in->recovery.len / DIGEST_BYTES));
    TRY(store(ctx->rows, account.id, &factor));
    TRY(mark_account(ctx, &account, true));
    return access_revoke_tokens(ctx, account.id, ctx->caller.session);
}

enum err factor_put_codes(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct factor_change *in = raw;
    struct account account;
    struct second_factor factor;
    (void)reply;
    TRY(load_verified(ctx, in, &account));
    if (!account.second_factor) {
        return ERR_NOT_FOUND;
    }
    TRY(load(ctx->rows, account.id, ctx->arena, &factor));
    TRY(take_code(&factor, &in->code, ctx->arena));
    SET(&factor, recovery, in->recovery);
    SET(&factor, recovery_codes, (int64_t)(in->recovery.len / DIGEST_BYTES));
    TRY(account_notify(ctx, &account, MAIL_RECOVERY_CHANGED));
    return store(ctx->rows, account.id, &factor);
}

enum err factor_drop(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct factor_change *in = raw;
    struct account account;
    (void)reply;
    TRY(load_verified(ctx, in, &account));
    if (!account.second_factor) {
        return ERR_NOT_FOUND;
    }
    TRY(second_factor_use(ctx, &account, &in->code));
    TRY(second_factor_erase(ctx->rows, account.id));
    return mark_account(ctx, &account, false);
}

/* By an administrator, from whoever has lost the app and all codes. */
enum err factor_take(struct command_context *ctx, const void *raw, struct reply *reply)
{
    struct account account;
    (void)raw;
    (void)reply;
    TRY(load_account(ctx, &account));
    if (!account.second_factor) {
        return ERR_NOT_FOUND;
    }
    TRY(second_factor_erase(ctx->rows, account.id));
    return mark_account(ctx, &account, false);
}

/* The same secret, sealed with a newer key. */
enum err factor_reseal(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct factor_reseal *in = raw;
    struct second_factor factor;
    struct id account;
    (void)reply;
    if (ctx->key.len != sizeof account) {
        return ERR_BAD_REQUEST;
    }
    memcpy(account.b, ctx->key.ptr, sizeof account.b);
    TRY(load(ctx->rows, account, ctx->arena, &factor));
    if (!bytes_eq(factor.secret, in->old)) {
        return ERR_CONFLICT; /* there is another one by now */
    }
    SET(&factor, secret, in->fresh);
    return store(ctx->rows, account, &factor);
}

enum err factor_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct id me = ctx->caller.account;
    struct rows *rows = ctx->rows(ctx, id_partition(me));
    struct account account = {0};
    struct bytes value;
    (void)in;
    TRY(account_find(rows, me, &account));
    if (!account.second_factor) {
        return ERR_NOT_FOUND;
    }
    TRY(rows_get(rows, TABLE_SECOND_FACTOR, id_bytes(&me), &value));
    reply_record(reply, second_factor_fields, value, TABLE_SECOND_FACTOR, id_bytes(&me));
    return OK;
}
