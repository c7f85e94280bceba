/* The preview of a message's first link. Nothing is stored: a node fetches it when a reader asks. */
#ifndef BELFRY_ACTORS_MESSAGES_LINK_PREVIEW_H
#define BELFRY_ACTORS_MESSAGES_LINK_PREVIEW_H

#include "actors/kind.h"
#include "actors/services/link_previews.h"

/* Operations of the kind `messages`; never reused. */
enum { MESSAGES_PREVIEW = 82, MESSAGES_PREVIEW_IMAGE = 83 };

/* The first http(s) link that is not in code, a quoted line or <…>; empty if there is none. */
struct bytes link_preview_url(struct bytes text);

struct link_preview_state {
    struct link_fetch page, oembed, image;
};
extern const struct field link_preview_fields[];
extern const struct step link_preview_steps[], link_preview_image_steps[];

#endif
