/* A part of a JSON text as it is, to be read by somebody else. */
#ifndef BELFRY_CODEC_JSON_MEMBER_H
#define BELFRY_CODEC_JSON_MEMBER_H

#include "node/base/bytes.h"

/* The value of an object's member of this name, as it stands in the text; no pointer: there is none. The text was
 * decoded already (field_decode_json): it is an object without mistakes. A name that is written with escapes is not
 * found. */
struct bytes json_member(struct bytes object, const char *name);
/* Takes the next object off an array that json_member has returned. Returns false if no object follows. */
bool json_next_object(struct bytes *array, struct bytes *out);

#endif
