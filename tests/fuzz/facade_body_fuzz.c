/* A request of a facade, from the parsed head to the answer. Two bytes choose the facade, the caller, the body's type,
 * whether the client knows the gate's password or is a browser, and the method; then lines: the path, the value of the
 * header that carries the token, and the body as the rest. The route's own steps and queries run over a small state
 * with the kinds' own reducers: the invariants hold after each command, and every answer and failure has a status, a
 * type and, if it says so, JSON. */
#include "actors/auth/inner.h"
#include "actors/facades/facade.h"
#include "actors/facades/facade_id.h"
#include "actors/messages/messages.h"
#include "actors/reminders/body.h"
#include "actors/reminders/record.h"
#include "actors/reminders/reminders.h"
#include "actors/services/account_rules.h"
#include "actors/services/idempotency.h"
#include "actors/services/identity_ask.h"
#include "actors/services/known_usage.h"
#include "actors/services/leaders.h"
#include "actors/services/posts.h"
#include "actors/services/sign_in_policy.h"
#include "actors/services/tokens.h"
#include "actors/shared/coalesced.h"
#include "actors/system/system.h"
#include "node/admin/pages.h"
#include "node/api/routing/facade_http.h"
#include "node/base/json_out.h"
#include "node/base/text.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/model_rows.h"

enum { PARTITIONS = 1, NOW_S = 1800000000, STEPS_MAX = 200, DECODED_BYTES = 256 * 1024 };
static const int64_t now_ms = (int64_t)NOW_S * 1000, wall_ms = (NOW_S + 1000LL * 24 * 3600) * 1000;

/* The first byte of an input: the facade in bits 0 and 5, the caller in 1 and 4, the type of the body in 2 and 3. */
enum { REMINDME, TASKS, NOBODY = 16, MINITWIT = 32, MINITWIT_API, BROWSER = 64, ADMITTED = 128 };
static const struct facade *const tried[] = {&remindme_facade, &tasks_facade, &minitwit_facade, &minitwit_api_facade};

static const char hostile[] = "<script>&\n\"'"; /* a post that no page may show as it is */

static struct router *router;
static struct id ann, ben, nobody /* whose token outlived the account */, task;

struct world {
    struct procedure procedure;
    struct model_rows model;
    struct arena arena;
    uint64_t chance;
    uint64_t index;
    bool waiting; /* for a command: */
    enum err err;
    struct reply answer;
};

static struct world *world_of(struct procedure *procedure)
{
    return container_of(procedure, struct world, procedure);
}

/* ---- the state, and what runs on it ---- */

static enum err apply(struct world *world, const struct kind *kind, uint8_t tag, struct bytes key, struct id caller,
                      const void *in, struct reply *reply)
{
    struct buf params = {0};
    const struct op *op = kind_op(kind, tag);
    void *copy = arena_zalloc(&world->arena, op->in_size);
    CHECK(op->type == OP_COMMAND && key.len <= LIMIT_ACTOR_KEY_BYTES);
    field_pack(&params, op->in, in);
    struct bytes packed = arena_copy(&world->arena, buf_bytes(&params));
    buf_free(&params);
    CHECK(field_unpack(op->in, packed, copy) == OK);
    struct command_context ctx = {.rows = &world->model.rows,
                                  .arena = &world->arena,
                                  .partition = 1,
                                  .partitions = PARTITIONS,
                                  .key = key,
                                  .caller = {caller, {{0}}, ROLE_USER},
                                  .now_ms = now_ms,
                                  .wall_ms = wall_ms,
                                  .order_ms = now_ms,
                                  .version = ++world->index,
                                  .seed = fuzz_next(&world->chance),
                                  .sequence = world->index};
    enum err err = op->reduce(&ctx, copy, reply);
    buf_free(&ctx.touched);
    for (size_t i = 0; kinds[i] != NULL; i++) {
        CHECK(kinds[i]->check == NULL || kinds[i]->check(&world->model.rows, &world->arena) == OK);
    }
    return err;
}

