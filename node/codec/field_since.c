#include <stdlib.h>

#include "node/codec/field.h"

/* Whether anything in the table, or inside its fields, is newer than the first version. */
static bool has_grown(const struct field *fields)
{
    for (const struct field *field = fields; field->name != NULL; field++) {
        if (field->since > 1 || (field->sub != NULL && has_grown(field->sub))) {
            return true;
        }
    }
    return false;
}

static unsigned since_of_items(const struct field *field, struct bytes items)
{
    struct bytes item;
    unsigned since = 1;
    void *raw = mem_zalloc(field->sub_size);
    while (field_objects_next(&items, &item)) {
        memset(raw, 0, field->sub_size);
        if (field_unpack(field->sub, item, raw) == OK) {
            unsigned one = field_since(field->sub, raw);
            since = one > since ? one : since;
        }
    }
    free(raw);
    return since;
}

unsigned field_since(const struct field *fields, const void *in)
{
    const struct fieldset *set = in;
    unsigned since = 1;
    uint64_t given = set->has | set->null;
    for (size_t i = 0; given != 0 && fields[i].name != NULL; i++, given >>= 1) {
        const struct field *field = &fields[i];
        const uint8_t *at = (const uint8_t *)in + field->offset;
        unsigned one = field->since;
        if ((given & 1) == 0) {
            continue;
        }
        since = one > since ? one : since;
        if (field->type == TYPE_OBJECT && (set->has & field_bit(i)) != 0) {
            one = field_since(field->sub, at);
        } else if (field->type == TYPE_OBJECTS && ((const struct bytes *)(const void *)at)->len > 0 &&
                   has_grown(field->sub)) {
            one = since_of_items(field, *(const struct bytes *)(const void *)at);
        }
        since = one > since ? one : since;
    }
    return since;
}
