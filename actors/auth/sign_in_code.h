/* Sign-in with a code by email.
 *
 * A request for a code only records the address, as that for a reset link does. The code is drawn when its email is
 * sent, and the account's partition stores its digest, keyed with the cluster's secret.
 *
 * Invariant: a client learns whether a code is right only from a command that has counted the guess. So the limit on
 * guesses holds across nodes, restarts and concurrent requests. An unknown address takes the same steps. */
#ifndef BELFRY_ACTORS_AUTH_SIGN_IN_CODE_H
#define BELFRY_ACTORS_AUTH_SIGN_IN_CODE_H

#include "actors/auth/login.h"

/* Never reused. */
enum { TABLE_SIGN_IN_CODE = 210 };
enum sign_in_code_op { AUTH_REQUEST_CODE = 180, AUTH_CODE_LOGIN, AUTH_PUT_SIGN_IN_CODE, AUTH_TRY_SIGN_IN_CODE };

/* Its email is abandoned after this time: nobody waits for it any more, and each attempt draws a new code to guess. */
enum { SIGN_IN_CODE_WAIT_MS = 15 * 60 * 1000 };

struct code_login_in {
    struct fieldset set;
    struct bytes email, code, second_factor_code;
};
/* The input of both commands, whose key is the account. */
struct sign_in_code_command {
    struct fieldset set;
    struct bytes digest;
    struct bytes recipient;       /* to put: the address to which it is emailed */
    bool has_wrong_second_factor; /* to try: it counts as a guess even if the code is right */
};
struct code_login_state {
    struct login_state login; /* first, as login.h asks */
    struct sign_in_code_command attempt;
    enum err second_factor_refusal;
};
extern const struct field code_login_fields[], sign_in_code_command_fields[];
extern const struct step request_code_steps[], code_login_steps[];

bool sign_in_codes_are_offered(struct procedure *p);
/* Before the next step: the account has a new code, in place of any other. Returns its digits, in arena memory. */
struct bytes sign_in_code_issue(struct procedure *p, struct id account, struct bytes recipient) MUST_USE;

enum err sign_in_code_put(struct command_context *ctx, const void *in, struct reply *reply);
enum err sign_in_code_try(struct command_context *ctx, const void *in, struct reply *reply);
/* For the reducer that creates the session, and then erases the code. Errors: ERR_INVALID_CREDENTIALS. */
enum err sign_in_code_check(struct command_context *ctx, struct id account, struct bytes digest) MUST_USE;
enum err sign_in_code_erase(struct rows *rows, struct id account) MUST_USE;

#endif
