/* Names the limit, and its number, behind a refusal by the HTTP layer. Operations name their own limits. */
#ifndef BELFRY_LIMIT_DETAIL_H
#define BELFRY_LIMIT_DETAIL_H

#include "node/base/err.h"

struct request;

/* Returns the problem document's `detail`: the limit that `err` stands for in this request, or else err_detail(). The
 * text lives as long as the request. */
const char *limit_detail(struct request *request, enum err err);

#endif
