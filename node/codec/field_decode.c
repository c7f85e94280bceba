/* Decodes JSON bodies, query strings and headers into structs. JSON is parsed first (json_tree.h). */
#include "node/codec/field_decode.h"

#include <stdarg.h>
#include <stdio.h>

#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/base/when.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"

enum { POINTER_BYTES = 256, DETAIL_BYTES = 256, NAME_SHOWN = 100 };

/* The way to a value, for JSON pointers. The pointer is written only when there is an error to report. */
struct place {
    const struct place *outer;
    const char *name; /* NULL: an item */
    uint64_t item;
};

struct decoder {
    struct arena *arena; /* for values; errors have another arena, because an item's values are dropped once packed */
    struct arena *errors_arena;
    struct field_errors *errors;
    const struct place *place; /* NULL: the body itself */
    const char *header;        /* the header whose value this is, as clients write its name; NULL: not a header */
    const struct field *shown; /* members of the body itself that are skipped; NULL: none */
    bool in_item;              /* the values are packed at once, so strings need no copy */
    const struct json_node *root;
    struct json_source source; /* for a FIELD_ANY that was not skimmed */
};

static void *member(void *out, const struct field *field)
{
    return (char *)out + field->offset;
}

/* ---- errors ---- */

static void add_error(struct decoder *d, const char *pointer, const char *code, const char *detail)
{
    field_errors_add(d->errors, d->errors_arena, pointer, code, detail);
}

/* A body may have very many errors. If there is no room for a row, its text is not even made. */
static bool is_full(const struct decoder *d)
{
    return d->errors->len == FIELD_ERRORS_MAX;
}

static void write_place(const struct place *place, char out[POINTER_BYTES])
{
    out[0] = 0;
    if (place != NULL) {
        write_place(place->outer, out);
        size_t end = strlen(out);
        if (place->name != NULL) {
            (void)snprintf(out + end, POINTER_BYTES - end, "/%s", place->name);
        } else {
            (void)snprintf(out + end, POINTER_BYTES - end, "/%llu", (unsigned long long)place->item);
        }
    }
}

/* Reports an error of the present item, or of the body itself. */
static void complain_here(struct decoder *d, const char *code, const char *detail)
{
    char pointer[POINTER_BYTES];
    if (!is_full(d)) {
        write_place(d->place, pointer);
        add_error(d, pointer, code, detail);
    }
}

static void complain(struct decoder *d, const struct field *field, const char *code, const char *detail)
{
    struct place place = {d->place, field->name, 0};
    char pointer[POINTER_BYTES];
    if (!is_full(d)) {
        write_place(&place, pointer);
        pointer[0] = (field->flags & FIELD_QUERY) != 0 ? '?' : '/';
        add_error(d, d->header != NULL ? d->header : pointer, code, detail);
    }
}

/* Reports an error, and says what would be right. */
static void PRINTF_LIKE(4, 5)
    explain(struct decoder *d, const struct field *field, const char *code, const char *fmt, ...)
{
    char detail[DETAIL_BYTES];
    va_list args;
    if (!is_full(d)) {
        va_start(args, fmt);
        (void)vsnprintf(detail, sizeof detail, fmt, args);
        va_end(args);
        complain(d, field, code, (const char *)arena_copy(d->errors_arena, bytes_str(detail)).ptr);
    }
}

static void too_short(struct decoder *d, const struct field *field)
{
    explain(d, field, "too_short", "The text is too short: at least %lld character%s", (long long)field->min,
            field->min == 1 ? "" : "s");
}

static void too_long(struct decoder *d, const struct field *field)
{
    const char *unit = (field->flags & FIELD_IN_BYTES) != 0 ? "bytes" : "characters";
    explain(d, field, "too_long", "The text is too long: at most %lld %s", (long long)field->max, unit);
}

static void wrong_type(struct decoder *d, const struct field *field)
{
    static const char *const right[] = {
        [TYPE_BOOL] = "The value must be true or false",
        [TYPE_INT] = "The value must be an integer",
        [TYPE_OBJECT] = "The value must be an object",
        [TYPE_STRINGS] = "The value must be an array of strings",
        [TYPE_OBJECTS] = "The value must be an array of objects",
        [TYPE_MAP] = "The value must be an object with string values",
    };
    const char *detail = field->type < ARRAY_LEN(right) ? right[field->type] : NULL;
    complain(d, field, "wrong_type", detail != NULL ? detail : "The value must be a string");
}

