/* Compresses with zlib, and reads Accept-Encoding. */
#include "node/http/gzip.h"

#define ZLIB_CONST
#include <zlib.h>

enum { WINDOW_BITS = 15, GZIP_WRAPPER = 16, MEMORY_LEVEL = 8 };

void gzip_compress(struct buf *out, struct bytes content)
{
    z_stream stream = {.next_in = content.ptr, .avail_in = (uInt)content.len};
    CHECK(content.len <= INT32_MAX);
    CHECK(deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, WINDOW_BITS + GZIP_WRAPPER, MEMORY_LEVEL,
                       Z_DEFAULT_STRATEGY) == Z_OK);
    struct buf room = {0}; /* several times the size of the result, so `out` gets a copy */
    stream.avail_out = (uInt)deflateBound(&stream, content.len);
    stream.next_out = buf_room(&room, stream.avail_out);
    CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
    buf_add(out, room.ptr, stream.total_out);
    buf_free(&room);
    (void)deflateEnd(&stream);
}

/* Whether the text behind a coding's semicolon is q=0, q=0.0 or the like. */
static bool has_zero_weight(struct bytes parameter)
{
    struct bytes name = bytes_trim(bytes_cut(&parameter, '='));
    struct bytes weight = bytes_trim(parameter);
    for (size_t i = 0; i < weight.len; i++) {
        if (weight.ptr[i] != '0' && weight.ptr[i] != '.') {
            return false;
        }
    }
    return bytes_is_nocase(name, "q");
}

bool gzip_is_accepted(const struct http_request *request)
{
    bool accepts_any = false;
    for (size_t i = 0; i < request->headers_len; i++) {
        struct bytes list = http_header_at(request, i, "accept-encoding");
        while (list.len > 0) {
            struct bytes item = bytes_cut(&list, ',');
            struct bytes coding = bytes_trim(bytes_cut(&item, ';'));
            bool is_allowed = item.len == 0 || !has_zero_weight(item);
            if (bytes_is_nocase(coding, "gzip") || bytes_is_nocase(coding, "x-gzip")) {
                return is_allowed;
            }
            if (bytes_is(coding, "*")) {
                accepts_any = is_allowed;
            }
        }
    }
    return accepts_any;
}
