/* Declared row types of TABLE_QUEUE and TABLE_QUEUE_GROUP. A key that is built in one file and parsed at a literal
 * offset in another can drift apart. A row type states its layout once, and both directions derive from that:
 *
 *     static const struct row_type dead_letters = {TABLE_QUEUE_GROUP, ROW_DEAD, .widths = {8}};
 *     TRY(row_get(GROUP_ROW(queue, group, &dead_letters, number), &dead, sizeof dead)); */
#ifndef BELFRY_ACTORS_QUEUE_ROW_H
#define BELFRY_ACTORS_QUEUE_ROW_H

#include "actors/queue/rows/group.h"

enum { ROW_KEY_PARTS = 4 };
/* A key is the tid, the gid in TABLE_QUEUE_GROUP, the letter, and then its parts as big-endian numbers. */
struct row_type {
    uint8_t table, letter;
    uint8_t widths[ROW_KEY_PARTS]; /* of the parts, in bytes from 1 to 8; 0 after the last part */
};

/* Names one row. With fewer parts than its type has, it names a prefix, which only row_key accepts. */
struct row_ref {
    struct rows *rows;
    uint64_t tid;
    uint32_t gid;
    const struct row_type *type;
    size_t len;
    uint64_t parts[ROW_KEY_PARTS];
};
/* The variable arguments are the type, and then the parts. */
#define ROW_AT(rows, tid, gid, ...) \
    ROW_REF(rows, tid, gid, ROW_PART_COUNT(__VA_ARGS__, 4, 3, 2, 1, 0, 0), __VA_ARGS__, 0, 0, 0, 0, 0)
#define TOPIC_ROW(queue, ...) ROW_AT((queue)->rows, (queue)->tid, 0, __VA_ARGS__)
#define GROUP_ROW(queue, group, ...) ROW_AT((queue)->rows, (queue)->tid, (group)->gid, __VA_ARGS__)
#define ROW_PART_COUNT(type, a, b, c, d, count, ...) count
#define ROW_REF(rows, tid, gid, len, type, a, b, c, d, ...) \
    (&(const struct row_ref){rows, tid, gid, type, len, {a, b, c, d}})

struct queue_key row_key(const struct row_ref *row);
/* Reads the parts of a whole key, and ignores any bytes after them. Errors: ERR_CORRUPT. */
enum err row_key_read(const struct row_type *type, struct bytes key, uint64_t out[ROW_KEY_PARTS]) MUST_USE;

/* The value is valid until the next write. Errors: ERR_NOT_FOUND. */
enum err row_get_bytes(const struct row_ref *row, struct bytes *out) MUST_USE;
/* Errors: ERR_NOT_FOUND; ERR_CORRUPT if the value has another size. */
enum err row_get(const struct row_ref *row, void *out, size_t size) MUST_USE;
enum err row_put(const struct row_ref *row, const void *value, size_t size) MUST_USE;
/* Errors: ERR_NOT_FOUND. */
enum err row_del(const struct row_ref *row) MUST_USE;

#endif
