/* Reads msgpack into structs, or writes it directly as JSON. msgpack-c parses the bytes (unpack.h); this file matches
 * the values with a field table. It walks through the bytes once, and recurses only as deep as the tables nest. */
#include "node/base/json_out.h"
#include "node/base/json_text.h"
#include "node/base/when.h"
#include "node/codec/field.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"
#include "node/codec/unpack.h"

/* One copy of the parser for all but next_pair, which reads nearly all values and has its own. */
static struct value next(struct reader *reader)
{
    return unpack_next(reader);
}

/* Skips everything inside a container, however deep it is. */
static void skip(struct reader *reader, struct value value)
{
    for (uint64_t wanted = value.items; wanted > 0 && !reader->bad; wanted--) {
        uint64_t items = next(reader).items;
        if (items > reader->left.len) {
            reader->bad = true;
        }
        wanted += items;
    }
}

/* The field with this tag. Tags are written in the order of the table, so it is nearly always the one after the last
 * field, or a few behind that if some are absent. */
static const struct field *field_of(const struct field *fields, const struct field *guess, int64_t tag)
{
    for (; guess->name != NULL; guess++) {
        if (guess->tag == tag) {
            return guess;
        }
    }
    while (fields->name != NULL && fields->tag != tag) {
        fields++;
    }
    return fields;
}

/* Nearly all tags are positive fixints, whose one byte is the number. */
static inline int64_t next_tag(struct reader *reader)
{
    if (LIKELY(!reader->bad && reader->left.len > 0 && reader->left.ptr[0] <= INT8_MAX)) {
        reader->left.len--;
        return *reader->left.ptr++;
    }
    struct value tag = next(reader);
    reader->bad = reader->bad || tag.type != VALUE_INT;
    return tag.number;
}

/* The next pair of a map: its field (name NULL: unknown) and its value. */
UNPACK_INLINE const struct field *next_pair(struct reader *reader, const struct field *fields,
                                            const struct field *guess, struct value *out)
{
    int64_t tag = next_tag(reader);
    const uint8_t *at = reader->left.ptr;
    *out = unpack_next(reader);
    out->at = at;
    return field_of(fields, guess, tag);
}

static bool is_choice(const struct field *field, int64_t number_)
{
    for (int64_t i = 0; field->choices[i] != NULL; i++) {
        if (i == number_) {
            return true;
        }
    }
    return false;
}

static const enum value_type wanted_type[] = {
    [TYPE_STRING] = VALUE_STR, [TYPE_BOOL] = VALUE_BOOL,     [TYPE_INT] = VALUE_INT,     [TYPE_TIME] = VALUE_INT,
    [TYPE_WHEN] = VALUE_INT,   [TYPE_ID] = VALUE_BIN,        [TYPE_ENUM] = VALUE_INT,    [TYPE_BYTES] = VALUE_BIN,
    [TYPE_OBJECT] = VALUE_MAP, [TYPE_STRINGS] = VALUE_ARRAY, [TYPE_OBJECTS] = VALUE_BIN, [TYPE_MAP] = VALUE_MAP};

/* Checks that nothing stands behind the last item. The items themselves are checked when they are unpacked. */
static bool are_objects(struct bytes left)
{
    struct bytes item;
    while (field_objects_next(&left, &item)) {
    }
    return left.len == 0;
}

static inline bool fits(const struct field *field, const struct value *value)
{
    int64_t day;
    if (field->type == TYPE_WHEN && value->type == VALUE_STR) {
        return when_parse_day(value->bytes, &day);
    }
    return value->type == wanted_type[field->type] &&
           (field->type != TYPE_ID || value->bytes.len == sizeof(struct id)) &&
           (field->type != TYPE_ENUM || is_choice(field, value->number)) &&
           (field->type != TYPE_OBJECTS || are_objects(value->bytes));
}

/* ---- to structs ---- */

static void unpack_map(struct reader *reader, const struct field *fields, struct value map, void *out);

/* Leaves the bytes as they are, after a check that there are only strings. */
static struct bytes unpack_strings(struct reader *reader, struct value map)
{
    for (uint64_t i = 0; i < map.items && !reader->bad; i++) {
        reader->bad = next(reader).type != VALUE_STR || reader->bad;
    }
    return bytes_of(map.at, (size_t)(reader->left.ptr - map.at));
}

