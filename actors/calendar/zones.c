#include "actors/calendar/zones.h"

#include <stdlib.h>

#include "actors/calendar/limits.h"

struct named_zone {
    struct zone *zone;
    char name[LIMIT_ZONE_BYTES + 1];
};

static bool has_name(const void *item, const void *key)
{
    const struct named_zone *named = item;
    return bytes_is(*(const struct bytes *)key, named->name);
}

void zones_init(struct zones *zones)
{
    map_init(&zones->map, has_name);
}

void zones_close(struct zones *zones)
{
    size_t at = 0;
    for (struct named_zone *named; (named = map_next(&zones->map, &at)) != NULL;) {
        zone_free(named->zone);
        free(named);
    }
    map_close(&zones->map);
}

const struct zone *zones_get(struct zones *zones, struct bytes name)
{
    uint64_t hash = map_hash(name);
    struct named_zone *named = map_find(&zones->map, hash, &name);
    if (named != NULL) {
        return named->zone;
    }
    struct zone *zone = zone_open(name);
    if (zone == NULL) {
        return NULL;
    }
    named = mem_zalloc(sizeof *named);
    named->zone = zone;
    if (name.len > 0) {
        memcpy(named->name, name.ptr, name.len); /* a zone's name is short enough */
    }
    map_add(&zones->map, hash, named);
    return zone;
}
