#include "node/base/wipe.h"

#include <sodium.h>

void buf_wipe(struct buf *buf)
{
    if (buf->ptr != NULL) {
        sodium_memzero(buf->ptr, buf->cap);
    }
    buf_free(buf);
}
