/* Parts that many operations of the OpenAPI document share: parameters, headers of answers, and the problem
 * document. */
#ifndef BELFRY_OPENAPI_PARTS_H
#define BELFRY_OPENAPI_PARTS_H

#include "node/base/bytes.h"

/* Appends the components. The caller appends the schemas of field tables behind them: {…, "schemas":{"Problem":{…} */
void openapi_parts_write(struct buf *out);
/* Appends a header of an answer: its name, and a reference to the component `key`. */
void openapi_parts_header(struct buf *out, const char *name, const char *key);
/* Appends references to the headers that all answers have. */
void openapi_parts_refer(struct buf *out);

#endif
