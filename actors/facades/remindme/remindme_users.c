/* Users of remindme are accounts as /v1 makes them: unique username and email. The cookie holds the token. */
#include <stdio.h>

#include "actors/auth/limits.h"
#include "actors/auth/session_lifetime.h"
#include "actors/facades/facade_id.h"
#include "actors/facades/imported_login.h"
#include "actors/facades/remindme/remindme.h"
#include "actors/facades/sign_out.h"
#include "actors/services/tokens.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/base/text.h"

enum { TOKEN_S = 2 * 24 * 3600 };
_Static_assert(TOKEN_S <= LIMIT_FACADE_TOKEN_S, "revocations are kept as long as tokens live");

/* ---- the token ---- */

/* Both services of the product's second version read it: one looks at the username, the other at the email. */
static enum err answer_token(struct procedure *p, const struct account *account, int64_t stamp_ms)
{
    struct buf more = {0}, token = {0};
    json_out_text(&more, "username", account->username);
    if (account->email.len > 0) {
        json_out_text(&more, "email", account->email);
    }
    struct facade_claims claims = {"remindme",       account->id,
                                   stamp_ms,         session_facade_token_s(p, TOKEN_S),
                                   buf_bytes(&more), facade_new_session(p, account->id)};
    enum err err = procedure_sign_facade(p, &claims, &token);
    if (err == OK) {
        struct buf *out = facade_json(p->reply, 200);
        json_out_open(out, NULL, '{');
        json_out_text(out, "jwt", buf_bytes(&token));
        buf_add_char(out, '}');
        buf_add_lit(&p->reply->headers, "Set-Cookie: jwt=");
        buf_add_bytes(&p->reply->headers, buf_bytes(&token));
        buf_add_lit(&p->reply->headers, "; HttpOnly; Path=/; SameSite=Lax\r\n");
    }
    buf_free(&more);
    buf_free(&token);
    return err;
}

/* ---- register ---- */

static const char required[] = "This field is required.", blank[] = "This field may not be blank.";

/* False: the field is refused, in the answer. */
static bool take(struct procedure *p, const char *name, size_t chars, struct bytes *out)
{
    const struct facade_in *in = p->in;
    *out = form_text(&in->form, name);
    if (out->len == 0) {
        remindme_say_field(p->reply, name, form_find(&in->form, name) == NULL ? required : blank);
        return false;
    }
    if (text_chars(*out) > chars) {
        char text[96];
        (void)snprintf(text, sizeof text, "Ensure this field has no more than %zu characters.", chars);
        remindme_say_field(p->reply, name, text);
        return false;
    }
    return true;
}

static void take_optional(const struct form *form, const char *name, struct signup_in *in, struct bytes *out,
                          uint64_t bit)
{
    struct bytes text = form_text(form, name);
    if (text.len > 0 && text_chars(text) <= LIMIT_NAME_CHARS && !text_has_controls(text)) {
        *out = text;
        in->set.has |= bit;
    }
}

static enum err register_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct remindme_login *st = p->state;
    struct signup_in *signup = &st->signup;
    if (!take(p, "username", LIMIT_USERNAME_CHARS, &signup->username) ||
        !take(p, "email", LIMIT_EMAIL_BYTES, &signup->email) ||
        !take(p, "password", LIMIT_PASSWORD_BYTES, &signup->password)) {
        return procedure_done(p);
    }
    if (text_has_controls(signup->username)) {
        remindme_say_field(p->reply, "username", "Enter a valid username.");
        return procedure_done(p);
    }
    if (signup->email.len > LIMIT_EMAIL_BYTES || text_has_controls(signup->email)) {
        remindme_say_field(p->reply, "email", "Enter a valid email address.");
        return procedure_done(p);
    }
    if (signup->password.len > LIMIT_PASSWORD_BYTES) {
        remindme_say_field(p->reply, "password", "Ensure this field has no more than 1024 bytes.");
        return procedure_done(p);
    }
    take_optional(&in->form, "first_name", signup, &signup->first_name,
                  field_bit(field_index(signup_fields, offsetof(struct signup_in, first_name))));
    take_optional(&in->form, "last_name", signup, &signup->last_name,
                  field_bit(field_index(signup_fields, offsetof(struct signup_in, last_name))));
    st->shared.signup = signup;
    st->shared.no_session = true;
    return OK;
}

