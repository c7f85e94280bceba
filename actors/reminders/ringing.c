/* The rows of TABLE_REMINDER_RINGING. */
#include "actors/reminders/ringing.h"

#include "actors/events/events.h"
#include "actors/features.h"
#include "actors/parcels/push_send.h"
#include "actors/reminders/role.h"
#include "node/base/walk.h"

static enum err start_for(struct command_context *ctx, struct id account, struct id reminder)
{
    struct id_pair key = id_pair(account, reminder);
    struct push_notification notification = push_notification_of(ctx, PUSH_REMINDER, reminder);
    TRY(rows_put(ctx->rows, TABLE_REMINDER_RINGING, id_pair_bytes(&key), BYTES_NONE));
    return push_send(ctx, account, &notification);
}

enum err ringing_start(struct command_context *ctx, const struct reminder *r, bool with_assignee)
{
    if (ctx->known < RINGING_SINCE) {
        return OK;
    }
    TRY(reminder_reaches_author(ctx->rows, r) ? start_for(ctx, reminder_author(r), r->id) : OK);
    return with_assignee ? start_for(ctx, r->assignee_id, r->id) : OK;
}

enum err ringing_find(struct rows *rows, struct id account, struct id reminder)
{
    struct id_pair key = id_pair(account, reminder);
    struct bytes value;
    return rows_get(rows, TABLE_REMINDER_RINGING, id_pair_bytes(&key), &value);
}

static enum err ringing_end(struct rows *rows, struct id account, struct id reminder)
{
    struct id_pair key = id_pair(account, reminder);
    return rows_del(rows, TABLE_REMINDER_RINGING, id_pair_bytes(&key));
}

enum err ringing_dismiss(struct command_context *ctx, const struct reminder *r, struct id account)
{
    struct buf packed = {0};
    enum err err = ringing_end(ctx->rows, account, r->id);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    field_pack(&packed, reminder_fields, r);
    err = event_add(ctx, account, EVENT_REMINDER_DISMISSED, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

static bool may_ring_for(const struct reminder *r, struct id account)
{
    return !r->completed && REMINDER_HAS(r, due_at) && !REMINDER_HAS(r, snoozed_until) &&
           (id_eq(account, reminder_author(r)) || id_eq(account, r->assignee_id));
}

enum err ringing_update(struct rows *rows, const struct reminder *before, const struct reminder *after)
{
    const struct id accounts[] = {reminder_author(before), before->assignee_id};
    for (size_t i = 0; i < ARRAY_LEN(accounts) && REMINDER_HAS(before, fired_at); i++) {
        if (after == NULL || after->due_at != before->due_at || !may_ring_for(after, accounts[i])) {
            enum err err = ringing_end(rows, accounts[i], before->id);
            TRY(err == ERR_NOT_FOUND ? OK : err);
        }
    }
    return OK;
}

/* Errors: ERR_NOT_FOUND, no reminder can ring for this key. */
static enum err check_row(struct rows *rows, struct bytes key)
{
    struct id ids[2]; /* account, reminder */
    struct reminder r = {0};
    struct bytes packed;
    TRY(key.len == sizeof ids ? OK : ERR_NOT_FOUND);
    memcpy(ids, key.ptr, sizeof ids);
    TRY(reminder_load(rows, ids[1], &r, &packed));
    return REMINDER_HAS(&r, fired_at) && may_ring_for(&r, ids[0]) ? OK : ERR_NOT_FOUND;
}

static enum err sweep(struct rows *rows, bool repairs)
{
    struct walk walk = walk_of(rows, TABLE_REMINDER_RINGING, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        err = check_row(rows, key);
        if (err == ERR_NOT_FOUND) {
            err = repairs ? rows_del(rows, TABLE_REMINDER_RINGING, key) : ERR_CORRUPT;
        }
        TRY(err);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err ringing_check(struct rows *rows)
{
    return sweep(rows, false);
}

enum err ringing_repair(struct rows *rows)
{
    return sweep(rows, true);
}
