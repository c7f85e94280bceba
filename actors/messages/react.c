/* Reactions: who answered a message with a sign. The message counts them, a row each says who. */
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/messages/inner.h"
#include "actors/messages/view.h"
#include "node/base/emoji.h"
#include "node/base/text.h"
#include "node/base/walk.h"

#define WHICH                                                \
    FIELD_ID(1, react_in, id, FIELD_QUERY | FIELD_REQUIRED), \
        FIELD_ID(2, react_in, message, FIELD_QUERY | FIELD_REQUIRED)
const struct field message_react_in_fields[] = {
    WHICH, FIELD_STRING(3, react_in, emoji, 1, LIMIT_EMOJI_BYTES, FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES),
    FIELDS_END};
const struct field message_reactions_in_fields[] = {
    WHICH, FIELD_INT(6, react_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELD_CURSOR(7, react_in),
    FIELD_STRING(3, react_in, emoji, 1, LIMIT_EMOJI_BYTES, FIELD_QUERY | FIELD_IN_BYTES), FIELDS_END};
const struct field message_react_fields[] = {FIELD_ID(1, react_in, id, 0),
                                             FIELD_ID(2, react_in, message, 0),
                                             FIELD_STRING(3, react_in, emoji, 0, 0, 0),
                                             FIELD_STRING(4, react_in, username, 0, 0, 0),
                                             FIELD_BOOL(5, react_in, off, 0),
                                             FIELDS_END};
#define REACT_SET(ptr, member, value) FIELD_SET(message_react_fields, ptr, struct react_in, member, value)

const struct field reaction_fields[] = {
    FIELD_STRING(1, reaction, emoji, 1, LIMIT_EMOJI_BYTES, FIELD_REQUIRED | FIELD_IN_BYTES),
    FIELD_STRING(2, reaction, username, 0, LIMIT_USERNAME_CHARS, FIELD_REQUIRED),
    FIELD_ID(3, reaction, account, FIELD_REQUIRED), FIELDS_NAMED("Reaction")};

/* ---- rows ---- */

struct reaction_key {
    uint8_t b[2 * sizeof(struct id) + 1 + LIMIT_EMOJI_BYTES];
    size_t len;
};

static struct bytes key_bytes(const struct reaction_key *key)
{
    return bytes_of(key->b, key->len);
}

static void key_add(struct reaction_key *key, struct bytes part)
{
    CHECK(key->len + part.len <= sizeof key->b);
    memcpy(key->b + key->len, part.ptr, part.len);
    key->len += part.len;
}

/* message | length | emoji | account */
static struct reaction_key reaction_key(struct id message, struct bytes emoji, struct id account)
{
    struct reaction_key key = {.len = 0};
    uint8_t len = (uint8_t)emoji.len;
    key_add(&key, id_bytes(&message));
    key_add(&key, bytes_of(&len, 1));
    key_add(&key, emoji);
    key_add(&key, id_bytes(&account));
    return key;
}

/* account | message | emoji */
static struct reaction_key account_key(struct id message, struct bytes emoji, struct id account)
{
    struct reaction_key key = {.len = 0};
    key_add(&key, id_bytes(&account));
    key_add(&key, id_bytes(&message));
    key_add(&key, emoji);
    return key;
}

/* What follows the message in a key. */
enum err reaction_parse(struct bytes rest, struct reaction *out)
{
    size_t len = rest.len == 0 ? 0 : rest.ptr[0];
    if (rest.len != 1 + len + sizeof out->account.b) {
        return ERR_CORRUPT;
    }
    FIELD_SET(reaction_fields, out, struct reaction, emoji, bytes_of(rest.ptr + 1, len));
    memcpy(out->account.b, rest.ptr + 1 + len, sizeof out->account.b);
    FIELD_SET(reaction_fields, out, struct reaction, account, out->account);
    return OK;
}

/* ---- what the message counts ---- */

/* One more or less of this reaction. Errors: ERR_LIMIT_REACHED. */
static enum err count(struct arena *arena, struct message *message, struct bytes emoji, int by)
{
    struct bytes rest = message->reactions, item;
    struct buf counts = {0};
    unsigned different = 0;
    bool found = false;
    while (field_objects_next(&rest, &item)) {
        struct reaction_count one = {0};
        if (field_unpack(reaction_count_fields, item, &one) == OK) {
            bool same = bytes_eq(one.emoji, emoji);
            one.count += same ? by : 0;
            found = found || same;
            if (one.count > 0) {
                field_objects_add(&counts, reaction_count_fields, &one);
                different++;
            }
        }
    }
    if (!found && by > 0) {
        struct reaction_count one = {0};
        FIELD_SET(reaction_count_fields, &one, struct reaction_count, emoji, emoji);
        FIELD_SET(reaction_count_fields, &one, struct reaction_count, count, 1);
        field_objects_add(&counts, reaction_count_fields, &one);
        different++;
    }
    MESSAGE_SET(message, reactions, arena_copy(arena, buf_bytes(&counts)));
    if (different == 0) {
        MESSAGE_CLEAR(message, reactions);
        message->reactions = BYTES_NONE;
    }
    buf_free(&counts);
    return different <= LIMIT_REACTIONS ? OK : ERR_LIMIT_REACHED;
}

enum err reaction_count_again(struct arena *arena, struct message *message, struct bytes rest)
{
    struct reaction reaction = {0};
    TRY(reaction_parse(rest, &reaction));
    return count(arena, message, reaction.emoji, 1);
}

/* ---- the command ---- */

static enum err del(struct rows *rows, struct id message, struct bytes emoji, struct id account)
{
    struct reaction_key key = reaction_key(message, emoji, account), mine = account_key(message, emoji, account);
    TRY(rows_del(rows, TABLE_REACTION, key_bytes(&key)));
    return rows_del(rows, TABLE_REACTION_BY_ACCOUNT, key_bytes(&mine));
}

static enum err put(struct rows *rows, const struct message *message, struct bytes emoji, struct id account,
                    struct bytes username)
{
    struct reaction_key key = reaction_key(message->id, emoji, account),
                        mine = account_key(message->id, emoji, account);
    TRY(rows_put(rows, TABLE_REACTION, key_bytes(&key), username));
    return rows_put(rows, TABLE_REACTION_BY_ACCOUNT, key_bytes(&mine), id_bytes(&message->channel));
}

static enum err set(struct command_context *ctx, const struct message *before, struct bytes emoji, struct id account,
                    struct bytes username, bool on)
{
    struct message after = *before;
    if (count(ctx->arena, &after, emoji, on ? 1 : -1) != OK) {
        return context_limit(ctx, ERR_LIMIT_REACHED, "A message can have at most %d different reactions",
                             LIMIT_REACTIONS);
    }
    TRY(on ? put(ctx->rows, before, emoji, account, username) : del(ctx->rows, before->id, emoji, account));
    return message_rewrite(ctx, before, &after, false);
}

enum err reaction_remove(struct command_context *ctx, struct message *message, struct bytes emoji, struct id account)
{
    (void)count(ctx->arena, message, emoji, -1); /* one less exceeds no limit */
    return del(ctx->rows, message->id, emoji, account);
}

/* From command version 2 on, the forms of an emoji with and without variation selectors are one reaction, which keeps
 * the form that came first. An older message may have several forms. */
static enum err set_any_form(struct command_context *ctx, const struct message *before, const struct react_in *in)
{
    struct bytes rest = before->reactions, item, first = BYTES_NONE, value;
    struct message after = *before;
    bool had = false;
    while (field_objects_next(&rest, &item)) {
        struct reaction_count form = {0};
        TRY(field_unpack(reaction_count_fields, item, &form));
        if (!emoji_eq(form.emoji, in->emoji)) {
            continue;
        }
        first = first.len > 0 ? first : form.emoji;
        struct reaction_key key = reaction_key(before->id, form.emoji, ctx->caller.account);
        enum err err = rows_get(ctx->rows, TABLE_REACTION, key_bytes(&key), &value);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        had = had || err == OK;
        TRY(err == OK && in->off ? reaction_remove(ctx, &after, form.emoji, ctx->caller.account) : OK);
    }
    if (in->off) {
        return had ? message_rewrite(ctx, before, &after, false) : OK;
    }
    return had ? OK : set(ctx, before, first.len > 0 ? first : in->emoji, ctx->caller.account, in->username, true);
}

enum err message_react_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct react_in *in = raw;
    struct channel_access access;
    struct message message;
    struct bytes value;
    (void)reply;
    TRY(message_find_shown(ctx->rows, ctx->arena, &ctx->caller, in->id, in->message, &access, &message));
    if ((access.rights & RIGHT_REACT) == 0) {
        return ERR_FORBIDDEN;
    }
    if (in->emoji.len == 0 || in->emoji.len > LIMIT_EMOJI_BYTES) {
        return ERR_BAD_REQUEST;
    }
    if (ctx->known >= WALL_BLOCKS_SINCE && access.is_withheld && !in->off) {
        return OK; /* as in a conversation, a blocked user gets the usual response */
    }
    if (ctx->known >= REACTION_FORMS_SINCE) {
        return access.unheard ? OK : set_any_form(ctx, &message, in);
    }
    struct reaction_key key = reaction_key(in->message, in->emoji, ctx->caller.account);
    enum err err = rows_get(ctx->rows, TABLE_REACTION, key_bytes(&key), &value);
    if (err == (in->off ? ERR_NOT_FOUND : OK)) {
        return OK; /* it is so already */
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return access.unheard ? OK : set(ctx, &message, in->emoji, ctx->caller.account, in->username, !in->off);
}

enum err reaction_import(struct command_context *ctx, struct id channel, struct id id, const struct reaction *reaction)
{
    struct id_pair of = id_pair(channel, id);
    struct message message = {0};
    struct bytes value;
    TRY(reaction->emoji.len > 0 && reaction->emoji.len <= LIMIT_EMOJI_BYTES ? OK : ERR_BAD_REQUEST);
    struct reaction_key key = reaction_key(id, reaction->emoji, reaction->account);
    enum err err = rows_get(ctx->rows, TABLE_REACTION, key_bytes(&key), &value);
    TRY(err == ERR_NOT_FOUND ? OK : err == OK ? ERR_CONFLICT : err);
    TRY(rows_get(ctx->rows, TABLE_MESSAGE, id_pair_bytes(&of), &value));
    TRY(field_unpack(message_fields, arena_copy(ctx->arena, value), &message));
    if (message.deleted) { /* with its author's account, a moment ago */
        return OK;
    }
    TRY(count(ctx->arena, &message, reaction->emoji, 1));
    TRY(put(ctx->rows, &message, reaction->emoji, reaction->account, reaction->username));
    return message_store(ctx->rows, &message);
}

enum err reaction_forget(struct command_context *ctx, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_REACTION_BY_ACCOUNT, id_bytes(&account));
    struct message message = {0};
    struct bytes rest, value, packed;
    struct id id, channel;
    TRY(walk_next(&walk, &rest, &value));
    TRY(rest.len > sizeof id.b && value.len == sizeof channel.b ? OK : ERR_CORRUPT);
    memcpy(id.b, rest.ptr, sizeof id.b);
    memcpy(channel.b, value.ptr, sizeof channel.b);
    struct bytes emoji = arena_copy(ctx->arena, bytes_of(rest.ptr + sizeof id.b, rest.len - sizeof id.b));
    enum err err = message_find(ctx->rows, channel, id, &message, &packed);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == ERR_NOT_FOUND || message.deleted) { /* the alarm has not come to it yet */
        return del(ctx->rows, id, emoji, account);
    }
    message = (struct message){0};
    TRY(field_unpack(message_fields, arena_copy(ctx->arena, packed), &message));
    return set(ctx, &message, emoji, account, BYTES_NONE, false);
}

