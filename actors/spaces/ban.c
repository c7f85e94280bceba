/* Who may not come back. */
#include "actors/auth/auth.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/spaces/inner.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/base/walk.h"

#define BAN_PATH \
    FIELD_ID(1, ban_in, id, FIELD_QUERY | FIELD_REQUIRED), FIELD_ID(2, ban_in, member, FIELD_QUERY | FIELD_REQUIRED)
const struct field ban_put_fields[] = {BAN_PATH, FIELD_STRING(3, ban_in, reason, 0, LIMIT_SPACE_DETAIL_CHARS, 0),
                                       FIELD_STRING(4, ban_in, username, 0, LIMIT_USERNAME_CHARS, FIELD_HIDDEN),
                                       FIELDS_NAMED("BanPut")};
const struct field ban_ask_fields[] = {BAN_PATH, FIELDS_END};
const struct field list_of_space_fields[] = {FIELD_ID(1, list_of_space_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                             FIELD_INT(2, list_of_space_in, limit, 1, LIMIT_PAGE, FIELD_QUERY),
                                             FIELD_CURSOR(3, list_of_space_in), FIELDS_END};

enum err ban_store(struct rows *rows, struct id space, const struct ban *ban)
{
    struct id_pair key = id_pair(space, ban->id), back = id_pair(ban->id, space);
    TRY(packed_row_put(rows, TABLE_SPACE_BAN, id_pair_bytes(&key), ban_fields, ban));
    return rows_put(rows, TABLE_SPACE_BANNED, id_pair_bytes(&back), BYTES_NONE);
}

static enum err throw_out(struct command_context *ctx, struct standing *who, struct id account)
{
    struct standing target;
    enum err err = member_find_below(ctx, who, account, &target);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return member_go_for(ctx, who, &target.member, ACTIVITY_BANNED);
}

enum err ban_put(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct ban_in *in = raw;
    struct standing who;
    struct ban ban = {0};
    struct id_pair key = id_pair(in->id, in->member);
    struct bytes value;
    (void)reply;
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_MEMBERS, &who));
    TRY(member_check_gone(ctx->rows, in->member));
    enum err err = rows_get(ctx->rows, TABLE_SPACE_BAN, id_pair_bytes(&key), &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    bool new = err == ERR_NOT_FOUND;
    if (who.state.bans >= LIMIT_SPACE_BANS && new) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A community can have at most %d bans", LIMIT_SPACE_BANS);
    }
    TRY(throw_out(ctx, &who, in->member));
    TRY(ctx->known >= WEBHOOK_CREATOR_SINCE ? channel_webhooks_revoke(ctx, in->id, in->member) : OK);
    BAN_SET(&ban, id, in->member);
    BAN_SET(&ban, username, in->username);
    BAN_SET(&ban, reason, in->reason);
    BAN_SET(&ban, created_at, ctx->wall_ms);
    STATE_SET(&who.state, bans, who.state.bans + new);
    TRY(ban_store(ctx->rows, in->id, &ban));
    TRY(space_audit(ctx, in->id, AUDIT_MEMBER_BANNED, in->member, in->reason));
    return standing_save(ctx, &who, false);
}

enum err space_find_ban(struct rows *rows, struct id space, const struct caller *caller, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct standing who;
    struct bytes value;
    TRY(standing_check(rows, NULL, space, caller, RIGHT_MANAGE_MEMBERS, &who));
    return rows_get(rows, TABLE_SPACE_BAN, id_pair_bytes(&key), &value);
}

enum err ban_erase(struct rows *rows, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account), back = id_pair(account, space);
    TRY(rows_del(rows, TABLE_SPACE_BAN, id_pair_bytes(&key)));
    return rows_del(rows, TABLE_SPACE_BANNED, id_pair_bytes(&back));
}

enum err ban_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct ban_in *in = raw;
    struct standing who;
    (void)reply;
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_MEMBERS, &who));
    TRY(ban_erase(ctx->rows, in->id, in->member));
    STATE_SET(&who.state, bans, who.state.bans - 1);
    TRY(space_audit(ctx, in->id, AUDIT_MEMBER_UNBANNED, in->member, BYTES_NONE));
    return standing_save(ctx, &who, false);
}

/* In the order of the accounts; the cursor is the last one. */
enum err ban_list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct list_of_space_in *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct walk walk = walk_of(rows, TABLE_SPACE_BAN, id_bytes(&in->id));
    struct standing who;
    struct bytes rest, value;
    uint8_t from[sizeof(struct id) + 1] = {0};
    int64_t left = in->limit > 0 ? in->limit : LIMIT_PAGE_DEFAULT;
    size_t len = 0;
    enum err err = OK;
    if (in->cursor.len > 0) {
        if (!text_base64url_decode(in->cursor, from, sizeof(struct id), &len) || len != sizeof(struct id)) {
            return ERR_INVALID_CURSOR;
        }
        walk_begin(&walk, bytes_of(from, sizeof from));
    }
    TRY(standing_check(rows, NULL, in->id, &ctx->caller, RIGHT_MANAGE_MEMBERS, &who));
    reply->fields = ban_fields;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        if (left-- == 0) {
            text_base64url_add(&reply->cursor, bytes_of(from, sizeof(struct id)));
            return OK;
        }
        memcpy(from, rest.ptr, sizeof(struct id));
        reply_item(reply, ban_fields, value);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- procedures ---- */

/* He need not be a member: his account says what he is called. */
static enum err put_read(struct procedure *p)
{
    const struct ban_in *in = p->in;
    TRY(id_is_placed(in->member, p->partitions) ? OK : ERR_NOT_FOUND);
    procedure_read(p, id_partition(in->member));
    return OK;
}

static enum err put_send(struct procedure *p)
{
    struct ban_state *st = p->state;
    struct account account;
    struct address address;
    st->in = *(const struct ban_in *)p->in;
    TRY(spaces_address(&p->caller, p->in, p->arena, p->partitions, &address));
    TRY(account_find(procedure_rows(p, id_partition(st->in.member)), st->in.member, &account));
    FIELD_SET(ban_put_fields, &st->in, struct ban_in, username, arena_copy(p->arena, account.username));
    procedure_command(p, KIND_SPACES, SPACES_DO + BAN_PUT, address, &st->in, true);
    return OK;
}

static enum err send_delete(struct procedure *p)
{
    return spaces_send(p, BAN_DELETE);
}

const struct step ban_put_steps[] = {
    {"read", put_read, false}, {"command", put_send, false}, {"answer", procedure_answer, false}, {0}};
const struct step ban_delete_steps[] = {{"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};
