/* How far an index has been built in a partition, if it is newer than the data (actors/backfill/backfill.md). */
#ifndef BELFRY_ACTORS_SHARED_INDEX_STATE_H
#define BELFRY_ACTORS_SHARED_INDEX_STATE_H

#include "actors/context.h"

/* Of the kind `backfill`, never reused. */
enum { TABLE_INDEX_STATE = 48 /* the index's table (1 byte): struct index_state */ };

struct late_index {
    uint8_t table;
    uint8_t source; /* the table from which it is built */
    /* Indexes one row of the source, which may be indexed already. The value ends with the first write. */
    enum err (*add)(struct rows *rows, struct bytes key, struct bytes value);
};

struct index_state {
    struct fieldset set;
    struct bytes next, last; /* the source's keys that remain, both included; absent when the index is complete */
};
extern const struct field index_state_fields[];

/* Errors: ERR_NOT_FOUND, the backfill has not begun. */
enum err index_state_load(struct rows *rows, const struct late_index *index, struct index_state *out) MUST_USE;
/* Whether reducers must keep the index up to date. */
enum err index_is_begun(struct rows *rows, const struct late_index *index, bool *out) MUST_USE;
/* Whether queries may rely on it. That is also so while the source is empty. */
enum err index_is_complete(struct rows *rows, const struct late_index *index, bool *out) MUST_USE;
/* For a repair: erases the index, so that it is built again. */
enum err index_reset(struct rows *rows, const struct late_index *index) MUST_USE;

#endif
