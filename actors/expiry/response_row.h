/* The value of a row that remembers a response, and where the row of an Idempotency-Key goes.
 *
 * A key expires a day of cluster time after it was stored, and TABLE_IDEM_TIME lists keys in that order. But the rows
 * of ordered keys (ordered_key.h) are nearly in that order themselves. Since FEWER_ROWS_SINCE such a row has no entry
 * in TABLE_IDEM_TIME, and is erased when it has expired and is the first ordered row.
 *
 * Invariant: such a row precedes no row that is much older (ORDERED_KEY_LAG_MS), whose erasure it would hold up. A key
 * that could break this, because the client's clock is wrong or the date was set back, is stored at its plain name,
 * with an entry in TABLE_IDEM_TIME. Every lookup tries that name first. */
#ifndef BELFRY_ACTORS_EXPIRY_RESPONSE_ROW_H
#define BELFRY_ACTORS_EXPIRY_RESPONSE_ROW_H

#include "node/base/id.h"
#include "node/base/rows.h"
#include "node/codec/field.h"

/* Stored rows depend on these. */
enum { ORDERED_KEY_SKEW_MS = 20000, ORDERED_KEY_LAG_MS = 2 * ORDERED_KEY_SKEW_MS };

/* A remembered answer, for rows of TABLE_REQUESTS and TABLE_IDEM. If the answer is a record of the state, a row of
 * TABLE_REQUESTS does not copy it, but names the record, which is read again when the answer is needed. */
struct response_row {
    struct fieldset set;
    int64_t err, status, tag;
    struct bytes digest; /* of the command, or of the client's body */
    struct bytes body;
    int64_t record_table;
    struct bytes record_key;
    struct id location;
    int64_t kept_at;
    int64_t index;        /* missing in rows of earlier versions */
    struct id request_id; /* in TABLE_IDEM since FEWER_ROWS_SINCE: this command has no row in TABLE_REQUESTS */
};
extern const struct field response_row_fields[];

/* These store and erase the row of a key, and leave TABLE_IDEM_COUNT to the caller. `key` is from ordered_key_find. */
enum err responses_add_key(struct rows *rows, struct bytes key, const struct response_row *row,
                           int64_t wall_ms) MUST_USE;
enum err responses_erase_key(struct rows *rows, struct bytes key, int64_t kept_at) MUST_USE;

#endif
