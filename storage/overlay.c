/* Keeps each table of an overlay in a B+ tree that one thread changes while others read it.
 *
 * A node's slots are filled in order of arrival, and one atomic word lists them in key order, as in Masstree (Mao,
 * Kohler and Morris, 2012). A full node is replaced by two new ones. The old one stays intact for the readers in it: it
 * has all rows of their steps. A reader repeats its visit of a node whose order has changed, so at most SLOTS times.
 *
 * A queue erases thousands of rows in front of the one that it seeks. So each node also marks the slots below which all
 * rows are erased, and a seek passes over them in logarithmic time. */
#include "storage/overlay.h"

#include <stdlib.h>
#include <sys/param.h>

#include "storage/key_order.h"
#include "storage/row.h"

enum { SLOTS = 15, SLOT_BITS = 4, MASK_BITS = 16, DEPTH_MAX = 16, TABLES = 256 };
enum { BLOCK_BYTES_MIN = 2 << 10, BLOCK_BYTES_MAX = 32 << 10, LARGE_BYTES = 2 << 10 };

struct overlay_value {
    const struct overlay_value *older;
    uint64_t step;
    uint32_t len;
    uint8_t bytes[];
};

struct overlay_item {
    _Atomic(const struct overlay_value *) newest;
    uint16_t key_len;
    bool is_stored;
    uint8_t key[];
};

struct overlay_node {
    _Atomic uint64_t order;  /* SLOT_BITS each, from the lowest: the number of slots, then the slots in key order */
    _Atomic uint64_t erased; /* a bit for each slot, and above MASK_BITS the step from which all these bits hold */
    bool is_leaf;
    uint64_t heads[SLOTS];             /* the start of each key, so that few comparisons read an item */
    struct overlay_item *items[SLOTS]; /* in a branch the child's lowest; the first child also takes lower keys */
    _Atomic(struct overlay_node *) children[];
};

struct overlay_block {
    struct overlay_block *older;
    uint8_t bytes[];
};

struct overlay {
    atomic_uint holders;
    uint64_t first_step;
    _Atomic(struct overlay_node *) roots[TABLES];
    atomic_bool erases_stored[TABLES];
    /* For the thread that writes. */
    struct overlay_usage usage;
    atomic_size_t *total_bytes;
    struct overlay_block *blocks;
    uint8_t *unused;
    size_t unused_bytes;
    uint64_t step;
    /* The result of overlay_locate. */
    struct overlay_item *located;
    bool is_at_end; /* of its table */
    unsigned depth;
    struct {
        struct overlay_node *node;
        unsigned rank;
    } path[DEPTH_MAX];
};

/* ---- memory ---- */

static void count_bytes(struct overlay *overlay, size_t bytes)
{
    overlay->usage.bytes += bytes;
    atomic_fetch_add_explicit(overlay->total_bytes, bytes, memory_order_relaxed);
}

struct overlay *overlay_new(uint64_t first_step, atomic_size_t *total_bytes)
{
    struct overlay *overlay = mem_zalloc(sizeof *overlay);
    atomic_init(&overlay->holders, 1);
    overlay->first_step = first_step;
    overlay->total_bytes = total_bytes;
    count_bytes(overlay, sizeof *overlay);
    return overlay;
}

void overlay_hold(struct overlay *overlay)
{
    if (overlay != NULL) {
        atomic_fetch_add_explicit(&overlay->holders, 1, memory_order_relaxed);
    }
}

void overlay_let_go(struct overlay *overlay)
{
    if (overlay == NULL || atomic_fetch_sub_explicit(&overlay->holders, 1, memory_order_acq_rel) > 1) {
        return;
    }
    while (overlay->blocks != NULL) {
        struct overlay_block *block = overlay->blocks;
        overlay->blocks = block->older;
        free(block);
    }
    atomic_fetch_sub_explicit(overlay->total_bytes, overlay->usage.bytes, memory_order_relaxed);
    free(overlay);
}

uint64_t overlay_first_step(const struct overlay *overlay)
{
    return overlay->first_step;
}

struct overlay_usage overlay_usage(const struct overlay *overlay)
{
    return overlay->usage;
}

static uint8_t *add_block(struct overlay *overlay, size_t bytes)
{
    struct overlay_block *block = mem_alloc(sizeof *block + bytes);
    block->older = overlay->blocks;
    overlay->blocks = block;
    count_bytes(overlay, bytes);
    return block->bytes;
}

