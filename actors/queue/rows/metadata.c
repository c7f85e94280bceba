/* Checks attributes, and reads and writes the metadata behind a message's headers. */
#include "actors/queue/rows/metadata.h"

#include "actors/features.h"
#include "actors/queue/limits.h"
#include "node/base/crc32c.h"
#include "node/base/text.h"
#include "node/codec/field_map.h"

#define NAME_FLAGS (FIELD_REQUIRED | FIELD_IN_BYTES)
const struct field message_attribute_fields[] = {
    FIELD_STRING(1, message_attribute, name, 1, LIMIT_ATTRIBUTE_NAME_BYTES, NAME_FLAGS),
    FIELD_STRING(2, message_attribute, type, 1, LIMIT_ATTRIBUTE_NAME_BYTES, NAME_FLAGS),
    FIELD_STRING(3, message_attribute, value, 1, 0, FIELD_REQUIRED | FIELD_TEXT), FIELDS_END};
const struct field message_metadata_fields[] = {
    FIELD_BLOB(1, message_metadata, attributes, 0),
    FIELD_ID(2, message_metadata, sender, 0),
    FIELD_BLOB(3, message_metadata, dedup_id, 0),
    FIELD_BLOB(4, message_metadata, origin_topic, 0),
    FIELD_ID(5, message_metadata, origin_uid, 0),
    {FIELD_AT(TYPE_BYTES, 6, message_metadata, tenant, FIELD_HIDDEN), .since = TENANTS_SINCE},
    {FIELD_AT(TYPE_BYTES, 10, message_metadata, origin_group, FIELD_HIDDEN), .since = MOVE_BACK_SINCE},
    {FIELD_AT(TYPE_BYTES, 11, message_metadata, only_group, FIELD_HIDDEN), .since = MOVE_BACK_SINCE},
    {FIELD_AT(TYPE_BYTES, 12, message_metadata, claimed_via, FIELD_HIDDEN), .since = MOVE_BACK_SINCE},
    {FIELD_AT(TYPE_INT, 20, message_metadata, earlier_attempts, 0), .max = INT64_MAX, .since = SQS_DELIVERY_SINCE},
    {FIELD_AT(TYPE_INT, 40, message_metadata, max_attempts, 0), .max = LIMIT_ATTEMPTS, .since = JOB_OPTIONS_SINCE},
    {FIELD_AT(TYPE_INT, 41, message_metadata, max_delay_ms, 0), .max = LIMIT_DELAY_MS, .since = JOB_OPTIONS_SINCE},
    /* The metadata of an export lacks these last ones. */
    {FIELD_AT(TYPE_ID, 30, message_metadata, producer, FIELD_HIDDEN), .since = JOB_ENDS_SINCE},
    {FIELD_AT(TYPE_BYTES, 13, message_metadata, origin_slip, FIELD_HIDDEN), .since = SLIP_RESUME_SINCE},
    {FIELD_AT(TYPE_BOOL, 14, message_metadata, resumes_slip, FIELD_HIDDEN), .since = SLIP_RESUME_SINCE},
    {FIELD_AT(TYPE_BOOL, 15, message_metadata, has_died_again, FIELD_HIDDEN), .since = MOVED_SLIP_SINCE},
    FIELDS_END};

/* ---- attributes ---- */

bool message_attribute_next(struct bytes *rest, struct message_attribute *out)
{
    struct bytes item;
    *out = (struct message_attribute){0};
    return field_objects_next(rest, &item) && field_unpack(message_attribute_fields, item, out) == OK;
}

struct bytes message_attribute_bytes(const struct message_attribute *attribute, struct arena *arena)
{
    if (!message_attribute_is_binary(attribute)) {
        return attribute->value;
    }
    size_t len, cap = attribute->value.len / 4 * 3 + 3;
    uint8_t *raw = arena_alloc(arena, cap);
    return text_base64_decode(attribute->value, raw, cap, &len) ? bytes_of(raw, len) : BYTES_NONE;
}

bool message_text_is_portable(struct bytes text)
{
    static const uint64_t ones = 0x0101010101010101ULL;
    for (size_t at = 0; at < text.len; at++) {
        uint64_t word;
        if (text.len - at >= sizeof word) {
            memcpy(&word, text.ptr + at, sizeof word);
            if (((word | (word - 0x20 * ones)) & 0x80 * ones) == 0) { /* all are ASCII from the space on */
                at += sizeof word - 1;
                continue;
            }
        }
        const uint8_t *c = text.ptr + at;
        bool is_control = c[0] < 0x20 && c[0] != '\t' && c[0] != '\n' && c[0] != '\r';
        if (is_control || (c[0] == 0xef && text.len - at >= 3 && c[1] == 0xbf && c[2] >= 0xbe)) { /* U+FFFE, U+FFFF */
            return false;
        }
    }
    return true;
}

static bool is_name(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t c = name.ptr[i];
        bool is_inner_dot = c == '.' && i > 0 && i + 1 < name.len && name.ptr[i - 1] != '.';
        if (!is_inner_dot && c != '_' && c != '-' && (c < '0' || c > '9') && ((c | 0x20) < 'a' || (c | 0x20) > 'z')) {
            return false;
        }
    }
    return name.len > 0 && name.len <= LIMIT_ATTRIBUTE_NAME_BYTES;
}