static void put_account(struct world *world, struct id id, const char *name, const char *alias)
{
    struct auth_create in = {0};
    struct reply reply = {0};
    uint8_t key[32] = "u";
    memcpy(key + 1, name, strlen(name));
    FIELD_SET(auth_create_fields, &in, struct auth_create, username, bytes_str(name));
    FIELD_SET(auth_create_fields, &in, struct auth_create, name, bytes_of(key, 1 + strlen(name)));
    FIELD_SET(auth_create_fields, &in, struct auth_create, password, BYTES_LIT("phc"));
    FIELD_SET(auth_create_fields, &in, struct auth_create, alias_username, bytes_str(alias));
    FIELD_SET(auth_create_fields, &in, struct auth_create, minitwit, true);
    FIELD_SET(auth_create_fields, &in, struct auth_create, username_key,
              alias_key(ALIAS_USERNAME, bytes_str(alias), &world->arena));
    CHECK(apply(world, &auth_kind, AUTH_CREATE, id_bytes(&id), id, &in, &reply) == OK);
    reply_close(&reply);
}

static struct id put_task(struct world *world)
{
    struct reminder_body in = {0};
    struct reply reply = {0};
    struct reminder r = {0};
    FIELD_SET(reminder_create_in, &in, struct reminder_body, title, BYTES_LIT("a \"task\""));
    FIELD_SET(reminder_create_in, &in, struct reminder_body, public, true);
    FIELD_SET(reminder_create_in, &in, struct reminder_body, of_tasks, true);
    FIELD_SET(reminder_create_in, &in, struct reminder_body, assignee, BYTES_LIT("ben"));
    FIELD_SET(reminder_create_in, &in, struct reminder_body, assignee_id, ben);
    CHECK(apply(world, &reminders_kind, REMINDER_DO_CREATE, id_bytes(&ann), ann, &in, &reply) == OK);
    CHECK(field_unpack(reminder_fields, buf_bytes(&reply.body), &r) == OK);
    struct id id = r.id;
    reply_close(&reply);
    return id;
}

static void put_post(struct world *world)
{
    struct caller caller = {ann, {{0}}, ROLE_USER};
    struct message_post post = {0};
    struct buf packed = {0}, items = {0};
    struct reply reply = {0};
    POST_SET(&post, text, BYTES_LIT(hostile));
    POST_SET(&post, author, BYTES_LIT("ann"));
    field_pack(&packed, message_post_fields, &post);
    coalesced_add(&items, &caller, buf_bytes(&packed));
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    CHECK(apply(world, &messages_kind, MESSAGES_POST, id_bytes(&ann), ann, &in, &reply) == OK);
    reply_close(&reply);
    buf_free(&packed);
    buf_free(&items);
}

/* An alias that leads to no account. */
static void put_ghost(struct world *world, int64_t ms)
{
    struct reply reply = {0};
    struct alias_in in = {.account = id_make(ms, 1, 3)};
    FIELD_SET(alias_in_fields, &in, struct alias_in, account, in.account);
    FIELD_SET(alias_in_fields, &in, struct alias_in, username,
              alias_key(ALIAS_USERNAME, BYTES_LIT("ghost"), &world->arena));
    CHECK(apply(world, &auth_kind, AUTH_PUT_ALIASES, id_bytes(&in.account), in.account, &in, &reply) == OK);
}

static void world_open(struct world *world)
{
    *world = (struct world){.chance = 7};
    model_rows_init(&world->model);
    put_account(world, ann, "ann", "Ann");
    put_account(world, ben, "ben", "Ann");
    task = put_task(world);
    put_post(world);
    put_ghost(world, 1000); /* of a signup that can never complete, and of one that still may */
    put_ghost(world, now_ms - 1);
}

static void world_close(struct world *world)
{
    model_rows_close(&world->model);
    arena_close(&world->arena);
}

/* ---- services ---- */

static struct rows *service_rows(struct procedure *procedure, unsigned partition)
{
    CHECK(partition == 1);
    return &world_of(procedure)->model.rows;
}

static void service_read(struct procedure *procedure, unsigned partition)
{
    (void)procedure;
    CHECK(partition == system_address.partition || partition == 1 || partition == PROCEDURE_ALL_PARTITIONS);
}

