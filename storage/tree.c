#include "storage/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/crc32c.h"
#include "node/base/progress_line.h"
#include "storage/page_numbers.h"
#include "storage/sibling_pages.h"
#include "storage/tree_sweep.h"

enum {
    PAGE = TREE_PAGE_BYTES,
    HEAD = 16,     /* page header */
    NODE_HEAD = 8, /* node header */
    BRANCH = 1,
    LEAF = 2,
    OVERFLOW = 4,
    META = 8,
    NODE_BIG = 1, /* the value is in overflow pages */
    DEPTH_MAX = 32,
    KEY_MAX = 511,
    FAULTS_MAX = 50,
    META_FIXED_END = 32, /* magic, version, address: the same in both meta pages */
    META_DBS = 40,
    META_END = 152,
    INTEGER_KEYS = 8 /* the keys of the free tree are page numbers */
};
static const uint64_t no_page = UINT64_MAX;
static const uint32_t meta_magic = 0xBEEFC0DE;

struct db { /* as in the file */
    uint32_t pad;
    uint16_t flags, depth;
    uint64_t branch, leaf, overflow, entries, root;
};
_Static_assert(sizeof(struct db) == 48, "MDB_db is 48 bytes");
_Static_assert((int)SWEEP_PAGE_BYTES == (int)PAGE, "a sweep reads pages of this tree");

struct meta {
    struct db free, main;
    uint64_t last_page, txn;
};

/* What the threads share. */
struct file {
    const struct tree_visit *visit;
    int fd;
    struct meta meta;
    uint64_t pages;
    uint8_t *used;         /* a bit a page, atomic */
    pthread_mutex_t mutex; /* over faults */
    unsigned faults;
    struct tree_sweep *sweep; /* while the main tree is read in file order */
    atomic_bool is_cancelled;
};

struct walk {
    struct file *file;
    unsigned thread;
    uint8_t *levels[DEPTH_MAX];
    struct buf big;                        /* a value from overflow pages */
    struct sibling_pages *leaves, *values; /* only in a walk of a range */
    /* of the tree being walked */
    struct db seen;
    unsigned depth;
    void (*row)(struct walk *walk, struct bytes key, struct bytes value);
    bool integer_keys;
    uint64_t pages;
    uint64_t unwritten; /* free, and behind the end of the file */
    uint32_t free_list_crc;
    uint64_t free_list_sum;
};

static void fault(struct walk *walk, const char *fmt, ...) PRINTF_LIKE(2, 3);
static void fault(struct walk *walk, const char *fmt, ...)
{
    char text[200];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    struct file *file = walk->file;
    CHECK(pthread_mutex_lock(&file->mutex) == 0);
    if (file->faults++ < FAULTS_MAX) {
        file->visit->fault(file->visit->ctx, text);
    }
    CHECK(pthread_mutex_unlock(&file->mutex) == 0);
}

static bool is_stopped(const struct walk *walk)
{
    return walk->file->visit->range != NULL && walk->file->visit->range->stop;
}

static bool is_wanted(const struct walk *walk, struct bytes from, struct bytes to)
{
    const struct tree_visit *visit = walk->file->visit;
    return visit->wants == NULL || walk->integer_keys || visit->wants(from, to);
}

static void count_progress(const struct walk *walk, uint64_t pages)
{
    if (walk->file->visit->bytes_read != NULL) {
        uint64_t bytes = atomic_fetch_add_explicit(walk->file->visit->bytes_read, pages * PAGE, memory_order_relaxed);
        progress_line("checking the state: %llu MiB", (unsigned long long)bytes >> 20);
    }
}

/* Compares a key of the tree with the first key of the range. Without a range, every key comes after it. */
static int compare_with_range(const struct walk *walk, struct bytes key)
{
    const struct tree_range *range = walk->file->visit->range;
    return range == NULL || range->from.len == 0 || walk->integer_keys ? 1 : bytes_cmp(key, range->from);
}

