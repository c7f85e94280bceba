/* Takes a former member, or a deleted list, out of the list's reminders.
 *
 * A list may have any number of reminders, so that needs several commands. Access ends with the first, which also
 * stores a row in TABLE_LIST_CLEANUP. Its key is the prefix of the remaining work in TABLE_LIST_ITEM, and an alarm
 * continues until that prefix is empty. */
#include "actors/reminders/list_ops.h"
#include "actors/reminders/listed.h"
#include "actors/services/page_budget.h"
#include "actors/shared/intersect.h"
#include "actors/shared/packed_row.h"
#include "actors/shared/steps.h"

enum { CLEANUP_STEP = 32 }; /* reminders in one command */

const struct field list_cleanup_in[] = {FIELD_ID(1, list_change, id, 0), FIELD_ID(4, list_change, account, 0),
                                        FIELDS_END};

static enum err find_next(struct rows *rows, const struct id_pair *key, struct id *reminder)
{
    return intersect_next(&(struct id_index){rows, TABLE_LIST_ITEM, id_pair_bytes(key)}, 1, reminder);
}

enum err list_cleanup_schedule(struct rows *rows, struct id list, struct id account)
{
    struct id_pair key = id_pair(account, list);
    enum err err = find_next(rows, &key, &(struct id){{0}});
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return rows_put(rows, TABLE_LIST_CLEANUP, id_pair_bytes(&key), BYTES_NONE);
}

enum err list_cleanup_step(struct command_context *ctx, struct id list, struct id account)
{
    struct id_pair key = id_pair(account, list);
    struct id id = {{0}};
    enum err err;
    if (!list_is_left_by(ctx->rows, list, account)) {
        return OK;
    }
    const unsigned size = context_batch_size(ctx, CLEANUP_STEP);
    for (unsigned done = 0; (err = find_next(ctx->rows, &key, &id)) == OK && done < size; done++) {
        struct reminder r = {0};
        TRY(record_load(ctx->rows, ctx->arena, TABLE_REMINDER, id_bytes(&id), reminder_fields, &r));
        TRY(listed_store(ctx, &r, r));
    }
    return err == ERR_NOT_FOUND ? rows_del(ctx->rows, TABLE_LIST_CLEANUP, id_pair_bytes(&key)) : err;
}

enum err list_cleanup_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct list_change *change = in;
    (void)reply;
    return list_cleanup_step(ctx, change->id, change->account);
}

/* ---- the alarm ---- */

int64_t list_cleanup_due(struct rows *rows)
{
    struct bytes key, value;
    return rows_seek_ge(rows, TABLE_LIST_CLEANUP, BYTES_NONE, &key, &value) == OK ? 0 : INT64_MAX;
}

static enum err send_step(struct procedure *p)
{
    const struct alarm_in *alarm = p->in;
    struct list_change *change = p->state;
    struct bytes key, value;
    struct id ids[2]; /* account, list */
    enum err err = rows_seek_ge(procedure_rows(p, alarm->partition), TABLE_LIST_CLEANUP, BYTES_NONE, &key, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (key.len != sizeof ids) {
        return ERR_CORRUPT;
    }
    memcpy(ids, key.ptr, sizeof ids);
    FIELD_SET(list_cleanup_in, change, struct list_change, account, ids[0]);
    FIELD_SET(list_cleanup_in, change, struct list_change, id, ids[1]);
    procedure_command(p, KIND_REMINDERS, LISTS_DO_CLEAN, (struct address){alarm->partition, id_bytes(&change->id)},
                      change, false);
    return OK;
}

const struct step list_cleanup_steps[] = {
    {"read", step_read_alarm_partition, false}, {"command", send_step, false}, {0}};
