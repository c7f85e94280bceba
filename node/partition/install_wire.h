/* The messages of an install: chunks of rows, and the number of chunks that are staged. */
#ifndef BELFRY_INSTALL_WIRE_H
#define BELFRY_INSTALL_WIRE_H

#include "node/base/limits.h"
#include "node/codec/field.h"
#include "storage/state.h"

/* The body of PEER_ROWS: chunk 0 has the head and no rows. Also the body of PEER_STAGED: `number` is the next chunk
 * that the receiver wants; 0: the receiver knows nothing of this install, so the sender begins anew. */
struct install_chunk {
    struct fieldset set;
    int64_t partition, id, number;
    bool last;
    struct bytes rows, head;
};

/* Describes the rows. */
struct install_head {
    struct state_partition metadata;
    uint64_t term; /* of the leader that sends */
    uint64_t configuration_index;
    struct bytes configuration;
    uint64_t bytes; /* that the rows will take, about */
};

/* head: goes into the chunk; NULL: none. */
void install_chunk_pack(struct buf *out, const struct install_chunk *chunk, const struct install_head *head);
/* *out points into body. Errors: ERR_CORRUPT. */
enum err install_chunk_unpack(struct bytes body, struct install_chunk *out) MUST_USE;
enum err install_head_unpack(struct bytes packed, struct install_head *out) MUST_USE;

/* Adds a row to a chunk. */
void install_row_add(struct buf *rows, uint8_t table, struct bytes key, struct bytes value);
/* A position in a partition's rows. */
struct install_cursor {
    uint8_t table; /* STATE_TABLES: the end */
    uint8_t from[LIMIT_KEY_BYTES + 1];
    size_t from_len;
    uint64_t rows, bytes; /* read so far; bytes of keys and values */
};
/* Adds the rows from the cursor on, until `out` has at least `bytes` or the rows end. It may wait for the disk. */
enum err install_rows_read(struct rows *rows, struct install_cursor *cursor, size_t bytes, struct buf *out) MUST_USE;
/* Takes the next row off a chunk. Errors: ERR_NOT_FOUND at the end, ERR_CORRUPT. */
enum err install_row_next(struct bytes *rows, uint8_t *table, struct bytes *key, struct bytes *value) MUST_USE;

/* Marks the head of a repair. No leader has this term: a group is founded in it. */
enum { INSTALL_REPAIR_TERM = 1 };

/* As the `number` of PEER_STAGED: the receiver has no room. */
#define INSTALL_NO_ROOM INT64_MAX

#endif
