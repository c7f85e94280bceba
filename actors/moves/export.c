/* A community as a list of items, page by page. */
#include <sys/param.h>

#include "actors/auth/auth.h"
#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "actors/hint.h"
#include "actors/messages/limits.h"
#include "actors/messages/live.h"
#include "actors/messages/search.h"
#include "actors/moves/inner.h"
#include "actors/spaces/seal.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/walk.h"

#define SPACE_PATH FIELD_ID(1, move_export_in, id, FIELD_QUERY | FIELD_REQUIRED)
const struct field move_export_fields[] = {SPACE_PATH, FIELD_CURSOR(2, move_export_in), FIELDS_END};
const struct field move_file_fields[] = {SPACE_PATH, FIELD_ID(3, move_export_in, file, FIELD_QUERY | FIELD_REQUIRED),
                                         FIELDS_END};

struct move_page {
    struct fieldset set;
    struct bytes items, next_cursor;
};
const struct field move_page_fields[] = {FIELD_OBJECTS(1, move_page, items, move_item_fields, struct move_item, 0,
                                                       LIMIT_MOVE_ITEMS + LIMIT_MESSAGE_FILES + 1, FIELD_REQUIRED),
                                         FIELD_STRING(2, move_page, next_cursor, 1, LIMIT_CURSOR_CHARS, 0),
                                         FIELDS_NAMED("SpaceExport")};

enum stage {
    STAGE_SPACE,
    STAGE_ROLES,
    STAGE_FOLDERS,
    STAGE_CHANNELS,
    STAGE_LEAVERS,
    STAGE_BANS,
    STAGE_MEMBERS,
    STAGE_PICTURES,
    STAGE_MESSAGES,
    STAGE_DONE
};

/* The cursor has these members, in this order. */
struct place {
    uint8_t stage;
    int64_t
        until_ms; /* messages that are written later are left out: they might be for fewer eyes than the file says */
    int64_t rights_rose; /* of the community, at the first page */
    struct id last;      /* the key of the last row of the stage; of messages: the channel */
    struct id message;   /* the last one of that channel */
    uint8_t reaction[1 + LIMIT_EMOJI_BYTES + sizeof(struct id) + 1]; /* its next one is not before this */
    size_t reaction_len;
};
enum { PLACE_HEAD = 1 + 8 + 8 + 2 * sizeof(struct id) };

struct exporting {
    struct query_context *ctx;
    struct rows *rows;
    struct id space;
    struct space_state state;
    struct place at;
    struct buf items, list; /* list: of the item that is being made */
    int items_len;
};

/* ---- the cursor ---- */

static bool read_place(struct bytes cursor, struct place *out)
{
    uint8_t raw[PLACE_HEAD + sizeof out->reaction];
    size_t len;
    if (!text_base64url_decode(cursor, raw, sizeof raw, &len) || len < PLACE_HEAD) {
        return false;
    }
    out->stage = raw[0];
    out->until_ms = (int64_t)get_be(raw + 1, 8);
    out->rights_rose = (int64_t)get_be(raw + 9, 8);
    memcpy(out->last.b, raw + 17, sizeof out->last.b);
    memcpy(out->message.b, raw + 17 + sizeof out->last.b, sizeof out->message.b);
    out->reaction_len = len - PLACE_HEAD;
    memcpy(out->reaction, raw + PLACE_HEAD, out->reaction_len);
    return out->stage > STAGE_SPACE && out->stage < STAGE_DONE;
}

static struct bytes write_place(const struct place *at, struct arena *arena)
{
    struct buf raw = {0}, text = {0};
    buf_add(&raw, &at->stage, 1);
    buf_add_be(&raw, 8, (uint64_t)at->until_ms);
    buf_add_be(&raw, 8, (uint64_t)at->rights_rose);
    buf_add_bytes(&raw, id_bytes(&at->last));
    buf_add_bytes(&raw, id_bytes(&at->message));
    buf_add(&raw, at->reaction, at->reaction_len);
    text_base64url_add(&text, buf_bytes(&raw));
    struct bytes out = arena_copy(arena, buf_bytes(&text));
    buf_free(&raw);
    buf_free(&text);
    return out;
}

