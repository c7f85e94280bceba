/* A field table describes one C struct once. All code that needs the description reads the table: decoding of JSON and
 * queries, validation, msgpack in both directions, JSON replies, OpenAPI (field_schema.h).
 *
 * A described struct starts with `struct fieldset set`. Bit i of set.has says that the i-th field of the table has a
 * value; bit i of set.null says that the client sent null. Tags identify fields in stored and sent msgpack, and are
 * never reused. */
#ifndef BELFRY_CODEC_FIELD_H
#define BELFRY_CODEC_FIELD_H

#include "node/base/arena.h"
#include "node/base/err.h"
#include "node/base/id.h"
#include "node/base/limits.h"

enum field_type {
    TYPE_STRING,  /* struct bytes: UTF-8; min and max count code points */
    TYPE_BOOL,    /* bool */
    TYPE_INT,     /* int64_t between min and max */
    TYPE_TIME,    /* int64_t milliseconds; in JSON RFC 3339 */
    TYPE_WHEN,    /* as TYPE_TIME, or a day (RFC 3339 full-date), kept as its 00:00 UTC; a bool beside it says which */
    TYPE_ID,      /* struct id; in JSON a UUID */
    TYPE_ENUM,    /* int: an index into choices */
    TYPE_BYTES,   /* struct bytes: never in JSON; msgpack bin */
    TYPE_OBJECT,  /* a nested described struct */
    TYPE_STRINGS, /* struct bytes: a JSON array of strings, kept as packed msgpack */
    TYPE_OBJECTS, /* struct bytes: a JSON array of objects, see field_objects_next; min and max count them. msgpack bin
                   */
    TYPE_MAP      /* struct bytes: a JSON object of strings, at most max of them, see field_map.h. msgpack map */
};

enum field_flags {
    FIELD_REQUIRED = 1, /* in answers: always there */
    FIELD_NULLABLE = 2, /* null clears (merge patch) or means absent */
    FIELD_HIDDEN = 4,   /* stored, and never in an answer */
    FIELD_IN_BYTES = 8, /* max of a string counts bytes; min still counts characters */
    FIELD_QUERY = 16,   /* comes from the path or the query string, not from the body */
    FIELD_SECRET = 32,  /* a password or token: never in a log, write-only in OpenAPI */
    FIELD_TEXT = 64,    /* a string, or the values of a map, with any code point allowed, also line breaks and NUL */
    FIELD_HEADER = 128  /* of a raw operation (OP_RAW): max_wait comes from the header Belfry-Max-Wait */
};

struct field {
    const char *name; /* NULL ends a table */
    uint16_t tag;
    uint8_t type;
    uint8_t flags;
    uint32_t offset;
    int64_t min, max;           /* TYPE_WHEN: min is the offset of the bool */
    const char *const *choices; /* enum: the names, then NULL */
    const struct field *sub;    /* object, objects */
    uint32_t sub_size;          /* objects: the size of the struct that sub describes */
    const char *schema;         /* only in the row that ends a table: the table's name in OpenAPI, or NULL */
    uint8_t since; /* command version (actors/versions.h); 0 means 1. To set it: {FIELD_AT(…), .since = 2} */
};

struct fieldset {
    uint64_t has, null;
};

#define FIELD_AT(type_, tag_, struct_, member, flags_) \
    .name = #member, .tag = (tag_), .type = (type_), .flags = (flags_), .offset = offsetof(struct struct_, member)
#define FIELD_STRING(tag, s, member, min_, max_, flags)                            \
    {                                                                              \
        FIELD_AT(TYPE_STRING, tag, s, member, flags), .min = (min_), .max = (max_) \
    }
#define FIELD_BOOL(tag, s, member, flags)          \
    {                                              \
        FIELD_AT(TYPE_BOOL, tag, s, member, flags) \
    }
