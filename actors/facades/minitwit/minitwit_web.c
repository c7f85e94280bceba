/* MiniTwit in the browser: sessions in a cookie, forms, and notes that the next page shows.
 *
 * Following is a GET in this product. So the session's cookie is never sent for other sites (SameSite=Strict), not
 * even when a link there leads here. Forms carry a token besides. A client that is no browser needs none: nobody else's
 * page can make it send anything. */
#include "actors/auth/session_lifetime.h"
#include "actors/facades/imported_login.h"
#include "actors/facades/minitwit/minitwit.h"
#include "actors/facades/sign_out.h"
#include "actors/services/tokens.h"
#include "actors/shared/steps.h"
#include "node/base/digest.h"
#include "node/base/limits.h"
#include "node/base/text.h"

enum { VISITOR, FLASHES, SESSION }; /* cookies */
enum { POSTS = 30, VISITOR_BYTES = 16 };
#define COOKIE_ENDS "; HttpOnly; Path=/; SameSite=Strict\r\n"
#define COOKIE_GOES "; Max-Age=0; Path=/\r\n"

/* ---- the visitor ---- */

/* Each browser has a number of its own, also before anybody signs in. */
static struct bytes visitor(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct minitwit_state *st = p->state;
    uint8_t chance[VISITOR_BYTES];
    struct buf text = {0};
    if (in->cookies[VISITOR].len > 0) {
        return in->cookies[VISITOR];
    }
    if (st->visitor.len == 0) {
        p->services->random(p, chance, sizeof chance);
        text_base64url_add(&text, bytes_of(chance, sizeof chance));
        st->visitor = arena_copy(p->arena, buf_bytes(&text));
        buf_free(&text);
        buf_add_lit(&p->reply->headers, "Set-Cookie: visitor=");
        buf_add_bytes(&p->reply->headers, st->visitor);
        buf_add_lit(&p->reply->headers, COOKIE_ENDS);
    }
    return st->visitor;
}

/* What forms of this browser and session carry. Another site knows neither. */
static struct bytes form_token(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct digest digest = digest_of(visitor(p), in->cookies[SESSION]);
    struct buf text = {0};
    text_base64url_add(&text, digest_bytes(&digest));
    struct bytes token = arena_copy(p->arena, buf_bytes(&text));
    buf_free(&text);
    return token;
}

static bool is_own_form(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct bytes token = form_text(&in->form, "csrf_token");
    return (!in->browser && token.len == 0) || (in->cookies[VISITOR].len > 0 && digest_same(form_token(p), token));
}

/* Who is signed in, as the rows here have it. ERR_UNAUTHORIZED: nobody, or MiniTwit acts for him no longer. */
static enum err find_me(struct procedure *p, struct account *out)
{
    struct id me = p->caller.account;
    if (!id_is_placed(me, p->partitions)) {
        return ERR_UNAUTHORIZED;
    }
    struct rows *rows = procedure_rows(p, id_partition(me));
    enum err err = minitwit_shows(rows, me);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    TRY(account_find(rows, me, out));
    out->username = arena_copy(p->arena, out->username);
    return OK;
}

/* ---- answers ---- */

static enum err redirect(struct procedure *p, const char *to, struct bytes name)
{
    facade_text(p->reply, 302, "text/html; charset=utf-8", "<!doctype html>\n<title>Moved</title>\n");
    buf_printf(&p->reply->headers, "Location: %s", to);
    text_percent_encode(&p->reply->headers, name);
    buf_add_lit(&p->reply->headers, "\r\n");
    return procedure_done(p);
}

static void flash(struct procedure *p, enum minitwit_flash flash, struct bytes name)
{
    const struct facade_in *in = p->in;
    buf_add_lit(&p->reply->headers, "Set-Cookie: flashes=");
    minitwit_add_flash(&p->reply->headers, in->cookies[FLASHES], flash, name);
    buf_add_lit(&p->reply->headers, COOKIE_ENDS);
}

/* Notes are shown once. */
static struct buf *begin(struct procedure *p, struct minitwit_page *page)
{
    const struct facade_in *in = p->in;
    page->flashes = in->cookies[FLASHES];
    page->form = form_token(p);
    if (page->flashes.len > 0) {
        buf_add_lit(&p->reply->headers, "Set-Cookie: flashes=" COOKIE_GOES);
    }
    return minitwit_page_begin(p->reply, 200, page);
}

/* ---- timelines ---- */

static void add_follow_link(struct buf *out, struct bytes name, bool follows)
{
    buf_add_str(out, follows ? "You are currently following this user. <a class=unfollow href=\"/"
                             : "You are not yet following this user. <a class=follow href=\"/");
    text_percent_encode(out, name);
    buf_add_str(out, follows ? "/unfollow\">Unfollow user</a>." : "/follow\">Follow user</a>.");
}

