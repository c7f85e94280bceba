/* GET /link: where the links of mails lead (actors/mail/send.c). What a link says stands behind its #, so that browsers
 * send it to no server and no log has it. Nothing happens before the visitor has pressed the button: programs that look
 * at the links of mails change nothing. */
#ifndef BELFRY_LINK_PAGE_H
#define BELFRY_LINK_PAGE_H

#include "node/api/responses/page.h"

int link_page(struct node *node, const struct http_request *request, struct page_out *out);

#endif
