/* Finds when the daily hours of do-not-disturb start and end. */
#include "actors/push/quiet_hours.h"

#include <sys/param.h>

#include "actors/calendar/local_time.h"
#include "node/base/text.h"

enum { MINUTE_MS = 60000, DAY_MS = 24 * 60 * MINUTE_MS, SHIFT_MS_MAX = 3 * 60 * MINUTE_MS, ZONE_CHARS_MAX = 64 };

const struct field quiet_hours_fields[] = {
    FIELD_STRING(1, quiet_hours, start, 5, 5, FIELD_REQUIRED), FIELD_STRING(2, quiet_hours, end, 5, 5, FIELD_REQUIRED),
    FIELD_STRING(3, quiet_hours, time_zone, 1, ZONE_CHARS_MAX, FIELD_REQUIRED), FIELDS_END};

/* Returns the milliseconds since midnight, or -1. */
static int64_t parse_time(struct bytes text)
{
    uint64_t hour, minute;
    bool is_valid = text.len == 5 && text.ptr[2] == ':' && text_parse_u64(bytes_of(text.ptr, 2), &hour) &&
                    text_parse_u64(bytes_of(text.ptr + 3, 2), &minute) && hour < 24 && minute < 60;
    return is_valid ? (int64_t)(hour * 60 + minute) * MINUTE_MS : -1;
}

enum err quiet_hours_check(const struct quiet_hours *hours, struct reply *reply)
{
    int64_t start = parse_time(hours->start), end = parse_time(hours->end), any = 0;
    if (start < 0 || end < 0 || start == end) {
        return reply_invalid(reply, start < 0 ? "/daily/start" : "/daily/end", "not_a_time",
                             "Use two different times from 00:00 to 23:59");
    }
    if (hours->time_zone.len == 0 || !local_time_to_utc(hours->time_zone, &any)) {
        return reply_invalid(reply, "/daily/time_zone", "unknown_zone", "Use an IANA time zone such as Europe/Paris");
    }
    return OK;
}

bool quiet_hours_next(const struct quiet_hours *hours, int64_t wall_ms, int64_t *out_ms, bool *out_is_end)
{
    int64_t start = parse_time(hours->start), end = parse_time(hours->end), shifted = wall_ms;
    if (start < 0 || end < 0 || !local_time_to_utc(hours->time_zone, &shifted)) {
        return false;
    }
    /* Near a change of the clocks, this offset is off by the shift. So begin earlier, and convert each candidate. */
    int64_t earliest = wall_ms + (wall_ms - shifted) - SHIFT_MS_MAX;
    const int64_t times[] = {MIN(start, end), MAX(start, end)};
    for (int i = 0; i < 6; i++) { /* three days */
        *out_ms = (earliest / DAY_MS + i / 2) * DAY_MS + times[i % 2];
        *out_is_end = times[i % 2] == end;
        if (*out_ms >= earliest && local_time_to_utc(hours->time_zone, out_ms) && *out_ms > wall_ms) {
            return true;
        }
    }
    return false;
}
