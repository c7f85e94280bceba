/* tasks-assignment (Aalto MOSAIC): users and tasks of a team, for clients of its API on port 3000. See facades.md. */
#include "actors/facades/tasks/tasks.h"

#include <stdio.h>

#include "actors/facades/facade_id.h"
#include "actors/facades/limits.h"
#include "actors/reminders/assignment.h"
#include "actors/reminders/body.h"
#include "actors/reminders/limits.h"
#include "actors/reminders/listed.h"
#include "actors/reminders/role.h"
#include "actors/shared/steps.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/base/when.h"

/* ---- answers ---- */

void tasks_add_id(struct query_context *ctx, struct buf *out, const char *name, struct id id)
{
    char hex[FACADE_HEX_BYTES];
    facade_hex(id, hex);
    struct bytes old = import_old_id(ctx, PRODUCT_TASKS, id);
    json_out_text(out, name, old.len > 0 ? old : bytes_of(hex, sizeof hex));
}

void tasks_error(struct reply *reply, int status, const char *error, const char *message)
{
    struct buf *out = facade_json(reply, status);
    json_out_open(out, NULL, '{');
    json_out_text(out, "error", bytes_str(error));
    json_out_text(out, "message", bytes_str(message));
    buf_add_char(out, '}');
}

static struct buf *open_error(struct reply *reply, const char *name)
{
    struct buf *out = facade_json(reply, 500);
    json_out_open(out, NULL, '{');
    json_out_open(out, "error", '{');
    json_out_text(out, "name", bytes_str(name));
    return out;
}

static void close_error(struct buf *out, struct bytes message)
{
    json_out_text(out, "message", message);
    buf_add_char(out, '}');
    json_out_text(out, "message", BYTES_LIT("Internal server error"));
    buf_add_char(out, '}');
}

void tasks_cast_error(struct reply *reply, const char *kind, struct bytes value, const char *path)
{
    struct buf message = {0}, quoted = {0};
    struct buf *out = open_error(reply, "CastError");
    value = facade_cut(value, 200);
    buf_printf(&quoted, "\"%.*s\"", (int)value.len, (const char *)value.ptr);
    buf_printf(&message, "Cast to %s failed for value ", kind);
    buf_add_bytes(&message, buf_bytes(&quoted));
    buf_printf(&message, " at path \"%s\"", path);
    json_out_text(out, "stringValue", buf_bytes(&quoted));
    json_out_text(out, "kind", bytes_str(kind));
    json_out_text(out, "value", value);
    json_out_text(out, "path", bytes_str(path));
    close_error(out, buf_bytes(&message));
    buf_free(&message);
    buf_free(&quoted);
}

enum err tasks_view_open(struct query_context *ctx, bool ordinary, struct tasks_view **out)
{
    struct tasks_view *view = arena_zalloc(ctx->arena, sizeof *view);
    struct id me = ctx->caller.account;
    view->ctx = ctx;
    view->budget = LIMIT_ANSWER_ROWS;
    enum err err = account_find(ctx->rows(ctx, id_partition(me)), me, &view->me);
    view->admin = view->me.role == 1 && !ordinary;
    *out = view;
    return err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err;
}

static const char *const statuses[] = {[TODO] = "to Do", [DOING] = "Doing", [DONE] = "Done"};

enum err tasks_add_task(struct query_context *ctx, struct tasks_view *view, struct buf *out, const char *name,
                        const struct reminder *r)
{
    json_out_open(out, name, '{');
    tasks_add_id(ctx, out, "_id", r->id);
    json_out_text(out, "title", r->title);
    json_out_text(out, "status", bytes_str(statuses[r->status]));
    if (!id_is_none(r->assignee_id)) {
        if (view != NULL) {
            TRY(tasks_add_assignee(view, out, "assignedTo", r->assignee_id));
        } else {
            tasks_add_id(ctx, out, "assignedTo", r->assignee_id);
        }
    }
    if (FIELD_HAS(reminder_fields, r, struct reminder, due_at)) {
        json_out_time(out, "deadline", r->due_at);
    }
    json_out_time(out, "createdAt", r->created_at);
    json_out_time(out, "updatedAt", r->updated_at);
    json_out_int(out, "__v", 0);
    buf_add_char(out, '}');
    return OK;
}