enum err field_strings(struct bytes strings, struct arena *arena, struct bytes **out, size_t *out_len)
{
    struct reader reader = {strings, strings.len == 0};
    struct value array = next(&reader);
    if (strings.len == 0) {
        *out = NULL;
        *out_len = 0;
        return OK;
    }
    if (reader.bad || array.type != VALUE_ARRAY || array.items > strings.len) {
        return ERR_CORRUPT;
    }
    *out = arena_alloc(arena, (size_t)array.items * sizeof **out + 1);
    for (*out_len = 0; *out_len < array.items && !reader.bad; (*out_len)++) {
        struct value item = next(&reader);
        reader.bad = reader.bad || item.type != VALUE_STR;
        (*out)[*out_len] = item.bytes;
    }
    return reader.bad ? ERR_CORRUPT : OK;
}

struct field_map field_map_of(struct bytes packed)
{
    if (packed.len == 0) {
        return (struct field_map){packed, 0};
    }
    struct reader reader = {packed, false};
    struct value map = next(&reader);
    return (struct field_map){reader.left, reader.bad || map.type != VALUE_MAP ? 0 : map.items / 2};
}

bool field_map_next(struct field_map *map, struct bytes *out_key, struct bytes *out_value)
{
    if (map->entries == 0) {
        return false;
    }
    struct reader reader = {map->left, false};
    struct value key = next(&reader), value = next(&reader);
    if (reader.bad || key.type != VALUE_STR || value.type != VALUE_STR) {
        return false;
    }
    *out_key = key.bytes;
    *out_value = value.bytes;
    *map = (struct field_map){reader.left, map->entries - 1};
    return true;
}

static void unpack_when(const struct field *field, struct value value, int64_t *to)
{
    bool *is_day = (bool *)((char *)to - field->offset + field->min);
    *is_day = value.type == VALUE_STR && when_parse_day(value.bytes, &value.number);
    *to = value.number;
}

static void unpack_value(struct reader *reader, const struct field *field, struct value value, void *to)
{
    switch ((enum field_type)field->type) {
    case TYPE_STRING:
    case TYPE_OBJECTS:
    case TYPE_BYTES: *(struct bytes *)to = value.bytes; return;
    case TYPE_BOOL: *(bool *)to = value.number != 0; return;
    case TYPE_INT:
    case TYPE_TIME: *(int64_t *)to = value.number; return;
    case TYPE_WHEN: unpack_when(field, value, to); return;
    case TYPE_ID: memcpy(to, value.bytes.ptr, sizeof(struct id)); return;
    case TYPE_ENUM: *(int *)to = (int)value.number; return;
    case TYPE_OBJECT: unpack_map(reader, field->sub, value, to); return;
    case TYPE_MAP:
    case TYPE_STRINGS: *(struct bytes *)to = unpack_strings(reader, value); return;
    }
}

static void unpack_map(struct reader *reader, const struct field *fields, struct value map, void *out)
{
    struct fieldset *set = out;
    const struct field *field = fields;
    reader->bad = reader->bad || map.type != VALUE_MAP;
    for (uint64_t i = 0; i < map.items && !reader->bad; i += 2) {
        struct value value;
        field = next_pair(reader, fields, field, &value);
        if (reader->bad || field->name == NULL) {
            skip(reader, value);
            continue;
        }
        uint64_t bit = field_bit((size_t)(field - fields));
        if (value.type == VALUE_INT && field->type == TYPE_INT) { /* most fields, and there is nothing to check */
            *(int64_t *)((char *)out + field->offset) = value.number;
            set->has |= bit;
        } else if (value.type == VALUE_NIL) {
            set->null |= bit;
        } else if (fits(field, &value)) {
            unpack_value(reader, field, value, (char *)out + field->offset);
            set->has |= bit;
        } else {
            reader->bad = true;
        }
        field++;
    }
}

enum err field_unpack(const struct field *fields, struct bytes packed, void *out)
{
    struct reader reader = {packed, false};
    struct value map = next(&reader);
    unpack_map(&reader, fields, map, out);
    return reader.bad || reader.left.len > 0 ? ERR_CORRUPT : OK;
}

/* ---- to JSON ---- */

static void json_map(struct reader *reader, struct buf *out, const struct field *fields, struct value map);

static void json_time(struct buf *out, int64_t ms)
{
    char *to = (char *)buf_room(out, WHEN_TEXT_BYTES + 2);
    to[0] = '"';
    when_format(ms, to + 1);
    to[WHEN_TEXT_BYTES + 1] = '"';
    out->len += WHEN_TEXT_BYTES + 2;
}

