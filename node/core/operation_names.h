/* The names of the operations that can be disabled, as the log prints them. A route of /v1 has its OpenAPI operationId.
 * Background work is KIND.NAME, and a facade's operation is FACADE.NAME. Commands have none, since every replica must
 * apply them. Nor do the node's own pages, so that the operator cannot be locked out.
 *
 * Each name has an id from 1 to operations_count(), valid in this process. After the first call of any of these
 * functions, those without a buffer are async-signal-safe. */
#ifndef BELFRY_OPERATION_NAMES_H
#define BELFRY_OPERATION_NAMES_H

#include "actors/kind.h"
#include "node/base/activity.h"

enum { OPERATIONS_MAX = 1024, OPERATION_NAME_BYTES = 64 };

unsigned operations_count(void);
const char *operation_name(unsigned id);
/* These return 0 if there is no such name. */
unsigned operation_id(const struct op *op);
unsigned operation_find(struct bytes name);
/* struct activity.describe, for a subject that is any struct op. */
void operation_describe(const void *subject, struct activity_facts *facts);

/* Sets is_listed[id] for each name of a comma-separated list. Returns false at an unknown name. */
bool operations_parse(const char *list, bool is_listed[OPERATIONS_MAX], struct buf *why) MUST_USE;
bool operations_are_known(const char *list, struct buf *why) MUST_USE;

#endif
