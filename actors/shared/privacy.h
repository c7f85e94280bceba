/* The privacy setting: who may start a conversation with an account, invite it, or assign it a reminder. The kind
 * `people` decides, through a hook, because it is built on kinds that need the decision. */
#ifndef BELFRY_ACTORS_SHARED_PRIVACY_H
#define BELFRY_ACTORS_SHARED_PRIVACY_H

#include "actors/procedure.h"

/* Call it in a step that has read the account's partition. It reads all others before the next step, if the setting
 * makes the caller's communities matter. */
enum err privacy_prepare(struct procedure *p, struct id account) MUST_USE;
/* Call it after privacy_prepare, or after all partitions were read. Errors: ERR_FORBIDDEN, the sender is refused. */
enum err privacy_check(struct procedure *p, struct id account, struct id sender) MUST_USE;

/* The hook behind both (struct kind). */
struct privacy_policy {
    enum err (*prepare)(struct procedure *p, struct id account);
    enum err (*check)(struct procedure *p, struct id account, struct id sender);
};

#endif