static ssize_t read_some(const struct file *file, uint8_t *out, size_t len, uint64_t at)
{
    const struct tree_range *range = file->visit->range;
    struct bytes got;
    if (range == NULL) {
        return pread(file->fd, out, len, (off_t)at);
    }
    if (uncached_read(range->file, at, len, &got) != OK) {
        return -1;
    }
    memcpy(out, got.ptr, got.len);
    range->did_read(file->visit->ctx, got.len);
    return (ssize_t)got.len;
}

/* Reads pages; false, with a fault told, when they are not all there. */
static bool read_pages(struct walk *walk, uint64_t page, uint64_t count, uint8_t *out)
{
    size_t done = 0, len = (size_t)count * PAGE;
    while (done < len) {
        ssize_t n = read_some(walk->file, out + done, len - done, page * PAGE + done);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            fault(walk, "page %llu cannot be read: %s", (unsigned long long)page,
                  n == 0 ? "the file is too short" : strerror(errno));
            return false;
        }
        done += (size_t)n;
    }
    return true;
}

/* Like read_pages. A walk of a range reads a leaf or a large value together with its siblings. */
static bool read_item(struct walk *walk, const struct sweep_item *item, uint8_t *out)
{
    const struct tree_visit *visit = walk->file->visit;
    if (visit->range != NULL && item->level > 0 && item->level + 1 >= walk->depth) {
        struct sibling_pages **siblings = item->level == walk->depth ? &walk->values : &walk->leaves;
        if (*siblings == NULL) {
            *siblings = sibling_pages_new(visit->range->file, visit->range->did_read, visit->ctx);
        }
        const uint8_t *data = sibling_pages_get(*siblings, walk->levels[item->level - 1], item->page, item->pages);
        if (data != NULL) {
            memcpy(out, data, (size_t)item->pages * PAGE);
            return true;
        }
    }
    return read_pages(walk, item->page, item->pages, out);
}

/* Marks pages as used by the tree; false when one of them cannot be, or is already. */
static bool claim(struct walk *walk, uint64_t page, uint64_t count, const char *as)
{
    if (page < 2 || page > walk->file->meta.last_page || page >= walk->file->pages ||
        count > walk->file->pages - page) {
        fault(walk, "page %llu (%s) is not within the file", (unsigned long long)page, as);
        return false;
    }
    for (uint64_t i = page; i < page + count; i++) {
        uint8_t bit = (uint8_t)(1U << i % 8);
        if ((__atomic_fetch_or(&walk->file->used[i / 8], bit, __ATOMIC_RELAXED) & bit) != 0) {
            fault(walk, "page %llu (%s) is used twice", (unsigned long long)i, as);
            return false;
        }
    }
    walk->pages += count;
    return true;
}

/* ---- nodes ---- */

struct node {
    const uint8_t *at;
    uint16_t flags, key_len;
    const uint8_t *key;
};

static unsigned key_count(const uint8_t *page)
{
    return (unsigned)(get16(page + 12) - HEAD) / 2;
}

/* The i-th node; false when it is not within the page. */
static bool node_at(const uint8_t *page, unsigned i, struct node *out)
{
    uint16_t offset = get16(page + HEAD + 2 * i);
    if (offset < get16(page + 14) || offset > PAGE - NODE_HEAD) {
        return false;
    }
    out->at = page + offset;
    out->flags = get16(out->at + 4);
    out->key_len = get16(out->at + 6);
    out->key = out->at + NODE_HEAD;
    return out->key_len <= KEY_MAX && offset + NODE_HEAD + out->key_len <= PAGE;
}

static int compare(const struct walk *walk, struct bytes a, struct bytes b)
{
    if (walk->integer_keys && a.len == 8 && b.len == 8) {
        uint64_t x = get64(a.ptr), y = get64(b.ptr);
        return (x > y) - (x < y);
    }
    return bytes_cmp(a, b);
}

