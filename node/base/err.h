/* Every expected failure of belfry. One list gives the C name, the HTTP status, the stable `code` of the problem
 * document (RFC 9457), its title, and whether the same request may succeed later. Codes are never renamed. The numbers
 * are in logs and in messages between nodes, so add new errors at the end. */
#ifndef BELFRY_BASE_ERR_H
#define BELFRY_BASE_ERR_H

#include <stdbool.h>

#define ERR_LIST(X)                                                                                                    \
    X(ERR_BAD_REQUEST, 400, "bad_request", "The request is malformed", false)                                          \
    X(ERR_INVALID_JSON, 400, "invalid_json", "The body is not valid JSON", false)                                      \
    X(ERR_INVALID_CURSOR, 400, "invalid_cursor", "The cursor is not valid", false)                                     \
    X(ERR_UNAUTHORIZED, 401, "unauthorized", "A valid access token is required", false)                                \
    X(ERR_INVALID_CREDENTIALS, 401, "invalid_credentials", "Incorrect login or password", false)                       \
    X(ERR_INVALID_REFRESH_TOKEN, 401, "invalid_refresh_token", "The refresh token is not valid", false)                \
    X(ERR_FORBIDDEN, 403, "forbidden", "Permission denied", false)                                                     \
    X(ERR_NOT_FOUND, 404, "not_found", "Resource not found", false)                                                    \
    X(ERR_METHOD_NOT_ALLOWED, 405, "method_not_allowed", "The resource does not support this method", false)           \
    X(ERR_REQUEST_TIMEOUT, 408, "request_timeout", "The request was not received in time", true)                       \
    X(ERR_CONFLICT, 409, "conflict", "The request conflicts with the current state", false)                            \
    X(ERR_USERNAME_TAKEN, 409, "username_taken", "The username is taken", false)                                       \
    X(ERR_EMAIL_TAKEN, 409, "email_taken", "The email address is taken", false)                                        \
    X(ERR_STALE_REQUEST, 409, "stale_request", "The request is older than the retry window", false)                    \
    X(ERR_PRECONDITION_FAILED, 412, "precondition_failed", "The If-Match or If-None-Match precondition failed", false) \
    X(ERR_TOO_LARGE, 413, "too_large", "The request body is too large", false)                                         \
    X(ERR_URI_TOO_LONG, 414, "uri_too_long", "The request target is too long", false)                                  \
    X(ERR_UNSUPPORTED_MEDIA_TYPE, 415, "unsupported_media_type", "The body needs Content-Type: application/json",      \
      false)                                                                                                           \
    X(ERR_EXPECTATION_FAILED, 417, "expectation_failed", "The Expect header is not supported", false)                  \
    X(ERR_INVALID_FIELDS, 422, "invalid_fields", "Some fields are not valid", false)                                   \
    X(ERR_IDEMPOTENCY_KEY_REUSE, 422, "idempotency_key_reuse", "The idempotency key was used for another request",     \
      false)                                                                                                           \
    X(ERR_LIMIT_REACHED, 422, "limit_reached", "A limit has been reached", false)                                      \
    X(ERR_HEADERS_TOO_LARGE, 431, "headers_too_large", "The request headers are too large", false)                     \
    X(ERR_INTERNAL, 500, "internal", "Internal server error", true)                                                    \
    X(ERR_NOT_IMPLEMENTED, 501, "not_implemented", "The method or transfer coding is not supported", false)            \
    X(ERR_OVERLOADED, 503, "overloaded", "The server is overloaded", true)                                             \
    X(ERR_NOT_LEADER, 503, "not_leader", "This node is not the partition's leader", true)                              \
    X(ERR_NO_QUORUM, 503, "no_quorum", "No quorum: a majority of the nodes may be unreachable", true)                  \
    X(ERR_READ_ONLY, 503, "read_only", "The node is read-only", true)                                                  \
    X(ERR_SHUTTING_DOWN, 503, "shutting_down", "The node is shutting down", true)                                      \
    X(ERR_TIMEOUT, 504, "timeout", "The request timed out", true)                                                      \
    X(ERR_HTTP_VERSION, 505, "http_version", "This HTTP version is not supported", false)                              \
    X(ERR_DISK_FULL, 507, "disk_full", "The disk is full", true)                                                       \
    X(ERR_IO, 500, "io", "I/O error", true)                                                                            \
    X(ERR_CORRUPT, 500, "corrupt", "Stored data is corrupt", false)                                                    \
    X(ERR_QUARANTINED, 503, "quarantined", "The node is quarantined because its data is corrupt", false)               \
    X(ERR_TOO_MANY_STREAMS, 429, "too_many_streams", "The account has too many event streams open on this node", true) \
    X(ERR_TOPIC_FULL, 409, "topic_full", "The topic is full", true)                                                    \
    X(ERR_CROSS_SITE, 403, "cross_site", "Cross-site request rejected", false)                                         \
    X(ERR_UNSUPPORTED_CODING, 415, "unsupported_coding", "Content-Encoding is not supported for request bodies",       \
      false)                                                                                                           \
    X(ERR_OTHER_CLUSTER, 503, "other_cluster", "The node is fenced, or is waiting for other nodes", true)              \
    X(ERR_UPGRADING, 503, "upgrading", "This feature is unavailable until all nodes are upgraded", true)               \
    X(ERR_OUTDATED, 503, "outdated", "This node's version is too old for its cluster", true)                           \
    X(ERR_RATE_LIMITED, 429, "rate_limited", "Too many requests", true)                                                \
    X(ERR_WEBSOCKET_REQUIRED, 426, "websocket_required", "This endpoint requires a WebSocket upgrade (version 13)",    \
      false)                                                                                                           \
    X(ERR_TOO_MANY_CALLS, 429, "too_many_calls", "The WebSocket has too many requests in flight", true)                \
    X(ERR_ACCOUNT_DISABLED, 403, "account_disabled", "An administrator has disabled this account", false)              \
    X(ERR_SIGNUP_CLOSED, 403, "signup_closed", "Sign-up is closed: ask an administrator for an account", false)        \
    X(ERR_INVALID_LINK, 401, "invalid_link", "The link is invalid, expired or already used", false)                    \
    X(ERR_NO_SUCH_RANGE, 416, "no_such_range", "The range starts after the end of the file", false)                    \
    X(ERR_MISDIRECTED, 421, "misdirected", "This connection does not serve the requested host", false)                 \
    X(ERR_SECOND_FACTOR_REQUIRED, 401, "second_factor_required", "A two-factor authentication code is required",       \
      false)                                                                                                           \
    X(ERR_INVALID_CODE, 401, "invalid_code", "The code is incorrect, expired or already used", false)                  \
    X(ERR_PROVIDER_FAILED, 502, "provider_failed", "The identity provider is unreachable or sent an invalid response", \
      true)                                                                                                            \
    X(ERR_INVITATION_REQUIRED, 403, "invitation_required", "Sign-up requires an invitation", false)                    \
    X(ERR_INVALID_INVITATION, 403, "invalid_invitation", "The invitation is invalid, expired or already used", false)  \
    X(ERR_SPACE_FULL, 409, "space_full", "The community has reached its quota", false)                                 \
    X(ERR_FILE_UNAVAILABLE, 503, "file_unavailable", "No reachable node has a copy of the file", true)                 \
    X(ERR_FILE_LOST, 410, "file_lost", "No node has a copy of the file any more", false)                               \
    X(ERR_PARTITION_HALTED, 503, "partition_halted", "The partition is halted by an internal error", true)             \
    X(ERR_OPERATION_DISABLED, 503, "operation_disabled", "The operation is disabled on this node", true)               \
    X(ERR_EMAIL_UNVERIFIED, 403, "email_unverified", "The account needs a verified email address", false)              \
    X(ERR_RECENT_SIGN_IN_REQUIRED, 403, "recent_sign_in_required", "Sign in again, then repeat this change", false)

#define ERR_ENUM(name, status, code, title, retryable) name,
enum err { OK = 0, ERR_LIST(ERR_ENUM) ERR_COUNT };

int err_status(enum err err);
const char *err_code(enum err err);
const char *err_title(enum err err);
/* The problem document's `detail` when nothing more specific is known: what to do, a fixed limit, or else the title. */
const char *err_detail(enum err err);
bool err_retryable(enum err err);

#endif
