/* Writes and reads the files of exports. */
#include "node/cli/export_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/text_file.h"
#include "storage/disk_names.h"

int export_fail(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)fputs("belfry: ", stderr);
    (void)vfprintf(stderr, fmt, args);
    (void)fputc('\n', stderr);
    va_end(args);
    return END_FAILED;
}

int export_file_write(struct line *line, int (*fill)(struct line *line, FILE *out))
{
    const char *name = line->words[1];
    int fd = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    FILE *out = fd < 0 ? NULL : fdopen(fd, "w");
    if (out == NULL) {
        return export_fail("%s: %s", name, strerror(errno));
    }
    int end = fill(line, out);
    bool written = fflush(out) == 0 && ferror(out) == 0 && fsync(fd) == 0 && disk_sync_parent(name) == OK;
    if ((fclose(out) != 0 || !written) && end == END_GOOD) {
        end = export_fail("%s cannot be written: %s", name, strerror(errno));
    }
    if (end != END_GOOD) {
        (void)unlink(name);
    }
    return end;
}

int export_reader_open(struct export_reader *reader, const char *name, const char *noun, size_t line_bytes_max)
{
    uint8_t start[64];
    char why[TEXT_FILE_WHY_BYTES];
    *reader = (struct export_reader){
        .name = name, .in = fopen(name, "re"), .text = mem_zalloc(line_bytes_max), .cap = line_bytes_max};
    if (reader->in == NULL) {
        return export_fail("%s: %s", name, strerror(errno));
    }
    ssize_t len = pread(fileno(reader->in), start, sizeof start, 0);
    if (len < 0 && errno != ESPIPE) {
        return export_fail("%s: %s", name, strerror(errno));
    }
    /* The readers check each line, but could not tell the user what to do about UTF-16. */
    if (len > 0 && !text_file_check(bytes_of(start, (size_t)len), TEXT_FILE_ANY_BYTES, NULL, why, sizeof why)) {
        return export_fail("%s is not as belfry %s export wrote it: %s", name, noun, why);
    }
    return END_GOOD;
}

void export_reader_close(struct export_reader *reader)
{
    if (reader->in != NULL) {
        (void)fclose(reader->in);
    }
    free(reader->text);
}

/* Reads up to LF, CRLF or CR. Returns false at the end of the file. A line that is too long is cut, and is no JSON. */
static bool read_any_line(struct export_reader *reader)
{
    int byte = EOF;
    reader->len = 0;
    while (reader->len < reader->cap && (byte = getc_unlocked(reader->in)) != EOF && byte != '\n' && byte != '\r') {
        reader->text[reader->len++] = (char)byte;
    }
    int next = byte == '\r' ? getc_unlocked(reader->in) : '\n';
    if (next != '\n') {
        (void)ungetc(next, reader->in);
    }
    if (byte == EOF && reader->len == 0) {
        return false;
    }
    reader->number++;
    return true;
}

bool export_reader_next(struct export_reader *reader)
{
    while (read_any_line(reader)) {
        struct bytes line = bytes_trim(text_file_skip_bom(bytes_of(reader->text, reader->len)));
        if (line.len > 0) {
            memmove(reader->text, line.ptr, line.len);
            reader->len = line.len;
            return true;
        }
    }
    return false;
}
