/* What always holds of the rows of spaces. */
#include "actors/spaces/direct_index.h"
#include "actors/spaces/inner.h"
#include "actors/spaces/invitee.h"
#include "actors/spaces/notify.h"
#include "node/base/walk.h"

static const struct id all = {{0}}; /* of a space, as in spaces_erase_later */

bool spaces_is_erased(struct rows *rows, struct id space, struct id what)
{
    struct id_pair one = id_pair(space, what), whole = id_pair(space, all);
    struct bytes value;
    return rows_get(rows, TABLE_SPACE_ERASE, id_pair_bytes(&one), &value) == OK ||
           rows_get(rows, TABLE_SPACE_ERASE, id_pair_bytes(&whole), &value) == OK;
}

enum err spaces_next(struct rows *rows, uint8_t table, struct id *space)
{
    struct bytes key, value;
    for (size_t i = sizeof space->b; i > 0 && ++space->b[i - 1] == 0; i--) { /* the id behind this one */
    }
    TRY(rows_seek_ge(rows, table, id_bytes(space), &key, &value));
    TRY(key.len >= sizeof space->b ? OK : ERR_CORRUPT);
    memcpy(space->b, key.ptr, sizeof space->b);
    return OK;
}

static bool has(struct rows *rows, uint8_t table, struct bytes key)
{
    struct bytes value;
    return rows_get(rows, table, key, &value) == OK;
}

static enum err is_there(struct rows *rows, uint8_t table, struct bytes key)
{
    return has(rows, table, key) ? OK : ERR_CORRUPT;
}

static enum err count_is(struct rows *rows, uint8_t table, struct bytes prefix, uint64_t wanted)
{
    uint64_t count;
    TRY(walk_count(rows, table, prefix, &count));
    return count == wanted ? OK : ERR_CORRUPT;
}

/* ---- each record has its index rows ---- */

static enum err check_member(struct rows *rows, struct id space, const struct member *member, uint64_t *out_names,
                             uint64_t *out_roles)
{
    TRY(member_index(rows, space, member, is_there));
    *out_names += member->nickname.len > 0 ? 2 : 1;
    for (size_t at = 0; at + sizeof(struct id) <= member->roles.len; at += sizeof(struct id)) {
        struct id role;
        memcpy(role.b, member->roles.ptr + at, sizeof role.b);
        struct id_pair key = id_pair(space, role);
        bool known = has(rows, TABLE_SPACE_ROLE, id_pair_bytes(&key)) || spaces_is_erased(rows, space, role);
        TRY(known ? OK : ERR_CORRUPT);
        ++*out_roles;
    }
    return OK;
}

static enum err check_members(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, BYTES_NONE);
    struct bytes key, value;
    uint64_t names = 0, roles = 0, direct = 0, members = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct member member = {0};
        struct id space;
        memcpy(space.b, key.ptr, sizeof space.b);
        TRY(field_unpack(member_fields, value, &member));
        TRY(check_member(rows, space, &member, &names, &roles));
        direct += member.direct;
        members++;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(count_is(rows, TABLE_SPACE_NAME, BYTES_NONE, names));
    TRY(count_is(rows, TABLE_SPACE_HOLDER, BYTES_NONE, roles));
    TRY(count_is(rows, TABLE_SPACE_DIRECT, BYTES_NONE, direct));
    return count_is(rows, TABLE_SPACE_BY_MEMBER, BYTES_NONE, members - direct);
}

static enum err check_channels(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_CHANNEL, BYTES_NONE);
    struct bytes key, value;
    uint64_t count = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct channel channel = {0}, folder = {0};
        TRY(field_unpack(channel_fields, value, &channel));
        struct id_pair index = id_pair(channel.space, channel.id);
        struct id parent = channel.parent, space = channel.space;
        TRY(is_there(rows, TABLE_SPACE_CHANNEL, id_pair_bytes(&index)));
        count++;
        if (id_is_none(parent) || spaces_is_erased(rows, channel.space, parent)) {
            continue;
        }
        TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&parent), channel_fields, &folder) == OK ? OK
                                                                                                     : ERR_CORRUPT);
        TRY(folder.type == CHANNEL_FOLDER && id_eq(folder.space, space) ? OK : ERR_CORRUPT);
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return count_is(rows, TABLE_SPACE_CHANNEL, BYTES_NONE, count);
}

static enum err check_invitations(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_INVITATION, BYTES_NONE);
    struct bytes key, value;
    uint64_t count = 0, personal = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct invitation invitation = {0};
        TRY(field_unpack(invitation_fields, value, &invitation));
        if (invitation_is_personal(&invitation)) {
            struct id_pair back = id_pair(invitation.invitee_id, invitation.id);
            TRY(is_there(rows, TABLE_SPACE_INVITEE, id_pair_bytes(&back)));
            personal++;
        }
        TRY(rows_get(rows, TABLE_INVITATION, invitation.digest, &value) == OK && bytes_eq(value, key) ? OK
                                                                                                      : ERR_CORRUPT);
        count++;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(count_is(rows, TABLE_SPACE_INVITEE, BYTES_NONE, personal));
    return count_is(rows, TABLE_INVITATION, BYTES_NONE, count);
}