/* Reports an error of a name that the client sent. The name may be long and hold any bytes. In pointers ~ and / are
 * escaped (RFC 6901). */
static void complain_named(struct decoder *d, const char *prefix, struct bytes name, const char *code,
                           const char *detail)
{
    if (is_full(d)) {
        return;
    }
    char place[POINTER_BYTES];
    struct buf pointer = {0};
    write_place(d->place, place);
    buf_printf(&pointer, "%s%s", place, prefix);
    size_t shown = text_utf8_prefix(bytes_of(name.ptr, name.len < NAME_SHOWN ? name.len : NAME_SHOWN));
    for (size_t i = 0; i < shown; i++) {
        bool escapes = prefix[0] == '/' && (name.ptr[i] == '~' || name.ptr[i] == '/');
        buf_add_str(&pointer, !escapes ? "" : name.ptr[i] == '~' ? "~0" : "~1");
        buf_add(&pointer, name.ptr + i, !escapes);
    }
    buf_add_char(&pointer, 0);
    add_error(d, (const char *)pointer.ptr, code, detail);
    buf_free(&pointer);
}

static void unknown(struct decoder *d, struct bytes name, const char *prefix)
{
    complain_named(d, prefix, name, "unknown_field", "Unknown field");
}

/* ---- values ---- */

enum { UTF8_MOST = 4 /* bytes of a character */ };

static bool decode_string(struct decoder *d, const struct field *field, struct bytes text, struct bytes *out)
{
    size_t min = (size_t)field->min, max = (size_t)field->max;
    if (text.len < UTF8_MOST * min && text_chars(text) < min) {
        too_short(d, field);
        return false;
    }
    if (field->max > 0 && text.len > max && ((field->flags & FIELD_IN_BYTES) != 0 || text_chars(text) > max)) {
        too_long(d, field);
        return false;
    }
    if ((field->flags & (FIELD_TEXT | FIELD_SECRET)) == 0 && text_has_controls(text)) {
        complain(d, field, "control_characters", "Control characters are not allowed");
        return false;
    }
    *out = d->in_item ? text : arena_copy(d->arena, text);
    return true;
}

static bool decode_choice(struct decoder *d, const struct field *field, struct bytes text, int *out)
{
    for (int i = 0; field->choices[i] != NULL; i++) {
        if (bytes_is(text, field->choices[i])) {
            *out = i;
            return true;
        }
    }
    char all[DETAIL_BYTES] = "";
    for (size_t i = 0, len = 0; field->choices[i] != NULL && len < sizeof all; i++) {
        len += (size_t)snprintf(all + len, sizeof all - len, "%s%s", i == 0 ? "" : ", ", field->choices[i]);
    }
    explain(d, field, "not_a_choice", "The value must be one of: %s", all);
    return false;
}

static bool decode_when(struct decoder *d, const struct field *field, struct bytes text, int64_t *out)
{
    bool *is_day = (bool *)((char *)out - field->offset + field->min);
    *is_day = when_parse_day(text, out);
    if (*is_day || when_parse(text, out)) {
        return true;
    }
    complain(d, field, "not_a_time", "A time must be RFC 3339, like 2026-01-31T09:30:00Z, or a day like 2026-01-31");
    return false;
}

/* Decodes a value that is written as text, in JSON or in a query string. */
static bool decode_text(struct decoder *d, const struct field *field, struct bytes text, void *to)
{
    switch ((enum field_type)field->type) {
    case TYPE_STRING: return decode_string(d, field, text, to);
    case TYPE_ENUM: return decode_choice(d, field, text, to);
    case TYPE_TIME:
        if (when_parse(text, to)) {
            return true;
        }
        complain(d, field, "not_a_time",
                 (field->flags & FIELD_QUERY) != 0 && memchr(text.ptr, ' ', text.len) != NULL
                     ? "A time must be RFC 3339, like 2026-01-31T09:30:00Z; in a URL, write + as %2B"
                     : "A time must be RFC 3339, like 2026-01-31T09:30:00Z");
        return false;
    case TYPE_WHEN: return decode_when(d, field, text, to);
    case TYPE_ID:
        if (id_parse(text, to)) {
            return true;
        }
        complain(d, field, "not_an_id", "An id must be a UUID of version 8");
        return false;
    case TYPE_BOOL:
    case TYPE_INT:
    case TYPE_BYTES:
    case TYPE_OBJECT:
    case TYPE_STRINGS:
    case TYPE_OBJECTS:
    case TYPE_MAP: break;
    }
    wrong_type(d, field);
    return false;
}

