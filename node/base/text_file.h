/* The one reader of the text files that operators write: settings, secrets, keys, certificates, scripts and imports.
 * It undoes what editors do to a file (UTF-8's byte order mark, line ends), or names what it cannot read. It guesses no
 * encoding: a file is UTF-8, and an import that declares another goes through text_decoder.h.
 *
 * `why` gets a clause about the file, such as "it is not UTF-8: line 3, column 7"; the caller names the file. It never
 * quotes the content, and no copy of the content stays in freed memory, so a secret only needs buf_wipe at the end. */
#ifndef BELFRY_BASE_TEXT_FILE_H
#define BELFRY_BASE_TEXT_FILE_H

#include "node/base/bytes.h"
#include "node/base/err.h"

enum { TEXT_FILE_WHY_BYTES = 160 }; /* enough for every `why` */

enum text_file_flags {
    TEXT_FILE_LF = 1,        /* CRLF and CR become LF */
    TEXT_FILE_ANY_BYTES = 2, /* it need not be UTF-8, as in a password or a path; a NUL byte is still refused */
    TEXT_FILE_BINARY = 4,    /* nothing is refused, and a byte order mark stays: for DER, and text to be converted */
};

/* Returns the text without a leading UTF-8 byte order mark. */
struct bytes text_file_skip_bom(struct bytes text);
/* Writes the problem and its line and column, which are those of the end of `before`. */
void text_file_explain(struct bytes before, const char *problem, const char *advice, char *why, size_t why_cap);
/* Whether the text has no NUL byte, and is UTF-8 unless the flags allow any bytes. If not, `why` has the line and
 * column, and then the advice. NULL advises to convert the file. */
bool text_file_check(struct bytes text, unsigned flags, const char *advice, char *why, size_t why_cap) MUST_USE;

/* Applies the flags to the bytes of a file, in place. A NUL follows the text, outside `len`.
 * Errors: ERR_CORRUPT (text_file_check fails), ERR_OVERLOADED (not enough memory). */
enum err text_file_decode(struct buf *text, unsigned flags, char *why, size_t why_cap) MUST_USE;
/* Reads a file or pipe of at most `max_bytes` into the empty `out`, and decodes it. After an error `out` is empty.
 * Errors: ERR_NOT_FOUND, ERR_IO, ERR_TOO_LARGE, and those of text_file_decode. */
enum err text_file_read(const char *path, size_t max_bytes, unsigned flags, struct buf *out, char *why,
                        size_t why_cap) MUST_USE;
/* The same for an open file, which stays open. */
enum err text_file_read_fd(int fd, size_t max_bytes, unsigned flags, struct buf *out, char *why,
                           size_t why_cap) MUST_USE;

/* Cuts the next line off `rest`, without its LF, CRLF or CR, and without the byte order mark that joining files leaves
 * at the start of a line. Returns false at the end. */
bool text_file_next_line(struct bytes *rest, struct bytes *line) MUST_USE;

/* Copies a password from decoded text into `out`, with a NUL: the first line that is not blank. Spaces and bytes that
 * are not UTF-8 may be meant, so they stay. On success `why` is empty, or a warning about what may be a mistake.
 * Returns false if there is no password, it has a NUL byte, or it does not fit. For a file, use key_file_read_password
 * (node/crypto), which also checks the permissions. */
bool text_file_secret(struct bytes text, char *out, size_t out_cap, char *why, size_t why_cap) MUST_USE;

#endif
