/* What members want to be told of: of a community, a channel or a conversation. Each setting is in the member's own
 * row, so it goes when he goes. */
#include "actors/spaces/notify.h"

#include "actors/events/activity.h"
#include "actors/features.h"
#include "actors/spaces/inner.h"

static const char *const levels[] = {"all", "mentions", "nothing", NULL};

#define NOTIFY_ID FIELD_ID(1, notify_in, id, FIELD_QUERY | FIELD_REQUIRED)
const struct field notify_put_fields[] = {
    NOTIFY_ID,
    FIELD_ENUM(2, notify_in, level, levels, FIELD_REQUIRED),
    FIELD_TIME(3, notify_in, until, 0),
    {FIELD_AT(TYPE_ENUM, 4, notify_in, afterwards, 0), .choices = levels, .since = 3},
    FIELDS_NAMED("NewNotifications")};
const struct field notify_fields[] = {
    FIELD_ENUM(1, notify_setting, level, levels, FIELD_REQUIRED),
    FIELD_TIME(2, notify_setting, until, 0),
    FIELD_ID(3, notify_setting, about, FIELD_HIDDEN),
    {FIELD_AT(TYPE_ENUM, 4, notify_setting, afterwards, 0), .choices = levels, .since = 3},
    FIELDS_NAMED("Notifications")};
const struct field notify_listed_fields[] = {
    FIELD_ENUM(1, notify_setting, level, levels, FIELD_REQUIRED), FIELD_TIME(2, notify_setting, until, 0),
    FIELD_ID(3, notify_setting, about, FIELD_REQUIRED), FIELD_ENUM(4, notify_setting, afterwards, levels, 0),
    FIELDS_NAMED("NotificationSetting")};
#define NOTIFY_SET(row, which, value) FIELD_SET(notify_fields, row, struct notify_setting, which, value)

/* ---- which one holds ---- */

static bool is_over(const struct notify_setting *setting, int64_t wall_ms)
{
    return FIELD_HAS(notify_fields, setting, struct notify_setting, until) && setting->until <= wall_ms;
}

/* Gives a setting as it is at that date. */
static enum err unpack(struct bytes item, int64_t wall_ms, struct notify_setting *out)
{
    *out = (struct notify_setting){0};
    TRY(field_unpack(notify_fields, item, out));
    if (is_over(out, wall_ms) && FIELD_HAS(notify_fields, out, struct notify_setting, afterwards)) {
        out->level = out->afterwards;
        FIELD_CLEAR(notify_fields, out, struct notify_setting, until);
        FIELD_CLEAR(notify_fields, out, struct notify_setting, afterwards);
    }
    return OK;
}

