/* Some rows are lost to damage: the indexes are made anew, and what is missing of a space is replaced such that nobody
 * may do more than before. */
#include "actors/spaces/direct_index.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/invitee.h"
#include "actors/spaces/notify.h"
#include "node/base/walk.h"

static const struct id all = {{0}}; /* of a space, as in spaces_erase_later */

static enum err is_missing(struct rows *rows, uint8_t table, struct bytes key, bool *out)
{
    struct bytes value;
    enum err err = rows_get(rows, table, key, &value);
    *out = err == ERR_NOT_FOUND;
    return *out ? OK : err;
}

static enum err drop(struct rows *rows, uint8_t table, struct bytes key)
{
    enum err err = rows_del(rows, table, key);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the indexes ---- */

/* A deleted role whose holders would be forgotten is none of his any more. */
static enum err repair_member(struct rows *rows, struct id space, struct member *member)
{
    struct id left[LIMIT_ROLES_OF_MEMBER];
    struct id_pair key = id_pair(space, member->id);
    size_t len = 0;
    for (size_t at = 0; at + sizeof(struct id) <= member->roles.len && len < ARRAY_LEN(left); at += sizeof(struct id)) {
        bool missing;
        memcpy(left[len].b, member->roles.ptr + at, sizeof left[len].b);
        struct id_pair role = id_pair(space, left[len]);
        TRY(is_missing(rows, TABLE_SPACE_ROLE, id_pair_bytes(&role), &missing));
        len += !missing;
    }
    MEMBER_SET(member, roles, bytes_of(left, len * sizeof left[0]));
    TRY(packed_row_put(rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, member));
    return member_index(rows, space, member, member_row_put);
}

static enum err repair_members(struct rows *rows, struct arena *arena)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct member member = {0};
        struct id space;
        memcpy(space.b, key.ptr, sizeof space.b);
        TRY(field_unpack(member_fields, arena_copy(arena, value), &member));
        TRY(repair_member(rows, space, &member));
        arena_reset(arena);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Nobody knows any more who could view what was in it: administrators can, and decide. */
static enum err put_closed_folder(struct rows *rows, struct id space, struct id id)
{
    struct channel folder = {0};
    struct override closed = {0};
    struct buf overrides = {0};
    struct id_pair index = id_pair(space, id);
    OVERRIDE_SET(&closed, role, space);
    OVERRIDE_SET(&closed, allow, 0);
    OVERRIDE_SET(&closed, deny, CHANNEL_RIGHTS);
    field_objects_add(&overrides, override_fields, &closed);
    CHANNEL_SET(&folder, id, id);
    CHANNEL_SET(&folder, space, space);
    CHANNEL_SET(&folder, type, CHANNEL_FOLDER);
    CHANNEL_SET(&folder, name, BYTES_LIT("recovered"));
    CHANNEL_SET(&folder, topic, BYTES_NONE);
    CHANNEL_SET(&folder, position, 0);
    CHANNEL_SET(&folder, overrides, buf_bytes(&overrides));
    CHANNEL_SET(&folder, created_at, 0);
    CHANNEL_SET(&folder, updated_at, 0);
    enum err err = packed_row_put(rows, TABLE_CHANNEL, id_bytes(&id), channel_fields, &folder);
    buf_free(&overrides);
    TRY(err);
    return rows_put(rows, TABLE_SPACE_CHANNEL, id_pair_bytes(&index), BYTES_NONE);
}

static enum err repair_channels(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_CHANNEL, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct channel channel = {0};
        bool missing = false;
        TRY(field_unpack(channel_fields, value, &channel));
        struct id space = channel.space, parent = channel.parent;
        struct id_pair index = id_pair(space, channel.id);
        TRY(rows_put(rows, TABLE_SPACE_CHANNEL, id_pair_bytes(&index), BYTES_NONE));
        TRY(id_is_none(parent) ? OK : is_missing(rows, TABLE_CHANNEL, id_bytes(&parent), &missing));
        if (missing && !spaces_is_erased(rows, space, parent)) {
            TRY(put_closed_folder(rows, space, parent));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err repair_invitations(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_INVITATION, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    TRY(walk_erase(rows, TABLE_SPACE_INVITEE, BYTES_NONE));
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct invitation invitation = {0};
        uint8_t digest[DIGEST_BYTES];
        struct id space;
        memcpy(space.b, key.ptr, sizeof space.b);
        TRY(field_unpack(invitation_fields, value, &invitation));
        TRY(invitation.digest.len == sizeof digest ? OK : ERR_CORRUPT);
        memcpy(digest, invitation.digest.ptr, sizeof digest);
        TRY(rows_put(rows, TABLE_INVITATION, bytes_of(digest, sizeof digest), walk_key(&walk)));
        TRY(invitation_is_personal(&invitation) ? invitee_index(rows, space, &invitation) : OK);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* A webhook without a channel goes. */
static enum err repair_webhooks(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_CHANNEL_WEBHOOK, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct channel_webhook webhook = {0};
        bool missing;
        TRY(field_unpack(channel_webhook_fields, value, &webhook));
        struct id channel = webhook.channel;
        struct id_pair index = id_pair(channel, webhook.id);
        TRY(is_missing(rows, TABLE_CHANNEL, id_bytes(&channel), &missing));
        TRY(missing ? rows_del(rows, TABLE_CHANNEL_WEBHOOK, walk_key(&walk))
                    : rows_put(rows, TABLE_CHANNEL_WEBHOOKS, id_pair_bytes(&index), BYTES_NONE));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* A table of space | account, and its index of account | space. */
static enum err repair_by_account(struct rows *rows, uint8_t table, uint8_t index)
{
    struct walk walk = walk_of(rows, table, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct id_pair back;
        memcpy(back.b, key.ptr + sizeof(struct id), sizeof(struct id));
        memcpy(back.b + sizeof(struct id), key.ptr, sizeof(struct id));
        TRY(rows_put(rows, index, id_pair_bytes(&back), BYTES_NONE));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- spaces ---- */

/* The owner, by the space's row if that is there, else by his own. ERR_NOT_FOUND: both are lost. */
static enum err find_owner(struct rows *rows, struct arena *arena, struct id id, const struct space *space,
                           struct member *out)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&id));
    struct bytes key, value;
    *out = (struct member){0};
    if (!id_is_none(space->owner_id)) {
        struct id_pair owner = id_pair(id, space->owner_id);
        MEMBER_SET(out, id, space->owner_id);
        MEMBER_SET(out, username, space->owner);
        MEMBER_SET(out, joined_at, space->created_at);
        enum err err = record_load(rows, arena, TABLE_SPACE_MEMBER, id_pair_bytes(&owner), member_fields, out);
        return err == ERR_NOT_FOUND ? OK : err;
    }
    do {
        TRY(walk_next(&walk, &key, &value));
        *out = (struct member){0};
        TRY(field_unpack(member_fields, arena_copy(arena, value), out));
    } while (!out->owner);
    return OK;
}

static enum err repair_everybody(struct rows *rows, struct id space)
{
    struct space_role role = {0};
    struct id_pair key = id_pair(space, space);
    bool missing;
    TRY(is_missing(rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), &missing));
    ROLE_SET(&role, id, space);
    ROLE_SET(&role, name, BYTES_LIT("everybody"));
    ROLE_SET(&role, rights, 0);
    ROLE_SET(&role, position, 0);
    return missing ? packed_row_put(rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), space_role_fields, &role) : OK;
}

static enum err repair_community(struct rows *rows, struct arena *arena, struct id id)
{
    struct space space = {0};
    struct member owner;
    enum err err = record_load(rows, arena, TABLE_SPACE, id_bytes(&id), space_fields, &space);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    bool missing = err == ERR_NOT_FOUND;
    TRY(find_owner(rows, arena, id, &space, &owner));
    MEMBER_SET(&owner, owner, true);
    TRY(repair_member(rows, id, &owner));
    if (missing) {
        SPACE_SET(&space, id, id);
        SPACE_SET(&space, name, BYTES_LIT("recovered"));
        SPACE_SET(&space, description, BYTES_NONE);
        SPACE_SET(&space, public, false);
        SPACE_SET(&space, owner, owner.username);
        SPACE_SET(&space, owner_id, owner.id);
        SPACE_SET(&space, created_at, 0);
        SPACE_SET(&space, updated_at, 0);
        TRY(packed_row_put(rows, TABLE_SPACE, id_bytes(&id), space_fields, &space));
    }
    TRY(space.public ? rows_put(rows, TABLE_SPACE_PUBLIC, id_bytes(&id), BYTES_NONE) : OK);
    return repair_everybody(rows, id);
}

static enum err repair_counts(struct rows *rows, struct id id, struct space_state *state)
{
    uint64_t members, channels, roles, invitations, bans;
    TRY(walk_count(rows, TABLE_SPACE_MEMBER, id_bytes(&id), &members));
    TRY(walk_count(rows, TABLE_SPACE_CHANNEL, id_bytes(&id), &channels));
    TRY(walk_count(rows, TABLE_SPACE_ROLE, id_bytes(&id), &roles));
    TRY(walk_count(rows, TABLE_SPACE_INVITATION, id_bytes(&id), &invitations));
    TRY(walk_count(rows, TABLE_SPACE_BAN, id_bytes(&id), &bans));
    STATE_SET(state, members, (int64_t)members);
    STATE_SET(state, channels, (int64_t)channels);
    STATE_SET(state, roles, state->direct ? 0 : (int64_t)roles - 1);
    STATE_SET(state, invitations, (int64_t)invitations);
    STATE_SET(state, bans, (int64_t)bans);
    return packed_row_put(rows, TABLE_SPACE_STATE, id_bytes(&id), space_state_fields, state);
}

static enum err give_up(struct rows *rows, struct id id, bool direct)
{
    TRY(drop(rows, TABLE_SPACE, id_bytes(&id)));
    TRY(drop(rows, TABLE_SPACE_STATE, id_bytes(&id)));
    TRY(drop(rows, TABLE_SPACE_PUBLIC, id_bytes(&id)));
    return spaces_is_erased(rows, id, all) ? OK
                                           : spaces_erase_later(rows, id, all, direct ? ERASE_DIRECT : ERASE_SPACE);
}

static enum err repair_space(struct rows *rows, struct arena *arena, struct id id)
{
    struct space_state state = {0};
    struct member member = {0};
    struct walk members = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&id));
    struct bytes key, value;
    if (spaces_is_erased(rows, id, all)) {
        return give_up(rows, id, false);
    }
    enum err err = record_load(rows, arena, TABLE_SPACE_STATE, id_bytes(&id), space_state_fields, &state);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    err = walk_next(&members, &key, &value);
    err = err == OK ? field_unpack(member_fields, value, &member) : err;
    if (err == OK && member.direct) {
        STATE_SET(&state, direct, true);
    }
    err = err == OK && !state.direct ? repair_community(rows, arena, id) : err;
    if (err == ERR_NOT_FOUND) {
        return give_up(rows, id, state.direct);
    }
    TRY(err);
    return repair_counts(rows, id, &state);
}

