/* An item becomes rows: its ids, times and people become those of this cluster. */
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/files/files.h"
#include "actors/files/limits.h"
#include "actors/messages/channel_tag.h"
#include "actors/messages/limits.h"
#include "actors/messages/messages.h"
#include "actors/moves/inner.h"
#include "actors/spaces/import.h"
#include "node/base/endian.h"
#include "node/base/text.h"

/* ---- ids, times and people (moves.md) ---- */

/* The last bits of an id say what it is of. */
enum { SORT_ROLE, SORT_CHANNEL, SORT_WEBHOOK, SORT_MESSAGES /* and above: of each channel */, SORTS = 1 << 9 };
_Static_assert(SORT_MESSAGES + LIMIT_SPACE_CHANNELS < SORTS && 1LL * SORTS * MOVE_SERIALS == 1LL << 32,
               "they share 32 bits");
_Static_assert(LIMIT_STAMPED < 1 << 13, "context_new_id never sets the highest of its 62 bits");

/* Errors: ERR_BAD_REQUEST, its time is not one of the export's. */
static enum err new_id(const struct taking *t, struct id old, int64_t sort, struct id *out)
{
    const uint64_t imported = 1ULL << 61, order = (imported - 1) & ~(uint64_t)UINT32_MAX;
    int64_t ms = id_ms(old) + t->move.shift_ms;
    TRY(ms > 0 && id_ms(old) <= t->move.clock_ms ? OK : ERR_BAD_REQUEST);
    *out = id_make(ms, t->ctx->partition,
                   imported | (get_be(old.b + 8, 8) & order) | (uint64_t)(t->move.serial * SORTS + sort));
    return OK;
}

static enum err new_role(const struct taking *t, struct id old, struct id *out)
{
    *out = t->move.space;
    return id_eq(old, t->origin) ? OK : new_id(t, old, SORT_ROLE, out);
}

/* It divides the messages as it did, and is before all that are written here. 0 is "always". */
static int64_t new_ms(const struct taking *t, int64_t old)
{
    int64_t ms = (old > t->move.clock_ms ? t->move.clock_ms + 1 : old) + t->move.shift_ms;
    return old == 0 ? 0 : ms < 1 ? 1 : ms;
}

const struct move_match *move_find_person(const struct taking *t, struct id id)
{
    for (size_t i = 0; i < t->people_len; i++) {
        if (id_eq(t->people[i].id, id)) {
            return &t->people[i];
        }
    }
    return NULL;
}

/* Frees the buffer. */
static struct bytes keep(const struct taking *t, struct buf *buf)
{
    struct bytes kept = arena_copy(t->ctx->arena, buf_bytes(buf));
    buf_free(buf);
    return kept;
}

/* ---- roles and channels ---- */

static enum err take_role(struct taking *t, const struct moved_role *from)
{
    struct space_role role = {0};
    struct id id;
    TRY(new_role(t, from->id, &id));
    ROLE_SET(&role, id, id);
    ROLE_SET(&role, name, from->name);
    if (from->colour.len > 0) {
        ROLE_SET(&role, colour, from->colour);
    }
    ROLE_SET(&role, rights, from->rights);
    ROLE_SET(&role, position, from->position);
    ROLE_SET(&role, from_ms, new_ms(t, from->from_ms));
    return space_import_role(t->ctx, t->move.space, &role);
}

static enum err add_override(const struct taking *t, struct bytes item, struct buf *out)
{
    struct moved_override from = {0};
    struct override said = {0};
    struct id role;
    TRY(field_unpack(moved_override_fields, item, &from));
    if (MOVE_HAS(moved_override, &from, member)) {
        const struct move_match *who = move_find_person(t, from.member.id);
        if (who == NULL) {
            return OK;
        }
        role = who->account;
        OVERRIDE_SET(&said, member, true);
    } else {
        TRY(new_role(t, from.role, &role));
    }
    OVERRIDE_SET(&said, role, role);
    OVERRIDE_SET(&said, allow, from.allow);
    OVERRIDE_SET(&said, deny, from.deny);
    OVERRIDE_SET(&said, from_ms, new_ms(t, from.from_ms));
    OVERRIDE_SET(&said, again_ms, new_ms(t, from.again_ms));
    field_objects_add(out, override_fields, &said);
    return OK;
}

