#include "bench/queue_load/answer.h"

#include <stdlib.h>

struct bytes behind(struct bytes in, const char *what)
{
    size_t len = strlen(what);
    const uint8_t *at = in.len == 0 ? NULL : memmem(in.ptr, in.len, what, len);
    return at == NULL ? BYTES_NONE : bytes_of(at + len, in.len - (size_t)(at + len - in.ptr));
}

size_t parse_answer(struct bytes in, struct answer *out)
{
    struct bytes rest = behind(in, "\r\n\r\n");
    if (rest.ptr == NULL) {
        return 0;
    }
    struct bytes head = bytes_of(in.ptr, in.len - rest.len);
    struct bytes length = behind(head, "\r\nContent-Length: ");
    size_t len = length.ptr == NULL ? 0 : strtoul((const char *)length.ptr, NULL, 10);
    if (rest.len < len) {
        return 0;
    }
    if (!bytes_start_with(head, BYTES_LIT("HTTP/1.1 "))) {
        load_fail("not an answer: %.*s", (int)head.len, head.ptr);
    }
    out->status = (unsigned)strtoul((const char *)head.ptr + 9, NULL, 10);
    out->body = bytes_of(rest.ptr, len);
    return head.len + len;
}

void expect(const struct answer *answer, unsigned status, const char *what)
{
    if (answer->status != status) {
        load_fail("%s: %u %.*s", what, answer->status, (int)answer->body.len, answer->body.ptr);
    }
}

unsigned ask(struct conn *conn)
{
    struct answer answer;
    size_t used;
    conn_send(conn);
    do {
        conn_read(conn);
        used = parse_answer(conn_in(conn), &answer);
    } while (used == 0);
    conn_use(conn, used);
    return answer.status;
}

struct bytes string_at(struct bytes in)
{
    const uint8_t *end = memchr(in.ptr, '"', in.len);
    if (end == NULL) {
        load_fail("a string without an end");
    }
    return bytes_of(in.ptr, (size_t)(end - in.ptr));
}
