/* Writes the Markdown of a chat message, as the console reads it. Spans are written first and marked afterwards: the
 * caller notes `text.len`, adds the content, and passes that start to markdown_style, markdown_link or markdown_quote.
 */
#ifndef BELFRY_CODEC_MARKDOWN_OUT_H
#define BELFRY_CODEC_MARKDOWN_OUT_H

#include "node/base/arena.h"

struct markdown {
    struct buf text;
    bool is_muted; /* at signs that are added now notify nobody (markdown_unmute) */
    bool is_label; /* what is added now becomes a link's label, which cannot hold a link */
};

/* Adds text that may hold Markdown. Control characters other than tabs and line feeds are dropped. */
void markdown_add(struct markdown *out, struct bytes text);
/* Adds the character at `at`, or the URL that begins there, so that it is shown as it is. Returns its end. */
size_t markdown_literal_at(struct markdown *out, struct bytes text, size_t at);
void markdown_literal(struct markdown *out, struct bytes text);
/* Begins a line, unless one has just begun. */
void markdown_line(struct markdown *out);
void markdown_code(struct markdown *out, struct bytes code);
void markdown_code_block(struct markdown *out, struct bytes language, struct bytes code);
/* Adds a Unix time as a date and time in UTC, if it is within the years 1970 to 9999. */
void markdown_time(struct markdown *out, int64_t seconds);
/* Adds a mention of the user with this name or id. `next` is the text that will follow. */
void markdown_mention(struct markdown *out, struct bytes user, struct bytes next);

/* Puts each line since `start` between two marks, such as "**". */
void markdown_style(struct markdown *out, size_t start, const char *mark);
/* Makes the text since `start` the label of a link. Without such text the URL is shown; without a URL, the text. */
void markdown_link(struct markdown *out, size_t start, struct bytes url);
void markdown_quote(struct markdown *out, size_t start);

/* The end of the http(s) URL that begins at `at`, or `at`. */
size_t markdown_url_end(struct bytes text, size_t at);
bool markdown_is_word(struct bytes text, size_t at);

/* A muted at sign is written as a control character, so the search for mentions passes it. This returns the text with
 * its at signs, at the same length, in arena memory. */
struct bytes markdown_unmute(struct bytes text, struct arena *arena);

/* Splits a text into at most `count_max` parts of at most `bytes_max` bytes (1024 or more), preferably at the end of a
 * line. A code block goes on in the next part. If text is left over, the last part ends with "[…]". Returns the count.
 */
size_t markdown_split(struct bytes text, size_t bytes_max, struct arena *arena, struct bytes *out, size_t count_max);

#endif
