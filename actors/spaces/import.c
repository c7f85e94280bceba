#include "actors/spaces/import.h"

#include "actors/auth/auth.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/member_override.h"

static enum err load(struct command_context *ctx, struct id space, struct standing *out)
{
    *out = (struct standing){.space = space};
    return record_load(ctx->rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &out->state);
}

static enum err find(struct rows *rows, uint8_t table, struct id space, struct id id)
{
    struct id_pair key = id_pair(space, id);
    struct bytes value;
    return rows_get(rows, table, id_pair_bytes(&key), &value);
}

/* Of a search for what must not be there. */
static enum err is_new(enum err found)
{
    return found == OK ? ERR_CONFLICT : found == ERR_NOT_FOUND ? OK : found;
}

/* The roles of a member, or those that a channel names. */
struct named {
    struct id list[LIMIT_CHANNEL_OVERRIDES];
    size_t len;
};
_Static_assert(LIMIT_ROLES_OF_MEMBER <= LIMIT_CHANNEL_OVERRIDES, "struct named has room for both");

static enum err name_once(struct id role, struct named *named)
{
    TRY(named->len < ARRAY_LEN(named->list) ? OK : ERR_LIMIT_REACHED);
    for (size_t i = 0; i < named->len; i++) {
        TRY(id_eq(named->list[i], role) ? ERR_CONFLICT : OK);
    }
    named->list[named->len++] = role;
    return OK;
}

static enum err name_role(struct rows *rows, struct id space, struct id role, struct named *named)
{
    TRY(name_once(role, named));
    return find(rows, TABLE_SPACE_ROLE, space, role);
}

enum err space_import_begin(struct command_context *ctx, struct space *space)
{
    SPACE_SET(space, public, false);
    return space_found(ctx, space, true);
}

enum err space_import_role(struct command_context *ctx, struct id space, const struct space_role *role)
{
    struct id_pair key = id_pair(space, role->id);
    bool everybody = id_eq(role->id, space);
    bool fits = everybody ? role->position == 0 && (role->rights & RIGHT_ADMINISTRATOR) == 0 : role->position > 0;
    struct standing who;
    TRY(load(ctx, space, &who));
    TRY(fits && (role->colour.len == 0 || role_is_colour(role->colour)) ? OK : ERR_BAD_REQUEST);
    if (!everybody) {
        TRY(is_new(find(ctx->rows, TABLE_SPACE_ROLE, space, role->id)));
        TRY(who.state.roles < LIMIT_SPACE_ROLES ? OK : ERR_LIMIT_REACHED);
        STATE_SET(&who.state, roles, who.state.roles + 1);
    }
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, role));
    return standing_save(ctx, &who, false);
}

/* ---- channels ---- */

static enum err check_overrides(struct rows *rows, const struct channel *channel)
{
    struct bytes rest = channel->overrides, item;
    struct named named = {.len = 0};
    while (field_objects_next(&rest, &item)) {
        struct override said = {0};
        TRY(field_unpack(override_fields, item, &said));
        TRY(said.member ? name_once(said.role, &named) : name_role(rows, channel->space, said.role, &named));
        bool fits = ((said.allow | said.deny) & ~(int64_t)CHANNEL_RIGHTS) == 0 && (said.allow & said.deny) == 0;
        TRY(fits ? OK : ERR_BAD_REQUEST);
    }
    return OK;
}

/* Members come after channels. */
static enum err note_members(struct rows *rows, const struct channel *channel)
{
    struct bytes rest = channel->overrides, item;
    while (field_objects_next(&rest, &item)) {
        struct override said = {0};
        TRY(field_unpack(override_fields, item, &said));
        TRY(said.member ? member_overrides_note(rows, channel->space, said.role) : OK);
    }
    return OK;
}

static enum err check_folder(struct rows *rows, const struct channel *channel)
{
    struct channel folder = {0};
    TRY(find(rows, TABLE_SPACE_CHANNEL, channel->space, channel->parent));
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&channel->parent), channel_fields, &folder));
    return folder.type == CHANNEL_FOLDER && channel->type != CHANNEL_FOLDER ? OK : ERR_BAD_REQUEST;
}

enum err space_import_channel(struct command_context *ctx, const struct channel *channel)
{
    struct id_pair key = id_pair(channel->space, channel->id);
    struct standing who;
    struct account wall;
    struct bytes value;
    TRY(load(ctx, channel->space, &who));
    TRY(who.state.channels < LIMIT_SPACE_CHANNELS ? OK : ERR_LIMIT_REACHED);
    TRY(is_new(rows_get(ctx->rows, TABLE_CHANNEL, id_bytes(&channel->id), &value)));
    TRY(is_new(account_find(ctx->rows, channel->id, &wall)));
    TRY(id_is_none(channel->parent) ? OK : check_folder(ctx->rows, channel));
    TRY(check_overrides(ctx->rows, channel));
    TRY(note_members(ctx->rows, channel));
    TRY(packed_row_put(ctx->rows, TABLE_CHANNEL, id_bytes(&channel->id), channel_fields, channel));
    TRY(rows_put(ctx->rows, TABLE_SPACE_CHANNEL, id_pair_bytes(&key), BYTES_NONE));
    STATE_SET(&who.state, channels, who.state.channels + 1);
    return standing_save(ctx, &who, false);
}

