#include "node/codec/formats/phoenix.h"

#include <jansson.h>
#include <stdlib.h>

#include "node/base/json_out.h"
#include "node/codec/json_parse.h"

enum { PARTS = 5 };

static struct bytes text_of(json_t *array, size_t at, struct arena *arena)
{
    json_t *value = json_array_get(array, at);
    return json_is_string(value) ? arena_copy(arena, bytes_of(json_string_value(value), json_string_length(value)))
                                 : BYTES_NONE;
}

enum err phoenix_read(struct bytes text, struct arena *arena, struct phoenix_message *out)
{
    const char *why;
    json_t *json = json_parse(text, 0, NULL);
    enum err err = json_is_array(json) && json_array_size(json) == PARTS ? OK : ERR_INVALID_JSON;
    *out = (struct phoenix_message){0};
    if (err == OK) {
        char *payload = json_dumps(json_array_get(json, PARTS - 1), JSON_ENCODE_ANY);
        out->join_ref = text_of(json, 0, arena);
        out->ref = text_of(json, 1, arena);
        out->topic = text_of(json, 2, arena);
        out->event = text_of(json, 3, arena);
        err = payload == NULL ? ERR_INVALID_JSON : form_decode_json(bytes_str(payload), arena, &out->payload, &why);
        free(payload);
    }
    json_decref(json);
    return err;
}

static void add_text(struct buf *out, struct bytes text)
{
    if (text.ptr == NULL) {
        json_out_null(out, NULL);
    } else {
        json_out_text(out, NULL, text);
    }
}

void phoenix_write(struct buf *out, struct bytes join_ref, struct bytes ref, struct bytes topic, const char *event,
                   struct bytes payload)
{
    json_out_open(out, NULL, '[');
    add_text(out, join_ref);
    add_text(out, ref);
    add_text(out, topic);
    json_out_str(out, NULL, event);
    json_out_raw(out, NULL, payload);
    buf_add_char(out, ']');
}
