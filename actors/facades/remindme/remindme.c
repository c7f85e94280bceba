/* RemindMe (AIT Bangkok): reminders, for clients of its API under /api/, and of the one that its two services had. See
 * facades.md. */
#include "actors/facades/remindme/remindme.h"

#include <stdio.h>

#include "actors/facades/facade_id.h"
#include "actors/reminders/body.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/record.h"
#include "actors/reminders/role.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/base/text.h"

/* ---- answers ---- */

void remindme_say(struct reply *reply, int status, const char *member, const char *text)
{
    struct buf *out = facade_json(reply, status);
    json_out_open(out, NULL, '{');
    json_out_text(out, member, bytes_str(text));
    buf_add_char(out, '}');
}

void remindme_say_field(struct reply *reply, const char *field, const char *text)
{
    struct buf *out = facade_json(reply, 400);
    json_out_open(out, NULL, '{');
    json_out_open(out, field, '[');
    json_out_text(out, NULL, bytes_str(text));
    buf_add_lit(out, "]}");
}

/* The first version's names and those of the second, which is two services. */
enum { FIRST, SECOND };
static const char *const creator_names[] = {"created_by", "author"};
static const char *const time_names[] = {"regisDate", "created_at"};

static uint64_t number_of(struct query_context *ctx, struct id id)
{
    return facade_number(ctx, PRODUCT_REMINDME, id, facade_int(id));
}

static void add_id(struct buf *out, uint64_t number)
{
    if (number == 0) {
        json_out_null(out, "id");
    } else {
        json_out_int(out, "id", (int64_t)number);
    }
}

static void add_reminder(struct buf *out, const struct reminder *r, uint64_t number, int variant)
{
    json_out_open(out, NULL, '{');
    add_id(out, number);
    json_out_text(out, "title", r->title);
    json_out_text(out, "content", r->content);
    json_out_bool(out, "completed", r->completed);
    json_out_time(out, time_names[variant], r->created_at);
    json_out_text(out, creator_names[variant], r->created_by);
    json_out_bool(out, "public", r->public);
    buf_add_char(out, '}');
}

/* ---- reading ---- */

static enum err list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct facade_in *in = raw;
    struct account me = {0};
    struct facade_ids ids;
    struct id caller = ctx->caller.account;
    enum err err = account_find(ctx->rows(ctx, id_partition(caller)), caller, &me);
    TRY(err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err);
    TRY(facade_reminders(ctx, FACADE_OWN | FACADE_PUBLIC, caller, FACADE_LIST, NULL, &ids));
    struct buf *out = facade_json(reply, 200);
    json_out_open(out, NULL, '[');
    for (size_t i = 0; i < ids.len && out->len < LIMIT_ANSWER_BYTES; i++) {
        struct reminder r = {0};
        struct bytes packed;
        TRY(reminder_load(ctx->rows(ctx, id_partition(ids.list[i])), ids.list[i], &r, &packed));
        uint64_t number = number_of(ctx, r.id);
        if (number != 0) {
            add_reminder(out, &r, number, in->route->variant);
        }
    }
    buf_add_char(out, ']');
    return OK;
}

/* The one with that number, if the caller may see it. ERR_NOT_FOUND. */
static enum err find(struct query_context *ctx, struct bytes number, struct reminder *out)
{
    struct id id;
    struct bytes packed;
    TRY(facade_id_find(ctx, PRODUCT_REMINDME, THING_REMINDER, number, &id));
    TRY(reminder_load(ctx->rows(ctx, id_partition(id)), id, out, &packed));
    return reminder_require_read(ctx, out);
}

static enum err detail_address(const struct caller *caller, const void *raw, struct arena *arena, unsigned partitions,
                               struct address *out)
{
    const struct facade_in *in = raw;
    (void)caller;
    (void)arena;
    out->key = in->params[0];
    return facade_partition(PRODUCT_REMINDME, in->params[0], partitions, &out->partition);
}

static enum err detail_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct facade_in *in = raw;
    struct reminder r = {0};
    TRY(find(ctx, in->params[0], &r));
    add_reminder(facade_json(reply, 200), &r, number_of(ctx, r.id), in->route->variant);
    return OK;
}

