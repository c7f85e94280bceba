/* Webhooks of Beep. Its clients make the address for programs of the webhook's id alone, and messages show whose they
 * are: so the id that managers get ends with the webhook's key, and without that nobody posts. */
#include "actors/facades/beep/beep.h"
#include "actors/messages/messages.h"
#include "actors/spaces/ask.h"
#include "actors/spaces/record.h"
#include "node/base/walk.h"

/* "ID.KEY", or the id alone. */
static struct bytes id_of(struct bytes text)
{
    return bytes_cut(&text, '.');
}

void beep_prepare_webhook(struct procedure *p, struct ask *ask)
{
    const struct facade_in *in = p->in;
    ask_param(ask, "webhook", id_of(in->params[2]));
}

static void add_webhook(struct buf *out, struct id server, const struct channel_webhook *webhook)
{
    struct bytes rest = webhook->address, key = BYTES_NONE;
    struct buf id = {0};
    char text[ID_TEXT_BYTES];
    while (rest.len > 0) {
        key = bytes_cut(&rest, '/');
    }
    id_format(webhook->id, text);
    buf_add(&id, text, sizeof text);
    if (key.len > 0) {
        buf_add_char(&id, '.');
        buf_add_bytes(&id, key);
    }
    json_out_open(out, NULL, '{');
    json_out_text(out, "id", buf_bytes(&id));
    json_out_text(out, "name", webhook->name);
    beep_add_id_or_null(out, "serverId", server);
    beep_add_id(out, "channelId", webhook->channel);
    json_out_text(out, "token", key.len > 0 ? key : BYTES_LIT("-"));
    buf_add_char(out, '}');
    buf_free(&id);
}

enum err beep_answer_webhook(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct channel_webhook webhook = {0};
    struct id server;
    if (!id_parse(in->params[0], &server)) { /* the webhook is saved already: only its channel decides */
        server = (struct id){0};
    }
    TRY(field_unpack(channel_webhook_fields, beep_records(p), &webhook));
    add_webhook(facade_json(p->reply, p->reply->status), server, &webhook);
    return OK;
}

/* ---- those of a server: of one channel after the other that has any ---- */

enum { LIST_NEXT = 1 };

static enum err list_read(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct beep_state *st = p->state;
    TRY(id_parse(in->params[0], &st->id) && id_is_placed(st->id, p->partitions) ? OK : ERR_NOT_FOUND);
    procedure_read(p, id_partition(st->id));
    return OK;
}

/* The next channel with webhooks behind *at that the caller manages. ERR_NOT_FOUND. */
static enum err next_channel(struct procedure *p, struct id server, struct id *at)
{
    struct rows *rows = procedure_rows(p, id_partition(server));
    struct walk walk = walk_of(rows, TABLE_SPACE_CHANNEL, id_bytes(&server));
    struct bytes rest, value;
    struct id from = id_next(*at);
    walk_begin(&walk, id_bytes(&from));
    for (;;) {
        struct channel_access access;
        TRY(walk_next(&walk, &rest, &value));
        memcpy(at->b, rest.ptr, sizeof at->b);
        struct walk hooks = walk_of(rows, TABLE_CHANNEL_WEBHOOKS, id_bytes(at));
        enum err err = walk_next(&hooks, &rest, &value);
        err = err == OK ? channel_access(rows, *at, &p->caller, &access) : err;
        if (err != ERR_NOT_FOUND && (err != OK || (access.rights & RIGHT_MANAGE_WEBHOOKS) != 0)) {
            return err;
        }
    }
}

static enum err list_next(struct procedure *p)
{
    struct beep_state *st = p->state;
    struct standing who;
    char channel[ID_TEXT_BYTES];
    struct buf all = {0};
    TRY(standing_check(procedure_rows(p, id_partition(st->id)), p->arena, st->id, &p->caller, 0, &who));
    buf_add_bytes(&all, st->text);
    buf_add_bytes(&all, buf_bytes(&p->answer.body));
    st->text = arena_copy(p->arena, buf_bytes(&all));
    buf_free(&all);
    enum err err = next_channel(p, st->id, &st->at);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    id_format(st->at, channel);
    struct ask *ask = ask_begin(p, &spaces_kind, CHANNEL_WEBHOOK_LIST);
    ask_param(ask, "id", bytes_of(channel, sizeof channel));
    procedure_goto(p, LIST_NEXT);
    return ask_send(ask);
}

static enum err list_answer(struct procedure *p)
{
    const struct beep_state *st = p->state;
    struct bytes records = st->text;
    struct channel_webhook webhook = {0};
    struct buf *out = facade_json(p->reply, 200);
    enum err err;
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, channel_webhook_fields, &webhook)) == OK) {
        add_webhook(out, st->id, &webhook);
        webhook = (struct channel_webhook){0};
    }
    buf_add_char(out, ']');
    return err == ERR_NOT_FOUND ? OK : err;
}

const struct step beep_webhooks_steps[] = {
    {"read", list_read, false}, {"next", list_next, false}, {"answer", list_answer, false}, {0}};

/* ---- a program posts ---- */

void beep_prepare_trigger(struct procedure *p, struct ask *ask)
{
    const struct facade_in *in = p->in;
    struct bytes key = in->params[2], id = bytes_cut(&key, '.');
    ask_param(ask, "id", id);
    ask_param(ask, "key", key.len > 0 ? key : BYTES_LIT("-"));
    json_out_text(&ask->body, "text", beep_text_in(p->arena, form_text(&in->form, "data.message")));
}
