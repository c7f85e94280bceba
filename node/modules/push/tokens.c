/* The cache of VAPID tokens. */
#include "node/modules/push/tokens.h"

#include <stdlib.h>

/* A token is used while 8 to 16 of the 24 hours that RFC 8292 allows remain, so the clocks may differ either way. */
enum { TOKEN_S = 12 * 3600, REUSE_S = 4 * 3600 };

static struct push_token *find_slot(struct push_tokens *tokens, struct bytes name)
{
    struct push_token *oldest = &tokens->tokens[0];
    for (struct push_token *token = tokens->tokens; token < tokens->tokens + PUSH_TOKENS; token++) {
        if (bytes_eq(buf_bytes(&token->name), name)) {
            return token;
        }
        if (token->used < oldest->used) {
            oldest = token;
        }
    }
    oldest->name.len = oldest->authorization.len = 0;
    buf_add_bytes(&oldest->name, name);
    return oldest;
}

struct bytes push_tokens_get(struct push_tokens *tokens, const struct web_push_key *key, struct bytes audience,
                             struct bytes subject, int64_t now_s)
{
    struct vapid_claims claims = {audience, subject, now_s + TOKEN_S};
    struct buf name = {0};
    buf_add(&name, key->public_key, sizeof key->public_key);
    buf_add_bytes(&name, audience);
    buf_add_char(&name, ' ');
    buf_add_bytes(&name, subject);
    struct push_token *token = find_slot(tokens, buf_bytes(&name));
    buf_free(&name);
    token->used = ++tokens->uses;
    if (token->authorization.len == 0 || llabs(claims.expires_s - token->expires_s) > REUSE_S) {
        token->authorization.len = 0;
        token->expires_s = claims.expires_s;
        if (!vapid_authorization_add(&token->authorization, key, &claims)) {
            return BYTES_NONE;
        }
    }
    return buf_bytes(&token->authorization);
}

void push_tokens_close(struct push_tokens *tokens)
{
    for (size_t i = 0; i < PUSH_TOKENS; i++) {
        buf_free(&tokens->tokens[i].name);
        buf_free(&tokens->tokens[i].authorization);
    }
}
