/* A list of strings with bounds. OpenAPI states them; the operation's procedure checks them, with the same constants,
 * so that its error can say what is counted. */
#ifndef BELFRY_CODEC_FIELD_LIST_H
#define BELFRY_CODEC_FIELD_LIST_H

#include "node/codec/field.h"

#define FIELD_LIST(tag, s, member, min_, max_, flags)                               \
    {                                                                               \
        FIELD_AT(TYPE_STRINGS, tag, s, member, flags), .min = (min_), .max = (max_) \
    }

#endif
