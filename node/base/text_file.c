/* Reads the text files that operators write, with the byte order marks and line ends that their tools produce. */
#include "node/base/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/text.h"
#include "node/base/wipe.h"

enum { PIPE_BYTES = 4096 }; /* the first buffer for a file of unknown size */

#define UTF8_BOM BYTES_LIT("\xEF\xBB\xBF")

/* ---- lines ---- */

struct bytes text_file_skip_bom(struct bytes text)
{
    while (bytes_start_with(text, UTF8_BOM)) {
        text = bytes_of(text.ptr + UTF8_BOM.len, text.len - UTF8_BOM.len);
    }
    return text;
}

static bool is_crlf(struct bytes text, size_t at)
{
    return text.ptr[at] == '\r' && at + 1 < text.len && text.ptr[at + 1] == '\n';
}

bool text_file_next_line(struct bytes *rest, struct bytes *line)
{
    size_t len = 0;
    if (rest->len == 0) {
        return false;
    }
    while (len < rest->len && rest->ptr[len] != '\n' && rest->ptr[len] != '\r') {
        len++;
    }
    *line = text_file_skip_bom(bytes_of(rest->ptr, len));
    if (len < rest->len) {
        len += is_crlf(*rest, len) ? 2 : 1;
    }
    *rest = bytes_of(rest->ptr + len, rest->len - len);
    return true;
}

void text_file_explain(struct bytes before, const char *problem, const char *advice, char *why, size_t why_cap)
{
    size_t line = 1, column = 1;
    for (size_t at = 0; at < before.len; at++) {
        if (before.ptr[at] == '\n' || (before.ptr[at] == '\r' && !is_crlf(before, at))) {
            line++;
            column = 1;
        } else if ((before.ptr[at] & 0xC0) != 0x80) {
            column++;
        }
    }
    (void)snprintf(why, why_cap, "%s: line %zu, column %zu. %s", problem, line, column, advice);
}

bool text_file_check(struct bytes text, unsigned flags, const char *advice, char *why, size_t why_cap)
{
    size_t valid = (flags & TEXT_FILE_ANY_BYTES) != 0 ? text.len : text_utf8_prefix(text);
    const uint8_t *nul = valid == 0 ? NULL : memchr(text.ptr, 0, valid);
    if (advice == NULL) {
        advice = "Save it as UTF-8. PowerShell's > writes UTF-16: convert that with iconv -f utf-16 -t utf-8";
    }
    if (nul != NULL) {
        text_file_explain(bytes_of(text.ptr, (size_t)(nul - text.ptr)), "it has a NUL byte", advice, why, why_cap);
    } else if (valid < text.len) {
        text_file_explain(bytes_of(text.ptr, valid), "it is not UTF-8", advice, why, why_cap);
    }
    return nul == NULL && valid == text.len;
}

/* ---- decoding ---- */

/* Unlike buf_grow, this survives a lack of memory and leaves no copy behind. */
static enum err reserve(struct buf *text, size_t cap, char *why, size_t why_cap)
{
    if (text->ptr != NULL && text->cap >= cap) {
        return OK;
    }
    struct buf larger = {malloc(cap), text->len, cap};
    if (larger.ptr == NULL) {
        (void)snprintf(why, why_cap, "there is not enough memory to read it (%zu bytes)", cap);
        return ERR_OVERLOADED;
    }
    if (text->ptr != NULL) {
        memcpy(larger.ptr, text->ptr, text->len);
    }
    buf_wipe(text);
    *text = larger;
    return OK;
}

static void convert_line_ends(struct buf *text)
{
    size_t len = 0;
    for (size_t at = 0; at < text->len; at++) {
        if (!is_crlf(buf_bytes(text), at)) {
            text->ptr[len++] = text->ptr[at] == '\r' ? '\n' : text->ptr[at];
        }
    }
    text->len = len;
}

enum err text_file_decode(struct buf *text, unsigned flags, char *why, size_t why_cap)
{
    bool is_binary = (flags & TEXT_FILE_BINARY) != 0;
    TRY(reserve(text, text->len + 1, why, why_cap));
    struct bytes content = is_binary ? buf_bytes(text) : text_file_skip_bom(buf_bytes(text));
    memmove(text->ptr, content.ptr, content.len);
    text->len = content.len;
    if ((flags & TEXT_FILE_LF) != 0) {
        convert_line_ends(text);
    }
    text->ptr[text->len] = 0;
    return is_binary || text_file_check(buf_bytes(text), flags, NULL, why, why_cap) ? OK : ERR_CORRUPT;
}

