/* Chooses the batches of an outbox round, and erases delivered rows. */
#include "actors/events/outbox_round.h"

#include "actors/services/leaders.h"
#include "actors/services/outbox_sender.h"
#include "actors/shared/steps.h"

enum { ROUND_BYTES = 1 << 20 }; /* further targets wait for the next round */

const struct field outbox_receipt_fields[] = {FIELD_BLOB(1, outbox_receipt, delivered, 0),
                                              FIELD_BLOB(2, outbox_receipt, logged, 0), FIELDS_END};
const struct field relay_delivered_fields[] = {FIELD_INT(1, relay_delivered, target, 1, ID_PARTITION_MAX, 0),
                                               FIELD_INT(2, relay_delivered, last, 1, INT64_MAX, 0), FIELDS_END};

/* ---- reducers ---- */

enum err outbox_erase_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct outbox_receipt *in = raw;
    const size_t size = sizeof(struct outbox_key);
    (void)reply;
    for (size_t at = 0; at + size <= in->delivered.len; at += size) {
        struct bytes key = bytes_of(in->delivered.ptr + at, size);
        TRY(outbox_erase(ctx->rows, outbox_key_prefix(key), outbox_key_number(key)));
    }
    for (size_t at = 0; at + size <= in->logged.len; at += size) {
        enum err err = rows_del(ctx->rows, TABLE_OUTBOX, bytes_of(in->logged.ptr + at, size));
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    return OK;
}

enum err relay_delivered_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct relay_delivered *in = raw;
    (void)reply;
    return outbox_erase(ctx->rows, (unsigned)in->target, (uint64_t)in->last);
}

/* ---- the procedure ---- */

static struct outbox_source source_of(const struct procedure *p)
{
    const struct outbox_round *round = p->state;
    return (struct outbox_source){((const struct alarm_in *)p->in)->partition,
                                  round->delivery->range == OUTBOX_FOLLOW_UPS};
}

/* The targets that have rows, without those that can neither get a batch nor have one erased. */
struct round_targets {
    unsigned *ready;
    struct outbox_key *delivered; /* the last acknowledged row of each target that is not erased yet */
    size_t ready_len, delivered_len;
};

static enum err find_targets(struct procedure *p, struct round_targets *out)
{
    const unsigned range = ((const struct outbox_round *)p->state)->delivery->range;
    struct rows *rows = procedure_rows(p, source_of(p).partition);
    *out = (struct round_targets){.ready = arena_alloc(p->arena, (p->partitions + 1) * sizeof *out->ready),
                                  .delivered = arena_alloc(p->arena, (p->partitions + 1) * sizeof *out->delivered)};
    for (unsigned partition = 0;; partition++) {
        struct outbox_key from = outbox_key(range + partition, 0);
        struct bytes oldest, value;
        enum err err = rows_seek_ge(rows, TABLE_OUTBOX, outbox_key_bytes(&from), &oldest, &value);
        if (err != OK || outbox_key_prefix(oldest) > range + p->partitions) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        partition = outbox_key_prefix(oldest) - range;
        struct outbox_target target = procedure_outbox_target(p, source_of(p), partition);
        if (outbox_key_number(oldest) <= target.acknowledged) {
            out->delivered[out->delivered_len++] = outbox_key(range + partition, target.acknowledged);
        } else if (!target.is_busy && !procedure_is_unreachable(p, partition)) {
            out->ready[out->ready_len++] = partition;
        }
    }
}

/* Begins at a random target, so that full rounds starve none. */
static enum err send_batches(struct procedure *p)
{
    struct outbox_round *round = p->state;
    const struct outbox_delivery *delivery = round->delivery;
    struct round_targets targets;
    TRY(find_targets(p, &targets));
    if (targets.ready_len == 0) {
        return targets.delivered_len == 0 ? procedure_done(p) : OK;
    }
    struct outbox_batches batches = {
        .source = source_of(p),
        .commands = {.kind = KIND_EVENTS,
                     .op = delivery->op,
                     .key = bytes_str(delivery->actor_key),
                     .list = arena_alloc(p->arena, targets.ready_len * sizeof(struct parallel_command))},
        .last_numbers = arena_alloc(p->arena, targets.ready_len * sizeof(uint64_t))};
    uint32_t first = 0;
    p->services->random(p, &first, sizeof first);
    for (size_t i = 0, bytes = 0; i < targets.ready_len && bytes < ROUND_BYTES; i++) {
        unsigned target = targets.ready[(first + i) % targets.ready_len];
        struct outbox_batch batch = {0};
        TRY(delivery->gather(p, procedure_rows(p, batches.source.partition), target, &batch));
        if (batch.in != NULL) {
            batches.commands.list[batches.commands.len] =
                (struct parallel_command){.partition = target, .in = batch.in, .op = batch.op};
            batches.last_numbers[batches.commands.len++] = batch.last_number;
            bytes += batch.bytes;
            round->has_more |= batch.has_more;
        }
    }
    if (batches.commands.len > 0) {
        procedure_outbox_send(p, &batches);
    }
    return OK;
}

static void erase_one_target(struct procedure *p, struct address outbox, struct bytes key)
{
    struct relay_delivered *in = arena_zalloc(p->arena, sizeof *in);
    FIELD_SET(relay_delivered_fields, in, struct relay_delivered, target, outbox_key_prefix(key));
    FIELD_SET(relay_delivered_fields, in, struct relay_delivered, last, (int64_t)outbox_key_number(key));
    procedure_command(p, KIND_EVENTS, RELAY_DELIVERED, outbox, in, false);
}

static enum err erase(struct procedure *p)
{
    struct outbox_round *round = p->state;
    struct address outbox = {source_of(p).partition, BYTES_LIT("outbox")};
    struct round_targets targets;
    TRY(find_targets(p, &targets));
    if (targets.delivered_len == 0) {
        return OK;
    }
    if (round->has_more) {
        *((const struct alarm_in *)p->in)->more = true;
    }
    if (round->delivery->range == OUTBOX_PARCELS && targets.delivered_len == 1) {
        erase_one_target(p, outbox, outbox_key_bytes(&targets.delivered[0]));
        return OK;
    }
    FIELD_SET(outbox_receipt_fields, &round->receipt, struct outbox_receipt, delivered,
              bytes_of(targets.delivered, targets.delivered_len * sizeof *targets.delivered));
    procedure_command(p, KIND_EVENTS, OUTBOX_ERASE, outbox, &round->receipt, false);
    return OK;
}

static const struct step steps[] = {{"send", send_batches, false}, {"erase", erase, false}, {0}};

enum err outbox_round_begin(struct procedure *p, const struct outbox_delivery *delivery)
{
    ((struct outbox_round *)p->state)->delivery = delivery;
    procedure_chain(p, steps);
    return step_read_alarm_partition(p);
}
