/* Converts a local time for other kinds. */
#include "actors/calendar/local_time.h"

#include "actors/calendar/zone.h"
#include "node/base/when.h"

bool local_time_to_utc(struct bytes zone_name, int64_t *ms)
{
    struct zone *zone = zone_open(zone_name);
    if (zone == NULL) {
        return false;
    }
    int64_t seconds = floor_div(*ms, 1000);
    *ms += (zone_utc(zone, seconds) - seconds) * 1000;
    zone_free(zone);
    return true;
}
