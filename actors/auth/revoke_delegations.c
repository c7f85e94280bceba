/* Sweeps the tables that act for accounts, and deletes the rows of one account. */
#include "actors/auth/revoke_delegations.h"

#include "actors/auth/ask.h"
#include "actors/auth/delegation.h"
#include "actors/auth/limits.h"
#include "actors/features.h"
#include "actors/services/page_budget.h"
#include "actors/services/parallel_commands.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/follow_up.h"
#include "actors/shared/packed_row.h"
#include "node/base/walk.h"

enum { SWEEP_ROWS = 500, ROWS_PER_ITEM = 4 /* they are adjacent */, REVOCATION_SPREAD_MS = 1000 };

/* TABLE_DELEGATION_SWEEP, key = account id. */
struct delegation_sweep {
    struct fieldset set;
    int64_t began_ms;
    int64_t type;      /* enum delegation_type */
    struct bytes from; /* the next key of that type's table */
};
static const struct field sweep_fields[] = {FIELD_INT(1, delegation_sweep, began_ms, 0, INT64_MAX, 0),
                                            FIELD_INT(2, delegation_sweep, type, 0, UINT8_MAX, 0),
                                            FIELD_BLOB(3, delegation_sweep, from, 0), FIELDS_END};
#define SET(sweep, member, value) FIELD_SET(sweep_fields, sweep, struct delegation_sweep, member, value)

static const struct auth_forget no_input;

enum err delegations_revoke(struct command_context *ctx, struct id account)
{
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        TRY(follow_up_send(ctx, KIND_AUTH, AUTH_BEGIN_SWEEP, (struct address){partition, id_bytes(&account)},
                           &no_input));
    }
    return OK;
}

enum err delegation_sweep_begin(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct delegation_sweep sweep = {0};
    (void)in;
    (void)reply;
    if (ctx->key.len != sizeof(struct id)) {
        return ERR_BAD_REQUEST;
    }
    SET(&sweep, began_ms, ctx->now_ms);
    return packed_row_put(ctx->rows, TABLE_DELEGATION_SWEEP, ctx->key, sweep_fields, &sweep);
}

