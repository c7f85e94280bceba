/* Gathers follow-ups at their source, applies them at their targets, and erases them. */
#include "actors/events/follow_up_delivery.h"

#include <sys/param.h>

#include "actors/services/page_budget.h"
#include "actors/shared/audit_lines.h"

enum {
    BATCH_ROWS = 16, /* few, because each has the budget of a command */
    BATCH_BYTES = 256 * 1024,
    ROUNDS_MAX = 64,
    SEARCH_ROWS = 1024,
    RESUME_AFTER_MS = 250 /* until then the alarm would usually repeat the request's work */
};

static const char actor_key[] = "follow-ups";

const struct field follow_up_batch_fields[] = {FIELD_INT(1, follow_up_batch, source, 0, ID_PARTITION_MAX, 0),
                                               {FIELD_AT(TYPE_OBJECTS, 2, follow_up_batch, follow_ups, 0),
                                                .sub = follow_up_fields, .sub_size = sizeof(struct follow_up)},
                                               FIELDS_END};

unsigned follow_up_batch_items(const void *in)
{
    return batch_count_objects(((const struct follow_up_batch *)in)->follow_ups);
}

/* ---- reducers ---- */

enum err follow_ups_apply_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct follow_up_batch *in = raw;
    unsigned prefix = OUTBOX_FOLLOW_UPS + (unsigned)in->source;
    struct bytes rest = in->follow_ups, item;
    uint64_t last;
    (void)reply;
    TRY(inbox_load(ctx->rows, prefix, &last));
    while (field_objects_next(&rest, &item)) {
        struct follow_up row = {0};
        if (field_unpack(follow_up_fields, item, &row) == OK && (uint64_t)row.number > last) {
            last = (uint64_t)row.number;
            TRY(follow_up_apply(ctx, &row));
            TRY(inbox_store(ctx->rows, prefix, last));
        }
    }
    return OK;
}

/* ---- reading the outbox ---- */

/* Finds the first partition from *target on that has follow-ups, and the oldest of them. Errors: ERR_NOT_FOUND. */
static enum err next_target(struct rows *rows, unsigned *target, struct follow_up *out_oldest)
{
    struct outbox_key from = outbox_key(OUTBOX_FOLLOW_UPS + *target, 0);
    struct bytes key, value;
    TRY(rows_seek_ge(rows, TABLE_OUTBOX, outbox_key_bytes(&from), &key, &value));
    if (outbox_key_prefix(key) >= OUTBOX_AUDIT) {
        return ERR_NOT_FOUND;
    }
    *target = outbox_key_prefix(key) - OUTBOX_FOLLOW_UPS;
    *out_oldest = (struct follow_up){0};
    return field_unpack(follow_up_fields, value, out_oldest);
}

/* Finds the number of the last follow-up that a log entry has stored for the target. The search begins at the newest,
 * since a target that is down may have many. If it gives up, its result is too high, which only delivers more.
 * Errors: ERR_NOT_FOUND. */
static enum err find_last_of_entry(struct rows *rows, unsigned target, uint64_t index, uint64_t *out_number)
{
    *out_number = UINT64_MAX;
    for (unsigned n = 0; n < SEARCH_ROWS; n++) {
        struct outbox_key before = outbox_key(OUTBOX_FOLLOW_UPS + target, *out_number);
        struct follow_up row = {0};
        struct bytes key, value;
        TRY(rows_seek_lt(rows, TABLE_OUTBOX, outbox_key_bytes(&before), &key, &value));
        if (outbox_key_prefix(key) != OUTBOX_FOLLOW_UPS + target) {
            return ERR_NOT_FOUND;
        }
        TRY(field_unpack(follow_up_fields, value, &row));
        *out_number = outbox_key_number(key);
        if ((uint64_t)row.index <= index) {
            return (uint64_t)row.index == index ? OK : ERR_NOT_FOUND;
        }
    }
    return OK;
}

/* The follow-ups of a pair of partitions, up to the number `last`. */
struct follow_up_span {
    unsigned source, target;
    uint64_t last;
    unsigned batch_rows;
};