/* Unlike an arena's, these blocks grow with the overlay, and a large value does not waste the rest of one. */
static void *allocate(struct overlay *overlay, size_t bytes)
{
    bytes = roundup(bytes, sizeof(uint64_t));
    if (bytes > BLOCK_BYTES_MIN) {
        return add_block(overlay, bytes);
    }
    if (bytes > overlay->unused_bytes) {
        overlay->unused_bytes = MIN(BLOCK_BYTES_MIN + overlay->usage.bytes / 8, (size_t)BLOCK_BYTES_MAX);
        overlay->unused = add_block(overlay, overlay->unused_bytes);
    }
    overlay->unused += bytes;
    overlay->unused_bytes -= bytes;
    return overlay->unused - bytes;
}

/* ---- searching ---- */

static struct bytes key_of(const struct overlay_item *item)
{
    return bytes_of(item->key, item->key_len);
}

static uint8_t table_of(struct bytes key)
{
    return key.ptr[ROW_PREFIX_BYTES - 1];
}

static uint64_t head_of(struct bytes key)
{
    uint8_t padded[sizeof(uint64_t)] = {0};
    if (key.len >= ROW_PREFIX_BYTES + sizeof padded) {
        return get_be(key.ptr + ROW_PREFIX_BYTES, sizeof padded);
    }
    memcpy(padded, key.ptr + ROW_PREFIX_BYTES, key.len - ROW_PREFIX_BYTES);
    return get_be(padded, sizeof padded);
}

static unsigned count_of(uint64_t order)
{
    return order & SLOTS;
}

static unsigned slot_at(uint64_t order, unsigned position)
{
    return order >> SLOT_BITS * (position + 1) & SLOTS;
}

struct overlay_rank {
    unsigned rank; /* the number of slots up to the key, and with it; in a branch at least 1 */
    bool is_equal; /* the last of them has the key */
};

