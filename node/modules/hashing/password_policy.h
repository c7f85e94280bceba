/* --password-policy. */
#ifndef BELFRY_MODULES_HASHING_PASSWORD_POLICY_H
#define BELFRY_MODULES_HASHING_PASSWORD_POLICY_H

#include "actors/services/password_job.h"
#include "node/core/module.h"

enum { PASSWORD_JUDGED_BYTES = 32 }; /* the estimate's cost grows much faster than the length */
enum { PASSWORD_HINTS = 6 };

/* Words that somebody who guesses this user's password would try first. */
struct password_hints {
    char words[PASSWORD_HINTS][PASSWORD_JUDGED_BYTES + 1];
};

bool password_policy_is_strict(const struct node *node);
struct password_hints password_hints_of(const struct password_choice *choice);
/* It can take as long as a hash, so it runs on the compute pool. */
bool password_is_weak(struct bytes password, const struct password_hints *hints);
/* The error's detail for a weak password. */
const char *password_advice(struct bytes password);

#endif
