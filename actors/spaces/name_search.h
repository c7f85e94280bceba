/* Searches an index of names by prefix, where a letter without an accent also finds those with one: "gael" finds Gaël.
 *
 * The keys keep their accents, so the matches are not one range. The search is a skip scan: at a name that does not
 * match, it seeks to the next key that could. Only Latin letters count, so that names in other scripts cost one seek
 * together. ASCII sorts first, so a name that begins with exactly the prefix is found before any other.
 * utf8proc's version decides what an accent is, so this is for queries, not for reducers. */
#ifndef BELFRY_SPACES_NAME_SEARCH_H
#define BELFRY_SPACES_NAME_SEARCH_H

#include "node/base/walk.h"

enum { NAME_SEARCH_SKIPS_MAX = 1000 }; /* names with accents beyond so many seeks are not found */

struct name_search {
    struct walk walk;
    struct bytes wanted; /* folded */
    unsigned skips;
};

/* Both are folded (text_fold). */
bool name_has_prefix(struct bytes name, struct bytes wanted) MUST_USE;
/* The table's keys are id | type | folded name | 0 | …, and `start` is from member_name_prefix. The search borrows it.
 * after: a key that the search has returned before, to go on behind it; or empty. */
struct name_search name_search_of(struct rows *rows, uint8_t table, struct bytes start, struct bytes after);
/* Whether a search with this `start` returns this key. */
bool name_search_covers(struct bytes start, struct bytes key) MUST_USE;
/* Finds the next row, whose key is then walk_key(&search->walk). Errors: those of walk_next. */
enum err name_search_next(struct name_search *search, struct bytes *out_value) MUST_USE;

#endif