/* Converts each element of a list with `add`. Arena memory. */
static enum err convert(const struct taking *t, struct bytes list,
                        enum err (*add)(const struct taking *t, struct bytes item, struct buf *out), struct bytes *out)
{
    struct buf converted = {0};
    struct bytes item;
    enum err err = OK;
    while (err == OK && field_objects_next(&list, &item)) {
        err = add(t, item, &converted);
    }
    *out = keep(t, &converted);
    return err;
}

static enum err take_channel(struct taking *t, const struct moved_channel *from)
{
    struct channel channel = {0};
    struct bytes overrides;
    struct id id;
    TRY(convert(t, from->overrides, add_override, &overrides));
    CHANNEL_SET(&channel, overrides, overrides);
    TRY(new_id(t, from->id, SORT_CHANNEL, &id));
    CHANNEL_SET(&channel, id, id);
    if (!id_is_none(from->parent)) {
        TRY(new_id(t, from->parent, SORT_CHANNEL, &id));
        CHANNEL_SET(&channel, parent, id);
    }
    CHANNEL_SET(&channel, space, t->move.space);
    CHANNEL_SET(&channel, type, from->type);
    CHANNEL_SET(&channel, name, from->name);
    CHANNEL_SET(&channel, topic, from->topic);
    CHANNEL_SET(&channel, position, from->position);
    CHANNEL_SET(&channel, created_at, from->created_at);
    CHANNEL_SET(&channel, updated_at, from->updated_at);
    CHANNEL_SET(&channel, from_ms, new_ms(t, from->from_ms));
    return space_import_channel(t->ctx, &channel);
}

/* ---- people. Who has no account here is passed over ---- */

static enum err add_hold(const struct taking *t, struct bytes item, struct buf *roles, struct buf *restrictions)
{
    struct moved_hold hold = {0};
    struct id role;
    TRY(field_unpack(moved_hold_fields, item, &hold));
    TRY(new_role(t, hold.role, &role));
    buf_add_bytes(hold.restriction ? restrictions : roles, id_bytes(&role));
    return OK;
}

static enum err take_holds(const struct taking *t, struct bytes holds, bool left, struct member *out)
{
    struct buf roles = {0}, restrictions = {0};
    struct bytes item;
    enum err err = OK;
    while (err == OK && field_objects_next(&holds, &item)) {
        err = add_hold(t, item, &roles, left ? &roles : &restrictions);
    }
    MEMBER_SET(out, roles, keep(t, &roles));
    MEMBER_SET(out, restrictions, keep(t, &restrictions));
    return err;
}

static enum err add_past_roles(const struct taking *t, struct bytes item, struct buf *out)
{
    struct moved_past_roles from = {0};
    struct past_roles past = {0};
    struct member then = {0};
    TRY(field_unpack(moved_past_roles_fields, item, &from));
    TRY(take_holds(t, from.roles, false, &then));
    PAST_SET(&past, inherited_ms, new_ms(t, from.inherited_ms));
    PAST_SET(&past, roles, then.roles);
    PAST_SET(&past, restrictions, then.restrictions);
    field_objects_add(out, past_roles_fields, &past);
    return OK;
}

static enum err take_member(struct taking *t, const struct moved_member *from, bool left)
{
    const struct move_match *who = move_find_person(t, from->who.id);
    struct member member = {0};
    struct bytes past_roles;
    if (who == NULL) {
        return OK;
    }
    TRY(take_holds(t, from->roles, left, &member));
    TRY(convert(t, from->past_roles, add_past_roles, &past_roles));
    if (past_roles.len > 0) {
        MEMBER_SET(&member, past_roles, past_roles);
    }
    MEMBER_SET(&member, id, who->account);
    MEMBER_SET(&member, username, who->username);
    if (from->nickname.len > 0) {
        MEMBER_SET(&member, nickname, from->nickname);
    }
    MEMBER_SET(&member, joined_at, from->joined_at);
    MEMBER_SET(&member, joined_ms, new_ms(t, from->joined_ms));
    return left ? space_import_leaver(t->ctx, t->move.space, &member)
                : space_import_member(t->ctx, t->move.space, &member);
}

