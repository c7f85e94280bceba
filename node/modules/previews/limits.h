/* The bounds of link previews. Each line says what happens when the bound is reached. */
#ifndef BELFRY_PREVIEWS_LIMITS_H
#define BELFRY_PREVIEWS_LIMITS_H

#define LIMIT_PREVIEW_BYTES (1024UL * 1024) /* after decompression: a page is cut, and an image is left out */
#define LIMIT_PREVIEW_FETCH_MS 5000         /* with all redirects: likewise */
#define LIMIT_PREVIEW_FETCHES 32            /* under way on a worker: 503, */
#define LIMIT_PREVIEW_FETCHES_EACH 6        /* and those that one account has begun */
#define LIMIT_PREVIEW_CACHE_BYTES (16UL * 1024 * 1024) /* of a worker: the least recently used entry goes */
#define LIMIT_PREVIEW_KEPT_MS (3600LL * 1000)          /* then it is fetched again, */
#define LIMIT_PREVIEW_FAILED_MS (300LL * 1000)         /* and so is what gave nothing */

#define LIMIT_OEMBED_BYTES (64UL * 1024) /* a worker parses it; the preview then has only what the page says */

#endif