/* The row behind this one, among those whose keys are two ids. ERR_NOT_FOUND: there is none. */
static enum err next_row(struct rows *rows, uint8_t table, struct id prefix, struct id *last, struct bytes *out_value)
{
    struct walk walk = walk_of(rows, table, id_bytes(&prefix));
    uint8_t from[sizeof last->b + 1] = {0};
    struct bytes rest;
    memcpy(from, last->b, sizeof last->b);
    walk_begin(&walk, bytes_of(from, sizeof from));
    TRY(walk_next(&walk, &rest, out_value));
    TRY(rest.len == sizeof last->b ? OK : ERR_CORRUPT);
    memcpy(last->b, rest.ptr, sizeof last->b);
    return OK;
}

/* ---- items. ERR_NOT_FOUND: the row is of something that was deleted, and gives none ---- */

#define ADD_ITEM(e, member, value)                                \
    do {                                                          \
        struct move_item item_ = {0};                             \
        MOVE_SET(move_item, &item_, member, value);               \
        field_objects_add(&(e)->items, move_item_fields, &item_); \
        (e)->items_len++;                                         \
    } while (0)
#define COPY(type, to, from, member) MOVE_SET(type, to, member, (from)->member)

static struct bytes append(struct exporting *e, struct bytes list, const struct field *fields, const void *item)
{
    struct buf longer = {0};
    buf_add_bytes(&longer, list);
    field_objects_add(&longer, fields, item);
    list = arena_copy(e->ctx->arena, buf_bytes(&longer));
    buf_free(&longer);
    return list;
}

/* Moves e->list to the arena. */
static struct bytes take_list(struct exporting *e)
{
    struct bytes list = arena_copy(e->ctx->arena, buf_bytes(&e->list));
    e->list.len = 0;
    return list;
}

/* With the name that he has now: one that a row has kept may be somebody else's. */
static enum err find_person(struct exporting *e, struct id id, struct moved_person *out)
{
    struct account account;
    *out = (struct moved_person){0};
    TRY(id_is_placed(id, e->ctx->partitions) ? OK : ERR_NOT_FOUND);
    TRY(account_find(e->ctx->rows(e->ctx, id_partition(id)), id, &account));
    MOVE_SET(moved_person, out, id, id);
    MOVE_SET(moved_person, out, username, account.username);
    return OK;
}

static enum err find_role(struct exporting *e, struct id role)
{
    struct id_pair key = id_pair(e->space, role);
    struct bytes value;
    return rows_get(e->rows, TABLE_SPACE_ROLE, id_pair_bytes(&key), &value);
}

static enum err find_channel(struct exporting *e, struct id id, struct channel *out)
{
    struct bytes value;
    *out = (struct channel){0};
    TRY(record_load(e->rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, out));
    TRY(id_eq(out->space, e->space) ? OK : ERR_NOT_FOUND);
    return id_is_none(out->parent) ? OK : rows_get(e->rows, TABLE_CHANNEL, id_bytes(&out->parent), &value);
}

static enum err add_space(struct exporting *e)
{
    struct space space = {0};
    struct moved_space out = {0};
    struct moved_person owner;
    TRY(record_load(e->rows, NULL, TABLE_SPACE, id_bytes(&e->space), space_fields, &space));
    enum err err = find_person(e, space.owner_id, &owner);
    TRY(err == ERR_NOT_FOUND ? ERR_CONFLICT : err); /* his account is being deleted */
    MOVE_SET(moved_space, &out, format, MOVE_FORMAT);
    COPY(moved_space, &out, &space, id);
    COPY(moved_space, &out, &space, name);
    COPY(moved_space, &out, &space, description);
    COPY(moved_space, &out, &space, public);
    MOVE_SET(moved_space, &out, owner, owner);
    COPY(moved_space, &out, &space, created_at);
    if (space.reactions != REACTIONS_ANY) {
        COPY(moved_space, &out, &space, reactions);
    }
    MOVE_SET(moved_space, &out, clock_ms,
             e->at.until_ms + LIMIT_STAMP_AHEAD_MS); /* ids may be so far ahead of the time */
    ADD_ITEM(e, space, out);
    return OK;
}