static enum err take_ban(struct taking *t, const struct moved_ban *from)
{
    const struct move_match *who = move_find_person(t, from->who.id);
    struct ban ban = {0};
    if (who == NULL) {
        return OK;
    }
    BAN_SET(&ban, id, who->account);
    BAN_SET(&ban, username, who->username);
    BAN_SET(&ban, reason, from->reason);
    BAN_SET(&ban, created_at, from->created_at);
    return space_import_ban(t->ctx, t->move.space, &ban);
}

/* ---- files ---- */

/* One that can have messages. Its id has this import's serial, so it is of this community. */
static enum err find_channel(const struct taking *t, struct id old, struct id *out)
{
    struct channel channel = {0};
    TRY(new_id(t, old, SORT_CHANNEL, out));
    TRY(record_load(t->ctx->rows, NULL, TABLE_CHANNEL, id_bytes(out), channel_fields, &channel));
    return channel.type != CHANNEL_FOLDER && id_eq(channel.space, t->move.space) ? OK : ERR_NOT_FOUND;
}

static enum err take_file(struct taking *t, const struct moved_file *from)
{
    struct file file = {0};
    struct buf files = {0};
    struct id channel = t->move.space;
    TRY(t->move.files.len < LIMIT_MESSAGE_FILES * sizeof(struct id) ? OK : ERR_LIMIT_REACHED);
    if (!id_eq(from->channel, t->origin)) {
        TRY(find_channel(t, from->channel, &channel));
        FILE_SET(&file, space, t->move.space);
    }
    FILE_SET(&file, id, context_new_id(t->ctx));
    FILE_SET(&file, channel, channel);
    FILE_SET(&file, name, from->name);
    FILE_SET(&file, type, from->type);
    FILE_SET(&file, size, from->size);
    FILE_SET(&file, created_at, from->created_at);
    TRY(file_import_begin(t->ctx, &file));
    buf_add_bytes(&files, t->move.files);
    buf_add_bytes(&files, id_bytes(&file.id));
    MOVE_SET(move, &t->move, files, keep(t, &files));
    MOVE_SET(move, &t->move, file, file.id);
    return OK;
}

/* The files that wait may go to this owner, in this channel. Arena memory. */
static enum err check_files(const struct taking *t, struct id owner, struct id channel, struct bytes *out_attachments)
{
    struct buf attachments = {0};
    enum err err = files_import_check(t->ctx->rows, owner, channel, t->move.files, &attachments);
    *out_attachments = keep(t, &attachments);
    return err;
}

/* It is the owner's. Without a file: that was deleted while the community was exported. */
static enum err take_picture(struct taking *t, enum picture picture)
{
    struct space space = {0};
    struct attachment shown = {0};
    struct bytes attachments, item;
    TRY(t->move.files.len <= sizeof(struct id) ? OK : ERR_CONFLICT);
    TRY(record_load(t->ctx->rows, NULL, TABLE_SPACE, id_bytes(&t->move.space), space_fields, &space));
    TRY(check_files(t, space.owner_id, space.id, &attachments));
    if (!field_objects_next(&attachments, &item)) {
        return OK;
    }
    TRY(field_unpack(attachment_fields, item, &shown));
    TRY(bytes_start_with(shown.type, BYTES_LIT("image/")) ? OK : ERR_BAD_REQUEST);
    TRY(files_import_give(t->ctx, space.owner_id, t->move.files));
    MOVE_SET(move, &t->move, files, BYTES_NONE);
    return file_import_picture(t->ctx, shown.id, picture);
}

/* ---- messages ---- */

enum { TOKEN_BYTES = 3 + ID_TEXT_BYTES }; /* <@id> */

