/* What goes with a channel, a message or an account. Any number of rows may hang on a channel or a message: an alarm
 * erases them in steps. */
#include "actors/files/files.h"
#include "actors/messages/inner.h"
#include "actors/messages/search.h"
#include "actors/services/page_budget.h"
#include "actors/shared/alarm_backlog.h"
#include "node/base/walk.h"

const struct field message_erase_in_fields[] = {FIELDS_END};

/* ---- a message with all its rows ---- */

static enum err load_first(struct rows *rows, struct arena *arena, struct id channel, struct message *out)
{
    struct walk walk = walk_of(rows, TABLE_MESSAGE, id_bytes(&channel));
    struct bytes rest, value;
    *out = (struct message){0};
    TRY(walk_next(&walk, &rest, &value));
    return field_unpack(message_fields, arena_copy(arena, value), out);
}

static enum err forget_row(enum err err)
{
    return err == ERR_NOT_FOUND ? OK : err; /* the log drops its rows by their age */
}

/* The oldest message of a channel that is gone, or another row of it. ERR_NOT_FOUND: it has none. */
static enum err erase_first(struct command_context *ctx, struct id channel)
{
    struct message message;
    enum err err = load_first(ctx->rows, ctx->arena, channel, &message);
    if (err == ERR_NOT_FOUND) {
        err = search_erase(ctx->rows, channel);
        return err == ERR_NOT_FOUND ? picture_erase(ctx, channel) : err;
    }
    TRY(err);
    struct id_pair key = id_pair(channel, message.id);
    TRY(message_index(ctx->rows, &message, false));
    TRY(message_count(ctx->rows, &message, -1));
    TRY(forget_row(rows_del(ctx->rows, TABLE_MESSAGE_LOG, id_bytes(&message.id))));
    if (MESSAGE_HAS(&message, change)) {
        TRY(forget_row(rows_del(ctx->rows, TABLE_MESSAGE_LOG, id_bytes(&message.change))));
    }
    if (message.reactions.len > 0) {
        TRY(rows_put(ctx->rows, TABLE_MESSAGE_ERASE, id_bytes(&message.id), BYTES_NONE));
    }
    TRY(files_erase(ctx, message.files));
    return rows_del(ctx->rows, TABLE_MESSAGE, id_pair_bytes(&key));
}

/* ---- the alarm ---- */

int64_t messages_erase_due(struct rows *rows)
{
    struct id id;
    bool any =
        walk_first_id(rows, TABLE_CHANNEL_ERASED, &id) == OK || walk_first_id(rows, TABLE_MESSAGE_ERASE, &id) == OK;
    return any ? 0 : INT64_MAX;
}

