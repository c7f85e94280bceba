/* Finds a page's tags without a parser, in linear time and without memory, in any encoding that extends ASCII.
 * It follows the HTML Standard's "prescan a byte stream", and also skips the text of scripts, as the parser does. */
#ifndef BELFRY_CODEC_HTML_PRESCAN_H
#define BELFRY_CODEC_HTML_PRESCAN_H

#include "node/base/bytes.h"

/* Takes the next complete tag with this name off the page. Returns false if there is none. */
bool html_next_tag(struct bytes *page, const char *name, struct bytes *out_tag) MUST_USE;
/* Returns the value of the tag's first attribute with this name; character references stay as they are. */
struct bytes html_attribute(struct bytes tag, const char *name);
/* Returns the value after `name=` in a text such as `text/html; charset = "utf-8"`, or nothing. */
struct bytes html_parameter(struct bytes text, const char *name);
/* Returns the offset of `word`, ignoring case, or the length of the text. */
size_t html_find(struct bytes text, const char *word);

#endif
