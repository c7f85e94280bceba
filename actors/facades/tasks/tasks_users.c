/* Users as the product knows them: no unique names, no validation; see actors/auth/alias.h. */
#include <stdio.h>

#include "actors/auth/access.h"
#include "actors/auth/old_password.h"
#include "actors/auth/session_lifetime.h"
#include "actors/facades/facade_id.h"
#include "actors/facades/limits.h"
#include "actors/facades/tasks/tasks.h"
#include "actors/services/tokens.h"
#include "actors/shared/audit_lines.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"

enum { TOKEN_S = 360000, ALIAS_TRIES = 8, NAME_TRIES = 20000 };
_Static_assert(TOKEN_S <= LIMIT_FACADE_TOKEN_S, "revocations are kept as long as tokens live");

/* ---- JSON ---- */

/* An import keeps a username that belfry does not allow, such as an email address, as an alias. */
static bool has_foreign_address_as_name(const struct account *account)
{
    struct bytes alias = account->alias_username;
    bool made_here =
        bytes_start_with(account->username, BYTES_LIT("user-")) && account->username.len == USERNAME_GENERATED_CHARS;
    return !made_here && alias.len > 0 && memchr(alias.ptr, '@', alias.len) != NULL;
}

/* What /v1 keeps to the user and to administrators is not shown to other users here either. */
static void add_names(const struct tasks_view *view, struct buf *out, const struct account *account)
{
    struct bytes name = account->alias_name, username = account->alias_username, email = account->alias_email;
    bool own = view != NULL && (id_eq(view->me.id, account->id) || view->admin);
    /* MiniTwit keeps its addresses in the same field. An account that leaves MiniTwit keeps the flag, as false. */
    if (!own && FIELD_HAS(account_fields, account, struct account, minitwit)) {
        email = BYTES_NONE;
    }
    if (!own && has_foreign_address_as_name(account)) {
        username = account->username;
    }
    if (account->email.len > 0) { /* not made here */
        name = account->first_name.len > 0 ? account->first_name : account->username;
        username = account->username;
        email = own ? account->email : email;
    }
    if (name.len > 0) {
        json_out_text(out, "name", name);
    }
    if (email.len > 0) {
        json_out_text(out, "email", email);
    }
    if (username.len > 0) {
        json_out_text(out, "username", username);
    }
}

static enum err add_tasks(struct tasks_view *view, struct buf *out, struct id account, bool whole, unsigned limit)
{
    struct facade_ids ids;
    TRY(facade_reminders(view->ctx, FACADE_ASSIGNED, account, limit, &view->budget, &ids));
    for (size_t i = ids.len; i > 0; i--) {
        struct id id = ids.list[i - 1];
        struct reminder r = {0};
        struct bytes packed;
        if (!whole) {
            tasks_add_id(view->ctx, out, NULL, id);
            continue;
        }
        TRY(reminder_load(view->ctx->rows(view->ctx, id_partition(id)), id, &r, &packed));
        TRY(tasks_add_task(view->ctx, NULL, out, NULL, &r));
    }
    return OK;
}

enum err tasks_add_user(struct query_context *ctx, struct tasks_view *view, struct buf *out, const char *name,
                        const struct account *account, enum tasks_nesting tasks, unsigned limit)
{
    json_out_open(out, name, '{');
    json_out_text(out, "role", account->role == 1 ? BYTES_LIT("Admin") : BYTES_LIT("worker"));
    json_out_open(out, "tasks", '[');
    if (tasks != TASKS_NONE) {
        TRY(add_tasks(view, out, account->id, tasks == TASKS_WHOLE, limit));
    }
    buf_add_char(out, ']');
    tasks_add_id(ctx, out, "_id", account->id);
    add_names(view, out, account);
    json_out_time(out, "createdAt", account->created_at);
    json_out_time(out, "updatedAt", account->updated_at);
    json_out_int(out, "__v", 0);
    buf_add_char(out, '}');
    return OK;
}

