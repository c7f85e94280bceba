/* Tells accounts of changes to their communities and conversations (actors/events/activity.h). The announce functions
 * are for reducers, and do nothing before command version 2. */
#ifndef BELFRY_ACTORS_SPACES_ANNOUNCE_H
#define BELFRY_ACTORS_SPACES_ANNOUNCE_H

#include "actors/events/activity.h"
#include "actors/spaces/spaces.h"

struct standing;
struct channel;

/* Sends an activity to all members of its community: one row for each partition, none for each member. */
enum err announce_to_members(struct command_context *ctx, const struct activity *activity) MUST_USE;
/* Sends an activity that has nothing but its type and space to one account. */
enum err announce_to_account(struct command_context *ctx, enum activity_type type, struct id space,
                             struct id account) MUST_USE;
/* who->member is new, and not stored yet. */
enum err announce_join(struct command_context *ctx, struct standing *who) MUST_USE;
/* The account's rows were taken out of who->space. `reason` is for communities. */
enum err announce_leave(struct command_context *ctx, const struct standing *who, struct id account,
                        enum activity_type reason) MUST_USE;
/* The first member of a deleted space is about to be erased. */
enum err announce_erased_member(struct command_context *ctx, struct id space, enum activity_type type) MUST_USE;
/* The community's settings have changed. */
enum err announce_space(struct command_context *ctx, struct id space) MUST_USE;
/* A role's definition has changed. Call it before standing_save. */
enum err announce_roles(struct command_context *ctx, struct standing *who) MUST_USE;
/* A member's roles or ownership have changed. Call it after the member's row is stored. */
enum err announce_member_roles(struct command_context *ctx, struct id space, struct id account) MUST_USE;
/* A channel's row is about to be written, or deleted if `after` is NULL. */
enum err announce_channel(struct command_context *ctx, struct id space, struct id channel,
                          const struct channel *after) MUST_USE;

/* Renders an activity about a community, a channel or a conversation for an account: appends the event's data, and
 * names the event. `rows` are of the source partition. Errors: ERR_NOT_FOUND, the account is not to hear of it. */
enum err space_activity_event(struct rows *rows, const struct activity *activity, struct id account,
                              const char **out_name, struct buf *out) MUST_USE;

#endif
