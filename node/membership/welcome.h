/* Decides to which nodes this one speaks, and fills in what it says of itself when it meets one. */
#ifndef BELFRY_WELCOME_H
#define BELFRY_WELCOME_H

#include "node/peers/peers.h"

extern const struct peers_policy welcome_policy;

/* Refuses a node that is older than the window (actors/window.h). The hello of commit 173472af is the only one without
 * a command version. Errors: ERR_FORBIDDEN, explained in `why` (LINK_REASON_BYTES). */
enum err welcome_check_release(const struct link_hello *peer, char *why) MUST_USE;

/* The reason with which such a gateway refuses an empty node. Other releases compare this text (callers.c). */
#define WELCOME_LEADERLESS_GATEWAY "it is a gateway whose cluster has no leader"

#endif
