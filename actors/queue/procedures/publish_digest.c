/* Hashes what a publisher sent, without what a node adds: a retry may have another trace, or meet other settings. */
#include "actors/queue/procedures/publish_digest.h"

#include "node/codec/field_any.h"
#include "node/codec/field_map.h"
#include "node/codec/json_canonical.h"

/* XOR ignores the order. Names are unique, so no two entries cancel each other. */
static struct digest digest_of_headers(struct bytes headers)
{
    struct field_map map = field_map_of(headers);
    struct digest all = {{0}};
    struct bytes name, value;
    while (field_map_next(&map, &name, &value)) {
        struct digest entry = digest_of(name, value);
        for (size_t i = 0; i < sizeof all.b; i++) {
            all.b[i] ^= entry.b[i];
        }
    }
    return all;
}

void publish_digest_add(struct digest *digest, const struct queue_message_in *message, bool is_raw)
{
    struct queue_message_in rest = *message;
    struct digest headers = digest_of_headers(message->headers);
    struct bytes body = message->body;
    struct buf head = {0};
    FIELD_CLEAR(queue_message_in_fields, &rest, struct queue_message_in, body);
    FIELD_CLEAR(queue_message_in_fields, &rest, struct queue_message_in, headers);
    rest.set.null = 0;
    buf_add_bytes(&head, digest_bytes(digest));
    buf_add_bytes(&head, digest_bytes(&headers));
    field_pack(&head, queue_message_in_fields, &rest);
    if (!is_raw && field_any_take_json(&body)) {
        json_canonical_add(&head, body);
        body = BYTES_NONE;
    }
    *digest = digest_of(buf_bytes(&head), body);
    buf_free(&head);
}
