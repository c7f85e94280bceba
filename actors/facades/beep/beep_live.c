/* What Beep's clients hear. They open a stream under a name of their own, and then subscribe to what they want to hear:
 *
 *     channels/ID/messages     what happens to messages of a channel
 *     notifications/users/ID   who has named, asked or written to that account (beep_notes.c)
 *     users/state              others come and go (beep_online.c)
 *     qr-code/CODE             a key for this browser (beep_account.c)
 *
 * A subscription begins where its channel was when it was asked for, wherever the stream is: nothing is missed. */
#include "actors/facades/beep/beep.h"

#include "actors/messages/live.h"
#include "node/base/event_list.h"
#include "node/codec/json_member.h"

/* ---- opening a stream, and subscribing ---- */

static enum err events_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    if (in->over) {
        p->reply->status = 204;
        return procedure_done(p);
    }
    return form_text(&in->query, "uid").len > 0 ? OK : ERR_BAD_REQUEST;
}

const struct step beep_events_steps[] = {{"begin", events_begin, false}, {0}};

/* The id between the two. */
static bool cut_id(struct bytes text, const char *before, const char *behind, struct id *out)
{
    size_t from = strlen(before), to = strlen(behind);
    return text.len == from + ID_TEXT_BYTES + to && bytes_start_with(text, bytes_str(before)) &&
           bytes_is(bytes_of(text.ptr + from + ID_TEXT_BYTES, to), behind) &&
           id_parse(bytes_of(text.ptr + from, ID_TEXT_BYTES), out);
}

static bool names_channel(struct bytes what, struct id *out)
{
    return cut_id(what, "channels/", "/messages", out);
}

static enum err subscribe_read(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct beep_state *st = p->state;
    st->text = form_text(&in->form, "channel");
    TRY(form_text(&in->form, "uid").len > 0 && st->text.len > 0 ? OK : ERR_BAD_REQUEST);
    if (names_channel(st->text, &st->id)) {
        TRY(!id_is_none(p->caller.account) && id_is_placed(st->id, p->partitions) ? OK : ERR_BAD_REQUEST);
        procedure_read(p, id_partition(st->id));
    } else if (bytes_start_with(st->text, BYTES_LIT("notifications/"))) {
        bool own = cut_id(st->text, "notifications/users/", "", &st->at) && id_eq(st->at, p->caller.account);
        return own ? OK : ERR_BAD_REQUEST;
    } else if (bytes_start_with(st->text, BYTES_LIT("channels/"))) {
        /* An unknown name has no events. It must not reach `parse`, which would take its tail for add_place's. */
        p->reply->status = 204;
        return procedure_done(p);
    }
    return OK;
}

/* "WHAT POSITION CLIENT MARK" */
static enum err add_place(struct procedure *p, struct buf *what)
{
    const struct facade_in *in = p->in;
    const struct beep_state *st = p->state;
    struct rows *rows = procedure_rows(p, id_partition(st->id));
    struct bytes client = form_text(&in->form, "uid");
    struct channel_access access;
    struct id newest;
    enum err err = channel_access(rows, st->id, &p->caller, &access);
    TRY(err == ERR_NOT_FOUND ? ERR_BAD_REQUEST : err);
    TRY(message_log_newest(rows, id_partition(st->id), &newest));
    buf_add_char(what, ' ');
    position_add(what, newest);
    buf_add_char(what, ' ');
    buf_add_bytes(what, client);
    buf_add_char(what, ' ');
    buf_add_bytes(what, beep_client_mark(p, client));
    return OK;
}

static enum err subscribe_answer(struct procedure *p)
{
    const struct beep_state *st = p->state;
    struct buf what = {0};
    buf_add_bytes(&what, st->text);
    enum err err = id_is_none(st->id) ? OK : add_place(p, &what);
    if (err == OK) {
        procedure_hear(p, facade_stream_name(p->in), buf_bytes(&what));
        p->reply->status = 204;
    }
    buf_free(&what);
    return err;
}

const struct step beep_subscribe_steps[] = {{"read", subscribe_read, false}, {"answer", subscribe_answer, false}, {0}};

/* ---- messages of a channel ---- */

struct subscription {
    struct bytes name, position, client, mark;
    struct id channel;
};

static bool parse(const void *raw, struct subscription *out)
{
    struct bytes rest = ((const struct facade_hears *)raw)->what;
    out->name = bytes_cut(&rest, ' ');
    out->position = bytes_cut(&rest, ' ');
    out->client = bytes_cut(&rest, ' ');
    out->mark = rest;
    return names_channel(out->name, &out->channel) && out->position.len == POSITION_CHARS;
}

