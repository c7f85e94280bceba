/* One message: read, edited, deleted, pinned, hidden. */
#include "actors/features.h"
#include "actors/messages/announce.h"
#include "actors/messages/inner.h"
#include "actors/messages/search.h"
#include "actors/messages/view.h"

#define WHICH                                                  \
    FIELD_ID(1, message_in, id, FIELD_QUERY | FIELD_REQUIRED), \
        FIELD_ID(2, message_in, message, FIELD_QUERY | FIELD_REQUIRED)
const struct field message_in_fields[] = {WHICH, FIELDS_END};
const struct field message_patch_in_fields[] = {
    WHICH, FIELD_STRING(3, message_in, text, 0, LIMIT_MESSAGE_BYTES, FIELD_IN_BYTES | FIELD_TEXT),
    FIELD_BOOL(4, message_in, hidden, 0), FIELDS_NAMED("ChannelMessagePatch")};
const struct field message_change_fields[] = {FIELD_ID(1, message_in, id, 0),
                                              FIELD_ID(2, message_in, message, 0),
                                              FIELD_STRING(3, message_in, text, 0, 0, 0),
                                              FIELD_BOOL(4, message_in, hidden, 0),
                                              FIELD_BOOL(5, message_in, pinned, 0),
                                              FIELD_BOOL(6, message_in, deleted, 0),
                                              FIELD_BLOB(7, message_in, mentions, 0),
                                              FIELDS_END};
#define CHANGE_SET(ptr, member, value) FIELD_SET(message_change_fields, ptr, struct message_in, member, value)
#define CHANGE_HAS(ptr, member) FIELD_HAS(message_change_fields, ptr, struct message_in, member)

/* ---- reading one ---- */

enum err message_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                         struct address *out)
{
    const struct message_in *in = raw;
    (void)caller;
    (void)arena;
    return address_of_id(&in->id, partitions, out);
}

static void answer(const struct message *message, struct reply *reply)
{
    struct id_pair key = id_pair(message->channel, message->id);
    struct buf packed = {0};
    field_pack(&packed, message_fields, message);
    reply_record(reply, message_fields, buf_bytes(&packed), TABLE_MESSAGE, id_pair_bytes(&key));
    buf_free(&packed);
}

enum err message_get_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct message_in *in = raw;
    struct message message;
    struct message_viewer viewer;
    TRY(message_find_readable_or_own(ctx->rows(ctx, id_partition(in->id)), ctx->arena, &ctx->caller, in->id,
                                     in->message, &message));
    answer(&message, reply);
    if (!message_view_varies(&message)) {
        return OK;
    }
    struct bytes shown = arena_copy(ctx->arena, buf_bytes(&reply->body));
    TRY(message_viewer_open(ctx, &viewer));
    TRY(message_view(&viewer, &message, &shown));
    reply->live = !bytes_eq(shown, buf_bytes(&reply->body)); /* the tag is that of the row */
    reply->body.len = 0;
    buf_add_bytes(&reply->body, shown);
    return OK;
}

/* From command version 2 on, authors can delete what they wrote where they can no longer read. */
static enum err find_changed(const struct command_context *ctx, const struct message_in *in,
                             struct channel_access *out_access, struct message *out)
{
    if (in->deleted && ctx->known >= DELETE_OWN_SINCE) {
        return message_find_shown_or_own(ctx->rows, ctx->arena, &ctx->caller, in->id, in->message, out_access, out);
    }
    return message_find_shown(ctx->rows, ctx->arena, &ctx->caller, in->id, in->message, out_access, out);
}

enum err message_tag(const struct command_context *ctx, const void *raw, uint64_t *out)
{
    const struct message_in *in = raw;
    struct channel_access access;
    struct message message;
    struct id_pair key = id_pair(in->id, in->message);
    TRY(find_changed(ctx, in, &access, &message));
    return context_tag(ctx, TABLE_MESSAGE, id_pair_bytes(&key), out);
}

/* ---- the command ---- */

/* Texts are their authors'; to hide and to pin is for those who look after the channel, and in a conversation between
 * a few people everybody does. */
static bool may(const struct message_in *in, const struct message *message, const struct channel_access *access,
                const struct caller *caller)
{
    bool wrote = id_eq(message->author_id, caller->account);
    bool manages = (access->rights & RIGHT_MANAGE_MESSAGES) != 0;
    bool pins = manages || access->type == CHANNEL_DIRECT;
    return (!CHANGE_HAS(in, text) || (wrote && (access->rights & RIGHT_SEND) != 0)) &&
           (!mentions_name_role(in->mentions) || (access->rights & RIGHT_MENTION_ALL) != 0) &&
           (!CHANGE_HAS(in, hidden) || manages) && (!CHANGE_HAS(in, pinned) || pins) &&
           (!CHANGE_HAS(in, deleted) || wrote || manages);
}

static void set_flag(struct message *message, size_t offset, bool *flag, bool value)
{
    uint64_t bit = field_bit(field_index(message_fields, offset));
    *flag = value;
    message->set.has = value ? message->set.has | bit : message->set.has & ~bit;
}

