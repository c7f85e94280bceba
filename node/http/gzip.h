/* The content coding gzip (RFC 9110 section 8.4.1.3), for content that is compressed once and sent many times. */
#ifndef BELFRY_HTTP_GZIP_H
#define BELFRY_HTTP_GZIP_H

#include "node/http/http.h"

/* Appends the compressed content, which must be shorter than 2 GiB. */
void gzip_compress(struct buf *out, struct bytes content);
/* Whether the request's Accept-Encoding allows gzip (RFC 9110 section 12.5.3). Without that header it does not. */
bool gzip_is_accepted(const struct http_request *request);

#endif