/* Gathers the oldest of them. Sets *has_more if some do not fit. */
static enum err gather_batch(struct procedure *p, struct follow_up_span span, struct outbox_batch *out, bool *has_more)
{
    struct rows *rows = procedure_rows(p, span.source);
    struct buf objects = {0};
    struct bytes value;
    uint64_t number = 0;
    unsigned count = 0;
    enum err err;
    while ((err = outbox_seek(rows, OUTBOX_FOLLOW_UPS + span.target, &number, &value)) == OK && number <= span.last) {
        struct follow_up row = {0};
        if (count++ == span.batch_rows || objects.len >= BATCH_BYTES) {
            *has_more = true;
            break;
        }
        err = field_unpack(follow_up_fields, value, &row);
        if (err != OK) {
            break;
        }
        field_objects_add(&objects, follow_up_fields, &row);
        out->last_number = number++;
    }
    if (objects.len > 0) {
        struct follow_up_batch *batch = arena_zalloc(p->arena, sizeof *batch);
        out->in = batch;
        out->bytes = objects.len;
        FIELD_SET(follow_up_batch_fields, batch, struct follow_up_batch, source, span.source);
        FIELD_SET(follow_up_batch_fields, batch, struct follow_up_batch, follow_ups,
                  arena_copy(p->arena, buf_bytes(&objects)));
    }
    buf_free(&objects);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err add_batch(struct procedure *p, unsigned target, uint64_t last)
{
    struct follow_up_delivery *st = p->state;
    struct outbox_batch batch = {0};
    TRY(gather_batch(p, (struct follow_up_span){st->request.source, target, last, BATCH_ROWS}, &batch, &st->has_more));
    if (batch.in != NULL) {
        st->batches[st->len] = (struct parallel_command){.partition = target, .in = batch.in};
        st->last_keys[st->len++] = outbox_key(OUTBOX_FOLLOW_UPS + target, batch.last_number);
    }
    return OK;
}

static enum err add_batches_of_entry(struct procedure *p, struct rows *rows, uint64_t index)
{
    struct follow_up oldest;
    enum err err;
    for (unsigned target = 0; (err = next_target(rows, &target, &oldest)) == OK && target <= p->partitions; target++) {
        uint64_t last;
        err = find_last_of_entry(rows, target, index, &last);
        if (err != ERR_NOT_FOUND) {
            TRY(err);
            TRY(add_batch(p, target, last));
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the procedure ---- */

enum { STEP_BEGIN, STEP_GATHER, STEP_SEND, STEP_SENT, STEP_AWAIT_SYSTEM, STEP_FLUSH, STEP_ERASE, STEP_ERASED };

static enum err begin(struct procedure *p)
{
    struct follow_up_delivery *st = p->state;
    st->request = *(const struct follow_up_request *)p->in;
    if (st->request.has_follow_ups) {
        procedure_applied(p, st->request.source, st->request.index);
    } else {
        procedure_goto(p, STEP_FLUSH);
    }
    return OK;
}

static enum err gather(struct procedure *p)
{
    struct follow_up_delivery *st = p->state;
    struct rows *rows = procedure_rows(p, st->request.source);
    st->batches = arena_zalloc(p->arena, (p->partitions + 1) * sizeof *st->batches);
    st->last_keys = arena_zalloc(p->arena, (p->partitions + 1) * sizeof *st->last_keys);
    st->len = st->delivered = 0;
    st->has_more = false;
    st->system_index = 0;
    if (st->request.index == 0) {
        return add_batch(p, st->request.target, UINT64_MAX);
    }
    return add_batches_of_entry(p, rows, st->request.index);
}

/* A single batch is an ordinary command, so that admission control sees which partition the request waits for. */
static enum err send_batches(struct procedure *p)
{
    const struct follow_up_delivery *st = p->state;
    struct bytes key = bytes_str(actor_key);
    if (st->len == 1) {
        procedure_command(p, KIND_EVENTS, FOLLOW_UPS_APPLY, (struct address){st->batches->partition, key},
                          st->batches->in, false);
    } else if (st->len > 1) {
        procedure_commands(p, (struct parallel_commands){KIND_EVENTS, FOLLOW_UPS_APPLY, key, st->batches, st->len});
    }
    return OK;
}

static enum err sent(struct procedure *p)
{
    struct follow_up_delivery *st = p->state;
    if (st->len == 1) {
        st->batches->err = p->err;
        st->batches->index = p->answer.index;
    }
    for (unsigned i = 0; i < st->len; i++) {
        const struct parallel_command *batch = &st->batches[i];
        if (batch->err != OK) {
            st->failure = batch->err;
            procedure_goto(p, STEP_FLUSH);
            continue;
        }
        if (batch->partition == 0) {
            st->system_index = batch->index;
        }
        st->last_keys[st->delivered++] = st->last_keys[i];
    }
    return OK;
}

/* A node checks tokens against its own replica of the system partition. An ordinary command to that partition waits for
 * the replica by itself where it must; a parallel one does not. */
static enum err await_system(struct procedure *p)
{
    const struct follow_up_delivery *st = p->state;
    if (st->request.awaits_system || (st->len > 1 && st->system_index != 0)) {
        procedure_applied(p, 0, st->system_index);
    }
    return OK;
}

static enum err flush_audit(struct procedure *p)
{
    const struct follow_up_delivery *st = p->state;
    if (st->request.erases_audit) {
        procedure_ask(p, SERVICE_AUDIT_FLUSH, NULL);
    }
    return OK;
}

static enum err erase(struct procedure *p)
{
    struct follow_up_delivery *st = p->state;
    if (st->failure == OK && !st->has_more) {
        p->reply->status = FOLLOW_UPS_APPLIED;
    }
    st->receipt = (struct outbox_receipt){0};
    if (st->delivered > 0) {
        FIELD_SET(outbox_receipt_fields, &st->receipt, struct outbox_receipt, delivered,
                  bytes_of(st->last_keys, st->delivered * sizeof *st->last_keys));
    }
    if (st->request.erases_audit) {
        st->audit_key = outbox_key(OUTBOX_AUDIT, st->request.index);
        FIELD_SET(outbox_receipt_fields, &st->receipt, struct outbox_receipt, logged, outbox_key_bytes(&st->audit_key));
    }
    if (st->delivered > 0 || st->request.erases_audit) {
        procedure_command(p, KIND_EVENTS, OUTBOX_ERASE, (struct address){st->request.source, BYTES_LIT("outbox")},
                          &st->receipt, false);
    }
    return OK;
}

static enum err erased(struct procedure *p)
{
    struct follow_up_delivery *st = p->state;
    if (st->failure != OK || !st->has_more) {
        return st->failure;
    }
    if (++st->rounds == ROUNDS_MAX) {
        return ERR_TIMEOUT;
    }
    procedure_applied(p, st->request.source, p->answer.index);
    procedure_goto(p, STEP_GATHER);
    return OK;
}

const struct step follow_ups_deliver_steps[] = {[STEP_BEGIN] = {"begin", begin, false},
                                                [STEP_GATHER] = {"gather", gather, false},
                                                [STEP_SEND] = {"send", send_batches, false},
                                                [STEP_SENT] = {"sent", sent, true},
                                                [STEP_AWAIT_SYSTEM] = {"await_system", await_system, false},
                                                [STEP_FLUSH] = {"flush", flush_audit, false},
                                                [STEP_ERASE] = {"erase", erase, false},
                                                [STEP_ERASED] = {"erased", erased, false},
                                                {0}};

/* ---- the alarm ---- */

int64_t follow_ups_due(struct rows *rows)
{
    struct follow_up oldest;
    int64_t due_ms = INT64_MAX;
    for (unsigned target = 0; next_target(rows, &target, &oldest) == OK; target++) {
        due_ms = MIN(due_ms, oldest.stored_ms + RESUME_AFTER_MS);
    }
    return due_ms;
}

/* Leaves a target to its request while all of its follow-ups are new. */
static enum err gather_overdue(struct procedure *p, struct rows *rows, unsigned target, struct outbox_batch *out)
{
    const struct alarm_in *in = p->in;
    struct follow_up oldest;
    bool has_more = false;
    TRY(next_target(rows, &target, &oldest));
    if (p->now_ms < oldest.stored_ms + RESUME_AFTER_MS) {
        return OK;
    }
    const unsigned size =
        procedure_batch_size(p, (struct batch_size_request){KIND_EVENTS, FOLLOW_UPS_APPLY, target, BATCH_ROWS});
    TRY(gather_batch(p, (struct follow_up_span){in->partition, target, UINT64_MAX, size}, out, &has_more));
    out->has_more = has_more;
    return OK;
}

static enum err begin_round(struct procedure *p)
{
    static const struct outbox_delivery follow_ups = {OUTBOX_FOLLOW_UPS, FOLLOW_UPS_APPLY, actor_key, gather_overdue};
    return outbox_round_begin(p, &follow_ups);
}

const struct step follow_ups_resume_steps[] = {{"begin", begin_round, false}, {0}};
