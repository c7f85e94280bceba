/* Runs msgpack-c's inline packer over a struct buf. */
#include "node/codec/pack.h"

#include <msgpack.h>

#include "node/base/endian.h"

static inline int append(void *out, const char *bytes, size_t len)
{
    buf_add(out, bytes, len);
    return 0;
}

/* The callback is a constant, so the compiler inlines it. It cannot fail, and so no msgpack_pack_* can. */
#define PACKER(out) (&(msgpack_packer){.data = (out), .callback = append})

void pack_nil(struct buf *out)
{
    (void)msgpack_pack_nil(PACKER(out));
}

void pack_bool(struct buf *out, bool value)
{
    (void)(value ? msgpack_pack_true(PACKER(out)) : msgpack_pack_false(PACKER(out)));
}

void pack_int(struct buf *out, int64_t value)
{
    (void)msgpack_pack_int64(PACKER(out), value);
}

void pack_str(struct buf *out, struct bytes text)
{
    CHECK(text.len <= UINT32_MAX);
    (void)msgpack_pack_str_with_body(PACKER(out), text.ptr, text.len);
}

void pack_bin(struct buf *out, struct bytes raw)
{
    CHECK(raw.len <= UINT32_MAX);
    (void)msgpack_pack_bin_with_body(PACKER(out), raw.ptr, raw.len);
}

void pack_bin_head(struct buf *out, size_t len)
{
    CHECK(len <= UINT32_MAX);
    (void)msgpack_pack_bin(PACKER(out), len);
}

void pack_map(struct buf *out, size_t entries)
{
    CHECK(entries <= UINT16_MAX);
    (void)msgpack_pack_map(PACKER(out), entries);
}

void pack_array(struct buf *out, uint32_t items)
{
    (void)msgpack_pack_array(PACKER(out), items);
}

/* msgpack-c chooses a head's width by its length. So a 32-bit head is packed with the greatest length, and this puts
 * the true one in its place. */
static void set_length32(struct buf *out, uint32_t len)
{
    put_be(out->ptr + out->len - sizeof len, sizeof len, len);
}

void pack_array32(struct buf *out, uint32_t items)
{
    (void)msgpack_pack_array(PACKER(out), UINT32_MAX);
    set_length32(out, items);
}

void pack_str32(struct buf *out, struct bytes text)
{
    CHECK(text.len <= UINT32_MAX);
    (void)msgpack_pack_str(PACKER(out), UINT32_MAX);
    set_length32(out, (uint32_t)text.len);
    (void)msgpack_pack_str_body(PACKER(out), text.ptr, text.len);
}
