/* The account's side of a claim: its epoch, and the verdicts that it sends to its names. */
#include "actors/auth/claim.h"

#include "actors/auth/email_key.h"
#include "actors/auth/identity.h"
#include "actors/auth/inner.h"
#include "actors/auth/username.h"
#include "actors/features.h"
#include "actors/shared/follow_up.h"
#include "actors/shared/packed_row.h"
#include "node/base/walk.h"

/* The epoch of an account that is missing or being deleted: none of its claims can complete. */
#define EPOCH_FINAL INT64_MAX

/* TABLE_CLAIM_EPOCH, key = account id. Without a row the epoch is 0. */
struct epoch_row {
    struct fieldset set;
    int64_t epoch;
};
static const struct field epoch_row_fields[] = {FIELD_INT(1, epoch_row, epoch, 0, INT64_MAX, 0), FIELDS_END};
const struct field claim_in_fields[] = {
    FIELD_ID(1, claim_in, account, FIELD_REQUIRED), FIELD_INT(2, claim_in, epoch, 0, INT64_MAX, 0),
    FIELD_BOOL(3, claim_in, verified, 0), FIELD_BOOL(4, claim_in, is_held, 0), FIELDS_END};
const struct field claim_settle_fields[] = {FIELD_BLOB(1, claim_settle, key, LIMIT_ACTOR_KEY_BYTES),
                                            FIELD_INT(2, claim_settle, epoch, 0, EPOCH_FINAL - 1, 0),
                                            FIELD_BOOL(3, claim_settle, is_signup, 0), FIELDS_END};

enum err claim_epoch(struct rows *rows, struct id account, int64_t *out)
{
    struct epoch_row row = {0};
    struct bytes value;
    enum err err = rows_get(rows, TABLE_CLAIM_EPOCH, id_bytes(&account), &value);
    if (err == OK) {
        err = field_unpack(epoch_row_fields, value, &row);
    }
    *out = row.epoch;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err claim_check_epoch(struct command_context *ctx, struct id account, int64_t epoch)
{
    int64_t current;
    TRY(claim_epoch(ctx->rows, account, &current));
    return epoch == current ? OK : ERR_OVERLOADED;
}

/* Errors: ERR_NOT_FOUND. */
static enum err find_name(struct rows *rows, struct id id, struct bytes key, struct arena *arena)
{
    struct account account;
    struct identity identity;
    TRY(account_find(rows, id, &account));
    switch (key.ptr[0]) {
    case NAME_USERNAME: return username_find(rows, &account, key, arena);
    case NAME_EMAIL: return bytes_eq(account_email_key(&account, arena), key) ? OK : ERR_NOT_FOUND;
    case NAME_IDENTITY: return identity_find(rows, id, key, &identity);
    default: return OK; /* the use of an invitation */
    }
}

enum err claim_is_held(struct rows *rows, struct id account, struct bytes key, struct arena *arena, bool *out)
{
    enum err err = find_name(rows, account, key, arena);
    *out = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err send_verdict(struct command_context *ctx, struct id account, struct bytes key, int64_t epoch)
{
    struct claim_in verdict = {0};
    struct email email = {0};
    bool is_held;
    if (key.len == 0) {
        return OK;
    }
    key = arena_copy(ctx->arena, key);
    TRY(claim_is_held(ctx->rows, account, key, ctx->arena, &is_held));
    if (is_held && key.ptr[0] == NAME_EMAIL) {
        TRY(email_read(ctx->rows, account, ctx->arena, &email));
    }
    FIELD_SET(claim_in_fields, &verdict, struct claim_in, account, account);
    FIELD_SET(claim_in_fields, &verdict, struct claim_in, epoch, epoch);
    FIELD_SET(claim_in_fields, &verdict, struct claim_in, verified, email.verified);
    FIELD_SET(claim_in_fields, &verdict, struct claim_in, is_held, is_held);
    return follow_up_send(ctx, KIND_AUTH, AUTH_CLOSE_CLAIM, address_of_name(key, ctx->partitions), &verdict);
}

/* `ended` is above the current epoch if the account's partition was restored from an older backup. */
static enum err end_epoch(struct command_context *ctx, struct id id, struct bytes key, int64_t ended)
{
    struct account account;
    struct epoch_row row = {0};
    enum err err = account_find(ctx->rows, id, &account);
    if (err == ERR_NOT_FOUND) {
        return send_verdict(ctx, id, key, EPOCH_FINAL);
    }
    TRY(err);
    TRY(claim_epoch(ctx->rows, id, &row.epoch));
    if (row.epoch <= ended) {
        FIELD_SET(epoch_row_fields, &row, struct epoch_row, epoch, ended + 1);
        TRY(packed_row_put(ctx->rows, TABLE_CLAIM_EPOCH, id_bytes(&id), epoch_row_fields, &row));
    }
    return send_verdict(ctx, id, key, row.epoch);
}

enum err claim_announce(struct command_context *ctx, struct id account, struct bytes key)
{
    int64_t current;
    if (ctx->known < CLAIM_CHECKS_SINCE || key.len == 0) {
        return OK;
    }
    TRY(claim_epoch(ctx->rows, account, &current));
    return end_epoch(ctx, account, key, current);
}

enum err claim_settle_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct claim_settle *in = raw;
    struct id account;
    if (ctx->key.len != sizeof account || in->key.len == 0) {
        return ERR_BAD_REQUEST;
    }
    memcpy(account.b, ctx->key.ptr, sizeof account.b);
    if (in->is_signup) {
        TRY(account_settle(ctx, NULL, reply));
    }
    return end_epoch(ctx, account, in->key, in->epoch);
}

static enum err release_former_names(struct command_context *ctx, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_FORMER_NAME, id_bytes(&account));
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        TRY(send_verdict(ctx, account, key, EPOCH_FINAL));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err release_identities(struct command_context *ctx, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_IDENTITY, id_bytes(&account));
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct identity identity = {0};
        TRY(field_unpack(identity_fields, value, &identity));
        TRY(send_verdict(ctx, account, identity.key, EPOCH_FINAL));
        TRY(rows_del(ctx->rows, TABLE_IDENTITY, walk_key(&walk)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err claims_release_all(struct command_context *ctx, struct id id)
{
    struct account account;
    if (ctx->known < CLAIM_CHECKS_SINCE) {
        return OK;
    }
    enum err err = account_find(ctx->rows, id, &account); /* it also fills in an account that is being deleted */
    TRY(err == ERR_NOT_FOUND ? OK : err);
    struct bytes username = name_key(NAME_USERNAME, account.username, ctx->arena);
    struct bytes email = account_email_key(&account, ctx->arena);
    TRY(send_verdict(ctx, id, username, EPOCH_FINAL));
    TRY(send_verdict(ctx, id, email, EPOCH_FINAL));
    TRY(release_former_names(ctx, id));
    TRY(release_identities(ctx, id));
    err = rows_del(ctx->rows, TABLE_CLAIM_EPOCH, id_bytes(&id));
    return err == ERR_NOT_FOUND ? OK : err;
}
