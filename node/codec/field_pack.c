/* Packs structs as msgpack. field_unpack.c reads them. */
#include "node/base/when.h"
#include "node/codec/field.h"
#include "node/codec/field_parts.h"
#include "node/codec/pack.h"

static const void *member(const void *in, const struct field *field)
{
    return (const char *)in + field->offset;
}

/* Packs a day as its text, so that readers see that it is a day without a second field. */
static void pack_when(struct buf *out, const struct field *field, const int64_t *value)
{
    const bool *is_day = (const bool *)((const char *)value - field->offset + field->min);
    char text[WHEN_TEXT_BYTES];
    if (*is_day) {
        when_format(*value, text);
        pack_str(out, bytes_of(text, WHEN_DAY_BYTES));
    } else {
        pack_int(out, *value);
    }
}

static void pack_value(struct buf *out, const struct field *field, const void *value)
{
    switch ((enum field_type)field->type) {
    case TYPE_STRING: pack_str(out, *(const struct bytes *)value); return;
    case TYPE_STRINGS: {
        const struct bytes *packed = value;
        if (packed->len > 0) {
            buf_add_bytes(out, *packed);
        } else {
            pack_array(out, 0);
        }
        return;
    }
    case TYPE_MAP: {
        const struct bytes *packed = value;
        if (packed->len > 0) {
            buf_add_bytes(out, *packed);
        } else {
            pack_map(out, 0);
        }
        return;
    }
    case TYPE_OBJECTS:
    case TYPE_BYTES: pack_bin(out, *(const struct bytes *)value); return;
    case TYPE_BOOL: pack_bool(out, *(const bool *)value); return;
    case TYPE_INT:
    case TYPE_TIME: pack_int(out, *(const int64_t *)value); return;
    case TYPE_WHEN: pack_when(out, field, value); return;
    case TYPE_ID: pack_bin(out, id_bytes(value)); return;
    case TYPE_ENUM: pack_int(out, *(const int *)value); return;
    case TYPE_OBJECT: field_pack(out, field->sub, value); return;
    }
}

static inline void pack_head(struct buf *out, const struct field *fields, const struct fieldset *set)
{
    size_t count = 0;
    for (uint64_t given = set->has | set->null; given != 0 && fields->name != NULL; fields++, given >>= 1) {
        count += given & 1;
    }
    pack_map(out, count);
}

void field_pack(struct buf *out, const struct field *fields, const void *in)
{
    const struct fieldset *set = in;
    pack_head(out, fields, set);
    uint64_t given = set->has | set->null;
    for (size_t i = 0; given != 0 && fields[i].name != NULL; i++, given >>= 1) {
        if ((given & 1) == 0) {
            continue;
        }
        if ((set->has & field_bit(i)) != 0) {
            pack_int(out, fields[i].tag);
            pack_value(out, &fields[i], member(in, &fields[i]));
        } else {
            pack_int(out, fields[i].tag);
            pack_nil(out);
        }
    }
}

void field_pack_parts(struct parts *out, const struct field *fields, const void *in, const struct bytes *blob,
                      const struct parts *content)
{
    const struct fieldset *set = in;
    pack_head(&out->copied, fields, set);
    for (size_t i = 0; fields[i].name != NULL; i++) {
        const void *value = member(in, &fields[i]);
        if (((set->has | set->null) & field_bit(i)) == 0) {
            continue;
        }
        pack_int(&out->copied, fields[i].tag);
        if ((set->has & field_bit(i)) == 0) {
            pack_nil(&out->copied);
        } else if (fields[i].type != TYPE_BYTES) {
            pack_value(&out->copied, &fields[i], value);
        } else if (value == blob) {
            pack_bin_head(&out->copied, parts_size(content));
            parts_add_parts(out, content);
        } else {
            pack_bin_head(&out->copied, ((const struct bytes *)value)->len);
            parts_add(out, *(const struct bytes *)value);
        }
    }
}

void field_strings_begin(struct buf *strings, uint32_t count)
{
    pack_array32(strings, count);
}

void field_strings_add(struct buf *strings, struct bytes text)
{
    pack_str32(strings, text);
}
