/* Turns the bytes of an import into text. */
#include "node/import/import_text.h"

#include <stdio.h>
#include <unistd.h>

#include "node/base/text_decoder.h"
#include "node/base/text_file.h"
#include "node/base/wipe.h"

bool import_text_read(const char *path, struct buf *out, char *why, size_t why_cap)
{
    if (strcmp(path, "-") == 0) {
        return text_file_read_fd(STDIN_FILENO, INT32_MAX, TEXT_FILE_BINARY, out, why, why_cap) == OK;
    }
    return text_file_read(path, INT32_MAX, TEXT_FILE_BINARY, out, why, why_cap) == OK;
}

bool import_text_check(struct bytes text, char *why, size_t why_cap)
{
    return text_file_check(text_file_skip_bom(text), 0, IMPORT_TEXT_ADVICE, why, why_cap);
}

static bool has_utf8_mark(struct bytes text)
{
    return text_file_skip_bom(text).len < text.len;
}

/* Text in another encoding is almost never valid UTF-8 by chance, unless it is ASCII. */
static bool is_utf8_beyond_ascii(struct bytes raw)
{
    char why[TEXT_FILE_WHY_BYTES];
    size_t ascii = 0;
    while (ascii < raw.len && raw.ptr[ascii] < 0x80) {
        ascii++;
    }
    return ascii < raw.len && text_file_check(raw, 0, NULL, why, sizeof why);
}

static bool decode(struct bytes raw, const char *encoding, struct buf *out, char *why, size_t why_cap)
{
    struct text_decoder *decoder = text_decoder_open(encoding);
    if (decoder == NULL) {
        (void)snprintf(why, why_cap, "the encoding %s is unknown; iconv --list has the names", encoding);
        return false;
    }
    bool is_complete = text_decode(decoder, raw, out) == raw.len;
    text_decoder_close(decoder);
    if (has_utf8_mark(raw) && !has_utf8_mark(buf_bytes(out))) {
        (void)snprintf(why, why_cap, "its byte order mark declares UTF-8, not %s: leave out --encoding", encoding);
        return false;
    }
    if (is_utf8_beyond_ascii(raw) && !bytes_eq(raw, buf_bytes(out))) {
        (void)snprintf(why, why_cap,
                       "it is valid UTF-8, which --encoding %s would garble: leave out --encoding. If it really has "
                       "that encoding, convert it first with iconv -f %s -t utf-8",
                       encoding, encoding);
        return false;
    }
    if (!is_complete) {
        text_file_explain(buf_bytes(out), "it does not fit its --encoding", IMPORT_TEXT_ADVICE, why, why_cap);
        return false;
    }
    return import_text_check(buf_bytes(out), why, why_cap);
}

bool import_text_convert(struct buf *text, const char *encoding, char *why, size_t why_cap)
{
    if (encoding != NULL) {
        struct buf utf8 = {0};
        bool is_decoded = decode(buf_bytes(text), encoding, &utf8, why, why_cap);
        buf_wipe(text);
        *text = utf8;
        if (!is_decoded) {
            return false;
        }
    }
    return text_file_decode(text, TEXT_FILE_BINARY | TEXT_FILE_LF, why, why_cap) == OK;
}
