/* Messages of Phoenix channels, version 2: [join_ref, ref, topic, event, payload] as JSON. */
#ifndef BELFRY_CODEC_PHOENIX_H
#define BELFRY_CODEC_PHOENIX_H

#include "node/codec/formats/form.h"

struct phoenix_message {
    struct bytes join_ref, ref; /* texts; without a pointer: null */
    struct bytes topic, event;
    struct form payload;
};
/* All memory belongs to the arena. Errors: ERR_INVALID_JSON. */
enum err phoenix_read(struct bytes text, struct arena *arena, struct phoenix_message *out) MUST_USE;
/* payload: JSON. */
void phoenix_write(struct buf *out, struct bytes join_ref, struct bytes ref, struct bytes topic, const char *event,
                   struct bytes payload);

#endif