static enum err add_follow_status(struct procedure *p, struct buf *out, const struct account *me,
                                  const struct account *user)
{
    enum err err = follow_find(procedure_rows(p, id_partition(me->id)), me->id, user->id);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    buf_add_lit(out, "<div class=followstatus>");
    if (id_eq(me->id, user->id)) {
        buf_add_lit(out, "This is you!");
    } else {
        add_follow_link(out, user->username, err == OK);
    }
    buf_add_lit(out, "</div>\n");
    return OK;
}

static void find_posts(struct procedure *p, enum minitwit_from from, struct id who)
{
    const struct facade_in *in = p->in;
    minitwit_find_posts(p, from, who, POSTS, form_text(&in->query, "before"));
}

static enum err add_posts(const struct procedure *p, struct buf *out)
{
    struct message post = {0};
    struct bytes records = buf_bytes(&p->answer.body);
    enum err err;
    buf_add_lit(out, "<ul class=messages>\n");
    buf_add_str(out, records.len == 0 ? "<li><em>There are no messages so far.</em></li>\n" : "");
    while ((err = facade_next(&records, message_fields, &post)) == OK) {
        minitwit_add_post(out, &post);
        post = (struct message){0};
    }
    buf_add_lit(out, "</ul>\n");
    if (p->answer.cursor.len > 0) {
        buf_add_lit(out, "<p class=more><a href=\"?before=");
        text_percent_encode(out, buf_bytes(&p->answer.cursor));
        buf_add_lit(out, "\">Older messages</a></p>\n");
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err home_posts(struct procedure *p)
{
    struct account me;
    enum err err = find_me(p, &me);
    if (err != OK) {
        return err == ERR_UNAUTHORIZED ? redirect(p, "/public", BYTES_NONE) : err;
    }
    find_posts(p, MINITWIT_HOME, me.id);
    return OK;
}

static enum err home_page(struct procedure *p)
{
    struct account me;
    TRY(find_me(p, &me));
    struct minitwit_page page = {.title = "My Timeline", .me = &me};
    struct buf *out = begin(p, &page);
    minitwit_add_post_form(out, &page);
    TRY(add_posts(p, out));
    minitwit_page_end(out);
    return OK;
}

static enum err public_posts(struct procedure *p)
{
    find_posts(p, MINITWIT_PUBLIC, (struct id){{0}});
    return OK;
}

static enum err public_page(struct procedure *p)
{
    struct account me;
    enum err err = find_me(p, &me);
    TRY(err == ERR_UNAUTHORIZED ? OK : err);
    struct minitwit_page page = {.title = "Public Timeline", .me = err == OK ? &me : NULL};
    struct buf *out = begin(p, &page);
    TRY(add_posts(p, out));
    minitwit_page_end(out);
    return OK;
}

static enum err user_posts(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account user;
    TRY(minitwit_find(p, in->params[0], &user));
    find_posts(p, MINITWIT_WALL, user.id);
    return OK;
}

static enum err user_page(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account me, user;
    TRY(minitwit_find(p, in->params[0], &user));
    enum err err = find_me(p, &me);
    TRY(err == ERR_UNAUTHORIZED ? OK : err);
    struct minitwit_page page = {.title = "Timeline", .of = user.username, .me = err == OK ? &me : NULL};
    struct buf *out = begin(p, &page);
    TRY(err == OK ? add_follow_status(p, out, &me, &user) : OK);
    TRY(add_posts(p, out));
    minitwit_page_end(out);
    return OK;
}

static const struct step home_steps[] = {
    {"read", step_read_all, false}, {"posts", home_posts, false}, {"page", home_page, false}, {0}};
static const struct step public_steps[] = {
    {"read", step_read_all, false}, {"posts", public_posts, false}, {"page", public_page, false}, {0}};
static const struct step user_steps[] = {
    {"read", step_read_all, false}, {"posts", user_posts, false}, {"page", user_page, false}, {0}};

/* ---- following and writing ---- */

enum { UNFOLLOW, FOLLOW }; /* variants of a route */

static enum err follow_command(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account me, user;
    TRY(find_me(p, &me));
    TRY(minitwit_find(p, in->params[0], &user));
    minitwit_follow(p, &me, &user, in->route->variant == FOLLOW);
    return OK;
}

static enum err follow_answer(struct procedure *p)
{
    const struct facade_in *in = p->in;
    flash(p, in->route->variant == FOLLOW ? FLASH_FOLLOWING : FLASH_UNFOLLOWED, in->params[0]);
    return redirect(p, "/", in->params[0]);
}

static enum err post_command(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account me;
    struct bytes text = form_text(&in->form, "text");
    TRY(find_me(p, &me));
    TRY(is_own_form(p) ? OK : ERR_CROSS_SITE);
    return text.len == 0 ? redirect(p, "/", BYTES_NONE) : minitwit_post(p, &me, text);
}

static enum err post_answer(struct procedure *p)
{
    flash(p, FLASH_POSTED, BYTES_NONE);
    return redirect(p, "/", BYTES_NONE);
}

static const struct step follow_steps[] = {
    {"read", step_read_all, false}, {"follow", follow_command, false}, {"answer", follow_answer, false}, {0}};
static const struct step post_steps[] = {
    {"read", step_read_all, false}, {"post", post_command, false}, {"answer", post_answer, false}, {0}};

/* ---- signing up ---- */

static enum err signup_form(struct procedure *p, const char *error)
{
    const struct facade_in *in = p->in;
    struct minitwit_page page = {.title = "Sign Up", .error = error};
    struct buf *out = begin(p, &page);
    minitwit_add_signup_form(out, &page, form_text(&in->form, "username"), form_text(&in->form, "email"));
    minitwit_page_end(out);
    return procedure_done(p);
}

static enum err signup_page(struct procedure *p)
{
    struct account me;
    return find_me(p, &me) == OK ? redirect(p, "/", BYTES_NONE) : signup_form(p, NULL);
}

static enum err signup_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct bytes password = form_text(&in->form, "password");
    TRY(is_own_form(p) ? OK : ERR_CROSS_SITE);
    const char *why =
        minitwit_take_signup(p, form_text(&in->form, "username"), form_text(&in->form, "email"), password);
    if (why == NULL && !bytes_eq(password, form_text(&in->form, "password2"))) {
        why = "The two passwords do not match";
    }
    return why == NULL ? OK : signup_form(p, why);
}

static enum err signup_answer(struct procedure *p)
{
    flash(p, FLASH_SIGNED_UP, BYTES_NONE);
    return redirect(p, "/login", BYTES_NONE);
}

static const struct step signup_rest[] = {{"answer", signup_answer, false}, {0}};

static enum err signup_account(struct procedure *p)
{
    bool taken;
    TRY(minitwit_is_taken(p, &taken));
    if (taken) {
        return signup_form(p, MINITWIT_TAKEN);
    }
    minitwit_sign_up(p, signup_rest);
    return OK;
}

static const struct step signup_page_steps[] = {{"page", signup_page, false}, {0}};
static const struct step register_steps[] = {{"begin", signup_begin, false}, {"account", signup_account, false}, {0}};

/* ---- signing in and out ---- */

static enum err login_form(struct procedure *p, const char *error)
{
    const struct facade_in *in = p->in;
    struct minitwit_page page = {.title = "Sign In", .error = error};
    struct buf *out = begin(p, &page);
    minitwit_add_login_form(out, &page, form_text(&in->form, "username"));
    minitwit_page_end(out);
    return procedure_done(p);
}

static enum err login_page(struct procedure *p)
{
    struct account me;
    return find_me(p, &me) == OK ? redirect(p, "/", BYTES_NONE) : login_form(p, NULL);
}

static enum err refuse(struct procedure *p, const char *why)
{
    const struct minitwit_state *st = p->state;
    p->services->audit(p, "login_failed", st->login.login, BYTES_LIT("minitwit"));
    return login_form(p, why);
}

static enum err login_check(struct procedure *p)
{
    const struct minitwit_state *st = p->state;
    if (!st->shared.verified && !login_is_address(st->login.login, p->arena)) {
        return refuse(p, "Invalid username");
    }
    if (!st->shared.verified || !st->shared.job.matches) {
        return refuse(p, "Invalid password");
    }
    procedure_read(p, id_partition(st->shared.token.account));
    return OK;
}

static enum err login_answer(struct procedure *p)
{
    const struct minitwit_state *st = p->state;
    struct account account = {0};
    struct id id = st->shared.token.account;
    struct buf token = {0};
    enum err err = account_find(procedure_rows(p, id_partition(id)), id, &account);
    if (err == ERR_NOT_FOUND || (err == OK && !account.minitwit)) {
        return refuse(p, "Invalid username");
    }
    TRY(err);
    if (!bytes_is(account.password, st->shared.job.phc)) {
        return refuse(p, "Invalid password"); /* it was changed while the old one was verified */
    }
    struct facade_claims claims = {"minitwit",          id,
                                   st->shared.stamp_ms, session_facade_token_s(p, LIMIT_FACADE_TOKEN_S),
                                   BYTES_NONE,          facade_new_session(p, id)};
    err = procedure_sign_facade(p, &claims, &token);
    buf_add_lit(&p->reply->headers, "Set-Cookie: session=");
    buf_add_bytes(&p->reply->headers, buf_bytes(&token));
    buf_add_lit(&p->reply->headers, COOKIE_ENDS);
    buf_free(&token);
    TRY(err);
    flash(p, FLASH_LOGGED_IN, BYTES_NONE);
    return redirect(p, "/", BYTES_NONE);
}

static const struct step login_rest[] = {{"check", login_check, false}, {"answer", login_answer, false}, {0}};

static enum err login_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct minitwit_state *st = p->state;
    TRY(is_own_form(p) ? OK : ERR_CROSS_SITE);
    st->login.login = facade_cut(form_text(&in->form, "username"), LIMIT_PASSWORD_BYTES);
    st->login.password = facade_cut(form_text(&in->form, "password"), LIMIT_PASSWORD_BYTES);
    st->shared.login = &st->login;
    st->shared.by_app = true;
    st->shared.then = login_rest;
    imported_login_start(p, PRODUCT_MINITWIT);
    return OK;
}

