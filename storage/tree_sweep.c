/* Queues a tree's pages by level, and reads each queue in file order. */
#include "storage/tree_sweep.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    EXTENT_PAGES = 128,
    GAP_PAGES = 10,       /* a disk of 3,000 IOPS and 125 MB/s transfers so many for the price of a request */
    EXTENT_BRANCHES = 16, /* bounds the children by which one extent can overfill a queue */
    ITEMS_PER_THREAD = 8,
    FANOUT_MAX = 512, /* the estimate comes from a page that may be corrupt */
    NO_KEY = UINT16_MAX
};

/* The bytes of its two keys follow it. */
struct queued_item {
    uint32_t pages, value_bytes;
    uint16_t from_len, before_len;
    uint32_t next_window; /* the first one in which it has leaves that are not queued yet */
};

struct queue_entry {
    uint64_t page;
    size_t offset; /* of its queued_item */
};

struct level_queue {
    struct buf entries, items;
    size_t next; /* the first entry that no thread has taken */
    size_t bytes_max;
};

struct sweep_thread {
    struct tree_sweep *sweep;
    pthread_t id;
    size_t first, end;    /* the entries of its extent */
    uint64_t page, pages; /* of its extent; no pages after a failed read */
    struct buf buffer;
    struct queued_item *visited;
};

struct tree_sweep {
    struct sweep_options options;
    struct sweep_thread threads[SWEEP_THREADS_MAX];
    atomic_bool is_cancelled;
    /* These change only while no other thread runs. */
    unsigned level;
    uint32_t window, windows;
    pthread_mutex_t mutex; /* over `next` of the current level, and the queue below it */
    struct level_queue queues[];
};

/* ---- queues ---- */

static size_t queue_len(const struct level_queue *queue)
{
    return queue->entries.len / sizeof(struct queue_entry);
}

/* qsort may copy the entries. */
static size_t queue_bytes(const struct level_queue *queue)
{
    return 2 * queue->entries.len + queue->items.len;
}

static struct queue_entry *entry_at(const struct level_queue *queue, size_t i)
{
    return (struct queue_entry *)(void *)queue->entries.ptr + i;
}

static struct queued_item *item_at(const struct level_queue *queue, size_t i)
{
    return (struct queued_item *)(void *)(queue->items.ptr + entry_at(queue, i)->offset);
}

static int compare_entries(const void *left, const void *right)
{
    const struct queue_entry *a = left, *b = right;
    return (a->page > b->page) - (a->page < b->page);
}

static uint16_t encode_key_len(struct bytes key)
{
    return key.ptr == NULL ? NO_KEY : (uint16_t)key.len;
}

static struct bytes decode_key(const uint8_t *at, uint16_t len)
{
    return len == NO_KEY ? BYTES_NONE : bytes_of(at, len);
}

void tree_sweep_add(struct tree_sweep *sweep, const struct sweep_item *item)
{
    static const uint8_t padding[_Alignof(struct queued_item)];
    struct level_queue *queue = &sweep->queues[item->level];
    struct queued_item queued = {item->pages, item->value_bytes, encode_key_len(item->from),
                                 encode_key_len(item->before), 0};
    CHECK(pthread_mutex_lock(&sweep->mutex) == 0);
    struct queue_entry entry = {item->page, queue->items.len};
    buf_add(&queue->entries, &entry, sizeof entry);
    buf_add(&queue->items, &queued, sizeof queued);
    buf_add_bytes(&queue->items, item->from);
    buf_add_bytes(&queue->items, item->before);
    buf_add(&queue->items, padding, roundup(queue->items.len, sizeof padding) - queue->items.len);
    CHECK(pthread_mutex_unlock(&sweep->mutex) == 0);
}

/* ---- windows ---- */

static bool has_leaves_below(const struct tree_sweep *sweep, unsigned level)
{
    return level + 2 == sweep->options.depth;
}

static bool is_due(const struct tree_sweep *sweep, const struct queued_item *item)
{
    return item->next_window <= sweep->window;
}

