/* Writes and evaluates the seals of a channel's history. */
#include "actors/spaces/seal.h"

#include <sys/param.h>

#include "node/base/walk.h"

const struct field history_seal_fields[] = {
    FIELD_BLOB(1, history_seal, path, 0), FIELD_INT(2, history_seal, sealed_ms, 0, INT64_MAX, 0),
    FIELD_INT(3, history_seal, from_ms, 0, INT64_MAX, 0), FIELD_BLOB(4, history_seal, viewers, 0), FIELDS_END};

const struct field past_roles_fields[] = {FIELD_INT(1, past_roles, inherited_ms, 0, INT64_MAX, 0),
                                          FIELD_BLOB(2, past_roles, roles, 0),
                                          FIELD_BLOB(3, past_roles, restrictions, 0), FIELDS_END};

/* ---- sealing ---- */

static struct bytes move_to_arena(struct arena *arena, struct buf *buf)
{
    struct bytes copy = arena_copy(arena, buf_bytes(buf));
    buf_free(buf);
    return copy;
}

/* The default role is the oldest, so it comes first. Roles that view no more than it does are left out. */
static enum err copy_viewers(struct rows *rows, struct id space, struct buf *out)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_ROLE, id_bytes(&space));
    struct bytes id, value;
    int64_t default_ms = INT64_MAX;
    enum err err;
    while ((err = walk_next(&walk, &id, &value)) == OK) {
        struct space_role role = {0}, copy = {0};
        TRY(field_unpack(space_role_fields, value, &role));
        if ((role.rights & RIGHT_VIEW) == 0 || role.from_ms >= default_ms) {
            continue;
        }
        if (id_eq(role.id, space)) {
            default_ms = role.from_ms;
        }
        ROLE_SET(&copy, id, role.id);
        ROLE_SET(&copy, from_ms, role.from_ms);
        field_objects_add(out, space_role_fields, &copy);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Leaves out those of deleted roles, which members' rows may still name. */
static enum err copy_overrides(struct rows *rows, const struct channel *channel, struct buf *out)
{
    struct bytes rest = channel->overrides, item, value;
    while (field_objects_next(&rest, &item)) {
        struct override override = {0};
        TRY(field_unpack(override_fields, item, &override));
        struct id_pair key = id_pair(channel->space, override.role);
        enum err err = override.member ? OK : rows_get(rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), &value);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK && (((override.allow | override.deny) & RIGHT_VIEW) != 0 || override.again_ms != 0)) {
            field_objects_add(out, override_fields, &override);
        }
    }
    return OK;
}

static enum err add_to_path(struct rows *rows, const struct channel *channel, struct buf *path)
{
    struct channel copy = {0};
    struct buf overrides = {0};
    enum err err = copy_overrides(rows, channel, &overrides);
    CHANNEL_SET(&copy, overrides, buf_bytes(&overrides));
    CHANNEL_SET(&copy, from_ms, channel->from_ms);
    field_objects_add(path, channel_fields, &copy);
    buf_free(&overrides);
    return err;
}

static enum err copy_path(struct rows *rows, const struct channel *channel, struct buf *out)
{
    struct channel folder = {0};
    if (!id_is_none(channel->parent)) {
        enum err err = record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&channel->parent), channel_fields, &folder);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(add_to_path(rows, &folder, out));
    }
    return add_to_path(rows, channel, out);
}

static enum err seal_channel(struct command_context *ctx, struct channel *channel, struct bytes viewers,
                             int64_t from_ms)
{
    struct history_seal seal = {0};
    struct bytes rest = channel->seals, item;
    struct buf seals = {0};
    unsigned kept = 0;
    while (kept < LIMIT_CHANNEL_SEALS - 1 && field_objects_next(&rest, &item)) {
        kept++;
    }
    if (kept < LIMIT_CHANNEL_SEALS - 1) {
        struct buf path = {0};
        enum err copied = copy_path(ctx->rows, channel, &path);
        SEAL_SET(&seal, path, move_to_arena(ctx->arena, &path));
        SEAL_SET(&seal, viewers, viewers);
        TRY(copied);
    }
    SEAL_SET(&seal, sealed_ms, ctx->order_ms);
    SEAL_SET(&seal, from_ms, from_ms); /* not before that of a seal which it replaces: that one bound the heir */
    buf_add_bytes(&seals, bytes_of(channel->seals.ptr, channel->seals.len - rest.len));
    field_objects_add(&seals, history_seal_fields, &seal);
    CHANNEL_SET(channel, seals, buf_bytes(&seals));
    enum err err = packed_row_put(ctx->rows, TABLE_CHANNEL, id_bytes(&channel->id), channel_fields, channel);
    buf_free(&seals);
    return err;
}