/* Takes characters of the set off the front, at most `max`, and returns how many. */
static size_t take_any(struct bytes *rest, const char *set, size_t max)
{
    size_t len = 0;
    while (len < rest->len && len < max && rest->ptr[len] != 0 && strchr(set, rest->ptr[len]) != NULL) {
        len++;
    }
    *rest = bytes_of(rest->ptr + len, rest->len - len);
    return len;
}

static bool is_number(struct bytes text)
{
    static const char decimal[] = "0123456789";
    (void)take_any(&text, "+-", 1);
    size_t digits = take_any(&text, decimal, SIZE_MAX);
    if (take_any(&text, ".", 1) > 0) {
        digits += take_any(&text, decimal, SIZE_MAX);
    }
    if (digits > 0 && take_any(&text, "eE", 1) > 0) {
        (void)take_any(&text, "+-", 1);
        digits = take_any(&text, decimal, 3);
    }
    return digits > 0 && text.len == 0;
}

static const char *attribute_fault(const struct message_attribute *attribute, struct bytes decoded)
{
    struct bytes label = attribute->type, type = bytes_cut(&label, '.');
    if (!is_name(attribute->name)) {
        return "An attribute's name has 1 to 256 letters, digits, - and _, with single dots between them";
    }
    if ((!bytes_is(type, "String") && !bytes_is(type, "Number") && !bytes_is(type, "Binary")) ||
        (label.ptr != NULL && label.len == 0) || attribute->type.len > LIMIT_ATTRIBUTE_NAME_BYTES ||
        !message_text_is_portable(label)) {
        return "An attribute's type is String, Number or Binary, and optionally a dot and a label";
    }
    if (attribute->value.len == 0) {
        return "An attribute needs a value of its type that is not empty";
    }
    if (decoded.ptr == NULL) {
        return "The value of a Binary attribute is not base64 (RFC 4648 section 4)";
    }
    if (bytes_is(type, "Number") && !is_number(attribute->value)) {
        return "The value of a Number attribute is not a decimal number";
    }
    return message_text_is_portable(attribute->value)
               ? NULL
               : "An attribute's value has a control character: use the type Binary";
}

const char *message_attributes_fault(struct bytes attributes, struct arena *arena, size_t *size)
{
    struct bytes names[LIMIT_MESSAGE_ATTRIBUTES];
    struct message_attribute attribute;
    for (size_t count = 0; message_attribute_next(&attributes, &attribute); count++) {
        struct bytes decoded = message_attribute_bytes(&attribute, arena);
        const char *fault = count == ARRAY_LEN(names) ? "A message can have at most 10 attributes"
                                                      : attribute_fault(&attribute, decoded);
        if (fault != NULL) {
            return fault;
        }
        for (size_t i = 0; i < count; i++) {
            if (bytes_eq(names[i], attribute.name)) {
                return "Two attributes have the same name";
            }
        }
        names[count] = attribute.name;
        *size += attribute.name.len + attribute.type.len + decoded.len;
    }
    return NULL;
}

/* ---- metadata ---- */

static struct bytes behind_map(struct bytes headers)
{
    struct field_map map = field_map_of(headers);
    struct bytes name, value;
    while (map.entries > 0 && field_map_next(&map, &name, &value)) {
    }
    return map.entries == 0 ? map.left : BYTES_NONE;
}

struct bytes message_header(const struct queue_message *message, const char *wanted)
{
    struct field_map map = field_map_of(message->headers);
    struct bytes name, value;
    while (field_map_next(&map, &name, &value)) {
        if (bytes_is(name, wanted)) {
            return value;
        }
    }
    return BYTES_NONE;
}

void message_metadata_read(const struct queue_message *message, struct message_metadata *out)
{
    struct bytes packed = behind_map(message->headers);
    *out = (struct message_metadata){0};
    if (packed.len > 0 && field_unpack(message_metadata_fields, packed, out) != OK) {
        *out = (struct message_metadata){0};
    }
}

int64_t message_max_attempts(const struct topic *topic, const struct queue_message *message)
{
    struct message_metadata metadata;
    if (message->headers.len == 0) {
        return topic->max_attempts;
    }
    message_metadata_read(message, &metadata);
    return metadata.max_attempts > 0 ? metadata.max_attempts : topic->max_attempts;
}

struct bytes message_headers_with(struct bytes headers, const struct message_metadata *metadata, struct arena *arena)
{
    enum { FRAMING_BYTES = 192 }; /* the heads of the map and its members, the ids and the numbers */
    struct bytes map = bytes_of(headers.ptr, headers.len - behind_map(headers).len);
    if (metadata->set.has == 0) {
        return map;
    }
    size_t size = map.len + FRAMING_BYTES + metadata->attributes.len + metadata->dedup_id.len +
                  metadata->origin_topic.len + metadata->origin_group.len + metadata->only_group.len +
                  metadata->claimed_via.len + metadata->origin_slip.len + metadata->tenant.len;
    struct buf all = {.ptr = arena_alloc(arena, size), .cap = size}; /* it never grows */
    buf_add_bytes(&all, map.len > 0 ? map : BYTES_LIT("\x80"));
    field_pack(&all, message_metadata_fields, metadata);
    return buf_bytes(&all);
}

struct id message_uid(const struct topic *topic, unsigned partition, uint64_t id)
{
    uint64_t of_name = (uint64_t)crc32c(0, topic->name.ptr, topic->name.len) << 30;
    return id_make(topic->created_at > 0 ? topic->created_at : 0, partition, of_name + id);
}