/* Leaves are not spread evenly, so a window is planned to fill two thirds of their queue. */
static uint32_t count_windows(const struct tree_sweep *sweep, unsigned level)
{
    uint64_t expected = queue_bytes(&sweep->queues[level]) * MIN(sweep->options.fanout, (uint64_t)FANOUT_MAX);
    uint64_t capacity = sweep->queues[level + 1].bytes_max;
    return expected <= capacity ? 1 : (uint32_t)howmany(expected * 3 / 2, capacity);
}

bool tree_sweep_admits_leaf(struct tree_sweep *sweep, unsigned thread, uint64_t page)
{
    if (sweep->windows <= 1) {
        return true;
    }
    struct queued_item *parent = sweep->threads[thread].visited;
    uint64_t window_pages = sweep->options.file_pages / sweep->windows + 1;
    uint32_t window = (uint32_t)MIN(page / window_pages, sweep->windows - 1);
    if (window > sweep->window) {
        parent->next_window = MIN(parent->next_window, window);
    }
    return window == sweep->window;
}

/* ---- extents ---- */

/* Returns false at the end of the queue, and when the queue below is full. */
static bool take_extent(struct sweep_thread *thread)
{
    struct tree_sweep *sweep = thread->sweep;
    struct level_queue *queue = &sweep->queues[sweep->level], *below = queue + 1;
    size_t items_left = sweep->level + 1 < sweep->options.depth ? EXTENT_BRANCHES : EXTENT_PAGES;
    CHECK(pthread_mutex_lock(&sweep->mutex) == 0);
    thread->first = queue->next;
    thread->pages = 0;
    for (; queue->next < queue_len(queue) && items_left > 0 && queue_bytes(below) < below->bytes_max; queue->next++) {
        const struct queued_item *item = item_at(queue, queue->next);
        uint64_t page = entry_at(queue, queue->next)->page, end = page + item->pages;
        if (!is_due(sweep, item)) {
            continue;
        }
        if (thread->pages == 0) {
            thread->page = page;
        } else if (page > thread->page + thread->pages + GAP_PAGES || end > thread->page + EXTENT_PAGES) {
            break;
        }
        thread->pages = end - thread->page;
        items_left--;
    }
    thread->end = queue->next;
    CHECK(pthread_mutex_unlock(&sweep->mutex) == 0);
    return thread->pages > 0;
}

static void read_extent(struct sweep_thread *thread)
{
    size_t len = (size_t)thread->pages * SWEEP_PAGE_BYTES;
    off_t at = (off_t)(thread->page * SWEEP_PAGE_BYTES);
    if (pread(thread->sweep->options.fd, buf_room(&thread->buffer, len), len, at) != (ssize_t)len) {
        thread->pages = 0;
    }
}

const uint8_t *tree_sweep_buffered(const struct tree_sweep *sweep, unsigned thread, uint64_t page, uint64_t pages)
{
    const struct sweep_thread *reader = &sweep->threads[thread];
    if (page < reader->page || page + pages > reader->page + reader->pages) {
        return NULL;
    }
    return reader->buffer.ptr + (page - reader->page) * SWEEP_PAGE_BYTES;
}

static void visit_extent(struct sweep_thread *thread)
{
    struct tree_sweep *sweep = thread->sweep;
    const struct level_queue *queue = &sweep->queues[sweep->level];
    unsigned number = (unsigned)(thread - sweep->threads);
    for (size_t i = thread->first; i < thread->end; i++) {
        struct queued_item *queued = item_at(queue, i);
        if (!is_due(sweep, queued)) {
            continue;
        }
        const uint8_t *keys = (const uint8_t *)(queued + 1);
        struct sweep_item item = {.page = entry_at(queue, i)->page,
                                  .pages = queued->pages,
                                  .value_bytes = queued->value_bytes,
                                  .level = sweep->level,
                                  .from = decode_key(keys, queued->from_len),
                                  .is_repeat = sweep->window > 0};
        item.before = decode_key(keys + item.from.len, queued->before_len);
        queued->next_window = UINT32_MAX;
        thread->visited = queued;
        sweep->options.visit(sweep->options.ctx, number, &item,
                             tree_sweep_buffered(sweep, number, item.page, item.pages));
    }
}

