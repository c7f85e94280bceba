/* A byte for the address and the body's form, then the body, or a text that is put into a payload's members. Every part
 * of the result is UTF-8 within its bound, and a payload that excludes all mentions leaves no at sign that could be
 * one.
 */
#include "node/base/json_out.h"
#include "node/base/text.h"
#include "node/codec/formats/markdown_out.h"
#include "node/codec/formats/webhook_payload.h"
#include "tests/fuzz/fuzz.h"

enum { PART_BYTES = 1024, PARTS = 4, BODY_BYTES = 6 * 1024 };
enum form { JSON, URLENCODED, MULTIPART, TEXT, FORMS };

static const char *const types[] = {"application/json", "application/x-www-form-urlencoded",
                                    "multipart/form-data; boundary=b", "application/json"};

static void wrap(struct bytes text, struct buf *out)
{
    json_out_open(out, NULL, '{');
    json_out_raw(out, "allowed_mentions", BYTES_LIT("{\"parse\":[]}"));
    json_out_text(out, "content", text);
    json_out_text(out, "text", text);
    json_out_open(out, "attachments", '[');
    json_out_open(out, NULL, '{');
    json_out_text(out, "title", text);
    json_out_text(out, "title_link", text);
    buf_add_lit(out, "}]}");
}

static void check_parts(struct bytes text, struct arena *arena)
{
    struct bytes parts[PARTS];
    size_t count = markdown_split(text, PART_BYTES, arena, parts, PARTS);
    CHECK(count <= PARTS && (count == 0) == (text.len == 0));
    for (size_t i = 0; i < count; i++) {
        struct bytes part = markdown_unmute(parts[i], arena);
        CHECK(part.len > 0 && part.len <= PART_BYTES && text_utf8_prefix(part) == part.len);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes input = bytes_of(data, len);
    struct buf body = {0}, wrapped = {0};
    struct arena arena = {0};
    uint64_t choice = fuzz_take(&input, 1);
    enum webhook_dialect dialect = (enum webhook_dialect)(choice / FORMS % (WEBHOOK_DISCORD + 1));
    fuzz_expand(input, BODY_BYTES, &body);
    if (choice % FORMS == TEXT) {
        wrap(buf_bytes(&body), &wrapped);
    }
    struct webhook_payload payload = webhook_payload_read(dialect, bytes_str(types[choice % FORMS]),
                                                          buf_bytes(wrapped.len > 0 ? &wrapped : &body), &arena);
    check_parts(payload.text, &arena);
    if (wrapped.len > 0 && dialect == WEBHOOK_DISCORD && payload.text.len > 0) {
        CHECK(memchr(payload.text.ptr, '@', payload.text.len) == NULL);
        CHECK(memmem(payload.text.ptr, payload.text.len, "＠", strlen("＠")) == NULL);
    }
    buf_free(&body);
    buf_free(&wrapped);
    arena_close(&arena);
    return 0;
}
