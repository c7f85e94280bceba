/* What was deleted is seen by nobody any more, but may have very many rows: an alarm erases them in steps. */
#include "actors/services/page_budget.h"
#include "actors/shared/alarm_backlog.h"
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

/* The first row of a table below an id. ERR_NOT_FOUND: there is none. */
static enum err first_of(struct rows *rows, uint8_t table, struct id prefix, struct id *out, struct bytes *out_value)
{
    struct walk walk = walk_of(rows, table, id_bytes(&prefix));
    struct bytes rest;
    TRY(walk_next(&walk, &rest, out_value));
    TRY(rest.len == sizeof *out ? OK : ERR_CORRUPT);
    memcpy(out->b, rest.ptr, sizeof out->b);
    return OK;
}

static enum err erase_member(struct rows *rows, struct arena *arena, struct id space)
{
    struct member member = {0};
    struct bytes value;
    struct id id;
    TRY(first_of(rows, TABLE_SPACE_MEMBER, space, &id, &value));
    TRY(field_unpack(member_fields, arena_copy(arena, value), &member));
    return member_erase(rows, space, &member);
}

static enum err erase_role(struct rows *rows, struct arena *arena, struct id space)
{
    struct bytes value;
    struct id id;
    (void)arena;
    TRY(first_of(rows, TABLE_SPACE_ROLE, space, &id, &value));
    struct id_pair key = id_pair(space, id);
    return rows_del(rows, TABLE_SPACE_ROLE, id_pair_bytes(&key));
}

static enum err erase_channel(struct rows *rows, struct arena *arena, struct id space)
{
    struct channel channel = {0};
    struct bytes value;
    struct id id;
    (void)arena;
    TRY(first_of(rows, TABLE_SPACE_CHANNEL, space, &id, &value));
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel));
    return channel_erase(rows, &channel);
}

static enum err erase_invitation(struct rows *rows, struct arena *arena, struct id space)
{
    struct invitation invitation = {0};
    struct bytes value;
    struct id id;
    TRY(first_of(rows, TABLE_SPACE_INVITATION, space, &id, &value));
    TRY(field_unpack(invitation_fields, arena_copy(arena, value), &invitation));
    return invitation_erase(rows, space, &invitation);
}

static enum err erase_ban(struct rows *rows, struct arena *arena, struct id space)
{
    struct bytes value;
    struct id id;
    (void)arena;
    TRY(first_of(rows, TABLE_SPACE_BAN, space, &id, &value));
    return ban_erase(rows, space, id);
}

static enum err erase_leaver(struct rows *rows, struct arena *arena, struct id space)
{
    struct bytes value;
    struct id id;
    (void)arena;
    TRY(first_of(rows, TABLE_SPACE_LEFT, space, &id, &value));
    return restrictions_erase(rows, space, id);
}

static enum err erase_audit_line(struct rows *rows, struct arena *arena, struct id space)
{
    struct bytes value;
    struct id id;
    (void)arena;
    TRY(first_of(rows, TABLE_SPACE_AUDIT, space, &id, &value));
    struct id_pair key = id_pair(space, id);
    return rows_del(rows, TABLE_SPACE_AUDIT, id_pair_bytes(&key));
}

/* One thing that belongs to the space. ERR_NOT_FOUND: nothing is left. */
static enum err erase_part(struct rows *rows, struct arena *arena, struct id space)
{
    static enum err (*const parts[])(struct rows *, struct arena *, struct id) = {
        erase_member, erase_channel, erase_invitation, erase_ban, erase_leaver, erase_audit_line, erase_role};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        enum err err = parts[i](rows, arena, space);
        if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    return ERR_NOT_FOUND;
}

/* Its messages go as those of a channel of its id. */
static enum err erase_direct(struct rows *rows, struct arena *arena, struct id space)
{
    enum err err = erase_member(rows, arena, space);
    if (err == ERR_NOT_FOUND) {
        TRY(rows_put(rows, TABLE_CHANNEL_ERASED, id_bytes(&space), BYTES_NONE));
    }
    return err;
}

