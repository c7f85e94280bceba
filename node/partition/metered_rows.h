/* Rows that count what a reducer reads and writes. The counts are only reported. No result may depend on them, because
 * another release may reach the same rows with other reads; reducers have a budget instead (actors/shared/budget.h). */
#ifndef BELFRY_METERED_ROWS_H
#define BELFRY_METERED_ROWS_H

#include "node/base/rows.h"

struct command_cost {
    uint64_t rows;  /* gets, seeks, puts and deletes, also those that find nothing */
    uint64_t bytes; /* of the values that were read or written */
};

struct metered_rows {
    struct rows rows, *of;
    struct command_cost *cost;
    /* The last storage failure. Only this replica has it, so the entry must fail even if the reducer goes on. */
    enum err failure;
};
void metered_rows_init(struct metered_rows *meter, struct rows *of, struct command_cost *cost);

static inline bool is_storage_failure(enum err err)
{
    return err == ERR_IO || err == ERR_CORRUPT || err == ERR_DISK_FULL;
}

#endif
