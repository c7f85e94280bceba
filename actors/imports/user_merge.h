/* What a repeated import does to an account that an earlier one has created.
 *
 * Both the old application and belfry may have changed the user since. So this is a three-way merge of each field,
 * whose base is the value that was imported last. The account keeps digests of those values.
 *
 * Invariant: a value that was changed in belfry is never overwritten. For example, after a password reset here, the
 * same file leaves the account unchanged, and a file with another hash reports a conflict. The one exception is a line
 * that only disables: its user may be deleted, so it also disables an account that was enabled here. */
#ifndef BELFRY_ACTORS_IMPORTS_USER_MERGE_H
#define BELFRY_ACTORS_IMPORTS_USER_MERGE_H

#include "actors/auth/auth.h"
#include "actors/imports/user_access.h"

struct user_merge {
    enum user_outcome outcome;
    const char *detail;     /* of a conflict or a refusal */
    uint64_t tag;           /* of the account's row before the merge */
    bool has_changes;       /* the following must be stored */
    struct account account; /* with the merged texts and the new base */
    bool replaces_password, toggles_disabled, verifies_email;
    bool supplies_username, supplies_email; /* which an earlier import has omitted */
    struct access_merge access;
};

/* Both take a normalized user, and write nothing. The result points into itself, the arena and `write`. */
enum err user_merge_new(const struct user_write *write, struct arena *arena, struct user_merge *out) MUST_USE;
enum err user_merge(struct rows *rows, const struct user_write *write, unsigned known, struct arena *arena,
                    struct user_merge *out) MUST_USE;

static inline bool user_merge_is_enabled(const struct user_merge *merge)
{
    return merge->account.disabled == merge->toggles_disabled;
}

#endif