static bool decode_int(struct decoder *d, const struct field *field, int64_t value, int64_t *out)
{
    if (value < field->min || value > field->max) {
        explain(d, field, "out_of_range", "The number must be from %lld to %lld", (long long)field->min,
                (long long)field->max);
        return false;
    }
    *out = value;
    return true;
}

/* Finds a field by name. `source` is the place of the value: FIELD_QUERY, FIELD_HEADER or 0 (the body). */
static const struct field *find(const struct field *fields, struct bytes name, uint8_t source)
{
    for (; fields->name != NULL; fields++) {
        if ((fields->flags & (FIELD_QUERY | FIELD_HEADER | FIELD_HIDDEN)) == source && bytes_is(name, fields->name)) {
            return fields;
        }
    }
    return NULL;
}

/* Items of a list mostly have the same members in the same order, so the field after the last one is tried first. */
static const struct field *find_next(const struct field *fields, const struct field *guess, struct bytes name)
{
    bool plain = guess->name != NULL && (guess->flags & (FIELD_QUERY | FIELD_HEADER | FIELD_HIDDEN)) == 0;
    return plain && bytes_is(name, guess->name) ? guess : find(fields, name, 0);
}

/* ---- JSON ---- */

static bool decode_value(struct decoder *d, const struct field *field, const struct json_node *json, void *to);

static void decode_object(struct decoder *d, const struct field *fields, const struct json_node *json, void *out)
{
    struct fieldset *set = out;
    const struct field *guess = fields;
    for (const struct json_node *at = json + 1, *end = json_node_after(json); at < end; at = json_node_after(at + 1)) {
        const struct json_node *value = at + 1;
        const struct field *field = find_next(fields, guess, json_node_text(at));
        if (field == NULL) {
            if (d->place != NULL || d->shown == NULL || find(d->shown, json_node_text(at), 0) == NULL) {
                unknown(d, json_node_text(at), "/");
            }
            continue;
        }
        uint64_t bit = field_bit((size_t)(field - fields));
        if (value->type == JSON_NODE_NULL && (field->flags & FIELD_NULLABLE) != 0) {
            set->null |= bit;
        } else if (decode_value(d, field, value, member(out, field))) {
            set->has |= bit;
        }
        guess = field + 1;
    }
}

static bool decode_sub(struct decoder *d, const struct field *field, const struct json_node *json, void *to)
{
    struct place place = {d->place, field->name, 0};
    size_t errors = d->errors->len;
    d->place = &place;
    decode_object(d, field->sub, json, to);
    d->place = place.outer;
    return d->errors->len == errors;
}

static bool decode_map(struct decoder *d, const struct field *field, const struct json_node *json, struct bytes *out)
{
    struct place place = {d->place, field->name, 0};
    struct field_map_draft draft = {0};
    size_t errors = d->errors->len;
    d->place = &place;
    for (const struct json_node *at = json + 1, *end = json_node_after(json); at < end; at = json_node_after(at + 1)) {
        const struct json_node *value = at + 1;
        if (value->type != JSON_NODE_STRING) {
            complain_named(d, "/", json_node_text(at), "wrong_type", "The value must be a string");
            continue;
        }
        enum map_fault fault = field_map_add(&draft, field, json_node_text(at), json_node_text(value));
        if (fault != MAP_GOOD) {
            const char *detail = is_full(d) ? NULL : field_map_fault_detail(fault, field, d->errors_arena);
            complain_named(d, "/", json_node_text(at), field_map_fault_code(fault), detail);
        }
    }
    d->place = place.outer;
    *out = field_map_end(&draft, d->arena);
    return d->errors->len == errors;
}

