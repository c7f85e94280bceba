/* A session that a browser keeps in cookies (auth.md, "Cookies"). */
#include "actors/auth/inner.h"
#include "actors/auth/login.h"

#include "actors/auth/limits.h"
#include "actors/services/sign_in_policy.h"

#define COOKIE_PATH "/v1/auth/cookie"

const struct field cookie_in_fields[] = {FIELD_STRING(1, refresh_in, refresh_token, 1, 200, FIELD_SECRET), FIELDS_END};

struct cookie_out {
    struct fieldset set;
    int64_t expires_in;
    struct account user;
};
const struct field cookie_out_fields[] = {FIELD_INT(1, cookie_out, expires_in, 0, 86400, FIELD_REQUIRED),
                                          FIELD_OBJECT(2, cookie_out, user, account_fields, FIELD_REQUIRED),
                                          FIELDS_NAMED("BrowserSession")};

/* Scripts cannot read the cookie, and browsers send it to no other site. life_s 0: the browser drops it. */
static void set_cookie(struct procedure *p, const char *name, struct bytes value, const char *path, int64_t life_s)
{
    buf_printf(&p->reply->headers, "Set-Cookie: %s=", name);
    buf_add_bytes(&p->reply->headers, value);
    buf_printf(&p->reply->headers, "; Path=%s; Max-Age=%lld; HttpOnly; SameSite=Strict%s\r\n", path, (long long)life_s,
               p->page->secure ? "; Secure" : "");
}

void session_drop_cookies(struct procedure *p)
{
    if (p->page != NULL) {
        set_cookie(p, COOKIE_ACCESS, BYTES_NONE, "/", 0);
        set_cookie(p, COOKIE_REFRESH, BYTES_NONE, COOKIE_PATH, 0);
    }
}

enum err session_answer_in_cookies(struct procedure *p)
{
    struct session_out session = {0};
    struct cookie_out out = {0};
    struct buf body = p->reply->body;
    p->reply->body = (struct buf){0};
    enum err err = field_unpack(session_out_fields, buf_bytes(&body), &session);
    if (err == OK) {
        set_cookie(p, COOKIE_ACCESS, session.access_token, "/", session.expires_in);
        int64_t idle_ms = procedure_sign_in_policy(p).idle_ms;
        set_cookie(p, COOKIE_REFRESH, session.refresh_token, COOKIE_PATH,
                   (idle_ms > 0 ? idle_ms : LIMIT_SESSION_MS) / 1000);
        FIELD_SET(cookie_out_fields, &out, struct cookie_out, expires_in, session.expires_in);
        FIELD_SET(cookie_out_fields, &out, struct cookie_out, user, session.user);
        reply_struct(p->reply, cookie_out_fields, &out);
    }
    buf_free(&body);
    return err;
}

/* The token comes from a page that has just signed in, or from the cookie. */
static enum err cookie_begin(struct procedure *p)
{
    const struct refresh_in *in = p->in;
    struct login_state *st = p->state;
    if (p->page == NULL) {
        return ERR_CROSS_SITE;
    }
    st->refresh_token = in->refresh_token.len > 0 ? in->refresh_token : p->page->refresh_token;
    st->in_cookies = true;
    procedure_chain(p, refresh_session_steps);
    return OK;
}

const struct step cookie_steps[] = {{"begin", cookie_begin, false}, {0}};