struct renamed {
    struct {
        struct id old, id; /* id none: he has no account here */
        struct bytes name;
    } list[LIMIT_MENTIONS];
    size_t len;
};

static enum err add_mention(const struct taking *t, struct bytes item, struct renamed *renamed, struct message *message,
                            struct buf *out)
{
    struct moved_mention from = {0};
    struct mention mention = {0};
    struct id id = {{0}};
    TRY(field_unpack(moved_mention_fields, item, &from));
    TRY(renamed->len < LIMIT_MENTIONS && (from.role.len > 0) != (from.username.len > 0) ? OK : ERR_BAD_REQUEST);
    const struct move_match *who = move_find_person(t, from.id);
    if (from.role.len > 0) {
        TRY(new_role(t, from.id, &id));
        MOVE_SET(mention, &mention, username, from.role);
        MOVE_SET(mention, &mention, role, true);
        MESSAGE_SET(message, space, t->move.space);
    } else if (who != NULL) {
        id = who->account;
        MOVE_SET(mention, &mention, username, who->username);
    }
    MOVE_SET(mention, &mention, id, id);
    if (!id_is_none(id)) {
        field_objects_add(out, mention_fields, &mention);
    }
    renamed->list[renamed->len].old = from.id;
    renamed->list[renamed->len].id = id;
    renamed->list[renamed->len++].name = from.username;
    return OK;
}

/* Appends what takes the place of <@id> at the start of the text, which is never longer. False: none stands there. */
static bool add_token(const struct renamed *renamed, struct bytes text, struct buf *out)
{
    char name[ID_TEXT_BYTES];
    struct id old;
    if (text.len < TOKEN_BYTES || text.ptr[0] != '<' || text.ptr[1] != '@' || text.ptr[TOKEN_BYTES - 1] != '>' ||
        !id_parse(bytes_of(text.ptr + 2, ID_TEXT_BYTES), &old)) {
        return false;
    }
    for (size_t i = 0; i < renamed->len; i++) {
        struct bytes plain = renamed->list[i].name;
        if (id_eq(renamed->list[i].old, old) && !id_is_none(renamed->list[i].id)) {
            id_format(renamed->list[i].id, name);
            buf_printf(out, "<@%.*s>", ID_TEXT_BYTES, name);
            return true;
        }
        if (id_eq(renamed->list[i].old, old)) {
            buf_add_char(out, '@');
            buf_add(out, plain.ptr,
                    text_utf8_prefix(bytes_of(plain.ptr, plain.len < TOKEN_BYTES ? plain.len : TOKEN_BYTES - 1)));
            return true;
        }
    }
    return false;
}

/* Tags of this community's channels get their new ids. */
static void retag(const struct taking *t, struct message *message)
{
    struct bytes rest = message->text, before;
    struct buf text = {0};
    struct id old, id;
    while (channel_tag_next(&rest, &before, &old)) {
        char name[ID_TEXT_BYTES];
        id_format(find_channel(t, old, &id) == OK ? id : old, name);
        buf_add_bytes(&text, before);
        buf_printf(&text, "<#%.*s>", ID_TEXT_BYTES, name);
    }
    if (text.len > 0) {
        buf_add_bytes(&text, rest);
        MESSAGE_SET(message, text, keep(t, &text));
    }
}

static enum err set_text(const struct taking *t, const struct moved_message *from, struct message *message)
{
    struct renamed renamed = {.len = 0};
    struct bytes rest = from->mentions, item;
    struct buf mentions = {0}, text = {0};
    enum err err = OK;
    while (err == OK && field_objects_next(&rest, &item)) {
        err = add_mention(t, item, &renamed, message, &mentions);
    }
    struct bytes kept = keep(t, &mentions);
    if (MOVE_HAS(moved_message, from, mentions)) {
        MESSAGE_SET(message, mentions, kept);
    }
    TRY(err);
    MESSAGE_SET(message, text, from->text);
    for (size_t at = 0; renamed.len > 0 && at < from->text.len;) {
        if (add_token(&renamed, bytes_of(from->text.ptr + at, from->text.len - at), &text)) {
            at += TOKEN_BYTES;
        } else {
            buf_add_char(&text, (char)from->text.ptr[at++]);
        }
    }
    if (text.len > 0) {
        MESSAGE_SET(message, text, keep(t, &text));
    }
    if (t->ctx->known >= CHANNEL_TAGS_SINCE) {
        retag(t, message);
    }
    return OK;
}

