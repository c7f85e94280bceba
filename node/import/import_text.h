/* Reads the file of an import, and converts it from the encoding that --encoding names. */
#ifndef BELFRY_IMPORT_IMPORT_TEXT_H
#define BELFRY_IMPORT_IMPORT_TEXT_H

#include "node/base/bytes.h"

/* It names the usual causes, so that none has to be detected. */
#define IMPORT_TEXT_ADVICE                                                                  \
    "Save it as UTF-8, or name its encoding: --encoding windows-1252 for Excel's \"CSV\", " \
    "--encoding utf-16 for its \"Unicode Text\" and PowerShell's >"

/* Reads the bytes as they are. The path "-" is standard input. */
bool import_text_read(const char *path, struct buf *out, char *why, size_t why_cap) MUST_USE;
/* Converts them to UTF-8 without NUL bytes, unless `encoding` is NULL, and then the line ends to LF. A byte order mark
 * stays, since the readers skip one at the start of any line. */
bool import_text_convert(struct buf *text, const char *encoding, char *why, size_t why_cap) MUST_USE;
/* Whether the text is UTF-8 without NUL bytes. If not, `why` has the line, the column and the advice. */
bool import_text_check(struct bytes text, char *why, size_t why_cap) MUST_USE;

#endif