/* What was in a folder: in one pass, as a space has few channels. */
static enum err erase_children(struct rows *rows, struct id space, struct id folder)
{
    struct walk walk = walk_of(rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    struct space_state state = {0};
    struct bytes rest, value;
    enum err err = record_load(rows, NULL, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state);
    if (err != OK) {
        return err; /* the space was deleted since: its channels go with it */
    }
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        struct channel channel = {0};
        TRY(rows_get(rows, TABLE_CHANNEL, rest, &value));
        TRY(field_unpack(channel_fields, value, &channel));
        if (id_eq(channel.parent, folder)) {
            TRY(channel_erase(rows, &channel));
            state.channels--;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(packed_row_put(rows, TABLE_SPACE_STATE, id_bytes(&space), space_state_fields, &state));
    return ERR_NOT_FOUND;
}

static enum err erase_some(struct command_context *ctx, struct id space, struct id what, enum erase_type type)
{
    if (type == ERASE_SPACE || type == ERASE_DIRECT) { /* members go first, one with each call */
        TRY(announce_erased_member(ctx, space,
                                   type == ERASE_SPACE ? ACTIVITY_SPACE_DELETED : ACTIVITY_CONVERSATION_REMOVED));
    }
    switch (type) {
    case ERASE_SPACE: return erase_part(ctx->rows, ctx->arena, space);
    case ERASE_DIRECT: return erase_direct(ctx->rows, ctx->arena, space);
    case ERASE_FOLDER: return erase_children(ctx->rows, space, what);
    case ERASE_ROLE: return role_erase_holder(ctx->rows, ctx->arena, space, what);
    }
    return ERR_CORRUPT;
}

/* ---- the alarm ---- */

const struct field spaces_erase_fields[] = {FIELDS_END};

int64_t spaces_erase_due(struct rows *rows)
{
    struct bytes key, value;
    return rows_seek_ge(rows, TABLE_SPACE_ERASE, BYTES_NONE, &key, &value) == OK ? 0 : INT64_MAX;
}

enum err spaces_erase_later(struct rows *rows, struct id space, struct id what, enum erase_type type)
{
    struct id_pair key = id_pair(space, what);
    uint8_t value = (uint8_t)type;
    return rows_put(rows, TABLE_SPACE_ERASE, id_pair_bytes(&key), bytes_of(&value, 1));
}

enum err spaces_erase(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct bytes key, value;
    struct id_pair pair;
    struct id space, what;
    (void)in;
    (void)reply;
    enum err err = rows_seek_ge(ctx->rows, TABLE_SPACE_ERASE, BYTES_NONE, &key, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(key.len == sizeof pair.b && value.len == 1 ? OK : ERR_CORRUPT);
    enum erase_type type = (enum erase_type)value.ptr[0];
    memcpy(pair.b, key.ptr, sizeof pair.b);
    memcpy(space.b, pair.b, sizeof space.b);
    memcpy(what.b, pair.b + sizeof space.b, sizeof what.b);
    for (unsigned left = context_batch_size(ctx, LIMIT_SPACE_ERASE_STEP); left > 0 && err == OK; left--) {
        err = erase_some(ctx, space, what, type);
    }
    if (err == ERR_NOT_FOUND && type == ERASE_SPACE) { /* its pictures go as what is in its channels */
        TRY(rows_put(ctx->rows, TABLE_CHANNEL_ERASED, id_bytes(&space), BYTES_NONE));
    }
    return err == ERR_NOT_FOUND ? rows_del(ctx->rows, TABLE_SPACE_ERASE, id_pair_bytes(&pair)) : err;
}

static enum err send_erase(struct procedure *p)
{
    struct erase_state *st = p->state;
    struct address address = {((const struct alarm_in *)p->in)->partition, BYTES_LIT("erase")};
    procedure_command(p, KIND_SPACES, SPACES_DO_ERASE, address, &st->none, false);
    return OK;
}

static enum err continue_erasing(struct procedure *p)
{
    return alarm_continue_if_due(p, spaces_erase_due);
}

const struct step spaces_erase_steps[] = {{"command", send_erase, false},
                                          {"applied", step_await_alarm_command, false},
                                          {"continue", continue_erasing, false},
                                          {0}};
