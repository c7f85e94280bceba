/* Keeps terminal control characters out of what commands print as JSON. */
#include "node/cli/operator_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* The length of the control character at this offset; 0: it is none, or only white space. */
static size_t control_len(struct bytes text, size_t at)
{
    uint8_t c = text.ptr[at];
    if (c == 0xc2) {
        return at + 1 < text.len && text.ptr[at + 1] >= 0x80 && text.ptr[at + 1] < 0xa0 ? 2 : 0;
    }
    return c == 0x7f || (c < ' ' && c != '\n' && c != '\r' && c != '\t') ? 1 : 0;
}

void operator_add_json_text(struct buf *out, struct bytes json)
{
    for (size_t at = 0; at < json.len; at++) {
        size_t len = control_len(json, at);
        if (len > 0) {
            at += len - 1;
            buf_printf(out, "\\u%04x", json.ptr[at]); /* the last byte is the code point */
        } else if (json.ptr[at] == '\r' && at + 1 < json.len && json.ptr[at + 1] != '\n') {
            buf_add_char(out, ' '); /* white space in JSON, but a terminal would overwrite the line */
        } else {
            buf_add_char(out, (char)json.ptr[at]);
        }
    }
}

void operator_write_json_text(FILE *file, struct bytes json)
{
    struct buf safe = {0};
    operator_add_json_text(&safe, json);
    if (safe.len > 0) {
        (void)fwrite(safe.ptr, 1, safe.len, file);
    }
    buf_free(&safe);
}

void operator_print_json_text(struct bytes json)
{
    operator_write_json_text(stdout, json);
}

void operator_print_json(const json_t *value)
{
    char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    if (text != NULL) {
        operator_print_json_text(bytes_str(text));
    }
    free(text);
}

static bool is_document(struct bytes text)
{
    json_t *value = json_loadb((const char *)text.ptr, text.len, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    bool found = value != NULL;
    json_decref(value);
    return found;
}

/* One document, or one in each line. */
static bool is_json(struct bytes body)
{
    bool lines = true;
    for (struct bytes rest = body; rest.len > 0 && lines;) {
        lines = is_document(bytes_cut(&rest, '\n'));
    }
    return lines || is_document(body);
}

void operator_print_body(struct bytes body)
{
    if (body.len == 0) {
        return;
    }
    if (isatty(STDOUT_FILENO) != 0 || is_json(body)) {
        operator_print_json_text(body);
    } else {
        (void)fwrite(body.ptr, 1, body.len, stdout);
    }
    (void)fputs(body.ptr[body.len - 1] == '\n' ? "" : "\n", stdout);
}