bool space_is_importing(struct rows *rows, struct id space)
{
    struct space_state state = {0};
    return record_load(rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state) == OK &&
           state.closed;
}

enum err space_import_seal(struct command_context *ctx, struct id id, const struct history_seal *seal)
{
    struct channel channel = {0};
    struct buf seals = {0};
    struct bytes item;
    unsigned count = 0;
    TRY(record_load(ctx->rows, ctx->arena, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel));
    for (struct bytes rest = channel.seals; field_objects_next(&rest, &item);) {
        count++;
    }
    TRY(count < LIMIT_CHANNEL_SEALS ? OK : ERR_BAD_REQUEST);
    buf_add_bytes(&seals, channel.seals);
    field_objects_add(&seals, history_seal_fields, seal);
    CHANNEL_SET(&channel, seals, buf_bytes(&seals));
    enum err err = packed_row_put(ctx->rows, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel);
    buf_free(&seals);
    return err;
}

/* ---- people ---- */

static enum err check_roles(struct rows *rows, struct id space, const struct member *member)
{
    const struct bytes lists[] = {member->roles, member->restrictions};
    struct named named = {.len = 0};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        for (size_t at = 0; at + sizeof(struct id) <= lists[i].len; at += sizeof(struct id)) {
            struct id role;
            memcpy(role.b, lists[i].ptr + at, sizeof role.b);
            TRY(id_eq(role, space) ? ERR_BAD_REQUEST : name_role(rows, space, role, &named));
        }
    }
    return named.len <= LIMIT_ROLES_OF_MEMBER ? OK : ERR_LIMIT_REACHED;
}

enum err space_import_leaver(struct command_context *ctx, struct id space, const struct member *member)
{
    TRY(check_roles(ctx->rows, space, member));
    TRY(is_new(find(ctx->rows, TABLE_SPACE_MEMBER, space, member->id)));
    return member->roles.len == 0 ? OK : restrictions_put(ctx->rows, space, member->id, member->roles);
}

enum err space_import_ban(struct command_context *ctx, struct id space, const struct ban *ban)
{
    struct standing who;
    TRY(load(ctx, space, &who));
    TRY(who.state.bans < LIMIT_SPACE_BANS ? OK : ERR_LIMIT_REACHED);
    TRY(is_new(find(ctx->rows, TABLE_SPACE_BAN, space, ban->id)));
    TRY(is_new(find(ctx->rows, TABLE_SPACE_MEMBER, space, ban->id)));
    TRY(ban_store(ctx->rows, space, ban));
    STATE_SET(&who.state, bans, who.state.bans + 1);
    return standing_save(ctx, &who, false);
}

/* Who came in while the community was exported may stand in the file as banned, or as having left, too. */
enum err space_import_member(struct command_context *ctx, struct id space, const struct member *member)
{
    struct id_pair key = id_pair(space, member->id);
    struct member row = *member;
    struct standing who;
    TRY(load(ctx, space, &who));
    TRY(check_roles(ctx->rows, space, member));
    enum err err = find(ctx->rows, TABLE_SPACE_BAN, space, member->id);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    err = record_load(ctx->rows, ctx->arena, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &who.member);
    if (err == OK && !who.member.owner) {
        return ERR_CONFLICT;
    }
    TRY(err == ERR_NOT_FOUND ? member_add(ctx, &who, member->id, member->username, false) : err);
    if (who.member.owner) {
        MEMBER_SET(&row, owner, true);
    }
    TRY(member_index(ctx->rows, space, &who.member, rows_del));
    TRY(member_index(ctx->rows, space, &row, member_row_put));
    TRY(packed_row_put(ctx->rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &row));
    err = restrictions_erase(ctx->rows, space, member->id);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return standing_save(ctx, &who, false);
}

enum err space_import_end(struct command_context *ctx, struct id id, bool public)
{
    struct space space = {0};
    struct standing who;
    TRY(load(ctx, id, &who));
    TRY(record_load(ctx->rows, ctx->arena, TABLE_SPACE, id_bytes(&id), space_fields, &space));
    SPACE_SET(&space, public, public);
    TRY(packed_row_put(ctx->rows, TABLE_SPACE, id_bytes(&id), space_fields, &space));
    TRY(public ? rows_put(ctx->rows, TABLE_SPACE_PUBLIC, id_bytes(&id), BYTES_NONE) : OK);
    FIELD_CLEAR(space_state_fields, &who.state, struct space_state, closed);
    TRY(announce_space(ctx, id));
    return standing_save(ctx, &who, true);
}