/* Who has no account here must not pass for somebody who has: no username has an @. */
static struct bytes stranger(const struct taking *t, struct bytes name)
{
    static const char mark[] = "@elsewhere";
    struct buf out = {0};
    if (name.len == 0 || bytes_is(name, "deleted")) {
        return BYTES_LIT("deleted");
    }
    name = bytes_cut(&name, '@'); /* it may have moved before */
    while (text_chars(name) + sizeof mark - 1 > LIMIT_USERNAME_CHARS) {
        name.len = text_utf8_prefix(bytes_of(name.ptr, name.len - 1));
    }
    buf_add_bytes(&out, name);
    buf_add_str(&out, mark);
    return keep(t, &out);
}

static enum err set_people(const struct taking *t, const struct moved_message *from, struct message *message)
{
    const struct move_match *who = move_find_person(t, from->who.id),
                            *answered = move_find_person(t, from->answered.id);
    struct id webhook;
    if (who != NULL) {
        MESSAGE_SET(message, author, who->username);
        MESSAGE_SET(message, author_id, who->account);
    } else if (!id_is_none(from->webhook)) {
        TRY(new_id(t, from->webhook, SORT_WEBHOOK, &webhook));
        MESSAGE_SET(message, author, from->author);
        MESSAGE_SET(message, webhook, webhook);
    } else {
        MESSAGE_SET(message, author, stranger(t, id_is_none(from->who.id) ? from->author : from->who.username));
    }
    if (answered != NULL) {
        MESSAGE_SET(message, answered, answered->account);
    }
    return OK;
}

#define TAKE_IF(condition, member)                       \
    do {                                                 \
        if (condition) {                                 \
            MESSAGE_SET(&message, member, from->member); \
        }                                                \
    } while (0)

/* Channels come in the order of their ids, and so do their messages: none comes twice, or into a block of the search.
 */
static enum err take_message(struct taking *t, const struct moved_message *from)
{
    struct move *move = &t->move;
    struct message message = {0};
    struct bytes attachments;
    struct id channel, id;
    TRY(find_channel(t, from->channel, &channel));
    bool same = id_eq(channel, move->channel);
    int64_t channels = move->channels + !same, sort = SORT_MESSAGES + channels - 1;
    TRY(same || id_less(move->channel, channel) ? OK : ERR_CONFLICT);
    TRY(sort < SORTS ? new_id(t, from->id, sort, &id) : ERR_LIMIT_REACHED);
    TRY(!same || id_less(move->message, id) ? OK : ERR_CONFLICT);
    MESSAGE_SET(&message, id, id);
    MESSAGE_SET(&message, channel, channel);
    if (!id_is_none(from->reply_to)) {
        TRY(new_id(t, from->reply_to, sort, &id));
        TRY(id_less(id, message.id) ? OK : ERR_BAD_REQUEST);
        MESSAGE_SET(&message, reply_to, id);
    }
    TRY(set_people(t, from, &message));
    TRY(set_text(t, from, &message));
    MESSAGE_SET(&message, created_at, from->created_at);
    TAKE_IF(MOVE_HAS(moved_message, from, edited_at), edited_at);
    TAKE_IF(from->pinned, pinned);
    TAKE_IF(from->hidden, hidden);
    TAKE_IF(from->automatic, automatic);
    TRY(check_files(t, message.author_id, channel, &attachments));
    if (attachments.len > 0) {
        MESSAGE_SET(&message, files, attachments);
    }
    TRY(files_import_give(t->ctx, message.author_id, move->files));
    TRY(files_show(t->ctx, attachments, message.id));
    MOVE_SET(move, move, files, BYTES_NONE);
    MOVE_SET(move, move, channels, channels);
    MOVE_SET(move, move, channel, channel);
    MOVE_SET(move, move, message, message.id);
    return message_import(t->ctx, move->space, &message);
}

