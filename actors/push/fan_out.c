/* The background job of a mention of roles, such as @everyone. The command that posts it writes nothing for each
 * member. Each run goes through some subscriptions of its partition, and queues the notification for the accounts that
 * it reaches. */
#include "actors/push/inner.h"
#include "actors/push/limits.h"

const struct field push_batch_fields[] = {FIELD_ID(1, push_batch, after, 0), FIELD_ID(2, push_batch, last, 0),
                                          FIELD_BLOB(3, push_batch, accounts, 0), FIELDS_END};
#define BATCH_SET(member, value) FIELD_SET(push_batch_fields, batch, struct push_batch, member, value)

static enum err load(struct rows *rows, struct bytes key, struct push_notification *out)
{
    struct bytes packed;
    *out = (struct push_notification){0};
    TRY(rows_get(rows, TABLE_PUSH_BROADCAST, key, &packed));
    return field_unpack(push_notification_fields, packed, out);
}

enum err push_fan_out_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct push_batch *in = raw;
    struct push_notification notification;
    struct id account;
    (void)reply;
    TRY(load(ctx->rows, ctx->key, &notification));
    TRY(id_eq(notification.after, in->after) ? OK : ERR_CONFLICT); /* another leader has done this step */
    FIELD_CLEAR(push_notification_fields, &notification, struct push_notification, after);
    for (size_t at = 0; at + sizeof account.b <= in->accounts.len; at += sizeof account.b) {
        memcpy(account.b, in->accounts.ptr + at, sizeof account.b);
        TRY(push_put(ctx, account, &notification));
    }
    if (id_is_none(in->last)) {
        return rows_del(ctx->rows, TABLE_PUSH_BROADCAST, ctx->key);
    }
    PUSH_SET(&notification, after, in->last);
    return push_broadcast_store(ctx->rows, ctx->key, &notification);
}

static enum err read_message(struct procedure *p)
{
    const struct errand_in *errand = p->in;
    struct push_notification notification;
    TRY(load(procedure_rows(p, errand->partition), errand->key, &notification));
    procedure_read(p, id_partition(notification.about));
    return OK;
}

/* Moves *account to the next one that has a subscription. Errors: ERR_NOT_FOUND. */
static enum err next_subscriber(struct rows *rows, struct id *account)
{
    struct id highest;
    struct bytes key, value;
    memset(highest.b, 0xff, sizeof highest.b);
    struct id_pair from = id_pair(*account, highest);
    TRY(rows_seek_ge(rows, TABLE_PUSH_SUBSCRIPTION, id_pair_bytes(&from), &key, &value));
    TRY(key.len == sizeof from.b ? OK : ERR_CORRUPT);
    memcpy(account->b, key.ptr, sizeof account->b);
    return OK;
}

static enum err select_accounts(struct procedure *p)
{
    const struct errand_in *errand = p->in;
    struct rows *rows = procedure_rows(p, errand->partition);
    struct push_batch *batch = p->state;
    struct push_notification notification;
    struct id *reached = arena_alloc(p->arena, LIMIT_PUSH_FAN_OUT * sizeof *reached);
    size_t len = 0;
    TRY(load(rows, errand->key, &notification));
    struct id account = notification.after;
    enum err err = OK;
    for (int i = 0; i < LIMIT_PUSH_FAN_OUT && (err = next_subscriber(rows, &account)) == OK; i++) {
        struct push_payload payload;
        enum err found = push_payload_read(p, account, &notification, &payload);
        TRY(found == ERR_NOT_FOUND ? OK : found);
        if (found == OK) {
            reached[len++] = account;
        }
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    BATCH_SET(after, notification.after);
    BATCH_SET(accounts, bytes_of(reached, len * sizeof *reached));
    if (err == OK) {
        BATCH_SET(last, account);
    }
    procedure_command(p, KIND_PUSH, PUSH_DO_FAN_OUT, (struct address){errand->partition, errand->key}, batch, false);
    return OK;
}

enum err push_await_rows(struct procedure *p)
{
    procedure_applied(p, ((const struct errand_in *)p->in)->partition, p->answer.index);
    return procedure_done(p);
}

const struct step push_fan_out_steps[] = {
    {"read", read_message, false}, {"select", select_accounts, false}, {"applied", push_await_rows, false}, {0}};