#define FIELD_INT(tag, s, member, min_, max_, flags)                            \
    {                                                                           \
        FIELD_AT(TYPE_INT, tag, s, member, flags), .min = (min_), .max = (max_) \
    }
#define FIELD_TIME(tag, s, member, flags)          \
    {                                              \
        FIELD_AT(TYPE_TIME, tag, s, member, flags) \
    }
#define FIELD_WHEN(tag, s, member, is_day, flags)                                     \
    {                                                                                 \
        FIELD_AT(TYPE_WHEN, tag, s, member, flags), .min = offsetof(struct s, is_day) \
    }
#define FIELD_ID(tag, s, member, flags)          \
    {                                            \
        FIELD_AT(TYPE_ID, tag, s, member, flags) \
    }
#define FIELD_ENUM(tag, s, member, names, flags)                       \
    {                                                                  \
        FIELD_AT(TYPE_ENUM, tag, s, member, flags), .choices = (names) \
    }
#define FIELD_BLOB(tag, s, member, max_)                                  \
    {                                                                     \
        FIELD_AT(TYPE_BYTES, tag, s, member, FIELD_HIDDEN), .max = (max_) \
    }
#define FIELD_OBJECT(tag, s, member, table, flags)                   \
    {                                                                \
        FIELD_AT(TYPE_OBJECT, tag, s, member, flags), .sub = (table) \
    }
#define FIELD_STRINGS(tag, s, member, flags)          \
    {                                                 \
        FIELD_AT(TYPE_STRINGS, tag, s, member, flags) \
    }
#define FIELD_OBJECTS(tag, s, member, table, type_, min_, max_, flags)                                           \
    {                                                                                                            \
        FIELD_AT(TYPE_OBJECTS, tag, s, member, flags), .sub = (table), .sub_size = sizeof(type_), .min = (min_), \
                                                       .max = (max_)                                             \
    }
#define FIELD_MAP(tag, s, member, max_, flags)                   \
    {                                                            \
        FIELD_AT(TYPE_MAP, tag, s, member, flags), .max = (max_) \
    }
/* The place from which a list or stream continues. Clients send back the cursor of an answer, and read nothing in it. A
 * cursor that we do not understand is ERR_INVALID_CURSOR. */
#define FIELD_CURSOR(tag, s)                                                                       \
    {                                                                                              \
        FIELD_AT(TYPE_STRING, tag, s, cursor, FIELD_QUERY | FIELD_TEXT), .max = LIMIT_CURSOR_CHARS \
    }
#define FIELDS_END   \
    {                \
        .name = NULL \
    }
/* Ends a table that has a name in OpenAPI. Such a table describes requests or answers, not both. */
#define FIELDS_NAMED(title)             \
    {                                   \
        .name = NULL, .schema = (title) \
    }

static inline uint64_t field_bit(size_t index)
{
    return (uint64_t)1 << index;
}

/* The index of the field whose value is at this offset. The field must exist. */
size_t field_index(const struct field *fields, size_t offset);

/* Whether the struct has a value for this member. */
#define FIELD_HAS(fields, ptr, type, member) \
    (((ptr)->set.has & field_bit(field_index(fields, offsetof(type, member)))) != 0)
#define FIELD_IS_NULL(fields, ptr, type, member) \
    (((ptr)->set.null & field_bit(field_index(fields, offsetof(type, member)))) != 0)
#define FIELD_SET(fields, ptr, type, member, value)                               \
    do {                                                                          \
        (ptr)->member = (value);                                                  \
        (ptr)->set.has |= field_bit(field_index(fields, offsetof(type, member))); \
    } while (0)
#define FIELD_CLEAR(fields, ptr, type, member) \
    ((ptr)->set.has &= ~field_bit(field_index(fields, offsetof(type, member))))