enum err seals_add(struct command_context *ctx, struct id space, struct id heir)
{
    struct walk walk = walk_of(ctx->rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct standing who;
    struct bytes id, value;
    enum err err;
    TRY(standing_load(ctx->rows, ctx->arena, space, heir, &who));
    if ((who.rights & RIGHT_ADMINISTRATOR) != 0) {
        return OK; /* they gain nothing */
    }
    struct buf roles = {0};
    err = copy_viewers(ctx->rows, space, &roles);
    struct bytes viewers = move_to_arena(ctx->arena, &roles);
    TRY(err);
    while ((err = walk_next(&walk, &id, &value)) == OK) {
        struct channel channel = {0};
        unsigned rights = 0;
        int64_t from_ms = 0;
        TRY(record_load(ctx->rows, NULL, TABLE_CHANNEL, id, channel_fields, &channel));
        TRY(standing_in(ctx->rows, &who, &channel, &rights, &from_ms));
        if (channel.type != CHANNEL_FOLDER && (rights == 0 || from_ms > 0)) {
            TRY(seal_channel(ctx, &channel, viewers, rights == 0 ? ctx->order_ms + 1 : from_ms));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the roles that a member had ---- */

/* Errors: ERR_NOT_FOUND, they have not changed since, and *out has today's; ERR_LIMIT_REACHED, the list was full, so
 * they are unknown. */
static enum err find_past_roles(const struct member *member, int64_t at_ms, struct past_roles *out)
{
    struct bytes rest = member->past_roles, item;
    unsigned count = 0;
    for (; field_objects_next(&rest, &item); count++) {
        *out = (struct past_roles){0};
        TRY(field_unpack(past_roles_fields, item, out));
        if (out->inherited_ms >= at_ms) {
            return OK;
        }
    }
    PAST_SET(out, inherited_ms, at_ms);
    PAST_SET(out, roles, member->roles);
    PAST_SET(out, restrictions, member->restrictions);
    return count < LIMIT_CHANNEL_SEALS ? ERR_NOT_FOUND : ERR_LIMIT_REACHED;
}

enum err seals_keep_roles(struct arena *arena, struct standing *who)
{
    struct past_roles past = {0};
    struct buf list = {0};
    if (who->state.inherited_ms == 0 || who->member.joined_ms >= who->state.inherited_ms) {
        return OK;
    }
    enum err err = find_past_roles(&who->member, who->state.inherited_ms, &past);
    if (err != ERR_NOT_FOUND) {
        return err == ERR_LIMIT_REACHED ? OK : err;
    }
    buf_add_bytes(&list, who->member.past_roles);
    field_objects_add(&list, past_roles_fields, &past);
    MEMBER_SET(&who->member, past_roles, move_to_arena(arena, &list));
    return OK;
}

/* ---- reading ---- */

static size_t copy_ids(struct id *to, size_t room, struct bytes ids)
{
    size_t count = MIN(room, ids.len / sizeof *to);
    if (count > 0) {
        memcpy(to, ids.ptr, count * sizeof *to);
    }
    return count;
}

static enum err apply_viewers(struct standing *who, struct bytes viewers)
{
    struct bytes item;
    while (field_objects_next(&viewers, &item)) {
        struct space_role role = {0};
        TRY(field_unpack(space_role_fields, item, &role));
        bool holds = id_eq(role.id, who->space);
        for (size_t i = 0; i < who->roles_len; i++) {
            holds = holds || id_eq(role.id, who->roles[i]);
        }
        if (holds && (who->rights == 0 || role.from_ms < who->from_ms)) {
            who->rights = RIGHT_VIEW;
            who->from_ms = role.from_ms;
        }
    }
    return OK;
}

/* The time from which the member could read when the seal was made. INT64_MAX: not at all. */
static enum err find_past_access(const struct history_seal *seal, const struct standing *who, int64_t *out_ms)
{
    struct standing then = {.space = who->space, .member.id = who->member.id};
    struct past_roles past = {0};
    enum err err = find_past_roles(&who->member, seal->sealed_ms, &past);
    if (err == ERR_LIMIT_REACHED || who->member.joined_ms >= seal->sealed_ms) {
        *out_ms = INT64_MAX;
        return OK;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    then.roles_len = copy_ids(then.roles, LIMIT_ROLES_OF_MEMBER, past.roles);
    then.restrictions_len =
        copy_ids(then.roles + then.roles_len, LIMIT_ROLES_OF_MEMBER - then.roles_len, past.restrictions);
    TRY(apply_viewers(&then, seal->viewers));
    return standing_reads_from(&then, seal->path, out_ms);
}

enum err seals_apply(const struct channel *channel, const struct standing *who, int64_t *from_ms)
{
    struct bytes rest = channel->seals, item;
    while (field_objects_next(&rest, &item)) {
        struct history_seal seal = {0};
        int64_t past_ms;
        TRY(field_unpack(history_seal_fields, item, &seal));
        TRY(find_past_access(&seal, who, &past_ms));
        *from_ms = MAX(*from_ms, MIN(past_ms, seal.from_ms));
    }
    return OK;
}
