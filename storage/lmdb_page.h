/* Reads LMDB's pages in place, for code that predicts which pages LMDB will need. The format is that of LMDB 0.9, as in
 * tree.c. Offsets are checked, so a corrupt page gives a wrong prediction, but no access outside the page. */
#ifndef BELFRY_STORAGE_LMDB_PAGE_H
#define BELFRY_STORAGE_LMDB_PAGE_H

#include "storage/page_cache.h"
#include "storage/page_numbers.h"

enum { PAGE = PAGE_RUN_BYTES, DEPTH_MAX = 32 };
enum { HEAD = 16, FLAGS_AT = 10, LOWER_AT = 12, BRANCH = 1, LEAF = 2 };       /* struct MDB_page */
enum { NODE_HEAD = 8, NODE_FLAGS_AT = 4, NODE_KEY_LEN_AT = 6, NODE_BIG = 1 }; /* struct MDB_node */
enum { NO_PAGE = 0 /* a meta page is no child */ };

static inline const uint8_t *page_around(const uint8_t *address)
{
    return address - (uintptr_t)address % PAGE;
}

static inline bool is_branch(const uint8_t *page)
{
    return (get16(page + FLAGS_AT) & BRANCH) != 0;
}

static inline unsigned key_count(const uint8_t *page)
{
    unsigned lower = get16(page + LOWER_AT);
    return lower < HEAD || lower > PAGE ? 0 : (lower - HEAD) / 2;
}

static inline const uint8_t *node_at(const uint8_t *page, size_t i)
{
    unsigned offset = get16(page + HEAD + 2 * i);
    return page + (offset <= PAGE - NODE_HEAD ? offset : 0);
}

/* Without the bytes that would lie beyond the page. */
static inline struct bytes key_at(const uint8_t *page, size_t i)
{
    const uint8_t *node = node_at(page, i);
    size_t len = get16(node + NODE_KEY_LEN_AT), room = (size_t)(page + PAGE - node) - NODE_HEAD;
    return bytes_of(node + NODE_HEAD, len < room ? len : room);
}

/* A branch node starts with its child's number, a leaf node with the length of its value. */
static inline uint64_t low_number(const uint8_t *node)
{
    return get16(node) | (uint64_t)get16(node + 2) << 16;
}

static inline uint64_t child_at(const uint8_t *page, size_t i)
{
    const uint8_t *node = node_at(page, i);
    return low_number(node) | (uint64_t)get16(node + NODE_FLAGS_AT) << 32;
}

/* The first node from `low` on whose key is not below `key`, or with `above` is above it. */
static inline unsigned search(const uint8_t *page, unsigned low, struct bytes key, bool above)
{
    unsigned high = key_count(page);
    while (low < high) {
        unsigned middle = (low + high) / 2;
        if (bytes_cmp(key_at(page, middle), key) < (int)above) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The overflow pages of a leaf's row; NO_PAGE if it has none. */
static inline struct page_run value_pages(const uint8_t *leaf, unsigned i)
{
    const uint8_t *node = node_at(leaf, i);
    struct bytes key = key_at(leaf, i);
    const uint8_t *data = key.ptr + key.len;
    if ((get16(node + NODE_FLAGS_AT) & NODE_BIG) == 0 || (size_t)(leaf + PAGE - data) < sizeof(uint64_t)) {
        return (struct page_run){NO_PAGE, 0};
    }
    return (struct page_run){get64(data), (HEAD - 1 + low_number(node)) / PAGE + 1};
}

/* A branch's child, or the overflow pages of a leaf's row. */
static inline struct page_run pages_below(const uint8_t *page, unsigned i)
{
    return is_branch(page) ? (struct page_run){child_at(page, i), 1} : value_pages(page, i);
}

#endif
