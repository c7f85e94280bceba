/* Writes msgpack with msgpack-c, each object in its shortest form unless its name has a width. unpack.h reads it. */
#ifndef BELFRY_CODEC_PACK_H
#define BELFRY_CODEC_PACK_H

#include "node/base/bytes.h"

void pack_nil(struct buf *out);
void pack_bool(struct buf *out, bool value);
void pack_int(struct buf *out, int64_t value);
void pack_str(struct buf *out, struct bytes text);
void pack_bin(struct buf *out, struct bytes raw);
/* Writes the head of a binary. The caller writes its bytes behind it. */
void pack_bin_head(struct buf *out, size_t len);
/* Writes the head of a map, for at most 65,535 entries. The caller writes keys and values behind it. */
void pack_map(struct buf *out, size_t entries);
/* Writes the head of an array. The caller writes the items behind it. */
void pack_array(struct buf *out, uint32_t items);
/* The formats "array 32" and "str 32", whatever the length. Stored lists of strings (TYPE_STRINGS) have these. */
void pack_array32(struct buf *out, uint32_t items);
void pack_str32(struct buf *out, struct bytes text);

#endif
