/* llhttp parses the grammar. This file finds the end of the head, sets limits, and refuses everything that two parsers
 * could understand differently (RFC 9112 sections 2.2, 5.1, 6.3, 11.2). */
#include <llhttp.h>
#include <stdlib.h>

#include "node/base/json_plain.h"
#include "node/http/grammar.h"

enum stage { STAGE_HEAD, STAGE_LENGTH, STAGE_CHUNKED };
enum { REQUEST_LINE_REST = 64 }; /* bytes of a request line beside its target */

struct http_parser {
    llhttp_t llhttp;
    enum stage stage;
    enum err err;
    size_t scanned;    /* bytes of the head that were checked already */
    size_t line;       /* the start of the line that is being checked */
    size_t head;       /* bytes of the head, with the empty lines before it */
    size_t consumed;   /* bytes of a chunked message that llhttp has got */
    uint64_t length;   /* of a body that is not chunked */
    size_t limit;      /* the longest body */
    size_t token;      /* the start of a line with a long bearer token; 0: none */
    bool request_line; /* the request line was checked */
    bool asked_limit, told_continue, complete, header_done;
    struct buf body; /* a chunked body, without the chunks' heads */
    struct http_request *request;
};

static bool is_named(const struct http_request *request, const struct http_header *header, const char *name)
{
    const uint8_t *text = request->head + header->name;
    return (text[0] | 0x20) == (name[0] | 0x20) && bytes_is_nocase(bytes_of(text, header->name_len), name);
}

static struct bytes value_of(const struct http_request *request, const struct http_header *header)
{
    return bytes_trim(bytes_of(request->head + header->value, header->value_len));
}

struct bytes http_header_at(const struct http_request *request, size_t i, const char *name)
{
    return is_named(request, &request->headers[i], name) ? value_of(request, &request->headers[i]) : BYTES_NONE;
}

struct bytes http_header(const struct http_request *request, const char *name)
{
    for (size_t i = 0; i < request->headers_len; i++) {
        if (is_named(request, &request->headers[i], name)) {
            return value_of(request, &request->headers[i]);
        }
    }
    return BYTES_NONE;
}

static const char *const method_names[] = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "OTHER"};

const char *http_method_name(enum method method)
{
    CHECK((unsigned)method < ARRAY_LEN(method_names));
    return method_names[method];
}

/* ---- llhttp callbacks: only a body and a bearer token may come in parts ---- */

static struct http_parser *self(llhttp_t *llhttp)
{
    return container_of(llhttp, struct http_parser, llhttp);
}

static int refuse(struct http_parser *parser, enum err err)
{
    parser->err = err;
    return -1;
}

_Static_assert(LIMIT_HEAD_BYTES <= UINT16_MAX, "places in a head have 16 bits");

static uint16_t place(const struct http_request *request, const char *at)
{
    return (uint16_t)((const uint8_t *)at - request->head);
}

static int on_header_field(llhttp_t *llhttp, const char *at, size_t len)
{
    struct http_parser *parser = self(llhttp);
    struct http_request *request = parser->request;
    if (parser->header_done || parser->stage != STAGE_HEAD) {
        return 0; /* trailers are skipped */
    }
    if (request->headers_len == LIMIT_HEADERS) {
        return refuse(parser, ERR_HEADERS_TOO_LARGE);
    }
    request->headers[request->headers_len++] = (struct http_header){place(request, at), (uint16_t)len, 0, 0};
    return 0;
}

static int on_header_value(llhttp_t *llhttp, const char *at, size_t len)
{
    struct http_parser *parser = self(llhttp);
    struct http_request *request = parser->request;
    if (!parser->header_done && parser->stage == STAGE_HEAD && request->headers_len > 0) {
        struct http_header *header = &request->headers[request->headers_len - 1];
        header->value = header->value != 0 ? header->value : place(request, at);
        header->value_len = (uint16_t)(place(request, at) + len - header->value);
    }
    return 0;
}

/* HTTP/1.1 needs exactly one Host, 1.0 at most one, and it must be a host (RFC 9112 section 3.2). */
static bool hosts_are_good(const struct http_request *request)
{
    size_t hosts = 0;
    for (size_t i = 0; i < request->headers_len; i++) {
        hosts += is_named(request, &request->headers[i], "host");
    }
    return (hosts == 1 || (hosts == 0 && request->http10)) && http_is_authority(http_header(request, "host"));
}