enum err tasks_add_assignee(struct tasks_view *view, struct buf *out, const char *name, struct id id)
{
    struct account account = {0};
    for (size_t i = 0; i < view->users_len; i++) {
        if (id_eq(view->users[i].id, id)) {
            json_out_raw(out, name, view->users[i].json);
            return OK;
        }
    }
    enum err err = account_find(view->ctx->rows(view->ctx, id_partition(id)), id, &account);
    if (err == ERR_NOT_FOUND) {
        json_out_null(out, name);
        return OK;
    }
    TRY(err);
    struct buf json = {0};
    err = tasks_add_user(view->ctx, view, &json, NULL, &account, TASKS_IDS, FACADE_NESTED);
    struct bytes text = arena_copy(view->ctx->arena, buf_bytes(&json));
    buf_free(&json);
    TRY(err);
    json_out_raw(out, name, text);
    if (view->users_len < ARRAY_LEN(view->users)) {
        view->users[view->users_len++] = (struct tasks_user_json){id, text};
    }
    return OK;
}

/* The claims that the product's clients know; and, for whoever wants to go on under /v1, the username there. */
static enum err add_token(struct procedure *p, struct buf *out, const struct account *account, int64_t stamp_ms)
{
    struct buf more = {0}, token = {0};
    struct procedure_context ctx;
    tasks_add_id(procedure_context(&ctx, p), &more, "_id", account->id);
    json_out_text(&more, "preferred_username", account->username);
    struct facade_claims claims = {"tasks", account->id, stamp_ms, session_facade_token_s(p, TOKEN_S),
                                   buf_bytes(&more)};
    enum err err = procedure_sign_facade(p, &claims, &token);
    if (err == OK) {
        json_out_text(out, "token", buf_bytes(&token));
    }
    buf_free(&more);
    buf_free(&token);
    return err;
}

/* ---- signup: hash, the alias that lives elsewhere, then account, name and the other alias in one command ---- */

static bool take_names(struct procedure *p, struct tasks_login *st)
{
    const struct facade_in *in = p->in;
    st->name = form_text(&in->form, "name");
    st->username = form_text(&in->form, "username");
    st->email = form_text(&in->form, "email");
    st->username_key = st->username.len == 0 ? BYTES_NONE : alias_key(ALIAS_USERNAME, st->username, p->arena);
    st->email_key = st->email.len == 0 ? BYTES_NONE : alias_key(ALIAS_EMAIL, st->email, p->arena);
    return st->name.len <= LIMIT_ALIAS_BYTES && st->username.len <= LIMIT_ALIAS_BYTES &&
           st->email.len <= LIMIT_ALIAS_BYTES;
}

static enum err signup_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct tasks_login *st = p->state;
    struct bytes password = form_text(&in->form, "password");
    TRY(signup_admit(p, false)); /* its clients know no invitations */
    if (password.len == 0) {
        tasks_error(p->reply, 500, "error 500", "Internal server error");
        return procedure_done(p);
    }
    if (!take_names(p, st)) {
        tasks_error(p->reply, 400, "error 400", "name, username and email are too long");
        return procedure_done(p);
    }
    /* Upstream's hash looks at 72 bytes; what is beyond this does not count either. */
    st->shared.job.password = facade_cut(password, LIMIT_PASSWORD_BYTES);
    struct bytes last_name = st->name, first_name = last_name.len > 0 ? bytes_cut(&last_name, ' ') : last_name;
    procedure_new_password(p, &st->shared.job,
                           (struct password_choice){"/password", st->username, st->email, first_name, last_name});
    return OK;
}

/* Names are drawn until one lives where the email's alias does (else the username's): then one command makes account,
 * name and alias. */
