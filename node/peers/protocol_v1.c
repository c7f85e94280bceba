/* The byte layouts of peer protocol 1. They are frozen: every number here is what release 0.1.0 has on a 64-bit
 * little-endian machine, whatever today's structs and limits are. Gaps are padding, which is sent as zeros and not
 * read. tests/fixtures/peers/protocol-1.txt has an example of each layout. */
#include "node/peers/protocol_v1.h"

#include "node/base/endian.h"
#include "node/peers/bodies.h"
#include "node/peers/messages.h"

/* Where the field with this tag stands. Its type in the table says how it is written: an id as 16 bytes, a bool as 0 or
 * 1, a number in little-endian order, a blob as text that ends with NUL. */
struct column {
    uint16_t tag, at, size; /* tag 0 ends a list */
};

struct layout {
    const struct field *fields;
    size_t size;
    struct column columns[14];
};

static const struct layout reached_layout = {reached_item_fields, 16, {{1, 0, 8}, {2, 8, 8}}};
static const struct layout typing_layout = {typing_body_fields, 33, {{1, 0, 16}, {2, 16, 16}, {3, 32, 1}}};
static const struct layout sample_layout = {
    traffic_item_fields, 20, {{1, 0, 4}, {2, 4, 4}, {3, 8, 4}, {4, 12, 4}, {5, 16, 4}}};

/* The topic and the event follow; their lengths end the head. */
static const struct layout hear_layout = {
    hear_body_fields, 96, {{1, 0, 16}, {2, 16, 16}, {3, 32, 16}, {4, 48, 16}, {5, 64, 16}, {6, 80, 8}}};
enum { HEAR_AT_TOPIC_LEN = 88, HEAR_AT_EVENT_LEN = 92, HEAR_LEN_BYTES = 4 };

/* The SDP follows. Bytes 400 to 445 held an address that the receiver never used. */
static const struct layout call_ask_layout = {call_ask_body_fields,
                                              456,
                                              {{1, 0, 16},
                                               {2, 16, 16},
                                               {3, 32, 8},
                                               {4, 40, 8},
                                               {5, 48, 64},
                                               {6, 112, 1},
                                               {7, 120, 4},
                                               {8, 124, 1},
                                               {9, 125, 1},
                                               {10, 126, 1},
                                               {11, 127, 1},
                                               {12, 128, 272},
                                               {13, 448, 8}}};
/* The text follows. */
static const struct layout call_tell_layout = {
    call_tell_body_fields,
    128,
    {{1, 0, 16}, {2, 16, 16}, {3, 32, 8}, {4, 40, 8}, {5, 48, 64}, {6, 112, 1}, {7, 120, 1}}};

/* PEER_TRAFFIC_V1 is msgpack, with its samples as rows of sample_layout in a blob. */
static const struct field traffic_v1_fields[] = {
    FIELD_ID(1, traffic_body, node, FIELD_REQUIRED), FIELD_BLOB(2, traffic_body, samples, UINT32_MAX),
    FIELD_BOOL(3, traffic_body, asks, 0), FIELD_BOOL(4, traffic_body, live, 0), FIELDS_END};

/* ---- rows ---- */

static const struct field *field_of(const struct layout *layout, const struct column *column)
{
    const struct field *field = layout->fields;
    for (; field->tag != column->tag; field++) {
        CHECK(field->name != NULL);
    }
    return field;
}

static void write_column(uint8_t *to, size_t size, const struct field *field, const void *member)
{
    const struct bytes *text = member;
    switch (field->type) {
    case TYPE_ID: memcpy(to, member, size); break;
    case TYPE_BOOL: *to = *(const bool *)member; break;
    case TYPE_INT: put_le(to, size, (uint64_t)(*(const int64_t *)member)); break;
    default: CHECK(field->type == TYPE_BYTES); memcpy(to, text->ptr, text->len < size ? text->len : size - 1);
    }
}

