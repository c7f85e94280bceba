/* Checks the caller's permissions in each channel that a change to a folder or role affects. */
#include "actors/spaces/guard.h"

#include "actors/features.h"
#include "actors/spaces/inner.h"
#include "node/base/walk.h"

/* Sets *out to whether a change to the folder or role `subject` affects the channel. */
typedef enum err (*affects_channel)(const struct channel *channel, struct id subject, bool *out);

static enum err is_in_folder(const struct channel *channel, struct id folder, bool *out)
{
    *out = id_eq(channel->parent, folder);
    return OK;
}

static enum err has_override(const struct channel *channel, struct id role, bool *out)
{
    struct override found;
    TRY(override_find(channel->overrides, role, &found));
    *out = !id_is_none(found.role);
    return OK;
}

static enum err is_opened_by(const struct channel *channel, struct id role, bool *out)
{
    struct override found;
    TRY(override_find(channel->overrides, role, &found));
    *out = (found.allow & RIGHT_VIEW) != 0;
    return OK;
}

static enum err require_in(struct rows *rows, const struct standing *who, const struct channel *channel, unsigned right)
{
    struct bytes folder;
    unsigned rights;
    int64_t from_ms;
    enum err err =
        id_is_none(channel->parent) ? OK : rows_get(rows, TABLE_CHANNEL, id_bytes(&channel->parent), &folder);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* deleted with its folder, and not erased yet */
    }
    TRY(standing_in(rows, who, channel, &rights, &from_ms));
    return (rights & right) != 0 ? OK : ERR_FORBIDDEN;
}

/* Reads at most LIMIT_SPACE_CHANNELS channels. */
static enum err require_in_affected(struct rows *rows, struct id space, struct id account, affects_channel affects,
                                    struct id subject, unsigned right)
{
    struct standing who;
    struct bytes id, value;
    enum err err;
    TRY(standing_find(rows, NULL, space, account, &who));
    if ((who.rights & RIGHT_ADMINISTRATOR) != 0) {
        return OK;
    }
    struct walk walk = walk_of(rows, TABLE_SPACE_CHANNEL, id_bytes(&space));
    while ((err = walk_next(&walk, &id, &value)) == OK) {
        struct channel channel = {0};
        bool affected;
        TRY(record_load(rows, NULL, TABLE_CHANNEL, id, channel_fields, &channel));
        TRY(affects(&channel, subject, &affected));
        TRY(affected ? require_in(rows, &who, &channel, right) : OK);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err guard_folder(struct rows *rows, struct id account, const void *in)
{
    const struct space_ask *ask = in;
    struct channel_access folder;
    TRY(channel_access(rows, ask->id, &(struct caller){.account = account, .role = ROLE_USER}, &folder));
    if (folder.type != CHANNEL_FOLDER) {
        return OK;
    }
    return require_in_affected(rows, folder.space, account, is_in_folder, ask->id, RIGHT_MANAGE_CHANNELS);
}

enum err guard_role_delete(struct rows *rows, struct id account, const void *in)
{
    const struct space_role_in *ask = in;
    return require_in_affected(rows, ask->id, account, has_override, ask->role, RIGHT_VIEW);
}

enum err guard_role_give(struct rows *rows, struct id account, const void *in)
{
    const struct space_role_in *ask = in;
    return require_in_affected(rows, ask->id, account, is_opened_by, ask->role, RIGHT_VIEW);
}

enum err guard_command(struct command_context *ctx, space_guard guard, const void *in)
{
    return ctx->known >= GUARDS_SINCE ? guard(ctx->rows, ctx->caller.account, in) : OK;
}

enum err guard_folder_command(struct command_context *ctx, const void *in)
{
    enum err err = guard_command(ctx, guard_folder, in);
    if (err != ERR_FORBIDDEN) {
        return err;
    }
    return context_limit(ctx, err, "This folder holds a channel that you cannot manage: ask an administrator");
}
