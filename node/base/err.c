#include "node/base/err.h"

#include "node/base/check.h"
#include "node/base/limits.h"

struct err_row {
    int status;
    const char *code;
    const char *title;
    bool retryable;
};

#define ERR_ROW(name, status, code, title, retryable) {status, code, title, retryable},
static const struct err_row rows[] = {{200, "ok", "OK", false}, ERR_LIST(ERR_ROW)};

static const struct err_row *row(enum err err)
{
    CHECK((unsigned)err < ARRAY_LEN(rows));
    return &rows[err];
}

int err_status(enum err err)
{
    return row(err)->status;
}
const char *err_code(enum err err)
{
    return row(err)->code;
}
const char *err_title(enum err err)
{
    return row(err)->title;
}

_Static_assert(LIMIT_TARGET_BYTES == 8192 && LIMIT_HEAD_BYTES == 16384 && LIMIT_HEADERS == 100 && LIMIT_STREAMS == 50 &&
                   LIMIT_SOCKET_CALLS == 32 && LIMIT_HEAD_MS == 10000 && LIMIT_BODY_MS == 30000,
               "the details below name these limits");
static const char *const details[ERR_COUNT] = {
    [ERR_INVALID_CURSOR] =
        "The cursor is not valid: pass a cursor from an earlier response of this endpoint, unchanged",
    [ERR_UNAUTHORIZED] = "A valid access token or API key is required: sign in, refresh the token or create a key, and "
                         "send it as a Bearer token",
    [ERR_INVALID_REFRESH_TOKEN] = "The refresh token is not valid: sign in again",
    [ERR_REQUEST_TIMEOUT] =
        "The request was not received in time: send the headers within 10 s, and 16 KiB of the body every 30 s",
    [ERR_PRECONDITION_FAILED] = "The If-Match or If-None-Match precondition failed: read the resource again",
    [ERR_URI_TOO_LONG] = "The request target (path and query) may have at most 8192 bytes",
    [ERR_IDEMPOTENCY_KEY_REUSE] = "The idempotency key was used for another request: use a new key for each request",
    [ERR_HEADERS_TOO_LARGE] =
        "A request may have at most 100 header fields, and 16384 bytes of request line and headers",
    [ERR_INTERNAL] = "Internal server error: search the node's log for the request_id",
    [ERR_OVERLOADED] = "The server is overloaded: retry after the delay in Retry-After",
    [ERR_NO_QUORUM] = "No quorum: a majority of the nodes may be unreachable. Retry, or try another node",
    [ERR_READ_ONLY] = "The node is read-only: try another node. /readyz has the reason",
    [ERR_SHUTTING_DOWN] = "The node is shutting down: try another node",
    [ERR_TIMEOUT] = "The request timed out. A write may still take effect: check before you repeat it",
    [ERR_DISK_FULL] =
        "The disk is full or the state quota is reached: delete data, or ask the operator for more space. "
        "A topic that names a retention_ms keeps finished jobs, which belfry topics trim erases",
    [ERR_IO] = "I/O error: try another node, and check this node's log and disk",
    [ERR_CORRUPT] = "Stored data is corrupt: try another node, and check this node's log",
    [ERR_QUARANTINED] = "The node is quarantined because its data is corrupt: try another node. It serves only reads "
                        "of intact data with ?consistency=local",
    [ERR_TOO_MANY_STREAMS] = "An account may have at most 50 event streams and WebSockets open on one node",
    [ERR_OTHER_CLUSTER] = "The node is fenced: another cluster has precedence. /readyz has the details",
    [ERR_OUTDATED] = "This node's version is too old for its cluster: try another node, and upgrade this one",
    [ERR_PARTITION_HALTED] = "The partition is halted by an internal error: try another node, or tell the operator. A "
                             "write may still take effect",
    [ERR_OPERATION_DISABLED] = "The operation is disabled on this node, by the operator or because it has crashed the "
                               "node: try again later",
    [ERR_EMAIL_UNVERIFIED] = "The account needs a verified email address: open the link in the verification email",
    [ERR_RATE_LIMITED] = "Too many requests: retry after the delay in Retry-After",
    [ERR_TOO_MANY_CALLS] = "A WebSocket may have at most 32 requests in flight: wait for a response",
};

const char *err_detail(enum err err)
{
    const char *title = err_title(err);
    return details[err] != NULL ? details[err] : title;
}

bool err_retryable(enum err err)
{
    return row(err)->retryable;
}
