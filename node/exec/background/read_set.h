/* The tables that a function of a partition's rows has read. Its result holds until one of them changes. */
#ifndef BELFRY_EXEC_READ_SET_H
#define BELFRY_EXEC_READ_SET_H

#include "storage/state.h"

struct read_set {
    uint64_t tables[(STATE_TABLES + 63) / 64];
    bool has_failed; /* a read met an error, so the result does not hold */
};

/* Calls the function on local rows, and returns its result. */
int64_t read_set_record(struct read_set *out, int64_t (*function)(struct rows *rows), struct rows *rows);
/* Whether an entry after this index may have changed the result. */
bool read_set_has_changed(const struct read_set *set, const struct state *state, unsigned partition, uint64_t index);

#endif
