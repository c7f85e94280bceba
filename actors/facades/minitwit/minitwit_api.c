/* The API of MiniTwit's load generator. Each request says the number of the action that it carries out (`latest`),
 * which is stored before anything else is looked at; then the gate's password is. */
#include "actors/auth/verification.h"
#include "actors/facades/minitwit/minitwit.h"
#include "actors/shared/steps.h"
#include "node/base/json_out.h"
#include "node/base/limits.h"
#include "node/base/text.h"

enum { LIST_DEFAULT = 100 };

/* ---- answers: members in the order of the alphabet, a line feed behind ---- */

static void say(struct reply *reply, int status, const char *text)
{
    struct buf *out = facade_json(reply, status);
    json_out_open(out, NULL, '{');
    json_out_str(out, "error_msg", text);
    json_out_int(out, "status", status);
    buf_add_lit(out, "}\n");
}

static enum err refuse(struct procedure *p, int status, const char *text)
{
    say(p->reply, status, text);
    return procedure_done(p);
}

static enum err no_user(struct procedure *p, enum err err)
{
    return err == ERR_NOT_FOUND ? refuse(p, 404, "User not found") : err;
}

static enum err done(struct procedure *p)
{
    p->reply->status = 204;
    return procedure_done(p);
}

/* ---- what all routes begin with ---- */

/* A number as Python's int() takes it, if we can store it. */
static bool parse_number(struct bytes text, int64_t *out)
{
    uint64_t number;
    text = bytes_trim(text);
    if (text.len == 0) {
        return false;
    }
    bool minus = text.ptr[0] == '-', sign = minus || text.ptr[0] == '+';
    if (!text_parse_u64(bytes_of(text.ptr + sign, text.len - sign), &number) || number > INT64_MAX) {
        return false;
    }
    *out = minus ? -(int64_t)number : (int64_t)number;
    return true;
}

static enum err store_latest(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct minitwit_state *st = p->state;
    if (parse_number(form_text(&in->query, "latest"), &st->latest)) {
        procedure_coalesce(p, KIND_PEOPLE, PEOPLE_LATEST, latest_address(p->partitions),
                           bytes_of(&st->latest, sizeof st->latest));
    }
    return OK;
}

static enum err pass_gate(struct procedure *p)
{
    const struct facade_in *in = p->in;
    if (!in->admitted) {
        return refuse(p, 403, "You are not authorized to use this resource!");
    }
    return in->refused == OK ? OK : refuse(p, err_status(in->refused), err_title(in->refused));
}

/* ---- latest ---- */

static enum err latest_read(struct procedure *p)
{
    procedure_read(p, latest_address(p->partitions).partition);
    return OK;
}

static enum err latest_answer(struct procedure *p)
{
    int64_t latest;
    TRY(latest_load(procedure_rows(p, latest_address(p->partitions).partition), &latest));
    struct buf *out = facade_json(p->reply, 200);
    json_out_open(out, NULL, '{');
    json_out_int(out, "latest", latest);
    buf_add_lit(out, "}\n");
    return OK;
}

static const struct step latest_steps[] = {{"read", latest_read, false}, {"answer", latest_answer, false}, {0}};

/* ---- register: without the gate ---- */

static enum err register_begin(struct procedure *p)
{
    const struct facade_in *in = p->in;
    if (in->refused != OK) {
        return refuse(p, err_status(in->refused), err_title(in->refused));
    }
    const char *why = minitwit_take_signup(p, form_text(&in->form, "username"), form_text(&in->form, "email"),
                                           form_text(&in->form, "pwd"));
    return why == NULL ? OK : refuse(p, 400, why);
}

static const struct step register_rest[] = {{"done", done, false}, {0}};

static enum err register_account(struct procedure *p)
{
    bool taken;
    TRY(minitwit_is_taken(p, &taken));
    if (taken) {
        return refuse(p, 400, MINITWIT_TAKEN);
    }
    minitwit_sign_up(p, register_rest);
    return OK;
}

static const struct step register_steps[] = {
    {"latest", store_latest, false}, {"begin", register_begin, false}, {"account", register_account, false}, {0}};

/* ---- messages ---- */

/* How many are asked for: any number, or the usual one. */
static unsigned list_length(const struct facade_in *in)
{
    int64_t number;
    if (!parse_number(form_text(&in->query, "no"), &number)) {
        return LIST_DEFAULT;
    }
    return number < 0 || number > FACADE_LIST ? FACADE_LIST : (unsigned)number;
}

