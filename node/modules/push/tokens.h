/* Keeps VAPID tokens for reuse: Apple asks senders not to make a new one more than once an hour. */
#ifndef BELFRY_PUSH_TOKENS_H
#define BELFRY_PUSH_TOKENS_H

#include "node/crypto/web_push.h"

enum { PUSH_TOKENS = 64 /* the least recently used one is replaced */ };

/* Starts as zeros. For one thread. */
struct push_tokens {
    struct push_token {
        struct buf name; /* public key, audience and subject */
        struct buf authorization;
        int64_t expires_s;
        uint64_t used;
    } tokens[PUSH_TOKENS];
    uint64_t uses;
};

/* The value of an Authorization header, valid until the next call. Empty: the key is invalid. */
struct bytes push_tokens_get(struct push_tokens *tokens, const struct web_push_key *key, struct bytes audience,
                             struct bytes subject, int64_t now_s);
void push_tokens_close(struct push_tokens *tokens);

#endif
