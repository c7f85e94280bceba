/* A block: which words are in which messages of a part of a channel. */
#include <stdlib.h>

#include "actors/files/files.h"
#include "actors/messages/search.h"
#include "actors/messages/search_filter.h"
#include "node/base/endian.h"
#include "node/base/text.h"
#include "node/base/words.h"

/* Version (4 bytes), after (16), edited (16), number of times (2), flags (1), times, entries. */
enum {
    AFTER_AT = 4,
    EDITED_AT = AFTER_AT + sizeof(struct id),
    COUNT_AT = EDITED_AT + sizeof(struct id),
    FLAGS_AT = COUNT_AT + 2,
    TIMES_AT = FLAGS_AT + 1
};
enum { FLAG_SHARED = 1, FLAG_CONTENT = 2 };

/* ---- reading ---- */

enum err search_block_read(struct bytes value, struct search_block *out)
{
    size_t count = value.len < TIMES_AT ? BLOCK_MESSAGES + 1 : (size_t)get_be(value.ptr + COUNT_AT, 2);
    size_t entries_at = TIMES_AT + count * BLOCK_TIME_BYTES;
    if (count > BLOCK_MESSAGES || value.len < entries_at || (value.len - entries_at) % BLOCK_ENTRY_BYTES != 0) {
        return ERR_CORRUPT;
    }
    *out = (struct search_block){.version = (uint32_t)get_be(value.ptr, AFTER_AT),
                                 .shared = (value.ptr[FLAGS_AT] & FLAG_SHARED) != 0,
                                 .has_content = (value.ptr[FLAGS_AT] & FLAG_CONTENT) != 0,
                                 .times = bytes_of(value.ptr + TIMES_AT, entries_at - TIMES_AT),
                                 .entries = bytes_of(value.ptr + entries_at, value.len - entries_at)};
    memcpy(out->after.b, value.ptr + AFTER_AT, sizeof out->after.b);
    memcpy(out->edited.b, value.ptr + EDITED_AT, sizeof out->edited.b);
    return OK;
}

void search_block_begin_after(struct id after, struct bytes value, struct buf *out)
{
    size_t at = out->len + AFTER_AT;
    buf_add_bytes(out, value);
    memcpy(out->ptr + at, after.b, sizeof after.b);
}

static size_t count_times(const struct search_block *block)
{
    return block->times.len / BLOCK_TIME_BYTES;
}

