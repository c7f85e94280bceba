/* What a topic adds to its payer's storage (actors/usage/usage.md). */
#ifndef BELFRY_ACTORS_QUEUE_TOPIC_USAGE_H
#define BELFRY_ACTORS_QUEUE_TOPIC_USAGE_H

#include "actors/queue/rows/topic.h"

/* Measures a row of TABLE_TOPIC, with the topic's messages and the rows of its groups. */
enum err topic_measure(struct row_usage *row);
/* The tags and the lists of users. The quota of topics bounds the rest of the settings. */
size_t topic_settings_bytes(const struct topic *topic);
/* With LMDB's overhead: the keys of both rows of a deduplication id, and the key of a ROW_ORDERED_KEY. */
enum { DEDUP_KEYS_BYTES = 100, ORDERED_KEY_BYTES = 54 };
/* What the deduplication ids add, without reading a row. That of an Idempotency-Key is longer, and counts for more. */
uint64_t topic_dedup_bytes(const struct topic_state *state);
/* Finds the topic whose tid the key begins with. Errors: ERR_NOT_FOUND, ERR_CORRUPT. */
enum err topic_of_child(struct rows *rows, struct bytes key, struct topic *out) MUST_USE;

#endif