/* The items of a list, packed into arena memory that never grows by itself. */
struct packed_items {
    struct buf buf;
    struct arena *arena;
    size_t source_node, source_len; /* when the list began; source_len is 0 once there is room for that text */
};

/* packed_size_max does not know the text of an unskimmed FIELD_ANY. With the first one, the list gets room for all. */
static void make_room_for_json(const struct decoder *d, struct packed_items *packed)
{
    if (UNLIKELY(d->source.node != packed->source_node) && packed->source_len > 0) {
        size_t cap = packed->buf.cap + packed->source_len;
        packed->buf.ptr = memcpy(arena_alloc(packed->arena, cap), packed->buf.ptr, packed->buf.len);
        packed->buf.cap = cap;
        packed->source_len = 0;
    }
}

/* Decodes one item into a struct, which the next item overwrites, and packs it. */
static void decode_item(struct decoder *d, const struct field *field, const struct json_node *json,
                        struct packed_items *packed)
{
    if (json->type != JSON_NODE_OBJECT) {
        complain_here(d, "wrong_type", "The item must be an object");
        return;
    }
    size_t errors = d->errors->len;
    arena_reset(d->arena);
    void *item = arena_zalloc(d->arena, field->sub_size);
    decode_object(d, field->sub, json, item);
    for (size_t i = 0; d->errors->len == errors && field->sub[i].name != NULL; i++) {
        bool has = (((struct fieldset *)item)->has & field_bit(i)) != 0;
        if ((field->sub[i].flags & FIELD_REQUIRED) != 0 && !has) {
            complain(d, &field->sub[i], "required", "This field is required");
        }
    }
    if (d->errors->len == 0) {
        make_room_for_json(d, packed);
        field_objects_add(&packed->buf, field->sub, item);
    }
}

/* Returns an upper bound on the packed size of an array's items. Besides its text, a node needs at most 9 bytes: an
 * integer, a time, a tag, the head of a string or list, or the length and map head of an item. */
static size_t packed_size_max(const struct json_node *array)
{
    enum { NODE_BYTES_MAX = 9 };
    size_t size = NODE_BYTES_MAX * array->descendants;
    for (const struct json_node *at = array + 1, *end = json_node_after(array); at < end; at++) {
        size += at->type == JSON_NODE_STRING || at->type == JSON_NODE_ANY ? at->len : 0;
    }
    return size;
}

/* Packs the items straight into the arena, so their strings are copied once. */
static bool decode_objects(struct decoder *d, const struct field *field, const struct json_node *json,
                           struct bytes *out)
{
    struct place list = {d->place, field->name, 0}, item = {&list, NULL, 0};
    struct arena *outer = d->arena, scratch = {0};
    size_t errors = d->errors->len, room = packed_size_max(json);
    struct packed_items packed = {{arena_alloc(outer, room), 0, room}, outer, d->source.node, d->source.rest.len};
    uint64_t items = json->len;
    bool in_item = d->in_item;
    d->in_item = true;
    d->arena = &scratch;
    d->place = &item;
    for (const struct json_node *at = json + 1; item.item < items && item.item < (uint64_t)field->max; item.item++) {
        decode_item(d, field, at, &packed);
        at = json_node_after(at);
    }
    d->in_item = in_item;
    d->arena = outer;
    d->place = list.outer;
    if (items < (uint64_t)field->min) {
        explain(d, field, "too_few", "There are too few items: at least %lld", (long long)field->min);
    } else if (items > (uint64_t)field->max) {
        explain(d, field, "too_many", "There are too many items: at most %lld", (long long)field->max);
    }
    *out = buf_bytes(&packed.buf);
    arena_close(&scratch);
    return d->errors->len == errors;
}

/* The result is packed msgpack. */
static bool decode_strings(struct decoder *d, const struct field *field, const struct json_node *json,
                           struct bytes *out)
{
    struct buf texts = {0};
    size_t errors = d->errors->len;
    field_strings_begin(&texts, json->len);
    for (const struct json_node *text = json + 1; text < json_node_after(json); text = json_node_after(text)) {
        if (text->type == JSON_NODE_STRING) {
            field_strings_add(&texts, json_node_text(text));
        } else {
            wrong_type(d, field);
        }
    }
    *out = arena_copy(d->arena, buf_bytes(&texts));
    buf_free(&texts);
    return d->errors->len == errors;
}