static void service_command(struct procedure *procedure, uint8_t kind, uint8_t op, struct address address,
                            const void *in, bool main)
{
    struct world *world = world_of(procedure);
    (void)main;
    CHECK(address.partition == 1 && !world->waiting);
    world->waiting = true;
    world->err = apply(world, kind_find(kind), op, address.key, procedure->caller.account, in, &world->answer);
}

/* It is the only one in its command. */
static void service_coalesce(struct procedure *procedure, uint8_t kind, uint8_t op, struct address address,
                             struct bytes item)
{
    struct world *world = world_of(procedure);
    struct buf items = {0};
    struct reply all = {0};
    struct bytes part = BYTES_NONE;
    CHECK(address.partition == 1 && !world->waiting);
    coalesced_add(&items, &procedure->caller, item);
    struct coalesced in = {.set.has = 1, .items = buf_bytes(&items)};
    world->waiting = true;
    world->err = apply(world, kind_find(kind), op, address.key, (struct id){{0}}, &in, &all);
    struct bytes rest = buf_bytes(&all.body);
    CHECK(world->err != OK || coalesced_part(&rest, &world->err, &part));
    buf_add_bytes(&world->answer.body, part);
    reply_close(&all);
    buf_free(&items);
}

static void service_password(struct procedure *procedure, struct password_job *job, bool verify)
{
    if (job->password.len > LIMIT_PASSWORD_BYTES) { /* as node/modules/hashing/compute.c refuses it */
        world_of(procedure)->waiting = true;
        world_of(procedure)->err = ERR_LIMIT_REACHED;
        return;
    }
    job->matches = verify && strcmp(job->phc, "phc") == 0 && job->password.len % 2 == 0;
    if (!verify) {
        memcpy(job->phc, "made", 5);
    }
}

static void service_random(struct procedure *procedure, void *to, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        ((uint8_t *)to)[i] = (uint8_t)fuzz_next(&world_of(procedure)->chance);
    }
}

static void service_audit(struct procedure *procedure, const char *action, struct bytes user, struct bytes detail)
{
    (void)procedure;
    CHECK(action != NULL && detail.len < 100 && text_utf8_prefix(user) == user.len);
}

static enum err service_sign_facade(struct procedure *procedure, const struct facade_claims *claims, struct buf *out)
{
    struct buf payload = {0};
    struct form form;
    const char *why;
    json_out_open(&payload, NULL, '{');
    buf_add_bytes(&payload, claims->more);
    json_out_int(&payload, "exp", 1);
    buf_add_char(&payload, '}');
    CHECK(claims->stamp_ms == procedure->now_ms && claims->lifetime_s <= LIMIT_FACADE_TOKEN_S);
    CHECK(id_is_placed(claims->account, PARTITIONS));
    CHECK(form_decode_json(buf_bytes(&payload), procedure->arena, &form, &why) == OK);
    buf_free(&payload);
    buf_add_lit(out, "token");
    return OK;
}

static void service_ask(struct procedure *procedure, uint32_t service, void *request)
{
    struct token_request *token = request;
    switch (service) {
    case SERVICE_HASH:
    case SERVICE_VERIFY: service_password(procedure, request, service == SERVICE_VERIFY); return;
    case SERVICE_STAMP: token->claims.stamp_ms = procedure->now_ms; return;
    case SERVICE_SIGN_FACADE: token->err = service_sign_facade(procedure, &token->claims, token->out); return;
    case SERVICE_SIGN_IN_POLICY:
    case SERVICE_ACCOUNT_RULES:
    case SERVICE_IDEMPOTENCY:
    case SERVICE_UNREACHABLE:
    case SERVICE_KNOWN_USAGE: return;
    default: CHECK(service == SERVICE_MAIL_SENDER || service == SERVICE_IDENTITY_SOURCES); /* there are none */
    }
}

struct world_context {
    struct query_context ctx;
    struct world *world;
};

static struct rows *query_rows(struct query_context *ctx, unsigned partition)
{
    CHECK(partition == 1);
    return &container_of(ctx, struct world_context, ctx)->world->model.rows;
}

