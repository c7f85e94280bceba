/* HTML's character references in plain text, for code outside the sandbox of the HTML parser. */
#ifndef BELFRY_CODEC_HTML_REFERENCES_H
#define BELFRY_CODEC_HTML_REFERENCES_H

#include "node/base/bytes.h"

/* Appends the text with its numeric and its common named references decoded. Returns false if it has left another. */
bool html_references_decode(const char *text, struct buf *out);

#endif
