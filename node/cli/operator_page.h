/* Parses a response that lists items, and keeps the JSON bodies of queue messages as text. libjansson would round their
 * numbers, and refuse some bodies. */
#ifndef BELFRY_OPERATOR_PAGE_H
#define BELFRY_OPERATOR_PAGE_H

#include <jansson.h>

#include "node/base/bytes.h"

/* Returns NULL if the text is not JSON. Strings may contain NUL. */
json_t *operator_page_parse(struct bytes text);
/* Returns the text of an item's `body` that is not a string, in one line and safe for a terminal. Returns NULL for any
 * other value. */
const char *operator_page_verbatim(const json_t *value);
/* Prints an item as JSON, without a line end. */
void operator_page_print_item(json_t *item);

#endif
