/* A byte string under construction that borrows its large pieces instead of copying them. All zeros is empty. */
#ifndef BELFRY_BASE_PARTS_H
#define BELFRY_BASE_PARTS_H

#include "node/base/bytes.h"

enum {
    PARTS_BORROW_BYTES = 2048, /* smaller pieces are cheaper to copy */
    PARTS_BORROWED_MAX = 16,   /* further ones are copied */
    PARTS_MAX = 2 * PARTS_BORROWED_MAX + 1
};

struct parts {
    struct buf copied; /* to append to it is to append to the whole */
    size_t borrowed_len;
    struct {
        size_t at; /* its place in `copied` */
        struct bytes bytes;
    } borrowed[PARTS_BORROWED_MAX];
};

static inline size_t pieces_size(const struct bytes *pieces, size_t len)
{
    size_t size = 0;
    for (size_t i = 0; i < len; i++) {
        size += pieces[i].len;
    }
    return size;
}

/* Appends a piece, which must outlive the parts. */
void parts_add(struct parts *parts, struct bytes piece);
/* Appends other parts, which must outlive these and not change. */
void parts_add_parts(struct parts *parts, const struct parts *more);
size_t parts_size(const struct parts *parts);
/* Lists the pieces in order, and returns their number. Some may be empty. */
size_t parts_list(const struct parts *parts, struct bytes out[PARTS_MAX]);
/* Appends the whole string to out. */
void parts_join(const struct parts *parts, struct buf *out);
/* Returns the whole string, allocated with malloc, and leaves the parts empty. */
struct bytes parts_take(struct parts *parts);
void parts_close(struct parts *parts);

#endif