static enum err add_role(struct exporting *e, struct bytes value)
{
    struct space_role role = {0};
    struct moved_role out = {0};
    TRY(field_unpack(space_role_fields, value, &role));
    COPY(moved_role, &out, &role, id);
    COPY(moved_role, &out, &role, name);
    if (role.colour.len > 0) {
        COPY(moved_role, &out, &role, colour);
    }
    COPY(moved_role, &out, &role, rights);
    COPY(moved_role, &out, &role, position);
    COPY(moved_role, &out, &role, from_ms);
    ADD_ITEM(e, role, out);
    return OK;
}

/* A role that was deleted after an inheritance still decides who reads the sealed history. */
enum deleted_roles { SKIP_DELETED, KEEP_DELETED };

static enum err list_override(struct exporting *e, struct bytes item, enum deleted_roles deleted)
{
    struct override said = {0};
    struct moved_override out = {0};
    TRY(field_unpack(override_fields, item, &said));
    if (said.member) {
        struct moved_person who;
        TRY(find_person(e, said.role, &who));
        MOVE_SET(moved_override, &out, member, who);
    } else if (deleted == SKIP_DELETED) {
        TRY(find_role(e, said.role));
    }
    COPY(moved_override, &out, &said, role);
    COPY(moved_override, &out, &said, allow);
    COPY(moved_override, &out, &said, deny);
    COPY(moved_override, &out, &said, from_ms);
    COPY(moved_override, &out, &said, again_ms);
    field_objects_add(&e->list, moved_override_fields, &out);
    return OK;
}

static enum err add_seal(struct exporting *e, struct id channel, struct bytes item)
{
    struct history_seal seal = {0};
    struct moved_seal out = {0};
    TRY(field_unpack(history_seal_fields, item, &seal));
    MOVE_SET(moved_seal, &out, path, BYTES_NONE);
    while (field_objects_next(&seal.path, &item)) {
        struct channel then = {0};
        struct moved_level level = {0};
        TRY(field_unpack(channel_fields, item, &then));
        while (field_objects_next(&then.overrides, &item)) {
            TRY(none_is_ok(list_override(e, item, KEEP_DELETED)));
        }
        MOVE_SET(moved_level, &level, overrides, take_list(e));
        COPY(moved_level, &level, &then, from_ms);
        out.path = append(e, out.path, moved_level_fields, &level);
    }
    while (field_objects_next(&seal.viewers, &item)) {
        struct space_role role = {0};
        struct moved_viewer viewer = {0};
        TRY(field_unpack(space_role_fields, item, &role));
        MOVE_SET(moved_viewer, &viewer, role, role.id);
        COPY(moved_viewer, &viewer, &role, from_ms);
        field_objects_add(&e->list, moved_viewer_fields, &viewer);
    }
    MOVE_SET(moved_seal, &out, viewers, take_list(e));
    MOVE_SET(moved_seal, &out, channel, channel);
    COPY(moved_seal, &out, &seal, sealed_ms);
    COPY(moved_seal, &out, &seal, from_ms);
    ADD_ITEM(e, seal, out);
    return OK;
}

static enum err add_channel(struct exporting *e, struct bytes value)
{
    struct channel channel;
    struct moved_channel out = {0};
    TRY(find_channel(e, e->at.last, &channel));
    if ((channel.type == CHANNEL_FOLDER) != (e->at.stage == STAGE_FOLDERS)) {
        return OK;
    }
    while (field_objects_next(&channel.overrides, &value)) {
        TRY(none_is_ok(list_override(e, value, SKIP_DELETED)));
    }
    COPY(moved_channel, &out, &channel, id);
    if (!id_is_none(channel.parent)) {
        COPY(moved_channel, &out, &channel, parent);
    }
    COPY(moved_channel, &out, &channel, type);
    COPY(moved_channel, &out, &channel, name);
    COPY(moved_channel, &out, &channel, topic);
    MOVE_SET(moved_channel, &out, overrides, take_list(e));
    COPY(moved_channel, &out, &channel, position);
    COPY(moved_channel, &out, &channel, created_at);
    COPY(moved_channel, &out, &channel, updated_at);
    COPY(moved_channel, &out, &channel, from_ms);
    ADD_ITEM(e, channel, out);
    while (field_objects_next(&channel.seals, &value)) {
        TRY(add_seal(e, channel.id, value));
    }
    return OK;
}

