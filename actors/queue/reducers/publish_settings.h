/* A publish names the settings that it was encoded with. Since PUBLISH_SETTINGS_SINCE.
 *
 * The entry node reads a topic's settings from its own replica, because a barrier would double a publish's latency. So
 * it may miss a change that another node has just acknowledged. Therefore its messages follow a stamp: four bytes that
 * begin no message (publish_item.h), and a hash of those settings. If the topic has others, the reducer responds
 * SETTINGS_CHANGED, and the procedure begins again behind a barrier.
 *
 * Invariant: a publish uses each change that was acknowledged before it began. Such a change is in effect in all of the
 * topic's partitions, so only the first one that a request reaches needs the stamp. */
#ifndef BELFRY_ACTORS_QUEUE_PUBLISH_SETTINGS_H
#define BELFRY_ACTORS_QUEUE_PUBLISH_SETTINGS_H

#include "actors/queue/rows/topic.h"
#include "node/base/endian.h"

#define PUBLISH_STAMP_MARK UINT32_MAX
enum { PUBLISH_STAMP_MARK_BYTES = 4, PUBLISH_STAMP_HASH_BYTES = 8 };
enum { PUBLISH_STAMP_BYTES = PUBLISH_STAMP_MARK_BYTES + PUBLISH_STAMP_HASH_BYTES };

/* Covers each setting that a procedure reads to publish. It is in logs, so a later setting must leave it as it is while
 * that setting is 0. */
static inline uint64_t publish_settings_hash(const struct topic *topic)
{
    const uint64_t odd = 0x9E3779B97F4A7C15U;
    const uint64_t switches = (uint64_t)topic->dedup_by_body | (uint64_t)topic->dedup_per_key << 1 |
                              (uint64_t)topic->keep_metadata << 2 | (uint64_t)topic->scope_by_tenant << 3 |
                              (uint64_t)(topic->result_retention_ms > 0) << 4;
    const uint64_t small = switches | (uint64_t)topic->partitions << 8 | (uint64_t)topic->max_message_bytes << 32;
    return small * odd + (uint64_t)topic->delay_ms;
}

static inline void publish_stamp_write(uint8_t to[PUBLISH_STAMP_BYTES], const struct topic *topic)
{
    put_le(to, PUBLISH_STAMP_MARK_BYTES, PUBLISH_STAMP_MARK);
    put_le(to + PUBLISH_STAMP_MARK_BYTES, PUBLISH_STAMP_HASH_BYTES, publish_settings_hash(topic));
}

/* Takes the stamp off the messages. Returns false if they have none. */
static inline bool publish_stamp_take(struct bytes *messages, uint64_t *out_hash)
{
    if (messages->len < PUBLISH_STAMP_BYTES || get_le(messages->ptr, PUBLISH_STAMP_MARK_BYTES) != PUBLISH_STAMP_MARK) {
        return false;
    }
    *out_hash = get_le(messages->ptr + PUBLISH_STAMP_MARK_BYTES, PUBLISH_STAMP_HASH_BYTES);
    *messages = bytes_of(messages->ptr + PUBLISH_STAMP_BYTES, messages->len - PUBLISH_STAMP_BYTES);
    return true;
}

#endif
