/* The bounds of Web Push. Each line says what happens when the bound is reached. */
#ifndef BELFRY_ACTORS_PUSH_LIMITS_H
#define BELFRY_ACTORS_PUSH_LIMITS_H

#define LIMIT_PUSH_ENDPOINT_BYTES 2048
#define LIMIT_PUSH_AGE_MS (24LL * 3600 * 1000) /* an older notification is dropped, here and at the push service */
#define LIMIT_PUSH_RETRY_MS 1000LL             /* the first pause after a failure; further ones double, */
#define LIMIT_PUSH_PAUSE_MS (10LL * 60 * 1000) /* up to this, unless Retry-After asks for more */
#define LIMIT_PUSH_FAN_OUT 100                 /* accounts in one step of a broadcast; the next step goes on */
#define LIMIT_PUSH_CHANNEL_STEP_MS 250 /* between two steps of a channel, each of LIMIT_PUSH_FAN_OUT notifications */
#define LIMIT_PUSH_ACTIVE_MS 10000     /* a user who is online has so long to read a message; then it is pushed */
#define LIMIT_PUSH_TEXT_CHARS 200      /* of a notification's title and of its body; the rest is cut off */
#define LIMIT_PUSH_BRIEF_CHARS 40      /* of its title after a 413; it then has no body */

#endif
