/* Declares the tables of communities and conversations. */
#include "actors/spaces/delegations.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/invitee.h"
#include "actors/spaces/notify.h"
#include "actors/spaces/record.h"
#include "actors/spaces/space_storage.h"
#include "actors/spaces/spaces.h"

static enum err describe_webhook(struct delegation_row *row)
{
    struct channel_webhook webhook = {0};
    TRY(field_unpack(channel_webhook_fields, row->value, &webhook));
    TRY(channel_webhook_creator(row->rows, &webhook, &row->account));
    delegation_add_id(&row->path, "/", webhook.channel);
    delegation_add_id(&row->path, "/webhooks/", webhook.id);
    delegation_add_id(&row->label, " ", webhook.id);
    delegation_add_id(&row->label, " of channel ", webhook.channel);
    row->name = webhook.name;
    return channel_find(row->rows, webhook.channel);
}

static enum err describe_invitation(struct delegation_row *row)
{
    struct invitation invitation = {0};
    struct space space = {0};
    if (row->key.len != sizeof(struct id_pair)) {
        return ERR_CORRUPT;
    }
    TRY(field_unpack(invitation_fields, row->value, &invitation));
    TRY(record_load(row->rows, NULL, TABLE_SPACE, bytes_of(row->key.ptr, sizeof space.id), space_fields, &space));
    delegation_add_id(&row->path, "/", space.id);
    delegation_add_id(&row->path, "/invitations/", invitation.id);
    delegation_add_id(&row->label, " ", invitation.id);
    delegation_add_id(&row->label, " of community ", space.id);
    row->name = space.name;
    row->account = invitation.by;
    row->is_inactive = invitation.expires_at != 0 && invitation.expires_at <= row->wall_ms;
    return OK;
}

static const struct table_delegation webhooks = {DELEGATION_CHANNEL_WEBHOOK, "/v1/channels", "incoming webhook",
                                                 describe_webhook, channel_webhook_revoke};
static const struct table_delegation invitations = {DELEGATION_INVITATION, "/v1/spaces", "invitation",
                                                    describe_invitation, invitation_revoke};

const struct table spaces_tables[] = {
    {TABLE_SPACE, "spaces", true, .payer = {1U << USAGE_COMMUNITIES, space_measure_child},
     .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_SPACE_MEMBER, "space_members", true,
     .bound = "LIMIT_SPACE_MEMBERS of a community, LIMIT_DIRECT_MEMBERS of a conversation",
     .parent = {KEY_PARENT(SPACE, 0)}, .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_SPACE_BY_MEMBER, "spaces_by_member", false, .follows = TABLE_SPACE_MEMBER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .second_parent = {KEY_PARENT(SPACE, sizeof(struct id))},
     .contents = "memberships"},
    {TABLE_SPACE_ROLE, "space_roles", true, .payer = {1U << USAGE_COMMUNITIES, space_measure_child},
     .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_CHANNEL, "channels", true, .payer = {1U << USAGE_COMMUNITIES, space_measure_channel},
     .parent = {RECORD_PARENT(SPACE, channel, space)}},
    {TABLE_SPACE_CHANNEL, "space_channels", false, .follows = TABLE_CHANNEL, .parent = {KEY_PARENT(SPACE, 0)},
     .second_parent = {KEY_PARENT(CHANNEL, sizeof(struct id))}},
    {TABLE_INVITATION, "invitations", true, .follows = TABLE_SPACE_INVITATION},
    {TABLE_SPACE_BAN, "space_bans", true, .payer = {1U << USAGE_COMMUNITIES, space_measure_child},
     .parent = {KEY_PARENT(SPACE, 0)}, .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_SPACE_PUBLIC, "spaces_public", false, .follows = TABLE_SPACE, .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_SPACE_AUDIT, "space_audit", false, .payer = {1U << USAGE_COMMUNITIES, space_measure_child},
     .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_CHANNEL_ERASED, "channels_erased", false, .bound = "until an alarm has erased the channel's messages"},
    {TABLE_SPACE_STATE, "space_states", false,
     .bound = "one for each community, and for each conversation, which only the rate limit of writes bounds"},
    {TABLE_SPACE_HOLDER, "space_role_holders", false, .follows = TABLE_SPACE_MEMBER, .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_SPACE_ERASE, "spaces_erased", false, .bound = "until an alarm has erased the rest"},
    {TABLE_SPACE_NAME, "space_member_names", false, .follows = TABLE_SPACE_MEMBER, .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_SPACE_INVITATION, "space_invitations", false, .payer = {1U << USAGE_COMMUNITIES, space_measure_child},
     .parent = {KEY_PARENT(SPACE, 0)}, .acts = &invitations},
    {TABLE_SPACE_INVITEE, "invitations_by_invitee", false, .follows = TABLE_SPACE_INVITATION,
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .second_parent = {VALUE_PARENT(SPACE)}},
    {TABLE_SPACE_BANNED, "spaces_by_banned", false, .follows = TABLE_SPACE_BAN, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(SPACE, sizeof(struct id))}},
    {TABLE_SPACE_GONE, "spaces_gone_accounts", false, .bound = "LIMIT_SPACE_GONE_MS",
     .stays = "it keeps a deleted account from joining"},
    {TABLE_SPACE_GONE_AGE, "spaces_gone_by_age", false, .follows = TABLE_SPACE_GONE,
     .stays = "as the row that it indexes"},
    {TABLE_SPACE_DIRECT, "direct_by_member", false, .follows = TABLE_SPACE_MEMBER, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(SPACE, sizeof(struct id))}, .contents = "conversations"},
    {TABLE_DIRECT_BOUND, "direct_bounds", false, .follows = TABLE_SPACE_STATE, .parent = {KEY_PARENT(SPACE, 0)}},
    {TABLE_DIRECT_RECENT, "direct_by_activity", false, .follows = TABLE_SPACE_MEMBER,
     .parent = {KEY_PARENT(ACCOUNT, 0)}, .second_parent = {VALUE_PARENT(SPACE)}},
    {TABLE_DIRECT_NAME, "direct_by_name", false, .follows = TABLE_SPACE_MEMBER, .parent = {KEY_PARENT(ACCOUNT, 0)}},
    {TABLE_NOTIFY_ALL, "members_notified_of_all", false, .follows = TABLE_SPACE_MEMBER,
     .parent = {KEY_PARENT(SPACE, 0)}, .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_CHANNEL_WEBHOOK, "channel_webhooks", true, .payer = {1U << USAGE_COMMUNITIES, space_measure_webhook},
     .parent = {RECORD_PARENT(CHANNEL, channel_webhook, channel)}, .acts = &webhooks},
    {TABLE_CHANNEL_WEBHOOKS, "webhooks_by_channel", false, .follows = TABLE_CHANNEL_WEBHOOK,
     .parent = {KEY_PARENT(CHANNEL, 0)}},
    {TABLE_SPACE_LEFT, "space_leavers", false, .bound = "one for each community and former member",
     .parent = {KEY_PARENT(SPACE, 0)}, .second_parent = {KEY_PARENT(ACCOUNT, sizeof(struct id))}},
    {TABLE_SPACE_LEFT_BY, "spaces_by_leaver", false, .follows = TABLE_SPACE_LEFT, .parent = {KEY_PARENT(ACCOUNT, 0)},
     .second_parent = {KEY_PARENT(SPACE, sizeof(struct id))}},
    {0}};
