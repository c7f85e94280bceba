/* With COARSE_TIME_MS=N, the cluster's time and date move in steps of N ms.
 *
 * What different partitions create in the same millisecond has no order. A test that expects one passes on nearly every
 * machine, since few send two requests within a millisecond. With these steps every machine does. */
#include <stdlib.h>

#include "tests/hooks/hooks.h"

static int64_t step_ms;

__attribute__((constructor)) static void read_step(void)
{
    const char *text = getenv("COARSE_TIME_MS");
    step_ms = text == NULL ? 0 : strtol(text, NULL, 10);
}

struct stamp coarse_time_round(struct stamp stamp)
{
    int64_t excess_ms = step_ms > 1 ? stamp.now_ms % step_ms : 0;
    return (struct stamp){stamp.now_ms - excess_ms, stamp.wall_ms - excess_ms};
}