/* With a copy of the input, as node/exec/reads/long_queries.c has one. */
static void service_query(struct procedure *procedure, const struct op *op, const void *in)
{
    struct world *world = world_of(procedure);
    struct world_context ctx = {{&world->arena, procedure->caller, now_ms, wall_ms, PARTITIONS, query_rows}, world};
    void *copy = arena_zalloc(&world->arena, op->in_size);
    struct buf packed = {0};
    CHECK(!world->waiting && op->type == OP_QUERY && (op->flags & OP_LONG) != 0);
    field_pack(&packed, op->in, in);
    CHECK(field_unpack(op->in, arena_copy(&world->arena, buf_bytes(&packed)), copy) == OK);
    buf_free(&packed);
    world->waiting = true;
    world->err = op->query(&ctx.ctx, copy, &world->answer);
}

static const struct procedure_services services = {.rows = service_rows,
                                                   .read = service_read,
                                                   .command = service_command,
                                                   .coalesce = service_coalesce,
                                                   .random = service_random,
                                                   .audit = service_audit,
                                                   .ask = service_ask,
                                                   .query = service_query};

/* As node/exec/call.c does it, without waiting. */
static enum err run_procedure(struct world *world, const struct op *op, const void *in, struct caller caller,
                              struct reply *reply)
{
    struct procedure *p = &world->procedure;
    *p = (struct procedure){.arena = &world->arena,
                            .caller = caller,
                            .now_ms = now_ms,
                            .wall_ms = wall_ms,
                            .partitions = PARTITIONS,
                            .in = in,
                            .state = arena_zalloc(&world->arena, op->state_size + 1),
                            .remote = BYTES_LIT("::1"),
                            .reply = reply,
                            .services = &services,
                            .steps = op->steps};
    for (int i = 0; i < STEPS_MAX; i++) {
        const struct step *step = procedure_next_step(p);
        if (step == NULL) {
            reply_close(&p->answer);
            return p->err;
        }
        p->next++;
        enum err err = step->run(p);
        if (err != OK) {
            CHECK(!world->waiting);
            p->done = true;
        }
        p->err = err;
        if (world->waiting) {
            world->waiting = false;
            reply_close(&p->answer);
            p->answer = world->answer;
            p->err = world->err;
            world->answer = (struct reply){0};
        }
    }
    CHECK(false); /* a procedure that does not end */
    return OK;
}

static enum err run_query(struct world *world, const struct op *op, const void *in, struct caller caller,
                          struct reply *reply)
{
    struct world_context ctx = {{&world->arena, caller, now_ms, wall_ms, PARTITIONS, query_rows}, world};
    struct address address = {0};
    if ((op->flags & OP_ALL_PARTITIONS) == 0) {
        TRY(op->address(&caller, in, &world->arena, PARTITIONS, &address));
        CHECK(address.partition == 1 || address.partition == PROCEDURE_ALL_PARTITIONS);
    }
    return op->query(&ctx.ctx, in, reply);
}

/* ---- the request ---- */

/* Whole lines, and none that the client wrote. */
static void check_headers(struct bytes headers)
{
    static const char *const names[] = {"Set-Cookie: ",      "Location: /",       "Content-Security-Policy: ",
                                        "X-Frame-Options: ", "Referrer-Policy: ", "X-Content-Type-Options: "};
    while (headers.len > 0) {
        const uint8_t *end = memmem(headers.ptr, headers.len, "\r\n", 2);
        CHECK(end != NULL);
        struct bytes line = bytes_of(headers.ptr, (size_t)(end - headers.ptr));
        bool known = false;
        for (size_t i = 0; i < ARRAY_LEN(names); i++) {
            known = known || bytes_start_with(line, bytes_str(names[i]));
        }
        CHECK(known && !text_has_controls(line));
        headers = bytes_of(end + 2, headers.len - line.len - 2);
    }
}

static void check_reply(struct world *world, const struct reply *reply)
{
    check_headers(buf_bytes(&reply->headers));
    if (reply->status == 204) {
        CHECK(reply->body.len == 0);
        return;
    }
    CHECK(reply->status >= 200 && reply->status <= 507 && reply->type != NULL);
    bool json = strncmp(reply->type, "application/json", 16) == 0;
    struct bytes body = buf_bytes(&reply->body);
    struct form form;
    const char *why;
    CHECK(body.len > 0 && text_utf8_prefix(body) == body.len);
    CHECK(strncmp(reply->type, "text/html", 9) != 0 || memmem(body.ptr, body.len, hostile, sizeof hostile - 1) == NULL);
    CHECK(!json || bytes_is(body, "null") || form_decode_json(body, &world->arena, &form, &why) == OK);
}

