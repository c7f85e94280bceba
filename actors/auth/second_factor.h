/* The second factor of an account: codes of an authenticator app, each good once, and recovery codes for whoever has
 * lost it. auth.md, "Second factor", says where it counts. */
#ifndef BELFRY_ACTORS_AUTH_SECOND_FACTOR_H
#define BELFRY_ACTORS_AUTH_SECOND_FACTOR_H

#include "actors/auth/auth.h"

/* Operation tags, beside those of enum auth_op: in logs for ever. */
enum second_factor_op {
    AUTH_BEGIN_FACTOR = 96, /* public */
    AUTH_CONFIRM_FACTOR,
    AUTH_GET_FACTOR,
    AUTH_NEW_CODES,
    AUTH_DISABLE_FACTOR,
    AUTH_REMOVE_FACTOR,
    AUTH_PUT_FACTOR = 112, /* commands */
    AUTH_START_FACTOR,
    AUTH_PUT_CODES,
    AUTH_DROP_FACTOR,
    AUTH_TAKE_FACTOR,
    AUTH_RESEAL_FACTOR = 119 /* sent only before ROTATION_SINCE; 120 was a background job */
};

/* The row: TABLE_SECOND_FACTOR, key = account. It counts from confirmed_at on; account.second_factor says the same. */
struct second_factor {
    struct fieldset set;
    int64_t confirmed_at;   /* a date: the owner has shown the first code */
    int64_t recovery_codes; /* how many are left */
    struct bytes secret;    /* sealed; the text that the app has */
    struct bytes used;      /* the steps of the last codes that were used, newest first */
    struct bytes recovery;  /* digests of the recovery codes that are left */
};
extern const struct field second_factor_fields[]; /* as stored and as the owner sees it */

/* A code that was right. The command that it allows takes it from the row, so no code is good twice. */
struct code_use {
    struct fieldset set;
    int64_t step;          /* of a code of the app */
    struct bytes recovery; /* digest of a recovery code */
};
extern const struct field code_use_fields[];

/* In a step right after the account's partition was read: is `code` enough beside the account's password? The answer is
 * for password_job.barred; if it is OK, *out_use is for the command. */
enum err second_factor_judge(struct procedure *p, const struct account *account, struct bytes code,
                             struct code_use *out_use, enum err *out_barred) MUST_USE;
/* Counts a code that comes without a password, so that the limit on wrong passwords does not see it. Errors:
 * ERR_RATE_LIMITED. */
enum err second_factor_limit(struct procedure *p, struct id account) MUST_USE;
/* In the reducer of that command, before it writes anything. Does nothing if the account has no second factor. Errors:
 * ERR_SECOND_FACTOR_REQUIRED, ERR_INVALID_CODE (somebody was faster with the same code). */
enum err second_factor_use(struct command_context *ctx, const struct account *account,
                           const struct code_use *use) MUST_USE;
/* The invariant: where there are second factors, there is the row by which releases before 0.4.0 reseal them. */
enum err second_factors_check(struct rows *rows) MUST_USE;
enum err second_factors_repair(struct rows *rows) MUST_USE;
/* Stores a confirmed factor without recovery codes. The caller sets account.second_factor. */
enum err second_factor_import(struct command_context *ctx, struct id account, struct bytes sealed) MUST_USE;
/* Whether the account's factor is still as that has stored it. */
enum err second_factor_is_imported(struct rows *rows, struct id account, struct arena *arena, bool *out) MUST_USE;
/* The account is being deleted, or an import removes its factor. */
enum err second_factor_erase(struct rows *rows, struct id account) MUST_USE;

/* Secrets that people type: letters and digits that look different, in groups of four. `plain` drops what stands
 * between the groups, and capitals. */
struct bytes typed_secret_draw(struct procedure *p, unsigned groups);
struct bytes typed_secret_plain(struct bytes text, struct arena *arena);

struct factor_in {
    struct fieldset set;
    struct bytes password, code;
};
struct factor_out {
    struct fieldset set;
    struct bytes secret, uri;
};
struct codes_out {
    struct fieldset set;
    struct bytes recovery_codes;
};
/* Input of the commands. */
struct factor_change {
    struct fieldset set;
    struct bytes password; /* the PHC string that was verified: must still be the account's */
    struct bytes secret;   /* sealed: the new one; to confirm it: the one whose code was right */
    struct bytes recovery; /* digests */
    struct code_use code;
};
struct factor_reseal {
    struct fieldset set;
    struct bytes old, fresh;
};
extern const struct field factor_reseal_fields[];
extern const struct field begin_factor_fields[], confirm_factor_fields[], change_factor_fields[], factor_out_fields[],
    codes_out_fields[], factor_change_fields[];
enum err factor_put(struct command_context *ctx, const void *in, struct reply *reply);
enum err factor_start(struct command_context *ctx, const void *in, struct reply *reply);
enum err factor_put_codes(struct command_context *ctx, const void *in, struct reply *reply);
enum err factor_drop(struct command_context *ctx, const void *in, struct reply *reply);
enum err factor_take(struct command_context *ctx, const void *in, struct reply *reply);
enum err factor_reseal(struct command_context *ctx, const void *in, struct reply *reply);
enum err factor_query(struct query_context *ctx, const void *in, struct reply *reply);

#endif