static enum err revoke_if_own(struct command_context *ctx, const struct table *table, struct bytes key,
                              struct bytes value, struct buf *audit_lines)
{
    struct delegation_row row = {.rows = ctx->rows, .key = key, .value = value, .wall_ms = ctx->wall_ms};
    enum err err = delegation_row_describe(table, &row);
    if (err == OK && bytes_eq(id_bytes(&row.account), ctx->key)) {
        err = table->acts->revoke == NULL ? rows_del(ctx->rows, table->id, key)
                                          : table->acts->revoke(ctx, key, arena_copy(ctx->arena, value));
        if (err == OK && ctx->known >= SWEEP_AUDIT_SINCE) {
            audit_lines_add(audit_lines, "credential_revoked", BYTES_NONE, buf_bytes(&row.label));
        }
    }
    delegation_row_close(&row);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Moves the sweep to the next table, or to the first row that is left for the next command. */
static enum err sweep_table(struct command_context *ctx, struct delegation_sweep *sweep, unsigned *rows_left,
                            struct buf *audit_lines)
{
    const struct table *table = table_of_delegation((enum delegation_type)sweep->type);
    struct walk walk = walk_of(ctx->rows, table->id, table_is_by_account(table) ? ctx->key : BYTES_NONE);
    struct bytes rest, value;
    enum err err;
    if (sweep->from.len > 0) {
        walk_begin(&walk, sweep->from);
    }
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        if (*rows_left == 0) {
            SET(sweep, from, arena_copy(ctx->arena, rest));
            return OK;
        }
        --*rows_left;
        TRY(revoke_if_own(ctx, table, walk_key(&walk), value, audit_lines));
    }
    SET(sweep, type, sweep->type + 1);
    SET(sweep, from, BYTES_LIT(""));
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err sweep_tables(struct command_context *ctx, struct delegation_sweep *sweep)
{
    struct buf audit_lines = {0};
    enum err err = OK;
    unsigned rows_left = context_batch_size(ctx, SWEEP_ROWS / ROWS_PER_ITEM) * ROWS_PER_ITEM;
    while (err == OK && rows_left > 0 && sweep->type < DELEGATION_UNLISTED) {
        err = sweep_table(ctx, sweep, &rows_left, &audit_lines);
    }
    if (err == OK && audit_lines.len > 0) {
        struct id account;
        memcpy(account.b, ctx->key.ptr, sizeof account.b);
        err = audit_lines_store(ctx, account, buf_bytes(&audit_lines));
    }
    buf_free(&audit_lines);
    return err;
}

enum err delegation_sweep_continue(struct command_context *ctx, const void *in, struct reply *reply)
{
    struct delegation_sweep sweep = {0};
    struct auth_forgot out = {0};
    struct bytes value;
    (void)in;
    enum err err = rows_get(ctx->rows, TABLE_DELEGATION_SWEEP, ctx->key, &value);
    if (err == OK) {
        TRY(field_unpack(sweep_fields, arena_copy(ctx->arena, value), &sweep));
        TRY(sweep_tables(ctx, &sweep));
        FIELD_SET(auth_forgot_fields, &out, struct auth_forgot, more, sweep.type < DELEGATION_UNLISTED);
        err = out.more ? packed_row_put(ctx->rows, TABLE_DELEGATION_SWEEP, ctx->key, sweep_fields, &sweep)
                       : rows_del(ctx->rows, TABLE_DELEGATION_SWEEP, ctx->key);
    }
    reply_struct(reply, auth_forgot_fields, &out);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the request ---- */

enum { STEP_WAIT, STEP_SEND, STEP_CHECK };

static enum err await_revocation(struct procedure *p)
{
    struct change_state *st = p->state;
    st->sweeps = arena_alloc(p->arena, p->partitions * sizeof *st->sweeps);
    st->sweeps_len = p->partitions;
    for (unsigned i = 0; i < p->partitions; i++) {
        st->sweeps[i] = (struct parallel_command){.partition = i + 1, .in = &no_input};
    }
    if (!p->draining) {
        procedure_wait(p, REVOCATION_SPREAD_MS);
    }
    return OK;
}

static enum err send_sweeps(struct procedure *p)
{
    const struct change_state *st = p->state;
    procedure_commands(p, (struct parallel_commands){.kind = KIND_AUTH,
                                                     .op = AUTH_SWEEP,
                                                     .key = id_bytes(&st->account),
                                                     .list = st->sweeps,
                                                     .len = st->sweeps_len});
    return OK;
}

/* Keeps the partitions that have more to sweep. It reads no rows, so it is never undone. */
static enum err check_sweeps(struct procedure *p)
{
    struct change_state *st = p->state;
    size_t len = 0;
    for (size_t i = 0; i < st->sweeps_len; i++) {
        struct auth_forgot swept = {0};
        if (p->err != OK || st->sweeps[i].err != OK) {
            return reply_limit(
                p->reply, p->arena, ERR_TIMEOUT,
                "The change is stored, but has not reached all partitions yet: it will, without a retry");
        }
        TRY(field_unpack(auth_forgot_fields, st->sweeps[i].body, &swept));
        if (swept.more) {
            st->sweeps[len++] = st->sweeps[i];
        }
    }
    st->sweeps_len = len;
    if (len > 0) {
        procedure_goto(p, STEP_SEND);
    }
    return OK;
}

const struct step sweep_delegations_steps[] = {[STEP_WAIT] = {"wait", await_revocation, false},
                                               [STEP_SEND] = {"sweep", send_sweeps, false},
                                               [STEP_CHECK] = {"check", check_sweeps, true},
                                               {0}};

/* ---- the alarm ---- */

/* Returns when the oldest sweep is due. Rows last for seconds, so there are few. */
static int64_t find_oldest(struct rows *rows, struct id *out_account)
{
    struct walk walk = walk_of(rows, TABLE_DELEGATION_SWEEP, BYTES_NONE);
    struct bytes key, value;
    int64_t due_ms = INT64_MAX;
    for (unsigned i = 0; i < SWEEP_ROWS && walk_next(&walk, &key, &value) == OK; i++) {
        struct delegation_sweep sweep = {0};
        if (key.len == sizeof *out_account && field_unpack(sweep_fields, value, &sweep) == OK &&
            sweep.began_ms + LIMIT_SAGA_SWEEP_MS < due_ms) {
            due_ms = sweep.began_ms + LIMIT_SAGA_SWEEP_MS;
            memcpy(out_account->b, key.ptr, key.len);
        }
    }
    return due_ms;
}

int64_t delegation_sweeps_due(struct rows *rows)
{
    struct id account;
    return find_oldest(rows, &account);
}

static enum err finish_read(struct procedure *p)
{
    struct change_state *st = p->state;
    st->partition = ((const struct alarm_in *)p->in)->partition;
    procedure_read(p, st->partition);
    return OK;
}

static enum err finish_send(struct procedure *p)
{
    struct change_state *st = p->state;
    if (find_oldest(procedure_rows(p, st->partition), &st->account) <= p->now_ms) {
        procedure_command(p, KIND_AUTH, AUTH_SWEEP, (struct address){st->partition, id_bytes(&st->account)}, &no_input,
                          false);
    }
    return OK;
}

const struct step finish_sweep_steps[] = {{"read", finish_read, false}, {"sweep", finish_send, false}, {0}};
