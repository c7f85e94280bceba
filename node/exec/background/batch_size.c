/* Grows and shrinks the size of background commands. */
#include "node/exec/background/batch_size.h"

#include <sys/param.h>

enum { BURST_GAP_MS = 1000, STEADY_MS = 250, REPORTS_MS = 100, COLD_MS = 1000 };
/* After a doubling there is still room for items that cost twice as much as the last ones. */
enum { FEW_PAGES = COMMAND_PAGES / 4, TOO_MANY_PAGES = COMMAND_PAGES * 4 / 3 };

unsigned batch_size_next(struct batch_size *size, int64_t now_ms)
{
    if (size->items == 0 || now_ms >= size->burst_until_ms) {
        size->items = size->base;
        size->burst_until_ms = now_ms + BURST_GAP_MS;
        size->steady_until_ms = now_ms + STEADY_MS;
    }
    return size->items;
}

void batch_size_note_pages(struct batch_size *size, uint64_t pages, int64_t now_ms)
{
    if (pages > 0) {
        size->cold_until_ms = now_ms + COLD_MS;
    }
    if (pages > FEW_PAGES) {
        size->steady_until_ms = now_ms + STEADY_MS;
    }
    if (pages > TOO_MANY_PAGES && size->items > 0 && now_ms >= size->shrunk_until_ms) {
        const uint64_t fitting = (uint64_t)size->items * COMMAND_PAGES / pages;
        size->items = (unsigned)MAX(1, MIN(fitting, size->base));
        size->shrunk_until_ms = now_ms + REPORTS_MS;
    }
}

void batch_size_note_end(struct batch_size *size, bool is_full, int64_t now_ms)
{
    size->burst_until_ms = now_ms + BURST_GAP_MS;
    if (now_ms < size->steady_until_ms) {
        return;
    }
    size->steady_until_ms = now_ms + STEADY_MS;
    if (is_full) {
        size->items = MIN(2 * size->items, BATCH_ITEMS_MAX);
    } else if (size->items > size->base) {
        size->items = MAX(size->items / 2, size->base);
    }
}

bool batch_size_is_cold(const struct batch_size *size, int64_t now_ms)
{
    return now_ms < size->cold_until_ms;
}
