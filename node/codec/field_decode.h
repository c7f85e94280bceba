/* The second half of field_decode_json, for tests that compare its two parsers. */
#ifndef BELFRY_CODEC_FIELD_DECODE_H
#define BELFRY_CODEC_FIELD_DECODE_H

#include "node/codec/field.h"
#include "node/codec/json_tree.h"

/* As field_decode_json, for a parsed body. The result points neither into the tree nor into its text. */
enum err field_decode_tree(const struct field *fields, const struct field *shown, const struct json_tree *tree,
                           struct arena *arena, void *out, struct field_errors *errors) MUST_USE;

#endif