static bool decode_any(struct decoder *d, const struct field *field, const struct json_node *json, struct bytes *out)
{
    static const uint8_t null[] = {ANY_MARK, 'n', 'u', 'l', 'l'};
    struct bytes value = bytes_of(null, sizeof null);
    struct buf text = {0};
    if (json->type == JSON_NODE_ANY) {
        value = json_node_text(json);
    } else if (json->type != JSON_NODE_NULL) {
        field_any_add(&text, &d->source, (size_t)(json - d->root), (size_t)(json_node_after(json) - d->root));
        value = buf_bytes(&text);
    }
    bool fits = field->max == 0 || value.len - 1 <= (size_t)field->max;
    if (fits) {
        *out = d->in_item && text.len == 0 ? value : arena_copy(d->arena, value);
    } else {
        too_long(d, field);
    }
    buf_free(&text);
    return fits;
}

static bool decode_value(struct decoder *d, const struct field *field, const struct json_node *json, void *to)
{
    if (json->type == JSON_NODE_STRING) {
        return decode_text(d, field, json_node_text(json), to);
    }
    if (json->type == JSON_NODE_BOOL && field->type == TYPE_BOOL) {
        *(bool *)to = json->number != 0;
        return true;
    }
    if (json->type == JSON_NODE_INT && field->type == TYPE_INT) {
        return decode_int(d, field, json->number, to);
    }
    if (json->type == JSON_NODE_OBJECT && field->type == TYPE_OBJECT) {
        return decode_sub(d, field, json, to);
    }
    if (json->type == JSON_NODE_OBJECT && field->type == TYPE_MAP) {
        return decode_map(d, field, json, to);
    }
    if (json->type == JSON_NODE_ARRAY && field->type == TYPE_OBJECTS) {
        return decode_objects(d, field, json, to);
    }
    if (json->type == JSON_NODE_ARRAY && field->type == TYPE_STRINGS) {
        return decode_strings(d, field, json, to);
    }
    if (field->sub == field_any) {
        return decode_any(d, field, json, to);
    }
    wrong_type(d, field);
    return false;
}

enum err field_decode_tree(const struct field *fields, const struct field *shown, const struct json_tree *tree,
                           struct arena *arena, void *out, struct field_errors *errors)
{
    const struct json_node *root = json_tree_at(tree, 0);
    struct decoder d = {
        .arena = arena, .errors_arena = arena, .errors = errors, .shown = shown, .root = root, .source = {tree->text}};
    if (root->type == JSON_NODE_OBJECT) {
        decode_object(&d, fields, root, out);
    } else {
        add_error(&d, "", "wrong_type", "The body must be an object");
    }
    return errors->len > 0 ? ERR_INVALID_FIELDS : OK;
}

enum err field_decode_json(const struct field *fields, const struct field *shown, struct bytes body,
                           struct arena *arena, void *out, struct field_errors *errors)
{
    struct json_tree tree = {0};
    bool parsed = json_tree_skim(&tree, body, fields) || json_tree_parse(&tree, body, arena, &errors->json_detail);
    if (!parsed && tree.has_overflow && field_any_is_in(fields)) {
        errors->json_detail = NULL;
        parsed = json_tree_parse(&tree, field_any_mask_numbers(body, &tree.strings), arena, &errors->json_detail);
        tree.text = body;
    }
    enum err err = parsed ? field_decode_tree(fields, shown, &tree, arena, out, errors) : ERR_INVALID_JSON;
    json_tree_close(&tree);
    return err;
}

/* ---- parameters ---- */

bool field_percent_decode(struct bytes text, bool form, struct arena *arena, struct bytes *out)
{
    uint8_t *to = arena_alloc(arena, text.len + 1);
    size_t len = 0;
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.ptr[i];
        if (c == '%') {
            bool whole = text.len - i > 2;
            int high = whole ? text_hex_digit(text.ptr[i + 1]) : -1;
            int low = whole ? text_hex_digit(text.ptr[i + 2]) : -1;
            if (high < 0 || low < 0) {
                return false;
            }
            c = (uint8_t)(high << 4 | low);
            i += 2;
        } else if (c == '+' && form) {
            c = ' ';
        }
        to[len++] = c;
    }
    to[len] = 0;
    *out = bytes_of(to, len);
    return text_utf8_prefix(*out) == len;
}

