/* Fields that take any JSON value. They are of TYPE_STRING: a string is decoded as usual, and any other value becomes
 * ANY_MARK and then its JSON text, without white space. */
#ifndef BELFRY_CODEC_FIELD_ANY_H
#define BELFRY_CODEC_FIELD_ANY_H

#include "node/codec/field.h"

enum { ANY_MARK = 0xC1 }; /* neither UTF-8 nor a type of msgpack has this byte */

/* An empty table. As a field's `sub`, it says that the field takes any value. */
extern const struct field field_any[];
#define FIELD_ANY(tag, s, member, max_, flags)                                        \
    {                                                                                 \
        FIELD_AT(TYPE_STRING, tag, s, member, flags), .max = (max_), .sub = field_any \
    }

/* If the decoded value is no string, leaves only its JSON text and returns true. */
static inline bool field_any_take_json(struct bytes *value)
{
    if (LIKELY(value->len == 0 || value->ptr[0] != ANY_MARK)) {
        return false;
    }
    *value = bytes_of(value->ptr + 1, value->len - 1);
    return true;
}

/* Whether the table, or one inside it, has a FIELD_ANY. */
bool field_any_is_in(const struct field *fields);
/* Returns a copy of the text in which each number that a parser may be unable to hold is 0.0, padded to its length. A
 * FIELD_ANY takes its value from the original, and no other field accepts a fraction. */
struct bytes field_any_mask_numbers(struct bytes text, struct arena *arena);

/* A valid JSON text, read forwards. The values and names in it are numbered as the nodes of its json_tree. */
struct json_source {
    struct bytes rest;
    size_t node; /* the first one in rest */
};
/* Appends ANY_MARK and the text of this node, which is not before the last call's `next`: the node after its
 * descendants. Numbers keep all their digits. */
void field_any_add(struct buf *out, struct json_source *source, size_t node, size_t next);

#endif
