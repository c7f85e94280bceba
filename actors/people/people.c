#include "actors/people/people.h"

#include "actors/features.h"
#include "actors/messages/messages.h"
#include "actors/people/inner.h"
#include "actors/shared/coalesced.h"

static const struct table tables[] = {
    {TABLE_FOLLOW, "follows", true, .bound = "LIMIT_FOLLOWS of an account", .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_FOLLOWER, "followers", false, .follows = TABLE_FOLLOW, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_FOLLOW_COUNTS, "follow_counts", false, .bound = "one for each account", .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_LATEST, "latest_requests", false, .bound = "one row"},
    {TABLE_PAIR, "pairs", false, .bound = "two for each pair of accounts", .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}, .contents = "friendships, blocks or conversations"},
    {TABLE_CONTACT, "contacts", true, .follows = TABLE_PAIR, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_BLOCKED, "blocked_contacts", false, .follows = TABLE_CONTACT, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_BLOCKS_VERSION, "block_versions", false, .bound = "one for each account",
     .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_PRIVACY, "privacy_settings", false, .bound = "one for each account", .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {0}};

#define IN(table, type) .in = table, .in_size = sizeof(struct type)
#define PERSON IN(person_fields, person_in), .state_size = sizeof(struct person_state)
#define PAIR IN(person_fields, person_in), .state_size = sizeof(struct pair_state)
#define PERSON_PAGE IN(person_page_fields, person_in), .state_size = sizeof(struct person_state)
#define PRIVACY IN(privacy_in_fields, privacy), .out = privacy_fields, .since = 2
static const struct op ops[] = {
    {PEOPLE_PUT_FOLLOW, OP_PROCEDURE, 0, ROLE_USER, 204, "follow", METHOD_PUT, "/v1/users/{username}/follow",
     "Follow a user: their posts appear in your timeline", PERSON, .steps = put_follow_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_DELETE_FOLLOW, OP_PROCEDURE, 0, ROLE_USER, 204, "unfollow", METHOD_DELETE, "/v1/users/{username}/follow",
     "Unfollow a user", PERSON, .steps = delete_follow_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_GET_FOLLOW, OP_PROCEDURE, 0, ROLE_USER, 200, "get_follow", METHOD_GET, "/v1/users/{username}/follow",
     "Get your follow status with a user, and their follower count", PERSON, .out = relation_fields,
     .steps = get_follow_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_LIST_FOLLOWING, OP_PROCEDURE, OP_PAGE, ROLE_NONE, 200, "list_following", METHOD_GET,
     "/v1/users/{username}/following", "List the users that a user follows, newest accounts first", PERSON_PAGE,
     .out = follow_fields, .steps = following_steps, .scope = OPEN_UNLESS_PRIVATE},
    {PEOPLE_LIST_FOLLOWERS, OP_PROCEDURE, OP_PAGE, ROLE_NONE, 200, "list_followers", METHOD_GET,
     "/v1/users/{username}/followers", "List a user's followers, newest accounts first", PERSON_PAGE,
     .out = follow_fields, .steps = followers_steps, .scope = OPEN_UNLESS_PRIVATE},
    {PEOPLE_TIMELINE, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE | OP_LONG, ROLE_USER, 200, "list_timeline", METHOD_GET,
     "/v1/timeline", "Get your timeline: your posts and those of users you follow, newest first",
     IN(timeline_in_fields, person_in), .out = message_fields, .query = timeline_query, .scope = NEEDS_UNSCOPED},
    {PEOPLE_LIST_FRIENDS, OP_QUERY, OP_PAGE, ROLE_USER, 200, "list_friends", METHOD_GET, "/v1/friends",
     "List friends, friend requests and blocked users", IN(contacts_in_fields, contacts_in), .out = contact_fields,
     .address = caller_address, .query = contacts_query, .scope = NEEDS_UNSCOPED},
    {PEOPLE_PUT_FRIEND, OP_PROCEDURE, 0, ROLE_USER, 204, "ask_friend", METHOD_PUT, "/v1/friends/{username}",
     "Send or accept a friend request", PAIR, .steps = put_friend_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_DELETE_FRIEND, OP_PROCEDURE, 0, ROLE_USER, 204, "drop_friend", METHOD_DELETE, "/v1/friends/{username}",
     "Remove a friend, or cancel or decline a friend request", PAIR, .steps = delete_friend_steps,
     .scope = NEEDS_UNSCOPED},
    {PEOPLE_PUT_BLOCK, OP_PROCEDURE, 0, ROLE_USER, 204, "block", METHOD_PUT, "/v1/users/{username}/block",
     "Block a user", PAIR, .steps = put_block_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_DELETE_BLOCK, OP_PROCEDURE, 0, ROLE_USER, 204, "unblock", METHOD_DELETE, "/v1/users/{username}/block",
     "Unblock a user", PAIR, .steps = delete_block_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_POST_DIRECT, OP_PROCEDURE, 0, ROLE_USER, 200, "begin_direct", METHOD_POST, "/v1/direct",
     "Open the direct conversation with these users, creating it if needed", IN(direct_in_fields, direct_in),
     .out = conversation_fields, .state_size = sizeof(struct direct_state), .steps = post_direct_steps,
     .scope = NEEDS_CHANNELS_BOTH},
    {PEOPLE_LIST_DIRECT, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE | OP_LONG, ROLE_USER, 200, "list_direct", METHOD_GET,
     "/v1/direct", "List your direct conversations, newest first or by their last message",
     IN(direct_list_fields, direct_list_in), .out = conversation_fields, .query = direct_query,
     .scope = NEEDS_CHANNELS_READ},
    {PEOPLE_SUGGEST, OP_QUERY, OP_ALL_PARTITIONS | OP_PAGE | OP_LONG, ROLE_USER, 200, "suggest_people", METHOD_GET,
     "/v1/people", "Suggest users whom you know, by username prefix", IN(suggest_fields, suggest_in),
     .out = talker_fields, .query = suggest_query, .scope = NEEDS_UNSCOPED},
    {PEOPLE_GET_PRIVACY, OP_QUERY, 0, ROLE_USER, 200, "get_privacy", METHOD_GET, "/v1/users/me/privacy",
     "Get who can start a conversation with you", .out = privacy_fields, .address = caller_address,
     .query = privacy_query, .scope = NEEDS_UNSCOPED},
    {PEOPLE_PUT_PRIVACY, OP_PROCEDURE, 0, ROLE_USER, 200, "put_privacy", METHOD_PUT, "/v1/users/me/privacy",
     "Set who can start a conversation with you", PRIVACY, .steps = put_privacy_steps, .scope = NEEDS_UNSCOPED},
    {PEOPLE_PART, OP_PROCEDURE, 0, ROLE_USER, 204, "part", PAIR, .steps = part_steps},
    {PEOPLE_ACCEPT, OP_PROCEDURE, 0, ROLE_USER, 204, "accept", PAIR, .steps = accept_friend_steps},
    {PEOPLE_SET_PRIVACY, OP_COMMAND, .name = "set_privacy", PRIVACY, .reduce = privacy_reduce},
    {PEOPLE_FOLLOW, OP_COMMAND, .name = "do_follow", IN(follow_in_fields, follow_in), .reduce = follow_reduce},
    {PEOPLE_UNFOLLOW, OP_COMMAND, OP_WHEN_FULL, .name = "do_unfollow", IN(follow_in_fields, follow_in),
     .reduce = unfollow_reduce},
    {PEOPLE_PAIR, OP_COMMAND, .name = "pair", IN(pair_in_fields, pair_in), .out = conversation_fields,
     .reduce = pair_reduce, .has_follow_ups = true},
    {PEOPLE_UPDATE_CONTACT, OP_COMMAND, .name = "update_contact", IN(contact_update_fields, contact_update),
     .reduce = contact_update_reduce, .since = CONTACT_FOLLOW_UPS_SINCE},
    {PEOPLE_GROUP, OP_COMMAND, .name = "group", IN(group_in_fields, group_in), .out = conversation_fields,
     .reduce = group_open_reduce},
    {PEOPLE_LATEST, OP_COMMAND, .name = "latest", IN(coalesced_fields, coalesced), .reduce = latest_reduce},
    {0}};