static void check_failure(struct world *world, const struct facade *facade, enum err err, enum method method,
                          const struct reply *failed, const char *why)
{
    struct reply reply = {.status = (uint16_t)err_status(err)};
    struct facade_failure failure = {err, method, failed->pointer, err == ERR_INVALID_JSON ? why : failed->detail};
    facade->fail(&failure, &reply);
    CHECK(reply.status >= 400 || err == ERR_USERNAME_TAKEN); /* MiniTwit shows the form again */
    check_reply(world, &reply);
    reply_close(&reply);
}

static struct bytes take_line(struct bytes *input)
{
    const uint8_t *end = input->len == 0 ? NULL : memchr(input->ptr, '\n', input->len);
    struct bytes line = bytes_of(input->ptr, end == NULL ? input->len : (size_t)(end - input->ptr));
    size_t skip = line.len + (end != NULL);
    *input = bytes_of(input->ptr + skip, input->len - skip);
    return line;
}

static bool is_target(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.ptr[i] <= ' ' || text.ptr[i] >= 0x7f) {
            return false;
        }
    }
    return text.len > 0 && text.len <= LIMIT_TARGET_BYTES;
}

static void add_header(struct http_request *http, struct buf *head, const char *name, struct bytes value)
{
    struct http_header *header = &http->headers[http->headers_len++];
    value.len = value.len > LIMIT_HEAD_BYTES ? LIMIT_HEAD_BYTES : value.len;
    *header = (struct http_header){(uint16_t)head->len, (uint16_t)strlen(name), (uint16_t)(head->len + strlen(name)),
                                   (uint16_t)value.len};
    buf_add_str(head, name);
    buf_add_bytes(head, value);
}

