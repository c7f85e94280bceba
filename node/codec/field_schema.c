#include "node/codec/field_schema.h"

#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"
#include "node/codec/field_nulls.h"

const char *field_schema_name(const struct field *fields)
{
    while (fields->name != NULL) {
        fields++;
    }
    return fields->schema;
}

bool field_schema_shows(const struct field *field, enum schema_side side)
{
    return (field->flags & FIELD_HIDDEN) == 0 &&
           (side == SCHEMA_ANSWER || (field->flags & (FIELD_QUERY | FIELD_HEADER)) == 0);
}

static bool may_be_null(const struct field *field, enum schema_side side)
{
    return side == SCHEMA_REQUEST ? (field->flags & FIELD_NULLABLE) != 0 : field_is_null_when_unset(field);
}

/* The caller adds the closing bracket. */
static void open_type(struct buf *out, const char *type, bool null)
{
    json_out_open(out, NULL, '{');
    if (null) {
        json_out_open(out, "type", '[');
        json_out_str(out, NULL, type);
        json_out_str(out, NULL, "null");
        buf_add_char(out, ']');
    } else {
        json_out_str(out, "type", type);
    }
}

/* Schemas count characters. A text whose bytes are limited has at most that many characters. */
static void add_string(struct buf *out, const struct field *field, enum schema_side side)
{
    if (field->sub == field_any) { /* without `type`, because generators of clients fail on a list of all six */
        json_out_raw(out, NULL, BYTES_LIT("{}"));
        return;
    }
    open_type(out, "string", may_be_null(field, side));
    if (field->min > 0) {
        json_out_int(out, "minLength", field->min);
    }
    if (field->max > 0) {
        json_out_int(out, "maxLength", field->max);
    }
    if ((field->flags & FIELD_SECRET) != 0 && side == SCHEMA_REQUEST) {
        json_out_str(out, "format", "password");
        json_out_bool(out, "writeOnly", true);
    }
    buf_add_char(out, '}');
}

/* Writes no bound that is only the bound of the type. */
static void add_int(struct buf *out, const struct field *field, enum schema_side side)
{
    open_type(out, "integer", may_be_null(field, side));
    if (field->min != INT64_MIN) {
        json_out_int(out, "minimum", field->min);
    }
    if (field->max != INT64_MAX) {
        json_out_int(out, "maximum", field->max);
    }
    if (field->max > INT32_MAX) {
        json_out_str(out, "format", "int64");
    }
    buf_add_char(out, '}');
}

static void add_choices(struct buf *out, const struct field *field, enum schema_side side)
{
    bool null = may_be_null(field, side);
    open_type(out, "string", null);
    json_out_open(out, "enum", '[');
    for (size_t i = 0; field->choices[i] != NULL; i++) {
        json_out_str(out, NULL, field->choices[i]);
    }
    if (null) {
        json_out_null(out, NULL);
    }
    buf_add_lit(out, "]}");
}

static void add_text(struct buf *out, const char *format, bool null)
{
    open_type(out, "string", null);
    json_out_str(out, "format", format);
    buf_add_char(out, '}');
}

static void add_objects(struct buf *out, const struct field *field, enum schema_side side)
{
    open_type(out, "array", may_be_null(field, side));
    if (side == SCHEMA_REQUEST) {
        json_out_int(out, "minItems", field->min);
        json_out_int(out, "maxItems", field->max);
    }
    json_out_key(out, "items");
    field_schema(out, field->sub, side);
    buf_add_char(out, '}');
}

static void add_map(struct buf *out, const struct field *field, enum schema_side side)
{
    open_type(out, "object", may_be_null(field, side));
    json_out_int(out, "maxProperties", field_map_max(field));
    json_out_open(out, "propertyNames", '{');
    json_out_int(out, "minLength", 1);
    json_out_int(out, "maxLength", LIMIT_MAP_KEY_BYTES);
    buf_add_char(out, '}');
    json_out_key(out, "additionalProperties");
    open_type(out, "string", false);
    json_out_int(out, "maxLength", LIMIT_MAP_VALUE_BYTES);
    buf_add_lit(out, "}}");
}

static void add_object(struct buf *out, const struct field *field, enum schema_side side, bool null)
{
    if (!null) {
        field_schema(out, field->sub, side);
        return;
    }
    json_out_open(out, NULL, '{');
    json_out_open(out, "anyOf", '[');
    field_schema(out, field->sub, side);
    json_out_raw(out, NULL, BYTES_LIT("{\"type\":\"null\"}"));
    buf_add_lit(out, "]}");
}

