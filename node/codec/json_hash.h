/* A hash of a JSON value that is the same exactly when the canonical forms are (json_canonical.h), but for collisions.
 * It sorts nothing. Topics store it, so it must be the same in every release. */
#ifndef BELFRY_CODEC_JSON_HASH_H
#define BELFRY_CODEC_JSON_HASH_H

#include "node/base/bytes.h"

/* `json` is the text of a decoded FIELD_ANY: valid, no string, of bounded depth, and without white space. XXH3 is
 * not a cryptographic hash, so the text's author should not know the seed. */
uint64_t json_hash(struct bytes json, uint64_t seed);

#endif