/* Errors in the input, one row for each field (RFC 9457 `errors`). */
enum { FIELD_ERRORS_MAX = 16 };
struct field_error {
    const char *pointer; /* JSON pointer or parameter name; arena memory */
    const char *code;    /* static */
    const char *detail;  /* static */
};
struct field_errors {
    struct field_error rows[FIELD_ERRORS_MAX];
    size_t len;
    const char *json_detail; /* ERR_INVALID_JSON: the parser's message; arena memory */
};
void field_errors_add(struct field_errors *errors, struct arena *arena, const char *pointer, const char *code,
                      const char *detail);

/* Decodes a JSON body. Strings are copied into the arena. The required fields are also checked in each item of
 * TYPE_OBJECTS. `shown` is the table of the resource's answers, or NULL. Members that only `shown` has are skipped, so
 * a client may send back what it has read. Errors: ERR_INVALID_JSON, ERR_INVALID_FIELDS (rows in errors). */
enum err field_decode_json(const struct field *fields, const struct field *shown, struct bytes body,
                           struct arena *arena, void *out, struct field_errors *errors) MUST_USE;
/* Decodes a query string (application/x-www-form-urlencoded) into the FIELD_QUERY fields. */
enum err field_decode_query(const struct field *fields, struct bytes query, struct arena *arena, void *out,
                            struct field_errors *errors) MUST_USE;
/* Decodes one parameter of the path, still percent-encoded, into the FIELD_QUERY field with that name. */
enum err field_decode_param(const struct field *fields, struct bytes name, struct bytes text, struct arena *arena,
                            void *out, struct field_errors *errors) MUST_USE;
/* Decodes one header, without white space around it, into the FIELD_HEADER field with that name (other_name). */
enum err field_decode_header(const struct field *fields, struct bytes name, struct bytes text, struct arena *arena,
                             void *out, struct field_errors *errors) MUST_USE;
/* The name of a FIELD_HEADER field's header as clients write it: Belfry-Other-Name. */
enum { FIELD_HEADER_BYTES = 64 };
void field_header_name(const struct field *field, char out[FIELD_HEADER_BYTES]);
/* Percent-decodes (RFC 3986). If `form` is true, a plus is a space. The result is arena memory. */
bool field_percent_decode(struct bytes text, bool form, struct arena *arena, struct bytes *out) MUST_USE;
/* Reports required fields that have no value, except those for which `errors` has a row already. */
enum err field_check_required(const struct field *fields, const void *in, struct arena *arena,
                              struct field_errors *errors) MUST_USE;

/* The highest `since` of the fields that have a value, also of fields inside objects. At least 1. */
unsigned field_since(const struct field *fields, const void *in);

/* Appends the struct as a msgpack map of tag to value. */
void field_pack(struct buf *out, const struct field *fields, const void *in);
/* Reads such a map. Strings point into packed. Unknown tags are skipped. A member whose tag is missing stays as it is,
 * so the caller sets *out to zeros before. Errors: ERR_CORRUPT. */
enum err field_unpack(const struct field *fields, struct bytes packed, void *out) MUST_USE;

/* Takes the first item off a TYPE_OBJECTS. Returns false if there is none. An item is its length (4 bytes, in this
 * machine's order) and then msgpack for field_unpack. Decoded and unpacked values end with a whole item. */
bool field_objects_next(struct bytes *objects, struct bytes *out_item) MUST_USE;
/* Appends an item. */
void field_objects_add(struct buf *objects, const struct field *sub, const void *item);

/* Writes a TYPE_STRINGS: call field_strings_begin, then field_strings_add `count` times. */
void field_strings_begin(struct buf *strings, uint32_t count);
void field_strings_add(struct buf *strings, struct bytes text);
/* Gives the texts of a TYPE_STRINGS, in arena memory. Errors: ERR_CORRUPT. */
enum err field_strings(struct bytes strings, struct arena *arena, struct bytes **out, size_t *out_len) MUST_USE;

/* Appends JSON, made directly from msgpack. Errors: ERR_CORRUPT. */
enum err field_json_from_pack(struct buf *out, const struct field *fields, struct bytes packed) MUST_USE;

#endif
