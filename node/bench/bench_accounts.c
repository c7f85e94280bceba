/* Sign-up, setup, token refresh and removal of the benchmark's accounts. */
#include "node/bench/bench_accounts.h"

#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/clock.h"
#include "node/bench/bench_failure.h"
#include "node/cli/command.h"

enum { RETRY_MS = 90000, LIFETIME_S_MAX = 86400 };

/* A blocking client of one of the plan's nodes, and its last exchange. */
struct session {
    const struct bench_plan *plan;
    unsigned target;
    bool retries;
    bool is_repeat; /* an earlier attempt of the last request may have taken effect */
    struct bench_connection *connection;
    const char *method;
    char path[BENCH_PATH_BYTES];
    const struct bench_response *response;
};

static void session_close(struct session *session)
{
    if (session->connection != NULL) {
        bench_connection_free(session->connection);
        session->connection = NULL;
    }
}

/* Returns the status, or 0. With `retries` it moves on from a node that fails, until none responds or time is up. */
static int call(struct session *session, struct bench_request request)
{
    int64_t deadline_ms = clock_boot_ms(clock_system()) + RETRY_MS;
    session->method = request.method;
    session->is_repeat = false;
    (void)snprintf(session->path, sizeof session->path, "%s", request.path);
    for (unsigned silent = 0;; session->target = (session->target + 1) % session->plan->targets_len) {
        session_close(session);
        session->connection = bench_connection_new(&session->plan->targets[session->target]);
        session->response = bench_connection_call(session->connection, &request);
        int status = session->response->status;
        silent = status == 0 ? silent + 1 : 0;
        bool may_pass = status == 429 || status >= 500 || (status == 0 && silent < session->plan->targets_len);
        if (!session->retries || !may_pass || clock_boot_ms(clock_system()) > deadline_ms) {
            return status;
        }
        session->is_repeat |= status != 429 && session->response->was_sent;
        if (status != 0) {
            (void)sleep(1);
        }
    }
}

static int report(const struct session *session)
{
    return bench_report_failure(&session->plan->targets[session->target], session->method, session->path,
                                session->response);
}

/* Posts without a token, and releases the body. */
static int post(struct session *session, const char *path, json_t *body)
{
    char *text = json_dumps(body, JSON_COMPACT);
    CHECK(text != NULL);
    int status = call(session, (struct bench_request){"POST", path, NULL, text});
    free(text);
    json_decref(body);
    return status;
}

/* NULL unless the last request succeeded. */
static json_t *parse_response(const struct session *session)
{
    const struct buf *body = &session->response->body;
    return bench_is_success(session->response) ? json_loadb((const char *)body->ptr, body->len, 0, NULL) : NULL;
}

/* Copies a member that will be part of a header, a path or a shell command, unless it could break out of them. */
static bool copy_word(const json_t *object, const char *name, char *out, size_t out_cap)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._~+=-";
    struct bytes word = bytes_str(json_string_value(json_object_get(object, name)));
    if (word.len == 0 || word.len >= out_cap || strspn((const char *)word.ptr, allowed) != word.len) {
        return false;
    }
    memcpy(out, word.ptr, word.len + 1);
    return true;
}

static int take_tokens(const struct session *session, struct bench_account *account)
{
    json_t *body = parse_response(session);
    json_int_t lifetime_s = json_integer_value(json_object_get(body, "expires_in"));
    CHECK(pthread_mutex_lock(&account->lock) == 0);
    bool good = lifetime_s > 0 && lifetime_s <= LIFETIME_S_MAX &&
                copy_word(body, "access_token", account->token, sizeof account->token) &&
                copy_word(body, "refresh_token", account->refresh_token, sizeof account->refresh_token);
    CHECK(pthread_mutex_unlock(&account->lock) == 0);
    json_decref(body);
    if (!good) {
        return report(session);
    }
    account->refresh_at_ms = clock_boot_ms(clock_system()) + lifetime_s * 1000 / 2;
    return END_GOOD;
}

/* ---- creating ---- */

static void random_hex(char *out, size_t digits)
{
    uint8_t bytes[16];
    CHECK(digits <= 2 * sizeof bytes);
    randombytes_buf(bytes, sizeof bytes);
    (void)sodium_bin2hex(out, digits + 1, bytes, digits / 2);
}

