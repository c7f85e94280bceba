/* Hides the credentials in URLs, for texts that end up in logs, terminals and bug reports. */
#ifndef BELFRY_BASE_URL_SECRETS_H
#define BELFRY_BASE_URL_SECRETS_H

#include "node/base/bytes.h"

#define URL_HIDDEN "***"

/* Appends the URL with URL_HIDDEN for its user and password, and for each value of its query. The URL need not be
 * valid: it may lack the scheme, and the password may have characters that should have been escaped. */
void url_add_without_secrets(struct buf *out, struct bytes url);
/* The same for a URL whose path or query may be a token: hides the query, and the path unless it is `usual_path`. */
void url_add_without_tokens(struct buf *out, struct bytes url, const char *usual_path);
/* As url_add_without_secrets, in place, for each URL in the text from offset `from` on. A URL is a word, or stands in
 * 'quotes'. */
void url_hide_secrets(struct buf *text, size_t from);

#endif
