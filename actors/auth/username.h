/* Another username for an account. The earlier ones go on leading to it, and nobody else gets them: people who know
 * only such a name, and texts that have it, still find the account. TABLE_FORMER_NAME, key = account | key of the name.
 */
#ifndef BELFRY_ACTORS_AUTH_USERNAME_H
#define BELFRY_ACTORS_AUTH_USERNAME_H

#include "actors/auth/ask.h"
#include "actors/auth/claim.h"

/* Operation tags: in logs for ever. They go on from those of ask.h. */
enum username_op { AUTH_PUT_USERNAME = 144, AUTH_WANT_USERNAME, AUTH_SET_USERNAME, AUTH_PUT_USERNAME_OF };

struct former_name {
    struct fieldset set;
    struct bytes username;
};
/* By an administrator. */
struct username_of_in {
    struct fieldset set;
    struct bytes username, new_;
};
extern const struct field former_name_fields[], new_username_fields[], username_of_fields[];

/* Writes "user-" and 96 random bits in hex. Usernames are public, so it has no part of the user's address. */
enum { USERNAME_GENERATED_CHARS = 29 };
void username_generate(struct procedure *p, uint8_t out[USERNAME_GENERATED_CHARS]);

/* AUTH_RENAME decides the claim of a username. It replaces AUTH_WANT_USERNAME and AUTH_SET_USERNAME. */
struct username_rename {
    struct fieldset set;
    struct bytes username;
    int64_t epoch;
};
extern const struct field username_rename_fields[];
enum err username_rename_reduce(struct command_context *ctx, const void *in, struct reply *reply);

struct username_state {
    struct change_state shared; /* first: the steps of inner.h work on it */
    struct username_in ask;
    struct claim claim;
};
enum err username_want(struct command_context *ctx, const void *in, struct reply *reply);
enum err username_set(struct command_context *ctx, const void *in, struct reply *reply);
/* The same without a notice or an event. */
enum err username_replace(struct command_context *ctx, const struct username_in *in, struct reply *reply) MUST_USE;
extern const struct step put_username_steps[], username_of_steps[];

/* Whether somebody may be called so, by the name's key: the answer says why not. pointer: static text. */
enum err username_check(struct bytes key, const char *pointer, struct reply *reply) MUST_USE;
/* Looks for the key among the account's present and former usernames. Errors: ERR_NOT_FOUND. */
enum err username_find(struct rows *rows, const struct account *account, struct bytes key,
                       struct arena *arena) MUST_USE;
/* In a reducer: an account is gone, and its names were given back. */
enum err username_erase(struct command_context *ctx, struct id account) MUST_USE;

#endif
