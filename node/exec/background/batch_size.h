/* How many items a background command gets while a replica is partly on disk (page_budget.h). There is one of these for
 * each operation in each partition.
 *
 * A burst of work begins at the `base` size, at which a command stays within COMMAND_PAGES even if all its pages are
 * cold. Most items share pages, or find some in memory, and commands that read little would leave the disk idle. So
 * while they are full, the size grows to what the costliest replica reads COMMAND_PAGES for, and at most to twice as
 * much. It does so after 250 ms, or after STEADY_COMMANDS that have read next to nothing: a cold page elsewhere must
 * not slow a backlog in memory. A command that reads too much shrinks it, and one that reads far too much ends the
 * growth.
 */
#ifndef BELFRY_BACKGROUND_BATCH_SIZE_H
#define BELFRY_BACKGROUND_BATCH_SIZE_H

#include <stdbool.h>
#include <stdint.h>

enum { COMMAND_PAGES = 16, BATCH_ITEMS_MAX = 4096 };
enum { STEADY_COMMANDS = 16 }; /* more than the budget holds, so each cold replica has reported on some */

/* All zero at first, except for `base`. Times are on the boot clock. */
struct batch_size {
    unsigned base, items;
    unsigned full_commands;  /* that have ended since the size was last set */
    uint64_t most_pages;     /* that a replica has read for one command since the size was last set */
    int64_t burst_until_ms;  /* a later command begins a new burst */
    int64_t steady_until_ms; /* until then the size does not grow or halve */
    int64_t shrunk_until_ms; /* until then other replicas may report the command that has shrunk it */
    int64_t cold_until_ms, warm_until_ms;
};

unsigned batch_size_next(struct batch_size *size, int64_t now_ms);
/* A replica has read so many pages from its disk for one command. */
void batch_size_note_pages(struct batch_size *size, uint64_t pages, int64_t now_ms);
/* A command has ended. is_full: it would have taken more items. */
void batch_size_note_end(struct batch_size *size, bool is_full, int64_t now_ms);
/* Whether replicas have lately read pages for these commands. COMMAND_PAGES count for a second, and fewer for less. */
bool batch_size_is_cold(const struct batch_size *size, int64_t now_ms);
/* Whether such commands have run within the last second, and they are not cold. Before a burst it is neither. */
bool batch_size_is_warm(const struct batch_size *size, int64_t now_ms);

#endif
