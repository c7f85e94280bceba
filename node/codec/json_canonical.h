/* A form of a JSON value that is the same for every order of members and every way to escape a string. */
#ifndef BELFRY_CODEC_JSON_CANONICAL_H
#define BELFRY_CODEC_JSON_CANONICAL_H

#include "node/base/arena.h"

/* Appends the form, which is for digests and is not JSON. Numbers stay as written: RFC 8785 would round them to
 * doubles, and make different ones equal. A parser must have accepted `json`, which bounds its depth. */
void json_canonical_add(struct buf *out, struct bytes json);

#endif
