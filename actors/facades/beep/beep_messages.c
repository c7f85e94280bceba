/* Messages of Beep. Names stand in its texts as @$ID, in ours as <@ID>. */
#include "actors/facades/beep/beep.h"

#include "actors/files/files.h"
#include "actors/messages/channel_tag.h"
#include "actors/messages/messages.h"
#include "actors/services/secrets.h"
#include "node/base/text.h"

enum { MARK_BYTES = 8, MARK_CHARS = 11 };

/* ---- texts ---- */

/* Whether an id stands at that place. */
static bool id_at(struct bytes text, size_t at, struct id *out)
{
    return text.len >= at + ID_TEXT_BYTES && id_parse(bytes_of(text.ptr + at, ID_TEXT_BYTES), out);
}

struct bytes beep_text_in(struct arena *arena, struct bytes text)
{
    struct buf out = {0};
    for (size_t i = 0; i < text.len;) {
        struct id id;
        if (text.ptr[i] == '@' && i + 1 < text.len && text.ptr[i + 1] == '$' && id_at(text, i + 2, &id)) {
            buf_add_lit(&out, "<@");
            buf_add(&out, text.ptr + i + 2, ID_TEXT_BYTES);
            buf_add_char(&out, '>');
            i += 2 + ID_TEXT_BYTES;
        } else {
            buf_add_char(&out, (char)text.ptr[i++]);
        }
    }
    struct bytes copy = arena_copy(arena, buf_bytes(&out));
    buf_free(&out);
    return copy;
}

