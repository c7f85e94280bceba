/* Adds explicit nulls to an encoded response. */
#include "node/codec/field_nulls.h"

#include <jansson.h>

/* The recursion here and below follows the field tables, which are static and have no cycles. */
static bool has_null_members(const struct field *fields) /* NOLINT(misc-no-recursion) */
{
    for (; fields != NULL && fields->name != NULL; fields++) {
        if (field_is_null_when_unset(fields) || has_null_members(fields->sub)) {
            return true;
        }
    }
    return false;
}

static void add_nulls(json_t *object, const struct field *fields) /* NOLINT(misc-no-recursion) */
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        json_t *value = json_object_get(object, field->name);
        if (value == NULL && field_is_null_when_unset(field)) {
            CHECK(json_object_set_new(object, field->name, json_null()) == 0);
        } else if (value != NULL && field->type == TYPE_OBJECT) {
            add_nulls(value, field->sub);
        } else if (field->type == TYPE_OBJECTS) {
            for (size_t i = 0; i < json_array_size(value); i++) {
                add_nulls(json_array_get(value, i), field->sub);
            }
        }
    }
}

static int append(const char *text, size_t len, void *out)
{
    buf_add(out, text, len);
    return 0;
}

void field_nulls_add(struct buf *json, const struct field *fields)
{
    if (!has_null_members(fields)) {
        return;
    }
    json_t *object = json_loadb((const char *)json->ptr, json->len, JSON_ALLOW_NUL, NULL);
    if (object == NULL) {
        return; /* a file name or peer address is not UTF-8: the response is sent as it is */
    }
    add_nulls(object, fields);
    json->len = 0;
    CHECK(json_dump_callback(object, append, json, JSON_COMPACT) == 0);
    json_decref(object);
}
