/* The way to a node: HTTP over its socket on this machine, or over the network to --url. */
#include <curl/curl.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/url_secrets.h"
#include "node/cli/local_data.h"
#include "node/cli/operator.h"
#include "node/outbound/transfer.h"

enum { ANSWER_MAX = 64 << 20, CONNECT_MS = 5000, ANSWER_MS = 120000 };

struct operator_client {
    CURL *handle;
    char url[CLIENT_URL_BYTES]; /* "" : the socket of `data` */
    char shown_url[CLIENT_URL_BYTES];
    const char *data;
    int dir; /* the opened `data`: a socket's path must be short */
    struct sign_in sign_in;
    bool signed_in, asked; /* asked: whether the file with the sign-in was looked for */
};

static size_t take(char *bytes, size_t size, size_t count, void *ctx)
{
    struct buf *out = ctx;
    if (out->len + size * count > ANSWER_MAX) {
        return 0;
    }
    buf_add(out, bytes, size * count);
    return size * count;
}

/* ---- one request ---- */

static bool is_forbidden(const struct operator_client *client)
{
    long number = 0;
    (void)curl_easy_getinfo(client->handle, CURLINFO_OS_ERRNO, &number);
    return number == EACCES || number == EPERM || access(client->data, X_OK) != 0;
}

static const char *missing_directory_hint(void)
{
    if (access("belfry-local/node1", F_OK) == 0) {
        return "no such directory; for the nodes of belfry local, pass --data belfry-local/node1 or set BELFRY_DATA";
    }
    if (access(".run/node1", F_OK) == 0) {
        return "no such directory; for the nodes of tools/up, pass --data .run/node1 or set BELFRY_DATA";
    }
    return "no such directory; pass --data DIR, or --url for a remote node";
}

static void explain(const struct operator_client *client, CURLcode code, const char *detail, char *why, size_t cap)
{
    if (client->url[0] == 0) {
        (void)snprintf(why, cap, "cannot connect to a node at %s/belfry.sock: %s", client->data,
                       access(client->data, F_OK) != 0 ? missing_directory_hint()
                       : is_forbidden(client)          ? "permission denied; run this as root or as the node's user"
                                                       : "no node is running there");
    } else if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE) {
        (void)snprintf(why, cap, "cannot verify the certificate of %s: %s; pass its CA with --ca-file",
                       client->shown_url, detail);
    } else if (code == CURLE_SSL_CONNECT_ERROR) {
        (void)snprintf(why, cap, "TLS handshake with %s failed; use http:// if it has no TLS (%s)", client->shown_url,
                       detail);
    } else {
        (void)snprintf(why, cap, "cannot connect to a node at %s: %s", client->shown_url, detail);
    }
}

static struct curl_slist *headers_of(struct bytes body, const char *token)
{
    char authorization[CLIENT_TOKEN_BYTES + 32];
    struct curl_slist *lines = curl_slist_append(NULL, "Expect:"); /* libcurl would wait for 100-continue */
    lines = curl_slist_append(lines, body.len > 0 ? "Content-Type: application/json" : "Content-Type:");
    if (token != NULL) {
        (void)snprintf(authorization, sizeof authorization, "Authorization: Bearer %s", token);
        lines = curl_slist_append(lines, authorization);
    }
    CHECK(lines != NULL);
    return lines;
}

static void set_way(struct operator_client *client, const struct line *line)
{
    CURL *handle = client->handle;
    if (client->url[0] == 0) {
        char path[64];
        client->dir = open(client->data, O_PATH | O_DIRECTORY | O_CLOEXEC);
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d/belfry.sock", client->dir);
        (void)curl_easy_setopt(handle, CURLOPT_UNIX_SOCKET_PATH, path);
    } else if (line->options[OPTION_CA_FILE] != NULL) {
        (void)curl_easy_setopt(handle, CURLOPT_CAINFO, line->options[OPTION_CA_FILE]);
    }
}

int client_send(struct operator_client *client, const struct client_request *request, struct buf *out, char *why,
                size_t why_cap)
{
    CURL *handle = client->handle;
    struct buf url = {0};
    char detail[CURL_ERROR_SIZE] = "";
    long status = 0;
    struct curl_slist *lines = headers_of(request->body, request->token);
    if (request->creates_only) {
        lines = curl_slist_append(lines, "If-None-Match: *");
        CHECK(lines != NULL);
    }
    buf_printf(&url, "%s%s", client->url[0] == 0 ? "http://127.0.0.1" : client->url, request->path);
    buf_add_char(&url, 0);
    transfer_prepare_request(handle, &(struct transfer_request){.method = request->method,
                                                                .url = (const char *)url.ptr,
                                                                .body = request->body,
                                                                .lines = lines,
                                                                .take = take,
                                                                .ctx = out,
                                                                .connect_ms = CONNECT_MS,
                                                                .whole_ms = ANSWER_MS});
    (void)curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, detail);
    CURLcode code = curl_easy_perform(handle);
    if (code == CURLE_OK) {
        (void)curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    } else {
        explain(client, code, detail[0] != 0 ? detail : curl_easy_strerror(code), why, why_cap);
    }
    (void)curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, NULL);
    (void)curl_easy_setopt(handle, CURLOPT_HTTPHEADER, NULL);
    curl_slist_free_all(lines);
    buf_free(&url);
    return (int)status;
}

/* ---- for commands ---- */

static void set_shown_url(struct operator_client *client, const char *url)
{
    struct buf shown = {0};
    url_add_without_secrets(&shown, bytes_str(url));
    buf_add_char(&shown, 0);
    (void)snprintf(client->shown_url, sizeof client->shown_url, "%s", (const char *)shown.ptr);
    buf_free(&shown);
}

