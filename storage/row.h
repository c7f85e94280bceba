/* The bytes of a row in the state file.
 *
 * Key: prefix (2 bytes, big endian) | table (1) | key. Value: checksum (8) | value. Table 0 holds the row with the
 * partition's metadata. The prefix is the partition's number, with the bit ROW_SLOT for the second of its two slots.
 * One slot is live, the other is the stage for rows that come from another replica. The row with prefix 0xFFFF and
 * table 0 says which slot is live, with one bit for each partition; if there is no such row, all partitions live in
 * their first slot.
 *
 * The checksum is XXH3 over the value and the key without ROW_SLOT, so a row counts the same in either slot. The
 * stored checksums of the two slots differ by a constant, so a row of one slot is never valid in the other. */
#ifndef BELFRY_STORAGE_ROW_H
#define BELFRY_STORAGE_ROW_H

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "node/base/endian.h"
#include "storage/state.h"

enum {
    ROW_PREFIX_BYTES = 3,
    ROW_SUM_BYTES = 8,
    ROW_KEY_MAX = 511,
    ROW_TABLE_METADATA = 0,
    ROW_SLOT = 0x8000,
    ROW_SLOTS = 0xFFFF /* prefix of the row that says which slots are live */
};

static inline uint64_t row_key_hash_in_second_slot(struct bytes key)
{
    uint8_t plain[ROW_KEY_MAX];
    memcpy(plain, key.ptr, key.len);
    plain[0] &= 0x7F;
    return XXH3_64bits(plain, key.len);
}

/* The seed of the row's sum; the same in either slot. */
static inline uint64_t row_key_hash(struct bytes key)
{
    const bool has_slot_bit = key.len > 0 && key.len <= ROW_KEY_MAX && (key.ptr[0] & 0x80) != 0;
    return has_slot_bit ? row_key_hash_in_second_slot(key) : XXH3_64bits(key.ptr, key.len);
}

static inline uint64_t row_sum_from(uint64_t key_hash, struct bytes value)
{
    return XXH3_64bits_withSeed(value.ptr, value.len, key_hash);
}

/* Whatever the slot: what is summed up to the set hash. */
static inline uint64_t row_sum(struct bytes key, struct bytes value)
{
    return row_sum_from(row_key_hash(key), value);
}

/* From the sum to what is stored, and back. */
static inline uint64_t row_seal(struct bytes key, uint64_t sum)
{
    return key.len > 0 && (key.ptr[0] & 0x80) != 0 ? sum ^ 0xA5C3A5C3A5C3A5C3U : sum;
}

/* The sum and the value within what is stored, unverified. */
static inline enum err row_split(struct bytes key, struct bytes stored, struct bytes *out, uint64_t *out_sum)
{
    if (stored.len < ROW_SUM_BYTES) {
        return ERR_CORRUPT;
    }
    memcpy(out_sum, stored.ptr, ROW_SUM_BYTES);
    *out_sum = row_seal(key, *out_sum);
    *out = bytes_of(stored.ptr + ROW_SUM_BYTES, stored.len - ROW_SUM_BYTES);
    return OK;
}

/* The same; ERR_CORRUPT when its checksum does not hold. */
static inline enum err row_open(struct bytes key, struct bytes stored, struct bytes *out, uint64_t *out_sum)
{
    TRY(row_split(key, stored, out, out_sum));
    return row_sum(key, *out) == *out_sum ? OK : ERR_CORRUPT;
}

/* The key as it is stored; its length. out has room for ROW_KEY_MAX. */
static inline size_t row_key(uint8_t *out, unsigned prefix, uint8_t table, struct bytes key)
{
    CHECK(key.len <= ROW_KEY_MAX - ROW_PREFIX_BYTES);
    put_be(out, 2, prefix);
    out[2] = table;
    if (key.len > 0) {
        memcpy(out + ROW_PREFIX_BYTES, key.ptr, key.len);
    }
    return ROW_PREFIX_BYTES + key.len;
}

static inline unsigned row_prefix(struct bytes key)
{
    return (unsigned)get_be(key.ptr, 2);
}

/* The row of ROW_SLOTS: a bit a partition, the lowest of the first byte first. */
static inline size_t row_slots_bytes(unsigned partitions)
{
    return (partitions + 7) / 8;
}

static inline unsigned row_live_prefix(const uint8_t *slots, unsigned partition)
{
    return partition | ((slots[partition / 8] >> partition % 8 & 1) != 0 ? ROW_SLOT : 0);
}

#endif
