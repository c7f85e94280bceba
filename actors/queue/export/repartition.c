/* Chooses the shard of an exported message, and converts its digests. A digest that is not base64 stays as it is, and
 * the import refuses it. */
#include "actors/queue/export/repartition.h"

#include "actors/queue/interface/identity_scope.h"
#include "actors/queue/reducers/unique.h"
#include "node/base/text.h"

/* The first 8 bytes of a digest; 0 without one. */
static uint64_t hash_of(struct bytes text)
{
    uint8_t digest[UNIQUE_DIGEST_BYTES] = {0};
    uint64_t hash = 0;
    size_t len;
    if (text.len > 0 && text_base64_decode(text, digest, sizeof digest, &len)) {
        memcpy(&hash, digest, sizeof hash);
    }
    return hash;
}

static uint64_t placement_of(const struct exported_message *message)
{
    const struct queue_message hashes = {.tenant_hash = queue_message_key_hash(message->metadata.tenant),
                                         .key_hash = message->order_digest.len > 0
                                                         ? hash_of(message->order_digest)
                                                         : queue_message_key_hash(message->key)};
    return queue_message_placement(&hashes);
}

static void toggle_scope(const struct exported_message *message, struct bytes *text, struct arena *arena)
{
    uint8_t digest[UNIQUE_DIGEST_BYTES] = {0};
    struct buf encoded = {0};
    size_t len;
    if (text->len == 0 || !text_base64_decode(*text, digest, sizeof digest, &len)) {
        return;
    }
    identity_scope_toggle(digest, message->key, message->metadata.tenant);
    text_base64_add(&encoded, bytes_of(digest, len));
    *text = arena_copy(arena, buf_bytes(&encoded));
    buf_free(&encoded);
}

bool exported_message_is_placed(const struct exported_message *message, int64_t partitions)
{
    const uint64_t placement = placement_of(message);
    return placement == 0 ? message->partition < partitions
                          : (uint64_t)message->partition == placement % (uint64_t)partitions;
}

void exported_message_repartition(struct exported_message *message, int64_t from, int64_t to, bool scope_by_tenant,
                                  struct arena *arena)
{
    if ((from > 1) != (to > 1) && !(scope_by_tenant && message->metadata.tenant.len > 0)) {
        toggle_scope(message, &message->unique_digest, arena);
        toggle_scope(message, &message->order_digest, arena);
    }
    uint64_t hash = placement_of(message);
    if (hash == 0 && from != to) { /* a schedule's unique job is in the home partition, whatever its digest */
        hash = hash_of(message->unique_digest);
    }
    if (hash == 0) {
        hash = (uint64_t)message->partition;
    }
    FIELD_SET(imported_message_fields, message, struct exported_message, partition, (int64_t)(hash % (uint64_t)to));
}