static bool draw_name(struct procedure *p, struct tasks_login *st)
{
    struct bytes placed = st->email_key.len > 0 ? st->email_key : st->username_key;
    st->name_key[0] = NAME_USERNAME;
    for (int i = 0; i < NAME_TRIES; i++) {
        username_generate(p, st->name_key + 1);
        st->partition = partition_of_name(bytes_of(st->name_key, sizeof st->name_key), p->partitions);
        if (placed.len == 0 || st->partition == alias_partition(placed, p->partitions)) {
            return true;
        }
    }
    return false;
}

static enum err signup_alias(struct procedure *p)
{
    struct tasks_login *st = p->state;
    uint64_t chance;
    if (!draw_name(p, st)) {
        return ERR_OVERLOADED;
    }
    p->services->random(p, &chance, sizeof chance);
    st->shared.token.account = id_make(p->now_ms, st->partition, chance);
    if (st->username_key.len > 0 && alias_partition(st->username_key, p->partitions) != st->partition) {
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, account, st->shared.token.account);
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, username, st->username_key);
        procedure_command(
            p, KIND_AUTH, AUTH_PUT_ALIASES,
            (struct address){alias_partition(st->username_key, p->partitions), id_bytes(&st->shared.token.account)},
            &st->alias, false);
        st->username_key = BYTES_NONE;
    }
    return OK;
}

#define SET_IF(create, member, value)                                                 \
    do {                                                                              \
        if ((value).len > 0) {                                                        \
            FIELD_SET(auth_create_fields, create, struct auth_create, member, value); \
        }                                                                             \
    } while (0)

static enum err signup_create(struct procedure *p)
{
    struct tasks_login *st = p->state;
    struct auth_create *create = &st->shared.create;
    FIELD_SET(auth_create_fields, create, struct auth_create, username,
              bytes_of(st->name_key + 1, sizeof st->name_key - 1)); /* behind the key's type */
    FIELD_SET(auth_create_fields, create, struct auth_create, name, bytes_of(st->name_key, sizeof st->name_key));
    FIELD_SET(auth_create_fields, create, struct auth_create, password, bytes_str(st->shared.job.phc));
    SET_IF(create, alias_name, st->name);
    SET_IF(create, alias_username, st->username);
    SET_IF(create, alias_email, st->email);
    SET_IF(create, username_key, st->username_key);
    SET_IF(create, email_key, st->email_key);
    procedure_audit_command(p, "signup", create->username, BYTES_LIT("tasks"));
    procedure_command(p, KIND_AUTH, AUTH_CREATE, address_of_account(&st->shared.token.account), create, true);
    return OK;
}

static enum err signup_answer(struct procedure *p)
{
    struct auth_created created = {0};
    struct account account = {0};
    TRY(field_unpack(auth_created_fields, buf_bytes(&p->answer.body), &created));
    TRY(field_unpack(account_fields, created.account, &account));
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    struct procedure_context ctx;
    TRY(tasks_add_user(procedure_context(&ctx, p), NULL, out, "user", &account, TASKS_NONE, 0));
    enum err err = add_token(p, out, &account, procedure_stamp(p, account.id));
    buf_add_char(out, '}');
    return err;
}

const struct step tasks_signup_steps[] = {{"begin", signup_begin, false},
                                          {"alias", signup_alias, false},
                                          {"create", signup_create, false},
                                          {"answer", signup_answer, false},
                                          {0}};

/* ---- login: the oldest alias, then a name of /v1, so that neither hides the other ---- */

static enum err refuse(struct procedure *p, const char *message)
{
    tasks_error(p->reply, 401, "Authentication failed", message);
    return procedure_done(p);
}

static enum err login_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct tasks_login *st = p->state;
    struct bytes login = form_text(&in->form, "email"), password = form_text(&in->form, "password");
    login = login.len == 0 ? form_text(&in->form, "username") : login;
    if (login.len == 0 || password.len == 0) {
        return refuse(p, "Missing credentials");
    }
    st->login.login = facade_cut(login, LIMIT_ALIAS_BYTES);
    st->login.password = facade_cut(password, LIMIT_PASSWORD_BYTES);
    st->shared.login = &st->login;
    st->shared.by_app = true;
    st->username_key = alias_key(ALIAS_USERNAME, st->login.login, p->arena);
    st->email_key = alias_key(ALIAS_EMAIL, st->login.login, p->arena);
    return login_revocations(p);
}

