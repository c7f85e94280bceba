/* Removes a message's reactions, and a banned user's recent messages and reactions. */
#include "actors/messages/moderate.h"

#include "actors/messages/inner.h"
#include "node/base/emoji.h"
#include "node/base/walk.h"

enum { DEFAULT_HOURS = 24, HOUR_MS = 3600 * 1000, STEP_COMMAND = 0 };

#define COUNTS                                                                 \
    FIELD_INT(1, moderation_progress, messages, 0, INT64_MAX, FIELD_REQUIRED), \
        FIELD_INT(2, moderation_progress, reactions, 0, INT64_MAX, FIELD_REQUIRED)
const struct field purged_fields[] = {COUNTS, FIELDS_NAMED("DeletedContent")};
const struct field moderation_progress_fields[] = {COUNTS, FIELD_BOOL(3, moderation_progress, more, 0),
                                                   FIELD_BLOB(4, moderation_progress, from, 0),
                                                   FIELD_BOOL(5, moderation_progress, at_reactions, 0), FIELDS_END};
#define PROGRESS_SET(ptr, member, value) \
    FIELD_SET(moderation_progress_fields, ptr, struct moderation_progress, member, value)

const struct field clear_reactions_fields[] = {
    FIELD_ID(1, clear_reactions_in, id, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_ID(2, clear_reactions_in, message, FIELD_QUERY | FIELD_REQUIRED),
    FIELD_STRING(3, clear_reactions_in, emoji, 1, LIMIT_EMOJI_BYTES, FIELD_QUERY | FIELD_IN_BYTES),
    FIELD_ID(4, clear_reactions_in, account, FIELD_QUERY),
    FIELD_BLOB(5, clear_reactions_in, from, 0),
    FIELDS_END};
const struct field ban_purge_fields[] = {FIELD_ID(1, ban_purge_in, id, FIELD_QUERY | FIELD_REQUIRED),
                                         FIELD_ID(2, ban_purge_in, member, FIELD_QUERY | FIELD_REQUIRED),
                                         FIELD_INT(3, ban_purge_in, hours, 1, LIMIT_PURGE_HOURS, FIELD_QUERY),
                                         FIELD_BLOB(4, ban_purge_in, from, 0),
                                         FIELD_BOOL(5, ban_purge_in, at_reactions, FIELD_HIDDEN),
                                         FIELDS_END};

/* ---- a bounded walk ---- */

struct sweep {
    struct command_context *ctx;
    struct moderation_progress progress;
    struct walk walk;
    unsigned rows;
};

static void sweep_begin(struct sweep *sweep, struct command_context *ctx, uint8_t table, const struct id *prefix,
                        struct bytes from)
{
    *sweep = (struct sweep){.ctx = ctx, .walk = walk_of(ctx->rows, table, id_bytes(prefix))};
    PROGRESS_SET(&sweep->progress, messages, 0);
    PROGRESS_SET(&sweep->progress, reactions, 0);
    if (from.len > 0) {
        walk_begin(&sweep->walk, from);
    }
}

/* As walk_next. It also ends when the command has done its share, and then notes where the next one begins. */
static enum err sweep_next(struct sweep *sweep, struct bytes *out_rest, struct bytes *out_value)
{
    TRY(walk_next(&sweep->walk, out_rest, out_value));
    if (sweep->rows++ < LIMIT_MODERATION_STEP) {
        return OK;
    }
    PROGRESS_SET(&sweep->progress, more, true);
    PROGRESS_SET(&sweep->progress, from, arena_copy(sweep->ctx->arena, *out_rest));
    return ERR_NOT_FOUND;
}

static enum err read_progress(struct procedure *p, struct moderation_progress *out)
{
    *out = (struct moderation_progress){0};
    return field_unpack(moderation_progress_fields, arena_copy(p->arena, buf_bytes(&p->answer.body)), out);
}

/* ---- the reactions of a message ---- */

enum err clear_reactions_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct clear_reactions_in *in = raw;
    struct channel_access access;
    struct message before;
    struct sweep sweep;
    struct bytes rest, value;
    enum err err;
    TRY(message_find_shown(ctx->rows, ctx->arena, &ctx->caller, in->id, in->message, &access, &before));
    TRY((access.rights & RIGHT_MANAGE_MESSAGES) != 0 ? OK : ERR_FORBIDDEN);
    struct message after = before;
    sweep_begin(&sweep, ctx, TABLE_REACTION, &in->message, in->from);
    while ((err = sweep_next(&sweep, &rest, &value)) == OK) {
        struct reaction reaction = {0};
        TRY(reaction_parse(rest, &reaction));
        if ((in->emoji.len == 0 || emoji_eq(in->emoji, reaction.emoji)) &&
            (id_is_none(in->account) || id_eq(in->account, reaction.account))) {
            TRY(reaction_remove(ctx, &after, reaction.emoji, reaction.account));
            sweep.progress.reactions++;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    reply_struct(reply, moderation_progress_fields, &sweep.progress);
    return sweep.progress.reactions > 0 ? message_rewrite(ctx, &before, &after, false) : OK;
}

static enum err clear_send(struct procedure *p)
{
    struct clear_reactions_in *step = p->state;
    struct address address;
    if (step->from.len == 0) {
        *step = *(const struct clear_reactions_in *)p->in;
    }
    TRY(address_of_id(&step->id, p->partitions, &address));
    procedure_command(p, KIND_MESSAGES, MESSAGES_DO_CLEAR_REACTIONS, address, step, false);
    return OK;
}

static enum err clear_repeat(struct procedure *p)
{
    struct clear_reactions_in *step = p->state;
    struct moderation_progress progress;
    TRY(read_progress(p, &progress));
    if (progress.more) {
        FIELD_SET(clear_reactions_fields, step, struct clear_reactions_in, from, progress.from);
        procedure_goto(p, STEP_COMMAND);
    }
    return OK;
}

const struct step clear_reactions_steps[] = {{"command", clear_send, false}, {"repeat", clear_repeat, false}, {0}};

/* ---- what a banned user left in a community ---- */

/* The message of an index row, if the caller moderates it in this community. Errors: ERR_NOT_FOUND. */
static enum err find_moderated(struct command_context *ctx, struct id space, struct bytes rest, struct bytes value,
                               struct message *out)
{
    struct channel_access access;
    struct id channel, message;
    TRY(rest.len >= sizeof message.b && value.len == sizeof channel.b ? OK : ERR_CORRUPT);
    memcpy(message.b, rest.ptr, sizeof message.b);
    memcpy(channel.b, value.ptr, sizeof channel.b);
    TRY(message_find_shown(ctx->rows, ctx->arena, &ctx->caller, channel, message, &access, out));
    return id_eq(access.space, space) && (access.rights & RIGHT_MANAGE_MESSAGES) != 0 ? OK : ERR_NOT_FOUND;
}

/* rest: the message, and for a reaction its emoji. */
static enum err purge_row(struct sweep *sweep, const struct ban_purge_in *in, struct bytes rest, struct bytes value)
{
    struct command_context *ctx = sweep->ctx;
    struct message before;
    enum err err = find_moderated(ctx, in->id, rest, value, &before);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (!in->at_reactions) {
        sweep->progress.messages++;
        return message_delete(ctx, &before);
    }
    struct message after = before;
    sweep->progress.reactions++;
    TRY(reaction_remove(ctx, &after, bytes_of(rest.ptr + sizeof before.id, rest.len - sizeof before.id), in->member));
    return message_rewrite(ctx, &before, &after, false);
}

enum err ban_purge_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct ban_purge_in *in = raw;
    int64_t window_ms = (in->hours > 0 ? in->hours : DEFAULT_HOURS) * HOUR_MS;
    struct id oldest = id_make(ctx->order_ms > window_ms ? ctx->order_ms - window_ms : 0, 0, 0);
    bool first = !in->at_reactions && in->from.len == 0;
    struct sweep sweep;
    struct bytes rest, value;
    enum err err;
    TRY(space_find_ban(ctx->rows, in->id, &ctx->caller, in->member));
    sweep_begin(&sweep, ctx, in->at_reactions ? TABLE_REACTION_BY_ACCOUNT : TABLE_MESSAGE_BY_AUTHOR, &in->member,
                first ? id_bytes(&oldest) : in->from);
    while ((err = sweep_next(&sweep, &rest, &value)) == OK) {
        TRY(purge_row(&sweep, in, rest, value));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    PROGRESS_SET(&sweep.progress, at_reactions, in->at_reactions || !sweep.progress.more);
    PROGRESS_SET(&sweep.progress, more, sweep.progress.more || !in->at_reactions);
    reply_struct(reply, moderation_progress_fields, &sweep.progress);
    return first ? space_audit(ctx, in->id, AUDIT_MESSAGE_DELETED, in->member, BYTES_NONE) : OK;
}

static enum err purge_send(struct procedure *p)
{
    struct ban_purge_state *st = p->state;
    struct address address;
    if (id_is_none(st->step.id)) {
        st->step = *(const struct ban_purge_in *)p->in;
    }
    TRY(address_of_id(&st->step.id, p->partitions, &address));
    procedure_command(p, KIND_MESSAGES, MESSAGES_DO_PURGE, address, &st->step, false);
    return OK;
}

static enum err purge_repeat(struct procedure *p)
{
    struct ban_purge_state *st = p->state;
    struct moderation_progress progress;
    TRY(read_progress(p, &progress));
    PROGRESS_SET(&st->total, messages, st->total.messages + progress.messages);
    PROGRESS_SET(&st->total, reactions, st->total.reactions + progress.reactions);
    if (progress.more) {
        FIELD_SET(ban_purge_fields, &st->step, struct ban_purge_in, from, progress.from);
        FIELD_SET(ban_purge_fields, &st->step, struct ban_purge_in, at_reactions, progress.at_reactions);
        procedure_goto(p, STEP_COMMAND);
    } else {
        reply_struct(p->reply, purged_fields, &st->total);
    }
    return OK;
}

const struct step ban_purge_steps[] = {{"command", purge_send, false}, {"repeat", purge_repeat, false}, {0}};
