#include "node/net/tcp_write.h"

#include <stdlib.h>

#include "node/admission/memory.h"

struct write {
    uv_write_t req;
    struct buf bytes;
};

static void on_written(uv_write_t *req, int status)
{
    struct write *write = container_of(req, struct write, req);
    (void)status; /* the reading side sees a broken connection too */
    memory_count(MEMORY_PEERS, write->bytes.len, 0);
    buf_free(&write->bytes);
    free(write);
}

/* At once if the kernel takes it: uv_write costs a change of the poll set, and one more turn of the loop. */
void tcp_write(uv_tcp_t *tcp, struct buf *out)
{
    if (out->len == 0 || uv_is_closing((uv_handle_t *)tcp)) {
        return;
    }
    uv_buf_t buf = uv_buf_init((char *)out->ptr, (unsigned)out->len);
    int n = uv_try_write((uv_stream_t *)tcp, &buf, 1);
    if (n >= 0 && (size_t)n == out->len) {
        out->len = 0;
        return;
    }
    struct write *write = mem_zalloc(sizeof *write);
    write->bytes = *out;
    *out = (struct buf){0};
    size_t sent = n > 0 ? (size_t)n : 0;
    buf = uv_buf_init((char *)write->bytes.ptr + sent, (unsigned)(write->bytes.len - sent));
    memory_count(MEMORY_PEERS, 0, write->bytes.len);
    if (uv_write(&write->req, (uv_stream_t *)tcp, &buf, 1, on_written) != 0) {
        on_written(&write->req, UV_ECANCELED);
    }
}
