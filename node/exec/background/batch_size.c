/* Grows and shrinks the size of background commands. */
#include "node/exec/background/batch_size.h"

#include <sys/param.h>

enum { BURST_GAP_MS = 1000, STEADY_MS = 250, REPORTS_MS = 100, COLD_MS = 1000 };
/* Chance explains an excess up to the second. Beyond it, the items have become colder. */
enum { TOO_MANY_PAGES = COMMAND_PAGES * 4 / 3, FAR_TOO_MANY_PAGES = COMMAND_PAGES * 2 };
enum { FEW_PAGES = COMMAND_PAGES / 4 };

static void resize(struct batch_size *size, uint64_t items, int64_t now_ms)
{
    size->items = (unsigned)MAX(1, MIN(items, BATCH_ITEMS_MAX));
    size->most_pages = 0;
    size->full_commands = 0;
    size->steady_until_ms = now_ms + STEADY_MS;
}

static uint64_t fitting_items(const struct batch_size *size, uint64_t pages)
{
    return (uint64_t)size->items * COMMAND_PAGES / pages;
}

unsigned batch_size_next(struct batch_size *size, int64_t now_ms)
{
    if (size->items == 0 || now_ms >= size->burst_until_ms) {
        resize(size, size->base, now_ms);
        size->burst_until_ms = now_ms + BURST_GAP_MS;
    }
    return size->items;
}

void batch_size_note_pages(struct batch_size *size, uint64_t pages, int64_t now_ms)
{
    if (pages > 0) {
        const int64_t cold_ms = (int64_t)MIN(pages, COMMAND_PAGES) * COLD_MS / COMMAND_PAGES;
        size->cold_until_ms = MIN(MAX(size->cold_until_ms, now_ms) + cold_ms, now_ms + COLD_MS);
    } else {
        size->warm_until_ms = now_ms + COLD_MS;
    }
    size->most_pages = MAX(size->most_pages, pages);
    if (pages > TOO_MANY_PAGES && size->items > 0 && now_ms >= size->shrunk_until_ms) {
        const uint64_t fitting = fitting_items(size, pages);
        resize(size, pages > FAR_TOO_MANY_PAGES ? MIN(fitting, size->base) : fitting, now_ms);
        size->shrunk_until_ms = now_ms + REPORTS_MS;
    }
}

void batch_size_note_end(struct batch_size *size, bool is_full, int64_t now_ms)
{
    size->burst_until_ms = now_ms + BURST_GAP_MS;
    size->full_commands += is_full;
    const bool has_proved_warm = size->full_commands >= STEADY_COMMANDS && size->most_pages <= FEW_PAGES;
    if (now_ms < size->steady_until_ms && !has_proved_warm) {
        return;
    }
    const uint64_t grown = fitting_items(size, MAX(size->most_pages, COMMAND_PAGES / 2));
    resize(size, is_full ? MAX(size->items, grown) : MAX(size->items / 2, MIN(size->items, size->base)), now_ms);
}

bool batch_size_is_cold(const struct batch_size *size, int64_t now_ms)
{
    return now_ms < size->cold_until_ms;
}

bool batch_size_is_warm(const struct batch_size *size, int64_t now_ms)
{
    return now_ms < size->warm_until_ms && !batch_size_is_cold(size, now_ms);
}