/* ---- what a client sends: whose it is, is not for it to say ---- */

struct remindme_write {
    struct reminder_body sent, body; /* the body is what was sent, and what becomes of the times */
    struct reminder_id gone;
    unsigned tries;
};
enum { TRIES_MAX = 10 };

static bool is_true(struct bytes text)
{
    return bytes_is(text, "1") || bytes_is_nocase(text, "true") || bytes_is_nocase(text, "t") ||
           bytes_is_nocase(text, "y") || bytes_is_nocase(text, "yes") || bytes_is_nocase(text, "on");
}

static bool is_false(struct bytes text)
{
    return bytes_is(text, "0") || bytes_is_nocase(text, "false") || bytes_is_nocase(text, "f") ||
           bytes_is_nocase(text, "n") || bytes_is_nocase(text, "no") || bytes_is_nocase(text, "off");
}

/* False: refused, in the answer. *out_given: it was sent. */
static bool take_bool(struct procedure *p, const char *name, bool *out, bool *out_given)
{
    const struct facade_in *in = p->in;
    struct bytes text = form_text(&in->form, name);
    *out_given = form_find(&in->form, name) != NULL;
    *out = is_true(text);
    if (*out_given && !*out && !is_false(text)) {
        remindme_say_field(p->reply, name, "Must be a valid boolean.");
        return false;
    }
    return true;
}

static bool take_title(struct procedure *p, struct reminder_body *body)
{
    const struct facade_in *in = p->in;
    const struct form_member *sent = form_find(&in->form, "title");
    struct bytes title = bytes_trim(facade_line(form_text(&in->form, "title"), p->arena));
    if (title.len == 0) {
        remindme_say_field(p->reply, "title",
                           sent == NULL ? "This field is required." : "This field may not be blank.");
        return false;
    }
    if (text_chars(title) > LIMIT_TITLE_CHARS) {
        remindme_say_field(p->reply, "title", "Ensure this field has no more than 200 characters.");
        return false;
    }
    BODY_SET(body, title, title);
    return true;
}

static bool take_body(struct procedure *p, struct reminder_body *body, bool with_completed)
{
    const struct facade_in *in = p->in;
    bool value, given;
    struct bytes content = form_text(&in->form, "content");
    if (!take_title(p, body)) {
        return false;
    }
    if (content.len > LIMIT_CONTENT_BYTES) {
        remindme_say_field(p->reply, "content", "Ensure this field has no more than 65536 bytes.");
        return false;
    }
    if (form_find(&in->form, "content") != NULL) {
        BODY_SET(body, content, content);
    }
    if (!take_bool(p, "public", &value, &given)) {
        return false;
    }
    if (given) {
        BODY_SET(body, public, value);
    }
    if (!with_completed || !take_bool(p, "completed", &value, &given)) {
        return !with_completed;
    }
    if (given) {
        BODY_SET(body, completed, value);
    }
    return true;
}

/* ---- writing ---- */

static enum err create_command(struct procedure *p)
{
    struct remindme_write *st = p->state;
    if (!take_body(p, &st->sent, false)) {
        return procedure_done(p);
    }
    st->body = st->sent;
    TRY(reminder_schedule(p, NULL, true, &st->sent, &st->body));
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_CREATE, address_of_account(&p->caller.account), &st->body, true);
    return OK;
}

static enum err create_answer(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct reminder r = {0};
    TRY(field_unpack(reminder_fields, buf_bytes(&p->answer.body), &r));
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    add_id(out, facade_int(r.id));
    json_out_text(out, "title", r.title);
    json_out_text(out, "content", r.content);
    json_out_text(out, creator_names[in->route->variant], r.created_by);
    json_out_bool(out, "public", r.public);
    buf_add_char(out, '}');
    return OK;
}

/* Missing and somebody else's are the same to the client. */
static enum err no_access(struct procedure *p)
{
    remindme_say(p->reply, 403, "msg", "You do not have access to this item!");
    return procedure_done(p);
}

static enum err change_find(struct procedure *p)
{
    const struct facade_in *in = p->in;
    unsigned partition;
    if (facade_partition(PRODUCT_REMINDME, in->params[0], p->partitions, &partition) != OK) {
        return no_access(p);
    }
    procedure_read(p, partition);
    return OK;
}