static enum err list_roles(struct exporting *e, struct bytes ids, bool restriction, enum deleted_roles deleted)
{
    for (size_t at = 0; at + sizeof(struct id) <= ids.len; at += sizeof(struct id)) {
        struct moved_hold hold = {0};
        struct id role;
        memcpy(role.b, ids.ptr + at, sizeof role.b);
        MOVE_SET(moved_hold, &hold, role, role);
        MOVE_SET(moved_hold, &hold, restriction, restriction);
        enum err err = deleted == KEEP_DELETED ? OK : find_role(e, role);
        TRY(none_is_ok(err));
        if (err == OK) {
            field_objects_add(&e->list, moved_hold_fields, &hold);
        }
    }
    return OK;
}

static enum err add_leaver(struct exporting *e, struct bytes value)
{
    struct moved_member out = {0};
    struct moved_person who;
    TRY(find_person(e, e->at.last, &who));
    TRY(list_roles(e, value, false, SKIP_DELETED));
    MOVE_SET(moved_member, &out, who, who);
    MOVE_SET(moved_member, &out, roles, buf_bytes(&e->list));
    ADD_ITEM(e, leaver, out);
    return OK;
}

static enum err add_ban(struct exporting *e, struct bytes value)
{
    struct ban ban = {0};
    struct moved_ban out = {0};
    struct moved_person who;
    TRY(field_unpack(ban_fields, value, &ban));
    TRY(find_person(e, ban.id, &who));
    MOVE_SET(moved_ban, &out, who, who);
    COPY(moved_ban, &out, &ban, reason);
    COPY(moved_ban, &out, &ban, created_at);
    ADD_ITEM(e, ban, out);
    return OK;
}

/* The export drops deleted roles from a member, which is a change of their roles. So everybody who was there at an
 * inheritance gets past roles, and the importing cluster need not know when the last one was. */
static enum err set_past_roles(struct exporting *e, const struct member *member, struct moved_member *out)
{
    struct standing who = {.state = e->state, .member = *member};
    struct bytes item;
    TRY(seals_keep_roles(e->ctx->arena, &who));
    while (field_objects_next(&who.member.past_roles, &item)) {
        struct past_roles past = {0};
        struct moved_past_roles moved = {0};
        TRY(field_unpack(past_roles_fields, item, &past));
        TRY(list_roles(e, past.roles, false, KEEP_DELETED));
        TRY(list_roles(e, past.restrictions, true, KEEP_DELETED));
        MOVE_SET(moved_past_roles, &moved, roles, take_list(e));
        COPY(moved_past_roles, &moved, &past, inherited_ms);
        MOVE_SET(moved_member, out, past_roles, append(e, out->past_roles, moved_past_roles_fields, &moved));
    }
    return OK;
}

static enum err add_member(struct exporting *e, struct bytes value)
{
    struct member member = {0};
    struct moved_member out = {0};
    struct moved_person who;
    TRY(field_unpack(member_fields, value, &member));
    TRY(find_person(e, member.id, &who));
    TRY(set_past_roles(e, &member, &out));
    TRY(list_roles(e, member.roles, false, SKIP_DELETED));
    TRY(list_roles(e, member.restrictions, true, SKIP_DELETED));
    MOVE_SET(moved_member, &out, who, who);
    if (member.nickname.len > 0) {
        COPY(moved_member, &out, &member, nickname);
    }
    MOVE_SET(moved_member, &out, roles, buf_bytes(&e->list));
    COPY(moved_member, &out, &member, joined_at);
    COPY(moved_member, &out, &member, joined_ms);
    ADD_ITEM(e, member, out);
    return OK;
}