static int read_url(struct operator_client *client, const char *text)
{
    bool whole = strncmp(text, "https://", 8) == 0 || strncmp(text, "http://", 7) == 0;
    int len = snprintf(client->url, sizeof client->url, "%s%s", whole ? "" : "https://", text);
    if (len >= (int)sizeof client->url || (!whole && strstr(text, "://") != NULL)) {
        set_shown_url(client, text);
        (void)fprintf(stderr, "belfry: --url must be https://NAME or https://NAME:PORT, not '%s'\n", client->shown_url);
        return END_USAGE;
    }
    while (len > 0 && client->url[len - 1] == '/') {
        client->url[--len] = 0;
    }
    set_shown_url(client, client->url);
    return END_GOOD;
}

int operator_open(struct line *line)
{
    bool is_found = local_data_find(line);
    const char *url = line->options[OPTION_URL], *data = line->options[OPTION_DATA];
    struct operator_client *client = mem_zalloc(sizeof *client);
    line->client = client;
    client->dir = -1;
    client->data = data == NULL ? LOCAL_DATA_DEFAULT : data;
    if (!is_found) {
        return END_NO_ANSWER;
    }
    if (url != NULL && read_url(client, url) != END_GOOD) {
        return END_USAGE;
    }
    CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    client->handle = curl_easy_init();
    CHECK(client->handle != NULL);
    set_way(client, line);
    return END_GOOD;
}

void operator_close(struct line *line)
{
    curl_easy_cleanup(line->client->handle);
    if (line->client->dir >= 0) {
        (void)close(line->client->dir);
    }
    sodium_memzero(&line->client->sign_in, sizeof line->client->sign_in);
    free(line->client);
    line->client = NULL;
    curl_global_cleanup();
}

const char *operator_shown_url(const struct line *line)
{
    return line->client->shown_url;
}

const char *operator_url(const struct line *line)
{
    return line->client->url[0] == 0 ? NULL : line->client->url;
}

/* With `anew` the tokens are refreshed first. Returns NULL if nobody has signed in, or on this machine, where the
 * socket's owner needs no token. */
static const char *token_of(struct line *line, bool anew)
{
    struct operator_client *client = line->client;
    if (client->url[0] != 0 && (!client->asked || anew)) {
        client->asked = true;
        client->signed_in = sign_in_read(line, anew, &client->sign_in);
    }
    return client->signed_in ? client->sign_in.access_token : NULL;
}

static int ask(struct line *line, const char *method, const char *path, struct bytes body, struct buf *out, char *why,
               size_t why_cap)
{
    struct client_request request = {method, path, body, token_of(line, false),
                                     line->command != NULL && line->command->creates_only};
    size_t before = out->len;
    int status = client_send(line->client, &request, out, why, why_cap);
    if (status == 401 && request.token != NULL && (request.token = token_of(line, true)) != NULL) {
        out->len = before; /* the token was over, or ended by a change of the account */
        status = client_send(line->client, &request, out, why, why_cap);
    }
    return status;
}

int operator_ask(struct line *line, const char *method, const char *path, struct bytes body, struct buf *out)
{
    char why[1024] = "";
    int status = ask(line, method, path, body, out, why, sizeof why);
    if (status == 0) {
        (void)fprintf(stderr, "belfry: %s\n", why);
    }
    return status;
}

int operator_try(struct line *line, const char *method, const char *path, struct bytes body, struct buf *out)
{
    char why[1024];
    return ask(line, method, path, body, out, why, sizeof why);
}

int operator_insist(struct line *line, int tries, const char *method, const char *path, struct bytes body,
                    struct buf *out)
{
    for (;;) {
        out->len = 0;
        int status = operator_ask(line, method, path, body, out);
        if ((status != 429 && status != 503 && status != 504) || --tries <= 0) {
            return status;
        }
        (void)sleep(1);
    }
}

void operator_range(struct line *line, const char *range)
{
    (void)curl_easy_setopt(line->client->handle, CURLOPT_RANGE, range);
}

int64_t operator_behind_ms(const char *data, unsigned partitions, uint64_t *out_applied)
{
    struct line line = {.options[OPTION_DATA] = data};
    struct buf answer = {0};
    CHECK(operator_open(&line) == END_GOOD);
    int status = operator_try(&line, "GET", "/v1/cluster", BYTES_NONE, &answer);
    json_t *page = status == 200 ? json_loadb((const char *)answer.ptr, answer.len, 0, NULL) : NULL;
    const json_t *behind = json_object_get(page, "behind_ms");
    int64_t behind_ms = behind == NULL ? -1 : json_integer_value(behind);
    for (unsigned p = 0; p < partitions; p++) {
        const json_t *partition = json_array_get(json_object_get(page, "partitions"), p);
        out_applied[p] = (uint64_t)json_integer_value(json_object_get(partition, "applied"));
    }
    json_decref(page);
    buf_free(&answer);
    operator_close(&line);
    return behind_ms;
}

int operator_post(const char *data, const char *path, struct buf *out)
{
    struct line line = {.options[OPTION_DATA] = data};
    CHECK(operator_open(&line) == END_GOOD);
    int status = operator_try(&line, "POST", path, BYTES_NONE, out);
    operator_close(&line);
    return status;
}

static void *transport_open(const char *data)
{
    struct line *line = mem_zalloc(sizeof *line);
    line->options[OPTION_DATA] = data;
    CHECK(operator_open(line) == END_GOOD);
    return line;
}

static int transport_post(void *line, const char *path, struct bytes body, struct buf *out)
{
    return operator_try(line, "POST", path, body, out);
}

static void transport_close(void *line)
{
    operator_close(line);
    free(line);
}

const struct backup_transport operator_transport = {transport_open, transport_post, transport_close};