static enum err set_text(struct command_context *ctx, const struct message_in *in, struct id space,
                         struct message *message)
{
    struct bytes mentions;
    TRY(mentions_edit(ctx, message->mentions, in->mentions, &mentions));
    MESSAGE_SET(message, text, in->text);
    MESSAGE_SET(message, mentions, mentions);
    MESSAGE_SET(message, edited_at, ctx->wall_ms);
    if (mentions_name_role(mentions)) {
        MESSAGE_SET(message, space, space);
    }
    return OK;
}

static enum err apply(struct command_context *ctx, const struct message_in *in, struct id space,
                      struct message *message)
{
    if (CHANGE_HAS(in, text) && !bytes_eq(in->text, message->text)) {
        TRY(set_text(ctx, in, space, message));
    }
    if (CHANGE_HAS(in, hidden)) {
        set_flag(message, offsetof(struct message, hidden), &message->hidden, in->hidden);
    }
    if (CHANGE_HAS(in, pinned)) {
        set_flag(message, offsetof(struct message, pinned), &message->pinned, in->pinned);
    }
    return OK;
}

enum err message_change_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct message_in *in = raw;
    struct channel_access access;
    struct message before, after;
    TRY(find_changed(ctx, in, &access, &before));
    if (!may(in, &before, &access, &ctx->caller)) {
        return ERR_FORBIDDEN;
    }
    if (in->deleted) {
        return message_delete(ctx, &before);
    }
    after = before;
    TRY(apply(ctx, in, access.space, &after));
    bool changes = !bytes_eq(before.text, after.text) || before.hidden != after.hidden || before.pinned != after.pinned;
    if (changes && (!access.unheard || id_eq(before.author_id, ctx->caller.account))) {
        TRY(message_rewrite(ctx, &before, &after, true));
    }
    if (!bytes_eq(before.text, after.text)) {
        TRY(search_edited(ctx, &after));
        TRY(announce_edit(ctx, &before, &after));
    }
    answer(&after, reply);
    return OK;
}

/* ---- procedures ---- */

static enum err send(struct procedure *p)
{
    struct message_change_state *st = p->state;
    const struct message_in *in = p->in;
    if (!id_is_placed(in->id, p->partitions)) {
        return ERR_NOT_FOUND;
    }
    CHANGE_SET(&st->change, id, in->id);
    CHANGE_SET(&st->change, message, in->message);
    procedure_command(p, KIND_MESSAGES, MESSAGES_DO_CHANGE, (struct address){id_partition(in->id), id_bytes(&in->id)},
                      &st->change, true);
    return OK;
}

enum { PATCH_COMMAND = 2 };

static bool resolve(struct procedure *p)
{
    struct message_change_state *st = p->state;
    struct bytes text, mentions;
    const struct message_in *in = p->in;
    bool all = mentions_resolve(p, in->id, in->text, &text, &mentions);
    CHANGE_SET(&st->change, text, text);
    CHANGE_SET(&st->change, mentions, mentions);
    return all;
}

static enum err patch_begin(struct procedure *p)
{
    struct message_change_state *st = p->state;
    const struct message_in *in = p->in;
    if (FIELD_HAS(message_patch_in_fields, in, struct message_in, hidden)) {
        CHANGE_SET(&st->change, hidden, in->hidden);
    }
    if (!FIELD_HAS(message_patch_in_fields, in, struct message_in, text) || (in->text.len > 0 && resolve(p))) {
        procedure_goto(p, PATCH_COMMAND);
    } else {
        procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    }
    return OK;
}

static enum err patch_again(struct procedure *p)
{
    const struct message_in *in = p->in;
    if (in->text.len == 0) { /* a message's files never change, so the command need not look again */
        struct channel_access access;
        struct message message;
        TRY(id_is_placed(in->id, p->partitions) ? OK : ERR_NOT_FOUND);
        TRY(message_find_shown(procedure_rows(p, id_partition(in->id)), p->arena, &p->caller, in->id, in->message,
                               &access, &message));
        if (message.files.len == 0) {
            return reply_invalid(p->reply, "/text", "too_short", "A message without files needs text");
        }
    }
    struct message_change_state *st = p->state;
    struct bytes text, mentions;
    TRY(mentions_resolve_fresh(p, in->id, in->text, &text, &mentions));
    CHANGE_SET(&st->change, text, text);
    CHANGE_SET(&st->change, mentions, mentions);
    return OK;
}

static enum err pin_command(struct procedure *p)
{
    CHANGE_SET(&((struct message_change_state *)p->state)->change, pinned, true);
    return send(p);
}

static enum err unpin_command(struct procedure *p)
{
    CHANGE_SET(&((struct message_change_state *)p->state)->change, pinned, false);
    return send(p);
}

static enum err delete_command(struct procedure *p)
{
    CHANGE_SET(&((struct message_change_state *)p->state)->change, deleted, true);
    return send(p);
}

const struct step message_patch_steps[] = {{"begin", patch_begin, false},
                                           {"again", patch_again, false},
                                           {"command", send, false},
                                           {"answer", procedure_answer, false},
                                           {0}};
const struct step message_pin_steps[] = {{"command", pin_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step message_unpin_steps[] = {{"command", unpin_command, false}, {"answer", procedure_answer, false}, {0}};
const struct step message_delete_steps[] = {
    {"command", delete_command, false}, {"answer", procedure_answer, false}, {0}};
