/* Encodes a published message as a node of any command version did, for tests of reducers. */
#ifndef BELFRY_TESTS_SUPPORT_PUBLISH_FORMS_H
#define BELFRY_TESTS_SUPPORT_PUBLISH_FORMS_H

#include "actors/features.h"
#include "actors/queue/reducers/publish_item.h"

static inline void publish_add_at_version(struct buf *out, unsigned version, struct publish_head head,
                                          const struct queue_message *message)
{
    if (version >= PUBLISH_SHORT_SINCE) {
        publish_add(out, head, message);
        return;
    }
    head.len = (uint32_t)queue_message_bytes(message);
    buf_add(out, &head, sizeof head);
    queue_message_add(out, message);
}

#endif