static enum err login_check(struct procedure *p)
{
    struct tasks_login *st = p->state;
    if (!st->shared.verified || !st->shared.job.matches) {
        p->services->audit(p, "login_failed", st->login.login, BYTES_LIT("tasks"));
        bool blames_password = st->known || st->shared.verified || login_is_address(st->login.login, p->arena);
        return refuse(p, blames_password ? "Incorrect password." : "Incorrect email/username.");
    }
    procedure_read(p, PROCEDURE_ALL_PARTITIONS);
    return OK;
}

static enum err login_answer(struct procedure *p)
{
    struct tasks_login *st = p->state;
    struct procedure_context ctx;
    struct tasks_view *view;
    p->caller.account = st->shared.token.account;
    enum err err = tasks_view_open(procedure_context(&ctx, p), p->in, &view);
    if (err == ERR_UNAUTHORIZED || (err == OK && !bytes_is(view->me.password, st->shared.job.phc))) {
        return refuse(p, "Incorrect password."); /* it was changed while the old one was verified */
    }
    TRY(err);
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    TRY(add_token(p, out, &view->me, st->shared.stamp_ms));
    TRY(tasks_add_user(view->ctx, view, out, "user", &view->me, TASKS_IDS, FACADE_LIST));
    buf_add_char(out, '}');
    return OK;
}

static const struct step login_rest[] = {{"check", login_check, false}, {"answer", login_answer, false}, {0}};

enum { LOGIN_READ = 1 }; /* row of tasks_login_steps */

static enum err try_alias(struct procedure *p, struct bytes alias)
{
    struct tasks_login *st = p->state;
    st->username_key = alias_key(ALIAS_USERNAME, alias, p->arena);
    st->email_key = alias_key(ALIAS_EMAIL, alias, p->arena);
    st->skip = (struct id){{0}};
    st->tries = 0;
    procedure_goto(p, LOGIN_READ);
    return OK;
}

/* An alias may have spaces around it, so the trimmed login comes second, and its domain's other spelling third. */
static enum err try_names(struct procedure *p)
{
    struct tasks_login *st = p->state;
    struct bytes trimmed = login_trim(st->login.login);
    if (trimmed.len < st->login.login.len) {
        st->login.login = trimmed;
        return try_alias(p, trimmed);
    }
    struct bytes other = st->has_respelled ? BYTES_NONE : email_other_spelling(trimmed, p->arena);
    if (other.len > 0) {
        st->has_respelled = true;
        return try_alias(p, other);
    }
    st->shared.token.account = (struct id){{0}};
    st->shared.then = login_rest;
    procedure_chain(p, login_find_steps);
    return OK;
}

static enum err login_read(struct procedure *p)
{
    struct tasks_login *st = p->state;
    if (st->username_key.len == 0 || st->tries++ == ALIAS_TRIES) {
        return try_names(p);
    }
    procedure_read(p, alias_partition(st->username_key, p->partitions));
    return OK;
}

static enum err login_alias(struct procedure *p)
{
    struct tasks_login *st = p->state;
    struct rows *rows = procedure_rows(p, alias_partition(st->username_key, p->partitions));
    struct id by_username, by_email;
    enum err username = alias_find(rows, st->username_key, st->skip, &by_username);
    enum err email = alias_find(rows, st->email_key, st->skip, &by_email);
    TRY(username == ERR_NOT_FOUND ? OK : username);
    TRY(email == ERR_NOT_FOUND ? OK : email);
    if (username != OK && email != OK) {
        return try_names(p);
    }
    bool older = username == OK && (email != OK || memcmp(by_username.b, by_email.b, sizeof by_email.b) < 0);
    st->shared.token.account = older ? by_username : by_email;
    if (!id_is_placed(st->shared.token.account, p->partitions)) {
        return ERR_CORRUPT;
    }
    st->shared.stamp_ms = procedure_stamp(p, st->shared.token.account);
    procedure_read(p, id_partition(st->shared.token.account));
    return OK;
}

