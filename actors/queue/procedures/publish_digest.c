/* Hashes what a publisher sent, without what a node adds: a retry may have another trace, or meet other settings. */
#include "actors/queue/procedures/publish_digest.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "node/base/endian.h"
#include "node/codec/field_any.h"
#include "node/codec/field_map.h"
#include "node/codec/json_canonical.h"
#include "node/codec/json_hash.h"

/* Packs all but the body and the headers. */
static void pack_options(struct buf *out, struct queue_message_in message)
{
    FIELD_CLEAR(queue_message_in_fields, &message, struct queue_message_in, body);
    FIELD_CLEAR(queue_message_in_fields, &message, struct queue_message_in, headers);
    message.set.null = 0;
    field_pack(out, queue_message_in_fields, &message);
}

static uint64_t hash_of(struct bytes bytes, uint64_t seed)
{
    return XXH3_64bits_withSeed(bytes.ptr, bytes.len, seed);
}

/* The sum ignores the order. */
static uint64_t hash_of_headers(struct bytes headers, uint64_t seed)
{
    struct field_map map = field_map_of(headers);
    struct bytes name, value;
    uint64_t sum = 0;
    while (field_map_next(&map, &name, &value)) {
        sum += hash_of(value, hash_of(name, seed));
    }
    return sum;
}

static bool has_options(const struct queue_message_in *message)
{
    return (message->set.has &
            ~field_bit(field_index(queue_message_in_fields, offsetof(struct queue_message_in, body)))) != 0;
}

void publish_hash_add(struct digest *hash, const struct queue_message_in *message)
{
    const uint64_t seed = get_be(hash->b, sizeof seed);
    struct bytes body = message->body;
    const bool is_json = message->form != BODY_BYTES && field_any_take_json(&body);
    uint64_t options = 0;
    if (has_options(message)) {
        struct buf packed = {0};
        pack_options(&packed, *message);
        options = packed.len > 1 ? hash_of(buf_bytes(&packed), seed) : 0; /* an empty map is one byte */
        buf_free(&packed);
    }
    const uint64_t parts[] = {htole64(is_json), htole64(is_json ? json_hash(body, seed) : hash_of(body, seed)),
                              htole64(hash_of_headers(message->headers, seed)), htole64(options)};
    const XXH128_hash_t all = XXH3_128bits_withSeed(parts, sizeof parts, seed);
    put_be(hash->b, sizeof all.high64, all.high64);
    put_be(hash->b + sizeof all.high64, sizeof all.low64, all.low64);
}

/* ---- BLAKE2b ---- */

struct digest publish_digest_of_request(const struct publish_key *key, struct id account)
{
    if (key->compare == COMPARE_DIGEST) {
        return key->digest;
    }
    struct digest digest = digest_of(id_bytes(&account), key->body);
    if (key->raw != NULL) { /* its headers matter as much as its body */
        struct raw_in rest = *key->raw;
        struct buf packed = {0};
        FIELD_CLEAR(raw_in_fields, &rest, struct raw_in, body);
        field_pack(&packed, raw_in_fields, &rest);
        digest = digest_of(digest_bytes(&digest), buf_bytes(&packed));
        buf_free(&packed);
    }
    return digest;
}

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

void publish_digest_add(struct digest *digest, const struct queue_message_in *message)
{
    struct digest headers = digest_of_headers(message->headers);
    struct bytes body = message->body;
    struct buf head = {0};
    buf_add_bytes(&head, digest_bytes(digest));
    buf_add_bytes(&head, digest_bytes(&headers));
    pack_options(&head, *message);
    if (message->form != BODY_BYTES && field_any_take_json(&body)) {
        json_canonical_add(&head, body);
        body = BYTES_NONE;
    }
    *digest = digest_of(buf_bytes(&head), body);
    buf_free(&head);
}