static enum err add_file(struct exporting *e, struct id id)
{
    struct file file;
    struct moved_file out = {0};
    TRY(file_find(e->rows, id, &file));
    COPY(moved_file, &out, &file, id);
    COPY(moved_file, &out, &file, channel);
    COPY(moved_file, &out, &file, name);
    COPY(moved_file, &out, &file, type);
    COPY(moved_file, &out, &file, size);
    COPY(moved_file, &out, &file, created_at);
    ADD_ITEM(e, file, out);
    return OK;
}

static enum err add_picture(struct exporting *e, enum picture picture)
{
    struct id file;
    TRY(picture_find(e->rows, e->space, picture, &file));
    TRY(add_file(e, file));
    ADD_ITEM(e, picture, picture == PICTURE_BANNER);
    return OK;
}

/* ---- messages ---- */

static enum err list_mention(struct exporting *e, struct bytes item)
{
    struct mention mention = {0};
    struct moved_mention out = {0};
    struct moved_person who;
    TRY(field_unpack(mention_fields, item, &mention));
    COPY(moved_mention, &out, &mention, id);
    if (mention.role) {
        MOVE_SET(moved_mention, &out, role, mention.username);
    } else {
        TRY(find_person(e, mention.id, &who));
        COPY(moved_mention, &out, &who, username);
    }
    field_objects_add(&e->list, moved_mention_fields, &out);
    return OK;
}

static enum err set_people(struct exporting *e, const struct message *message, struct moved_message *out)
{
    struct bytes rest = message->mentions, item;
    struct moved_person who;
    TRY(none_is_ok(find_person(e, message->author_id, &who)));
    if (!id_is_none(who.id)) {
        MOVE_SET(moved_message, out, who, who);
    } else {
        MOVE_SET(moved_message, out, author, id_is_none(message->author_id) ? message->author : BYTES_LIT("deleted"));
    }
    TRY(none_is_ok(find_person(e, message->answered, &who)));
    if (!id_is_none(who.id)) {
        MOVE_SET(moved_message, out, answered, who);
    }
    while (field_objects_next(&rest, &item)) {
        TRY(none_is_ok(list_mention(e, item)));
    }
    if (MESSAGE_HAS(message, mentions)) {
        MOVE_SET(moved_message, out, mentions, buf_bytes(&e->list));
    }
    return OK;
}

#define COPY_IF_THERE(member)                           \
    do {                                                \
        if (MESSAGE_HAS(message, member)) {             \
            COPY(moved_message, &out, message, member); \
        }                                               \
    } while (0)

static enum err add_message(struct exporting *e, const struct message *message)
{
    struct moved_message out = {0};
    struct bytes rest = message->files, item;
    while (field_objects_next(&rest, &item)) {
        struct attachment attachment = {0};
        TRY(field_unpack(attachment_fields, item, &attachment));
        TRY(none_is_ok(add_file(e, attachment.id)));
    }
    TRY(set_people(e, message, &out));
    COPY(moved_message, &out, message, id);
    COPY(moved_message, &out, message, channel);
    COPY(moved_message, &out, message, text);
    COPY(moved_message, &out, message, created_at);
    COPY_IF_THERE(reply_to);
    COPY_IF_THERE(webhook);
    COPY_IF_THERE(edited_at);
    COPY_IF_THERE(pinned);
    COPY_IF_THERE(hidden);
    COPY_IF_THERE(automatic);
    ADD_ITEM(e, message, out);
    return OK;
}

