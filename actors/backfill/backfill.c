/* The alarm that finds an incomplete index, and the command that extends it. */
#include "actors/backfill/backfill.h"

#include "actors/reminders/order.h"
#include "actors/services/page_budget.h"
#include "actors/shared/packed_row.h"
#include "actors/shared/steps.h"
#include "actors/spaces/direct_index.h"
#include "actors/spaces/notify.h"
#include "node/base/walk.h"

enum { STEP_ROWS = 100, STEP_BYTES = 1 << 20 }; /* of the source, in one command */

static const struct late_index *const indexes[] = {&reminder_order, &direct_index, &notify_index};

const struct field backfill_step_fields[] = {FIELD_INT(1, backfill_step, table, TABLE_FIRST, TABLE_LAST, 0),
                                             FIELD_INT(2, backfill_step, rows, 1, INT64_MAX, 0), FIELDS_END};

/* ---- the command ---- */

/* Reducers index what they write from now on, so the backfill ends at the present last key, however busy they are. */
static enum err find_last(struct rows *rows, uint8_t table, struct bytes *out)
{
    uint8_t end[sizeof(struct id)]; /* every source key begins with an id */
    struct bytes value;
    memset(end, 0xff, sizeof end);
    return rows_seek_lt(rows, table, bytes_of(end, sizeof end), out, &value);
}

static enum err extend(struct command_context *ctx, const struct late_index *index, int64_t rows_max)
{
    struct index_state before, after = {0};
    enum err err = index_state_load(ctx->rows, index, &before);
    TRY(err == ERR_NOT_FOUND ? find_last(ctx->rows, index->source, &before.last) : err);
    struct bytes last = arena_copy(ctx->arena, before.last), key, value;
    struct walk walk = walk_of(ctx->rows, index->source, BYTES_NONE);
    if (before.next.len > 0) {
        walk_begin(&walk, before.next);
    }
    size_t bytes = 0;
    for (int64_t done = 0; (err = walk_next(&walk, &key, &value)) == OK && bytes_cmp(key, last) <= 0; done++) {
        if (done >= rows_max || bytes >= STEP_BYTES) {
            FIELD_SET(index_state_fields, &after, struct index_state, next, key);
            FIELD_SET(index_state_fields, &after, struct index_state, last, last);
            break;
        }
        bytes += value.len;
        TRY(index->add(ctx->rows, key, value));
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return packed_row_put(ctx->rows, TABLE_INDEX_STATE, bytes_of(&index->table, 1), index_state_fields, &after);
}

static enum err step_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct backfill_step *in = raw;
    (void)reply;
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        if (indexes[i]->table == in->table) {
            return extend(ctx, indexes[i], in->rows);
        }
    }
    return ERR_BAD_REQUEST;
}

static unsigned step_items(const void *in)
{
    return (unsigned)((const struct backfill_step *)in)->rows;
}

/* ---- the alarm ---- */

static const struct late_index *find_incomplete(struct rows *rows)
{
    for (size_t i = 0; i < ARRAY_LEN(indexes); i++) {
        bool is_complete = false;
        if (index_is_complete(rows, indexes[i], &is_complete) == OK && !is_complete) {
            return indexes[i];
        }
    }
    return NULL;
}

static int64_t due(struct rows *rows)
{
    return find_incomplete(rows) != NULL ? 0 : INT64_MAX;
}

static enum err send_step(struct procedure *p)
{
    const struct alarm_in *in = p->in;
    struct backfill_step *step = p->state;
    const struct late_index *index = find_incomplete(procedure_rows(p, in->partition));
    if (index != NULL) {
        FIELD_SET(backfill_step_fields, step, struct backfill_step, table, index->table);
        const struct batch_size_request request = {KIND_BACKFILL, BACKFILL_STEP, in->partition, STEP_ROWS};
        FIELD_SET(backfill_step_fields, step, struct backfill_step, rows, procedure_batch_size(p, request));
        procedure_command(p, KIND_BACKFILL, BACKFILL_STEP, (struct address){in->partition, BYTES_LIT("backfill")}, step,
                          false);
    }
    return OK;
}

static const struct step steps[] = {{"read", step_read_alarm_partition, false}, {"command", send_step, false}, {0}};
static const struct op ops[] = {{.tag = BACKFILL_RUN,
                                 .type = OP_PROCEDURE,
                                 .name = "backfill",
                                 .state_size = sizeof(struct backfill_step),
                                 .steps = steps,
                                 .since = 3},
                                {.tag = BACKFILL_STEP,
                                 .type = OP_COMMAND,
                                 .name = "backfill_step",
                                 .in = backfill_step_fields,
                                 .in_size = sizeof(struct backfill_step),
                                 .reduce = step_reduce,
                                 .background = {.pages_each = 2, .items = step_items},
                                 .since = 3},
                                {0}};
static const struct table tables[] = {{TABLE_INDEX_STATE, "index_states", false, .bound = "one for each late index"},
                                      {0}};
static const struct alarm alarms[] = {{.name = "backfill", .op = BACKFILL_RUN, .due = due}, {0}};

const struct kind backfill_kind = {
    .id = KIND_BACKFILL, .name = "backfill", .tables = tables, .ops = ops, .alarms = alarms};