/* A binary search that tries the last slot first, because most tables grow at their end. */
static inline struct overlay_rank rank_in(const struct overlay_node *node, uint64_t order, struct bytes key,
                                          uint64_t head)
{
    unsigned low = !node->is_leaf, high = count_of(order);
    for (unsigned middle = high - 1; low < high; middle = (low + high) / 2) {
        unsigned slot = slot_at(order, middle);
        bool is_before = head < node->heads[slot];
        if (head == node->heads[slot]) {
            int difference = key_order(key, key_of(node->items[slot]));
            if (difference == 0) {
                return (struct overlay_rank){middle + 1, true};
            }
            is_before = difference < 0;
        }
        if (is_before) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return (struct overlay_rank){low, false};
}

/* ---- writing ---- */

bool overlay_locate(struct overlay *overlay, struct bytes key, struct bytes *out_value)
{
    uint64_t head = head_of(key);
    overlay->located = NULL;
    overlay->is_at_end = true;
    overlay->depth = 0;
    for (struct overlay_node *node = overlay->roots[table_of(key)]; node != NULL;) {
        uint64_t order = node->order;
        struct overlay_rank found = rank_in(node, order, key, head);
        CHECK(overlay->depth < DEPTH_MAX);
        overlay->path[overlay->depth].node = node;
        overlay->path[overlay->depth++].rank = found.rank;
        overlay->is_at_end &= found.rank == count_of(order);
        if (node->is_leaf && found.is_equal) {
            overlay->located = node->items[slot_at(order, found.rank - 1)];
            const struct overlay_value *value = overlay->located->newest;
            *out_value = bytes_of(value->bytes, value->len);
        }
        node = node->is_leaf ? NULL : node->children[slot_at(order, found.rank - 1)];
    }
    return overlay->located != NULL;
}

static bool is_all_erased(const struct overlay_node *node)
{
    return (uint16_t)node->erased == (1U << count_of(node->order)) - 1;
}

/* Returns whether the bit has changed. */
static bool set_erased(const struct overlay *overlay, struct overlay_node *node, unsigned slot, bool is_erased)
{
    uint64_t word = node->erased, bit = UINT64_C(1) << slot;
    if (((word & bit) != 0) == is_erased) {
        return false;
    }
    word = is_erased ? overlay->step << MASK_BITS | (uint16_t)word | bit : word & ~bit;
    atomic_store_explicit(&node->erased, word, memory_order_release);
    return true;
}

/* Updates the first `depth` nodes of the path, from the lowest up. */
static void propagate_erased(struct overlay *overlay, unsigned depth, bool is_erased)
{
    while (depth-- > 0) {
        struct overlay_node *node = overlay->path[depth].node;
        if (!set_erased(overlay, node, slot_at(node->order, overlay->path[depth].rank - 1), is_erased)) {
            return;
        }
        is_erased = is_all_erased(node);
    }
}

struct overlay_slot {
    uint64_t head;
    struct overlay_item *item;
    struct overlay_node *child; /* NULL in a leaf */
    bool is_erased;
};

static struct overlay_slot slot_for(struct overlay_node *child)
{
    unsigned first = slot_at(child->order, 0);
    return (struct overlay_slot){child->heads[first], child->items[first], child, is_all_erased(child)};
}

static void add_slot(const struct overlay *overlay, struct overlay_node *node, unsigned position,
                     struct overlay_slot added)
{
    uint64_t order = node->order, slot = count_of(order);
    unsigned shift = SLOT_BITS * (position + 1);
    uint64_t before = order & ((UINT64_C(1) << shift) - 1);
    node->heads[slot] = added.head;
    node->items[slot] = added.item;
    if (!node->is_leaf) {
        atomic_init(&node->children[slot], added.child);
    }
    atomic_store_explicit(&node->order, (order - before) << SLOT_BITS | slot << shift | (before + 1),
                          memory_order_release);
    (void)set_erased(overlay, node, (unsigned)slot, added.is_erased);
}

static struct overlay_node *new_node(struct overlay *overlay, const struct overlay_slot *slots, unsigned len)
{
    bool is_leaf = slots[0].child == NULL;
    struct overlay_node *node = allocate(overlay, sizeof *node + (is_leaf ? 0 : SLOTS * sizeof *node->children));
    atomic_init(&node->order, 0);
    atomic_init(&node->erased, 0);
    node->is_leaf = is_leaf;
    for (unsigned i = 0; i < len; i++) {
        add_slot(overlay, node, i, slots[i]);
    }
    return node;
}

/* `pair` has the new slot second, and in a branch first the child that precedes it. It receives the two halves. */
static void split(struct overlay *overlay, struct overlay_node *node, unsigned position, struct overlay_slot pair[2])
{
    enum { HALF = (SLOTS + 1) / 2 };
    if (overlay->is_at_end) { /* the node stays as it is */
        pair[0] = slot_for(node);
        pair[1] = slot_for(new_node(overlay, &pair[1], 1));
        return;
    }
    struct overlay_slot slots[SLOTS + 1];
    for (unsigned i = 0; i < SLOTS; i++) {
        unsigned slot = slot_at(node->order, i);
        slots[i + (i >= position)] =
            (struct overlay_slot){node->heads[slot], node->items[slot], node->is_leaf ? NULL : node->children[slot],
                                  (node->erased >> slot & 1) != 0};
    }
    slots[position] = pair[1];
    if (!node->is_leaf) {
        slots[position - 1] = pair[0];
    }
    pair[0] = slot_for(new_node(overlay, slots, HALF));
    pair[1] = slot_for(new_node(overlay, slots + HALF, HALF));
}

static void insert(struct overlay *overlay, struct overlay_item *item, bool is_erased)
{
    struct overlay_slot pair[2] = {{0}, {head_of(key_of(item)), item, NULL, is_erased}};
    for (unsigned depth = overlay->depth; depth-- > 0;) {
        struct overlay_node *node = overlay->path[depth].node;
        unsigned position = overlay->path[depth].rank;
        if (count_of(node->order) == SLOTS) {
            split(overlay, node, position, pair);
            continue;
        }
        add_slot(overlay, node, position, pair[1]); /* first: a reader that meets the left half sees the new order */
        if (!node->is_leaf) {
            unsigned slot = slot_at(node->order, position - 1);
            atomic_store_explicit(&node->children[slot], pair[0].child, memory_order_release);
            (void)set_erased(overlay, node, slot, pair[0].is_erased);
        }
        propagate_erased(overlay, depth, is_all_erased(node));
        return;
    }
    struct overlay_node *root = overlay->depth == 0 ? new_node(overlay, &pair[1], 1) : new_node(overlay, pair, 2);
    atomic_store_explicit(&overlay->roots[table_of(key_of(item))], root, memory_order_release);
}

uint8_t *overlay_put(struct overlay *overlay, uint64_t step, struct bytes key, size_t len, bool is_stored)
{
    struct overlay_item *item = overlay->located;
    if (item == NULL) {
        item = allocate(overlay, offsetof(struct overlay_item, key) + key.len);
        atomic_init(&item->newest, NULL);
        item->key_len = (uint16_t)key.len;
        item->is_stored = is_stored;
        memcpy(item->key, key.ptr, key.len);
    }
    struct overlay_value *value = allocate(overlay, offsetof(struct overlay_value, bytes) + len);
    value->older = item->newest;
    value->step = overlay->step = step;
    value->len = (uint32_t)len;
    atomic_store_explicit(&item->newest, value, memory_order_release);
    if (overlay->located == NULL) {
        insert(overlay, item, len == 0);
    } else {
        propagate_erased(overlay, overlay->depth, len == 0);
    }
    if (len == 0 && item->is_stored) {
        overlay->usage.erased++;
        atomic_store_explicit(&overlay->erases_stored[table_of(key)], true, memory_order_relaxed);
    } else if (len >= LARGE_BYTES) {
        overlay->usage.large_bytes += len;
    }
    return value->bytes;
}

static enum err visit_node(const struct overlay_node *node, overlay_visit *each, void *ctx)
{
    uint64_t order = node == NULL ? 0 : node->order;
    for (unsigned i = 0; i < count_of(order); i++) {
        if (!node->is_leaf) {
            TRY(visit_node(node->children[slot_at(order, i)], each, ctx));
            continue;
        }
        const struct overlay_item *item = node->items[slot_at(order, i)];
        const struct overlay_value *value = item->newest;
        if (value->len > 0 || item->is_stored) {
            TRY(each(ctx, (struct overlay_row){key_of(item), bytes_of(value->bytes, value->len)}));
        }
    }
    return OK;
}

enum err overlay_each(const struct overlay *overlay, overlay_visit *each, void *ctx)
{
    for (unsigned table = 0; table < TABLES; table++) {
        TRY(visit_node(overlay->roots[table], each, ctx));
    }
    return OK;
}

/* ---- reading ---- */

/* False: the item was added after that step. */
static bool row_at(const struct overlay_item *item, uint64_t step, struct overlay_row *out)
{
    const struct overlay_value *value = item->newest;
    while (value != NULL && value->step > step) {
        value = value->older;
    }
    if (value != NULL) {
        *out = (struct overlay_row){key_of(item), bytes_of(value->bytes, value->len)};
    }
    return value != NULL;
}

bool overlay_get(const struct overlay *overlay, uint64_t step, struct bytes key, struct overlay_row *out)
{
    uint64_t head = head_of(key);
    for (const struct overlay_node *node = overlay->roots[table_of(key)]; node != NULL;) {
        uint64_t order = node->order;
        struct overlay_rank found = rank_in(node, order, key, head);
        if (found.is_equal || node->is_leaf) {
            return found.is_equal && row_at(node->items[slot_at(order, found.rank - 1)], step, out);
        }
        const struct overlay_node *child = node->children[slot_at(order, found.rank - 1)];
        if (node->order == order) {
            node = child;
        }
    }
    return false;
}

bool overlay_row_is_stored(struct overlay_row row)
{
    return ((const struct overlay_item *)(const void *)(row.key.ptr - offsetof(struct overlay_item, key)))->is_stored;
}

bool overlay_erases_stored(const struct overlay *overlay, uint8_t table)
{
    return atomic_load_explicit(&overlay->erases_stored[table], memory_order_relaxed);
}

struct overlay_search {
    const struct overlay_range *range;
    uint64_t step, head;
    struct overlay_row *out;
};

enum seek_result { SEEK_FURTHER, SEEK_FOUND, SEEK_BEYOND_BOUND };

/* Without the bound, each seek of an old snapshot would pass over all that was added since. */
static enum seek_result seek_item(const struct overlay_search *search, const struct overlay_item *item)
{
    const struct overlay_range *range = search->range;
    int difference = range->bound.len == 0 ? 0 : key_order(key_of(item), range->bound);
    if (range->is_backward ? difference < 0 : difference > 0) {
        return SEEK_BEYOND_BOUND;
    }
    return row_at(item, search->step, search->out) && search->out->value.len > 0 ? SEEK_FOUND : SEEK_FURTHER;
}

static enum seek_result seek_node(const struct overlay_search *search, const struct overlay_node *node)
{
    bool is_backward = search->range->is_backward;
    enum seek_result result;
    uint64_t order;
    do {
        order = node->order;
        uint64_t word = node->erased, erased = word >> MASK_BITS <= search->step ? word : 0;
        struct overlay_rank found = rank_in(node, order, search->range->key, search->head);
        int at = (int)found.rank - (node->is_leaf ? found.is_equal + is_backward : 1);
        result = SEEK_FURTHER;
        for (; result == SEEK_FURTHER && at >= 0 && at < (int)count_of(order); at += is_backward ? -1 : 1) {
            unsigned slot = slot_at(order, (unsigned)at);
            if ((erased >> slot & 1) == 0) {
                result = node->is_leaf ? seek_item(search, node->items[slot]) : seek_node(search, node->children[slot]);
            }
        }
    } while (node->order != order);
    return result;
}

bool overlay_seek(const struct overlay *overlay, uint64_t step, const struct overlay_range *range,
                  struct overlay_row *out)
{
    const struct overlay_node *root = overlay->roots[table_of(range->key)];
    return root != NULL &&
           seek_node(&(struct overlay_search){range, step, head_of(range->key), out}, root) == SEEK_FOUND;
}
