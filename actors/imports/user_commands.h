/* The commands of an import of users. They are the steps of a sign-up (actors/auth/auth.md), each for a whole batch.
 * So the alarm `settle names` also finishes or undoes what an interrupted import has left. */
#ifndef BELFRY_ACTORS_IMPORTS_USER_COMMANDS_H
#define BELFRY_ACTORS_IMPORTS_USER_COMMANDS_H

#include "actors/imports/user.h"

struct user_name {
    struct fieldset set;
    struct bytes key;
    struct id account;
    bool is_held, verified; /* when it is closed: the account was created, and with this verified address */
    int64_t epoch;          /* present if the account exists: the name is claimed, and the account sends the verdict */
};
enum { USER_NAMES_MAX = 3 * LIMIT_IMPORT_STEP_USERS }; /* of one command */
/* The input of each command: objects of struct user_name or struct user_write. */
struct user_batch {
    struct fieldset set;
    struct bytes items;
};
extern const struct field user_name_fields[], user_names_fields[], user_writes_fields[];

/* These two do all or nothing. Errors: ERR_CONFLICT, a row has changed since the request has read it. */
enum err user_names_reserve(struct command_context *ctx, const void *in, struct reply *reply);
enum err user_writes_store(struct command_context *ctx, const void *in, struct reply *reply);
/* Confirms or frees the reservations that are still open. */
enum err user_names_close(struct command_context *ctx, const void *in, struct reply *reply);

#endif
