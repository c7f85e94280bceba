/* Who belongs to a space. */
#include "actors/features.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/heir_check.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/invitee.h"
#include "actors/spaces/member_override.h"
#include "actors/spaces/notify.h"
#include "actors/spaces/signup_link.h"
#include "node/base/text.h"
#include "node/base/walk.h"

enum { NAME_PREFIX = sizeof(struct id) + 1, NAME_FOLDED_MAX = 200 };

/* ---- indexes ---- */

/* TABLE_SPACE_HOLDER: who has a role. */
struct holder_key {
    uint8_t b[3 * sizeof(struct id)];
};

static struct holder_key holder_key(struct id space, struct bytes role, struct id account)
{
    struct holder_key key;
    memcpy(key.b, space.b, sizeof space.b);
    memcpy(key.b + sizeof space.b, role.ptr, sizeof(struct id));
    memcpy(key.b + 2 * sizeof space.b, account.b, sizeof account.b);
    return key;
}

/* TABLE_SPACE_NAME: space | u or n | folded name | 0 | account */

struct name_key {
    uint8_t b[NAME_PREFIX + NAME_FOLDED_MAX + 1 + sizeof(struct id)];
    size_t len;
};

static void key_add(struct name_key *key, const void *ptr, size_t len)
{
    memcpy(key->b + key->len, ptr, len);
    key->len += len;
}

/* The beginning of a name, which is what all names that begin so have in common. */
static struct name_key key_begin(struct id space, char type, struct bytes name)
{
    struct name_key key = {.len = 0};
    struct buf folded = {0};
    key_add(&key, space.b, sizeof space.b);
    key_add(&key, &type, 1);
    if (text_fold(name, &folded) && folded.len > 0) {
        key_add(&key, folded.ptr, folded.len < NAME_FOLDED_MAX ? folded.len : NAME_FOLDED_MAX);
    }
    buf_free(&folded);
    return key;
}

static struct name_key key_of(struct id space, char type, struct bytes name, struct id account)
{
    struct name_key key = key_begin(space, type, name);
    key_add(&key, "", 1);
    key_add(&key, account.b, sizeof account.b);
    return key;
}

struct bytes member_name_prefix(struct arena *arena, struct id space, char type, struct bytes name)
{
    struct name_key key = key_begin(space, type, name);
    return arena_copy(arena, bytes_of(key.b, key.len));
}

enum err space_find_username(struct rows *rows, struct id space, struct bytes username, struct id *out)
{
    struct name_key key = key_begin(space, 'u', username);
    struct bytes account, value;
    TRY(key.len < NAME_PREFIX + NAME_FOLDED_MAX ? OK : ERR_NOT_FOUND); /* a key that is cut fits several names */
    key_add(&key, "", 1);
    struct walk walk = walk_of(rows, TABLE_SPACE_NAME, bytes_of(key.b, key.len));
    TRY(walk_next(&walk, &account, &value));
    TRY(account.len == sizeof out->b ? OK : ERR_CORRUPT);
    memcpy(out->b, account.ptr, sizeof out->b);
    return OK;
}

static enum err index_names(struct rows *rows, struct id space, const struct member *member, member_row on)
{
    struct name_key username = key_of(space, 'u', member->username, member->id);
    struct name_key nickname = key_of(space, 'n', member->nickname, member->id);
    TRY(on(rows, TABLE_SPACE_NAME, bytes_of(username.b, username.len)));
    return member->nickname.len == 0 ? OK : on(rows, TABLE_SPACE_NAME, bytes_of(nickname.b, nickname.len));
}

static enum err index_roles(struct rows *rows, struct id space, const struct member *member, member_row on)
{
    for (size_t at = 0; at + sizeof(struct id) <= member->roles.len; at += sizeof(struct id)) {
        struct holder_key key = holder_key(space, bytes_of(member->roles.ptr + at, sizeof(struct id)), member->id);
        TRY(on(rows, TABLE_SPACE_HOLDER, bytes_of(key.b, sizeof key.b)));
    }
    return OK;
}