/* The signup never came to its end, or the account is being deleted. */
static void pass_over(struct procedure *p)
{
    struct tasks_login *st = p->state;
    st->skip = st->shared.token.account;
    if (alias_is_dead(st->skip, p->now_ms)) {
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, account, st->skip);
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, username, st->username_key);
        FIELD_SET(alias_in_fields, &st->alias, struct alias_in, email, st->email_key);
        procedure_command(p, KIND_AUTH, AUTH_DROP_ALIASES,
                          (struct address){alias_partition(st->username_key, p->partitions), id_bytes(&st->skip)},
                          &st->alias, false);
    }
    procedure_goto(p, LOGIN_READ);
}

static enum err login_account(struct procedure *p)
{
    struct tasks_login *st = p->state;
    struct account account = {0};
    struct id id = st->shared.token.account;
    if (access_awaits_revocations(p, id, &st->shared.has_awaited_revocations)) {
        st->tries--;
        procedure_goto(p, LOGIN_READ);
        return OK;
    }
    enum err err = account_find(procedure_rows(p, id_partition(id)), id, &account);
    if (err == ERR_NOT_FOUND) {
        pass_over(p);
        return OK;
    }
    TRY(err);
    st->known = true;
    return login_verify(p);
}

static enum err login_matched(struct procedure *p)
{
    struct tasks_login *st = p->state;
    /* The user of the other name must not suffer from wrong passwords for this one. */
    bool refused = p->err == ERR_RATE_LIMITED;
    TRY(refused ? OK : p->err);
    if (refused || !st->shared.job.matches) {
        return try_names(p);
    }
    st->shared.then = login_rest;
    procedure_chain(p, login_renew_steps);
    return OK;
}

const struct step tasks_login_steps[] = {{"begin", login_begin, false},    {"read", login_read, false},
                                         {"alias", login_alias, false},    {"account", login_account, false},
                                         {"matched", login_matched, true}, {0}};

/* ---- reading ---- */

static enum err add_listed(struct tasks_view *view, struct buf *out, struct id id)
{
    struct account account = {0};
    TRY(account_find(view->ctx->rows(view->ctx, id_partition(id)), id, &account));
    return tasks_add_user(view->ctx, view, out, NULL, &account, TASKS_WHOLE, FACADE_NESTED);
}

enum err tasks_users_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct tasks_list_in *in = raw;
    struct tasks_view *view;
    struct facade_ids ids;
    TRY(tasks_view_open(ctx, in->ordinary, &view));
    if (!view->admin) {
        tasks_error(reply, 403, "error 403 unathorized",
                    "You are not authorized to perform this operation only for admin user!");
        return OK;
    }
    TRY(facade_accounts(ctx, FACADE_LIST, &view->budget, &ids));
    return tasks_add_list(view, &ids, add_listed, reply);
}

enum err tasks_user_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct facade_in *in = raw;
    struct tasks_view *view;
    struct account account = {0};
    struct id least, id;
    TRY(tasks_view_open(ctx, in->ordinary, &view));
    if (!facade_hex_parse(in->params[0], &least)) {
        return ERR_NOT_FOUND;
    }
    enum err err = facade_id_find(ctx, PRODUCT_TASKS, THING_ACCOUNT, in->params[0], &id);
    err = err == OK ? account_find(ctx->rows(ctx, id_partition(id)), id, &account) : err;
    struct buf *out = facade_json(reply, 200);
    if (err == ERR_NOT_FOUND) {
        json_out_null(out, NULL);
        return OK;
    }
    TRY(err);
    return tasks_add_user(view->ctx, view, out, NULL, &account, TASKS_WHOLE, FACADE_LIST);
}
