/* Reads the plain text of pg_dump and pg_dumpall. */
#ifndef BELFRY_OPERATOR_IMPORT_PG_DUMP_H
#define BELFRY_OPERATOR_IMPORT_PG_DUMP_H

#include "node/import/operator_import_table.h"

/* Adds the rows of each COPY to `tables`, converted from the encoding that the dump names unless `is_utf8` overrules
 * it. Returns false if the text is no whole dump with such rows, and `why` says so. */
bool pg_dump_read(struct bytes text, bool is_utf8, json_t *tables, char why[DUMP_WHY_BYTES]) MUST_USE;

#endif