static bool decode_parameter(struct decoder *d, const struct field *field, struct bytes text, void *to)
{
    uint64_t number;
    if (field->type == TYPE_BOOL && (bytes_is(text, "true") || bytes_is(text, "false"))) {
        *(bool *)to = text.len == 4;
        return true;
    }
    if (field->type == TYPE_INT && text_parse_u64(text, &number) && number <= INT64_MAX) {
        return decode_int(d, field, (int64_t)number, to);
    }
    return decode_text(d, field, text, to);
}

static void decode_pair(struct decoder *d, const struct field *fields, struct bytes pair, void *out)
{
    struct fieldset *set = out;
    const uint8_t *equals = pair.len == 0 ? NULL : memchr(pair.ptr, '=', pair.len);
    size_t name_len = equals == NULL ? pair.len : (size_t)(equals - pair.ptr);
    struct bytes raw = equals == NULL ? BYTES_NONE : bytes_of(equals + 1, pair.len - name_len - 1);
    struct bytes name, value;
    if (!field_percent_decode(bytes_of(pair.ptr, name_len), true, d->arena, &name) ||
        !field_percent_decode(raw, true, d->arena, &value)) {
        add_error(d, "", "bad_encoding", "The query string is badly encoded");
        return;
    }
    const struct field *field = find(fields, name, FIELD_QUERY);
    if (field == NULL) {
        unknown(d, name, "?");
        return;
    }
    uint64_t bit = field_bit((size_t)(field - fields));
    if ((set->has & bit) != 0) {
        complain(d, field, "repeated", "The parameter is given twice");
    } else if (decode_parameter(d, field, value, member(out, field))) {
        set->has |= bit;
    }
}

enum err field_decode_param(const struct field *fields, struct bytes name, struct bytes text, struct arena *arena,
                            void *out, struct field_errors *errors)
{
    struct decoder d = {.arena = arena, .errors_arena = arena, .errors = errors};
    struct fieldset *set = out;
    const struct field *field = find(fields, name, FIELD_QUERY);
    CHECK(field != NULL); /* a route's parameters are in its table */
    bool plain = memchr(text.ptr, '%', text.len) == NULL;
    if (!plain && !field_percent_decode(text, false, arena, &text)) {
        return ERR_INVALID_FIELDS;
    }
    if (!decode_parameter(&d, field, text, member(out, field))) {
        return ERR_INVALID_FIELDS;
    }
    set->has |= field_bit((size_t)(field - fields));
    return OK;
}

enum err field_decode_query(const struct field *fields, struct bytes query, struct arena *arena, void *out,
                            struct field_errors *errors)
{
    struct decoder d = {.arena = arena, .errors_arena = arena, .errors = errors};
    while (query.len > 0) {
        const uint8_t *amp = memchr(query.ptr, '&', query.len);
        size_t len = amp == NULL ? query.len : (size_t)(amp - query.ptr);
        if (len > 0) {
            decode_pair(&d, fields, bytes_of(query.ptr, len), out);
        }
        size_t skip = amp == NULL ? len : len + 1;
        query.ptr += skip;
        query.len -= skip;
    }
    return errors->len > 0 ? ERR_INVALID_FIELDS : OK;
}

enum err field_decode_header(const struct field *fields, struct bytes name, struct bytes text, struct arena *arena,
                             void *out, struct field_errors *errors)
{
    struct fieldset *set = out;
    const struct field *field = find(fields, name, FIELD_HEADER);
    char header[FIELD_HEADER_BYTES];
    CHECK(field != NULL);
    field_header_name(field, header);
    struct decoder d = {.arena = arena, .errors_arena = arena, .errors = errors, .header = header};
    uint64_t bit = field_bit((size_t)(field - fields));
    if ((set->has & bit) != 0) {
        complain(&d, field, "repeated", "The header is given twice");
    } else if (text_utf8_prefix(text) < text.len) {
        complain(&d, field, "bad_encoding", "The value is not UTF-8");
    } else if (decode_parameter(&d, field, text, member(out, field))) {
        set->has |= bit;
        return OK;
    }
    return ERR_INVALID_FIELDS;
}