enum err member_index(struct rows *rows, struct id space, const struct member *member, member_row on)
{
    struct id_pair back = id_pair(member->id, space);
    TRY(on(rows, member->direct ? TABLE_SPACE_DIRECT : TABLE_SPACE_BY_MEMBER, id_pair_bytes(&back)));
    TRY(index_names(rows, space, member, on));
    return index_roles(rows, space, member, on);
}

enum err member_row_put(struct rows *rows, uint8_t table, struct bytes key)
{
    return rows_put(rows, table, key, BYTES_NONE);
}

/* ---- coming ---- */

static enum err check_room(struct command_context *ctx, const struct standing *who, struct id account)
{
    TRY(membership_check_bound(ctx, account));
    if (who->state.members >= LIMIT_SPACE_MEMBERS) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A community can have at most %d members", LIMIT_SPACE_MEMBERS);
    }
    return OK;
}

static enum err store(struct rows *rows, struct id space, const struct member *member)
{
    struct id_pair key = id_pair(space, member->id);
    return packed_row_put(rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, member);
}

enum err member_add(struct command_context *ctx, struct standing *who, struct id account, struct bytes username,
                    bool owner)
{
    struct member *member = &who->member;
    TRY(who->state.direct ? OK : check_room(ctx, who, account));
    *member = (struct member){0};
    MEMBER_SET(member, id, account);
    MEMBER_SET(member, username, username);
    MEMBER_SET(member, joined_at, ctx->wall_ms);
    MEMBER_SET(member, joined_ms, ctx->order_ms);
    if (owner) {
        MEMBER_SET(member, owner, true);
    }
    if (who->state.direct) {
        MEMBER_SET(member, direct, true);
    }
    TRY(announce_join(ctx, who));
    TRY(store(ctx->rows, who->space, member));
    TRY(member_index(ctx->rows, who->space, member, member_row_put));
    STATE_SET(&who->state, members, who->state.members + 1);
    return OK;
}

enum err member_enter(struct command_context *ctx, struct id space, struct bytes username, int64_t quota, bool *out_new)
{
    struct standing who;
    struct bytes value;
    struct id_pair key = id_pair(space, ctx->caller.account);
    enum err err = standing_find(ctx->rows, ctx->arena, space, ctx->caller.account, &who);
    *out_new = err == ERR_NOT_FOUND;
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    err = rows_get(ctx->rows, TABLE_SPACE_BAN, id_pair_bytes(&key), &value);
    if (err != ERR_NOT_FOUND) {
        return err == OK ? ERR_FORBIDDEN : err;
    }
    TRY(member_check_gone(ctx->rows, ctx->caller.account));
    TRY(space_has_room(ctx, space, QUOTA_SPACE_MEMBERS, quota, 1));
    TRY(member_add(ctx, &who, ctx->caller.account, username, false));
    TRY(restrictions_restore(ctx, space, &who.member));
    TRY(invitee_joined(ctx, &who));
    return standing_save(ctx, &who, false); /* nobody who is there may do less or more */
}

enum err member_join(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct member_in *in = raw;
    struct bytes value;
    bool new;
    TRY(rows_get(ctx->rows, TABLE_SPACE_PUBLIC, id_bytes(&in->id), &value));
    TRY(membership_quota_check(ctx, &in->memberships, &in->id));
    TRY(member_enter(ctx, in->id, in->username, SPACE_QUOTA_SENT(member_join_fields, in, struct member_in), &new));
    return space_answer(ctx->rows, ctx->arena, in->id, &ctx->caller, reply);
}

/* ---- going ---- */

enum err member_erase(struct rows *rows, struct id space, const struct member *member)
{
    struct id_pair key = id_pair(space, member->id);
    TRY(member_index(rows, space, member, rows_del));
    TRY(direct_index_leave(rows, space, member));
    TRY(notify_index_leave(rows, space, member->id));
    return rows_del(rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key));
}

