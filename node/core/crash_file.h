/* The text files that a crash handler leaves in the data directory. Each line ends with its checksum. */
#ifndef BELFRY_CRASH_FILE_H
#define BELFRY_CRASH_FILE_H

#include "node/base/bytes.h"
#include "node/base/err.h"

enum { CRASH_FILE_LINE_BYTES = 256, CRASHES_MAX = 2 /* then the work is not tried again */ };

/* Appends the checksum and the line end to a string, and returns all of it. */
struct bytes crash_file_end_line(char line[CRASH_FILE_LINE_BYTES]);
/* Atomic and durable. It neither allocates nor locks. Errors: ERR_IO. */
enum err crash_file_replace(const char *data, const char *name, struct bytes text);
/* Appends the file's lines as they were written, even if an editor has changed the encoding, the line ends or the
 * surrounding space. Errors: ERR_NOT_FOUND, ERR_IO, ERR_CORRUPT (it is not text, or too long). */
enum err crash_file_read(const char *data, const char *name, struct buf *out) MUST_USE;
/* Cuts the next NAME=VALUE off a line, and returns the value. */
struct bytes crash_file_next_value(struct bytes *rest);

#endif
