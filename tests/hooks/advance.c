/* Adds an offset to the cluster's time and date where the product reads them (node/time/stamp.h).
 *
 * The boot clock, the wall clock and the nodes' agreement on the time stay as they are. So a jump causes no election,
 * timeout or clock warning. The offset is kept in a file beside the data directory, so it outlives a restart, a restore
 * and a rejoin. */
#include <limits.h>
#include <stdio.h>

#include "node/base/text.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"
#include "tests/hooks/hooks.h"

HOOK(stamp_now);
HOOK(clocks_open);

static const uint64_t offset_max_ms = 100ULL * 365 * 24 * 3600 * 1000;

static _Atomic int64_t offset_ms;

bool advance_load(const char *data, char *why, size_t why_cap)
{
    char path[PATH_MAX];
    char text[32];
    uint64_t ms = 0;
    (void)snprintf(path, sizeof path, "%s.advanced", data);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return true; /* never advanced; the product reports a directory that it cannot use */
    }
    size_t len = fread(text, 1, sizeof text, file);
    (void)fclose(file);
    if (!text_parse_u64(bytes_of(text, len), &ms) || ms > offset_max_ms || (int64_t)ms < offset_ms) {
        (void)snprintf(why, why_cap, "%.300s must hold milliseconds, from the present offset %lld up to 100 years",
                       path, (long long)offset_ms);
        return false;
    }
    offset_ms = (int64_t)ms;
    return true;
}

struct stamp hooked_stamp_now(const struct node *node)
{
    struct stamp stamp = coarse_time_round(real_stamp_now(node));
    int64_t by_ms = atomic_load_explicit(&offset_ms, memory_order_relaxed); /* orders nothing: TSan must see races */
    return (struct stamp){stamp.now_ms + by_ms, stamp.wall_ms + by_ms};
}

/* A start continues from the newest stamp in the log, which has the offset in it already. */
enum err hooked_clocks_open(struct node *node, int64_t logged_ms)
{
    return real_clocks_open(node, logged_ms > offset_ms ? logged_ms - offset_ms : logged_ms);
}
