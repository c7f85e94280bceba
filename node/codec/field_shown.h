/* Stored ids that responses show only from a command version on.
 *
 * A client may send back a record that it has read, and a node skips only those read-only members that its own release
 * shows. So an id that earlier releases stored but hid must stay out of JSON while the request could reach one of them.
 * A new field needs nothing of this: it is not stored before its `since`. */
#ifndef BELFRY_CODEC_FIELD_SHOWN_H
#define BELFRY_CODEC_FIELD_SHOWN_H

#include <stdatomic.h>

#include "node/codec/field.h"

/* The oldest command version that a client can meet in this cluster. Until a node sets it, all ids are shown. */
extern atomic_uint field_shown_version;

static inline bool field_is_shown(const struct field *field)
{
    return (field->flags & FIELD_HIDDEN) == 0 &&
           field->shown_since <= atomic_load_explicit(&field_shown_version, memory_order_relaxed);
}

#endif