enum err spaces_repair(struct rows *rows)
{
    static const uint8_t indexes[] = {TABLE_SPACE_BY_MEMBER, TABLE_SPACE_DIRECT,     TABLE_SPACE_NAME,
                                      TABLE_SPACE_HOLDER,    TABLE_SPACE_CHANNEL,    TABLE_SPACE_PUBLIC,
                                      TABLE_INVITATION,      TABLE_SPACE_BANNED,     TABLE_SPACE_GONE,
                                      TABLE_SPACE_GONE_AGE,  TABLE_CHANNEL_WEBHOOKS, TABLE_SPACE_LEFT_BY};
    static const uint8_t tables[] = {TABLE_SPACE,      TABLE_SPACE_STATE,   TABLE_SPACE_MEMBER,
                                     TABLE_SPACE_ROLE, TABLE_SPACE_CHANNEL, TABLE_SPACE_INVITATION,
                                     TABLE_SPACE_BAN,  TABLE_SPACE_AUDIT,   TABLE_SPACE_LEFT};
    struct arena arena = {0};
    enum err err = OK;
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        TRY(walk_erase(rows, indexes[i], BYTES_NONE));
    }
    TRY(direct_index_reset(rows));
    TRY(index_reset(rows, &notify_index));
    err = repair_members(rows, &arena);
    err = err == OK ? repair_channels(rows) : err;
    err = err == OK ? repair_invitations(rows) : err;
    err = err == OK ? repair_by_account(rows, TABLE_SPACE_BAN, TABLE_SPACE_BANNED) : err;
    err = err == OK ? repair_by_account(rows, TABLE_SPACE_LEFT, TABLE_SPACE_LEFT_BY) : err;
    err = err == OK ? repair_webhooks(rows) : err;
    for (size_t i = 0; i < ARRAY_LEN(tables) && err == OK; i++) {
        struct id space = {{0}};
        while (err == OK && (err = spaces_next(rows, tables[i], &space)) == OK) {
            err = repair_space(rows, &arena, space);
            arena_reset(&arena);
        }
        err = err == ERR_NOT_FOUND ? OK : err;
    }
    arena_close(&arena);
    return err;
}