static void *visit_extents(void *arg)
{
    struct sweep_thread *thread = arg;
    struct tree_sweep *sweep = thread->sweep;
    while (!atomic_load(&sweep->is_cancelled) && take_extent(thread)) {
        if (sweep->options.may_read(sweep->options.ctx)) {
            read_extent(thread);
            visit_extent(thread);
        } else {
            atomic_store(&sweep->is_cancelled, true);
        }
    }
    return NULL;
}

/* ---- levels ---- */

/* Where the number of threads is limited, fewer of them do the work. */
static void run_threads(struct tree_sweep *sweep)
{
    const struct level_queue *queue = &sweep->queues[sweep->level];
    size_t wanted = MIN(sweep->options.threads, (queue_len(queue) - queue->next) / ITEMS_PER_THREAD), count = 1;
    struct sweep_thread *threads = sweep->threads;
    while (count < wanted && pthread_create(&threads[count].id, NULL, visit_extents, &threads[count]) == 0) {
        count++;
    }
    (void)visit_extents(&threads[0]);
    for (size_t i = 1; i < count; i++) {
        CHECK(pthread_join(threads[i].id, NULL) == 0);
    }
}

/* Of the memory that the levels above have left, branches get an eighth, leaves three quarters, and values all. */
static size_t queue_capacity(const struct tree_sweep *sweep, unsigned level)
{
    size_t left = sweep->options.memory_bytes;
    for (unsigned above = 0; above < level; above++) {
        left -= MIN(left, queue_bytes(&sweep->queues[above]));
    }
    if (level < sweep->options.depth) {
        left = level + 1 == sweep->options.depth ? left / 4 * 3 : left / 8;
    }
    return MAX(left, (size_t)SWEEP_PAGE_BYTES);
}

/* Visits the items of a queue, and everything below them. */
static void drain(struct tree_sweep *sweep, unsigned level) /* NOLINT(misc-no-recursion): bounded by the depth */
{
    struct level_queue *queue = &sweep->queues[level];
    if (queue_len(queue) == 0) {
        return;
    }
    qsort(queue->entries.ptr, queue_len(queue), sizeof(struct queue_entry), compare_entries);
    sweep->queues[level + 1].bytes_max = queue_capacity(sweep, level + 1);
    uint32_t windows = has_leaves_below(sweep, level) ? count_windows(sweep, level) : 1;
    for (uint32_t window = 0; window < windows; window++) {
        queue->next = 0;
        while (queue->next < queue_len(queue) && !atomic_load(&sweep->is_cancelled)) {
            sweep->level = level;
            sweep->window = window;
            sweep->windows = windows;
            run_threads(sweep);
            drain(sweep, level + 1);
        }
    }
    buf_free(&queue->entries);
    buf_free(&queue->items);
}

void tree_sweep_run(struct tree_sweep *sweep)
{
    (void)posix_fadvise(sweep->options.fd, 0, 0, POSIX_FADV_RANDOM); /* the kernel's read-ahead would fill the gaps */
    drain(sweep, 0);
}

struct tree_sweep *tree_sweep_new(const struct sweep_options *options)
{
    size_t levels = options->depth + 2; /* with the values, and an empty one below them */
    struct tree_sweep *sweep = mem_zalloc(sizeof *sweep + levels * sizeof *sweep->queues);
    CHECK(options->threads <= SWEEP_THREADS_MAX);
    sweep->options = *options;
    CHECK(pthread_mutex_init(&sweep->mutex, NULL) == 0);
    for (unsigned i = 0; i < SWEEP_THREADS_MAX; i++) {
        sweep->threads[i].sweep = sweep;
    }
    return sweep;
}

void tree_sweep_free(struct tree_sweep *sweep)
{
    for (unsigned i = 0; i < SWEEP_THREADS_MAX; i++) {
        buf_free(&sweep->threads[i].buffer);
    }
    (void)pthread_mutex_destroy(&sweep->mutex);
    free(sweep);
}
