/* The code of an invitation, as somebody gives it. It is taken only in the one form in which codes are written, and it
 * names a partition that exists; two codes never lead to the same invitation. */
#include "actors/spaces/inner.h"
#include "node/base/text.h"
#include "tests/fuzz/fuzz.h"

enum { PARTITIONS = 16 };

static bool find(struct arena *arena, struct bytes code, struct address *out)
{
    struct invitation_in in = {.code = code};
    enum err err = invitation_address(&in, arena, PARTITIONS, out);
    CHECK(err == OK || err == ERR_NOT_FOUND);
    return err == OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes code = bytes_of(data, len);
    struct arena arena = {0};
    struct address address, other;
    if (find(&arena, code, &address)) {
        uint8_t raw[INVITATION_CODE_BYTES];
        struct buf again = {0};
        size_t raw_len;
        CHECK(text_base64url_decode(code, raw, sizeof raw, &raw_len) && raw_len == sizeof raw);
        CHECK(address.partition >= 1 && address.partition <= PARTITIONS && address.key.len == DIGEST_BYTES);
        CHECK(address.partition == ((unsigned)raw[0] << 8 | raw[1]));
        text_base64url_add(&again, bytes_of(raw, sizeof raw));
        CHECK(bytes_eq(buf_bytes(&again), code));
        again.ptr[len - 1] = again.ptr[len - 1] == 'A' ? 'B' : 'A';
        CHECK(find(&arena, buf_bytes(&again), &other) && !bytes_eq(other.key, address.key));
        buf_free(&again);
    }
    arena_close(&arena);
    return 0;
}
