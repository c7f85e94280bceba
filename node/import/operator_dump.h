/* The dump of another product's database, as tables of rows. Two forms are read:
 *
 *   pg_dump's plain text: the rows of each COPY (operator_import_pg_dump.h). All values are texts or null.
 *   JSON: objects, or arrays of them, one behind the other. Those of Django's dumpdata name their table, and their
 *   key becomes the column `id`. Those of mongoexport and sqlite3 -json do not. */
#ifndef BELFRY_OPERATOR_DUMP_H
#define BELFRY_OPERATOR_DUMP_H

#include "node/import/operator_import_table.h"

/* Returns an object with the tables (operator_import_table.h) of a text from import_text_convert. is_converted: it has
 * become UTF-8, whatever it declares. NULL: the text is no whole dump, and `why` says so. */
json_t *dump_read(struct bytes text, bool is_converted, char why[DUMP_WHY_BYTES]);

#endif
