/* Closes the gaps of libjansson's parser: NUL bytes and byte order marks. */
#include "node/codec/json_parse.h"

#include <stdio.h>

#include "node/base/text_file.h"

/* Lines and columns count as in libjansson. */
static void explain_nul(struct bytes text, size_t offset, json_error_t *error)
{
    *error = (json_error_t){.line = 1, .column = 1, .position = (int)offset};
    for (size_t at = 0; at < offset; at++) {
        if (text.ptr[at] == '\n') {
            error->line++;
            error->column = 1;
        } else if ((text.ptr[at] & 0xC0) != 0x80) {
            error->column++;
        }
    }
    (void)snprintf(error->text, sizeof error->text, "unexpected NUL byte; JSON must be UTF-8, not UTF-16");
}

json_t *json_parse(struct bytes text, size_t flags, json_error_t *error)
{
    if (UNLIKELY(text.len > 0 && text.ptr[0] == 0xEF)) {
        text = text_file_skip_bom(text);
    }
    const uint8_t *nul = text.len == 0 ? NULL : memchr(text.ptr, 0, text.len);
    if (LIKELY(nul == NULL)) {
        return json_loadb((const char *)text.ptr, text.len, flags, error);
    }
    if (error != NULL) {
        explain_nul(text, (size_t)(nul - text.ptr), error);
    }
    return NULL;
}
