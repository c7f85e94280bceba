/* Nobody gets rid of what a role denies him by his own doing. When he goes, the community remembers the roles that deny
 * him something. When he comes back, he has those again that allow nothing. The others are his restrictions: what
 * channels deny them holds for him, and nothing else of them does. */
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

/* ---- what roles do ---- */

/* Some roles that exist. */
struct effects {
    struct effect {
        struct id role;
        bool allows, denies; /* anything, anywhere */
    } list[LIMIT_ROLES_OF_MEMBER];
    size_t len;
};

static enum err add_roles(struct rows *rows, struct id space, struct bytes ids, struct effects *effects)
{
    for (size_t at = 0; at + sizeof(struct id) <= ids.len && effects->len < ARRAY_LEN(effects->list);
         at += sizeof(struct id)) {
        struct space_role role = {0};
        struct id id;
        memcpy(id.b, ids.ptr + at, sizeof id.b);
        struct id_pair key = id_pair(space, id);
        enum err err = record_load(rows, NULL, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, &role);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK) {
            effects->list[effects->len++] = (struct effect){.role = id, .allows = role.rights != 0};
        }
    }
    return OK;
}

static enum err ask_channel(struct rows *rows, struct bytes id, struct effects *effects)
{
    struct channel channel = {0};
    struct bytes item;
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id, channel_fields, &channel));
    enum err err = id_is_none(channel.parent) ? OK : rows_get(rows, TABLE_CHANNEL, id_bytes(&channel.parent), &item);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* what is in a deleted folder is gone with it */
    }
    while (field_objects_next(&channel.overrides, &item)) {
        struct override said = {0};
        TRY(field_unpack(override_fields, item, &said));
        for (size_t i = 0; i < effects->len; i++) {
            struct effect *effect = &effects->list[i];
            if (id_eq(effect->role, said.role)) {
                effect->allows = effect->allows || said.allow != 0;
                effect->denies = effect->denies || said.deny != 0 || said.again_ms != 0; /* or hides history */
            }
        }
    }
    return OK;
}

/* In one pass, as a space has few channels. */
static enum err ask_channels(struct rows *rows, struct id space, struct effects *effects)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct bytes rest, value;
    enum err err = OK;
    while (effects->len > 0 && (err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(ask_channel(rows, rest, effects));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err role_effect(struct rows *rows, struct id space, struct id role, bool *out_allows, bool *out_denies)
{
    struct effects effects = {.len = 0};
    TRY(add_roles(rows, space, id_bytes(&role), &effects));
    TRY(ask_channels(rows, space, &effects));
    *out_allows = effects.list[0].allows;
    *out_denies = effects.list[0].denies;
    return OK;
}

/* ---- going, and coming back ---- */

enum err restrictions_put(struct rows *rows, struct id space, struct id account, struct bytes roles)
{
    struct id_pair key = id_pair(space, account), back = id_pair(account, space);
    TRY(rows_put(rows, TABLE_SPACE_LEFT, id_pair_bytes(&key), roles));
    return rows_put(rows, TABLE_SPACE_LEFT_BY, id_pair_bytes(&back), BYTES_NONE);
}

enum err restrictions_keep(struct rows *rows, struct id space, const struct member *member)
{
    struct effects effects = {.len = 0};
    struct id kept[LIMIT_ROLES_OF_MEMBER];
    size_t len = 0;
    TRY(add_roles(rows, space, member->roles, &effects));
    TRY(add_roles(rows, space, member->restrictions, &effects));
    TRY(ask_channels(rows, space, &effects));
    for (size_t i = 0; i < effects.len; i++) {
        if (effects.list[i].denies) {
            kept[len++] = effects.list[i].role;
        }
    }
    return len == 0 ? OK : restrictions_put(rows, space, member->id, bytes_of(kept, len * sizeof *kept));
}

enum err restrictions_erase(struct rows *rows, struct id space, struct id account)
{
    struct id_pair key = id_pair(space, account), back = id_pair(account, space);
    TRY(rows_del(rows, TABLE_SPACE_LEFT, id_pair_bytes(&key)));
    return rows_del(rows, TABLE_SPACE_LEFT_BY, id_pair_bytes(&back));
}

/* Those that deny something, and allow something too or nothing. Arena memory. */
static struct bytes denying(struct arena *arena, const struct effects *effects, bool allows)
{
    struct id ids[LIMIT_ROLES_OF_MEMBER];
    size_t len = 0;
    for (size_t i = 0; i < effects->len; i++) {
        if (effects->list[i].denies && effects->list[i].allows == allows) {
            ids[len++] = effects->list[i].role;
        }
    }
    return len == 0 ? BYTES_NONE : arena_copy(arena, bytes_of(ids, len * sizeof *ids));
}

enum err restrictions_restore(struct command_context *ctx, struct id space, struct member *member)
{
    struct id_pair key = id_pair(space, member->id);
    struct effects effects = {.len = 0};
    struct bytes kept;
    enum err err = rows_get(ctx->rows, TABLE_SPACE_LEFT, id_pair_bytes(&key), &kept);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(add_roles(ctx->rows, space, kept, &effects));
    TRY(ask_channels(ctx->rows, space, &effects));
    TRY(restrictions_erase(ctx->rows, space, member->id));
    MEMBER_SET(member, restrictions, denying(ctx->arena, &effects, true));
    return member_set_roles(ctx->rows, space, member, denying(ctx->arena, &effects, false));
}
