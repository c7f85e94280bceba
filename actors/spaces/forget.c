/* An account is deleted: it leaves all spaces. Another member inherits what it owned. */
#include "actors/features.h"
#include "actors/shared/budget.h"
#include "actors/spaces/heir_check.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/invitee.h"
#include "actors/spaces/member_override.h"
#include "actors/spaces/seal.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

/* ---- who is gone: a command that was under way must not bring a deleted account back ---- */

struct age_key {
    uint8_t b[8 + sizeof(struct id)];
};

static enum err expire(struct command_context *ctx)
{
    for (int i = 0; i < LIMIT_EXPIRE_STEP; i++) {
        struct bytes key, value;
        struct age_key copy;
        enum err err = rows_seek_ge(ctx->rows, TABLE_SPACE_GONE_AGE, BYTES_NONE, &key, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if ((int64_t)key_u64(key) > ctx->now_ms - LIMIT_SPACE_GONE_MS) {
            return OK;
        }
        TRY(key.len == sizeof copy.b ? OK : ERR_CORRUPT);
        memcpy(copy.b, key.ptr, sizeof copy.b);
        TRY(rows_del(ctx->rows, TABLE_SPACE_GONE, bytes_of(copy.b + 8, sizeof(struct id))));
        TRY(rows_del(ctx->rows, TABLE_SPACE_GONE_AGE, bytes_of(copy.b, sizeof copy.b)));
    }
    return OK;
}

static enum err remember(struct command_context *ctx, struct id account)
{
    struct age_key key;
    struct bytes value;
    enum err err = rows_get(ctx->rows, TABLE_SPACE_GONE, id_bytes(&account), &value);
    if (err != ERR_NOT_FOUND) {
        return err; /* an earlier step did */
    }
    put_be(key.b, 8, (uint64_t)ctx->now_ms);
    memcpy(key.b + 8, account.b, sizeof account.b);
    TRY(expire(ctx));
    TRY(rows_put(ctx->rows, TABLE_SPACE_GONE, id_bytes(&account), BYTES_NONE));
    return rows_put(ctx->rows, TABLE_SPACE_GONE_AGE, bytes_of(key.b, sizeof key.b), BYTES_NONE);
}

enum err member_check_gone(struct rows *rows, struct id account)
{
    struct bytes value;
    enum err err = rows_get(rows, TABLE_SPACE_GONE, id_bytes(&account), &value);
    return err == OK ? ERR_NOT_FOUND : err == ERR_NOT_FOUND ? OK : err;
}

/* ---- leaving ---- */

/* Adds the channels that an inheritance may seal to *work. */
static enum err leave(struct command_context *ctx, struct id space, struct id account, unsigned *work)
{
    struct standing who;
    struct member member = {0};
    struct id_pair key = id_pair(space, account);
    enum err err = standing_load(ctx->rows, ctx->arena, space, account, &who);
    if (err == ERR_NOT_FOUND) { /* the space was deleted, and is being erased */
        TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
        return member_erase(ctx->rows, space, &member);
    }
    TRY(err);
    err = who.member.owner ? member_inherit(ctx, space, account, ctx->known >= HEIR_CHOICE_SINCE && !who.state.closed)
                           : OK;
    if (who.member.owner && ctx->known >= SEALS_SINCE) {
        *work += (unsigned)who.state.channels;
        STATE_SET(&who.state, inherited_ms, ctx->order_ms);
    }
    bool last = err == ERR_NOT_FOUND || who.state.members == 1;
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(audit_erase_nicknames(ctx, space, &who.member));
    TRY(member_erase(ctx->rows, space, &who.member));
    TRY(member_overrides_forget(ctx, space, account));
    TRY(who.state.direct ? announce_leave(ctx, &who, account, ACTIVITY_LEFT) : OK);
    STATE_SET(&who.state, members, who.state.members - 1);
    if (last) {
        return space_end(ctx, &who);
    }
    TRY(standing_save(ctx, &who, true));
    return who.member.owner && !who.state.closed ? heir_check_begin(ctx, space) : OK;
}

/* Nobody needs to keep out who is no more. */
static enum err unban(struct command_context *ctx, struct id space, struct id account)
{
    struct space_state state = {0};
    TRY(ban_erase(ctx->rows, space, account));
    enum err err = record_load(ctx->rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    STATE_SET(&state, bans, state.bans - 1);
    return packed_row_put(ctx->rows, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state);
}

static enum err first_space(struct rows *rows, uint8_t table, struct id account, struct id *out)
{
    struct walk walk = walk_of(rows, table, id_bytes(&account));
    struct bytes rest, value;
    TRY(walk_next(&walk, &rest, &value));
    memcpy(out->b, rest.ptr, sizeof out->b);
    return OK;
}

static enum err forget_one(struct command_context *ctx, struct id account, unsigned *work)
{
    struct id space;
    enum err err = first_space(ctx->rows, TABLE_SPACE_BY_MEMBER, account, &space);
    err = err == ERR_NOT_FOUND ? first_space(ctx->rows, TABLE_SPACE_DIRECT, account, &space) : err;
    if (err != ERR_NOT_FOUND) {
        return err == OK ? leave(ctx, space, account, work) : err;
    }
    err = first_space(ctx->rows, TABLE_SPACE_LEFT_BY, account, &space);
    if (err != ERR_NOT_FOUND) {
        TRY(err == OK ? member_overrides_forget(ctx, space, account) : err);
        return restrictions_erase(ctx->rows, space, account);
    }
    err = invitee_forget(ctx, account);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(first_space(ctx->rows, TABLE_SPACE_BANNED, account, &space));
    return unban(ctx, space, account);
}

enum err spaces_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    TRY(remember(ctx, account));
    for (*out_erased = 0; *out_erased < limit && !budget_is_spent(ctx); ++*out_erased) {
        enum err err = forget_one(ctx, account, out_erased);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
    }
    *out_erased = limit;
    return OK;
}
