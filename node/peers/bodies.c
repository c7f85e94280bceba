/* The field tables of bodies.h, and the validation of what a peer sent. A field that is added later must not be
 * required: older nodes do not send it. */
#include "node/peers/bodies.h"

#define ID(tag, s, member) FIELD_ID(tag, s, member, FIELD_REQUIRED)
#define FLAG(tag, s, member) FIELD_BOOL(tag, s, member, FIELD_REQUIRED)
#define BITS(tag, s, member) FIELD_INT(tag, s, member, INT64_MIN, INT64_MAX, FIELD_REQUIRED)
#define COUNT(tag, s, member, max_) FIELD_INT(tag, s, member, 0, max_, FIELD_REQUIRED)
#define BLOB(tag, s, member, min_, max_)                                                                  \
    {                                                                                                     \
        FIELD_AT(TYPE_BYTES, tag, s, member, FIELD_REQUIRED | FIELD_HIDDEN), .min = (min_), .max = (max_) \
    }

const struct field reached_item_fields[] = {BITS(1, reached_item, replica), BITS(2, reached_item, run), FIELDS_END};
const struct field reached_body_fields[] = {
    FIELD_OBJECTS(1, reached_body, nodes, reached_item_fields, struct reached_item, 0, 0, FIELD_REQUIRED), FIELDS_END};

const struct field typing_body_fields[] = {ID(1, typing_body, channel), ID(2, typing_body, account),
                                           FLAG(3, typing_body, typing), FIELDS_END};

const struct field hear_body_fields[] = {BLOB(1, hear_body, facade, 0, BODY_FACADE_MAX),
                                         ID(2, hear_body, stream),
                                         ID(3, hear_body, account),
                                         ID(4, hear_body, session),
                                         ID(5, hear_body, jti),
                                         BITS(6, hear_body, lifetime_s),
                                         BLOB(7, hear_body, topic, 0, BODY_TOPIC_MAX),
                                         BLOB(8, hear_body, event, 0, BODY_EVENT_MAX),
                                         FIELDS_END};

const struct field traffic_item_fields[] = {COUNT(1, traffic_item, number, UINT32_MAX),
                                            COUNT(2, traffic_item, requests, UINT32_MAX),
                                            COUNT(3, traffic_item, failed, UINT32_MAX),
                                            COUNT(4, traffic_item, p50_us, UINT32_MAX),
                                            COUNT(5, traffic_item, p99_us, UINT32_MAX),
                                            FIELD_BOOL(6, traffic_item, has_records, 0),
                                            FIELD_INT(7, traffic_item, accounts, 0, INT64_MAX, 0),
                                            FIELD_INT(8, traffic_item, chat_messages, 0, INT64_MAX, 0),
                                            FIELD_INT(9, traffic_item, follows, 0, INT64_MAX, 0),
                                            FIELDS_END};
/* The same tags. A released message gains no required field, not even inside an optional one. */
static const struct field later_item_fields[] = {
    FIELD_INT(1, traffic_item, number, 0, UINT32_MAX, 0),  FIELD_INT(2, traffic_item, requests, 0, UINT32_MAX, 0),
    FIELD_INT(3, traffic_item, failed, 0, UINT32_MAX, 0),  FIELD_INT(4, traffic_item, p50_us, 0, UINT32_MAX, 0),
    FIELD_INT(5, traffic_item, p99_us, 0, UINT32_MAX, 0),  FIELD_BOOL(6, traffic_item, has_records, 0),
    FIELD_INT(7, traffic_item, accounts, 0, INT64_MAX, 0), FIELD_INT(8, traffic_item, chat_messages, 0, INT64_MAX, 0),
    FIELD_INT(9, traffic_item, follows, 0, INT64_MAX, 0),  FIELDS_END};
const struct field traffic_body_fields[] = {
    ID(1, traffic_body, node),
    FIELD_OBJECTS(2, traffic_body, samples, traffic_item_fields, struct traffic_item, 0, 0, FIELD_REQUIRED),
    FLAG(3, traffic_body, asks),
    FLAG(4, traffic_body, live),
    FIELD_OBJECTS(5, traffic_body, day, later_item_fields, struct traffic_item, 0, 0, 0),
    FIELD_OBJECTS(6, traffic_body, week, later_item_fields, struct traffic_item, 0, 0, 0),
    FIELDS_END};

#define CALL_PLACE                                                                                                 \
    ID(1, call_body, channel), ID(2, call_body, account), BITS(3, call_body, replica), BITS(4, call_body, socket), \
        BLOB(5, call_body, join_ref, 0, BODY_JOIN_REF_MAX), FLAG(6, call_body, phoenix)

const struct field call_ask_body_fields[] = {CALL_PLACE,
                                             COUNT(7, call_body, wish, 3),
                                             FLAG(8, call_body, again),
                                             FLAG(9, call_body, audio),
                                             FLAG(10, call_body, video),
                                             FLAG(11, call_body, screen),
                                             BLOB(12, call_body, username, 0, BODY_USERNAME_MAX),
                                             BITS(13, call_body, link),
                                             BLOB(14, call_body, sdp, 0, UINT32_MAX),
                                             FIELDS_END};
const struct field call_tell_body_fields[] = {CALL_PLACE, FLAG(7, call_body, ended),
                                              BLOB(8, call_body, text, 1, UINT32_MAX), FIELDS_END};

struct fieldset body_all(const struct field *fields)
{
    struct fieldset set = {0};
    for (size_t i = 0; fields[i].name != NULL; i++) {
        set.has |= field_bit(i);
    }
    return set;
}

void body_pack(struct buf *out, const struct field *fields, void *body)
{
    *(struct fieldset *)body = body_all(fields);
    field_pack(out, fields, body);
}

static bool is_in_range(const struct field *field, const void *body)
{
    const void *member = (const char *)body + field->offset;
    if (field->type != TYPE_INT && field->type != TYPE_BYTES) {
        return true;
    }
    int64_t number = field->type == TYPE_INT ? *(const int64_t *)member : (int64_t)((const struct bytes *)member)->len;
    return number >= field->min && number <= field->max;
}

enum err body_unpack(const struct field *fields, struct bytes packed, void *out)
{
    const struct fieldset *set = out;
    TRY(field_unpack(fields, packed, out));
    for (size_t i = 0; fields[i].name != NULL; i++) {
        bool present = (set->has & field_bit(i)) != 0;
        if (present ? !is_in_range(&fields[i], out) : (fields[i].flags & FIELD_REQUIRED) != 0) {
            return ERR_CORRUPT;
        }
    }
    return OK;
}
