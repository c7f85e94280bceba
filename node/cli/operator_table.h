/* Answers of the API as people read them: lists as tables that fit the terminal, single things line by line. Written
 * into a pipe, a table is as wide as it needs to be. */
#ifndef BELFRY_OPERATOR_TABLE_H
#define BELFRY_OPERATOR_TABLE_H

#include <jansson.h>

#include "node/base/bytes.h"

/* member: the name in an item, or a path through objects ("owner.username"). A table of them ends with a row of NULL.
 */
struct column {
    const char *title, *member;
    const char *mark; /* a boolean member, or NULL. If it is true, the cell shows its name in parentheses instead */
};

enum { LISTING_COLUMNS = 16 };
struct listing {
    const struct column *columns;
    unsigned widths[LISTING_COLUMNS];
    bool is_uncut; /* also on a terminal */
    bool begun;
};

/* Prints the items, with the titles before the first ones. The columns never get narrower. */
void listing_print(struct listing *listing, const json_t *items);
/* Appends text that users may have written, with blanks in place of terminal control characters. */
void listing_add_text(struct buf *out, const char *text);
void listing_add_bytes(struct buf *out, struct bytes text);
/* Prints "name  value" for each member. */
void listing_print_object(const json_t *object);

#endif
