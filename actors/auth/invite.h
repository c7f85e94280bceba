/* Invitations to sign up, for --signup invite. An administrator makes one, and gives its code to people. The code is
 * the invitation's id and a secret; the row has only a digest of it.
 *
 * An account that is made with an invitation lives in another partition. So each use is a name (TABLE_NAME), which a
 * sign-up reserves, confirms and frees like the username: whatever happens in between, the alarm `settle names` finds
 * out whether the account came to be, and otherwise gives the use back. */
#ifndef BELFRY_ACTORS_AUTH_INVITE_H
#define BELFRY_ACTORS_AUTH_INVITE_H

#include "actors/auth/ask.h"

/* Operation tags: in logs for ever. They go on from those of identity.h. */
enum invite_op { AUTH_MAKE_INVITE = 192, AUTH_LIST_INVITES, AUTH_END_INVITE, AUTH_PUT_INVITE, AUTH_DROP_INVITE };

/* TABLE_INVITE, key = id. It stays until its time is over, also when nobody can use it any more. */
struct invite {
    struct fieldset set;
    struct id id, by; /* by: none for the operator */
    struct bytes note;
    int64_t created_at, expires_at;
    int64_t max_uses, uses;
    struct bytes digest;
    struct bytes code, url; /* in the answer to who makes it, not stored */
};
extern const struct field invite_fields[];

struct invite_in {
    struct fieldset set;
    struct bytes note, digest;
    int64_t expires_at, max_uses;
};
struct list_invites_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field new_invite_fields[], invite_put_fields[], list_invites_fields[];

struct invite_code {
    struct id id;
    uint8_t secret[16];
};
struct invite_state {
    struct invite_code code;
    struct digest digest;
    struct invite_in in;
};
extern const struct step make_invite_steps[], end_invite_steps[];
enum err invite_list_query(struct query_context *ctx, const void *in, struct reply *reply);
enum err invite_put(struct command_context *ctx, const void *in, struct reply *reply);
enum err invite_drop(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- for a community's invitation that also admits to the server ---- */

/* Draws a code whose row will be in this partition. */
struct invite_code invite_code_new(struct procedure *p, unsigned partition);
struct digest invite_code_digest(const struct invite_code *code);
/* Stores the caller's invitation; `in` has a valid `expires_at` and `max_uses`. */
enum err invite_add(struct command_context *ctx, struct id id, const struct invite_in *in, struct invite *out) MUST_USE;
/* Succeeds also if there is none. */
enum err invite_erase(struct rows *rows, struct id id) MUST_USE;

/* ---- for a sign-up ---- */

/* Reads the code, and asks for the rows that invite_check needs. Errors: ERR_INVALID_INVITATION. */
enum err invite_read(struct procedure *p, struct bytes text, struct invite_code *out) MUST_USE;
/* In the next step: whether the invitation is good; asks for its creator's account. Errors: ERR_INVALID_INVITATION. */
enum err invite_check(struct procedure *p, const struct invite_code *code, struct id *out_creator) MUST_USE;
/* In the step after that: whether the creator may still invite. Errors: ERR_INVALID_INVITATION. */
enum err invite_authorize(struct procedure *p, struct id creator) MUST_USE;
/* The name that stands for the use of the invitation by this account. Arena memory. */
struct bytes invite_use(struct id invite, struct id account, struct arena *arena);

/* ---- for names.c: the command's key is such a name ---- */

bool invite_is_use(struct bytes key);
unsigned invite_partition(struct bytes use);
/* Errors: ERR_INVALID_INVITATION, nobody can use it any more. */
enum err invite_take(struct command_context *ctx) MUST_USE;
enum err invite_give_back(struct command_context *ctx) MUST_USE;

#endif