static bool watches(const void *raw, size_t n, struct id *out)
{
    struct subscription subscription;
    if (n == 1 && parse(raw, &subscription)) {
        *out = subscription.channel;
        return true;
    }
    return n == 0; /* the first one is the caller's account */
}

void beep_add_event(struct buf *out, struct bytes channel, struct bytes payload, bool as_text)
{
    size_t event = event_list_begin(out, "", BYTES_NONE);
    json_out_open(out, NULL, '{');
    json_out_text(out, "channel", channel);
    if (as_text) {
        json_out_text(out, "payload", payload);
    } else {
        json_out_raw(out, "payload", payload);
    }
    buf_add_char(out, '}');
    event_list_end(out, event);
}

/* The client that sent a message shows it already: it must know its own when it hears of it. */
static bool is_own(const struct subscription *subscription, const struct message *message)
{
    struct bytes rest = message->nonce;
    return subscription->mark.len > 0 && bytes_eq(bytes_cut(&rest, '.'), subscription->mark);
}

/* An event of ours, with the message in its present form. */
static enum err tell_message(struct query_context *ctx, const struct subscription *subscription,
                             const struct listed_event *event, struct buf *out)
{
    struct bytes packed;
    struct buf payload = {0};
    struct message message = {0};
    bool created = bytes_is(event->type, "message.created"), deleted = bytes_is(event->type, "message.deleted");
    if (!created && !deleted && !bytes_is(event->type, "message.changed")) {
        return OK;
    }
    struct bytes id = json_member(event->data, "id");
    TRY(id.len == ID_TEXT_BYTES + 2 && id_parse(bytes_of(id.ptr + 1, ID_TEXT_BYTES), &message.id) ? OK : ERR_INTERNAL);
    message.channel = subscription->channel;
    if (!deleted) {
        struct rows *rows = ctx->rows(ctx, id_partition(message.channel));
        enum err err = message_find(rows, message.channel, message.id, &message, &packed);
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    json_out_open(&payload, NULL, '{');
    json_out_str(&payload, "action", created ? "create" : deleted ? "delete" : "update");
    enum err err = beep_add_message(ctx, &payload, "message", &message);
    if (created) {
        json_out_text(&payload, "transmitClientId", is_own(subscription, &message) ? subscription->client : BYTES_NONE);
    }
    buf_add_char(&payload, '}');
    if (err == OK) {
        beep_add_event(out, subscription->name, buf_bytes(&payload), true);
    }
    buf_free(&payload);
    return err;
}

static enum err hear(struct query_context *ctx, const void *raw, uint64_t *cursor, size_t room, struct buf *out)
{
    struct subscription subscription;
    struct listed_event event;
    struct buf events = {0};
    char channel[ID_TEXT_BYTES + 1 + POSITION_CHARS + 1];
    if (!parse(raw, &subscription)) {
        return OK; /* nothing is told of it here */
    }
    id_format(subscription.channel, channel);
    channel[ID_TEXT_BYTES] = '.';
    memcpy(channel + ID_TEXT_BYTES + 1, subscription.position.ptr, POSITION_CHARS);
    struct live_in live = {.channels = bytes_of(channel, ID_TEXT_BYTES + 1 + POSITION_CHARS), .rereads = true};
    enum err err = message_live_stream(ctx, &live, cursor, room, &events);
    struct bytes rest = buf_bytes(&events);
    (void)event_list_take_start(&rest);
    bool is_full = rest.len > 0 && events.len >= room; /* `out` may get less, and look like the end */
    ctx->stream->more = ctx->stream->more || is_full;
    while (err == OK && event_list_next(&rest, &event)) {
        err = tell_message(ctx, &subscription, &event, out);
    }
    buf_free(&events);
    return err;
}

static const struct op messages_op = {.type = OP_STREAM,
                                      .name = "hear_messages",
                                      .in = facade_hears_fields,
                                      .in_size = sizeof(struct facade_hears),
                                      .watches = watches,
                                      .stream = hear};

const struct op *const beep_streams[] = {&messages_op, &beep_notes, &beep_states, NULL};

const struct op *beep_hears(struct bytes what)
{
    return bytes_start_with(what, BYTES_LIT("channels/"))        ? &messages_op
           : bytes_start_with(what, BYTES_LIT("notifications/")) ? &beep_notes
           : bytes_is(what, "users/state")                       ? &beep_states
                                                                 : NULL;
}