/* ---- reading ---- */

enum err tasks_add_list(struct tasks_view *view, const struct facade_ids *ids,
                        enum err (*add)(struct tasks_view *view, struct buf *out, struct id id), struct reply *reply)
{
    struct buf items = {0};
    size_t begins[FACADE_LIST + 1] = {0}, len = 0;
    enum err err = OK;
    for (; err == OK && len < ids->len && items.len < LIMIT_ANSWER_BYTES; len++) {
        err = add(view, &items, ids->list[len]);
        begins[len + 1] = items.len;
    }
    struct buf *out = facade_json(reply, 200);
    json_out_open(out, NULL, '[');
    for (size_t i = err == OK ? len : 0; i > 0; i--) {
        size_t comma = i > 1; /* behind the item before */
        struct bytes item = bytes_of(items.ptr + begins[i - 1] + comma, begins[i] - begins[i - 1] - comma);
        json_out_raw(out, NULL, item);
    }
    buf_add_char(out, ']');
    buf_free(&items);
    return err;
}

static enum err add_listed(struct tasks_view *view, struct buf *out, struct id id)
{
    struct reminder r = {0};
    struct bytes packed;
    TRY(reminder_load(view->ctx->rows(view->ctx, id_partition(id)), id, &r, &packed));
    return tasks_add_task(view->ctx, view, out, NULL, &r);
}

static enum err list_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct tasks_list_in *in = raw;
    struct tasks_view *view;
    struct facade_ids ids;
    TRY(tasks_view_open(ctx, in->ordinary, &view));
    TRY(facade_reminders(ctx, FACADE_OWN | FACADE_PUBLIC | FACADE_ASSIGNED, ctx->caller.account, FACADE_LIST,
                         &view->budget, &ids));
    return tasks_add_list(view, &ids, add_listed, reply);
}

static const struct field list_fields[] = {FIELD_BOOL(1, tasks_list_in, ordinary, 0), FIELDS_END};
#define LIST_OP(name_, query_)                                                  \
    {                                                                           \
        .type = OP_QUERY, .flags = OP_LONG, .name = (name_), .in = list_fields, \
        .in_size = sizeof(struct tasks_list_in), .query = (query_)              \
    }
static const struct op tasks_op = LIST_OP("tasks", list_query), users_op = LIST_OP("users", tasks_users_query);

/* The route names the query. */
static enum err list_ask(struct procedure *p)
{
    const struct facade_in *in = p->in;
    procedure_query(p, in->route->own, &(struct tasks_list_in){.set.has = 1, .ordinary = in->ordinary});
    return OK;
}

static const struct step list_steps[] = {
    {"read", step_read_all, false}, {"ask", list_ask, false}, {"answer", procedure_answer, false}, {0}};

/* The task that the caller may see. ERR_NOT_FOUND. */
static enum err find_task(struct query_context *ctx, struct bytes text, struct reminder *out)
{
    struct bytes packed;
    struct id id;
    TRY(facade_id_find(ctx, PRODUCT_TASKS, THING_REMINDER, text, &id));
    TRY(reminder_load(ctx->rows(ctx, id_partition(id)), id, out, &packed));
    return reminder_require(ctx->rows(ctx, id_partition(id)), out, ctx->caller.account, REMINDER_READER);
}

static enum err get_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct facade_in *in = raw;
    struct tasks_view *view;
    struct reminder r = {0};
    struct id least;
    TRY(tasks_view_open(ctx, in->ordinary, &view));
    if (!facade_hex_parse(in->params[0], &least)) {
        tasks_cast_error(reply, "ObjectId", in->params[0], "_id");
        return OK;
    }
    enum err err = find_task(ctx, in->params[0], &r);
    if (err == OK) {
        err = reminder_require_read(ctx, &r);
    }
    struct buf *out = facade_json(reply, 200);
    if (err == ERR_NOT_FOUND) {
        json_out_null(out, NULL);
        return OK;
    }
    TRY(err);
    return tasks_add_task(view->ctx, view, out, NULL, &r);
}

