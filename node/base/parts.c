/* Keeps the copied pieces of a byte string in one buffer, and the places of the borrowed ones in a list. */
#include "node/base/parts.h"

void parts_add(struct parts *parts, struct bytes piece)
{
    if (piece.len < PARTS_BORROW_BYTES || parts->borrowed_len == PARTS_BORROWED_MAX) {
        buf_add_bytes(&parts->copied, piece);
        return;
    }
    parts->borrowed[parts->borrowed_len].at = parts->copied.len;
    parts->borrowed[parts->borrowed_len++].bytes = piece;
}

void parts_add_parts(struct parts *parts, const struct parts *more)
{
    struct bytes list[PARTS_MAX];
    for (size_t len = parts_list(more, list), i = 0; i < len; i++) {
        parts_add(parts, list[i]);
    }
}

size_t parts_size(const struct parts *parts)
{
    size_t size = parts->copied.len;
    for (size_t i = 0; i < parts->borrowed_len; i++) {
        size += parts->borrowed[i].bytes.len;
    }
    return size;
}

static struct bytes copied_between(const struct parts *parts, size_t from, size_t to)
{
    return from == to ? BYTES_NONE : bytes_of(parts->copied.ptr + from, to - from);
}

size_t parts_list(const struct parts *parts, struct bytes out[PARTS_MAX])
{
    size_t len = 0, at = 0;
    for (size_t i = 0; i < parts->borrowed_len; i++) {
        out[len++] = copied_between(parts, at, parts->borrowed[i].at);
        out[len++] = parts->borrowed[i].bytes;
        at = parts->borrowed[i].at;
    }
    out[len++] = copied_between(parts, at, parts->copied.len);
    return len;
}

void parts_join(const struct parts *parts, struct buf *out)
{
    struct bytes list[PARTS_MAX];
    (void)buf_room(out, parts_size(parts));
    for (size_t len = parts_list(parts, list), i = 0; i < len; i++) {
        buf_add_bytes(out, list[i]);
    }
}

struct bytes parts_take(struct parts *parts)
{
    struct buf whole = parts->copied;
    if (parts->borrowed_len > 0) {
        size_t size = parts_size(parts);
        whole = (struct buf){.ptr = mem_alloc(size), .cap = size};
        parts_join(parts, &whole);
        parts_close(parts);
    }
    parts->copied = (struct buf){0};
    return buf_bytes(&whole);
}

void parts_close(struct parts *parts)
{
    buf_free(&parts->copied);
    parts->borrowed_len = 0;
}