static enum err check_codings(const struct http_parser *parser, const struct http_request *request)
{
    struct bytes coding = http_header(request, "transfer-encoding");
    if (coding.ptr != NULL) {
        if (request->http10 || http_header(request, "content-length").ptr != NULL) {
            return ERR_BAD_REQUEST; /* RFC 9112 section 6.1: probably an attempt to smuggle a request */
        }
        if (!bytes_is_nocase(coding, "chunked")) {
            return ERR_NOT_IMPLEMENTED;
        }
    }
    return (parser->llhttp.flags & F_CONTENT_LENGTH) != 0 && parser->llhttp.content_length > LIMIT_BODY_BYTES_MAX
               ? ERR_TOO_LARGE
               : OK;
}

static int on_headers_complete(llhttp_t *llhttp)
{
    struct http_parser *parser = self(llhttp);
    struct http_request *request = parser->request;
    parser->header_done = true;
    request->keep_alive = llhttp_should_keep_alive(llhttp) != 0;
    if (!hosts_are_good(request)) {
        return refuse(parser, ERR_BAD_REQUEST);
    }
    enum err err = check_codings(parser, request);
    if (err != OK) {
        return refuse(parser, err);
    }
    struct bytes expect = http_header(request, "expect");
    if (expect.ptr != NULL && !bytes_is_nocase(expect, "100-continue")) {
        return refuse(parser, ERR_EXPECTATION_FAILED);
    }
    request->expects_continue = expect.ptr != NULL && !request->http10;
    request->has_body = (llhttp->flags & (F_CONTENT_LENGTH | F_CHUNKED)) != 0;
    parser->length = (llhttp->flags & F_CONTENT_LENGTH) != 0 ? llhttp->content_length : 0;
    return HPE_OK;
}

static int on_body(llhttp_t *llhttp, const char *at, size_t len)
{
    struct http_parser *parser = self(llhttp);
    if (parser->body.len + len > parser->limit) {
        return refuse(parser, ERR_TOO_LARGE);
    }
    buf_add(&parser->body, at, len);
    return 0;
}

static int on_message_complete(llhttp_t *llhttp)
{
    self(llhttp)->complete = true;
    return HPE_PAUSED;
}

static const llhttp_settings_t settings = {.on_header_field = on_header_field,
                                           .on_header_value = on_header_value,
                                           .on_headers_complete = on_headers_complete,
                                           .on_body = on_body,
                                           .on_message_complete = on_message_complete};

struct http_parser *http_parser_new(void)
{
    struct http_parser *parser = mem_zalloc(sizeof *parser);
    http_parser_reset(parser);
    return parser;
}

void http_parser_free(struct http_parser *parser)
{
    buf_free(&parser->body);
    free(parser);
}

void http_parser_reset(struct http_parser *parser)
{
    buf_free(&parser->body);
    *parser = (struct http_parser){.limit = LIMIT_BODY_BYTES};
    llhttp_init(&parser->llhttp, HTTP_REQUEST, &settings);
}

void http_parser_limit(struct http_parser *parser, size_t most)
{
    CHECK(most >= LIMIT_BODY_BYTES_MIN && most <= LIMIT_BODY_BYTES_MAX);
    parser->limit = most;
}

size_t http_parser_held(const struct http_parser *parser)
{
    return parser->body.cap;
}

enum err http_parser_err(const struct http_parser *parser)
{
    return parser->err;
}

size_t http_parser_body_room(const struct http_parser *parser, size_t small_bytes)
{
    if (parser->stage == STAGE_CHUNKED) { /* it is kept with and without its framing */
        return parser->consumed - parser->head > small_bytes ? 2 * parser->limit : 0;
    }
    return (size_t)parser->length;
}

bool http_parser_in_body(const struct http_parser *parser)
{
    return parser->stage != STAGE_HEAD;
}

static enum http_parse bad(struct http_parser *parser, enum err err)
{
    parser->err = err;
    return HTTP_BAD;
}

/* Checks a line of the head whose LF is at data[end]. Refuses what two readers could understand differently: a bare LF,
 * a bare CR, and a line that starts with white space (obsolete folding) or a colon. */