/* OK: the caller's own. */
static enum err find_own(struct procedure *p, struct reminder *out)
{
    const struct facade_in *in = p->in;
    struct procedure_context ctx;
    TRY(find(procedure_context(&ctx, p), in->params[0], out));
    return id_eq(out->owner, p->caller.account) ? OK : ERR_NOT_FOUND;
}

static enum err update_command(struct procedure *p)
{
    struct remindme_write *st = p->state;
    struct reminder r = {0};
    enum err err = find_own(p, &r);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? no_access(p) : err;
    }
    if (!take_body(p, &st->sent, true)) {
        return procedure_done(p);
    }
    BODY_SET(&st->sent, id, r.id);
    st->body = st->sent;
    TRY(reminder_schedule(p, &r, false, &st->sent, &st->body));
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_PATCH, address_of_account(&p->caller.account), &st->body, true);
    return OK;
}

static enum err delete_command(struct procedure *p)
{
    struct remindme_write *st = p->state;
    struct reminder r = {0};
    enum err err = find_own(p, &r);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? no_access(p) : err;
    }
    FIELD_SET(reminder_id_in, &st->gone, struct reminder_id, id, r.id);
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_DELETE, address_of_account(&p->caller.account), &st->gone, true);
    return OK;
}

/* Somebody else may have been faster, or its own ringing: then it is looked at again. */
static enum err change_ended(struct procedure *p)
{
    struct remindme_write *st = p->state;
    if (p->err == ERR_CONFLICT && ++st->tries < TRIES_MAX) {
        procedure_goto(p, 0);
        return OK;
    }
    return p->err == ERR_NOT_FOUND ? no_access(p) : p->err;
}

static enum err update_answer(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct reminder r = {0};
    TRY(field_unpack(reminder_fields, buf_bytes(&p->answer.body), &r));
    struct procedure_context ctx;
    add_reminder(facade_json(p->reply, 200), &r, number_of(procedure_context(&ctx, p), r.id), in->route->variant);
    return OK;
}

static enum err delete_answer(struct procedure *p)
{
    remindme_say(p->reply, 200, "msg", "Item deleted successfully");
    return OK;
}

static const struct step create_steps[] = {{"command", create_command, false}, {"answer", create_answer, false}, {0}};
static const struct step update_steps[] = {{"find", change_find, false},
                                           {"command", update_command, false},
                                           {"ended", change_ended, true},
                                           {"answer", update_answer, false},
                                           {0}};
static const struct step delete_steps_[] = {{"find", change_find, false},
                                            {"command", delete_command, false},
                                            {"ended", change_ended, true},
                                            {"answer", delete_answer, false},
                                            {0}};

/* ---- failures ---- */

static const char *const methods[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "OTHER"};

static void refuse_field(const struct facade_failure *why, struct reply *reply)
{
    const char *field = why->pointer != NULL && why->pointer[0] == '/' ? why->pointer + 1 : "non_field_errors";
    remindme_say_field(reply, field, why->detail != NULL ? why->detail : "Invalid.");
}

static void fail(const struct facade_failure *why, struct reply *reply)
{
    char text[320];
    switch (why->err) {
    case ERR_UNAUTHORIZED:
        /* 403: the framework says 401 only with a WWW-Authenticate, and none was configured */
        remindme_say(reply, 403, "detail", "You are not logged in! Or Token Expired Log in again.");
        return;
    case ERR_FORBIDDEN: remindme_say(reply, 403, "msg", "You do not have access to this item!"); return;
    case ERR_CROSS_SITE:
        remindme_say(reply, 403, "detail", "CSRF Failed: Origin checking failed."); /* as the framework has it */
        return;
    case ERR_NOT_FOUND: remindme_say(reply, 404, "detail", "Not found."); return;
    case ERR_METHOD_NOT_ALLOWED:
        (void)snprintf(text, sizeof text, "Method \"%s\" not allowed.", methods[why->method]);
        remindme_say(reply, 405, "detail", text);
        return;
    case ERR_INVALID_JSON:
        (void)snprintf(text, sizeof text, "JSON parse error - %s", why->detail == NULL ? "" : why->detail);
        remindme_say(reply, 400, "detail", text);
        return;
    case ERR_USERNAME_TAKEN: remindme_say_field(reply, "username", "user with this username already exists."); return;
    case ERR_EMAIL_TAKEN: remindme_say_field(reply, "email", "user with this email already exists."); return;
    case ERR_INVALID_FIELDS: refuse_field(why, reply); return;
    default: remindme_say(reply, reply->status, "detail", err_title(why->err)); return;
    }
}

