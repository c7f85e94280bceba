/* Whether a reader sees what an author has published: posts, public reminders, and the author's entry in public lists.
 *
 * Three things hide an author: the reader blocks them, they block the reader, or their account is disabled. The last
 * two are in the author's partition and do not bind administrators, who must be able to moderate.
 *
 * Invariant: a list of many authors asks reader_sees. What is read by its id asks only author_withholds, because a
 * reader may look at a user whom they block. For a wall, channel_access does that (channel_access.is_withheld). */
#ifndef BELFRY_ACTORS_AUTH_VISIBILITY_H
#define BELFRY_ACTORS_AUTH_VISIBILITY_H

#include "actors/auth/auth.h"
#include "actors/shared/blocks.h"

/* `rows` are those of the author's partition. */
enum err author_withholds(struct rows *rows, const struct account *author, const struct caller *reader,
                          bool *out) MUST_USE;

/* A list's own condition for its authors. An account that is missing, or not fetched yet, has only its id. */
typedef bool author_condition(const struct account *author);

/* The reader of one list. */
struct author_filter {
    struct query_context *ctx; /* its caller is the reader */
    struct blocks blocks;
    author_condition *condition; /* may be NULL */
    struct id seen[16];          /* authors who have passed, by their last byte */
};
enum err author_filter_open(struct query_context *ctx, author_condition *condition, struct author_filter *out) MUST_USE;
/* `rows` are those of the author's partition. A remote row that is not fetched yet hides nobody, so the list goes on,
 * and the misses of all its authors share one round trip. */
enum err reader_sees(struct author_filter *filter, struct rows *rows, struct id author, bool *out) MUST_USE;

#endif
