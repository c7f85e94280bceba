/* Reads msgpack with msgpack-c's parser, one value at a time. For field_unpack.c; other code uses field.h.
 *
 * The library's msgpack_unpack() builds a tree, and allocates for each array or map as many objects as its head claims:
 * five bytes can ask for 200 GB. So this file instantiates the same parser, msgpack/unpack_template.h, with callbacks
 * that allocate nothing and stop it behind the head of an array or map. The caller then reads the items. */
#ifndef BELFRY_CODEC_UNPACK_H
#define BELFRY_CODEC_UNPACK_H

#define MSGPACK_EMBED_STACK_SIZE 1 /* the parser never enters a container */
#include <msgpack.h>
#include <msgpack/unpack_define.h>

#include "node/base/bytes.h"

/* VALUE_OTHER is what no field table has: floats, extensions, integers above INT64_MAX. */
enum value_type { VALUE_NIL, VALUE_BOOL, VALUE_INT, VALUE_STR, VALUE_BIN, VALUE_ARRAY, VALUE_MAP, VALUE_OTHER };

struct value {
    enum value_type type;
    int64_t number;     /* of an int; 0 or 1 of a bool */
    struct bytes bytes; /* of a str or bin; points into the input, also when it is empty */
    uint64_t items;     /* objects inside an array or map; a pair is two */
    const uint8_t *at;  /* the start of a field's msgpack; set by the caller */
};

/* `bad` stays set: after the first error nothing is read any more. */
struct reader {
    struct bytes left;
    bool bad;
};

/* ---- the parser's callbacks: each stores what was found in the struct value ---- */

enum { UNPACK_GO_ON = 0, UNPACK_STOP = -1 };
typedef char unpack_node; /* of the tree that is not built */

static inline int unpack_found(struct value *out, enum value_type type, int64_t number)
{
    out->type = type;
    out->number = number;
    return UNPACK_GO_ON;
}

static inline int unpack_found_bytes(struct value *out, enum value_type type, size_t len)
{
    out->type = type;
    out->bytes.len = len;
    return UNPACK_GO_ON;
}

static inline int unpack_found_container(struct value *out, enum value_type type, uint64_t items)
{
    out->type = type;
    out->items = items;
    return UNPACK_STOP;
}

static inline int unpack_found_unsigned(struct value *out, uint64_t number)
{
    return unpack_found(out, number <= INT64_MAX ? VALUE_INT : VALUE_OTHER, (int64_t)number);
}

/* The length includes the extension's type byte. It is 0 only where the parser's 32-bit sum has overflowed. */
static inline int unpack_found_extension(struct value *out, size_t len)
{
    return len > 0 ? unpack_found(out, VALUE_OTHER, 0) : UNPACK_STOP;
}

#define unpack_on_root(out) 0
#define unpack_on_nil(out, node) unpack_found(out, VALUE_NIL, 0)
#define unpack_on_false(out, node) unpack_found(out, VALUE_BOOL, 0)
#define unpack_on_true(out, node) unpack_found(out, VALUE_BOOL, 1)
#define unpack_on_uint8(out, number, node) unpack_found(out, VALUE_INT, number)
#define unpack_on_uint16 unpack_on_uint8
#define unpack_on_uint32 unpack_on_uint8
#define unpack_on_uint64(out, number, node) unpack_found_unsigned(out, number)
#define unpack_on_int8 unpack_on_uint8
#define unpack_on_int16 unpack_on_uint8
#define unpack_on_int32 unpack_on_uint8
#define unpack_on_int64 unpack_on_uint8
#define unpack_on_float(out, number, node) unpack_found(out, VALUE_OTHER, 0)
#define unpack_on_double unpack_on_float
#define unpack_on_str(out, base, at, len, node) unpack_found_bytes(out, VALUE_STR, len)
#define unpack_on_bin(out, base, at, len, node) unpack_found_bytes(out, VALUE_BIN, len)
#define unpack_on_ext(out, base, at, len, node) unpack_found_extension(out, len)
#define unpack_on_array(out, count, node) unpack_found_container(out, VALUE_ARRAY, count)
#define unpack_on_map(out, count, node) unpack_found_container(out, VALUE_MAP, 2 * (uint64_t)(count))
#define unpack_on_array_item(out, array, item) UNPACK_STOP
#define unpack_on_map_item(out, map, key, item) UNPACK_STOP

/* Inlined, the parser's state is known where it starts, and its state machine becomes a switch on the first byte. */
#define UNPACK_INLINE static inline __attribute__((always_inline))

#define msgpack_unpack_struct(name) struct msgpack_parser##name
#define msgpack_unpack_func(type, name) UNPACK_INLINE type msgpack_parser##name
#define msgpack_unpack_callback(name) unpack_on##name
#define msgpack_unpack_object unpack_node
#define msgpack_unpack_user struct value
#include <msgpack/unpack_template.h>

/* Takes the next value off the input; of an array or map, only the head. */
UNPACK_INLINE struct value unpack_next(struct reader *reader)
{
    struct msgpack_parser_context parser = {.user.type = VALUE_OTHER};
    struct bytes left = reader->left;
    size_t used = 0;
    if (reader->bad || left.len == 0) {
        reader->bad = true;
        return parser.user;
    }
    msgpack_parser_init(&parser);
    bool complete = msgpack_parser_execute(&parser, (const char *)left.ptr, left.len, &used) > 0;
    struct value value = parser.user;
    if (complete) {
        value.bytes.ptr = left.ptr + used - value.bytes.len;
    } else if (value.type == VALUE_ARRAY || value.type == VALUE_MAP) {
        used++;                                      /* the parser stopped on the head's last byte */
        reader->bad = value.items > left.len - used; /* each item takes at least one byte */
    } else {
        reader->bad = true;
    }
    reader->left = bytes_of(left.ptr + used, left.len - used);
    return value;
}

#endif