static bool line_is_good(struct bytes data, size_t start, size_t end)
{
    size_t len = end - start;
    if (len == 0 || data.ptr[end - 1] != '\r') {
        return false;
    }
    if (len > 1 && (data.ptr[start] == ' ' || data.ptr[start] == '\t' || data.ptr[start] == ':')) {
        return false;
    }
    return memchr(data.ptr + start, '\r', len - 1) == NULL;
}

/* Checks the length of the line that is being read, which goes up to `end` at least. This check comes before all others
 * of the line, so the answer does not depend on the pieces in which the head comes. */
static enum err check_length(const struct http_parser *parser, size_t end)
{
    if (!parser->request_line && end - parser->line > LIMIT_TARGET_BYTES + REQUEST_LINE_REST) {
        return ERR_URI_TOO_LONG;
    }
    return end > LIMIT_HEAD_BYTES ? ERR_HEADERS_TOO_LARGE : OK;
}

static const char token_start[] = "Authorization: Bearer ";
enum { TOKEN_START = sizeof token_start - 1, TOKEN_LINE_MIN = 64 };

/* Finds the end of the head. *out 0: it has not come yet. */
static enum err find_head(struct http_parser *parser, struct bytes data, size_t *out)
{
    *out = 0;
    for (;;) {
        const uint8_t *lf =
            data.len > parser->scanned ? memchr(data.ptr + parser->scanned, '\n', data.len - parser->scanned) : NULL;
        if (lf == NULL) {
            parser->scanned = data.len;
            return check_length(parser, data.len);
        }
        size_t end = (size_t)(lf - data.ptr);
        TRY(check_length(parser, end + 1));
        if (!line_is_good(data, parser->line, end)) {
            return ERR_BAD_REQUEST;
        }
        if (parser->request_line && end - parser->line >= TOKEN_LINE_MIN &&
            strncasecmp((const char *)data.ptr + parser->line, token_start, TOKEN_START) == 0) {
            parser->token = parser->line;
        }
        bool empty = end - parser->line == 1;
        parser->scanned = end + 1;
        parser->line = end + 1;
        parser->request_line = parser->request_line || !empty;
        if (empty && end > 3) { /* one or two empty lines may stand before the request line */
            *out = end + 1;
            return OK;
        }
    }
}

/* Cuts scheme and host off an absolute target (RFC 9112 section 3.2.2); they name this server. */
static struct bytes without_authority(struct bytes target)
{
    struct bytes authority = http_authority_of(target);
    const uint8_t *path = authority.ptr == NULL ? target.ptr : authority.ptr + authority.len;
    size_t len = target.len - (size_t)(path - target.ptr);
    return len == 0 ? BYTES_LIT("/") : bytes_of(path, len);
}

static void split_target(struct http_request *request)
{
    struct bytes target = request->target;
    const uint8_t *mark = memchr(target.ptr, '?', target.len);
    size_t path = mark == NULL ? target.len : (size_t)(mark - target.ptr);
    request->path = without_authority(bytes_of(target.ptr, path));
    request->query = mark == NULL ? BYTES_NONE : bytes_of(mark + 1, target.len - path - 1);
}

/* The request line. One or two empty lines may stand before it, and it must end with CRLF. */
static struct bytes first_line(struct bytes head)
{
    while (head.len > 0 && (head.ptr[0] == '\r' || head.ptr[0] == '\n')) {
        head = bytes_of(head.ptr + 1, head.len - 1);
    }
    const uint8_t *end = head.len == 0 ? NULL : memchr(head.ptr, '\r', head.len);
    return end == NULL ? head : bytes_of(head.ptr, (size_t)(end - head.ptr));
}

/* Gives llhttp the head from `from` on. A token is most of a head, and llhttp takes ten instructions to pass over each
 * of its bytes, so it does not get those that are plainly legal in a header's value. */
static llhttp_errno_t read_headers(struct http_parser *parser, struct bytes head, size_t from)
{
    const char *text = (const char *)head.ptr;
    if (parser->token != 0) {
        size_t token = parser->token + TOKEN_START;
        llhttp_errno_t code = llhttp_execute(&parser->llhttp, text + from, token - from);
        if (code != HPE_OK) {
            return code;
        }
        from = token + json_plain_prefix(bytes_of(head.ptr + token, head.len - token));
    }
    return llhttp_execute(&parser->llhttp, text + from, head.len - from);
}

