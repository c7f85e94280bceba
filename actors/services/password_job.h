/* What a procedure has done with a password: it is hashed, or compared. */
#ifndef BELFRY_ACTORS_PASSWORD_JOB_H
#define BELFRY_ACTORS_PASSWORD_JOB_H

#include "actors/procedure.h"
#include "node/base/limits.h"

/* A password that a user has just chosen, which --password-policy may refuse. */
struct password_choice {
    const char *pointer; /* of the request's field; NULL: the password is not new */
    struct bytes username, email, first_name, last_name;
};

/* Runs on the compute pool (Argon2id, PHC string). */
struct password_job {
    struct bytes password;
    char phc[LIMIT_PHC_BYTES]; /* hash: out; verify: in */
    bool matches;              /* verify: out */
    bool rehash;               /* verify: out; the parameters have risen since */
    /* verify: in: why nobody may come in with this password, or OK. Out: it was right, and this is why `matches` is
     * false; else OK. ERR_INVALID_CODE counts like a wrong password. */
    enum err barred;
    /* Input of a comparison: how wrong passwords are counted (node/modules/hashing/guesses.h). After too many, the
     * procedure fails with ERR_RATE_LIMITED. */
    struct bytes whose; /* the id of the account, or a name that has no account */
    struct bytes from;  /* says who sent the password; if it is empty, the client's address does */
    bool known;         /* the account is signed in there, so guesses from elsewhere do not count */
    struct password_choice choice;
};

enum { SERVICE_HASH = SERVICE_ID('h', 'a', 's', 'h'), SERVICE_VERIFY = SERVICE_ID('v', 'r', 'f', 'y') };

/* Before the next step: the password is hashed, or verified. The job must live as long as the procedure. */
static inline void procedure_password(struct procedure *p, struct password_job *job, bool verify)
{
    procedure_ask(p, verify ? SERVICE_VERIFY : SERVICE_HASH, job);
}

/* Hashes a password that a user has chosen. Errors, before the next step: ERR_INVALID_FIELDS, it is too weak. */
static inline void procedure_new_password(struct procedure *p, struct password_job *job, struct password_choice choice)
{
    job->choice = choice;
    procedure_password(p, job, false);
}

#endif