static int sign_up(struct session *session, struct bench_accounts *accounts, const char *run)
{
    struct bench_account *account = &accounts->list[accounts->len];
    *account = (struct bench_account){.lock = PTHREAD_MUTEX_INITIALIZER};
    (void)snprintf(account->username, sizeof account->username, "bench-%.8s-%u", run, accounts->len + 1);
    memcpy(account->resource, account->username, sizeof account->username);
    random_hex(account->password, sizeof account->password - 1);
    json_t *body = json_pack("{ssss}", "username", account->username, "password", account->password);
    if (session->plan->invitation != NULL) { /* one that is not UTF-8 is left out, and the node asks for it */
        (void)json_object_set_new(body, "invitation", json_string(session->plan->invitation));
    }
    int status = post(session, "/v1/auth/signup", body);
    bool may_exist = session->response->was_sent && (status < 300 || status == 502 || status == 504);
    accounts->len += may_exist;
    return take_tokens(session, account);
}

static int set_up(struct session *session, struct bench_account *account)
{
    const struct bench_workload *workload = session->plan->workload;
    for (const struct bench_step *step = workload->setup; step->method != NULL; step++) {
        char path[BENCH_PATH_BYTES];
        bench_workload_path(step->path, account->resource, path);
        (void)call(session, (struct bench_request){step->method, path, account->token, step->body});
        json_t *body = parse_response(session);
        bool good =
            body != NULL && (!step->returns_id || copy_word(body, "id", account->resource, sizeof account->resource));
        json_decref(body);
        if (!good) {
            return report(session);
        }
    }
    for (size_t i = 0; workload->operation[i].method != NULL; i++) {
        bench_workload_path(workload->operation[i].path, account->resource, account->paths[i]);
    }
    return END_GOOD;
}

int bench_accounts_create(struct bench_accounts *accounts, const struct bench_plan *plan, unsigned count)
{
    struct session session = {.plan = plan};
    char run[9];
    int end = END_GOOD;
    CHECK(count <= BENCH_ACCOUNTS_MAX);
    random_hex(run, sizeof run - 1);
    accounts->plan = plan;
    for (unsigned i = 0; i < count && end == END_GOOD && *plan->interrupted == 0; i++) {
        end = sign_up(&session, accounts, run);
        if (end == END_GOOD) {
            end = set_up(&session, &accounts->list[i]);
        }
    }
    session_close(&session);
    return end == END_GOOD && *plan->interrupted != 0 ? END_FAILED : end;
}

/* ---- refreshing and removing ---- */

static int refresh(struct session *session, struct bench_account *account)
{
    if (clock_boot_ms(clock_system()) < account->refresh_at_ms) {
        return END_GOOD;
    }
    (void)post(session, "/v1/auth/refresh", json_pack("{ss}", "refresh_token", account->refresh_token));
    return take_tokens(session, account);
}

int bench_accounts_refresh(struct bench_accounts *accounts)
{
    struct session session = {.plan = accounts->plan};
    int end = END_GOOD;
    for (unsigned i = 0; i < accounts->len && end == END_GOOD; i++) {
        end = refresh(&session, &accounts->list[i]);
    }
    session_close(&session);
    return end;
}

static int send_deletion(struct session *session, struct bench_request request)
{
    int status = call(session, request);
    bool is_gone = status == 404 || (status == 401 && session->is_repeat);
    return bench_is_success(session->response) || is_gone ? END_GOOD : report(session);
}

static int remove_account(struct session *session, struct bench_account *account)
{
    const char *leftover = session->plan->workload->leftover;
    bool has_token = account->token[0] != 0;
    if (!has_token && post(session, "/v1/auth/login",
                           json_pack("{ssss}", "login", account->username, "password", account->password)) == 401) {
        return END_GOOD; /* the sign-up had no effect */
    }
    int end = has_token ? refresh(session, account) : take_tokens(session, account);
    if (end == END_GOOD && leftover != NULL) {
        char path[BENCH_PATH_BYTES];
        bench_workload_path(leftover, account->resource, path);
        end = send_deletion(session, (struct bench_request){"DELETE", path, account->token});
    }
    if (end != END_GOOD) {
        return end;
    }
    char body[sizeof account->password + sizeof "{'password':''}"];
    (void)snprintf(body, sizeof body, "{\"password\":\"%s\"}", account->password);
    return send_deletion(session, (struct bench_request){"POST", "/v1/users/me/deletion", account->token, body});
}

int bench_accounts_remove(struct bench_accounts *accounts)
{
    struct session session = {.plan = accounts->plan, .retries = true};
    unsigned removed = 0;
    int end = END_GOOD;
    while (removed < accounts->len && (end = remove_account(&session, &accounts->list[removed])) == END_GOOD) {
        removed++;
    }
    session_close(&session);
    if (end != END_GOOD) {
        (void)fprintf(stderr, "belfry: these accounts remain; remove each with belfry accounts delete%s:\n",
                      accounts->plan->workload->leftover == NULL ? "" : " and belfry topics delete");
    }
    for (unsigned i = removed; i < accounts->len; i++) {
        (void)fprintf(stderr, "  %s\n", accounts->list[i].username);
    }
    return end;
}