/* ---- what a client sends ---- */

struct task_write {
    struct reminder_body sent, body; /* the body is what was sent, and what becomes of the times */
    struct reminder_id gone;
    struct bytes task, assignee; /* their ids, as the client has them */
    struct bytes before;         /* DELETE: the task as it was */
    unsigned tries;
    bool day; /* the deadline is one */
};
enum { TRIES_MAX = 10 };

#define NULL_BODY(body_, member) ((body_)->set.null |= BODY_BIT(member))

static bool take_status(struct bytes text, int *out)
{
    for (int i = TODO; i <= DONE; i++) {
        if (bytes_is_nocase(text, statuses[i]) || bytes_is_nocase(text, reminder_statuses[i])) {
            *out = i;
            return true;
        }
    }
    return false;
}

/* As JavaScript reads dates: a day alone, or without seconds or a zone; and milliseconds, as a number or, since forms
 * have none, as digits that are no day. */
static bool take_date(struct bytes text, enum form_type type, int64_t *out, bool *out_is_day)
{
    uint64_t number;
    char copy[64];
    *out_is_day = when_parse_day(text, out);
    if (*out_is_day) {
        return true;
    }
    if ((type == FORM_NUMBER || text.len > 8) && text_parse_u64(text, &number) && number <= 253402300799999) {
        *out = (int64_t)number;
        return true;
    }
    if (text.len < 16 || text.len > 40) {
        return false;
    }
    memcpy(copy, text.ptr, text.len);
    copy[text.len] = 0;
    const char *time = copy + 11;
    if (strlen(copy) != text.len || strchr("Tt ", copy[10]) == NULL) {
        return false;
    }
    bool zone = strpbrk(time, "zZ+-") != NULL;
    bool seconds = strlen(time) > 5 && time[5] == ':';
    copy[10] = 'T';
    if (!seconds) {
        memmove(copy + 19, copy + 16, strlen(copy + 16) + 1);
        memcpy(copy + 16, ":00", 3);
    }
    if (!zone) {
        memcpy(copy + strlen(copy), "Z", 2);
    }
    return when_parse(bytes_str(copy), out);
}

static bool is_empty(const struct form_member *member)
{
    return member->type == FORM_NULL || (member->type == FORM_TEXT && member->text.len == 0);
}

/* Title and status; false: the answer is made. */
static bool take_words(struct procedure *p, struct reminder_body *body)
{
    const struct facade_in *in = p->in;
    struct bytes title = facade_line(form_text(&in->form, "title"), p->arena);
    if (text_chars(title) > LIMIT_TITLE_CHARS) {
        close_error(open_error(p->reply, "ValidationError"), BYTES_LIT("title: at most 200 characters"));
        return false;
    }
    if (title.len > 0) {
        BODY_SET(body, title, title);
    }
    if (form_find(&in->form, "status") != NULL) {
        int status = TODO;
        (void)take_status(form_text(&in->form, "status"),
                          &status); /* any text upstream: what is none of ours is to Do */
        BODY_SET(body, status, status);
    }
    return true;
}

static bool take_deadline(struct procedure *p, struct task_write *st)
{
    struct reminder_body *body = &st->sent;
    const struct facade_in *in = p->in;
    const struct form_member *deadline = form_find(&in->form, "deadline");
    int64_t ms;
    if (deadline == NULL) {
        return true;
    }
    if (is_empty(deadline)) {
        NULL_BODY(body, due_at);
        return true;
    }
    if (!take_date(deadline->text, deadline->type, &ms, &st->day)) {
        tasks_cast_error(p->reply, "date", deadline->text, "deadline");
        return false;
    }
    BODY_SET(body, due_at, ms);
    body->all_day = st->day;
    return true;
}

