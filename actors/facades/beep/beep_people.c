/* Friends of Beep are ours. A request has the id of the other account, as seen by the one who looks. */
#include <stdlib.h>

#include "actors/facades/beep/beep.h"
#include "actors/people/people.h"

enum { WAIT_MS = 1000 /* for news of a pair to arrive in the own list */ };

/* ---- lists ---- */

enum err beep_answer_friends(struct procedure *p)
{
    struct bytes records = beep_records(p);
    struct procedure_context context;
    struct query_context *ctx = procedure_context(&context, p);
    struct buf *out = facade_json(p->reply, 200);
    struct contact contact = {0};
    enum err err;
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, contact_fields, &contact)) == OK) {
        if (contact.state == CONTACT_FRIEND) {
            beep_add_user(ctx, out, NULL, contact.id, contact.username);
        }
        contact = (struct contact){0};
    }
    buf_add_char(out, ']');
    return err == ERR_NOT_FOUND ? OK : err;
}

static void add_request(struct query_context *ctx, struct buf *out, struct id other, struct bytes username, bool mine)
{
    struct id me = ctx->caller.account;
    json_out_open(out, NULL, '{');
    beep_add_id(out, "id", other);
    beep_add_id(out, "creatorId", mine ? me : other);
    beep_add_id(out, "targetId", mine ? other : me);
    json_out_null(out, mine ? "creator" : "target");
    beep_add_user(ctx, out, mine ? "target" : "creator", other, username);
    buf_add_char(out, '}');
}

enum err beep_answer_requests(struct procedure *p)
{
    struct bytes records = beep_records(p);
    struct procedure_context context;
    struct query_context *ctx = procedure_context(&context, p);
    struct buf *out = facade_json(p->reply, 200);
    struct contact contact = {0};
    enum err err;
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, contact_fields, &contact)) == OK) {
        if (contact.state == CONTACT_ASKED || contact.state == CONTACT_ASKS_YOU) {
            add_request(ctx, out, contact.id, contact.username, contact.state == CONTACT_ASKED);
        }
        contact = (struct contact){0};
    }
    buf_add_char(out, ']');
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- conversations ---- */

struct talk {
    struct conversation conversation;
    struct id last; /* message; of a new conversation its own id */
};

static int newest_first(const void *a, const void *b)
{
    const struct talk *one = a, *other = b;
    return memcmp(other->last.b, one->last.b, sizeof one->last.b);
}