/* ---- routes ---- */

#define PAGE(path, name, steps) FACADE_OPEN(METHOD_GET, path, OPEN_NO_USER_DATA, name, steps, 0, FIRST)
#define ENTRY(path, name, steps, does) FACADE_ENTRY(path, name, steps, struct remindme_login, does)
#define ME(path)                                                                                                \
    FACADE_ROUTE(METHOD_GET, path, "me", FIRST, .type = OP_QUERY, .role = ROLE_USER, .address = caller_address, \
                 .query = remindme_me_query)
#define LIST(path, variant) FACADE_LIST(path, "list", list_query, variant)
#define DETAIL(path_, variant_)                 \
    {                                           \
        .op = {.type = OP_QUERY,                \
               .name = "detail",                \
               .scope = OPEN_UNLESS_PRIVATE,    \
               .method = METHOD_GET,            \
               .path = (path_),                 \
               .address = detail_address,       \
               .query = detail_query},          \
        .variant = (variant_), .optional = true \
    }
#define LOGOUT(path_, variant_)                 \
    {                                           \
        .op = {.type = OP_PROCEDURE,            \
               .name = "logout",                \
               .scope = OPEN_NO_USER_DATA,      \
               .method = METHOD_POST,           \
               .path = (path_),                 \
               .steps = remindme_logout_steps}, \
        .variant = (variant_), .optional = true \
    }
#define WRITE(method, path, name, steps, variant) \
    FACADE_PROCEDURE(method, path, ROLE_USER, name, steps, sizeof(struct remindme_write), variant)

static const struct facade_route routes[] = {
    PAGE("/", "home", remindme_home_steps),
    PAGE("/login/", "login_page", remindme_login_page_steps),
    PAGE("/register/", "register_page", remindme_register_page_steps),
    PAGE("/api/", "routes", remindme_routes_steps),
    ENTRY("/api/user-register/", "register", remindme_register_steps, OP_CREATES_ACCOUNT),
    ENTRY("/api/user-login/", "login", remindme_login_steps, OP_STARTS_SESSION),
    LOGOUT("/api/user-logout/", FIRST),
    ME("/api/current-user/"),
    LIST("/api/task-list/", FIRST),
    DETAIL("/api/task-detail/{id}/", FIRST),
    WRITE(METHOD_POST, "/api/task-create/", "create", create_steps, FIRST),
    WRITE(METHOD_POST, "/api/task-update/{id}/", "update", update_steps, FIRST),
    WRITE(METHOD_DELETE, "/api/task-delete/{id}/", "delete", delete_steps_, FIRST),
    PAGE("/api/overview/", "routes", remindme_routes_steps),
    ENTRY("/api/signup/", "register", remindme_register_steps, OP_CREATES_ACCOUNT),
    ENTRY("/api/login/", "login", remindme_login_steps, OP_STARTS_SESSION),
    LOGOUT("/api/logout/", SECOND),
    ME("/api/profile/"),
    LIST("/api/reminder/", SECOND),
    DETAIL("/api/reminder/{id}/", SECOND),
    WRITE(METHOD_POST, "/api/create-reminder/", "create", create_steps, SECOND),
    WRITE(METHOD_POST, "/api/update-reminder/{id}/", "update", update_steps, SECOND),
    WRITE(METHOD_DELETE, "/api/delete-reminder/{id}/", "delete", delete_steps_, SECOND),
    {.op = {.path = NULL}}};

const struct facade remindme_facade = {.name = "remindme",
                                       .cookie = "jwt",
                                       .body_max = LIMIT_BODY_BYTES,
                                       .partitions_max = FACADE_INT_PARTITIONS,
                                       .read_body = facade_read_strictly,
                                       .routes = routes,
                                       .fail = fail};