enum err member_go(struct command_context *ctx, struct standing *who, const struct member *member)
{
    return member_go_for(ctx, who, member, id_eq(member->id, ctx->caller.account) ? ACTIVITY_LEFT : ACTIVITY_REMOVED);
}

enum err member_go_for(struct command_context *ctx, struct standing *who, const struct member *member,
                       enum activity_type reason)
{
    if (member->owner) { /* somebody must stay who can manage it */
        enum err err = member_inherit(ctx, who->space, member->id, false);
        if (err == ERR_NOT_FOUND) {
            return context_limit(
                ctx, ERR_CONFLICT,
                "The owner can leave only if another member is an administrator: appoint one, transfer "
                "the community, or delete it");
        }
        TRY(err);
    }
    TRY(restrictions_keep(ctx->rows, who->space, member));
    TRY(audit_erase_nicknames(ctx, who->space, member));
    TRY(member_erase(ctx->rows, who->space, member));
    TRY(member_overrides_leave(ctx, who->space, member->id));
    TRY(signup_links_end(ctx, who->space, member->id));
    TRY(announce_leave(ctx, who, member->id, reason));
    STATE_SET(&who->state, members, who->state.members - 1);
    TRY(standing_save(ctx, who, true));
    return member->owner ? heir_check_begin(ctx, who->space) : OK;
}

enum err member_leave(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    struct standing who;
    (void)reply;
    if (ctx->known >= DIRECT_LEAVE_SINCE &&
        standing_find(ctx->rows, ctx->arena, in->id, ctx->caller.account, &who) == OK && who.state.direct) {
        return direct_leave(ctx, &who);
    }
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, 0, &who));
    return member_go(ctx, &who, &who.member);
}

enum err member_find_below(struct command_context *ctx, const struct standing *who, struct id member,
                           struct standing *out)
{
    TRY(standing_find(ctx->rows, ctx->arena, who->space, member, out));
    return out->position < who->position ? OK : ERR_FORBIDDEN;
}

enum err member_remove(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct member_in *in = raw;
    struct standing who, target;
    if (id_eq(in->member, ctx->caller.account)) {
        return member_leave(ctx, raw, reply);
    }
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller, RIGHT_MANAGE_MEMBERS, &who));
    TRY(member_find_below(ctx, &who, in->member, &target));
    TRY(member_go(ctx, &who, &target.member));
    return space_audit(ctx, in->id, AUDIT_MEMBER_REMOVED, in->member, BYTES_NONE);
}

/* ---- changing ---- */

enum err member_patch(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct member_in *in = raw;
    struct standing who, target;
    bool own = id_eq(in->member, ctx->caller.account);
    bool changes = FIELD_HAS(member_patch_fields, in, struct member_in, nickname) ||
                   FIELD_IS_NULL(member_patch_fields, in, struct member_in, nickname);
    TRY(standing_check(ctx->rows, ctx->arena, in->id, &ctx->caller,
                       own ? RIGHT_CHANGE_NICKNAME : RIGHT_MANAGE_NICKNAMES, &who));
    TRY(own ? standing_find(ctx->rows, ctx->arena, in->id, in->member, &target)
            : member_find_below(ctx, &who, in->member, &target));
    if (changes) {
        TRY(index_names(ctx->rows, in->id, &target.member, rows_del));
        MEMBER_SET(&target.member, nickname, in->nickname);
        TRY(index_names(ctx->rows, in->id, &target.member, member_row_put));
        TRY(store(ctx->rows, in->id, &target.member));
        TRY(own ? OK : space_audit(ctx, in->id, AUDIT_MEMBER_RENAMED, in->member, in->nickname));
    }
    struct member_out out;
    member_show(ctx->arena, &target, &out);
    reply_struct(reply, member_out_fields, &out);
    return OK;
}

enum err member_set_roles(struct rows *rows, struct id space, struct member *member, struct bytes roles)
{
    TRY(index_roles(rows, space, member, rows_del));
    MEMBER_SET(member, roles, roles);
    TRY(index_roles(rows, space, member, member_row_put));
    return store(rows, space, member);
}
