/* The background job of a channel with new messages. It works in rounds, each of which goes through the members who
 * have chosen the level `all`. Steps are bounded and paced, so a larger or busier channel gets fewer of its messages
 * pushed, always the newest, and costs no more in a second. */
#include <sys/param.h>

#include "actors/parcels/push_send.h"
#include "actors/push/inner.h"
#include "actors/push/limits.h"
#include "actors/shared/push_channel.h"
#include "actors/spaces/notify.h"
#include "node/base/walk.h"

/* ---- one step ---- */

struct audience {
    struct id accounts[LIMIT_PUSH_FAN_OUT];
    size_t len;
    bool has_more;
};

static enum err next_audience(struct rows *rows, const struct push_channel *row, struct audience *out)
{
    struct walk walk = walk_of(rows, TABLE_NOTIFY_ALL, id_bytes(&row->space));
    struct id from = id_next(row->after);
    struct bytes account, value;
    enum err err;
    out->len = 0;
    walk_begin(&walk, id_bytes(&from));
    while ((err = walk_next(&walk, &account, &value)) == OK && out->len < LIMIT_PUSH_FAN_OUT) {
        TRY(account.len == sizeof from.b ? OK : ERR_CORRUPT);
        memcpy(out->accounts[out->len++].b, account.ptr, account.len);
    }
    out->has_more = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Whether the account has read a message, wrote it or blocks its author is decided when the notification is sent. */
static enum err notify(struct command_context *ctx, struct id channel, struct id account, struct bytes messages)
{
    struct channel_access access;
    bool is_wanted = false;
    enum err err = channel_access(ctx->rows, channel, &(struct caller){.account = account, .role = ROLE_USER}, &access);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(notify_has_chosen_all(ctx->rows, &access, account, ctx->wall_ms, &is_wanted));
    for (size_t at = 0; is_wanted && at + sizeof(struct id) <= messages.len; at += sizeof(struct id)) {
        struct id message;
        memcpy(message.b, messages.ptr + at, sizeof message.b);
        struct push_notification notification = push_notification_of(ctx, PUSH_CHANNEL_MESSAGE, message);
        PUSH_SET(&notification, channel, channel);
        PUSH_SET(&notification, at, message);
        TRY(push_send(ctx, account, &notification));
    }
    return OK;
}

enum err push_channel_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct push_channel row, next = {0};
    struct audience audience;
    struct id channel;
    (void)in;
    (void)reply;
    TRY(ctx->key.len == sizeof channel.b ? push_channel_load(ctx, ctx->key, &row) : ERR_NOT_FOUND);
    memcpy(channel.b, ctx->key.ptr, sizeof channel.b);
    TRY(next_audience(ctx->rows, &row, &audience));
    bool begins_round = id_is_none(row.message);
    struct bytes messages =
        begins_round ? push_channel_newest(&row, LIMIT_PUSH_FAN_OUT / MAX(audience.len, 1)) : id_bytes(&row.message);
    for (size_t i = 0; i < audience.len; i++) {
        TRY(notify(ctx, channel, audience.accounts[i], messages));
    }
    PUSH_CHANNEL_SET(&next, space, row.space);
    if (!begins_round && row.waiting.len > 0) {
        PUSH_CHANNEL_SET(&next, waiting, row.waiting);
    }
    if (audience.has_more && messages.len == sizeof row.message.b) {
        memmove(row.message.b, messages.ptr, messages.len);
        PUSH_CHANNEL_SET(&next, message, row.message);
        PUSH_CHANNEL_SET(&next, after, audience.accounts[audience.len - 1]);
    }
    return next.waiting.len == 0 && id_is_none(next.message) ? rows_del(ctx->rows, TABLE_PUSH_CHANNEL, ctx->key)
                                                             : push_channel_store(ctx->rows, ctx->key, &next);
}

/* ---- the job ---- */

static enum err send_step(struct procedure *p)
{
    static const struct fieldset no_input;
    const struct errand_in *errand = p->in;
    struct bytes value;
    TRY(rows_get(procedure_rows(p, errand->partition), TABLE_PUSH_CHANNEL, errand->key, &value));
    *errand->again_ms = LIMIT_PUSH_CHANNEL_STEP_MS;
    procedure_command(p, KIND_PUSH, PUSH_DO_CHANNEL, (struct address){errand->partition, errand->key}, &no_input,
                      false);
    return OK;
}

const struct field push_channel_step_fields[] = {FIELDS_END};
const struct step push_channel_steps[] = {{"step", send_step, false}, {"applied", push_await_rows, false}, {0}};