/* llhttp knows only 1.0 and 1.1, so a later 1.x is read as 1.1 (RFC 9110 section 2.5). */
static enum err read_head(struct http_parser *parser, struct bytes head)
{
    struct http_request *request = parser->request;
    struct request_line line;
    struct bytes first = first_line(head);
    TRY(http_read_line(first, &line));
    if (line.target.len > LIMIT_TARGET_BYTES) {
        return ERR_URI_TOO_LONG;
    }
    request->method = line.method;
    request->target = line.target;
    request->http10 = line.minor == 0;
    split_target(request); /* also for a message that is refused: its path is logged */
    size_t version = (size_t)(first.ptr + first.len - head.ptr) - 1;
    const char *text = (const char *)head.ptr;
    llhttp_errno_t code = llhttp_execute(&parser->llhttp, text, version);
    code = code == HPE_OK ? llhttp_execute(&parser->llhttp, request->http10 ? "0" : "1", 1) : code;
    code = code == HPE_OK ? read_headers(parser, head, version + 1) : code;
    bool good = parser->header_done && (code == HPE_OK || code == HPE_PAUSED);
    return good ? OK : parser->err != OK ? parser->err : ERR_BAD_REQUEST;
}

static enum http_parse parse_head(struct http_parser *parser, struct bytes data)
{
    size_t head;
    enum err err = find_head(parser, data, &head);
    if (err != OK) {
        return bad(parser, err);
    }
    if (head == 0) {
        return HTTP_MORE;
    }
    parser->request->headers_len = 0;
    parser->request->head = data.ptr;
    err = read_head(parser, bytes_of(data.ptr, head));
    if (err != OK) {
        return bad(parser, err);
    }
    parser->head = head;
    parser->consumed = head;
    parser->stage = (parser->llhttp.flags & F_CHUNKED) != 0 ? STAGE_CHUNKED : STAGE_LENGTH;
    return HTTP_MORE;
}

static enum http_parse finish_length(struct http_parser *parser, struct bytes data, size_t *out_used)
{
    if (data.len - parser->head < parser->length) {
        return HTTP_MORE;
    }
    parser->request->body = bytes_of(data.ptr + parser->head, (size_t)parser->length);
    *out_used = parser->head + (size_t)parser->length;
    return HTTP_DONE;
}

/* Chunk sizes, extensions and trailers are overhead, which a client could send without end. The limit also holds for a
 * message that came whole, so the answer does not depend on the pieces in which it comes. */
static bool is_mostly_overhead(const struct http_parser *parser, size_t len)
{
    return len - parser->head > parser->limit + LIMIT_BODY_BYTES;
}

static enum http_parse finish_chunked(struct http_parser *parser, struct bytes data, size_t *out_used)
{
    const char *from = (const char *)data.ptr + parser->consumed;
    llhttp_errno_t code = llhttp_execute(&parser->llhttp, from, data.len - parser->consumed);
    if (parser->complete) {
        const char *end = llhttp_get_error_pos(&parser->llhttp);
        if (end[-2] != '\r') { /* the empty line behind the trailers: llhttp would accept a bare LF */
            return bad(parser, ERR_BAD_REQUEST);
        }
        parser->request->body = buf_bytes(&parser->body);
        *out_used = (size_t)(end - (const char *)data.ptr);
        return is_mostly_overhead(parser, *out_used) ? bad(parser, ERR_TOO_LARGE) : HTTP_DONE;
    }
    if (code != HPE_OK) {
        return bad(parser, parser->err != OK ? parser->err : ERR_BAD_REQUEST);
    }
    parser->consumed = data.len;
    return is_mostly_overhead(parser, data.len) ? bad(parser, ERR_TOO_LARGE) : HTTP_MORE;
}

/* Short bodies fit in any limit. Only the head decides this, so the answer does not depend on the pieces in which the
 * message comes. */
static bool wants_limit(const struct http_parser *parser)
{
    return parser->stage == STAGE_CHUNKED || parser->length > LIMIT_BODY_BYTES_MIN;
}

