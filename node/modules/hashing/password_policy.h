/* --password-policy: refuses a new password that is easy to guess.
 *
 * The estimate can take as long as a hash, so no worker may make it. And PEER_HASH cannot ask for it. So it is a job of
 * its own at the entry node, which waits behind no hash. Only a password that has passed is hashed, on any node. */
#ifndef BELFRY_MODULES_HASHING_PASSWORD_POLICY_H
#define BELFRY_MODULES_HASHING_PASSWORD_POLICY_H

#include "actors/services/password_job.h"
#include "node/exec/call.h"

/* Whether the policy judges this password, at the API that the call came through. */
bool password_policy_applies(const struct call *call, const struct password_job *job);

/* Must resume the call, or attach a job that will. */
typedef void password_accepted(struct call *call, struct password_job *job);
/* Makes the call wait, for LIMIT_COMPUTE_MS at most. Unless `accepted` is called, the call's next step gets
 * ERR_INVALID_FIELDS or ERR_OVERLOADED. */
void password_policy_judge(struct call *call, struct password_job *job, password_accepted *accepted);

#endif
