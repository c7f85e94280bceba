/* What the exports of communities and topics share: a file with a JSON object on each line. */
#ifndef BELFRY_CLI_EXPORT_FILE_H
#define BELFRY_CLI_EXPORT_FILE_H

#include <stdio.h>

#include "node/cli/command.h"

/* Prints an error, and returns END_FAILED. */
int export_fail(const char *fmt, ...) PRINTF_LIKE(1, 2);
/* Creates the file that the line's second word names, and has `fill` write it. A failure leaves no file. */
int export_file_write(struct line *line, int (*fill)(struct line *line, FILE *out));

/* An export can be larger than memory, so it is read line by line. */
struct export_reader {
    const char *name;
    FILE *in;
    char *text; /* the line, without its end and the blanks around it */
    size_t len, cap;
    long long number; /* of the line */
};
/* noun: of the command that wrote it. Close the reader also after a failure. */
int export_reader_open(struct export_reader *reader, const char *name, const char *noun, size_t line_bytes_max);
void export_reader_close(struct export_reader *reader);
/* Skips blank lines. Returns false at the end of the file. */
bool export_reader_next(struct export_reader *reader);

#endif
