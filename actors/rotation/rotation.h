/* Re-encrypts stored secrets after the cluster secret has changed, and reports what is left: see rotation.md. */
#ifndef BELFRY_ACTORS_ROTATION_H
#define BELFRY_ACTORS_ROTATION_H

#include "actors/kind.h"

extern const struct kind rotation_kind;

/* Never reused. */
enum { KIND_ROTATION = 60 };
enum { ROTATION_GET = 1, ROTATION_RESEAL, ROTATION_REPLACE = 32 };

/* A position among a partition's sealed values. A pass begins with only `partition` set. */
struct rotation_cursor {
    unsigned partition;
    unsigned field; /* among the sealed fields of all kinds */
    bool is_done;
    size_t key_len;
    uint8_t key[LIMIT_KEY_BYTES]; /* of the next row */
};

struct rotation_item {
    struct fieldset set;
    struct bytes key, old, fresh;
};
struct rotation_replace {
    struct fieldset set;
    int64_t table, tag; /* of the sealed field */
    struct bytes items;
};
extern const struct field rotation_item_fields[], rotation_replace_fields[];

enum { ROTATION_FIELDS_MAX = 32 };

/* What one batch of a pass hands to the next. */
struct rotation_progress {
    struct rotation_cursor cursor;
    int64_t unreadable; /* stored values whose secret this node lacks */
};

/* The state of ROTATION_RESEAL, which does one batch. Its input is a struct rotation_progress. */
struct rotation_batch {
    struct rotation_progress next;
    unsigned field; /* of the values in the command */
    bool has_command;
    struct rotation_replace replace;
};

#endif