static enum err register_answer(struct procedure *p)
{
    struct remindme_login *st = p->state;
    struct account account = {0};
    TRY(field_unpack(account_fields, st->shared.account, &account));
    return answer_token(p, &account, procedure_stamp(p, account.id));
}

static const struct step register_rest[] = {{"answer", register_answer, false}, {0}};

static enum err register_account(struct procedure *p)
{
    ((struct remindme_login *)p->state)->shared.then = register_rest;
    procedure_chain(p, signup_saga_steps);
    return OK;
}

const struct step remindme_register_steps[] = {
    {"begin", register_begin, false}, {"account", register_account, false}, {0}};

/* ---- login ---- */

static enum err refuse(struct procedure *p, const char *detail)
{
    struct remindme_login *st = p->state;
    p->services->audit(p, "login_failed", st->login.login, BYTES_LIT("remindme"));
    remindme_say(p->reply, 403, "detail", detail);
    return procedure_done(p);
}

static enum err login_check(struct procedure *p)
{
    struct remindme_login *st = p->state;
    if (!st->shared.verified && !login_is_address(st->login.login, p->arena)) {
        return refuse(p, "User not found!");
    }
    if (!st->shared.verified || !st->shared.job.matches) {
        return refuse(p, "Incorrect password!");
    }
    procedure_read(p, id_partition(st->shared.token.account));
    return OK;
}

static enum err login_answer(struct procedure *p)
{
    struct remindme_login *st = p->state;
    struct account account = {0};
    struct id id = st->shared.token.account;
    enum err err = account_find(procedure_rows(p, id_partition(id)), id, &account);
    if (err == ERR_NOT_FOUND || (err == OK && !bytes_is(account.password, st->shared.job.phc))) {
        return refuse(p, "Incorrect password!"); /* it was changed while the old one was verified */
    }
    TRY(err);
    return answer_token(p, &account, st->shared.stamp_ms);
}

static const struct step login_rest[] = {{"check", login_check, false}, {"answer", login_answer, false}, {0}};

static enum err login_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct remindme_login *st = p->state;
    bool email = form_find(&in->form, "username") == NULL && form_find(&in->form, "email") != NULL;
    if (!take(p, email ? "email" : "username", LIMIT_EMAIL_BYTES, &st->login.login) ||
        !take(p, "password", LIMIT_PASSWORD_BYTES, &st->login.password)) {
        return procedure_done(p);
    }
    st->login.password = facade_cut(st->login.password, LIMIT_PASSWORD_BYTES);
    st->shared.login = &st->login;
    st->shared.by_app = true;
    st->shared.then = login_rest;
    if (email) {
        procedure_chain(p, login_find_steps);
    } else {
        imported_login_start(p, PRODUCT_REMINDME);
    }
    return OK;
}

const struct step remindme_login_steps[] = {{"begin", login_begin, false}, {0}};

/* ---- logout: the client drops the token ---- */

static enum err logout(struct procedure *p)
{
    remindme_say(p->reply, 200, "message", "success");
    buf_add_lit(&p->reply->headers,
                "Set-Cookie: jwt=\"\"; expires=Thu, 01 Jan 1970 00:00:00 GMT; Max-Age=0; Path=/\r\n");
    return procedure_done(p);
}

const struct step remindme_logout_steps[] = {{"revoke", facade_revoke_session, false}, {"logout", logout, true}, {0}};

/* ---- the own account ---- */

enum err remindme_me_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    struct account account = {0};
    struct id me = ctx->caller.account;
    (void)in;
    enum err err = account_find(ctx->rows(ctx, id_partition(me)), me, &account);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    struct buf *out = facade_json(reply, 200);
    json_out_open(out, NULL, '{');
    json_out_int(out, "id", (int64_t)facade_number(ctx, PRODUCT_REMINDME, me, facade_int_unordered(me)));
    json_out_null(out, "last_login");
    json_out_bool(out, "is_superuser", account.role == 1);
    json_out_text(out, "username", account.username);
    json_out_text(out, "first_name", account.first_name);
    json_out_text(out, "last_name", account.last_name);
    json_out_bool(out, "is_staff", account.role == 1);
    json_out_bool(out, "is_active", true);
    json_out_time(out, "date_joined", account.created_at);
    json_out_text(out, "email", account.email);
    json_out_open(out, "groups", '[');
    buf_add_char(out, ']');
    json_out_open(out, "user_permissions", '[');
    buf_add_lit(out, "]}");
    return OK;
}