static enum err add_posts(struct buf *out, struct bytes records)
{
    struct message post = {0};
    enum err err;
    json_out_open(out, NULL, '[');
    while ((err = facade_next(&records, message_fields, &post)) == OK) {
        json_out_open(out, NULL, '{');
        json_out_text(out, "content", post.text);
        json_out_int(out, "pub_date", post.created_at / 1000);
        json_out_text(out, "user", post.author);
        buf_add_char(out, '}');
        post = (struct message){0};
    }
    buf_add_lit(out, "]\n");
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err answer_posts(struct procedure *p)
{
    return add_posts(facade_json(p->reply, 200), buf_bytes(&p->answer.body));
}

static enum err find_posts(struct procedure *p, enum minitwit_from from, struct id who)
{
    unsigned limit = list_length(p->in);
    if (limit == 0) {
        TRY(add_posts(facade_json(p->reply, 200), BYTES_NONE));
        return procedure_done(p);
    }
    minitwit_find_posts(p, from, who, limit, BYTES_NONE);
    return OK;
}

static enum err list_public(struct procedure *p)
{
    return find_posts(p, MINITWIT_PUBLIC, (struct id){{0}});
}

static enum err list_wall(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account account;
    enum err err = minitwit_find(p, in->params[0], &account);
    return err == OK ? find_posts(p, MINITWIT_WALL, account.id) : no_user(p, err);
}

#define GATE                         \
    {"latest", store_latest, false}, \
    {                                \
        "gate", pass_gate, false     \
    }
enum { BEHIND_GATE = 2 }; /* the row behind both */
static const struct step public_steps[] = {
    GATE, {"read", step_read_all, false}, {"list", list_public, false}, {"answer", answer_posts, false}, {0}};
static const struct step wall_steps[] = {
    GATE, {"read", step_read_all, false}, {"list", list_wall, false}, {"answer", answer_posts, false}, {0}};

static enum err post(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account author;
    struct bytes text = form_text(&in->form, "content");
    enum err err = minitwit_find(p, in->params[0], &author);
    if (err == ERR_NOT_FOUND && minitwit_looks_again(p, BEHIND_GATE)) {
        return OK;
    }
    if (err != OK) {
        return no_user(p, err);
    }
    TRY(verification_check(p, author.id));
    return text.len == 0 ? refuse(p, 400, "You have to enter a message") : minitwit_post(p, &author, text);
}

static const struct step post_steps[] = {GATE, {"post", post, false}, {"done", done, false}, {0}};

/* ---- follows ---- */

/* The id is that of the followed account, and the rows those of its partition. */
static bool want_follow(void *ctx, const struct page_row *row, struct bytes *out_packed, enum err *out_err)
{
    (void)ctx;
    enum err err = minitwit_shows(row->rows, row->id);
    *out_err = err == ERR_NOT_FOUND ? OK : err;
    *out_packed = row->value;
    return err == OK;
}

static enum err find_follows(struct procedure *p, const struct account *account, struct reply *out)
{
    struct procedure_context ctx;
    struct page page;
    unsigned limit = list_length(p->in);
    if (limit == 0) {
        return OK;
    }
    TRY(page_open(&page, procedure_context(&ctx, p), limit, BYTES_NONE));
    page_add(&page, id_partition(account->id), TABLE_FOLLOW, id_bytes(&account->id));
    return page_fill(&page, follow_fields, want_follow, NULL, out);
}

static enum err list_follows(struct procedure *p)
{
    const struct facade_in *in = p->in;
    struct account account;
    struct reply found = {0};
    enum err err = minitwit_find(p, in->params[0], &account);
    if (err != OK) {
        return no_user(p, err);
    }
    err = find_follows(p, &account, &found);
    struct buf *out = facade_json(p->reply, 200);
    struct bytes records = buf_bytes(&found.body);
    json_out_open(out, NULL, '{');
    json_out_open(out, "follows", '[');
    while (err == OK) {
        struct follow follow = {0};
        err = facade_next(&records, follow_fields, &follow);
        if (err == OK) {
            json_out_text(out, NULL, follow.username);
        }
    }
    buf_add_lit(out, "]}\n");
    reply_close(&found);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err change_follow(struct procedure *p)
{
    const struct facade_in *in = p->in;
    bool follows = form_find(&in->form, "follow") != NULL;
    struct account author, other;
    enum err err = minitwit_find(p, in->params[0], &author);
    if (err == OK && !follows && form_find(&in->form, "unfollow") == NULL) {
        return refuse(p, 400, "Name the user to follow or unfollow");
    }
    err = err == OK ? minitwit_find(p, form_text(&in->form, follows ? "follow" : "unfollow"), &other) : err;
    if (err == ERR_NOT_FOUND && minitwit_looks_again(p, BEHIND_GATE)) {
        return OK;
    }
    if (err != OK) {
        return no_user(p, err);
    }
    TRY(verification_check(p, author.id));
    minitwit_follow(p, &author, &other, follows);
    return OK;
}

static const struct step follows_steps[] = {GATE, {"read", step_read_all, false}, {"list", list_follows, false}, {0}};
static const struct step follow_steps[] = {GATE, {"follow", change_follow, false}, {"done", done, false}, {0}};

/* ---- the facade ---- */

static void fail(const struct facade_failure *why, struct reply *reply)
{
    bool taken = why->err == ERR_USERNAME_TAKEN; /* by somebody who was a little faster */
    say(reply, taken ? 400 : reply->status,
        taken                 ? MINITWIT_TAKEN
        : why->detail != NULL ? why->detail
                              : err_title(why->err));
}

#define ROUTE(method, path, name, steps, scope) \
    FACADE_OPEN(method, path, scope, name, steps, sizeof(struct minitwit_state), 0)
static const struct facade_route routes[] = {
    ROUTE(METHOD_GET, "/latest", "latest", latest_steps, OPEN_NO_USER_DATA),
    FACADE_ENTRY("/register", "register", register_steps, struct minitwit_state, OP_CREATES_ACCOUNT),
    ROUTE(METHOD_GET, "/msgs", "list_messages", public_steps, OPEN_WITH_SECRET),
    ROUTE(METHOD_GET, "/msgs/{username}", "list_messages_of", wall_steps, OPEN_WITH_SECRET),
    ROUTE(METHOD_POST, "/msgs/{username}", "post", post_steps, OPEN_WITH_SECRET),
    ROUTE(METHOD_GET, "/fllws/{username}", "list_follows", follows_steps, OPEN_WITH_SECRET),
    ROUTE(METHOD_POST, "/fllws/{username}", "follow", follow_steps, OPEN_WITH_SECRET),
    {.op = {.path = NULL}}};

const struct facade minitwit_api_facade = {.name = "minitwit-api",
                                           .gate_user = "simulator",
                                           .gate_password = "super_safe!",
                                           .late = true,
                                           .takes_weak_passwords = true,
                                           .body_max = LIMIT_BODY_BYTES,
                                           .slash_free = true,
                                           .routes = routes,
                                           .fail = fail};
