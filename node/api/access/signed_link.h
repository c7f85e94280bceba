/* Links to files that are signed for ten minutes (actors/files/link.c). Such a link stands for its maker's token, for
 * this one file. The maker's rights are asked as for any request, so a link shows no more than he may see now. */
#ifndef BELFRY_SIGNED_LINK_H
#define BELFRY_SIGNED_LINK_H

#include "node/api/routing/router.h"
#include "node/core/node.h"
#include "node/crypto/token.h"

/* Whether the request reads a file with a link that is good. */
bool signed_link_read(struct node_worker *worker, const struct route_match *match, const struct http_request *http,
                      struct claims *out);

#endif