/* Reads the value's pages, unless `data` has them. */
static void check_big_value(struct walk *walk, const struct sweep_item *item, const uint8_t *data)
{
    uint64_t page = item->page, count = item->pages;
    if (data == NULL) {
        uint8_t *to = buf_room(&walk->big, (size_t)count * PAGE);
        if (!read_item(walk, item, to)) {
            return;
        }
        data = to;
    }
    count_progress(walk, count);
    /* More pages than it takes: a longer value was overwritten by it within one transaction. */
    uint64_t pages = get32(data + 12);
    if (get64(data) != page || get16(data + 10) != OVERFLOW || pages < count) {
        fault(walk, "page %llu (overflow): its header is corrupt", (unsigned long long)page);
        return;
    }
    if (pages > count && !claim(walk, page + count, pages - count, "overflow")) {
        return;
    }
    walk->seen.overflow += pages;
    walk->seen.entries++;
    walk->row(walk, item->from, bytes_of(data + HEAD, item->value_bytes));
}

static void big_value(struct walk *walk, struct bytes key, uint64_t page, size_t len)
{
    struct tree_sweep *sweep = walk->file->sweep;
    uint64_t count = (HEAD - 1 + (uint64_t)len) / PAGE + 1;
    struct sweep_item item = {
        .page = page, .pages = (uint32_t)count, .value_bytes = (uint32_t)len, .level = walk->depth, .from = key};
    if (!is_wanted(walk, key, key) || !claim(walk, page, count, "overflow")) {
        return;
    }
    const uint8_t *data = sweep == NULL ? NULL : tree_sweep_buffered(sweep, walk->thread, page, count);
    if (sweep != NULL && data == NULL) {
        tree_sweep_add(sweep, &item);
    } else {
        check_big_value(walk, &item, data);
    }
}

static void leaf_row(struct walk *walk, uint64_t page, const uint8_t *data, const struct node *node, unsigned i)
{
    size_t len = (size_t)get32(node->at), room = (size_t)(data + PAGE - node->key) - node->key_len;
    struct bytes value = bytes_of(node->key + node->key_len, len);
    if ((node->flags & ~NODE_BIG) != 0 || ((node->flags & NODE_BIG) != 0 ? room < 8 : room < len)) {
        fault(walk, "page %llu (leaf): entry %u is corrupt", (unsigned long long)page, i);
        return;
    }
    if ((node->flags & NODE_BIG) != 0) {
        big_value(walk, bytes_of(node->key, node->key_len), get64(value.ptr), len);
        return;
    }
    walk->seen.entries++;
    walk->row(walk, bytes_of(node->key, node->key_len), value);
}

/* ---- pages ---- */

static void walk_page(struct walk *walk, uint64_t page, unsigned level, struct bytes from, struct bytes before);

/* Every key below a child is at or after its separator and before the next one. */
static void branch_children(struct walk *walk, uint64_t page, const uint8_t *data, unsigned level, struct bytes from,
                            struct bytes before)
{
    struct node node, next;
    unsigned count = key_count(data);
    for (unsigned i = 0; i < count && !is_stopped(walk); i++) {
        if (!node_at(data, i, &node) || (i + 1 < count && !node_at(data, i + 1, &next))) {
            fault(walk, "page %llu (branch): entry %u is not within the page", (unsigned long long)page, i);
            return;
        }
        struct bytes low = i == 0 ? from : bytes_of(node.key, node.key_len);
        struct bytes high = i + 1 < count ? bytes_of(next.key, next.key_len) : before;
        bool ordered = (low.ptr == NULL || high.ptr == NULL || compare(walk, low, high) < 0) &&
                       (low.ptr == NULL || from.ptr == NULL || compare(walk, from, low) <= 0);
        if (!ordered) {
            fault(walk, "page %llu (branch): the keys are not in order at entry %u", (unsigned long long)page, i);
        }
        uint64_t child = get32(node.at) | (uint64_t)node.flags << 32;
        if (high.ptr == NULL || compare_with_range(walk, high) > 0) {
            walk_page(walk, child, level + 1, low, high);
        }
    }
}

