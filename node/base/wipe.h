/* For buffers that held a password or a key. */
#ifndef BELFRY_BASE_WIPE_H
#define BELFRY_BASE_WIPE_H

#include "node/base/bytes.h"

/* As buf_free, but first all of its memory is overwritten, also behind the content. */
void buf_wipe(struct buf *buf);

#endif
