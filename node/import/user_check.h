/* Checks the users of a file as the node would, which refuses a whole request for one value that is too long. */
#ifndef BELFRY_IMPORT_USER_CHECK_H
#define BELFRY_IMPORT_USER_CHECK_H

#include <jansson.h>

#include "node/base/arena.h"
#include "node/base/map.h"

struct user_checker {
    bool is_csv; /* a cell cannot tell the text NULL from no value */
    bool omits_invalid;
    struct map seen;
    struct arena seen_memory;
};
void user_checker_init(struct user_checker *checker, bool omits_invalid);
void user_checker_close(struct user_checker *checker);

/* `user` is an ImportedUser of the API, from which unfit values are removed if that is allowed. Appends a sentence to
 * `faults` for each of those, and for a refusal. Returns false if the user is refused. */
bool user_check(struct user_checker *checker, json_t *user, size_t line, struct buf *faults) MUST_USE;
/* Returns a new ImportedUser that only disables this user's account, or NULL if their line does not disable it. */
json_t *user_check_ban(const json_t *user);

#endif
