/* The cluster's one public address, --public-url: links in mails and invitations, redirects and cookies are made of it
 * alone, never of what a request names as its Host. */
#ifndef BELFRY_PUBLIC_URL_H
#define BELFRY_PUBLIC_URL_H

#include "node/base/bytes.h"

/* Whether the text is http://NAME[:PORT] or https://NAME[:PORT] as browsers write an origin, with or without a slash at
 * its end; if not, *why says what is wrong. "": there is no public address. */
bool public_url_is_good(const char *text, struct buf *why);
/* The origin in it, like https://belfry.example.org: a path can follow, and browsers name it so. Borrows the text.
 * Empty: there is no public address. */
struct bytes public_url_origin(const char *text);
/* The option url= in a value of --listen, without a slash at the end. Its pointer is NULL if there is none. */
struct bytes public_url_of_listener(const char *listen);

#endif