/* A role that is named; ERR_NOT_FOUND: the id is an account's. */
static enum err find_role(const struct message *message, struct id id, struct bytes *out)
{
    struct bytes rest = message->mentions, item;
    while (field_objects_next(&rest, &item)) {
        struct mention mention = {0};
        TRY(field_unpack(mention_fields, item, &mention));
        if (mention.role && id_eq(mention.id, id)) {
            *out = mention.username;
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

/* The client fails on a channel that is named by its id (#$ID): a space without width keeps the two signs apart. */
static void add_text(struct buf *out, const struct message *message)
{
    struct bytes text = message->text, role = BYTES_NONE;
    struct buf plain = {0};
    for (size_t i = 0; i < text.len;) {
        struct id id;
        bool names = text.ptr[i] == '<' && i + 1 < text.len && text.ptr[i + 1] == '@' && id_at(text, i + 2, &id);
        if (names && i + 2 + ID_TEXT_BYTES < text.len && text.ptr[i + 2 + ID_TEXT_BYTES] == '>') {
            bool is_role = find_role(message, id, &role) == OK;
            buf_add_str(&plain, is_role ? "@" : "@$");
            buf_add_bytes(&plain, is_role ? role : bytes_of(text.ptr + i + 2, ID_TEXT_BYTES));
            i += 3 + ID_TEXT_BYTES;
        } else {
            bool tag = text.ptr[i] == '#' && i + 1 < text.len && text.ptr[i + 1] == '$';
            buf_add_char(&plain, (char)text.ptr[i++]);
            buf_add_str(&plain, tag ? "\xe2\x80\x8b" : "");
        }
    }
    json_out_text(out, "content", buf_bytes(&plain));
    buf_free(&plain);
}

/* ---- messages ---- */

static enum err add_attachments(struct buf *out, struct bytes files)
{
    struct bytes item;
    json_out_open(out, "attachments", '[');
    while (field_objects_next(&files, &item)) {
        struct attachment attachment = {0};
        TRY(field_unpack(attachment_fields, item, &attachment));
        json_out_open(out, NULL, '{');
        beep_add_id(out, "id", attachment.id);
        json_out_text(out, "name", attachment.name);
        json_out_text(out, "contentType", attachment.type);
        buf_add_char(out, '}');
    }
    buf_add_char(out, ']');
    return OK;
}

static struct id author_of(const struct message *message)
{
    return id_is_none(message->webhook) ? message->author_id : message->webhook;
}

/* Of a deleted account a message may have stayed: the client needs an owner all the same. */
static void add_owner(struct query_context *ctx, struct buf *out, const struct message *message)
{
    struct id author = author_of(message);
    struct bytes name = message->author.len > 0 ? message->author : BYTES_LIT("?");
    beep_add_id(out, "ownerId", author);
    if (id_is_none(message->webhook) && !id_is_none(author)) {
        beep_add_user(ctx, out, "owner", author, name);
        return;
    }
    json_out_open(out, "owner", '{');
    beep_add_id(out, "id", author);
    json_out_text(out, "username", name);
    buf_add_char(out, '}');
}

/* What the message answers, if the caller may see that and blocks nobody of it. */
static enum err add_parent(struct query_context *ctx, struct buf *out, const struct message *message)
{
    struct rows *rows = ctx->rows(ctx, id_partition(message->channel));
    struct channel_access access;
    struct message parent;
    struct blocks blocks;
    struct bytes packed;
    bool shown = false;
    if (!id_is_none(message->reply_to)) {
        enum err err = channel_access(rows, message->channel, &ctx->caller, &access);
        err = err == OK ? message_find(rows, message->channel, message->reply_to, &parent, &packed) : err;
        err = err == OK ? blocks_open(ctx, &blocks) : err;
        err = err == OK ? message_is_listed(&parent, &access, &ctx->caller, &blocks, &shown) : err;
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    if (!shown) {
        json_out_null(out, "parentMessage");
        return OK;
    }
    json_out_open(out, "parentMessage", '{');
    beep_add_id(out, "id", parent.id);
    TRY(channel_tags_spell(rows, ctx->arena, &ctx->caller, &parent));
    add_text(out, &parent);
    add_owner(ctx, out, &parent);
    buf_add_char(out, '}');
    return OK;
}

enum err beep_add_message(struct query_context *ctx, struct buf *out, const char *name, const struct message *message)
{
    struct message spelled = *message;
    TRY(channel_tags_spell(ctx->rows(ctx, id_partition(message->channel)), ctx->arena, &ctx->caller, &spelled));
    json_out_open(out, name, '{');
    beep_add_id(out, "id", message->id);
    add_text(out, &spelled);
    beep_add_id(out, "channelId", message->channel);
    json_out_time(out, "createdAt", message->created_at);
    json_out_time(out, "updatedAt", message->edited_at > 0 ? message->edited_at : message->created_at);
    json_out_bool(out, "pinned", message->pinned);
    beep_add_id_or_null(out, "parentMessageId", message->reply_to);
    TRY(add_attachments(out, message->files));
    add_owner(ctx, out, message);
    TRY(add_parent(ctx, out, message));
    buf_add_char(out, '}');
    return OK;
}

/* ---- lists ---- */

void beep_prepare_messages(struct procedure *p, struct ask *ask)
{
    const struct facade_in *in = p->in;
    struct bytes limit = form_text(&in->query, "limit"), before = form_text(&in->query, "before");
    uint64_t number;
    bool good = text_parse_u64(limit, &number) && number > 0 && number <= 200;
    ask_param(ask, "limit", good ? limit : BYTES_LIT("50"));
    if (before.len > 0) {
        ask_param(ask, "before", before);
    }
}

enum err beep_answer_messages(struct procedure *p)
{
    struct bytes records = beep_records(p);
    struct procedure_context context;
    struct query_context *ctx = procedure_context(&context, p);
    struct buf *out = facade_json(p->reply, 200);
    struct message message = {0};
    enum err err;
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, message_fields, &message)) == OK) {
        TRY(beep_add_message(ctx, out, NULL, &message));
        message = (struct message){0};
    }
    buf_add_char(out, ']');
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err beep_answer_message(struct procedure *p)
{
    struct procedure_context context;
    struct message message = {0};
    TRY(field_unpack(message_fields, beep_records(p), &message));
    return beep_add_message(procedure_context(&context, p), facade_json(p->reply, p->reply->status), NULL, &message);
}

void beep_prepare_text(struct procedure *p, struct ask *ask)
{
    const struct facade_in *in = p->in;
    json_out_text(&ask->body, "text", beep_text_in(p->arena, form_text(&in->form, "content")));
}

/* ---- sending ---- */

/* Everybody who sees a message sees its nonce, and whoever knew the name of somebody's stream could change what he
 * hears: so the nonce has a mark that only this cluster can make of the name. */
struct bytes beep_client_mark(struct procedure *p, struct bytes client)
{
    uint8_t derived[PROCEDURE_DERIVED_BYTES] = {0};
    struct buf from = {0}, mark = {0};
    buf_add_lit(&from, "beep client ");
    buf_add_bytes(&from, client);
    if (client.len > 0 && procedure_derive(p, 0, buf_bytes(&from), derived)) {
        text_base64url_add(&mark, bytes_of(derived, MARK_BYTES));
    }
    struct bytes copy = arena_copy(p->arena, buf_bytes(&mark));
    buf_free(&from);
    buf_free(&mark);
    return copy;
}

/* "MARK.CHANCE": a new one each time, because the product sends nothing twice. */
struct bytes beep_nonce(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct bytes mark = beep_client_mark(p, form_text(&in->query, "transmitClientId"));
    uint8_t chance[12];
    struct buf nonce = {0};
    p->services->random(p, chance, sizeof chance);
    buf_add_bytes(&nonce, mark);
    buf_add_char(&nonce, '.');
    text_base64url_add(&nonce, bytes_of(chance, sizeof chance));
    struct bytes copy = arena_copy(p->arena, buf_bytes(&nonce));
    buf_free(&nonce);
    return copy;
}

/* ---- pinning: ?action=pin or unpin; the answer is the message as it is then ---- */

static enum err pin_ask(struct procedure *p)
{
    const struct facade_in *in = p->in;
    bool pins = !bytes_is(form_text(&in->query, "action"), "unpin");
    struct ask *ask = ask_begin(p, &messages_kind, pins ? MESSAGES_PIN : MESSAGES_UNPIN);
    ask_param(ask, "id", in->params[0]);
    ask_param(ask, "message", in->params[1]);
    return ask_send(ask);
}

static enum err pin_get(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct ask *ask = ask_begin(p, &messages_kind, MESSAGES_GET);
    ask_param(ask, "id", in->params[0]);
    ask_param(ask, "message", in->params[1]);
    return ask_send(ask);
}

static enum err pin_answer(struct procedure *p)
{
    struct beep_state *st = p->state;
    st->text = arena_copy(p->arena, buf_bytes(&p->answer.body));
    p->reply->status = 200;
    return beep_answer_message(p);
}

const struct step beep_pin_steps[] = {
    {"ask", pin_ask, false}, {"get", pin_get, false}, {"answer", pin_answer, false}, {0}};