static bool read_column(const uint8_t *from, size_t size, const struct field *field, void *member)
{
    switch (field->type) {
    case TYPE_ID: memcpy(member, from, size); return true;
    case TYPE_BOOL: *(bool *)member = *from != 0; return *from <= 1;
    case TYPE_INT: *(int64_t *)member = (int64_t)get_le(from, size); return true;
    default:
        CHECK(field->type == TYPE_BYTES);
        *(struct bytes *)member = bytes_of(from, strnlen((const char *)from, size));
        return ((struct bytes *)member)->len < size;
    }
}

/* Unpacks a body that this node made into *body, and appends its row. Returns the row, valid until `out` grows. */
static uint8_t *add_row(struct buf *out, const struct layout *layout, struct bytes packed, void *body)
{
    uint8_t *row = memset(buf_room(out, layout->size), 0, layout->size);
    out->len += layout->size;
    CHECK(field_unpack(layout->fields, packed, body) == OK);
    for (const struct column *column = layout->columns; column->tag != 0; column++) {
        const struct field *field = field_of(layout, column);
        write_column(row + column->at, column->size, field, (const char *)body + field->offset);
    }
    return row;
}

/* Takes a row off the input. Texts in *body point into it. */
static enum err take_row(struct bytes *input, const struct layout *layout, void *body)
{
    if (input->len < layout->size) {
        return ERR_CORRUPT;
    }
    for (const struct column *column = layout->columns; column->tag != 0; column++) {
        const struct field *field = field_of(layout, column);
        if (!read_column(input->ptr + column->at, column->size, field, (char *)body + field->offset)) {
            return ERR_CORRUPT;
        }
    }
    *(struct fieldset *)body = body_all(layout->fields);
    *input = bytes_of(input->ptr + layout->size, input->len - layout->size);
    return OK;
}

/* Both convert a list, and use *item for each of its items in turn. */
static void add_rows(struct buf *out, const struct layout *layout, struct bytes objects, void *item)
{
    for (struct bytes packed; field_objects_next(&objects, &packed);) {
        (void)add_row(out, layout, packed, item);
    }
}

static enum err take_rows(struct bytes input, const struct layout *layout, void *item, struct buf *objects)
{
    while (input.len > 0) {
        TRY(take_row(&input, layout, item));
        field_objects_add(objects, layout->fields, item);
    }
    return OK;
}

/* ---- messages ---- */

static void encode_reached(struct bytes packed, struct buf *out)
{
    struct reached_body body = {0};
    CHECK(field_unpack(reached_body_fields, packed, &body) == OK);
    add_rows(out, &reached_layout, body.nodes, &(struct reached_item){0});
}

static enum err decode_reached(struct bytes input, struct buf *out)
{
    struct buf nodes = {0};
    enum err err = take_rows(input, &reached_layout, &(struct reached_item){0}, &nodes);
    body_pack(out, reached_body_fields, &(struct reached_body){.nodes = buf_bytes(&nodes)});
    buf_free(&nodes);
    return err;
}

static void encode_typing(struct bytes packed, struct buf *out)
{
    (void)add_row(out, &typing_layout, packed, &(struct typing_body){0});
}

static enum err decode_typing(struct bytes input, struct buf *out)
{
    struct typing_body body = {0};
    TRY(take_row(&input, &typing_layout, &body));
    body_pack(out, typing_body_fields, &body);
    return input.len == 0 ? OK : ERR_CORRUPT;
}

static void encode_hear(struct bytes packed, struct buf *out)
{
    struct hear_body body = {0};
    uint8_t *row = add_row(out, &hear_layout, packed, &body);
    put_le(row + HEAR_AT_TOPIC_LEN, HEAR_LEN_BYTES, body.topic.len);
    put_le(row + HEAR_AT_EVENT_LEN, HEAR_LEN_BYTES, body.event.len);
    buf_add_bytes(out, body.topic);
    buf_add_bytes(out, body.event);
}