static enum err logout(struct procedure *p)
{
    buf_add_lit(&p->reply->headers, "Set-Cookie: session=" COOKIE_GOES);
    flash(p, FLASH_LOGGED_OUT, BYTES_NONE);
    return redirect(p, "/public", BYTES_NONE);
}

static const struct step login_page_steps[] = {{"page", login_page, false}, {0}};
static const struct step enter_steps[] = {{"begin", login_begin, false}, {0}};
static const struct step leave_steps[] = {{"revoke", facade_revoke_session, false}, {"logout", logout, true}, {0}};

/* ---- the facade ---- */

static enum err style(struct procedure *p)
{
    facade_text(p->reply, 200, "text/css; charset=utf-8", minitwit_style);
    return OK;
}

static const struct step style_steps[] = {{"style", style, false}, {0}};

static void fail(const struct facade_failure *why, struct reply *reply)
{
    bool taken = why->err == ERR_USERNAME_TAKEN; /* by somebody who was a little faster */
    struct minitwit_page page = {.title = taken ? "Sign Up" : "Request failed",
                                 .error = taken                          ? MINITWIT_TAKEN
                                          : why->err == ERR_UNAUTHORIZED ? "Sign in first"
                                          : why->err == ERR_CROSS_SITE   ? "Reload the page and submit the form again"
                                          : why->err == ERR_INVALID_FIELDS && why->detail != NULL
                                              ? why->detail
                                              : err_title(why->err)};
    minitwit_page_end(minitwit_page_begin(reply, taken ? 200 : reply->status, &page));
}

