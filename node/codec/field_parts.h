/* Packs a struct as field_pack does, without copying its large blobs. */
#ifndef BELFRY_CODEC_FIELD_PARTS_H
#define BELFRY_CODEC_FIELD_PARTS_H

#include "node/base/parts.h"
#include "node/codec/field.h"

/* `out` borrows from `in`. If `blob` is not NULL, it is the address of a member of `in` of TYPE_BYTES, and `content` is
 * packed in its place. */
void field_pack_parts(struct parts *out, const struct field *fields, const void *in, const struct bytes *blob,
                      const struct parts *content);

#endif