static void json_id(struct buf *out, struct bytes raw)
{
    struct id id;
    memcpy(id.b, raw.ptr, sizeof id.b);
    char *to = (char *)buf_room(out, ID_TEXT_BYTES + 2);
    to[0] = '"';
    id_format(id, to + 1);
    to[ID_TEXT_BYTES + 1] = '"';
    out->len += ID_TEXT_BYTES + 2;
}

static void json_strings(struct reader *reader, struct buf *out, struct value array)
{
    buf_add_char(out, '[');
    for (uint64_t i = 0; i < array.items && !reader->bad; i++) {
        struct value item = next(reader);
        reader->bad = reader->bad || item.type != VALUE_STR;
        if (i > 0) {
            buf_add_char(out, ',');
        }
        json_text_add(out, item.bytes);
    }
    buf_add_char(out, ']');
}

/* Every item has a reader of its own, so it must end where its length says. */
static void json_objects(struct reader *reader, struct buf *out, const struct field *sub, struct bytes objects)
{
    buf_add_char(out, '[');
    for (struct bytes item; field_objects_next(&objects, &item);) {
        struct reader inner = {item, false};
        struct value map = next(&inner);
        json_out_key(out, NULL);
        json_map(&inner, out, sub, map);
        reader->bad = reader->bad || inner.bad || inner.left.len > 0;
    }
    buf_add_char(out, ']');
}

static void json_string_map(struct reader *reader, struct buf *out, struct value map)
{
    buf_add_char(out, '{');
    for (uint64_t i = 0; i < map.items && !reader->bad; i++) {
        struct value text = next(reader);
        reader->bad = reader->bad || text.type != VALUE_STR;
        if (i > 0) {
            buf_add_char(out, i % 2 == 0 ? ',' : ':');
        }
        json_text_add(out, text.bytes);
    }
    buf_add_char(out, '}');
}

static void json_value(struct reader *reader, struct buf *out, const struct field *field, struct value value)
{
    switch ((enum field_type)field->type) {
    case TYPE_STRING:
        if (UNLIKELY(field->sub == field_any) && field_any_take_json(&value.bytes)) {
            buf_add_bytes(out, value.bytes);
        } else {
            json_text_add(out, value.bytes);
        }
        return;
    case TYPE_BOOL:
        if (value.number != 0) {
            buf_add_lit(out, "true");
        } else {
            buf_add_lit(out, "false");
        }
        return;
    case TYPE_INT: buf_add_i64(out, value.number); return;
    case TYPE_TIME: json_time(out, value.number); return;
    case TYPE_WHEN:
        if (value.type == VALUE_STR) {
            json_text_add(out, value.bytes);
        } else {
            json_time(out, value.number);
        }
        return;
    case TYPE_ID: json_id(out, value.bytes); return;
    case TYPE_ENUM: json_text_add(out, bytes_str(field->choices[value.number])); return;
    case TYPE_OBJECT: json_map(reader, out, field->sub, value); return;
    case TYPE_STRINGS: json_strings(reader, out, value); return;
    case TYPE_OBJECTS: json_objects(reader, out, field->sub, value.bytes); return;
    case TYPE_MAP: json_string_map(reader, out, value); return;
    case TYPE_BYTES: reader->bad = true; return;
    }
}

static void json_map(struct reader *reader, struct buf *out, const struct field *fields, struct value map)
{
    const struct field *field = fields;
    reader->bad = reader->bad || map.type != VALUE_MAP;
    buf_add_char(out, '{');
    for (uint64_t i = 0; i < map.items && !reader->bad; i += 2) {
        struct value value;
        field = next_pair(reader, fields, field, &value);
        if (reader->bad || field->name == NULL) {
            skip(reader, value);
            continue;
        }
        if ((field->flags & FIELD_HIDDEN) != 0 || value.type == VALUE_NIL) {
            skip(reader, value);
        } else if (fits(field, &value)) {
            json_out_key(out, field->name);
            json_value(reader, out, field, value);
        } else {
            reader->bad = true;
        }
        field++;
    }
    buf_add_char(out, '}');
}

enum err field_json_from_pack(struct buf *out, const struct field *fields, struct bytes packed)
{
    struct reader reader = {packed, false};
    struct value map = next(&reader);
    json_map(&reader, out, fields, map);
    return reader.bad || reader.left.len > 0 ? ERR_CORRUPT : OK;
}
