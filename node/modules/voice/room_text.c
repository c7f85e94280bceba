#include <stdio.h>

#include "node/base/json_out.h"
#include "node/codec/formats/phoenix.h"
#include "node/modules/voice/room.h"
#include "node/modules/voice/turn.h"

/* ---- Phoenix ---- */

/* Frees the payload. */
static void add_message(struct buf *out, const struct person *to, const char *event, struct buf *payload)
{
    char id[ID_TEXT_BYTES], topic[64];
    id_format(to->room->channel, id);
    (void)snprintf(topic, sizeof topic, "peer:signalling-%.*s", ID_TEXT_BYTES, id);
    phoenix_write(out, bytes_str(to->place.join_ref), BYTES_NONE, bytes_str(topic), event, buf_bytes(payload));
    buf_free(payload);
}

/* "outbounds": {ID: {"stream": ID, "video": "v-ID", "audio": "a-ID"}} */
static void add_outbounds(struct buf *out, const struct person *person)
{
    json_out_open(out, "outbounds", '{');
    list_each(link, &person->ends)
    {
        const struct end *end = container_of(link, struct end, link);
        if (end->told) {
            char id[ID_TEXT_BYTES + 1] = {0};
            id_format(end_other(end)->person->place.account, id);
            json_out_open(out, id, '{');
            json_out_str(out, "stream", id);
            json_out_format(out, "video", "v-%s", id);
            json_out_format(out, "audio", "a-%s", id);
            buf_add_char(out, '}');
        }
    }
    buf_add_char(out, '}');
}

/* {ID: {"metas": [{"phx_ref": …, "user": {…}}]}} without the outer brackets */
void room_text_presence(struct buf *out, const struct person *person)
{
    char id[ID_TEXT_BYTES + 1] = {0};
    id_format(person->place.account, id);
    json_out_open(out, id, '{');
    json_out_open(out, "metas", '[');
    json_out_open(out, NULL, '{');
    json_out_format(out, "phx_ref", "F%llu", (unsigned long long)person->ref);
    json_out_open(out, "user", '{');
    if (person->speaks) {
        json_out_id(out, "id", person->place.account);
        json_out_str(out, "username", person->username);
        json_out_id(out, "channel", person->room->channel);
        json_out_int(out, "audio", person->devices.audio ? 1 : -1);
        json_out_int(out, "video", person->devices.video || person->devices.screen ? 1 : -1);
        add_outbounds(out, person);
    } else {
        json_out_bool(out, "watcher", true);
    }
    buf_add_lit(out, "}}]}");
}

/* Who speaks, and himself: nobody is told of onlookers. */
static void add_state(struct buf *out, const struct person *to)
{
    struct buf payload = {0};
    json_out_open(&payload, NULL, '{');
    list_each(link, &to->room->people)
    {
        const struct person *person = container_of(link, struct person, link);
        if (person->speaks || person == to) {
            room_text_presence(&payload, person);
        }
    }
    buf_add_char(&payload, '}');
    add_message(out, to, "presence_state", &payload);
}

void room_text_change(struct buf *out, const struct person *to, struct bytes before, struct bytes now)
{
    struct buf payload = {0};
    buf_add_lit(&payload, "{\"joins\":{");
    buf_add_bytes(&payload, now);
    buf_add_lit(&payload, "},\"leaves\":{");
    buf_add_bytes(&payload, before);
    buf_add_lit(&payload, "}}");
    add_message(out, to, "presence_diff", &payload);
}

/* ---- /v1/ws ---- */

/* Leaves the event and its data open. */
static void begin_event(struct buf *out, const char *event, struct id channel)
{
    json_out_open(out, NULL, '{');
    json_out_str(out, "type", "event");
    json_out_str(out, "source", "calls");
    json_out_str(out, "event", event);
    json_out_open(out, "data", '{');
    json_out_id(out, "channel", channel);
}

static void add_people(struct buf *out, const struct room *room)
{
    begin_event(out, "call.people", room->channel);
    json_out_int(out, "most", CALL_PEOPLE);
    json_out_open(out, "people", '[');
    list_each(link, &room->people)
    {
        const struct person *person = container_of(link, struct person, link);
        if (person->seated) {
            json_out_open(out, NULL, '{');
            json_out_id(out, "id", person->place.account);
            json_out_str(out, "username", person->username);
            json_out_bool(out, "audio", person->devices.audio);
            json_out_bool(out, "video", person->devices.video);
            json_out_bool(out, "screen", person->devices.screen);
            buf_add_char(out, '}');
        }
    }
    buf_add_lit(out, "]}}");
}

void room_text_ended(struct buf *out, struct id channel, const char *reason, struct bytes url)
{
    begin_event(out, "call.ended", channel);
    json_out_str(out, "reason", reason);
    if (url.len > 0) {
        json_out_text(out, "url", url);
    }
    buf_add_lit(out, "}}");
}

void room_text_crowded(struct buf *out, struct id channel, struct bytes url)
{
    begin_event(out, "call.crowded", channel);
    json_out_text(out, "url", url);
    buf_add_lit(out, "}}");
}

/* ---- both ---- */

void room_text_people(struct buf *out, const struct person *to)
{
    if (to->place.phoenix) {
        add_state(out, to);
    } else {
        add_people(out, to->room);
    }
}

void room_text_offer(struct buf *out, const struct node *node, const struct end *end, struct bytes sdp)
{
    if (end->person->place.phoenix) {
        struct buf payload = {0};
        json_out_open(&payload, NULL, '{');
        json_out_text(&payload, "body", sdp);
        buf_add_char(&payload, '}');
        add_message(out, end->person, "sdp_offer", &payload);
        return;
    }
    begin_event(out, "call.offer", end->person->room->channel);
    json_out_int(out, "link", end->number);
    json_out_id(out, "with", end_other(end)->person->place.account);
    json_out_text(out, "sdp", sdp);
    turn_add_ice_servers(node, end->person->place.account, out);
    buf_add_lit(out, "}}");
}
