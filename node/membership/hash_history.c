/* Keeps and compares samples of a partition's set hash. */
#include "node/membership/hash_history.h"

void hash_history_add(struct hash_history *history, uint64_t index, uint64_t hash)
{
    if (index != 0) {
        history->slots[__builtin_ctzll(index)] = (struct hash_sample){index, hash};
    }
}

bool hash_history_has(const struct hash_history *history, uint64_t index, uint64_t hash)
{
    if (index == 0) {
        return false;
    }
    const struct hash_sample *sample = &history->slots[__builtin_ctzll(index)];
    return sample->index == index && sample->hash == hash;
}

uint64_t hash_history_compare(const struct hash_history *a, const struct hash_history *b, bool *out_differs)
{
    uint64_t newest = 0;
    *out_differs = false;
    for (unsigned k = 0; k < HASH_HISTORY_SLOTS; k++) {
        if (a->slots[k].index == b->slots[k].index && a->slots[k].index > newest) {
            newest = a->slots[k].index;
            *out_differs = a->slots[k].hash != b->slots[k].hash;
        }
    }
    return newest;
}