static enum err take_reaction(struct taking *t, const struct moved_reaction *from)
{
    const struct move_match *who = move_find_person(t, from->who.id);
    TRY(id_is_none(t->move.message) ? ERR_NOT_FOUND : OK);
    if (who == NULL) {
        return OK;
    }
    struct reaction reaction = {.emoji = from->emoji, .username = who->username, .account = who->account};
    enum err err = reaction_import(t->ctx, t->move.channel, t->move.message, &reaction);
    return err == ERR_NOT_FOUND ? OK : err; /* the message has gone with its author's account since */
}

/* ---- history that is hidden from an heir ---- */

static enum err add_viewer(const struct taking *t, struct bytes item, struct buf *out)
{
    struct moved_viewer from = {0};
    struct space_role role = {0};
    struct id id;
    TRY(field_unpack(moved_viewer_fields, item, &from));
    TRY(new_role(t, from.role, &id));
    ROLE_SET(&role, id, id);
    ROLE_SET(&role, from_ms, new_ms(t, from.from_ms));
    field_objects_add(out, space_role_fields, &role);
    return OK;
}

static enum err add_level(const struct taking *t, struct bytes item, struct buf *out)
{
    struct moved_level from = {0};
    struct channel level = {0};
    struct bytes overrides;
    TRY(field_unpack(moved_level_fields, item, &from));
    TRY(convert(t, from.overrides, add_override, &overrides));
    CHANNEL_SET(&level, overrides, overrides);
    CHANNEL_SET(&level, from_ms, new_ms(t, from.from_ms));
    field_objects_add(out, channel_fields, &level);
    return OK;
}

static enum err take_seal(struct taking *t, const struct moved_seal *from)
{
    struct history_seal seal = {0};
    struct bytes viewers, path;
    struct id channel;
    TRY(find_channel(t, from->channel, &channel));
    TRY(convert(t, from->viewers, add_viewer, &viewers));
    TRY(convert(t, from->path, add_level, &path));
    SEAL_SET(&seal, viewers, viewers);
    SEAL_SET(&seal, path, path);
    SEAL_SET(&seal, sealed_ms, new_ms(t, from->sealed_ms));
    SEAL_SET(&seal, from_ms, new_ms(t, from->from_ms));
    return space_import_seal(t->ctx, channel, &seal);
}

/* ---- any of them ---- */

#define IS(member) MOVE_HAS(move_item, item, member)

enum err move_take(struct taking *t, const struct move_item *item)
{
    bool one = (item->set.has & (item->set.has - 1)) == 0;
    TRY(one && move_is_whole(move_item_fields, item) ? OK : ERR_BAD_REQUEST);
    TRY(t->move.ended || (t->move.files.len > 0 && !IS(file) && !IS(message) && !IS(picture)) ? ERR_CONFLICT : OK);
    if (item->end) {
        TRY(space_import_end(t->ctx, t->move.space, t->move.public));
        MOVE_SET(move, &t->move, ended, true);
        return OK;
    }
    return IS(message)    ? take_message(t, &item->message)
           : IS(reaction) ? take_reaction(t, &item->reaction)
           : IS(file)     ? take_file(t, &item->file)
           : IS(picture)  ? take_picture(t, item->picture == 0 ? PICTURE_ICON : PICTURE_BANNER)
           : IS(member)   ? take_member(t, &item->member, false)
           : IS(leaver)   ? take_member(t, &item->leaver, true)
           : IS(ban)      ? take_ban(t, &item->ban)
           : IS(channel)  ? take_channel(t, &item->channel)
           : IS(seal)     ? take_seal(t, &item->seal)
           : IS(role)     ? take_role(t, &item->role)
                          : ERR_BAD_REQUEST;
}
