/* Reads CSV (RFC 4180) with any delimiter, from text whose lines end with LF.
 *
 * Why not libcsv: it pushes cells to callbacks without their line numbers, which the report needs. */
#ifndef BELFRY_IMPORT_CSV_H
#define BELFRY_IMPORT_CSV_H

#include <jansson.h>

#include "node/base/bytes.h"

enum { CSV_CELLS_MAX = 16384 }; /* as many as a spreadsheet has columns */

struct csv {
    struct bytes rest;
    char delimiter;
    size_t line; /* the number of the line at which `rest` begins */
};

/* Takes the next record, and returns its cells as a new array of strings. If it is malformed, takes only its first
 * line, returns NULL, and sets *out_fault. */
json_t *csv_next(struct csv *csv, const char **out_fault);

#endif