static enum err find_last(struct procedure *p, struct talk *talk)
{
    struct id channel = talk->conversation.id, behind;
    struct rows *rows = procedure_rows(p, id_partition(channel));
    struct bytes key, value;
    memset(behind.b, 0xff, sizeof behind.b);
    struct id_pair from = id_pair(channel, behind);
    enum err err = rows_seek_lt(rows, TABLE_MESSAGE, id_pair_bytes(&from), &key, &value);
    talk->last = channel;
    if (err == OK && bytes_start_with(key, id_bytes(&channel))) {
        memcpy(talk->last.b, key.ptr + sizeof channel.b, sizeof talk->last.b);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void add_talk(struct query_context *ctx, struct buf *out, const struct conversation *conversation)
{
    struct bytes rest = conversation->members, item;
    unsigned others = 0;
    json_out_open(out, NULL, '{');
    beep_add_id(out, "id", conversation->id);
    json_out_int(out, "type", 2);
    json_out_open(out, "users", '[');
    while (field_objects_next(&rest, &item)) {
        struct talker talker = {0};
        if (field_unpack(talker_fields, item, &talker) == OK && !id_eq(talker.id, ctx->caller.account)) {
            beep_add_user(ctx, out, NULL, talker.id, talker.username);
            others++;
        }
    }
    if (others == 0) { /* all others are gone, and the client needs somebody */
        beep_add_user(ctx, out, NULL, conversation->id, BYTES_LIT("deleted"));
    }
    buf_add_lit(out, "]}");
}

enum err beep_answer_talks(struct procedure *p)
{
    enum { MOST = 200 };
    struct bytes records = beep_records(p);
    struct procedure_context context;
    struct talk *list = arena_zalloc(p->arena, (MOST + 1) * sizeof *list);
    struct buf *out = facade_json(p->reply, 200);
    size_t len = 0;
    enum err err = OK;
    while (len < MOST && (err = facade_next(&records, conversation_fields, &list[len].conversation)) == OK) {
        TRY(find_last(p, &list[len++]));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    qsort(list, len, sizeof *list, newest_first);
    json_out_open(out, NULL, '[');
    for (size_t i = 0; i < len; i++) {
        add_talk(procedure_context(&context, p), out, &list[i].conversation);
    }
    buf_add_char(out, ']');
    return OK;
}

/* ---- asking, accepting and parting: the other one is named by his id or username ---- */

static struct bytes other_of(const struct facade_in *in)
{
    return in->params[0].ptr != NULL ? in->params[0] : form_text(&in->form, "targetId");
}

static enum err pair_read(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct beep_state *st = p->state;
    st->text = form_text(&in->form, "targetUsername");
    if (st->text.len == 0) {
        TRY(id_parse(other_of(in), &st->id) && id_is_placed(st->id, p->partitions) ? OK : ERR_NOT_FOUND);
    }
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

/* How the other one stands to the caller. */
static enum err find_state(struct procedure *p, int *out)
{
    const struct beep_state *st = p->state;
    struct id_pair key = id_pair(p->caller.account, st->id);
    struct contact contact = {0};
    struct bytes value;
    enum err err =
        rows_get(procedure_rows(p, id_partition(p->caller.account)), TABLE_CONTACT, id_pair_bytes(&key), &value);
    *out = CONTACT_NONE;
    if (err == OK) {
        TRY(field_unpack(contact_fields, value, &contact));
        *out = contact.state;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Both the username and the id. */
static enum err find_other(struct procedure *p)
{
    struct beep_state *st = p->state;
    if (st->text.len == 0) {
        return beep_username(p, st->id, &st->text);
    }
    struct bytes name = name_key(NAME_USERNAME, st->text, p->arena);
    TRY(name.len > 0 ? OK : ERR_NOT_FOUND);
    return name_find(procedure_rows(p, partition_of_name(name, p->partitions)), name, &st->id);
}

static enum err pair_ask(struct procedure *p, uint8_t op)
{
    const struct beep_state *st = p->state;
    struct ask *ask = ask_begin(p, &people_kind, op);
    ask_param(ask, "username", st->text);
    return ask_send(ask);
}

static enum err request_ask(struct procedure *p)
{
    const struct beep_state *st = p->state;
    int state;
    enum err err = find_other(p);
    if (err == ERR_NOT_FOUND) {
        return beep_refuse(p, 404, "E_ROW_NOT_FOUND", "Target not found");
    }
    TRY(err);
    TRY(find_state(p, &state));
    if (state == CONTACT_FRIEND || state == CONTACT_ASKED || id_eq(st->id, p->caller.account)) {
        return beep_refuse(p, 400, "E_WRONG_INVITATION_FORMAT", "A friend request or friendship already exists");
    }
    return pair_ask(p, PEOPLE_PUT_FRIEND);
}

static enum err request_answer(struct procedure *p)
{
    const struct beep_state *st = p->state;
    struct procedure_context context;
    add_request(procedure_context(&context, p), facade_json(p->reply, 201), st->id, st->text, true);
    return OK;
}

/* 1: yes. 2: no, or not any more. */
static enum err reply_ask(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct beep_state *st = p->state;
    int state;
    bool accepts = bytes_is(form_text(&in->form, "answer"), "1");
    TRY(find_other(p));
    TRY(find_state(p, &state));
    TRY(state == CONTACT_ASKS_YOU || (state == CONTACT_ASKED && !accepts) ? OK : ERR_NOT_FOUND);
    st->pages = accepts ? CONTACT_FRIEND : CONTACT_NONE;
    return pair_ask(p, accepts ? PEOPLE_ACCEPT : PEOPLE_DELETE_FRIEND);
}

static enum err part_ask(struct procedure *p)
{
    struct beep_state *st = p->state;
    int state;
    TRY(find_other(p));
    TRY(find_state(p, &state));
    TRY(state == CONTACT_FRIEND ? OK : ERR_NOT_FOUND);
    st->pages = CONTACT_NONE;
    return pair_ask(p, PEOPLE_PART);
}

enum { PAIR_SETTLE = 2 };

/* The client asks for its lists at once, and they hear of the change by parcel. */
static enum err pair_settle(struct procedure *p)
{
    struct beep_state *st = p->state;
    int state;
    procedure_watch(p, p->caller.account);
    TRY(find_state(p, &state));
    if (state != (int)st->pages && !p->draining && p->now_ms < st->stamp_ms + WAIT_MS) {
        procedure_goto(p, PAIR_SETTLE);
        procedure_wait(p, WAIT_MS);
    }
    return OK;
}

static enum err pair_answer(struct procedure *p)
{
    return beep_say(p, 200, "Done");
}

static enum err pair_begin(struct procedure *p)
{
    ((struct beep_state *)p->state)->stamp_ms = p->now_ms;
    return pair_read(p);
}

const struct step beep_request_steps[] = {
    {"read", pair_read, false}, {"ask", request_ask, false}, {"answer", request_answer, false}, {0}};
const struct step beep_reply_steps[] = {{"read", pair_begin, false},
                                        {"ask", reply_ask, false},
                                        {"settle", pair_settle, false},
                                        {"answer", pair_answer, false},
                                        {0}};
const struct step beep_part_steps[] = {{"read", pair_begin, false},
                                       {"ask", part_ask, false},
                                       {"settle", pair_settle, false},
                                       {"answer", pair_answer, false},
                                       {0}};