/* The id, or a whole user as GET gave it. */
static bool take_assignee(struct procedure *p, struct task_write *st)
{
    const struct facade_in *in = p->in;
    const struct form_member *assignee = form_find(&in->form, "assignedTo");
    const struct form_member *inner = form_find(&in->form, "assignedTo._id");
    if (assignee == NULL) {
        return true;
    }
    if (is_empty(assignee)) {
        NULL_BODY(&st->sent, assignee);
        return true;
    }
    struct bytes text = inner != NULL ? inner->text : assignee->text;
    struct id least;
    st->assignee = text;
    if (!facade_hex_parse(text, &least)) {
        tasks_cast_error(p->reply, "ObjectId", text, "assignedTo");
        return false;
    }
    return true;
}

/* ---- writing ---- */

static enum err write_begin(struct procedure *p)
{
    struct task_write *st = p->state;
    if (!take_words(p, &st->sent) || !take_deadline(p, st) || !take_assignee(p, st)) {
        return procedure_done(p);
    }
    BODY_SET(&st->sent, of_tasks, true);
    unsigned partition;
    if (facade_partition(PRODUCT_TASKS, st->assignee, p->partitions, &partition) == OK) {
        procedure_read(p, partition);
    }
    return OK;
}

static enum err write_assignee(struct procedure *p)
{
    struct task_write *st = p->state;
    struct account account = {0};
    struct id id;
    struct procedure_context ctx;
    if (st->assignee.len == 0) {
        return OK;
    }
    enum err err = facade_id_find(procedure_context(&ctx, p), PRODUCT_TASKS, THING_ACCOUNT, st->assignee, &id);
    err = err == OK ? account_find(procedure_rows(p, id_partition(id)), id, &account) : err;
    if (err == ERR_NOT_FOUND) {
        close_error(open_error(p->reply, "TypeError"), BYTES_LIT("assignedTo: user not found"));
        return procedure_done(p);
    }
    TRY(err);
    BODY_SET(&st->sent, assignee, arena_copy(p->arena, account.username));
    BODY_SET(&st->sent, assignee_id, id);
    return assignment_prepare(p, id);
}

static enum err create_command(struct procedure *p)
{
    struct task_write *st = p->state;
    BODY_SET(&st->sent, public, true); /* upstream everybody sees every task */
    if (st->sent.title.len == 0) {
        BODY_SET(&st->sent, title, BYTES_LIT("untitled"));
    }
    st->sent.set.null = 0;
    st->body = st->sent;
    TRY(reminder_schedule(p, NULL, true, &st->sent, &st->body));
    TRY(assignment_admit(p, p->caller.account, NULL, &st->body));
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_CREATE, address_of_account(&p->caller.account), &st->body, true);
    return OK;
}

static enum err write_answer(struct procedure *p)
{
    struct reminder r = {0};
    TRY(field_unpack(reminder_fields, buf_bytes(&p->answer.body), &r));
    struct procedure_context ctx;
    return tasks_add_task(procedure_context(&ctx, p), NULL, facade_json(p->reply, 200), NULL, &r);
}

static enum err no_task(struct procedure *p)
{
    json_out_null(facade_json(p->reply, 200), NULL);
    return procedure_done(p);
}

/* The user is read for every request, as upstream: a token may be better than its account. */
static enum err caller_read(struct procedure *p)
{
    procedure_read(p, id_partition(p->caller.account));
    return OK;
}

static enum err caller_known(struct procedure *p)
{
    struct account account = {0};
    enum err err = account_find(procedure_rows(p, id_partition(p->caller.account)), p->caller.account, &account);
    return err == ERR_NOT_FOUND ? ERR_UNAUTHORIZED : err;
}

static enum err change_find(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct task_write *st = p->state;
    struct id least;
    unsigned partition;
    st->task = in->params[0];
    if (!facade_hex_parse(st->task, &least)) {
        tasks_cast_error(p->reply, "ObjectId", in->params[0], "_id");
        return procedure_done(p);
    }
    if (facade_partition(PRODUCT_TASKS, st->task, p->partitions, &partition) != OK) {
        return no_task(p);
    }
    procedure_read(p, partition);
    return OK;
}