static enum err check_webhooks(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_CHANNEL_WEBHOOK, BYTES_NONE);
    struct bytes key, value;
    uint64_t count = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct channel_webhook webhook = {0};
        TRY(field_unpack(channel_webhook_fields, value, &webhook));
        struct id_pair index = id_pair(webhook.channel, webhook.id);
        struct id channel = webhook.channel;
        TRY(is_there(rows, TABLE_CHANNEL, id_bytes(&channel)));
        TRY(is_there(rows, TABLE_CHANNEL_WEBHOOKS, id_pair_bytes(&index)));
        count++;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return count_is(rows, TABLE_CHANNEL_WEBHOOKS, BYTES_NONE, count);
}

/* A table of space | account, and its index of account | space. */
static enum err check_by_account(struct rows *rows, uint8_t table, uint8_t index)
{
    struct walk walk = walk_of(rows, table, BYTES_NONE);
    struct bytes key, value;
    uint64_t count = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct id space, account;
        memcpy(space.b, key.ptr, sizeof space.b);
        memcpy(account.b, key.ptr + sizeof space.b, sizeof account.b);
        struct id_pair back = id_pair(account, space);
        TRY(is_there(rows, index, id_pair_bytes(&back)));
        count++;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return count_is(rows, index, BYTES_NONE, count);
}

/* ---- spaces ---- */

/* A community has one owner, and its row names him. */
static enum err check_owner(struct rows *rows, const struct space *space)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_MEMBER, id_bytes(&space->id));
    struct bytes key, value;
    unsigned owners = 0;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct member member = {0};
        TRY(field_unpack(member_fields, value, &member));
        owners += member.owner;
        TRY(!member.owner || id_eq(member.id, space->owner_id) ? OK : ERR_CORRUPT);
    }
    return err != ERR_NOT_FOUND ? err : owners == 1 ? OK : ERR_CORRUPT;
}

static enum err check_space(struct rows *rows, struct id id, const struct space_state *state)
{
    struct space space = {0};
    struct id_pair everybody = id_pair(id, id);
    struct bytes key = id_bytes(&id);
    TRY(count_is(rows, TABLE_SPACE_MEMBER, key, (uint64_t)state->members));
    TRY(count_is(rows, TABLE_SPACE_CHANNEL, key, (uint64_t)state->channels));
    TRY(count_is(rows, TABLE_SPACE_ROLE, key, state->direct ? 0 : 1 + (uint64_t)state->roles));
    TRY(count_is(rows, TABLE_SPACE_INVITATION, key, (uint64_t)state->invitations));
    TRY(count_is(rows, TABLE_SPACE_BAN, key, (uint64_t)state->bans));
    if (state->direct) {
        return has(rows, TABLE_SPACE, key) || state->members == 0 ? ERR_CORRUPT : OK;
    }
    TRY(is_there(rows, TABLE_SPACE_ROLE, id_pair_bytes(&everybody)));
    TRY(record_load(rows, NULL, TABLE_SPACE, key, space_fields, &space) == OK ? OK : ERR_CORRUPT);
    TRY(has(rows, TABLE_SPACE_PUBLIC, key) == space.public ? OK : ERR_CORRUPT);
    return check_owner(rows, &space);
}

/* What belongs to no space is being erased. */
static enum err check_orphans(struct rows *rows)
{
    static const uint8_t tables[] = {TABLE_SPACE,         TABLE_SPACE_MEMBER,     TABLE_SPACE_ROLE,
                                     TABLE_SPACE_CHANNEL, TABLE_SPACE_INVITATION, TABLE_SPACE_BAN,
                                     TABLE_SPACE_PUBLIC,  TABLE_SPACE_AUDIT,      TABLE_SPACE_LEFT};
    for (size_t i = 0; i < ARRAY_LEN(tables); i++) {
        struct id space = {{0}};
        enum err err;
        while ((err = spaces_next(rows, tables[i], &space)) == OK) {
            TRY(has(rows, TABLE_SPACE_STATE, id_bytes(&space)) != spaces_is_erased(rows, space, all) ? OK
                                                                                                     : ERR_CORRUPT);
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

enum err spaces_check(struct rows *rows, struct arena *arena)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_STATE, BYTES_NONE);
    struct bytes key, value;
    uint64_t gone;
    enum err err;
    (void)arena;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct space_state state = {0};
        struct id id;
        memcpy(id.b, key.ptr, sizeof id.b);
        TRY(field_unpack(space_state_fields, value, &state));
        TRY(check_space(rows, id, &state));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(check_members(rows));
    TRY(direct_index_check(rows));
    TRY(notify_index_check(rows));
    TRY(check_channels(rows));
    TRY(check_invitations(rows));
    TRY(check_webhooks(rows));
    TRY(check_by_account(rows, TABLE_SPACE_BAN, TABLE_SPACE_BANNED));
    TRY(check_by_account(rows, TABLE_SPACE_LEFT, TABLE_SPACE_LEFT_BY));
    TRY(check_orphans(rows));
    TRY(walk_count(rows, TABLE_SPACE_GONE, BYTES_NONE, &gone));
    return count_is(rows, TABLE_SPACE_GONE_AGE, BYTES_NONE, gone);
}