static void add_type(struct buf *out, const struct field *field, enum schema_side side)
{
    bool null = may_be_null(field, side);
    switch ((enum field_type)field->type) {
    case TYPE_STRING: add_string(out, field, side); return;
    case TYPE_BOOL:
        open_type(out, "boolean", null);
        buf_add_char(out, '}');
        return;
    case TYPE_INT: add_int(out, field, side); return;
    case TYPE_TIME: add_text(out, "date-time", null); return;
    case TYPE_WHEN:
        open_type(out, "string", null);
        json_out_raw(out, "anyOf", BYTES_LIT("[{\"format\":\"date-time\"},{\"format\":\"date\"}]"));
        buf_add_char(out, '}');
        return;
    case TYPE_ID: add_text(out, "uuid", null); return;
    case TYPE_ENUM: add_choices(out, field, side); return;
    case TYPE_OBJECT: add_object(out, field, side, null); return;
    case TYPE_STRINGS:
        open_type(out, "array", null);
        if (field->max > 0) {
            json_out_int(out, "minItems", field->min);
            json_out_int(out, "maxItems", field->max);
        }
        json_out_raw(out, "items", BYTES_LIT("{\"type\":\"string\"}"));
        buf_add_char(out, '}');
        return;
    case TYPE_OBJECTS: add_objects(out, field, side); return;
    case TYPE_MAP: add_map(out, field, side); return;
    case TYPE_BYTES: CHECK(false);
    }
}

/* Appends what no keyword can say about the field's type, if anything. */
static void add_type_note(struct buf *text, const struct field *field)
{
    if (field->type != TYPE_STRING) {
        return;
    }
    const char *space = text->len > 0 ? " " : "";
    if (field->sub == field_any) {
        buf_printf(text, "%sAny JSON value", space);
        if (field->max > 0) {
            buf_printf(text, ", of at most %lld bytes in UTF-8", (long long)field->max);
        }
    } else if ((field->flags & FIELD_IN_BYTES) != 0 && field->max > 0) {
        buf_printf(text, "%sAt most %lld bytes in UTF-8", space, (long long)field->max);
    }
}

/* `meaning` begins the description, unless it is NULL. */
static void add_value(struct buf *out, const struct field *field, enum schema_side side, const char *meaning)
{
    struct buf text = {0};
    if (meaning != NULL) {
        buf_add_str(&text, meaning);
    }
    add_type_note(&text, field);
    add_type(out, field, side);
    if (text.len > 0) {
        out->len--; /* reopen the schema object */
        json_out_text(out, "description", buf_bytes(&text));
        buf_add_char(out, '}');
    }
    buf_free(&text);
}

void field_schema_value(struct buf *out, const struct field *field, enum schema_side side)
{
    add_value(out, field, side, NULL);
}

static bool is_member(const struct field *fields, const char *name)
{
    while (fields->name != NULL && (strcmp(fields->name, name) != 0 || !field_schema_shows(fields, SCHEMA_REQUEST))) {
        fields++;
    }
    return fields->name != NULL;
}

static void add_required(struct buf *out, const struct field *fields, enum schema_side side)
{
    bool any = false;
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field_schema_shows(field, side) && (field->flags & FIELD_REQUIRED) != 0) {
            if (!any) {
                json_out_open(out, "required", '[');
            }
            any = true;
            json_out_str(out, NULL, field->name);
        }
    }
    buf_add_str(out, any ? "]" : "");
}

void field_schema_extend(struct buf *out, const char *keywords)
{
    if (keywords != NULL) {
        out->len--; /* reopen the schema object */
        buf_add_char(out, ',');
        buf_add_str(out, keywords + 1);
    }
}

static void add_rule(struct buf *out, const struct schema_rules *rules, const char *member)
{
    field_schema_extend(out, rules == NULL ? NULL : rules->find(rules->owner, member));
}

void field_schema_whole(struct buf *out, const struct field *fields, const struct field *passed_over,
                        enum schema_side side)
{
    field_schema_ruled(out, fields, passed_over, side, NULL);
}

void field_schema_ruled(struct buf *out, const struct field *fields, const struct field *passed_over,
                        enum schema_side side, const struct schema_rules *rules)
{
    open_type(out, "object", false);
    json_out_open(out, "properties", '{');
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field_schema_shows(field, side)) {
            const char *meaning = rules == NULL ? NULL : rules->describe(rules->owner, field->name);
            json_out_key(out, field->name);
            add_value(out, field, side, meaning);
            add_rule(out, rules, field->name);
        }
    }
    for (; passed_over != NULL && passed_over->name != NULL; passed_over++) {
        if ((passed_over->flags & FIELD_HIDDEN) == 0 && !is_member(fields, passed_over->name)) {
            json_out_raw(out, passed_over->name, BYTES_LIT("{\"readOnly\":true}"));
        }
    }
    buf_add_char(out, '}');
    add_required(out, fields, side);
    const char *rule = rules == NULL ? NULL : rules->find(rules->owner, NULL);
    if (side == SCHEMA_REQUEST && (rule == NULL || strstr(rule, "additionalProperties") == NULL)) {
        json_out_bool(out, "additionalProperties", false);
    }
    buf_add_char(out, '}');
    add_rule(out, rules, NULL);
}

void field_schema_refer(struct buf *out, const char *kind, const char *name)
{
    json_out_open(out, NULL, '{');
    json_out_format(out, "$ref", "#/components/%s/%s", kind, name);
    buf_add_char(out, '}');
}

void field_schema(struct buf *out, const struct field *fields, enum schema_side side)
{
    const char *name = field_schema_name(fields);
    if (name == NULL) {
        field_schema_whole(out, fields, NULL, side);
    } else {
        field_schema_refer(out, "schemas", name);
    }
}