/* One row of what was deleted. ERR_NOT_FOUND: nothing is left. */
static enum err erase_one(struct command_context *ctx)
{
    struct id id;
    enum err err = walk_first_id(ctx->rows, TABLE_CHANNEL_ERASED, &id);
    if (err == OK) {
        err = erase_first(ctx, id);
        return err == ERR_NOT_FOUND ? rows_del(ctx->rows, TABLE_CHANNEL_ERASED, id_bytes(&id)) : err;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    TRY(walk_first_id(ctx->rows, TABLE_MESSAGE_ERASE, &id));
    err = reaction_erase(ctx->rows, id);
    return err == ERR_NOT_FOUND ? rows_del(ctx->rows, TABLE_MESSAGE_ERASE, id_bytes(&id)) : err;
}

enum err messages_erase_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    enum err err = OK;
    (void)in;
    (void)reply;
    for (unsigned i = 0; i < context_batch_size(ctx, LIMIT_MESSAGE_ERASE_STEP) && err == OK; i++) {
        err = erase_one(ctx);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err send_erase(struct procedure *p)
{
    static const struct erase_in none;
    procedure_command(p, KIND_MESSAGES, MESSAGES_DO_ERASE,
                      (struct address){((const struct alarm_in *)p->in)->partition, BYTES_LIT("erase")}, &none, false);
    return OK;
}

static enum err continue_erasing(struct procedure *p)
{
    return alarm_continue_if_due(p, messages_erase_due);
}

const struct step message_erase_steps[] = {{"command", send_erase, false},
                                           {"applied", step_await_alarm_command, false},
                                           {"continue", continue_erasing, false},
                                           {0}};

/* ---- an account goes ---- */

/* The first row below the account, of a table whose keys go on with a message, and whose values are channels. */
static enum err first_message(struct command_context *ctx, uint8_t table, struct id account, struct message *out)
{
    struct walk walk = walk_of(ctx->rows, table, id_bytes(&account));
    struct bytes rest, value, packed;
    struct id id, channel;
    TRY(walk_next(&walk, &rest, &value));
    TRY(rest.len == sizeof id.b && value.len == sizeof channel.b ? OK : ERR_CORRUPT);
    memcpy(id.b, rest.ptr, sizeof id.b);
    memcpy(channel.b, value.ptr, sizeof channel.b);
    TRY(message_find(ctx->rows, channel, id, out, &packed));
    *out = (struct message){0};
    return field_unpack(message_fields, arena_copy(ctx->arena, packed), out);
}

static enum err forget_written(struct command_context *ctx, struct id account)
{
    struct message message;
    TRY(first_message(ctx, TABLE_MESSAGE_BY_AUTHOR, account, &message));
    return message_delete(ctx, &message);
}

static enum err first_mention(struct command_context *ctx, struct id account, struct message *out)
{
    struct walk walk = walk_of(ctx->rows, TABLE_MENTION, id_bytes(&account));
    struct bytes rest, value, packed;
    TRY(walk_next(&walk, &rest, &value));
    TRY(mention_row_message(ctx->rows, value, out, &packed));
    *out = (struct message){0};
    return field_unpack(message_fields, arena_copy(ctx->arena, packed), out);
}

/* A text that names the account keeps an id that is nobody's. */
static enum err forget_mention(struct command_context *ctx, struct id account)
{
    struct message message, after;
    struct buf others = {0};
    TRY(first_mention(ctx, account, &message));
    struct bytes rest = message.mentions, item;
    while (field_objects_next(&rest, &item)) {
        struct mention mention = {0};
        if (field_unpack(mention_fields, item, &mention) == OK && !id_eq(mention.id, account)) {
            field_objects_add(&others, mention_fields, &mention);
        }
    }
    after = message;
    MESSAGE_SET(&after, mentions, arena_copy(ctx->arena, buf_bytes(&others)));
    buf_free(&others);
    if (id_eq(message.answered, account)) {
        MESSAGE_CLEAR(&after, answered);
        after.answered = (struct id){{0}};
    }
    TRY(message_rewrite(ctx, &message, &after, true));
    return search_edited(ctx, &after); /* people see his id now instead of his name */
}

/* One message that others have in their channels stays there, and nobody wrote it. */
static enum err disown(struct command_context *ctx, struct id account)
{
    struct message message, after;
    TRY(first_message(ctx, TABLE_MESSAGE_BY_AUTHOR, account, &message));
    after = message;
    MESSAGE_SET(&after, author, BYTES_LIT("deleted")); /* a username that nobody can have */
    MESSAGE_CLEAR(&after, author_id);
    after.author_id = (struct id){{0}};
    MESSAGE_CLEAR(&after, nonce);
    return message_rewrite(ctx, &message, &after, true);
}

enum err messages_disown(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_done)
{
    enum err err = OK;
    while (*out_done < limit && (err = disown(ctx, account)) == OK) {
        (*out_done)++;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err forget_marker(struct command_context *ctx, struct id account)
{
    struct walk walk = walk_of(ctx->rows, TABLE_READ_MARKER, id_bytes(&account));
    struct bytes rest, value;
    TRY(walk_next(&walk, &rest, &value));
    return rows_del(ctx->rows, TABLE_READ_MARKER, walk_key(&walk));
}

enum err messages_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    static enum err (*const parts[])(struct command_context *, struct id) = {
        erase_first /* his wall */, forget_written, reaction_forget, forget_mention, forget_marker};
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        enum err err = OK;
        while (*out_erased < limit && (err = parts[i](ctx, account)) == OK) {
            (*out_erased)++;
        }
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}
