/* Stops the clocks of a single node whose environment has FROZEN_CLOCK=FILE, so that time passes only when its test
 * says so. FILE holds a struct control, which tests/e2e/support/frozen.py writes. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/admin/kind_metrics.h"
#include "node/base/clock.h"
#include "node/outbound/transfer.h"
#include "node/time/cluster_time.h"
#include "node/time/dates.h"
#include "tests/hooks/hooks.h"

HOOK(clock_system);
HOOK(cluster_time_now);
HOOK(dates_slew);
HOOK(kind_metrics_ready);
HOOK(transfer_prepare_request);

enum { NS_PER_MS = 1000000 };

struct control {
    _Atomic int64_t are_stamps_frozen; /* the cluster's time and date; timers go on */
    _Atomic int64_t is_clock_frozen;   /* the boot and wall clocks, and so all timers and timeouts */
    _Atomic int64_t stepped_ms;        /* added to these two clocks */
};

static struct control *control; /* NULL: no FROZEN_CLOCK */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int64_t last_read_ns, frozen_for_ns, wall_ahead_ms;

static int64_t boot_ns(struct clock *clock)
{
    (void)clock;
    CHECK(pthread_mutex_lock(&mutex) == 0);
    int64_t real_ns = clock_boot_ns(real_clock_system());
    if (control->is_clock_frozen != 0) {
        frozen_for_ns += real_ns - last_read_ns;
    }
    last_read_ns = real_ns;
    int64_t now_ns = real_ns - frozen_for_ns + control->stepped_ms * NS_PER_MS;
    CHECK(pthread_mutex_unlock(&mutex) == 0);
    return now_ns;
}

static int64_t wall_ms(struct clock *clock)
{
    return boot_ns(clock) / NS_PER_MS + wall_ahead_ms;
}

__attribute__((constructor)) static void map_control(void)
{
    const char *path = getenv("FROZEN_CLOCK");
    if (path == NULL) {
        return;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    CHECK(fd >= 0);
    control = mmap(NULL, sizeof *control, PROT_READ, MAP_SHARED, fd, 0);
    CHECK(control != MAP_FAILED && close(fd) == 0);
    last_read_ns = clock_boot_ns(real_clock_system());
    wall_ahead_ms = clock_wall_ms(real_clock_system()) - last_read_ns / NS_PER_MS;
}

struct clock *hooked_clock_system(void)
{
    static struct clock clock = {wall_ms, boot_ns};
    return control == NULL ? real_clock_system() : &clock;
}

/* /metrics polls for the statistics of topics with a timer, so it must do without fresh ones. */
bool hooked_kind_metrics_ready(struct node_worker *worker, bool first)
{
    return (control != NULL && control->is_clock_frozen != 0) || real_kind_metrics_ready(worker, first);
}

/* libcurl has a clock of its own, so such a node's requests never time out. */
void hooked_transfer_prepare_request(void *handle, const struct transfer_request *request)
{
    struct transfer_request unlimited = *request;
    unlimited.connect_ms = unlimited.whole_ms = 0;
    real_transfer_prepare_request(handle, control == NULL ? request : &unlimited);
}

static bool are_stamps_frozen(void)
{
    return control != NULL && control->are_stamps_frozen != 0;
}

/* The first reading after the freeze stays for good. advance.c adds its offset to it. */
int64_t hooked_cluster_time_now(struct cluster_time *time, int64_t boot_ms)
{
    static _Atomic int64_t frozen_ms;
    int64_t now_ms = real_cluster_time_now(time, boot_ms), first_ms = 0;
    if (!are_stamps_frozen() || atomic_compare_exchange_strong(&frozen_ms, &first_ms, now_ms)) {
        return now_ms;
    }
    return first_ms;
}

void hooked_dates_slew(struct dates *dates, const struct clock_view *walls, size_t len, size_t majority)
{
    if (!are_stamps_frozen()) {
        real_dates_slew(dates, walls, len, majority);
    }
}
