/* Decodes requests. The operations' field tables do most of the work; this code does the rest. */
#ifndef BELFRY_DECODE_H
#define BELFRY_DECODE_H

#include "actors/kind.h"
#include "node/api/routing/router.h"
#include "node/base/digest.h"
#include "node/codec/field.h"
#include "node/http/etag.h"

/* Decodes the input of an operation that does not belong to a facade, from path, query, headers and body. *out_in has
 * op->in_size bytes of the arena. Errors: ERR_NOT_FOUND, ERR_UNSUPPORTED_MEDIA_TYPE, and those of field.h. */
enum err decode_operation(const struct http_request *http, const struct route_match *match, struct arena *arena,
                          void **out_in, bool *out_local, struct field_errors *errors) MUST_USE;
/* If-Match and If-None-Match. If a header comes in several lines, their values become one list. */
struct preconditions decode_preconditions(const struct http_request *http, struct arena *arena);
/* Whether the body has no Content-Encoding except identity (RFC 9110 section 8.4). */
bool decode_is_plain(const struct http_request *http);
/* What operations accept beside their fields. The description of the API asks these functions too. */
bool decode_takes_consistency(const struct op *op);
bool decode_takes_last_event(const struct op *op);
/* Every read accepts ?consistency=. `local` reads this replica as it is, without asking whether it is up to date.
 * Removes the parameter from the query. Errors: ERR_INVALID_FIELDS. */
enum err decode_consistency(struct bytes *query, struct arena *arena, bool *out_local,
                            struct field_errors *errors) MUST_USE;
/* Decodes the body and headers of a raw operation (OP_RAW in actors/kind.h). Texts and body stay in place, and are
 * good until the request is answered. Errors: ERR_INVALID_FIELDS; ERR_TOO_LARGE (the body is longer than its field
 * allows). */
enum err decode_raw(const struct field *fields, const struct http_request *http, struct arena *arena, void *out,
                    struct field_errors *errors) MUST_USE;
/* Tells two raw requests apart: a digest of the body's digest and the rest of the input. */
struct digest decode_raw_digest(const struct field *fields, void *in, const struct digest *body);

#endif
