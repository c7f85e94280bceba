/* The background job of a mention of roles, such as @everyone. The command that posts it writes nothing for each
 * member. Each run finds some members who have a subscription in its partition, and queues the notification for those
 * that it reaches.
 *
 * Either list may be far longer than the other, and the members may be on another node. So the search alternates: it
 * reads a page of members and looks up their subscriptions, then a page of subscribers and looks up their memberships.
 * Both pages advance one position, and the end of either list ends the search. It therefore reads about twice as many
 * pages as the shorter list has, and accounts that are in only one list cost no command. */
#include "actors/push/inner.h"
#include "actors/push/limits.h"
#include "actors/spaces/spaces.h"
#include "node/base/walk.h"

enum { STEP_READ, STEP_SEARCH, STEP_SELECT, STEP_APPLIED };
enum { PAGE_ACCOUNTS = 100 };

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
    struct push_fan_out *run = p->state;
    struct push_batch *batch = &run->batch;
    struct push_notification notification;
    TRY(load(procedure_rows(p, errand->partition), errand->key, &notification));
    BATCH_SET(after, notification.after);
    run->position = notification.after;
    run->space = notification.space;
    run->found = arena_alloc(p->arena, LIMIT_PUSH_FAN_OUT * sizeof *run->found);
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

/* `lookup` is the result of looking for the current account in the other list. */
static enum err add_if_found(struct push_fan_out *run, enum err lookup)
{
    if (lookup == OK) {
        run->found[run->found_len++] = run->position;
    }
    return lookup == ERR_NOT_FOUND ? OK : lookup;
}

/* Errors: ERR_NOT_FOUND at the end of the members. */
static enum err search_members(struct procedure *p, unsigned partition)
{
    struct push_fan_out *run = p->state;
    struct walk members =
        walk_of(procedure_rows(p, id_partition(run->space)), TABLE_SPACE_MEMBER, id_bytes(&run->space));
    struct id from = id_next(run->position);
    walk_begin(&members, id_bytes(&from));
    for (int i = 0; i < PAGE_ACCOUNTS && run->found_len < LIMIT_PUSH_FAN_OUT; i++) {
        struct bytes account, value;
        TRY(walk_next(&members, &account, &value));
        TRY(account.len == sizeof run->position.b ? OK : ERR_CORRUPT);
        memcpy(run->position.b, account.ptr, account.len);
        if (id_partition(run->position) == partition) {
            TRY(add_if_found(run, walk_end_value(procedure_rows(p, partition), TABLE_PUSH_SUBSCRIPTION, run->position,
                                                 false, &value)));
        }
    }
    return OK;
}

/* Errors: ERR_NOT_FOUND at the end of the subscribers. */
static enum err search_subscribers(struct procedure *p, unsigned partition)
{
    struct push_fan_out *run = p->state;
    for (int i = 0; i < PAGE_ACCOUNTS && run->found_len < LIMIT_PUSH_FAN_OUT; i++) {
        TRY(next_subscriber(procedure_rows(p, partition), &run->position));
        struct id_pair key = id_pair(run->space, run->position);
        struct bytes value;
        TRY(add_if_found(run, rows_get(procedure_rows(p, id_partition(run->space)), TABLE_SPACE_MEMBER,
                                       id_pair_bytes(&key), &value)));
    }
    return OK;
}

static enum err search(struct procedure *p)
{
    const struct errand_in *errand = p->in;
    struct push_fan_out *run = p->state;
    enum err err =
        run->pages++ % 2 == 0 ? search_members(p, errand->partition) : search_subscribers(p, errand->partition);
    if (err == OK && run->found_len < LIMIT_PUSH_FAN_OUT) {
        procedure_goto(p, STEP_SEARCH);
        procedure_wait(p, 1); /* lets the worker serve others, and frees the remote rows */
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err select_accounts(struct procedure *p)
{
    const struct errand_in *errand = p->in;
    struct push_fan_out *run = p->state;
    struct push_batch *batch = &run->batch;
    struct push_notification notification;
    struct id *reached = arena_alloc(p->arena, LIMIT_PUSH_FAN_OUT * sizeof *reached);
    size_t len = 0;
    TRY(load(procedure_rows(p, errand->partition), errand->key, &notification));
    for (size_t i = 0; i < run->found_len; i++) {
        struct push_payload payload;
        enum err found = push_payload_read(p, run->found[i], &notification, &payload);
        TRY(found == ERR_NOT_FOUND ? OK : found);
        if (found == OK) {
            reached[len++] = run->found[i];
        }
    }
    BATCH_SET(accounts, bytes_of(reached, len * sizeof *reached));
    if (run->found_len == LIMIT_PUSH_FAN_OUT) {
        BATCH_SET(last, run->position);
    }
    procedure_command(p, KIND_PUSH, PUSH_DO_FAN_OUT, (struct address){errand->partition, errand->key}, batch, false);
    return OK;
}

enum err push_await_rows(struct procedure *p)
{
    procedure_applied(p, ((const struct errand_in *)p->in)->partition, p->answer.index);
    return procedure_done(p);
}

const struct step push_fan_out_steps[] = {[STEP_READ] = {"read", read_message, false},
                                          [STEP_SEARCH] = {"search", search, false},
                                          [STEP_SELECT] = {"select", select_accounts, false},
                                          [STEP_APPLIED] = {"applied", push_await_rows, false},
                                          {0}};
