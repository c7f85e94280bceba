/* The alarm that finds expired rows, and the command that erases them. */
#include "actors/expiry/expiry.h"

#include <sys/param.h>

#include "actors/events/log.h"
#include "actors/expiry/responses.h"
#include "actors/features.h"
#include "actors/services/page_budget.h"
#include "actors/shared/mail_allowance.h"

enum { DELAY_MS = 60000 }; /* so that one command erases many rows, and a busy partition needs none */

static const struct expiring *const indexes[] = {&expiring_requests, &expiring_idempotency_keys, &expiring_ordered_keys,
                                                 &expiring_events, &expiring_mail_tickets};

/* The indexes take turns, so that none waits for the backlog of another. A large row counts as several. */
static enum err erase_batch(struct command_context *ctx)
{
    const unsigned size = context_batch_size(ctx, EXPIRY_STEP_ROWS);
    const unsigned share = MAX(1U, size / (unsigned)ARRAY_LEN(indexes));
    unsigned erased = 0, idle = 0;
    for (size_t i = ctx->version % ARRAY_LEN(indexes); erased < size && idle < ARRAY_LEN(indexes); i++) {
        const struct expiring *index = indexes[i % ARRAY_LEN(indexes)];
        if (expiring_next_ms(index, ctx->rows) > ctx->now_ms) {
            idle++;
            continue;
        }
        const unsigned rows = MIN(share, size - erased);
        TRY(expiring_erase(index, ctx->rows, ctx->now_ms, rows, (size_t)rows * EXPIRY_ROW_BYTES));
        erased += rows;
        idle = 0;
    }
    return OK;
}

static enum err erase_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    (void)in;
    (void)reply;
    if (ctx->max_items > 0) {
        return erase_batch(ctx);
    }
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        TRY(expiring_erase(indexes[i], ctx->rows, ctx->now_ms, EXPIRY_STEP_ROWS, EXPIRY_STEP_BYTES));
    }
    return OK;
}

static int64_t due(struct rows *rows)
{
    int64_t first_ms = INT64_MAX - DELAY_MS;
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        int64_t next_ms = expiring_next_ms(indexes[i], rows);
        if (next_ms != INT64_MAX) {
            first_ms = MIN(first_ms, next_ms - indexes[i]->lag_ms);
        }
    }
    return first_ms + DELAY_MS;
}

static enum err send_erase(struct procedure *p)
{
    const struct alarm_in *in = p->in;
    procedure_command(p, KIND_EXPIRY, EXPIRY_ERASE, (struct address){in->partition, BYTES_LIT("expiry")}, NULL, false);
    return OK;
}

static const struct step steps[] = {{"command", send_erase, false}, {0}};
static const struct op ops[] = {
    {.tag = EXPIRY_RUN, .type = OP_PROCEDURE, .name = "expire", .steps = steps, .since = EXPIRY_SINCE},
    {.tag = EXPIRY_ERASE,
     .type = OP_COMMAND,
     .flags = OP_WHEN_FULL,
     .name = "erase",
     .background = {.pages_each = 2},
     .reduce = erase_reduce,
     .is_idempotent = true, /* a remembered response would make the alarm due again, for ever */
     .since = EXPIRY_SINCE},
    {0}};
static const struct table tables[] = {{0}};
static const struct alarm alarms[] = {{.name = "expire", .op = EXPIRY_RUN, .due = due, .includes_system = true}, {0}};

const struct kind expiry_kind = {.id = KIND_EXPIRY, .name = "expiry", .tables = tables, .ops = ops, .alarms = alarms};