static const struct event_type events[] = {{EVENT_FRIEND_ASKED, "friend.asked", contact_fields},
                                           {EVENT_FRIEND_ADDED, "friend.added", contact_fields},
                                           {EVENT_FRIEND_REMOVED, "friend.removed", talker_fields},
                                           {0}};
static const struct parcel_type parcels[] = {{PARCEL_FOLLOWED, "followed", followed_take},
                                             {PARCEL_UNFOLLOWED, "unfollowed", unfollowed_take},
                                             {PARCEL_FOLLOW_ENDED, "follow_ended", follow_ended_take},
                                             {PARCEL_CONTACT, "contact", contact_take},
                                             {PARCEL_RENAMING, "renaming", renaming_take},
                                             {PARCEL_RENAMED, "renamed", renamed_take},
                                             {PARCEL_PAIR_RENAMED, "pair_renamed", pair_renamed_take},
                                             {0}};

/* Who follows him is what others did. */
static const struct export_part exports[] = {{"follow", TABLE_FOLLOW, follow_fields},
                                             {"contact", TABLE_CONTACT, contact_fields},
                                             {"privacy", TABLE_PRIVACY, privacy_fields},
                                             {0}};

static enum err forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased)
{
    TRY(follows_forget(ctx, account, limit, out_erased));
    TRY(contacts_forget(ctx, account, limit, out_erased));
    TRY(privacy_forget(ctx, account, limit, out_erased));
    return pairs_forget(ctx, account, limit, out_erased);
}

static enum err check(struct rows *rows, struct arena *arena)
{
    TRY(follows_check(rows, arena));
    TRY(contacts_check(rows));
    return pairs_check(rows);
}

static enum err repair(struct rows *rows)
{
    TRY(follows_repair(rows));
    TRY(contacts_repair(rows));
    return pairs_repair(rows);
}

const struct kind people_kind = {.id = KIND_PEOPLE,
                                 .name = "people",
                                 .tables = tables,
                                 .ops = ops,
                                 .events = events,
                                 .parcels = parcels,
                                 .forget = forget,
                                 .renamed = people_renamed,
                                 .privacy = &people_privacy_policy,
                                 .exports = exports,
                                 .check = check,
                                 .repair = repair};
