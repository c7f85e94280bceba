/* With DEFERRED_CHECK_READ_MS, a state of any size gets the deferred check, and each of its reads takes so long.
 * While the file DATA.check-held exists, a deferred check waits before its next read. And each start with that
 * variable counts the partitions' sizes, and crashes if the hint has given it others. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "storage/disk.h"
#include "storage/kill_hint.h"
#include "storage/state_check.h"
#include "storage/verified_file.h"
#include "tests/hooks/hooks.h"

HOOK(verified_file_is_needed);
HOOK(state_check_run);
HOOK(kill_hint_new);

static char hold_path[PATH_MAX];
static unsigned deferred_partitions; /* 0: this start has made the full check */
static bool (*real_may_read)(void *ctx);

bool hooked_verified_file_is_needed(const char *data, uint64_t memory_bytes)
{
    (void)snprintf(hold_path, sizeof hold_path, "%.4000s.check-held", data);
    return real_verified_file_is_needed(data, getenv("DEFERRED_CHECK_READ_MS") == NULL ? memory_bytes : 0);
}

static bool may_read_late(void *ctx)
{
    const char *ms = getenv("DEFERRED_CHECK_READ_MS");
    if (ms != NULL) {
        (void)usleep((useconds_t)strtoul(ms, NULL, 10) * 1000);
    }
    while (real_may_read(ctx)) {
        if (access(hold_path, F_OK) != 0) {
            return true;
        }
        (void)usleep(5000);
    }
    return false;
}

enum err hooked_state_check_run(struct state_check *check)
{
    if (check->is_quick) {
        deferred_partitions = check->partitions;
    }
    if (check->may_read != NULL) {
        real_may_read = check->may_read;
        check->may_read = may_read_late;
    }
    return real_state_check_run(check);
}

static void note_fault(void *ctx, int partition, const char *text)
{
    (void)partition;
    (void)text;
    *(bool *)ctx = true;
}

static void compare_sizes(const char *data, const struct state *state)
{
    char dir[PATH_MAX];
    bool is_corrupt = false;
    disk_path(data, "state", dir);
    struct state_check check = {.dir = dir,
                                .partitions = deferred_partitions,
                                .fault = note_fault,
                                .ctx = &is_corrupt,
                                .books = mem_alloc(deferred_partitions * sizeof *check.books),
                                .sizes = mem_alloc(deferred_partitions * sizeof *check.sizes)};
    if (real_state_check_run(&check) == OK && !is_corrupt) {
        CHECK(memcmp(check.sizes, state_stored_sizes(state), deferred_partitions * sizeof *check.sizes) == 0);
    }
    free(check.books);
    free(check.sizes);
}

struct kill_hint *hooked_kill_hint_new(const char *data, struct state *state, uint64_t checked_first_bytes)
{
    if (getenv("DEFERRED_CHECK_READ_MS") == NULL) {
        return real_kill_hint_new(data, state, checked_first_bytes);
    }
    if (deferred_partitions > 0) {
        compare_sizes(data, state);
    }
    return real_kill_hint_new(data, state, 0);
}
