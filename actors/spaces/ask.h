/* What is asked of spaces: the inputs of their operations, and of the commands that carry these out. */
#ifndef BELFRY_ACTORS_SPACES_ASK_H
#define BELFRY_ACTORS_SPACES_ASK_H

#include "actors/spaces/membership_quota.h"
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
    int reactions;
    struct bytes owner; /* the caller's username, if the command may go to another partition than the account's */
    struct membership_quota memberships;
};
extern const struct field space_create_fields[], space_create_command_fields[], space_patch_fields[];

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
    struct membership_quota memberships;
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
    struct bytes first_name, last_name, status; /* of the account */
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
    bool member; /* in a new channel's list: `role` is a member's account */
};
extern const struct field override_put_fields[], override_ask_fields[], override_item_fields[];

struct list_members_in {
    struct fieldset set;
    struct id id;
    int64_t limit;
    struct bytes cursor, q, ids;
    bool names;
    struct id channel;
};
extern const struct field list_members_fields[];

struct invitation_in {
    struct fieldset set;
    struct id id, invitation;
    int64_t max_uses, expires_at;
    struct bytes code, digest, username; /* of who accepts, or is invited */
    struct membership_quota memberships;
    int64_t space_quota;
    struct id invitee;
    bool unheard;
    bool signup;
    struct id signup_id;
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
    bool take_over;
};
extern const struct field channel_webhook_create_fields[], channel_webhook_patch_fields[], channel_webhook_ask_fields[];

struct notify_in {
    struct fieldset set;
    struct id id; /* of a community, a channel or a conversation */
    int level;
    int64_t until;
    int afterwards;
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
    bool joinable;
};
extern const struct field discover_fields[];

struct list_spaces_in {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
};
extern const struct field list_spaces_fields[];

/* ---- operations, as facades, imports and tests request them ---- */

/* In logs for ever: never reused. A public operation that changes something sends the command that is 64 above it. */
enum spaces_op {
    SPACE_CREATE = 1,
    SPACE_LIST,
    SPACE_GET,
    SPACE_PATCH,
    SPACE_DELETE,
    CHANNEL_CREATE,
    CHANNEL_LIST,
    CHANNEL_GET,
    CHANNEL_PATCH,
    CHANNEL_DELETE,
    OVERRIDE_PUT,
    OVERRIDE_DELETE,
    MEMBER_JOIN,
    MEMBER_LEAVE,
    MEMBER_LIST,
    MEMBER_PATCH,
    MEMBER_REMOVE,
    ROLE_CREATE,
    ROLE_LIST,
    ROLE_PATCH,
    ROLE_DELETE,
    ROLE_GIVE,
    ROLE_TAKE,
    INVITATION_CREATE,
    INVITATION_LIST,
    INVITATION_DELETE,
    INVITATION_GET,
    INVITATION_ACCEPT,
    BAN_PUT,
    BAN_LIST,
    BAN_DELETE,
    SPACE_DISCOVER,
    AUDIT_LIST,
    CHANNEL_WEBHOOK_CREATE = 44,
    CHANNEL_WEBHOOK_LIST,
    CHANNEL_WEBHOOK_PATCH,
    CHANNEL_WEBHOOK_DELETE,
    NOTIFY_GET,
    NOTIFY_PUT,
    NOTIFY_DELETE,
    NOTIFY_CHANNEL_GET,
    NOTIFY_CHANNEL_PUT,
    NOTIFY_CHANNEL_DELETE,
    SPACE_LIST_ALL,
    SPACE_GET_ANY,
    SPACE_DELETE_ANY,
    SPACE_QUOTA_GET,
    SPACE_QUOTA_PUT,
    SPACE_TRANSFER,
    SPACES_ERASE = 60,
    INVITATION_LIST_RECEIVED,
    INVITATION_ACCEPT_RECEIVED,
    SPACES_DO = 64, /* and above: commands */
    SPACES_DO_ERASE = SPACES_DO + SPACES_ERASE,
    SPACES_DO_CHECK_HEIR = 200, /* these two have no procedure */
    SPACES_DO_HEIR_CHECKED
};

enum err space_create(struct command_context *ctx, const void *in, struct reply *reply);
enum err space_patch(struct command_context *ctx, const void *in, struct reply *reply);
enum err space_delete(struct command_context *ctx, const void *in, struct reply *reply);

enum err channel_create(struct command_context *ctx, const void *in, struct reply *reply);
enum err channel_patch(struct command_context *ctx, const void *in, struct reply *reply);
enum err channel_delete(struct command_context *ctx, const void *in, struct reply *reply);

/* The caller becomes a member; out_new: he was none before. Errors: ERR_FORBIDDEN for who is banned, ERR_NOT_FOUND,
 * ERR_LIMIT_REACHED, ERR_SPACE_FULL. */
enum err member_enter(struct command_context *ctx, struct id space, struct bytes username, int64_t quota,
                      bool *out_new) MUST_USE;
enum err member_remove(struct command_context *ctx, const void *in, struct reply *reply);
enum err member_patch(struct command_context *ctx, const void *in, struct reply *reply);

enum err role_create(struct command_context *ctx, const void *in, struct reply *reply);
enum err role_patch(struct command_context *ctx, const void *in, struct reply *reply);
enum err role_delete(struct command_context *ctx, const void *in, struct reply *reply);
enum err role_give(struct command_context *ctx, const void *in, struct reply *reply);
enum err role_take(struct command_context *ctx, const void *in, struct reply *reply);

int64_t spaces_erase_due(struct rows *rows);

#endif
