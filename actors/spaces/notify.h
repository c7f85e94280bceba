/* What Web Push needs of the members' notification levels (notify.c, notify_index.c). */
#ifndef BELFRY_ACTORS_SPACES_NOTIFY_H
#define BELFRY_ACTORS_SPACES_NOTIFY_H

#include "actors/shared/index_state.h"
#include "actors/spaces/record.h"

/* space | account: the members of a community who have chosen the level `all` for it, or for one of its folders or
 * channels. A row may outlast a choice that has expired. Never reused. */
enum { TABLE_NOTIFY_ALL = 198 };
extern const struct late_index notify_index;

/* Call it when a member's settings have changed. */
enum err notify_index_update(struct rows *rows, struct id space, const struct member *member) MUST_USE;
enum err notify_index_leave(struct rows *rows, struct id space, struct id account) MUST_USE;
enum err notify_index_check(struct rows *rows) MUST_USE;

/* The setting that holds for a channel: its own, its folder's, the community's, or else the level `all`. */
enum err notify_setting_find(struct rows *rows, const struct channel_access *access, struct id account, int64_t wall_ms,
                             struct notify_setting *out) MUST_USE;
/* Whether the level `all` holds for the channel by the member's choice, and not merely by default. */
enum err notify_has_chosen_all(struct rows *rows, const struct channel_access *access, struct id account,
                               int64_t wall_ms, bool *out) MUST_USE;

/* Replies with the caller's settings in a community, as items of notify_listed_fields. */
enum err notify_list(struct query_context *ctx, struct id space, struct reply *reply) MUST_USE;
extern const struct field notify_listed_fields[];

#endif