/* Each may be signed in or not. */
#define ROUTE(method_, path_, name_, variant_, steps_, scope_) \
    {                                                          \
        .op = {.type = OP_PROCEDURE,                           \
               .method = (method_),                            \
               .path = (path_),                                \
               .name = (name_),                                \
               .steps = (steps_),                              \
               .scope = (scope_),                              \
               .state_size = sizeof(struct minitwit_state)},   \
        .variant = (variant_), .optional = true                \
    }
static const struct facade_route routes[] = {
    ROUTE(METHOD_GET, "/", "home", 0, home_steps, OPEN_UNLESS_PRIVATE),
    ROUTE(METHOD_GET, "/public", "public", 0, public_steps, OPEN_UNLESS_PRIVATE),
    ROUTE(METHOD_GET, "/static/style.css", "style", 0, style_steps, OPEN_NO_USER_DATA),
    ROUTE(METHOD_POST, "/add_message", "post", 0, post_steps, OPEN_UNLESS_PRIVATE),
    ROUTE(METHOD_GET, "/register", "signup_page", 0, signup_page_steps, OPEN_NO_USER_DATA),
    FACADE_ENTRY("/register", "signup", register_steps, struct minitwit_state, OP_CREATES_ACCOUNT),
    ROUTE(METHOD_GET, "/login", "login_page", 0, login_page_steps, OPEN_NO_USER_DATA),
    FACADE_ENTRY("/login", "login", enter_steps, struct minitwit_state, OP_STARTS_SESSION),
    ROUTE(METHOD_GET, "/logout", "logout", 0, leave_steps, OPEN_NO_USER_DATA),
    ROUTE(METHOD_GET, "/{username}", "user", 0, user_steps, OPEN_UNLESS_PRIVATE),
    ROUTE(METHOD_GET, "/{username}/follow", "follow", FOLLOW, follow_steps, OPEN_UNLESS_PRIVATE),
    ROUTE(METHOD_GET, "/{username}/unfollow", "unfollow", UNFOLLOW, follow_steps, OPEN_UNLESS_PRIVATE),
    {.op = {.path = NULL}}};

const struct facade minitwit_facade = {.name = "minitwit",
                                       .cookie = "session",
                                       .cookies = {"visitor", "flashes", "session"},
                                       .body_max = LIMIT_BODY_BYTES,
                                       .slash_free = true,
                                       .takes_weak_passwords = true,
                                       .routes = routes,
                                       .fail = fail};