static enum err decode_hear(struct bytes input, struct buf *out)
{
    struct hear_body body = {0};
    const uint8_t *row = input.ptr;
    TRY(take_row(&input, &hear_layout, &body));
    size_t topic_len = get_le(row + HEAR_AT_TOPIC_LEN, HEAR_LEN_BYTES);
    size_t event_len = get_le(row + HEAR_AT_EVENT_LEN, HEAR_LEN_BYTES);
    if (topic_len > input.len || event_len != input.len - topic_len) {
        return ERR_CORRUPT;
    }
    body.topic = bytes_of(input.ptr, topic_len);
    body.event = bytes_of(input.ptr + topic_len, event_len);
    body_pack(out, hear_body_fields, &body);
    return OK;
}

static void encode_traffic(struct bytes packed, struct buf *out)
{
    struct traffic_body body = {0};
    struct buf rows = {0};
    CHECK(field_unpack(traffic_body_fields, packed, &body) == OK);
    add_rows(&rows, &sample_layout, body.samples, &(struct traffic_item){0});
    body.samples = buf_bytes(&rows);
    body_pack(out, traffic_v1_fields, &body);
    buf_free(&rows);
}

static enum err decode_traffic(struct bytes input, struct buf *out)
{
    struct traffic_body body = {0};
    struct buf samples = {0};
    TRY(body_unpack(traffic_v1_fields, input, &body));
    enum err err = take_rows(body.samples, &sample_layout, &(struct traffic_item){0}, &samples);
    body.samples = buf_bytes(&samples);
    body_pack(out, traffic_body_fields, &body);
    buf_free(&samples);
    return err;
}

static void encode_call_ask(struct bytes packed, struct buf *out)
{
    struct call_body body = {0};
    (void)add_row(out, &call_ask_layout, packed, &body);
    buf_add_bytes(out, body.sdp);
}

static enum err decode_call_ask(struct bytes input, struct buf *out)
{
    struct call_body body = {0};
    TRY(take_row(&input, &call_ask_layout, &body));
    body.sdp = input;
    body_pack(out, call_ask_body_fields, &body);
    return OK;
}

static void encode_call_tell(struct bytes packed, struct buf *out)
{
    struct call_body body = {0};
    (void)add_row(out, &call_tell_layout, packed, &body);
    buf_add_bytes(out, body.text);
}

static enum err decode_call_tell(struct bytes input, struct buf *out)
{
    struct call_body body = {0};
    TRY(take_row(&input, &call_tell_layout, &body));
    body.text = input;
    body_pack(out, call_tell_body_fields, &body);
    return OK;
}

static const struct conversion {
    uint8_t type, old_type;
    void (*encode)(struct bytes packed, struct buf *out);
    enum err (*decode)(struct bytes input, struct buf *out);
} conversions[] = {
    {PEER_REACHED, PEER_REACHED_V1, encode_reached, decode_reached},
    {PEER_TYPING, PEER_TYPING_V1, encode_typing, decode_typing},
    {PEER_HEAR, PEER_HEAR_V1, encode_hear, decode_hear},
    {PEER_TRAFFIC, PEER_TRAFFIC_V1, encode_traffic, decode_traffic},
    {PEER_CALL_ASK, PEER_CALL_ASK_V1, encode_call_ask, decode_call_ask},
    {PEER_CALL_TELL, PEER_CALL_TELL_V1, encode_call_tell, decode_call_tell},
};

void protocol_v1_downgrade(unsigned protocol, uint8_t *type, struct bytes *body, struct buf *room)
{
    for (size_t i = 0; protocol <= 1 && i < ARRAY_LEN(conversions); i++) {
        if (conversions[i].type == *type) {
            conversions[i].encode(*body, room);
            *type = conversions[i].old_type;
            *body = buf_bytes(room);
        }
    }
}

enum err protocol_v1_upgrade(uint8_t *type, struct bytes *body, struct buf *room)
{
    for (size_t i = 0; i < ARRAY_LEN(conversions); i++) {
        if (conversions[i].old_type == *type) {
            TRY(conversions[i].decode(*body, room));
            *type = conversions[i].type;
            *body = buf_bytes(room);
        }
    }
    return OK;
}