/* In order, each key behind the one before; the first and the last within what the branch says: so no
 * key need be compared with those of other pages. */
static void leaf_rows(struct walk *walk, uint64_t page, const uint8_t *data, struct bytes from, struct bytes before)
{
    struct node node;
    unsigned count = key_count(data);
    struct bytes low = from;
    for (unsigned i = 0; i < count && !is_stopped(walk); i++) {
        if (!node_at(data, i, &node)) {
            fault(walk, "page %llu (leaf): entry %u is not within the page", (unsigned long long)page, i);
            continue;
        }
        struct bytes key = bytes_of(node.key, node.key_len);
        int order = low.ptr == NULL ? -1 : compare(walk, low, key);
        if (order > 0 || (order == 0 && i > 0) ||
            (i + 1 == count && before.ptr != NULL && compare(walk, key, before) >= 0)) {
            fault(walk, "page %llu (leaf): the keys are not in order at entry %u", (unsigned long long)page, i);
            continue;
        }
        low = key;
        if (compare_with_range(walk, key) >= 0) {
            leaf_row(walk, page, data, &node, i);
        }
    }
}

/* A walk of a range skips subtrees by their keys, so it checks a page's upper bound before it uses the page. */
static bool ends_before(const struct walk *walk, const uint8_t *data, struct bytes before)
{
    struct node last;
    return before.ptr == NULL ||
           (node_at(data, key_count(data) - 1, &last) && compare(walk, bytes_of(last.key, last.key_len), before) < 0);
}

/* LMDB packs a page's nodes without gaps, each with an even size. So a page whose header has lost entries shows. */
static bool is_filled(const uint8_t *data, bool leaf)
{
    struct node node;
    uint64_t bytes = 0;
    for (unsigned i = 0; i < key_count(data); i++) {
        if (!node_at(data, i, &node)) {
            return false;
        }
        uint64_t leaf_value = (node.flags & NODE_BIG) != 0 ? sizeof(uint64_t) : get32(node.at);
        bytes += (NODE_HEAD + node.key_len + (leaf ? leaf_value : 0) + 1) / 2 * 2;
    }
    return bytes + get16(data + 14) == PAGE;
}

/* Reads the page, unless `data` has it. */
static void check_page(struct walk *walk, const struct sweep_item *item, const uint8_t *data)
{
    uint64_t page = item->page, new_pages = item->is_repeat ? 0 : 1;
    unsigned level = item->level;
    struct bytes from = item->from, before = item->before;
    bool leaf = level + 1 == walk->depth;
    const char *as = leaf ? "leaf" : "branch";
    if (data == NULL) {
        if (walk->levels[level] == NULL) {
            walk->levels[level] = mem_alloc(PAGE);
        }
        if (!read_item(walk, item, walk->levels[level])) {
            return;
        }
        data = walk->levels[level];
    }
    count_progress(walk, new_pages);
    uint16_t lower = get16(data + 12), upper = get16(data + 14);
    bool good = get64(data) == page && get16(data + 10) == (leaf ? LEAF : BRANCH) && lower >= HEAD && lower <= upper &&
                upper <= PAGE && lower % 2 == 0 && key_count(data) >= 1;
    if (!good) {
        fault(walk, "page %llu (%s): its header is corrupt", (unsigned long long)page, as);
        return;
    }
    if (walk->file->visit->range != NULL && !(is_filled(data, leaf) && ends_before(walk, data, before))) {
        fault(walk, "page %llu (%s): its entries do not match its header or its parent", (unsigned long long)page, as);
        return;
    }
    if (leaf) {
        walk->seen.leaf++;
        leaf_rows(walk, page, data, from, before);
    } else {
        walk->seen.branch += new_pages;
        branch_children(walk, page, data, level, from, before);
    }
}

