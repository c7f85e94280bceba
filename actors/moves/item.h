/* What an export is made of, and what an import takes. Ids and the times named …_ms are those of the cluster that
 * exports. */
#ifndef BELFRY_ACTORS_MOVES_ITEM_H
#define BELFRY_ACTORS_MOVES_ITEM_H

#include "actors/context.h"

enum { MOVE_FORMAT = 1 };

struct moved_person {
    struct fieldset set;
    struct id id;
    struct bytes username; /* as it is now */
};

struct moved_space {
    struct fieldset set;
    int64_t format;
    struct id id;
    struct bytes name, description;
    bool public;
    struct moved_person owner;
    int64_t created_at;
    int64_t clock_ms; /* no id of the export is later */
    int reactions;    /* only if they are restricted, so that older releases read other exports */
};

struct moved_role {
    struct fieldset set;
    struct id id;
    struct bytes name, colour;
    int64_t rights, position, from_ms;
};

struct moved_override {
    struct fieldset set;
    struct id role;
    int64_t allow, deny, from_ms, again_ms;
    struct moved_person member; /* the override is this member's own; `role` has the same id */
};

struct moved_channel {
    struct fieldset set;
    struct id id, parent;
    int type; /* enum channel_type */
    struct bytes name, topic;
    struct bytes overrides; /* of struct moved_override */
    int64_t position, created_at, updated_at, from_ms;
};

struct moved_viewer {
    struct fieldset set;
    struct id role;
    int64_t from_ms;
};

struct moved_level {
    struct fieldset set;
    struct bytes overrides; /* of struct moved_override */
    int64_t from_ms;
};

/* History that is hidden from an heir (actors/spaces/seal.h). Its roles may have been deleted since. */
struct moved_seal {
    struct fieldset set;
    struct id channel;
    int64_t sealed_ms, from_ms;
    struct bytes viewers; /* of struct moved_viewer */
    struct bytes path;    /* of struct moved_level: the folder, if there was one, and the channel */
};

struct moved_hold {
    struct fieldset set;
    struct id role;
    bool restriction;
};

/* What a member held at an inheritance, deleted roles included. */
struct moved_past_roles {
    struct fieldset set;
    int64_t inherited_ms;
    struct bytes roles; /* of struct moved_hold */
};

/* Also somebody who has left. */
struct moved_member {
    struct fieldset set;
    struct moved_person who;
    struct bytes nickname;
    struct bytes roles; /* of struct moved_hold */
    int64_t joined_at, joined_ms;
    struct bytes past_roles; /* of struct moved_past_roles */
};

struct moved_ban {
    struct fieldset set;
    struct moved_person who;
    struct bytes reason;
    int64_t created_at;
};

/* It belongs to the next message, or picture. */
struct moved_file {
    struct fieldset set;
    struct id id, channel; /* of a picture: the community */
    struct bytes name, type;
    int64_t size, created_at;
};

struct moved_mention {
    struct fieldset set;
    struct id id;
    struct bytes username, role; /* one of them: a person's name, or a role's */
};

struct moved_message {
    struct fieldset set;
    struct id id, channel, reply_to;
    struct moved_person who, answered;
    struct bytes author; /* if no account wrote it */
    struct id webhook;
    struct bytes text;
    struct bytes mentions; /* of struct moved_mention */
    int64_t created_at, edited_at;
    bool pinned, hidden, automatic;
};

/* To the message before it. */
struct moved_reaction {
    struct fieldset set;
    struct moved_person who;
    struct bytes emoji;
};

/* One member has a value. An export has them in this order; files, messages and reactions alternate. */
struct move_item {
    struct fieldset set;
    struct moved_space space;
    struct moved_role role;
    struct moved_channel channel; /* folders first */
    struct moved_seal seal;       /* after its channel */
    struct moved_member leaver;
    struct moved_ban ban;
    struct moved_member member;
    struct moved_file file;
    int picture; /* 0: the icon, 1: the banner */
    struct moved_message message;
    struct moved_reaction reaction;
    bool end;
};

extern const struct field moved_person_fields[], moved_space_fields[], moved_role_fields[], moved_override_fields[],
    moved_channel_fields[], moved_hold_fields[], moved_member_fields[], moved_ban_fields[], moved_file_fields[],
    moved_mention_fields[], moved_message_fields[], moved_reaction_fields[], moved_viewer_fields[],
    moved_level_fields[], moved_seal_fields[], moved_past_roles_fields[], move_item_fields[];
/* For a struct whose table has its name. */
#define MOVE_SET(type, ptr, member, value) FIELD_SET(type##_fields, ptr, struct type, member, value)
#define MOVE_HAS(type, ptr, member) FIELD_HAS(type##_fields, ptr, struct type, member)

/* Has the struct, and each one inside it, all that is required? Decoding sees to that only for the outermost one. */
bool move_is_whole(const struct field *fields, const void *in);

#endif