/* The actor of a task is its creator's account. */
static struct address actor_of(struct procedure *p, const struct reminder *r)
{
    return (struct address){id_partition(r->id), arena_copy(p->arena, id_bytes(&r->owner))};
}

/* The response to a change shows the task, so nobody changes one that is withheld from them. */
static enum err find_task_to_change(struct query_context *ctx, struct bytes text, struct reminder *out)
{
    TRY(find_task(ctx, text, out));
    enum err err = reminder_require_read(ctx, out);
    return err == ERR_NOT_FOUND ? ERR_FORBIDDEN : err;
}

static enum err change_command(struct procedure *p)
{
    struct task_write *st = p->state;
    struct procedure_context ctx;
    struct reminder r = {0};
    enum err err = find_task_to_change(procedure_context(&ctx, p), st->task, &r);
    if (err == ERR_NOT_FOUND) {
        return no_task(p);
    }
    TRY(err);
    BODY_SET(&st->sent, id, r.id);
    st->sent.all_day = st->day || (r.all_day && st->sent.due_at == r.due_at); /* a day is shown as its midnight */
    st->body = st->sent;
    TRY(reminder_schedule(p, &r, false, &st->sent, &st->body));
    TRY(assignment_check_editor(p, &r));
    listed_charge(p, &r);
    TRY(assignment_admit(p, p->caller.account, &r, &st->body));
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_PATCH, actor_of(p, &r), &st->body, true);
    return OK;
}

static enum err delete_command(struct procedure *p)
{
    struct task_write *st = p->state;
    struct procedure_context ctx;
    struct reminder r = {0};
    struct buf json = {0};
    enum err err = find_task_to_change(procedure_context(&ctx, p), st->task, &r);
    if (err == ERR_NOT_FOUND) {
        return no_task(p);
    }
    TRY(err);
    TRY(tasks_add_task(&ctx.ctx, NULL, &json, NULL, &r)); /* fails only where users are looked up */
    st->before = arena_copy(p->arena, buf_bytes(&json));
    buf_free(&json);
    FIELD_SET(reminder_id_in, &st->gone, struct reminder_id, id, r.id);
    FIELD_SET(reminder_id_in, &st->gone, struct reminder_id, of_tasks, true);
    procedure_command(p, KIND_REMINDERS, REMINDER_DO_DELETE, actor_of(p, &r), &st->gone, true);
    return OK;
}

static enum err delete_answer(struct procedure *p)
{
    struct task_write *st = p->state;
    json_out_raw(facade_json(p->reply, 200), NULL, st->before);
    return OK;
}

enum { PUT_FIND = 4 }; /* row of put_steps */

/* Somebody else was faster: gone is as if it had been gone before; changed is looked at again. */
static enum err change_ended(struct procedure *p)
{
    struct task_write *st = p->state;
    if (p->err == ERR_CONFLICT && ++st->tries < TRIES_MAX) {
        procedure_goto(p, PUT_FIND);
        return OK;
    }
    return p->err == ERR_NOT_FOUND ? no_task(p) : p->err;
}

static enum err delete_ended(struct procedure *p)
{
    return p->err == ERR_NOT_FOUND ? no_task(p) : p->err;
}

static const struct step create_steps[] = {{"begin", write_begin, false},
                                           {"assignee", write_assignee, false},
                                           {"command", create_command, false},
                                           {"answer", write_answer, false},
                                           {0}};
static const struct step put_steps[] = {
    {"caller", caller_read, false},      {"known", caller_known, false},  {"begin", write_begin, false},
    {"assignee", write_assignee, false}, {"find", change_find, false},    {"command", change_command, false},
    {"ended", change_ended, true},       {"answer", write_answer, false}, {0}};
static const struct step delete_steps_[] = {{"caller", caller_read, false},
                                            {"known", caller_known, false},
                                            {"find", change_find, false},
                                            {"command", delete_command, false},
                                            {"ended", delete_ended, true},
                                            {"answer", delete_answer, false},
                                            {0}};

