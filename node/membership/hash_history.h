/* A partition's set hashes at past log indexes: dense near the newest entry, and exponentially sparser before it.
 *
 * Slot k holds the newest index with exactly k trailing zero bits. All replicas therefore keep the same indexes without
 * agreeing on them. Two that are D entries apart share one that is at most 2 * D entries behind the slower replica. */
#ifndef BELFRY_HASH_HISTORY_H
#define BELFRY_HASH_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

enum { HASH_HISTORY_SLOTS = 64 };

struct hash_history {
    struct hash_sample {
        uint64_t index; /* 0: the slot is empty */
        uint64_t hash;
    } slots[HASH_HISTORY_SLOTS];
};

/* Ignores index 0. */
void hash_history_add(struct hash_history *history, uint64_t index, uint64_t hash);
bool hash_history_has(const struct hash_history *history, uint64_t index, uint64_t hash);
/* Compares at the newest index that both have, and returns it; 0: there is none. */
uint64_t hash_history_compare(const struct hash_history *a, const struct hash_history *b, bool *out_differs);

#endif
