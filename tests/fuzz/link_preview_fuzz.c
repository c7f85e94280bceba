/* A line with a Content-Type, then a page. Its summary is one that the node accepts from the parser's process. Read as
 * a message, the input's link is a part of it that begins with http. */
#include "actors/messages/link_preview.h"
#include "node/base/text.h"
#include "node/codec/formats/page_encoding.h"
#include "tests/fuzz/fuzz.h"

enum { PAGE_BYTES = 8192 };

static void check_link(struct bytes text)
{
    struct bytes url = link_preview_url(bytes_of(text.ptr, text_utf8_prefix(text)));
    if (url.len > 0) {
        CHECK(url.ptr >= text.ptr && url.ptr + url.len <= text.ptr + text.len && url.len <= PAGE_URL_CHARS);
        CHECK(strncasecmp((const char *)url.ptr, "http", strlen("http")) == 0 && text_utf8_prefix(url) == url.len);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf input = {0}, packed = {0};
    struct page_summary summary;
    fuzz_expand(bytes_of(data, len), PAGE_BYTES, &input);
    struct bytes page = buf_bytes(&input);
    check_link(page);
    struct bytes content_type = bytes_cut(&page, '\n');
    void *decoder = page_decoder_open(content_type, page);
    page_summary_read(decoder, page, &packed);
    text_decoder_close(decoder);
    CHECK(page_summary_unpack(buf_bytes(&packed), &summary));
    packed.len = 0;
    page_summary_read_oembed(page, &packed);
    CHECK(page_summary_unpack(buf_bytes(&packed), &summary));
    buf_free(&input);
    buf_free(&packed);
    return 0;
}
