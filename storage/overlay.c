#include "storage/overlay.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "node/base/arena.h"
#include "node/base/limits.h"
#include "node/base/random.h"
#include "storage/key_order.h"
#include "storage/row.h"

/* Tables are spread over the lists, so that most searches meet few rows. A quarter of a level's rows is in the next. */
enum { LIST_BITS = 8, LEVELS = 6 };

struct value {
    const struct value *older;
    uint32_t step, len;
    uint8_t bytes[];
};

typedef _Atomic(struct item *) link_t;

struct item {
    struct bytes key;
    _Atomic(const struct value *) newest;
    link_t next[]; /* one for each of its levels */
};

/* The place of a key in its list. */
struct place {
    link_t *links[LEVELS];      /* those that lead past it, by level */
    struct item *before, *from; /* the last item with a smaller key, and the one behind that; NULL: none */
};

struct overlay {
    atomic_uint holders;
    atomic_uint shown; /* the step; what is added belongs to the next one */
    uint64_t base;
    link_t lists[1 << LIST_BITS][LEVELS];
    /* For the thread that writes. */
    struct arena arena;
    struct random random;
    size_t bytes, erased;
    struct place *latest[1 << LIST_BITS]; /* of each list: where its latest row was added; NULL: nowhere yet */
};

struct overlay *overlay_new(uint64_t base)
{
    struct overlay *overlay = mem_zalloc(sizeof *overlay);
    atomic_init(&overlay->holders, 1);
    overlay->base = base;
    random_init_seed(&overlay->random, base);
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
    if (overlay != NULL && atomic_fetch_sub_explicit(&overlay->holders, 1, memory_order_acq_rel) == 1) {
        arena_close(&overlay->arena);
        free(overlay);
    }
}

uint64_t overlay_base(const struct overlay *overlay)
{
    return overlay->base;
}

/* ---- searching ---- */

static struct item *follow(const link_t *link)
{
    return atomic_load_explicit(link, memory_order_acquire);
}

static uint32_t list_of(struct bytes key)
{
    return (uint32_t)get_be(key.ptr, ROW_PREFIX_BYTES) * 0x9E3779B1U >> (32 - LIST_BITS);
}

static void find(const struct overlay *overlay, struct bytes key, struct place *out)
{
    link_t *links = (link_t *)(uintptr_t)overlay->lists[list_of(key)];
    out->before = out->from = NULL;
    for (int level = LEVELS - 1; level >= 0; level--) {
        struct item *next = follow(&links[level]);
        while (next != NULL && next != out->from && key_order(next->key, key) < 0) {
            out->before = next;
            links = next->next;
            next = follow(&links[level]);
        }
        out->links[level] = &links[level];
        out->from = next;
    }
}

/* ---- writing ---- */

static bool is_full(const struct overlay *overlay)
{
    return overlay->bytes >= LIMIT_OVERLAY_BYTES || overlay->erased >= LIMIT_OVERLAY_ERASED;
}

static bool is_place_of(const struct place *place, struct bytes key)
{
    return (place->before == NULL || key_order(place->before->key, key) < 0) &&
           (place->from == NULL || key_order(key, place->from->key) <= 0);
}

/* Most tables grow at one end, or have one row that changes again and again. Then no search is needed. */
static struct place *find_to_add(struct overlay *overlay, struct bytes key)
{
    struct place **latest = &overlay->latest[list_of(key)];
    if (*latest == NULL) {
        *latest = arena_alloc(&overlay->arena, sizeof **latest);
    } else if (is_place_of(*latest, key)) {
        return *latest;
    }
    find(overlay, key, *latest);
    return *latest;
}

/* An item without a value: readers pass over it. The place moves behind it. */
static struct item *insert(struct overlay *overlay, struct bytes key, struct place *place)
{
    size_t levels = 1 + (size_t)__builtin_ctzll(random_u64(&overlay->random) | 1U << 2 * (LEVELS - 1)) / 2;
    struct item *item = arena_alloc(&overlay->arena, sizeof *item + levels * sizeof *item->next + key.len);
    item->key = bytes_of(memcpy(item->next + levels, key.ptr, key.len), key.len);
    atomic_init(&item->newest, NULL);
    for (size_t level = 0; level < levels; level++) { /* from the bottom: who finds the item goes down from there */
        atomic_init(&item->next[level], follow(place->links[level]));
        atomic_store_explicit(place->links[level], item, memory_order_release);
        place->links[level] = &item->next[level];
    }
    place->before = item;
    return item;
}

void overlay_add(struct overlay *overlay, struct bytes key, struct bytes value)
{
    overlay->bytes += sizeof(struct item) + sizeof(struct value) + key.len + value.len;
    overlay->erased += value.len == 0;
    if (is_full(overlay)) {
        return;
    }
    struct place *place = find_to_add(overlay, key);
    struct item *item =
        place->from != NULL && bytes_eq(place->from->key, key) ? place->from : insert(overlay, key, place);
    struct value *added = arena_alloc(&overlay->arena, sizeof *added + value.len);
    added->older = atomic_load_explicit(&item->newest, memory_order_relaxed);
    added->step = atomic_load_explicit(&overlay->shown, memory_order_relaxed) + 1;
    added->len = (uint32_t)value.len;
    if (value.len > 0) {
        memcpy(added->bytes, value.ptr, value.len);
    }
    atomic_store_explicit(&item->newest, added, memory_order_release);
}

bool overlay_show(struct overlay *overlay)
{
    if (is_full(overlay)) {
        return false;
    }
    atomic_fetch_add_explicit(&overlay->shown, 1, memory_order_release);
    return true;
}

/* ---- reading ---- */

uint32_t overlay_step(const struct overlay *overlay)
{
    return atomic_load_explicit(&overlay->shown, memory_order_acquire);
}

/* False: the item was added after that step. */
static bool row_at(const struct item *item, uint32_t step, struct overlay_row *out)
{
    const struct value *value = atomic_load_explicit(&item->newest, memory_order_acquire);
    while (value != NULL && value->step > step) {
        value = value->older;
    }
    if (value != NULL) {
        *out = (struct overlay_row){item->key, bytes_of(value->bytes, value->len)};
    }
    return value != NULL;
}

bool overlay_get(const struct overlay *overlay, uint32_t step, struct bytes key, struct overlay_row *out)
{
    struct place place;
    find(overlay, key, &place);
    return place.from != NULL && bytes_eq(place.from->key, key) && row_at(place.from, step, out);
}

static bool is_within(const struct item *item, enum overlay_way way, struct bytes key, struct bytes bound)
{
    int order = bound.len == 0 ? 0 : key_order(item->key, bound);
    return (way == OVERLAY_BEFORE ? order >= 0 : order <= 0) && memcmp(item->key.ptr, key.ptr, ROW_PREFIX_BYTES) == 0;
}

/* Without the bound, each seek of an old snapshot would pass over all that was added since. */
bool overlay_seek(const struct overlay *overlay, uint32_t step, enum overlay_way way, struct bytes key,
                  struct bytes bound, struct overlay_row *out)
{
    struct place place;
    find(overlay, key, &place);
    const struct item *item = way == OVERLAY_BEFORE ? place.before : place.from;
    if (way == OVERLAY_AFTER && item != NULL && bytes_eq(item->key, key)) {
        item = follow(&item->next[0]);
    }
    while (item != NULL && is_within(item, way, key, bound)) {
        if (row_at(item, step, out)) {
            return true;
        }
        if (way == OVERLAY_BEFORE) {
            find(overlay, item->key, &place);
        }
        item = way == OVERLAY_BEFORE ? place.before : follow(&item->next[0]);
    }
    return false;
}
