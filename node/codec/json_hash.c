/* Splits the text at its brackets and commas, and hashes each piece with XXH3, seeded with what leads to it.
 *
 * A piece is an item such as 1.5, a member such as "a":1.5, or the start of a container such as "a":[. An item's seed
 * is the hash of the items before it, so arrays are ordered. An object's members all get the hash of its start, and are
 * summed, so their order does not count. Strings are unescaped first, and numbers stay as written. */
#include "node/codec/json_hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "node/base/limits.h"
#include "node/codec/json_block.h"
#include "node/codec/json_token.h"
#include "node/codec/json_tree.h"

enum { CHUNK_BYTES = 64, QUOTE_IN_STRING = 0xff /* UTF-8 has no such byte */ };

/* Afterwards every quote begins or ends a string. The result is no longer than the text. */
static size_t unescape_strings(struct bytes json, uint8_t *out)
{
    const uint8_t *at = json.ptr, *end = at + json.len, *escape;
    uint8_t *to = out;
    while ((escape = memchr(at, '\\', (size_t)(end - at))) != NULL) {
        to = mempcpy(to, at, (size_t)(escape - at));
        at = json_skip_string(escape, end);
        uint8_t *string_end = to + json_unescape(bytes_of(escape, (size_t)(at - escape)), to);
        while ((to = memchr(to, '"', (size_t)(string_end - to))) != NULL) {
            *to++ = QUOTE_IN_STRING;
        }
        *string_end = '"';
        to = string_end + 1;
    }
    return (size_t)((uint8_t *)mempcpy(to, at, (size_t)(end - at)) - out);
}

/* Returns a bit for each bracket and comma outside strings. A byte is in a string if an odd number of quotes precede
 * it, which a prefix XOR finds for 64 bytes at once, as in simdjson. */
static inline uint64_t find_punctuation(const uint8_t *chunk, bool *is_in_string)
{
    uint64_t quoted = 0, punctuation = 0;
#pragma GCC unroll 4
    for (size_t at = 0; at < CHUNK_BYTES; at += sizeof(json_block)) {
        const json_block bytes = json_block_at(chunk + at), curly = bytes | ('{' ^ '[');
        quoted |= json_block_bits((json_block)(bytes == '"')) << at;
        punctuation |= json_block_bits((json_block)((bytes == ',') | (curly == '{') | (curly == '}'))) << at;
    }
    quoted ^= *is_in_string;
#pragma GCC unroll 6
    for (unsigned shift = 1; shift < CHUNK_BYTES; shift *= 2) {
        quoted ^= quoted << shift;
    }
    *is_in_string = quoted >> (CHUNK_BYTES - 1);
    return punctuation & ~quoted;
}

/* An open array or object. Its hash so far is seed + sum. */
struct hash_level {
    uint64_t seed, sum;
    bool is_object;
};

static inline void add_hash(struct hash_level *level, uint64_t hash)
{
    if (level->is_object) {
        level->sum += hash;
    } else {
        level->seed = hash;
    }
}

__attribute__((flatten)) static uint64_t hash_unescaped(struct bytes json, uint64_t seed)
{
    struct hash_level levels[LIMIT_JSON_DEPTH + 1], *level = levels;
    uint8_t last_chunk[CHUNK_BYTES] = {0};
    const uint8_t *piece = json.ptr;
    bool is_in_string = false;
    *level = (struct hash_level){.seed = seed};
    for (size_t at = 0; at < json.len; at += CHUNK_BYTES) {
        const uint8_t *chunk =
            json.len - at >= CHUNK_BYTES ? json.ptr + at : memcpy(last_chunk, json.ptr + at, json.len - at);
        for (uint64_t marks = find_punctuation(chunk, &is_in_string); marks != 0; marks &= marks - 1) {
            const uint8_t *mark = json.ptr + at + __builtin_ctzll(marks);
            const size_t len = (size_t)(mark - piece);
            if (json_is_opening(*mark)) {
                CHECK(level < &levels[LIMIT_JSON_DEPTH]);
                level[1] = (struct hash_level){XXH3_64bits_withSeed(piece, len + 1, level->seed), 0, *mark == '{'};
                level++;
            } else {
                if (len > 0) {
                    add_hash(level, XXH3_64bits_withSeed(piece, len, level->seed));
                }
                if (*mark != ',') {
                    CHECK(level > levels);
                    add_hash(level - 1, XXH3_64bits_withSeed(",", 1, level->seed + level->sum));
                    level--;
                }
            }
            piece = mark + 1;
        }
    }
    return level->seed;
}

uint64_t json_hash(struct bytes json, uint64_t seed)
{
    if (json.len == 0 || !json_is_opening(json.ptr[0])) {
        return XXH3_64bits_withSeed(json.ptr, json.len, seed);
    }
    if (memchr(json.ptr, '\\', json.len) == NULL) {
        return hash_unescaped(json, seed);
    }
    struct buf unescaped = {0};
    uint8_t *text = buf_room(&unescaped, json.len);
    const uint64_t hash = hash_unescaped(bytes_of(text, unescape_strings(json, text)), seed);
    buf_free(&unescaped);
    return hash;
}
