/* What is asked of spaces: the inputs of their operations, and of the commands that carry these out. */
#ifndef BELFRY_ACTORS_SPACES_ASK_H
#define BELFRY_ACTORS_SPACES_ASK_H

#include "actors/spaces/spaces.h"

/* All that is asked of something that exists begins like this: spaces_send and spaces_address rely on it. */
struct space_ask {
    struct fieldset set;
    struct id id; /* of a space or a channel, which names the partition */
};
extern const struct field space_ask_fields[];

struct space_in {
    struct fieldset set;
    struct id id;
    struct bytes name, description;
    bool public;
};
extern const struct field space_create_fields[], space_patch_fields[];

struct channel_in {
    struct fieldset set;
    struct id id; /* to create: the space */
    int type;
    struct bytes name, topic;
    struct id parent;
    int64_t position;
    bool history;
    int64_t space_quota;
    struct bytes overrides; /* to create: TYPE_OBJECTS of struct override_in */
};
extern const struct field channel_create_fields[], channel_create_command_fields[], channel_patch_fields[];

struct member_in {
    struct fieldset set;
    struct id id, member;
    struct bytes nickname;
    struct bytes username; /* of who joins */
    int64_t space_quota;
};
extern const struct field member_join_fields[], member_ask_fields[], member_patch_fields[];

/* A member as others see him. */
struct member_out {
    struct fieldset set;
    struct id id;
    struct bytes username, nickname;
    struct bytes roles, restrictions; /* TYPE_STRINGS: their ids */
    bool owner;
    int64_t joined_at;
};
extern const struct field member_out_fields[];

struct space_role_in {
    struct fieldset set;
    struct id id, role, member;
    struct bytes name, colour;
    int64_t rights, position;
    bool history;
};
extern const struct field role_create_fields[], role_patch_fields[], role_ask_fields[], role_member_fields[];

struct override_in {
    struct fieldset set;
    struct id id, role;
    int64_t allow, deny;
    bool history;
};
extern const struct field override_put_fields[], override_ask_fields[], override_item_fields[];

struct list_members_in {
    struct fieldset set;
    struct id id;
    int64_t limit;
    struct bytes cursor, q;
};
extern const struct field list_members_fields[];

struct invitation_in {
    struct fieldset set;
    struct id id, invitation;
    int64_t max_uses, expires_at;
    struct bytes code, digest, username; /* of who accepts */
    int64_t space_quota;
};
extern const struct field invitation_create_fields[], invitation_ask_fields[], invitation_code_fields[],
    invitation_accept_fields[];

struct ban_in {
    struct fieldset set;
    struct id id, member;
    struct bytes reason, username;
};
extern const struct field ban_put_fields[], ban_ask_fields[];

struct channel_webhook_in {
    struct fieldset set;
    struct id id, webhook; /* of the channel; of the webhook */
    struct bytes name, seed, digest;
};
extern const struct field channel_webhook_create_fields[], channel_webhook_patch_fields[], channel_webhook_ask_fields[];

struct notify_in {
    struct fieldset set;
    struct id id; /* of a community, a channel or a conversation */
    int level;
    int64_t until;
};
extern const struct field notify_put_fields[];

struct space_quota_in {
    struct fieldset set;
    struct id id;
    int64_t members, channels, messages, file_mib;
};
extern const struct field space_quota_put_fields[], space_usage_fields[];

/* A page of what a space has. */
struct list_of_space_in {
    struct fieldset set;
    struct id id;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field list_of_space_fields[];

struct discover_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor, q;
};
extern const struct field discover_fields[];

struct list_spaces_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field list_spaces_fields[];

#endif