static void walk_page(struct walk *walk, uint64_t page, unsigned level, struct bytes from, struct bytes before)
{
    struct tree_sweep *sweep = walk->file->sweep;
    struct sweep_item item = {.page = page, .pages = 1, .level = level, .from = from, .before = before};
    bool leaf = level + 1 == walk->depth;
    if (is_stopped(walk) || !is_wanted(walk, from, before) ||
        (sweep != NULL && leaf && !tree_sweep_admits_leaf(sweep, walk->thread, page)) ||
        !claim(walk, page, 1, leaf ? "leaf" : "branch")) {
        return;
    }
    if (sweep != NULL) {
        tree_sweep_add(sweep, &item);
    } else {
        check_page(walk, &item, NULL);
    }
}

/* ---- trees ---- */

static void begin_tree(struct walk *walk, const struct db *db, void (*row)(struct walk *, struct bytes, struct bytes))
{
    walk->seen = (struct db){0};
    walk->depth = db->depth;
    walk->row = row;
    walk->integer_keys = db == &walk->file->meta.free;
}

static bool has_root(struct walk *walk, const struct db *db, const char *name)
{
    bool good = (db->root == no_page) == (db->depth == 0) && db->depth <= DEPTH_MAX;
    if (!good) {
        fault(walk, "meta page: the root of the %s tree is corrupt", name);
    } else if (db->depth == 0 && (db->branch | db->leaf | db->overflow | db->entries) != 0) {
        fault(walk, "meta page: the %s tree is empty, but counts pages or entries", name);
    }
    return good && db->depth > 0;
}

static void compare_counts(struct walk *walk, const struct db *db, const char *name)
{
    const struct db *seen = &walk->seen;
    if (seen->branch != db->branch || seen->leaf != db->leaf || seen->overflow != db->overflow ||
        seen->entries != db->entries) {
        fault(walk,
              "the %s tree has %llu branch, %llu leaf, %llu overflow pages and %llu entries; its meta page says "
              "%llu, %llu, %llu and %llu",
              name, (unsigned long long)seen->branch, (unsigned long long)seen->leaf,
              (unsigned long long)seen->overflow, (unsigned long long)seen->entries, (unsigned long long)db->branch,
              (unsigned long long)db->leaf, (unsigned long long)db->overflow, (unsigned long long)db->entries);
    }
}

static void main_row(struct walk *walk, struct bytes key, struct bytes value)
{
    walk->file->visit->row(walk->file->visit->ctx, walk->thread, key, value);
}

uint32_t tree_free_record_crc(struct bytes key, struct bytes value)
{
    return crc32c(crc32c(0, key.ptr, key.len), value.ptr, value.len);
}

/* A record of free pages: how many, then their numbers, highest first. */
static void free_row(struct walk *walk, struct bytes key, struct bytes value)
{
    uint64_t count = value.len < 8 ? 0 : get64(value.ptr);
    if (key.len != 8 || value.len < 8 || count > (value.len - 8) / 8 || get64(key.ptr) > walk->file->meta.txn) {
        fault(walk, "the list of free pages is corrupt");
        return;
    }
    walk->free_list_crc = crc32c(crc32c(walk->free_list_crc, key.ptr, key.len), value.ptr, 8 * (count + 1));
    walk->free_list_sum += tree_free_record_crc(key, value);
    for (uint64_t i = 1; i <= count; i++) {
        uint64_t page = get64(value.ptr + 8 * i);
        if (page >= walk->file->pages && page <= walk->file->meta.last_page) {
            walk->unwritten++;
        } else if (!claim(walk, page, 1, "free")) {
            return;
        }
    }
}

static void on_sweep_item(void *ctx, unsigned thread, const struct sweep_item *item, const uint8_t *data)
{
    struct walk *walk = (struct walk *)ctx + thread;
    if (item->level == walk->depth) {
        check_big_value(walk, item, data);
    } else {
        check_page(walk, item, data);
    }
}