static void answer(struct world *world, const struct facade *facade, const struct http_request *http,
                   const struct route_match *match, struct caller caller, bool admitted)
{
    const struct op *op = match->route->op;
    struct reply reply = {0};
    const char *why = NULL;
    void *in = NULL;
    if (op->role == ROLE_NONE && !facade_route_of(op)->optional) {
        caller = (struct caller){0};
    }
    size_t before = arena_held(&world->arena);
    enum err err = facade_http_decode(facade, match, http, &world->arena, &in, &why);
    CHECK(arena_held(&world->arena) - before <= DECODED_BYTES + 8 * http->body.len);
    if (err == OK) {
        ((struct facade_in *)in)->admitted = admitted;
        err = op->type == OP_QUERY ? run_query(world, op, in, caller, &reply)
                                   : run_procedure(world, op, in, caller, &reply);
    }
    if (id_eq(caller.account, nobody) && facade == &tasks_facade && op->method != METHOD_POST && err != ERR_TOO_LARGE &&
        err != ERR_INVALID_JSON) {
        CHECK(err == ERR_UNAUTHORIZED);
    }
    if (err == OK) {
        check_reply(world, &reply);
    } else {
        check_failure(world, facade, err, http->method, &reply, why);
    }
    reply_close(&reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const char *const types[] = {"application/json", "application/x-www-form-urlencoded; charset=utf-8",
                                        "multipart/form-data", ""};
    const struct id callers[2][2] = {{ann, ben}, {nobody, nobody}};
    struct bytes input = bytes_of(data, len);
    uint64_t choice = fuzz_take(&input, 1), method = fuzz_take(&input, 1);
    const struct facade *facade = tried[(choice & 1) | (choice >> 5 & 1) << 1];
    struct bytes target = take_line(&input), token = take_line(&input);
    if (!is_target(target)) {
        return 0;
    }
    struct buf head = {0}, location = {0};
    const uint8_t *mark = memchr(target.ptr, '?', target.len);
    size_t path_len = mark == NULL ? target.len : (size_t)(mark - target.ptr);
    static struct http_request http;
    http = (struct http_request){.method = (enum method)(method % (METHOD_OTHER + 1)),
                                 .path = bytes_of(target.ptr, path_len),
                                 .query = mark == NULL ? BYTES_NONE : bytes_of(mark + 1, target.len - path_len - 1),
                                 .body = input};
    add_header(&http, &head, "content-type", bytes_str(types[choice >> 2 & 3]));
    add_header(&http, &head, facade->cookie != NULL ? "cookie" : "authorization", token);
    if ((choice & BROWSER) != 0) {
        add_header(&http, &head, "origin", BYTES_LIT("http://x"));
    }
    http.head = head.ptr;
    struct bytes found = facade_http_token(facade, &http);
    CHECK(found.len == 0 || (found.ptr > head.ptr && found.ptr + found.len <= head.ptr + head.len));
    struct world world;
    struct route_match match;
    world_open(&world);
    facade_http_match(router, facade, &http, &match);
    if (match.route == NULL) {
        bool redirects = facade_http_redirects(router, facade, &http, &location);
        CHECK(redirects == (location.len > 0));
        check_failure(&world, facade, match.allowed != 0 ? ERR_METHOD_NOT_ALLOWED : ERR_NOT_FOUND, http.method,
                      &(struct reply){0}, NULL);
    } else {
        answer(&world, facade, &http, &match,
               (struct caller){callers[choice >> 4 & 1][choice >> 1 & 1], {{0}}, ROLE_USER}, (choice & ADMITTED) != 0);
    }
    world_close(&world);
    buf_free(&head);
    buf_free(&location);
    return 0;
}

/* ---- seeds: one request a route ---- */

static void seed(const char *name, unsigned facade, unsigned type, enum method method, const char *path,
                 const char *token, const char *body)
{
    struct buf out = {0};
    buf_add_char(&out, (char)(facade | type << 2));
    buf_add_char(&out, (char)method);
    buf_printf(&out, "%s\n%s\n%s", path, token, body);
    fuzz_seed(name, buf_bytes(&out));
    buf_free(&out);
}

/* One long name over many members. */
static void seed_wide(void)
{
    struct buf body = {0};
    buf_add_lit(&body, "{\"");
    for (int i = 0; i < 8000; i++) {
        buf_add_char(&body, 'a');
    }
    buf_add_lit(&body, "\":{");
    for (int i = 0; i < FORM_MEMBERS; i++) {
        buf_printf(&body, "%s\"%d\":1", i == 0 ? "" : ",", i);
    }
    buf_add_lit(&body, "}}");
    buf_add_char(&body, 0);
    seed("wide", 1, 0, METHOD_POST, "/users/login", "", (const char *)body.ptr);
    buf_free(&body);
}

static const struct minitwit_seed {
    const char *name;
    unsigned flags;
    const char *path, *body;
} minitwit_seeds[] = {{"twit_home", MINITWIT, "/", ""},
                      {"twit_user", MINITWIT, "/ann?before=x", ""},
                      {"twit_follow", MINITWIT, "/ben/follow", ""},
                      {"twit_post", MINITWIT, "/add_message", "text=%3Cscript%3E"},
                      {"twit_form", MINITWIT | BROWSER, "/add_message", "text=t&csrf_token=x"},
                      {"twit_register", MINITWIT, "/register", "username=%3Cb&email=a%40b&password=p&password2=p"},
                      {"twit_login", MINITWIT, "/login", "username=ann&password=12"},
                      {"api_latest", MINITWIT_API, "/latest", ""},
                      {"api_register", MINITWIT_API, "/register?latest=7", "username=cleo&email=a%40b&pwd=p"},
                      {"api_list", MINITWIT_API | ADMITTED, "/msgs/ann?no=2&latest=-1", ""},
                      {"api_post", MINITWIT_API | ADMITTED, "/msgs/ann?latest=8", "content=%C3%A9"},
                      {"api_follow", MINITWIT_API | ADMITTED, "/fllws/ann", "follow=ben"},
                      {"api_unfollow", MINITWIT_API | ADMITTED, "/fllws/ann", "unfollow=ben"}};

static void seeds(void)
{
    char path[128], hex[FACADE_HEX_BYTES + 1] = "", body[256], user[FACADE_HEX_BYTES + 1] = "";
    unsigned long long number = (unsigned long long)facade_int(task);
    facade_hex(task, hex);
    facade_hex(ben, user);
    seed("signup", TASKS, 0, METHOD_POST, "/users/signup", "",
         "{\"username\":\"a\",\"email\":\"b\",\"password\":\"c\"}");
    seed("signup_form", TASKS, 1, METHOD_POST, "/users/signup/", "", "name=N&password=%41+b");
    seed("login", TASKS, 0, METHOD_POST, "/users/login", "", "{\"email\":\"ANN\",\"password\":\"12\"}");
    seed("login_wrong", TASKS, 0, METHOD_POST, "/users/login", "", "{\"email\":\"ben\",\"password\":\"1\"}");
    seed("login_ghost", TASKS, 0, METHOD_POST, "/users/login", "", "{\"email\":\"ghost\",\"password\":\"12\"}");
    seed("users", TASKS, 0, METHOD_GET, "/users", "Bearer x", "");
    (void)snprintf(path, sizeof path, "/users/%s", user);
    seed("user", TASKS, 0, METHOD_GET, path, "bearer x", "");
    seed("tasks", TASKS, 0, METHOD_GET, "/tasks", "Bearer x", "");
    (void)snprintf(path, sizeof path, "/tasks/%s", hex);
    seed("task", TASKS, 0, METHOD_GET, path, "Bearer x", "");
    (void)snprintf(body, sizeof body,
                   "{\"title\":\"t\",\"status\":\"Doing\",\"assignedTo\":{\"_id\":\"%s\"},\"deadline\":\"2031-01-02\"}",
                   user);
    seed("task_put", TASKS, 0, METHOD_PUT, path, "Bearer x", body);
    seed("task_post", TASKS, 0, METHOD_POST, "/tasks", "Bearer x", body);
    seed("task_delete", TASKS, 0, METHOD_DELETE, path, "Bearer x", "");
    seed("task_put_nobody", TASKS | NOBODY, 0, METHOD_PUT, path, "Bearer x", body);
    seed("task_delete_nobody", TASKS | NOBODY, 0, METHOD_DELETE, path, "Bearer x", "");
    seed("register", REMINDME, 1, METHOD_POST, "/api/user-register/", "",
         "username=cleo&email=c%40x.org&password=p&first_name=C");
    seed("remindme_login", REMINDME, 0, METHOD_POST, "/api/user-login/", "a=b; jwt=\"x\"; c=d",
         "{\"username\":\"ann\",\"password\":\"12\"}");
    seed("list", REMINDME, 0, METHOD_GET, "/api/task-list/?a=b", "jwt=x", "");
    seed("slash", REMINDME, 0, METHOD_GET, "/api/task-list?a=b", "jwt=x", "");
    seed("create", REMINDME, 1, METHOD_POST, "/api/task-create/", "jwt=x", "title=t&content=c%0A&public=on");
    (void)snprintf(path, sizeof path, "/api/task-detail/%llu/", number);
    seed("detail", REMINDME, 0, METHOD_GET, path, "jwt=x", "");
    (void)snprintf(path, sizeof path, "/api/update-reminder/%llu/", number);
    seed("update", REMINDME, 0, METHOD_POST, path, "jwt=x", "{\"title\":\"t\",\"completed\":true,\"public\":0}");
    (void)snprintf(path, sizeof path, "/api/task-delete/%llu/", number);
    seed("delete", REMINDME, 0, METHOD_DELETE, path, "jwt=x", "");
    for (size_t i = 0; i < ARRAY_LEN(minitwit_seeds); i++) {
        const struct minitwit_seed *s = &minitwit_seeds[i];
        seed(s->name, s->flags, 1, s->body[0] == 0 ? METHOD_GET : METHOD_POST, s->path, "visitor=v; session=s",
             s->body);
    }
    seed_wide();
    seed("me", REMINDME, 0, METHOD_GET, "/api/current-user/", "jwt=x", "");
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc;
    (void)argv;
    router = router_new(page_routes);
    ann = id_make(now_ms - 10, 1, 1ULL << 40);
    ben = id_make(now_ms - 5, 1, 2ULL << 40);
    nobody = id_make(now_ms - 4, 1, 3ULL << 40);
    if (fuzz_wants_seeds()) {
        struct world world;
        world_open(&world);
        world_close(&world);
        seeds();
        fuzz_seeds_end();
    }
    return 0;
}