/* The next one to the last message. Their keys have no channel, and a cursor can name anybody's message. */
static enum err next_reaction(struct exporting *e)
{
    struct place *at = &e->at;
    struct walk walk = walk_of(e->rows, TABLE_REACTION, id_bytes(&at->message));
    struct reaction reaction = {0};
    struct moved_reaction out = {0};
    struct moved_person who;
    struct message message;
    struct bytes rest, value;
    walk_begin(&walk, bytes_of(at->reaction, at->reaction_len));
    at->reaction_len = 0;
    TRY(message_find(e->rows, at->last, at->message, &message, &value));
    TRY(walk_next(&walk, &rest, &value));
    TRY(rest.len < sizeof at->reaction ? reaction_parse(rest, &reaction) : ERR_CORRUPT);
    memcpy(at->reaction, rest.ptr, rest.len);
    at->reaction[rest.len] = 0; /* right behind it */
    at->reaction_len = rest.len + 1;
    TRY(find_person(e, reaction.account, &who));
    MOVE_SET(moved_reaction, &out, who, who);
    COPY(moved_reaction, &out, &reaction, emoji);
    ADD_ITEM(e, reaction, out);
    return OK;
}

/* One row further. ERR_NOT_FOUND: all channels are done. */
static enum err next_of_messages(struct exporting *e)
{
    struct place *at = &e->at;
    struct message message = {0};
    struct channel channel;
    struct bytes value;
    enum err err = find_channel(e, at->last, &channel);
    if (err == OK && at->reaction_len > 0) {
        return none_is_ok(next_reaction(e));
    }
    at->reaction_len = 0;
    err = err == OK ? next_row(e->rows, TABLE_MESSAGE, at->last, &at->message, &value) : err;
    if (err == ERR_NOT_FOUND || (err == OK && id_ms(at->message) > at->until_ms)) {
        at->message = (struct id){{0}};
        return next_row(e->rows, TABLE_SPACE_CHANNEL, e->space, &at->last, &value);
    }
    TRY(err);
    TRY(field_unpack(message_fields, value, &message));
    if (message.deleted || message.only_author) {
        return OK;
    }
    at->reaction[0] = 0;
    at->reaction_len = message.reactions.len > 0;
    return add_message(e, &message);
}

/* ---- a page ---- */

/* One row further. ERR_NOT_FOUND: the stage is over. */
static enum err next_of_stage(struct exporting *e)
{
    static const struct {
        uint8_t table;
        enum err (*add)(struct exporting *e, struct bytes value);
    } lists[] = {[STAGE_ROLES] = {TABLE_SPACE_ROLE, add_role},
                 [STAGE_FOLDERS] = {TABLE_SPACE_CHANNEL, add_channel},
                 [STAGE_CHANNELS] = {TABLE_SPACE_CHANNEL, add_channel},
                 [STAGE_LEAVERS] = {TABLE_SPACE_LEFT, add_leaver},
                 [STAGE_BANS] = {TABLE_SPACE_BAN, add_ban},
                 [STAGE_MEMBERS] = {TABLE_SPACE_MEMBER, add_member}};
    struct bytes value;
    e->list.len = 0;
    switch (e->at.stage) {
    case STAGE_SPACE: TRY(add_space(e)); return ERR_NOT_FOUND;
    case STAGE_PICTURES:
        TRY(none_is_ok(add_picture(e, PICTURE_ICON)));
        TRY(none_is_ok(add_picture(e, PICTURE_BANNER)));
        return ERR_NOT_FOUND;
    case STAGE_MESSAGES: return next_of_messages(e);
    default:
        TRY(next_row(e->rows, lists[e->at.stage].table, e->space, &e->at.last, &value));
        return none_is_ok(lists[e->at.stage].add(e, value));
    }
}

/* Roles, channels and members fit together only if no right has changed between their pages. */
static enum err open_page(struct exporting *e, struct bytes cursor)
{
    struct id newest;
    struct bytes value;
    TRY(rows_get(e->rows, TABLE_SPACE, id_bytes(&e->space), &value));
    TRY(record_load(e->rows, NULL, TABLE_SPACE_STATE, id_bytes(&e->space), space_state_fields, &e->state));
    TRY(e->state.closed ? ERR_CONFLICT : OK);
    if (cursor.len > 0) {
        TRY(read_place(cursor, &e->at) ? OK : ERR_INVALID_CURSOR);
        return e->at.stage > STAGE_MEMBERS || e->at.rights_rose == e->state.rights_rose ? OK : ERR_CONFLICT;
    }
    TRY(message_log_newest(e->rows, id_partition(e->space), &newest));
    e->at.until_ms = id_ms(newest) > e->ctx->now_ms ? id_ms(newest) : e->ctx->now_ms;
    e->at.rights_rose = e->state.rights_rose;
    return OK;
}