enum err reaction_erase(struct rows *rows, struct id message)
{
    struct walk walk = walk_of(rows, TABLE_REACTION, id_bytes(&message));
    struct reaction reaction = {0};
    struct bytes rest, value;
    TRY(walk_next(&walk, &rest, &value));
    TRY(reaction_parse(rest, &reaction));
    struct reaction_key mine = account_key(message, reaction.emoji, reaction.account);
    TRY(rows_del(rows, TABLE_REACTION_BY_ACCOUNT, key_bytes(&mine)));
    return rows_del(rows, TABLE_REACTION, walk_key(&walk));
}

/* ---- after damage: a reaction is there when both its rows and the message are ---- */

static enum err is_whole(struct rows *rows, struct id message, const struct reaction *reaction, bool *out)
{
    struct reaction_key mine = account_key(message, reaction->emoji, reaction->account);
    struct message found;
    struct bytes value, packed;
    struct id channel;
    *out = false;
    enum err err = rows_get(rows, TABLE_REACTION_BY_ACCOUNT, key_bytes(&mine), &value);
    if (err == OK && value.len == sizeof channel.b) {
        memcpy(channel.b, value.ptr, sizeof channel.b);
        err = message_find(rows, channel, message, &found, &packed);
        *out = err == OK && !found.deleted;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err repair_reactions(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_REACTION, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct reaction reaction = {0};
        struct id message;
        bool whole;
        TRY(key.len > sizeof message.b ? OK : ERR_CORRUPT);
        memcpy(message.b, key.ptr, sizeof message.b);
        TRY(reaction_parse(bytes_of(key.ptr + sizeof message.b, key.len - sizeof message.b), &reaction));
        TRY(is_whole(rows, message, &reaction, &whole));
        TRY(whole ? OK : rows_del(rows, TABLE_REACTION, key));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err reactions_repair(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_REACTION_BY_ACCOUNT, BYTES_NONE);
    struct bytes key, value;
    struct id account, message;
    enum err err;
    TRY(repair_reactions(rows));
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        TRY(key.len > 2 * sizeof account.b ? OK : ERR_CORRUPT);
        memcpy(account.b, key.ptr, sizeof account.b);
        memcpy(message.b, key.ptr + sizeof account.b, sizeof message.b);
        struct bytes emoji = bytes_of(key.ptr + 2 * sizeof account.b, key.len - 2 * sizeof account.b);
        struct reaction_key other = reaction_key(message, emoji, account);
        err = rows_get(rows, TABLE_REACTION, key_bytes(&other), &value);
        TRY(err == ERR_NOT_FOUND ? rows_del(rows, TABLE_REACTION_BY_ACCOUNT, key) : err);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- procedures ---- */

enum { REACT_COMMAND = 2 }; /* in both tables of steps */

static enum err react_begin(struct procedure *p)
{
    struct react_state *st = p->state;
    const struct react_in *in = p->in;
    struct bytes name;
    if (!id_is_placed(p->caller.account, p->partitions)) {
        return ERR_FORBIDDEN; /* the operator has no account */
    }
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    REACT_SET(&st->change, id, in->id);
    REACT_SET(&st->change, message, in->message);
    REACT_SET(&st->change, emoji, in->emoji);
    if (message_caller_name(p, &name) == OK) {
        procedure_goto(p, REACT_COMMAND);
    } else {
        procedure_read(p, id_partition(p->caller.account));
    }
    return OK;
}

static enum err react_again(struct procedure *p)
{
    (void)p;
    return OK;
}

static enum err react_command(struct procedure *p)
{
    struct react_state *st = p->state;
    struct bytes name;
    enum err err = message_caller_name(p, &name);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    REACT_SET(&st->change, username, name);
    procedure_command(p, KIND_MESSAGES, MESSAGES_DO_REACT,
                      (struct address){id_partition(st->change.id), id_bytes(&st->change.id)}, &st->change, true);
    return OK;
}

static enum err unreact_begin(struct procedure *p)
{
    REACT_SET(&((struct react_state *)p->state)->change, off, true);
    return react_begin(p);
}

static const struct step react_steps[] = {{"begin", react_begin, false},
                                          {"again", react_again, false},
                                          {"command", react_command, false},
                                          {"answer", procedure_answer, false},
                                          {0}};

/* A community may take only emoji. The reducer cannot check that, because Unicode grows. */
static enum err text_read(struct procedure *p)
{
    const struct react_in *in = p->in;
    if (emoji_is_single(in->emoji) || !id_is_placed(in->id, p->partitions)) {
        procedure_chain(p, react_steps);
    } else {
        procedure_read(p, id_partition(in->id));
    }
    return OK;
}

static enum err text_check(struct procedure *p)
{
    const struct react_in *in = p->in;
    struct rows *rows = procedure_rows(p, id_partition(in->id));
    struct channel_access access;
    bool refused = false;
    enum err err = channel_access(rows, in->id, &p->caller, &access);
    err = err == OK ? space_wants_emoji(rows, access.space, &refused) : err;
    TRY(err == ERR_NOT_FOUND ? OK : err); /* no community's channel, or the reducer refuses it */
    if (refused) {
        return reply_invalid(p->reply, "?emoji", "not_an_emoji", "This community accepts only one emoji as a reaction");
    }
    procedure_chain(p, react_steps);
    return OK;
}

const struct step message_react_steps[] = {{"read", text_read, false}, {"check", text_check, false}, {0}};
const struct step message_unreact_steps[] = {{"begin", unreact_begin, false},
                                             {"again", react_again, false},
                                             {"command", react_command, false},
                                             {"answer", procedure_answer, false},
                                             {0}};

/* ---- who reacted ---- */

/* The cursor is what follows the message in the last row's key. */
static enum err begin(struct walk *walk, struct bytes cursor)
{
    uint8_t from[1 + LIMIT_EMOJI_BYTES + sizeof(struct id) + 1];
    size_t len;
    if (cursor.len == 0) {
        return OK;
    }
    if (!text_base64url_decode(cursor, from, sizeof from - 1, &len) || len <= sizeof(struct id)) {
        return ERR_INVALID_CURSOR;
    }
    from[len] = 0; /* right behind it */
    walk_begin(walk, bytes_of(from, len + 1));
    return OK;
}

/* Adds who reacted, unless the caller blocks them or asks for another emoji; the next page goes on behind them in any
 * case. */
static enum err list_one(const struct blocks *blocks, struct bytes emoji, struct bytes rest, struct bytes username,
                         struct reply *reply, bool *out_skipped)
{
    struct reaction reaction = {0};
    TRY(reaction_parse(rest, &reaction));
    TRY(blocks_has(blocks, reaction.account, out_skipped));
    *out_skipped = *out_skipped || (emoji.len > 0 && !emoji_eq(emoji, reaction.emoji));
    if (!*out_skipped) {
        struct buf packed = {0};
        FIELD_SET(reaction_fields, &reaction, struct reaction, username, username);
        field_pack(&packed, reaction_fields, &reaction);
        reply_item(reply, reaction_fields, buf_bytes(&packed));
        buf_free(&packed);
    }
    reply->cursor.len = 0;
    text_base64url_add(&reply->cursor, rest);
    return OK;
}

enum err message_reactions_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct react_in *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct walk walk = walk_of(rows, TABLE_REACTION, id_bytes(&in->message));
    struct message message;
    struct bytes rest, username;
    struct blocks blocks = {0};
    enum err err;
    int64_t left = in->limit > 0 ? in->limit : LIMIT_PAGE_DEFAULT;
    TRY(message_find_readable(rows, ctx->arena, &ctx->caller, in->id, in->message, &message));
    TRY(message_shows_all_reactions(&message, &ctx->caller) ? OK : blocks_open(ctx, &blocks));
    TRY(begin(&walk, in->cursor));
    reply->fields = reaction_fields;
    for (int looked = 0; (err = walk_next(&walk, &rest, &username)) == OK && left > 0 && looked < LIMIT_SCAN_ROWS;
         looked++) {
        bool skipped;
        TRY(list_one(&blocks, in->emoji, rest, username, reply, &skipped));
        left -= !skipped;
    }
    if (err == ERR_NOT_FOUND) {
        reply->cursor.len = 0;
        err = OK;
    }
    return err;
}
