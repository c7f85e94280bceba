/* The errors in the OpenAPI document: all codes, those that any request can get, and those of each operation. */
#ifndef BELFRY_OPENAPI_ERRORS_H
#define BELFRY_OPENAPI_ERRORS_H

#include "actors/kind.h"

/* For each error, the text that says when it is given; NULL if it is not. */
struct openapi_errors {
    const char *causes[ERR_COUNT];
};

/* `kind` is NULL for a page. */
struct openapi_errors openapi_errors_of(const struct kind *kind, const struct op *op);
/* Appends a member of `responses` for each status. */
void openapi_errors_responses(struct buf *out, const struct openapi_errors *errors);
/* Appends the member x-error-codes. */
void openapi_errors_codes(struct buf *out, const struct openapi_errors *errors);
/* Appends `description` and x-error-codes of the response that any request can get. */
void openapi_errors_general(struct buf *out);
/* Appends the schema ErrorCode, as a member. */
void openapi_errors_schema(struct buf *out);

#endif
