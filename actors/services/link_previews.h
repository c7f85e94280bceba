/* What a node fetches for link previews (node/modules/previews/). */
#ifndef BELFRY_ACTORS_SERVICES_LINK_PREVIEWS_H
#define BELFRY_ACTORS_SERVICES_LINK_PREVIEWS_H

#include "actors/procedure.h"
#include "node/codec/formats/page_summary.h"

enum link_content { LINK_PAGE, LINK_OEMBED, LINK_IMAGE };

/* Results are in the procedure's memory. A fetch that fails leaves them empty. */
struct link_fetch {
    struct bytes url;
    enum link_content wanted;
    struct page_summary summary; /* its URLs are absolute; a page that is an image has only image_url */
    struct bytes image;
    const char *image_type; /* static */
};

enum { SERVICE_LINK_FETCH = SERVICE_ID('l', 'i', 'n', 'k'), SERVICE_LINKS_ARE_ON = SERVICE_ID('l', 'n', 'o', 'n') };

static inline bool procedure_fetches_links(struct procedure *p)
{
    bool is_on = false;
    procedure_ask(p, SERVICE_LINKS_ARE_ON, &is_on);
    return is_on;
}
/* Only on a node that fetches links. Before the next step: the fetch has its results. It must live as long as the
 * procedure. Errors: ERR_OVERLOADED. */
static inline void procedure_fetch_link(struct procedure *p, struct link_fetch *fetch)
{
    procedure_ask(p, SERVICE_LINK_FETCH, fetch);
}

#endif
