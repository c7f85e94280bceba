/* Renders the activities of communities, channels and conversations as the events that an account may see. */
#include "actors/spaces/announce.h"
#include "actors/spaces/record.h"
#include "node/base/json_out.h"

/* Appends the channel as it is now. Errors: ERR_NOT_FOUND, it is gone or hidden. */
static enum err add_channel(struct rows *rows, const struct standing *who, struct id id, struct buf *out)
{
    struct channel channel = {0};
    struct buf packed = {0};
    unsigned rights;
    int64_t from_ms;
    TRY(record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel));
    TRY(standing_in(rows, who, &channel, &rights, &from_ms));
    TRY(rights != 0 ? OK : ERR_NOT_FOUND);
    CHANNEL_SET(&channel, rights, rights);
    field_pack(&packed, channel_fields, &channel);
    enum err err = field_json_from_pack(out, channel_fields, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

/* The member's roles of today say what they could view at the time only if no role has changed since. Otherwise only
 * a channel that they can view now is named; the event about the roles, which follows, makes the client reload. */
static enum err channel_event(struct rows *rows, const struct activity *activity, const struct standing *who,
                              const char **out_name, struct buf *out)
{
    bool before = activity->before.len > 0, after = activity->after.len > 0;
    bool same_roles = id_less(who->member.roles_id, activity->at) && id_less(who->state.roles_id, activity->at);
    if (same_roles) {
        TRY(standing_may_view(who, activity->before, &before));
        TRY(standing_may_view(who, activity->after, &after));
    }
    if (after) {
        *out_name = activity->before.len == 0 ? "channel.created" : before ? "channel.changed" : "channel.shown";
        return add_channel(rows, who, activity->channel, out);
    }
    TRY(before && same_roles ? OK : ERR_NOT_FOUND);
    *out_name = activity->after.len == 0 ? "channel.deleted" : "channel.hidden";
    json_out_open(out, NULL, '{');
    json_out_id(out, "id", activity->channel);
    json_out_id(out, "space", activity->space);
    buf_add_char(out, '}');
    return OK;
}

struct rendering {
    const char *name, *reason;
    bool needs_membership;
};

static const struct rendering renderings[] = {[ACTIVITY_CONVERSATION_CREATED] = {"conversation.created", NULL, true},
                                              [ACTIVITY_CONVERSATION_CHANGED] = {"conversation.changed", NULL, true},
                                              [ACTIVITY_CONVERSATION_REMOVED] = {"conversation.removed", NULL, false},
                                              [ACTIVITY_JOINED] = {"space.joined", NULL, false},
                                              [ACTIVITY_LEFT] = {"space.left", "left", false},
                                              [ACTIVITY_REMOVED] = {"space.left", "removed", false},
                                              [ACTIVITY_BANNED] = {"space.left", "banned", false},
                                              [ACTIVITY_SPACE_DELETED] = {"space.left", "deleted", false},
                                              [ACTIVITY_SPACE_CHANGED] = {"space.changed", NULL, true},
                                              [ACTIVITY_ROLES_CHANGED] = {"space.roles_changed", NULL, true},
                                              [ACTIVITY_LEVEL_CHANGED] = {"notifications.changed", NULL, true}};

/* Errors: ERR_NOT_FOUND, the account is no member, joined later, or blocks the other user of the conversation. */
static enum err find_member(struct rows *rows, const struct activity *activity, struct id account, struct standing *out)
{
    TRY(standing_find(rows, NULL, activity->space, account, out));
    return id_less(activity->at, out->member.joined_id) || out->member.blocks ? ERR_NOT_FOUND : OK;
}

enum err space_activity_event(struct rows *rows, const struct activity *activity, struct id account,
                              const char **out_name, struct buf *out)
{
    struct standing who;
    if (activity->type == ACTIVITY_CHANNEL) {
        TRY(find_member(rows, activity, account, &who));
        return channel_event(rows, activity, &who, out_name, out);
    }
    if ((size_t)activity->type >= ARRAY_LEN(renderings) || renderings[activity->type].name == NULL) {
        return ERR_NOT_FOUND;
    }
    const struct rendering *rendering = &renderings[activity->type];
    TRY(rendering->needs_membership ? find_member(rows, activity, account, &who) : OK);
    *out_name = rendering->name;
    json_out_open(out, NULL, '{');
    json_out_id(out, "id", activity->type == ACTIVITY_LEVEL_CHANGED ? activity->channel : activity->space);
    if (rendering->reason != NULL) {
        json_out_str(out, "reason", rendering->reason);
    }
    buf_add_char(out, '}');
    return OK;
}
