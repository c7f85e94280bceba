/* Checks what a client sends for the issuer. The page to which the issuer sends the browser back gets the authorization
 * code, so it must be on an origin that the operator has named. */
#include "actors/auth/identity.h"

#include "node/base/text.h"

/* Returns scheme and authority, or nothing. User information stays in it, so that it equals no origin. */
static struct bytes origin_of(struct bytes uri)
{
    struct bytes before_query = bytes_cut(&uri, '?'), rest = before_query;
    struct bytes scheme = bytes_cut(&rest, ':');
    if (!bytes_start_with(rest, BYTES_LIT("//"))) {
        return BYTES_NONE;
    }
    rest = bytes_of(rest.ptr + 2, rest.len - 2);
    return bytes_of(before_query.ptr, scheme.len + strlen("://") + bytes_cut(&rest, '/').len);
}

enum err identity_set_redirect(struct procedure *p, struct identity_ask *ask, struct bytes uri)
{
    if (uri.len == 0) {
        return OK;
    }
    if (memchr(uri.ptr, '#', uri.len) != NULL || memchr(uri.ptr, ' ', uri.len) != NULL || text_has_controls(uri)) {
        return reply_invalid(p->reply, "/redirect_uri", "not_a_url", "Use a URL without a fragment (#) or spaces");
    }
    struct bytes origin = origin_of(uri);
    if (origin.len == 0 || !procedure_trusts_origin(p, origin)) {
        return reply_invalid(p->reply, "/redirect_uri", "not_allowed",
                             "Use a URL without user information, whose origin is spelled as in --public-url or "
                             "--cors-origins; * does not count");
    }
    ask->redirect_uri = uri;
    return OK;
}

/* These go to the provider as C strings, so a zero byte would cut them short. An empty nonce turns its check off. */
static enum err check_text(struct procedure *p, const char *pointer, struct bytes text)
{
    if (text_has_controls(text)) {
        return reply_invalid(p->reply, pointer, "control_characters", "Control characters are not allowed");
    }
    return OK;
}

enum err identity_set_code(struct procedure *p, struct identity_ask *ask, const struct oidc_login_in *in)
{
    TRY(check_text(p, "/code", in->code));
    TRY(check_text(p, "/nonce", in->nonce));
    TRY(check_text(p, "/verifier", in->verifier));
    *ask = (struct identity_ask){
        .question = IDENTITY_CODE, .code = in->code, .nonce = in->nonce, .verifier = in->verifier};
    return identity_set_redirect(p, ask, in->redirect_uri);
}