/* Moves the request's pointers to the buffer's new place: the buffer may have grown since the head was parsed. */
static void rebase(struct http_request *request, const uint8_t *to)
{
    request->target.ptr = to + (request->target.ptr - request->head);
    request->head = to;
    split_target(request);
}

enum http_parse http_parser_feed(struct http_parser *parser, struct bytes data, struct http_request *request,
                                 size_t *out_used)
{
    parser->request = request;
    if (parser->err != OK) {
        return HTTP_BAD;
    }
    if (parser->stage != STAGE_HEAD && request->head != data.ptr) {
        rebase(request, data.ptr);
    }
    if (parser->stage == STAGE_HEAD) {
        enum http_parse parsed = parse_head(parser, data);
        if (parsed == HTTP_BAD || parser->stage == STAGE_HEAD) {
            return parsed;
        }
    }
    if (!parser->asked_limit && wants_limit(parser)) {
        parser->asked_limit = true;
        return HTTP_LIMIT;
    }
    if (parser->length > parser->limit) {
        return bad(parser, ERR_TOO_LARGE);
    }
    enum http_parse parsed =
        parser->stage == STAGE_LENGTH ? finish_length(parser, data, out_used) : finish_chunked(parser, data, out_used);
    if (parsed == HTTP_MORE && request->expects_continue && !parser->told_continue) {
        parser->told_continue = true;
        return HTTP_CONTINUE;
    }
    return parsed;
}

/* Searches the complete lines for the facts that an answer needs. */
static void skim(struct bytes data, struct http_request *request)
{
    struct bytes first = first_line(data);
    static const char name[] = "origin:";
    *request = (struct http_request){.method = METHOD_OTHER, .head = data.ptr};
    if (bytes_start_with(first, BYTES_LIT("HEAD "))) {
        request->method = METHOD_HEAD;
    }
    for (size_t at = (size_t)(first.ptr + first.len - data.ptr) + 2; at < data.len && at < LIMIT_HEAD_BYTES;) {
        const uint8_t *lf = memchr(data.ptr + at, '\n', data.len - at);
        size_t end = lf == NULL ? at : (size_t)(lf - data.ptr), from = at + sizeof name - 1;
        if (end - at < 2 || end > LIMIT_HEAD_BYTES || !line_is_good(data, at, end)) {
            return; /* the line is not complete, the head ends here, or the line is malformed */
        }
        if (end > from && bytes_is_nocase(bytes_of(data.ptr + at, from - at), name)) {
            request->headers[0] =
                (struct http_header){(uint16_t)at, sizeof name - 2, (uint16_t)from, (uint16_t)(end - 1 - from)};
            request->headers_len = 1;
            return;
        }
        at = end + 1;
    }
}

void http_parser_give_up(const struct http_parser *parser, struct bytes data, struct http_request *request)
{
    if (!parser->header_done) {
        skim(data, request);
    }
}

const char *http_status_text(int status)
{
    static const struct {
        int status;
        const char *text;
    } texts[] = {{200, "OK"},
                 {201, "Created"},
                 {204, "No Content"},
                 {206, "Partial Content"},
                 {301, "Moved Permanently"},
                 {304, "Not Modified"},
                 {307, "Temporary Redirect"},
                 {308, "Permanent Redirect"},
                 {400, "Bad Request"},
                 {401, "Unauthorized"},
                 {403, "Forbidden"},
                 {404, "Not Found"},
                 {405, "Method Not Allowed"},
                 {408, "Request Timeout"},
                 {409, "Conflict"},
                 {410, "Gone"},
                 {412, "Precondition Failed"},
                 {413, "Content Too Large"},
                 {414, "URI Too Long"},
                 {415, "Unsupported Media Type"},
                 {416, "Range Not Satisfiable"},
                 {417, "Expectation Failed"},
                 {421, "Misdirected Request"},
                 {422, "Unprocessable Content"},
                 {426, "Upgrade Required"},
                 {429, "Too Many Requests"},
                 {431, "Request Header Fields Too Large"},
                 {500, "Internal Server Error"},
                 {501, "Not Implemented"},
                 {503, "Service Unavailable"},
                 {504, "Gateway Timeout"},
                 {505, "HTTP Version Not Supported"},
                 {507, "Insufficient Storage"}};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        if (texts[i].status == status) {
            return texts[i].text;
        }
    }
    return "Unknown";
}