/* ERR_NOT_FOUND: he has said nothing about it, or that is over. */
static enum err find(const struct member *member, struct id about, int64_t wall_ms, struct notify_setting *out)
{
    struct bytes rest = member->notify, item;
    while (!id_is_none(about) && field_objects_next(&rest, &item)) {
        TRY(unpack(item, wall_ms, out));
        if (id_eq(out->about, about) && !is_over(out, wall_ms)) {
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

/* The channel's own one, else its folder's, else the community's; else all. */
static enum err find_for(struct rows *rows, const struct member *member, struct id space, struct id channel,
                         int64_t wall_ms, struct notify_setting *out)
{
    struct channel row = {0};
    struct id about[] = {channel, {{0}}, space};
    if (member->notify.len > 0 && !id_eq(channel, space)) {
        enum err err = record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&channel), channel_fields, &row);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        about[1] = row.parent;
    }
    for (size_t i = 0; i < ARRAY_LEN(about) && member->notify.len > 0; i++) {
        enum err err = find(member, about[i], wall_ms, out);
        if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    *out = (struct notify_setting){0};
    NOTIFY_SET(out, level, NOTIFY_ALL);
    return OK;
}

enum err notify_setting_find(struct rows *rows, const struct channel_access *access, struct id account, int64_t wall_ms,
                             struct notify_setting *out)
{
    struct id_pair key = id_pair(access->space, account);
    struct member member = {0};
    enum err err = record_load(rows, NULL, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &member);
    TRY(err == ERR_NOT_FOUND ? OK : err); /* a wall has no members */
    return find_for(rows, &member, access->space, access->channel, wall_ms, out);
}

enum err notify_level(struct rows *rows, const struct channel_access *access, struct id account, int64_t wall_ms,
                      enum notify_level *out)
{
    struct notify_setting setting;
    TRY(notify_setting_find(rows, access, account, wall_ms, &setting));
    *out = (enum notify_level)setting.level;
    return OK;
}

enum err notify_has_chosen_all(struct rows *rows, const struct channel_access *access, struct id account,
                               int64_t wall_ms, bool *out)
{
    struct notify_setting setting;
    TRY(notify_setting_find(rows, access, account, wall_ms, &setting));
    *out = setting.level == NOTIFY_ALL && !id_is_none(setting.about);
    return OK;
}

/* ---- asking and changing ---- */

/* The caller as a member of the community, of that which has the channel, or of the conversation. */
static enum err find_member(struct rows *rows, struct arena *arena, struct id id, const struct caller *caller,
                            struct standing *out)
{
    struct channel_access access;
    enum err err = standing_check(rows, arena, id, caller, 0, out);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(channel_access(rows, id, caller, &access));
    return standing_find(rows, arena, access.space, caller->account, out);
}

enum err notify_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct space_ask *in = raw;
    struct rows *rows = ctx->rows(ctx, id_partition(in->id));
    struct notify_setting setting;
    struct standing who;
    TRY(find_member(rows, ctx->arena, in->id, &ctx->caller, &who));
    TRY(find_for(rows, &who.member, who.space, in->id, ctx->wall_ms, &setting));
    reply_struct(reply, notify_fields, &setting);
    return OK;
}

enum err notify_list(struct query_context *ctx, struct id space, struct reply *reply)
{
    struct rows *rows = ctx->rows(ctx, id_partition(space));
    struct standing who;
    struct bytes item;
    TRY(standing_check(rows, ctx->arena, space, &ctx->caller, 0, &who));
    reply->fields = notify_listed_fields;
    for (struct bytes rest = who.member.notify; field_objects_next(&rest, &item);) {
        struct notify_setting setting;
        struct buf packed = {0};
        TRY(unpack(item, ctx->wall_ms, &setting));
        if (!is_over(&setting, ctx->wall_ms)) {
            field_pack(&packed, notify_fields, &setting);
            reply_item(reply, notify_listed_fields, buf_bytes(&packed));
            buf_free(&packed);
        }
    }
    return OK;
}

/* Those that still mean something, but for the one about this. */
static enum err keep_others(const struct command_context *ctx, const struct standing *who, struct id about,
                            struct buf *out, size_t *out_len)
{
    struct bytes rest = who->member.notify, item, value;
    *out_len = 0;
    while (field_objects_next(&rest, &item)) {
        struct notify_setting setting;
        TRY(unpack(item, ctx->wall_ms, &setting));
        bool there = id_eq(setting.about, who->space) ||
                     rows_get(ctx->rows, TABLE_CHANNEL, id_bytes(&setting.about), &value) == OK;
        if (there && !id_eq(setting.about, about) && !is_over(&setting, ctx->wall_ms)) {
            field_objects_add(out, notify_fields, &setting);
            ++*out_len;
        }
    }
    return OK;
}

/* setting: NULL: none any more. */
static enum err set(struct command_context *ctx, struct id about, const struct notify_setting *setting)
{
    struct standing who;
    struct buf list = {0};
    size_t len;
    TRY(find_member(ctx->rows, ctx->arena, about, &ctx->caller, &who));
    enum err err = keep_others(ctx, &who, about, &list, &len);
    if (err == OK && setting != NULL) {
        err = len < LIMIT_NOTIFY_SETTINGS
                  ? OK
                  : context_limit(ctx, ERR_LIMIT_REACHED,
                                  "A member can have at most %d notification settings in a community",
                                  LIMIT_NOTIFY_SETTINGS);
        field_objects_add(&list, notify_fields, setting);
    }
    if (err == OK) {
        struct id_pair key = id_pair(who.space, ctx->caller.account);
        MEMBER_SET(&who.member, notify, buf_bytes(&list));
        err = packed_row_put(ctx->rows, TABLE_SPACE_MEMBER, id_pair_bytes(&key), member_fields, &who.member);
    }
    if (err == OK) {
        err = notify_index_update(ctx->rows, who.space, &who.member);
    }
    if (err == OK && ctx->known >= LEVEL_EVENTS_SINCE) {
        err = activity_send(ctx, &(struct activity){.type = ACTIVITY_LEVEL_CHANGED,
                                                    .at = context_new_id(ctx),
                                                    .account = ctx->caller.account,
                                                    .space = who.space,
                                                    .channel = about});
    }
    buf_free(&list);
    return err;
}

enum err notify_put(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct notify_in *in = raw;
    struct notify_setting setting = {0};
    NOTIFY_SET(&setting, about, in->id);
    NOTIFY_SET(&setting, level, in->level);
    if (FIELD_HAS(notify_put_fields, in, struct notify_in, until)) {
        TRY(in->until > ctx->wall_ms ? OK : reply_invalid(reply, "/until", "over", "The time must be in the future"));
        NOTIFY_SET(&setting, until, in->until);
    }
    if (FIELD_HAS(notify_put_fields, in, struct notify_in, afterwards)) {
        if (!FIELD_HAS(notify_put_fields, in, struct notify_in, until)) {
            return reply_invalid(reply, "/until", "required", "With `afterwards`, say when that level begins");
        }
        NOTIFY_SET(&setting, afterwards, in->afterwards);
    }
    TRY(set(ctx, in->id, &setting));
    reply_struct(reply, notify_fields, &setting);
    return OK;
}

enum err notify_delete(struct command_context *ctx, const void *raw, struct reply *reply)
{
    (void)reply;
    return set(ctx, ((const struct space_ask *)raw)->id, NULL);
}

static enum err send_put(struct procedure *p)
{
    return spaces_send(p, NOTIFY_PUT);
}

static enum err send_delete(struct procedure *p)
{
    return spaces_send(p, NOTIFY_DELETE);
}

const struct step notify_put_steps[] = {{"command", send_put, false}, {"answer", procedure_answer, false}, {0}};
const struct step notify_delete_steps[] = {{"command", send_delete, false}, {"answer", procedure_answer, false}, {0}};