/* ---- failures ---- */

static void add_html(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        switch (text.ptr[i]) {
        case '<': buf_add_lit(out, "&lt;"); break;
        case '>': buf_add_lit(out, "&gt;"); break;
        case '&': buf_add_lit(out, "&amp;"); break;
        case '"': buf_add_lit(out, "&quot;"); break;
        default: buf_add_char(out, (char)text.ptr[i]); break;
        }
    }
}

/* The framework's own page. */
static void html(struct reply *reply, const char *name, const char *detail)
{
    facade_text(reply, reply->status, "text/html; charset=utf-8",
                "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n<title>Error</title>\n</head>\n"
                "<body>\n<pre>");
    add_html(&reply->body, bytes_str(name));
    buf_add_lit(&reply->body, ": ");
    add_html(&reply->body, bytes_str(detail));
    buf_add_lit(&reply->body, "</pre>\n</body>\n</html>\n");
}

static void fail(const struct facade_failure *why, struct reply *reply)
{
    char error[32];
    switch (why->err) {
    case ERR_UNAUTHORIZED: facade_text(reply, 401, "text/plain; charset=utf-8", "Unauthorized"); return;
    case ERR_INVALID_JSON: html(reply, "SyntaxError", why->detail == NULL ? "" : why->detail); return;
    case ERR_TOO_LARGE: html(reply, "PayloadTooLargeError", "request entity too large"); return;
    case ERR_FORBIDDEN:
        tasks_error(reply, 403, "error 403 unathorized", "You are not authorized to perform this operation!");
        return;
    case ERR_NOT_FOUND:
    case ERR_METHOD_NOT_ALLOWED: {
        struct buf *out = facade_json(reply, 404);
        buf_add_lit(out, "{\"erro\":\"error 404\",\"message\":\"not found\"}");
        return;
    }
    case ERR_INVALID_FIELDS:
        if (why->pointer != NULL && strcmp(why->pointer, "/password") == 0) {
            tasks_error(reply, 400, "error 400", why->detail);
            return;
        }
        break;
    default: break;
    }
    (void)snprintf(error, sizeof error, "error %d", reply->status);
    tasks_error(reply, reply->status, error, reply->status == 500 ? "Internal server error" : err_title(why->err));
}

/* ---- routes ---- */

#define ENTRY(path, name, steps, does) FACADE_ENTRY(path, name, steps, struct tasks_login, does)
#define QUERY(path, name, query) FACADE_LIST(path, name, query, 0)
#define LIST(path_, name_, op_)      \
    {                                \
        .op = {.method = METHOD_GET, \
               .path = (path_),      \
               .name = (name_),      \
               .type = OP_PROCEDURE, \
               .role = ROLE_USER,    \
               .steps = list_steps}, \
        .own = &(op_)                \
    }
#define WRITE(method, path, name, steps) \
    FACADE_PROCEDURE(method, path, ROLE_USER, name, steps, sizeof(struct task_write), 0)

static const struct facade_route routes[] = {ENTRY("/users/signup", "signup", tasks_signup_steps, OP_CREATES_ACCOUNT),
                                             ENTRY("/users/login", "login", tasks_login_steps, OP_STARTS_SESSION),
                                             LIST("/users", "users", users_op),
                                             QUERY("/users/{id}", "user", tasks_user_query),
                                             LIST("/tasks", "tasks", tasks_op),
                                             QUERY("/tasks/{id}", "task", get_query),
                                             WRITE(METHOD_POST, "/tasks", "create", create_steps),
                                             WRITE(METHOD_PUT, "/tasks/{id}", "change", put_steps),
                                             WRITE(METHOD_DELETE, "/tasks/{id}", "delete", delete_steps_),
                                             {.op = {.path = NULL}}};

const struct facade tasks_facade = {.name = "tasks",
                                    .body_max = 100 * 1024,
                                    .slash_free = true,
                                    .takes_weak_passwords = true,
                                    .routes = routes,
                                    .fail = fail};
