/* Checks the URLs that operators write in settings, with the parser that will fetch them: libcurl's.
 * Its verdicts vary with its version, so reducers must not use it. */
#ifndef BELFRY_OUTBOUND_URL_CHECK_H
#define BELFRY_OUTBOUND_URL_CHECK_H

#include "node/base/bytes.h"

/* Without a rule, a URL begins with http:// or https://, and may have a password, a path and a query. */
enum url_rules {
    URL_ANY_SCHEME = 1, /* such as that of an app or a browser's extension */
    URL_ANY_CASE = 2,   /* the scheme, and an origin's host, may have capital letters */
    URL_ORIGIN = 4,     /* only scheme://host[:port], as browsers send it (RFC 6454 section 6.2) */
};

/* Returns what is wrong with the URL, or NULL. The text is static, so it shows no password. */
const char *url_fault(struct bytes text, unsigned rules);

#endif