/* The index of the first entry that is not before this one. */
static size_t first_entry(const struct search_block *block, uint32_t entry)
{
    size_t low = 0, high = block->entries.len / BLOCK_ENTRY_BYTES;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (get_be(block->entries.ptr + middle * BLOCK_ENTRY_BYTES, BLOCK_ENTRY_BYTES) < entry) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void set_bit(struct search_bits *bits, size_t n)
{
    bits->b[n / 64] |= 1ULL << n % 64;
}

static void find_one(const struct search_block *block, uint16_t hash, struct search_bits *out)
{
    size_t len = block->entries.len / BLOCK_ENTRY_BYTES;
    *out = (struct search_bits){{0}};
    for (size_t i = first_entry(block, (uint32_t)hash << 8); i < len; i++) {
        const uint8_t *entry = block->entries.ptr + i * BLOCK_ENTRY_BYTES;
        if (get_be(entry, 2) != hash) {
            return;
        }
        set_bit(out, entry[2]);
    }
}

void search_block_find(const struct search_block *block, struct bytes hashes, struct search_bits *out)
{
    bool any = true;
    *out = (struct search_bits){{0}};
    for (size_t i = 0; i < count_times(block); i++) {
        set_bit(out, i);
    }
    for (size_t at = 0; at < hashes.len && any && block->version == words_version(); at += sizeof(uint16_t)) {
        struct search_bits found;
        uint16_t hash;
        memcpy(&hash, hashes.ptr + at, sizeof hash);
        find_one(block, hash, &found);
        any = false;
        for (size_t i = 0; i < ARRAY_LEN(out->b); i++) {
            out->b[i] &= found.b[i];
            any = any || out->b[i] != 0;
        }
    }
}

void search_block_add(const struct search_block *block, struct id message, struct search_bits *out)
{
    for (size_t i = 0; i < count_times(block); i++) {
        if (memcmp(block->times.ptr + i * BLOCK_TIME_BYTES, message.b, BLOCK_TIME_BYTES) == 0) {
            set_bit(out, i);
        }
    }
}

/* ---- making ---- */

struct block_maker {
    struct id after;
    bool has_content;
    size_t messages, times_len, text_bytes;
    uint8_t times[BLOCK_MESSAGES * BLOCK_TIME_BYTES];
    struct buf entries; /* uint32_t each */
    struct buf folded, hashes;
    uint64_t seen[(UINT16_MAX + 1) / 64]; /* hashes of the message at hand */
};

struct block_maker *block_maker_new(struct id after, bool has_content)
{
    struct block_maker *maker = mem_zalloc(sizeof *maker);
    maker->after = after;
    maker->has_content = has_content;
    return maker;
}

void block_maker_free(struct block_maker *maker)
{
    buf_free(&maker->entries);
    buf_free(&maker->folded);
    buf_free(&maker->hashes);
    free(maker);
}

void search_fold(const struct message *message, struct buf *out)
{
    struct bytes files = message->files, item;
    struct buf plain = {0};
    if (message->mentions.len > 0) {
        message_plain_text(message, &plain);
    }
    words_fold(message->mentions.len > 0 ? buf_bytes(&plain) : message->text, out);
    buf_free(&plain);
    while (field_objects_next(&files, &item)) {
        struct attachment file = {0};
        if (field_unpack(attachment_fields, item, &file) == OK) {
            words_fold(file.name, out);
        }
    }
}

static void hash_id(char purpose, struct id id, struct buf *out)
{
    uint8_t key[1 + sizeof id.b] = {(uint8_t)purpose};
    memcpy(key + 1, id.b, sizeof id.b);
    words_hash_key(bytes_of(key, sizeof key), out);
}

void search_hash_author(struct id account, struct buf *out)
{
    hash_id('a', account, out);
}

void search_hash_author_name(struct bytes folded, struct buf *out)
{
    words_hash_key(folded, out);
    out->ptr[out->len - 1] ^= 0xff; /* another hash than that of the same word in a text */
    out->ptr[out->len - 2] ^= 0xff;
}

void search_hash_mention(struct id account, struct buf *out)
{
    hash_id('m', account, out);
}

void search_hash_content(unsigned content, struct buf *out)
{
    for (unsigned bit = 1; bit <= content; bit <<= 1) {
        const uint8_t key[] = {0, (uint8_t)bit}; /* no word begins with a zero byte */
        if ((content & bit) != 0) {
            words_hash_key(bytes_of(key, sizeof key), out);
        }
    }
}

void search_hash(const struct message *message, bool has_content, struct buf *folded, struct buf *out)
{
    struct bytes mentions = message->mentions, item;
    folded->len = 0;
    search_fold(message, folded);
    words_hash(buf_bytes(folded), out);
    while (field_objects_next(&mentions, &item)) {
        struct mention mention = {0};
        if (field_unpack(mention_fields, item, &mention) == OK) {
            search_hash_mention(mention.id, out);
        }
    }
    if (has_content) {
        search_hash_content(search_content_of(message, SEARCH_HAS_ANY), out);
    }
    if (!id_is_none(message->author_id)) {
        search_hash_author(message->author_id, out);
    }
    folded->len = 0;
    if (search_has_author(message) && text_fold(message->author, folded)) {
        search_hash_author_name(buf_bytes(folded), out);
    }
}

/* Leaves each hash once; returns their number. */
static size_t keep_different(struct block_maker *maker)
{
    uint16_t *hashes = (uint16_t *)(void *)maker->hashes.ptr;
    size_t len = maker->hashes.len / sizeof *hashes, kept = 0;
    for (size_t i = 0; i < len; i++) {
        uint64_t bit = 1ULL << hashes[i] % 64;
        if ((maker->seen[hashes[i] / 64] & bit) == 0) {
            maker->seen[hashes[i] / 64] |= bit;
            hashes[kept++] = hashes[i];
        }
    }
    for (size_t i = 0; i < kept; i++) {
        maker->seen[hashes[i] / 64] = 0;
    }
    return kept;
}

static size_t row_bytes(size_t times_len, size_t entries)
{
    return TIMES_AT + times_len + entries * BLOCK_ENTRY_BYTES;
}

bool block_maker_add(struct block_maker *maker, const struct message *message)
{
    bool same_time = maker->times_len > 0 &&
                     memcmp(maker->times + maker->times_len - BLOCK_TIME_BYTES, message->id.b, BLOCK_TIME_BYTES) == 0;
    size_t times_len = maker->times_len + (same_time ? 0 : BLOCK_TIME_BYTES), had = maker->entries.len / 4;
    if (maker->messages > 0 &&
        (maker->messages == BLOCK_MESSAGES || maker->text_bytes + message->text.len > LIMIT_SEARCH_BLOCK_TEXT_BYTES)) {
        return false;
    }
    maker->hashes.len = 0;
    search_hash(message, maker->has_content, &maker->folded, &maker->hashes);
    size_t len = keep_different(maker);
    if (maker->messages > 0 && row_bytes(times_len, had + len) > LIMIT_SEARCH_BLOCK_BYTES) {
        return false;
    }
    memcpy(maker->times + times_len - BLOCK_TIME_BYTES, message->id.b, BLOCK_TIME_BYTES);
    maker->times_len = times_len;
    maker->text_bytes += message->text.len;
    maker->messages++;
    for (size_t i = 0; i < len; i++) {
        uint16_t hash;
        memcpy(&hash, maker->hashes.ptr + i * sizeof hash, sizeof hash);
        uint32_t entry = (uint32_t)hash << 8 | (uint32_t)(times_len / BLOCK_TIME_BYTES - 1);
        buf_add(&maker->entries, &entry, sizeof entry);
    }
    return true;
}

static int by_value(const void *a, const void *b)
{
    uint32_t one = *(const uint32_t *)a, other = *(const uint32_t *)b;
    return (one > other) - (one < other);
}

void block_maker_end(struct block_maker *maker, struct id edited, struct buf *out)
{
    uint32_t *entries = (uint32_t *)(void *)maker->entries.ptr;
    size_t len = maker->entries.len / sizeof *entries;
    buf_add_be(out, AFTER_AT, words_version());
    buf_add_bytes(out, id_bytes(&maker->after));
    buf_add_bytes(out, id_bytes(&edited));
    buf_add_be(out, FLAGS_AT - COUNT_AT, maker->times_len / BLOCK_TIME_BYTES);
    const bool is_shared = maker->messages * BLOCK_TIME_BYTES > maker->times_len;
    buf_add_be(out, TIMES_AT - FLAGS_AT, (is_shared ? FLAG_SHARED : 0) | (maker->has_content ? FLAG_CONTENT : 0));
    buf_add(out, maker->times, maker->times_len);
    if (len > 0) {
        qsort(entries, len, sizeof *entries, by_value);
    }
    for (size_t i = 0; i < len; i++) {
        if (i == 0 || entries[i] != entries[i - 1]) { /* two messages of the same time may have the same word */
            buf_add_be(out, BLOCK_ENTRY_BYTES, entries[i]);
        }
    }
}
