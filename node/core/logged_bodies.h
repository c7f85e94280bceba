/* --log-bodies: adds the request's body to the log line of the operations that it names.
 *
 * No credential may reach the log. So an operation is allowed only if its declaration shows that it has none, and a
 * body is logged only after it has passed that declaration's checks. Facades declare no secret fields, and are refused.
 */
#ifndef BELFRY_NODE_CORE_LOGGED_BODIES_H
#define BELFRY_NODE_CORE_LOGGED_BODIES_H

#include "node/base/log.h"

struct op;

#define LIMIT_LOGGED_BODY_BYTES 4096 /* the rest is cut off */

/* Checks the setting: names of operations, separated by commas, or * for all that are allowed. */
bool logged_bodies_check(const char *list, struct buf *why) MUST_USE;
/* Adds `body` and `body_bytes` if the list has this operation, which must be one of the native API. */
void logged_bodies_add(struct log_line *line, const char *list, const struct op *op, struct bytes body);

#endif
