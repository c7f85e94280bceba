/* Parts of answers: lists, and header lines. */
#ifndef BELFRY_ANSWER_H
#define BELFRY_ANSWER_H

#include "actors/context.h"
#include "node/http/http.h"

/* Appends the JSON of a list. Errors: ERR_CORRUPT. */
enum err answer_list(struct buf *body, const struct reply *reply) MUST_USE;
/* Appends the header lines of a refusal. They say how to sign in (RFC 6750 section 3; token: the client sent one), and
 * which bodies are accepted (RFC 9110 section 15.5.16, RFC 5789 section 2.2). */
void answer_refusal(struct buf *headers, enum err err, bool token, enum method method);
/* Appends the header Allow. allowed: bits of the path's methods; GET brings HEAD, and every path has OPTIONS. */
void answer_allow(struct buf *headers, unsigned allowed);
/* Appends the header Link with rel=next (RFC 8288): the same query with the new cursor. */
void answer_link(struct buf *headers, const struct http_request *http, struct bytes cursor);
/* Appends the header Location for a new resource: the path, and the id behind it. */
void answer_location(struct buf *headers, const struct http_request *http, struct id id);

enum { REQUEST_ID_MAX = 64 };
/* Whether a client's X-Request-Id may go into answers and into the log unchanged. */
bool answer_takes_id(struct bytes id);

#endif
