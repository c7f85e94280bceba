/* The text filter of a list of reminders. Each term of the query must occur in the title or the content, in any order
 * and also inside a word, ignoring case and accents. A term is a word, or a phrase in quotation marks. */
#ifndef BELFRY_ACTORS_REMINDERS_SEARCH_H
#define BELFRY_ACTORS_REMINDERS_SEARCH_H

#include "actors/reminders/limits.h"
#include "actors/reminders/record.h"

struct reminder_search {
    struct reminder_term {
        struct bytes literal; /* by text_fold */
        struct bytes plain;   /* by words_fold; empty if the term has punctuation that matters, as in "c++" */
    } terms[LIMIT_QUERY_TERMS];
    size_t len;
    struct buf literal, plain; /* the text of one reminder, in the same two forms */
};

/* `search` is zeroed, and then matches everything. The terms live in the arena. Errors: ERR_BAD_REQUEST. */
enum err reminder_search_parse(struct reminder_search *search, struct bytes query, struct arena *arena) MUST_USE;
bool reminder_search_matches(struct reminder_search *search, const struct reminder *r) MUST_USE;
void reminder_search_close(struct reminder_search *search);

#endif
