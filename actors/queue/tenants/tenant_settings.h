/* One tenant's own limits and pause in one group.
 *
 * All messages of a tenant are in one partition, and only that one stores its settings. So a change is one command, and
 * needs no copies. The row belongs to the topic and names the group by a hash, because a seek replaces the group. */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_SETTINGS_H
#define BELFRY_ACTORS_QUEUE_TENANT_SETTINGS_H

#include "actors/queue/rows/group.h"

/* ROW_TENANT_SETTINGS. A limit that is missing is the group's or the topic's, and 0 is unlimited. */
struct tenant_settings {
    struct fieldset set;
    struct bytes topic, group; /* only in a request, which must begin like struct queue_group_in */
    struct bytes tenant;
    bool paused;
    int64_t max_in_flight, rate_limit, rate_window_ms, max_backlog;
    int64_t paused_until;
    bool replace; /* only in a request */
};
/* Both tables begin with the same fields, so the macros serve both. */
extern const struct field tenant_settings_fields[], put_tenant_settings_fields[];
#define TENANT_SETTING_HAS(settings, member) FIELD_HAS(tenant_settings_fields, settings, struct tenant_settings, member)
#define TENANT_SETTING_SET(settings, member, value) \
    FIELD_SET(tenant_settings_fields, settings, struct tenant_settings, member, value)
#define TENANT_SETTING_OR(settings, member, usual) (TENANT_SETTING_HAS(settings, member) ? (settings)->member : (usual))

/* *out is empty if the tenant has none. The name points into the row. */
enum err tenant_settings_find(struct queue *queue, const struct queue_group *group, uint64_t tenant,
                              struct tenant_settings *out) MUST_USE;
/* Walks a group's rows. Their keys go on with the tenant's hash. */
struct walk tenant_settings_walk(struct rows *rows, uint64_t tid, struct bytes group);
/* Takes over the settings that `change` has. `paused: false` also ends a timed pause. */
void tenant_settings_merge(struct tenant_settings *settings, const struct tenant_settings *change);
/* Removes the limits, and keeps a pause. */
void tenant_settings_clear_limits(struct tenant_settings *settings);
/* Removes a pause that has ended. Returns whether any setting is left. */
bool tenant_settings_prune(struct tenant_settings *settings, int64_t now_ms);
/* Replaces the row, or erases it if nothing is set. Errors, before any write: ERR_LIMIT_REACHED. */
enum err tenant_settings_store(struct queue *queue, const struct queue_group *group,
                               struct tenant_settings *settings) MUST_USE;
enum err tenant_settings_erase_group(struct queue *queue, const struct queue_group *group) MUST_USE;
/* For a repair: sets the topic's counters from the rows. */
enum err tenant_settings_recount(struct queue *queue) MUST_USE;

#endif