static bool may_sweep_read(void *ctx)
{
    struct file *file = ((struct walk *)ctx)->file;
    if (file->visit->may_read != NULL && !file->visit->may_read(file->visit->ctx)) {
        atomic_store(&file->is_cancelled, true);
    }
    return !atomic_load(&file->is_cancelled);
}

static void add_seen(struct walk *walk, const struct walk *from)
{
    walk->seen.branch += from->seen.branch;
    walk->seen.leaf += from->seen.leaf;
    walk->seen.overflow += from->seen.overflow;
    walk->seen.entries += from->seen.entries;
    walk->pages += from->pages;
}

static void close_walk(struct walk *walk)
{
    for (size_t i = 0; i < DEPTH_MAX; i++) {
        free(walk->levels[i]);
    }
    buf_free(&walk->big);
    free(walk->leaves);
    free(walk->values);
}

static void sweep_main(struct walk *walk)
{
    struct file *file = walk->file;
    const struct db *db = &file->meta.main;
    struct walk walks[TREE_THREADS_MAX];
    for (unsigned i = 0; i < TREE_THREADS_MAX; i++) {
        walks[i] = (struct walk){.file = file, .thread = i};
        begin_tree(&walks[i], db, main_row);
    }
    file->sweep = tree_sweep_new(&(struct sweep_options){.fd = file->fd,
                                                         .file_pages = file->pages,
                                                         .depth = db->depth,
                                                         .threads = file->visit->threads,
                                                         .fanout = db->branch == 0 ? 0 : db->leaf / db->branch,
                                                         .memory_bytes = file->visit->sweep_bytes,
                                                         .visit = on_sweep_item,
                                                         .may_read = may_sweep_read,
                                                         .ctx = walks});
    walk_page(walk, db->root, 0, BYTES_NONE, BYTES_NONE);
    tree_sweep_run(file->sweep);
    tree_sweep_free(file->sweep);
    file->sweep = NULL;
    for (unsigned i = 0; i < TREE_THREADS_MAX; i++) {
        add_seen(walk, &walks[i]);
        close_walk(&walks[i]);
    }
}

static void walk_main(struct walk *walk)
{
    struct file *file = walk->file;
    const struct db *db = &file->meta.main;
    begin_tree(walk, db, main_row);
    if (!has_root(walk, db, "main")) {
        return;
    }
    if (file->visit->sweep_bytes > 0) {
        sweep_main(walk);
    } else {
        walk_page(walk, db->root, 0, BYTES_NONE, BYTES_NONE);
    }
    if (file->visit->wants != NULL || atomic_load(&file->is_cancelled)) {
        return;
    }
    if (file->visit->range == NULL || (file->visit->range->from.len == 0 && !is_stopped(walk))) {
        compare_counts(walk, db, "main");
    }
}

static void walk_free(struct walk *walk)
{
    const struct db *db = &walk->file->meta.free;
    begin_tree(walk, db, free_row);
    if (has_root(walk, db, "free")) {
        walk_page(walk, db->root, 0, BYTES_NONE, BYTES_NONE);
        compare_counts(walk, db, "free");
    }
}

/* ---- meta pages ---- */

static bool parse_meta(const uint8_t *page, struct meta *out)
{
    if (get16(page + 10) != META || get32(page + 16) != meta_magic || get32(page + 20) != 1) {
        return false;
    }
    memcpy(&out->free, page + META_DBS, sizeof out->free);
    memcpy(&out->main, page + META_DBS + sizeof out->free, sizeof out->main);
    out->last_page = get64(page + 136);
    out->txn = get64(page + 144);
    /* Flags say how keys are ordered: with others, LMDB would look in the wrong places and find nothing. */
    return out->free.flags == INTEGER_KEYS && out->main.flags == 0;
}

bool tree_meta_txn(struct bytes meta, uint64_t *out)
{
    struct meta parsed;
    bool good = meta.len == PAGE && parse_meta(meta.ptr, &parsed);
    *out = good ? parsed.txn : 0;
    return good;
}