static enum err fill_page(struct exporting *e)
{
    struct place *at = &e->at;
    for (int i = 0;
         MAX(i, e->items_len) < LIMIT_MOVE_ITEMS && e->items.len < LIMIT_MOVE_PAGE_BYTES && at->stage < STAGE_DONE;
         i++) {
        enum err err = next_of_stage(e);
        TRY(none_is_ok(err));
        if (err == ERR_NOT_FOUND) {
            *at = (struct place){
                .stage = (uint8_t)(at->stage + 1), .until_ms = at->until_ms, .rights_rose = at->rights_rose};
        }
    }
    if (at->stage == STAGE_DONE) {
        ADD_ITEM(e, end, true);
    }
    return OK;
}

enum err move_export_page(struct query_context *ctx, const struct move_export_in *in, struct reply *reply)
{
    struct exporting e = {.ctx = ctx, .rows = ctx->rows(ctx, id_partition(in->id)), .space = in->id};
    struct move_page page = {0};
    TRY(open_page(&e, in->cursor));
    enum err err = fill_page(&e);
    if (err == OK) {
        MOVE_SET(move_page, &page, items, buf_bytes(&e.items));
        if (e.at.stage != STAGE_DONE) {
            MOVE_SET(move_page, &page, next_cursor, write_place(&e.at, ctx->arena));
        }
        reply_struct(reply, move_page_fields, &page);
    }
    buf_free(&e.items);
    buf_free(&e.list);
    return err;
}

static enum err read_all(struct procedure *p)
{
    TRY(id_is_placed(((const struct move_export_in *)p->in)->id, p->partitions) ? OK : ERR_NOT_FOUND);
    procedure_read(p, PROCEDURE_ALL_PARTITIONS); /* for the names of people */
    return OK;
}

enum err probe_space_export(const struct probe *probe, const struct hint *hint)
{
    struct probe_context context;
    struct reply reply = {0};
    const struct move_export_in in = {.id = hint->id, .cursor = hint->input};
    enum err err = move_export_page(probe_context(&context, probe), &in, &reply);
    reply_close(&reply);
    return err;
}

/* Each page is in the audit: a cursor can be made up. */
static enum err answer(struct procedure *p)
{
    const struct move_export_in *in = p->in;
    struct procedure_context context;
    char name[ID_TEXT_BYTES];
    struct rows *rows = procedure_rows(p, id_partition(in->id));
    HINT(rows, PROBE_SPACE_EXPORT, .id = in->id, .input = in->cursor);
    TRY(move_export_page(procedure_context(&context, p), in, p->reply));
    id_format(in->id, name);
    p->services->audit(p, "space_exported", BYTES_NONE, bytes_of(name, sizeof name));
    return OK;
}

const struct step move_export_steps[] = {{"read", read_all, false}, {"answer", answer, false}, {0}};

/* ---- the bytes of files ---- */

enum err move_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                      struct address *out)
{
    const struct move_export_in *in = raw;
    (void)caller;
    (void)arena;
    return address_of_id(&in->id, partitions, out);
}

/* Only what a message of the community shows, and its pictures. */
enum err move_file_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct move_export_in *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct bytes value;
    struct file file;
    TRY(rows_get(rows, TABLE_SPACE, id_bytes(&in->id), &value));
    TRY(file_find(rows, in->file, &file));
    TRY(!id_is_none(file.message) && id_eq(FILE_HAS(&file, picture) ? file.channel : file.space, in->id)
            ? OK
            : ERR_NOT_FOUND);
    file_answer(ctx, &file, reply);
    return OK;
}
