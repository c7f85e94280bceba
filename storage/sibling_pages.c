/* Plans merged reads for a window of siblings, and makes each when its first page is needed. */
#include "storage/sibling_pages.h"

#include "storage/lmdb_page.h"

enum { WINDOW_PAGES = 64 };

struct sibling_pages {
    struct uncached_file *file;
    void (*did_read)(void *ctx, size_t bytes);
    void *ctx;
    size_t len;
    struct page_run runs[WINDOW_PAGES];
    enum { RUN_PLANNED, RUN_READ, RUN_FAILED } states[WINDOW_PAGES];
    uint8_t data[WINDOW_PAGES * PAGE]; /* the runs, one after the other */
};

struct sibling_pages *sibling_pages_new(struct uncached_file *file, void (*did_read)(void *ctx, size_t bytes),
                                        void *ctx)
{
    struct sibling_pages *siblings = mem_zalloc(sizeof *siblings);
    siblings->file = file;
    siblings->did_read = did_read;
    siblings->ctx = ctx;
    return siblings;
}

static void plan(struct sibling_pages *siblings, const uint8_t *parent, uint64_t first)
{
    size_t len = 0, pages = 0;
    for (unsigned i = 0; i < key_count(parent); i++) {
        struct page_run run = pages_below(parent, i);
        if (run.count == 0 || (len == 0 && run.first != first)) {
            continue;
        }
        pages += run.count;
        if (pages > WINDOW_PAGES) {
            break;
        }
        siblings->states[len] = RUN_PLANNED;
        siblings->runs[len++] = run;
    }
    siblings->len = page_runs_merge(siblings->runs, len);
}

static bool read_run(const struct sibling_pages *siblings, struct page_run run, uint8_t *out)
{
    struct bytes got;
    if (uncached_read(siblings->file, run.first * PAGE, run.count * PAGE, &got) != OK || got.len != run.count * PAGE) {
        return false;
    }
    memcpy(out, got.ptr, got.len);
    siblings->did_read(siblings->ctx, got.len);
    return true;
}

/* Returns false if the pages are not in the plan. */
static bool find(struct sibling_pages *siblings, uint64_t first, uint64_t count, const uint8_t **out)
{
    uint8_t *data = siblings->data;
    for (size_t i = 0; i < siblings->len; i++) {
        struct page_run run = siblings->runs[i];
        if (run.first <= first && first + count <= run.first + run.count) {
            if (siblings->states[i] == RUN_PLANNED) {
                siblings->states[i] = read_run(siblings, run, data) ? RUN_READ : RUN_FAILED;
            }
            *out = siblings->states[i] == RUN_READ ? data + (first - run.first) * PAGE : NULL;
            return true;
        }
        data += run.count * PAGE;
    }
    return false;
}

const uint8_t *sibling_pages_get(struct sibling_pages *siblings, const uint8_t *parent, uint64_t first, uint64_t count)
{
    const uint8_t *data = NULL;
    if (!find(siblings, first, count, &data)) {
        plan(siblings, parent, first);
        (void)find(siblings, first, count, &data);
    }
    return data;
}
