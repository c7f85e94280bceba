/* The daily hours of do-not-disturb. Both functions read the tz database, so they are not for reducers. */
#ifndef BELFRY_ACTORS_PUSH_QUIET_HOURS_H
#define BELFRY_ACTORS_PUSH_QUIET_HOURS_H

#include "actors/kind.h"

struct quiet_hours {
    struct fieldset set;
    struct bytes start, end; /* HH:MM; an end before the start is on the next day */
    struct bytes time_zone;
};
extern const struct field quiet_hours_fields[];

/* Errors: ERR_INVALID_FIELDS. */
enum err quiet_hours_check(const struct quiet_hours *hours, struct reply *reply) MUST_USE;
/* Finds the first start or end after `wall_ms`. Returns false without hours, or if this node lacks their zone. */
bool quiet_hours_next(const struct quiet_hours *hours, int64_t wall_ms, int64_t *out_ms, bool *out_is_end) MUST_USE;

#endif