static bool is_blank(const uint8_t *from, const uint8_t *to)
{
    while (from < to && *from == 0) {
        from++;
    }
    return from == to;
}

/* Both meta pages must be right, and of neighbouring transactions in their own slots: otherwise LMDB
 * might open an older one than was written, and nobody would know. */
static bool read_meta(struct walk *walk)
{
    uint8_t pages[2 * PAGE];
    struct meta metas[2];
    if (!read_pages(walk, 0, 2, pages)) {
        return false;
    }
    for (uint64_t i = 0; i < 2; i++) {
        const uint8_t *page = pages + i * PAGE;
        bool good = parse_meta(page, &metas[i]) && get64(page) == i && is_blank(page + META_END, page + PAGE) &&
                    metas[i].free.pad == PAGE && metas[i].last_page >= 1 &&
                    memcmp(page + HEAD, pages + HEAD, META_FIXED_END - HEAD) == 0;
        if (!good) {
            fault(walk, "page %llu (meta) is corrupt", (unsigned long long)i);
            return false;
        }
    }
    uint64_t zero = metas[0].txn, one = metas[1].txn;
    bool fresh = zero == 0 && one == 0;
    bool neighbours = zero % 2 == 0 && one % 2 == 1 && (zero + 1 == one || one + 1 == zero);
    if (!fresh && !neighbours) {
        fault(walk, "the meta pages are of transactions %llu and %llu: one of them is corrupt",
              (unsigned long long)zero, (unsigned long long)one);
        return false;
    }
    walk->file->meta = metas[one > zero];
    return true;
}

static bool take_meta(struct walk *walk, struct bytes given)
{
    if (given.len == 0) {
        return read_meta(walk);
    }
    bool good = given.len == PAGE && parse_meta(given.ptr, &walk->file->meta);
    if (!good) {
        fault(walk, "the saved meta page is corrupt");
    }
    return good;
}

/* Part of a page at the end is what a write that met a full disk leaves: no page of the tree. */
static bool measure_file(struct walk *walk)
{
    struct file *file = walk->file;
    struct stat st;
    if (fstat(file->fd, &st) != 0) {
        fault(walk, "cannot get the file's size: %s", strerror(errno));
        return false;
    }
    file->pages = (uint64_t)st.st_size / PAGE;
    file->used = mem_zalloc((size_t)(file->pages / 8) + 1);
    return true;
}

/* Pages behind the end of the file were freed before they were ever written: all of them are free. */
static void check_tail(struct walk *walk)
{
    const struct file *file = walk->file;
    uint64_t pages = file->meta.last_page + 1;
    uint64_t behind = pages > file->pages ? pages - file->pages : 0;
    if (file->faults == 0 && behind != walk->unwritten) {
        fault(walk, "meta page: it counts %llu pages, the file has %llu", (unsigned long long)pages,
              (unsigned long long)file->pages);
    }
}

enum err tree_walk(const char *path, const struct tree_visit *visit, struct tree_stats *out)
{
    struct file file = {.visit = visit, .fd = open(path, O_RDONLY | O_CLOEXEC)};
    struct walk walk = {.file = &file};
    *out = (struct tree_stats){0};
    if (file.fd < 0) {
        return errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    }
    CHECK(pthread_mutex_init(&file.mutex, NULL) == 0);
    if (measure_file(&walk) && take_meta(&walk, visit->meta)) {
        walk_main(&walk);
        *out = (struct tree_stats){file.meta.txn, walk.pages, walk.seen.entries, file.pages * PAGE};
        if (!is_stopped(&walk) && !atomic_load(&file.is_cancelled)) {
            walk_free(&walk);
            check_tail(&walk);
            out->free_list_crc = walk.free_list_crc;
            out->free_list_sum = walk.free_list_sum;
        }
    }
    close_walk(&walk);
    free(file.used);
    (void)pthread_mutex_destroy(&file.mutex);
    (void)close(file.fd);
    return atomic_load(&file.is_cancelled) ? ERR_SHUTTING_DOWN : OK;
}