/* ---- files ---- */

static enum err explain_errno(char *why, size_t why_cap)
{
    if (errno == ENOENT) {
        (void)snprintf(why, why_cap, "there is no such file");
        return ERR_NOT_FOUND;
    }
    (void)snprintf(why, why_cap, "it cannot be read: %s", strerror(errno));
    return ERR_IO;
}

static enum err read_all(int fd, size_t max_bytes, struct buf *out, char *why, size_t why_cap)
{
    struct stat st;
    size_t size = fstat(fd, &st) == 0 && S_ISREG(st.st_mode) ? (size_t)st.st_size : 0;
    while (size <= max_bytes && out->len <= max_bytes) {
        if (out->len == out->cap) {
            TRY(reserve(out, out->len < size ? size + 1 : 2 * out->len + PIPE_BYTES, why, why_cap));
        }
        ssize_t got = read(fd, out->ptr + out->len, out->cap - out->len);
        if (got == 0) {
            return OK;
        }
        if (got > 0) {
            out->len += (size_t)got;
        } else if (errno != EINTR) {
            return explain_errno(why, why_cap);
        }
    }
    (void)snprintf(why, why_cap, "it is larger than %zu bytes", max_bytes);
    return ERR_TOO_LARGE;
}

enum err text_file_read_fd(int fd, size_t max_bytes, unsigned flags, struct buf *out, char *why, size_t why_cap)
{
    CHECK(out->len == 0);
    enum err err = read_all(fd, max_bytes, out, why, why_cap);
    if (err == OK) {
        err = text_file_decode(out, flags, why, why_cap);
    }
    if (err != OK) {
        buf_wipe(out);
    }
    return err;
}

enum err text_file_read(const char *path, size_t max_bytes, unsigned flags, struct buf *out, char *why, size_t why_cap)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return explain_errno(why, why_cap);
    }
    enum err err = text_file_read_fd(fd, max_bytes, flags, out, why, why_cap);
    (void)close(fd);
    return err;
}

/* ---- secrets ---- */

static bool next_filled_line(struct bytes *rest, struct bytes *line)
{
    while (text_file_next_line(rest, line)) {
        if (bytes_trim(*line).len > 0) {
            return true;
        }
    }
    return false;
}

static bool has_edge(struct bytes text, struct bytes edge)
{
    return bytes_start_with(text, edge) ||
           (text.len >= edge.len && bytes_eq(bytes_of(text.ptr + text.len - edge.len, edge.len), edge));
}

/* Returns what may be a mistake in the secret or in the text behind it, or "". */
static const char *secret_warning(struct bytes secret, struct bytes rest)
{
    struct bytes line;
    if (bytes_trim(secret).len < secret.len || has_edge(secret, BYTES_LIT("\xC2\xA0"))) {
        return "the password begins or ends with white space, which is used as part of it";
    }
    if (text_utf8_prefix(secret) < secret.len) {
        return "the password is not UTF-8; its bytes are used as they are";
    }
    if (secret.len > 2 && (secret.ptr[0] == '"' || secret.ptr[0] == '\'') &&
        secret.ptr[secret.len - 1] == secret.ptr[0]) {
        return "the password is in quotation marks, which are used as part of it";
    }
    return next_filled_line(&rest, &line) ? "there is more behind the password's line; it is ignored" : "";
}

bool text_file_secret(struct bytes text, char *out, size_t out_cap, char *why, size_t why_cap)
{
    struct bytes rest = text, line = BYTES_NONE;
    memset(out, 0, out_cap);
    if (!text_file_check(text, TEXT_FILE_ANY_BYTES, NULL, why, why_cap)) { /* cut there, UTF-16 would be one letter */
        return false;
    }
    bool found = next_filled_line(&rest, &line);
    if (!found) { /* a password may consist of spaces */
        rest = text;
        found = text_file_next_line(&rest, &line);
    }
    if (!found || line.len == 0) {
        (void)snprintf(why, why_cap, "it has no password: write the password as its first line");
        return false;
    }
    if (line.len >= out_cap) {
        (void)snprintf(why, why_cap, "the password is longer than %zu bytes", out_cap - 1);
        return false;
    }
    memcpy(out, line.ptr, line.len);
    (void)snprintf(why, why_cap, "%s", secret_warning(line, rest));
    return true;
}
