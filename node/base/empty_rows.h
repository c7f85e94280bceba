/* Read-only rows that stand in for a partition which a reader cannot see. Any thread may use them. */
#ifndef BELFRY_BASE_EMPTY_ROWS_H
#define BELFRY_BASE_EMPTY_ROWS_H

#include "node/base/rows.h"

/* Every read returns ERR_NOT_FOUND. */
struct rows *empty_rows(void);
/* Every read returns ERR_INTERNAL. */
struct rows *unreadable_rows(void);

#endif
