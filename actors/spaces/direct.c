/* Direct conversations: a space with members and nothing else, begun and ended by the kind `people`. */
#include "actors/features.h"
#include "actors/shared/intersect.h"
#include "actors/shared/pairs.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

enum err direct_begin(struct command_context *ctx, const struct direct_member *members, size_t len,
                      struct id *out_space)
{
    struct standing who = {0};
    CHECK(len >= 1 && len <= LIMIT_DIRECT_MEMBERS);
    for (size_t i = 0; i < len; i++) {
        TRY(member_check_gone(ctx->rows, members[i].account));
    }
    who.space = context_new_id(ctx);
    STATE_SET(&who.state, direct, true);
    for (size_t i = 0; i < len; i++) {
        TRY(member_add(ctx, &who, members[i].account, members[i].username, false));
    }
    TRY(direct_index_begin(ctx->rows, who.space));
    *out_space = who.space;
    return standing_save(ctx, &who, true);
}

static enum err load(struct command_context *ctx, struct id space, struct standing *out)
{
    *out = (struct standing){.space = space};
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &out->state));
    return out->state.direct ? OK : ERR_NOT_FOUND;
}

enum err direct_find(struct rows *rows, const struct direct_member *members, size_t len, struct id *out)
{
    struct id_index theirs[LIMIT_DIRECT_MEMBERS];
    CHECK(len >= 1 && len <= ARRAY_LEN(theirs));
    for (size_t i = 0; i < len; i++) {
        theirs[i] = (struct id_index){rows, TABLE_SPACE_DIRECT, id_bytes(&members[i].account)};
    }
    *out = (struct id){{0}};
    for (;;) {
        struct space_state state = {0};
        TRY(intersect_next(theirs, len, out));
        enum err err = record_load(rows, NULL, TABLE_SPACE_STATE, id_bytes(out), space_state_fields, &state);
        TRY(err == ERR_NOT_FOUND ? OK : err); /* it has ended */
        if (state.members == (int64_t)len) {
            return OK;
        }
    }
}

enum err direct_is_group(struct rows *rows, struct id space, bool *out)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct id members[2], theirs;
    struct bytes rest, value;
    *out = true;
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        enum err err = walk_next(&walk, &rest, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        memcpy(members[i].b, rest.ptr, sizeof members[i].b);
    }
    TRY(pair_conversation(rows, members[0], members[1], &theirs));
    *out = !id_eq(theirs, space);
    return OK;
}

enum err direct_leave(struct command_context *ctx, struct standing *who)
{
    bool group;
    TRY(direct_is_group(ctx->rows, who->space, &group));
    if (!group) {
        return context_limit(ctx, ERR_CONFLICT, "A conversation of two cannot be left: mute it, or block the user");
    }
    TRY(member_erase(ctx->rows, who->space, &who->member));
    TRY(announce_leave(ctx, who, who->member.id, ACTIVITY_LEFT));
    STATE_SET(&who->state, members, who->state.members - 1);
    return who->state.members == 0 ? space_end(ctx, who) : standing_save(ctx, who, true);
}

enum err direct_find_pair(struct rows *rows, struct arena *arena, struct id space, struct id account,
                          struct direct_member *out_own, struct direct_member *out_other)
{
    struct space_state state = {0};
    struct bytes rest, value;
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    bool own = false;
    TRY(record_load(rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state));
    TRY(state.direct && state.members == 2 ? OK : ERR_NOT_FOUND);
    for (int i = 0; i < 2; i++) {
        struct member member = {0};
        TRY(walk_next(&walk, &rest, &value));
        TRY(field_unpack(member_fields, value, &member));
        TRY(member.blocks || member.unheard ? ERR_NOT_FOUND : OK);
        struct direct_member *out = id_eq(member.id, account) ? out_own : out_other;
        *out = (struct direct_member){member.id, arena_copy(arena, member.username)};
        own = own || out == out_own;
    }
    return own ? OK : ERR_NOT_FOUND;
}

enum err direct_touch(struct command_context *ctx, struct id space)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_MEMBER, id_bytes(&space));
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct id account;
        TRY(rest.len == sizeof account.b ? OK : ERR_CORRUPT);
        memcpy(account.b, rest.ptr, sizeof account.b);
        context_touch(ctx, account);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err direct_note_writer(struct command_context *ctx, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account);
    struct member member = {0};
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member));
    if (ctx->known < DIRECT_WRITERS_SINCE || member.wrote) {
        return OK;
    }
    MEMBER_SET(&member, wrote, true);
    return packed_row_put(ctx->rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member);
}

enum err direct_end(struct command_context *ctx, struct id space)
{
    struct standing who;
    TRY(load(ctx, space, &who));
    return space_end(ctx, &who);
}

enum err direct_silence(struct command_context *ctx, struct id space, struct id account, bool blocks, bool unheard)
{
    struct id_pair key = id_pair(space, account);
    struct standing who;
    TRY(load(ctx, space, &who));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &who.member));
    MEMBER_SET(&who.member, blocks, blocks);
    MEMBER_SET(&who.member, unheard, unheard);
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &who.member));
    return standing_save(ctx, &who, true);
}
