/* Prints JSON that may hold users' text. JSON allows DEL and the C1 controls (U+0080 to U+009F) unescaped, but a
 * terminal obeys them, so they are written as \u009b. The value stays the same for every JSON reader. */
#ifndef BELFRY_OPERATOR_JSON_H
#define BELFRY_OPERATOR_JSON_H

#include <jansson.h>

#include "node/base/bytes.h"

void operator_add_json_text(struct buf *out, struct bytes json);
void operator_write_json_text(FILE *file, struct bytes json);
/* Both write to stdout, without a line end. */
void operator_print_json(const json_t *value);
void operator_print_json_text(struct bytes json);
/* Prints a response's body and ends its line. What is not JSON, such as a file, reaches a pipe unchanged, and a
 * terminal without control characters. */
void operator_print_body(struct bytes body);

#endif
