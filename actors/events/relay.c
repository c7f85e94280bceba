#include "actors/events/relay.h"

#include "actors/events/limits.h"
#include "actors/events/log.h"
#include "actors/services/leaders.h"
#include "actors/shared/audit_lines.h"
#include "actors/shared/follow_up_row.h"
#include "actors/shared/steps.h"
#include "node/base/limits.h"
#include "node/base/walk.h"

enum { RELAY_BYTES = 256 * 1024 };
/* The first parcels of relay_append stay small, because each item rewrites its parcel. */
enum { SMALL_PARCELS = 128, SMALL_PARCEL_BYTES = 1500 };

struct parcel {
    struct fieldset set;
    struct id account;
    int64_t type;
    struct bytes data;
};
static const struct field parcel_fields[] = {FIELD_ID(1, parcel, account, 0), FIELD_INT(2, parcel, type, 1, 255, 0),
                                             FIELD_BLOB(3, parcel, data, LIMIT_COMMAND_BYTES), FIELDS_END};
const struct field relay_deliver_fields[] = {FIELD_INT(1, relay_deliver, source, 1, ID_PARTITION_MAX, 0),
                                             FIELD_INT(2, relay_deliver, last, 1, INT64_MAX, 0),
                                             FIELD_BLOB(3, relay_deliver, rows, 8 * LIMIT_BODY_BYTES), FIELDS_END};
const struct field relay_delivered_fields[] = {FIELD_INT(1, relay_delivered, target, 1, ID_PARTITION_MAX, 0),
                                               FIELD_INT(2, relay_delivered, last, 1, INT64_MAX, 0), FIELDS_END};

static enum err put(struct command_context *ctx, uint64_t number, struct id account, uint8_t type, struct bytes data)
{
    struct parcel parcel = {0};
    struct buf packed = {0};
    FIELD_SET(parcel_fields, &parcel, struct parcel, account, account);
    FIELD_SET(parcel_fields, &parcel, struct parcel, type, type);
    FIELD_SET(parcel_fields, &parcel, struct parcel, data, data);
    field_pack(&packed, parcel_fields, &parcel);
    struct outbox_key key = outbox_key(id_partition(account), number);
    enum err err = rows_put(ctx->rows, TABLE_OUTBOX, outbox_key_bytes(&key), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err relay_send(struct command_context *ctx, struct id account, uint8_t type, struct bytes data)
{
    if (!id_is_placed(account, ctx->partitions)) {
        return OK; /* nobody is there: as a parcel for an account that is gone, it is dropped */
    }
    return put(ctx, outbox_next_number(ctx), account, type, data);
}

enum err relay_append(struct command_context *ctx, unsigned partition, uint8_t type, struct bytes items)
{
    uint64_t first = outbox_first_number(ctx) + RELAY_SENDS, end = outbox_first_number(ctx) + OUTBOX_COMMAND_NUMBERS,
             number = first;
    struct outbox_key after = outbox_key(partition, end);
    struct id nobody = id_make(0, partition, 0);
    struct parcel last = {0};
    struct bytes key, value;
    struct buf data = {0};
    if (!id_is_placed(nobody, ctx->partitions)) {
        return OK;
    }
    enum err err = rows_seek_lt(ctx->rows, TABLE_OUTBOX, outbox_key_bytes(&after), &key, &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK && outbox_key_prefix(key) == partition && outbox_key_number(key) >= first) {
        number = outbox_key_number(key);
        TRY(field_unpack(parcel_fields, value, &last));
        bool is_full = last.data.len >= (number - first < SMALL_PARCELS ? SMALL_PARCEL_BYTES : RELAY_BYTES);
        number += is_full;
        CHECK(last.type == type && number < end);
        buf_add_bytes(&data, is_full ? BYTES_NONE : last.data);
    }
    buf_add_bytes(&data, items);
    err = put(ctx, number, nobody, type, buf_bytes(&data));
    buf_free(&data);
    return err;
}

enum err relay_send_record(struct command_context *ctx, struct id account, uint8_t type, const struct field *fields,
                           const void *record)
{
    struct buf packed = {0};
    field_pack(&packed, fields, record);
    enum err err = relay_send(ctx, account, type, buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

int64_t relay_due(struct rows *rows)
{
    struct bytes key, value;
    enum err err = rows_seek_ge(rows, TABLE_OUTBOX, BYTES_NONE, &key, &value);
    return err == OK && outbox_key_prefix(key) < OUTBOX_FOLLOW_UPS ? 0 : INT64_MAX;
}

/* ---- the procedure ---- */

enum { STEP_DELIVER = 1 };

/* Gathers what the first target from that key on is to get. */
static enum err gather(struct procedure *p, struct rows *rows, struct bytes from, struct buf *out)
{
    struct relay_state *st = p->state;
    struct bytes key, value;
    struct outbox_key next;
    enum err err = OK;
    for (unsigned n = 0; n < LIMIT_RELAY_BATCH && out->len < RELAY_BYTES; n++) {
        err = rows_seek_ge(rows, TABLE_OUTBOX, from, &key, &value);
        if (err != OK || (n > 0 && outbox_key_prefix(key) != st->target)) {
            break;
        }
        uint64_t number = outbox_key_number(key);
        uint32_t len = (uint32_t)value.len;
        st->target = outbox_key_prefix(key);
        FIELD_SET(relay_deliver_fields, &st->deliver, struct relay_deliver, last, (int64_t)number);
        buf_add(out, &number, sizeof number);
        buf_add(out, &len, sizeof len);
        buf_add_bytes(out, value);
        next = outbox_key(st->target, number + 1);
        from = outbox_key_bytes(&next);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Finds the first target from that one on which has rows and a leader. Errors: ERR_NOT_FOUND; *out_passed says then
 * whether targets without a leader have rows. */
static enum err find_target(struct procedure *p, struct rows *rows, unsigned *target, bool *out_passed)
{
    for (;; ++*target) {
        struct bytes key, value;
        struct outbox_key from = outbox_key(*target, 0);
        TRY(rows_seek_ge(rows, TABLE_OUTBOX, outbox_key_bytes(&from), &key, &value));
        *target = outbox_key_prefix(key);
        if (*target >= OUTBOX_FOLLOW_UPS) {
            return ERR_NOT_FOUND;
        }
        if (!procedure_is_unreachable(p, *target)) {
            return OK;
        }
        *out_passed = true;
    }
}

static enum err deliver(struct procedure *p)
{
    const struct alarm_in *in = p->in;
    struct relay_state *st = p->state;
    struct buf rows = {0};
    uint64_t chance;
    p->services->random(p, &chance, sizeof chance);
    /* From any target on: one that takes nothing at the moment does not hold up the others. The run goes on with the
     * later ones. */
    bool goes_on = st->target != 0;
    unsigned target = goes_on ? st->target + 1 : 1 + (unsigned)(chance % p->partitions);
    struct rows *outbox = procedure_rows(p, in->partition);
    bool passed = false;
    enum err err = find_target(p, outbox, &target, &passed);
    if (err == ERR_NOT_FOUND && goes_on) {
        return procedure_done(p);
    }
    if (err == ERR_NOT_FOUND) {
        target = 0;
        err = find_target(p, outbox, &target, &passed);
    }
    if (err == ERR_NOT_FOUND) {
        return passed ? ERR_NO_QUORUM : procedure_done(p); /* after an error the alarm pauses */
    }
    TRY(err);
    struct outbox_key start = outbox_key(target, 0);
    err = gather(p, outbox, outbox_key_bytes(&start), &rows);
    struct bytes copy = arena_copy(p->arena, buf_bytes(&rows));
    buf_free(&rows);
    TRY(err);
    FIELD_SET(relay_deliver_fields, &st->deliver, struct relay_deliver, source, (int64_t)in->partition);
    FIELD_SET(relay_deliver_fields, &st->deliver, struct relay_deliver, rows, copy);
    procedure_command(p, KIND_EVENTS, RELAY_DELIVER, (struct address){st->target, BYTES_LIT("inbox")}, &st->deliver,
                      false);
    return OK;
}

static enum err delivered(struct procedure *p)
{
    const struct alarm_in *in = p->in;
    struct relay_state *st = p->state;
    FIELD_SET(relay_delivered_fields, &st->delivered, struct relay_delivered, target, (int64_t)st->target);
    FIELD_SET(relay_delivered_fields, &st->delivered, struct relay_delivered, last, st->deliver.last);
    procedure_command(p, KIND_EVENTS, RELAY_DELIVERED, (struct address){in->partition, BYTES_LIT("outbox")},
                      &st->delivered, false);
    procedure_goto(p, STEP_DELIVER);
    return OK;
}

const struct step relay_steps[] = {
    {"look", step_read_alarm_partition, false}, {"deliver", deliver, false}, {"delivered", delivered, false}, {0}};

/* ---- at the target ---- */

static bool is_whole(struct bytes rows)
{
    while (rows.len > 0) {
        uint32_t len, head = sizeof(uint64_t) + sizeof len;
        if (rows.len < head) {
            return false;
        }
        memcpy(&len, rows.ptr + sizeof(uint64_t), sizeof len);
        if (len > rows.len - head) {
            return false;
        }
        rows = bytes_of(rows.ptr + head + len, rows.len - head - len);
    }
    return true;
}

/* One that is refused would hold up all that comes behind it, for ever: it is dropped. */
static enum err carry_out(struct command_context *ctx, const struct parcel *parcel)
{
    const struct parcel_type *type = parcel_type_find(parcel->type);
    if (type == NULL) {
        return event_log_add(ctx, parcel->account, parcel->type, parcel->data);
    }
    enum err err = type->take(ctx, parcel->account, parcel->data);
    return err_status(err) < 500 ? OK : err;
}

/* The first of the rows, which begin behind it afterwards. */
static enum err take(struct command_context *ctx, struct bytes *rows, uint64_t taken)
{
    struct parcel parcel = {0};
    uint64_t number;
    uint32_t len;
    memcpy(&number, rows->ptr, sizeof number);
    memcpy(&len, rows->ptr + sizeof number, sizeof len);
    struct bytes packed = bytes_of(rows->ptr + sizeof number + sizeof len, len);
    *rows = bytes_of(packed.ptr + len, rows->len - sizeof number - sizeof len - len);
    if (number <= taken) {
        return OK;
    }
    TRY(field_unpack(parcel_fields, packed, &parcel));
    return carry_out(ctx, &parcel);
}

enum err relay_deliver_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct relay_deliver *in = raw;
    struct bytes rest = in->rows;
    uint64_t taken;
    (void)reply;
    if (!is_whole(rest)) {
        return ERR_BAD_REQUEST; /* of another version */
    }
    TRY(inbox_load(ctx->rows, (unsigned)in->source, &taken));
    while (rest.len > 0) {
        TRY(take(ctx, &rest, taken));
    }
    if ((uint64_t)in->last <= taken) {
        return OK;
    }
    return inbox_store(ctx->rows, (unsigned)in->source, (uint64_t)in->last);
}

/* ---- at the source again ---- */

enum err relay_delivered_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct relay_delivered *in = raw;
    (void)reply;
    return outbox_erase(ctx->rows, (unsigned)in->target, (uint64_t)in->last);
}

/* ---- invariants ---- */

static enum err check_row(struct bytes key, struct bytes value)
{
    if (outbox_key_prefix(key) == OUTBOX_AUDIT) {
        return field_unpack(audit_record_fields, value, &(struct audit_record){0});
    }
    if (outbox_key_prefix(key) >= OUTBOX_FOLLOW_UPS) {
        struct follow_up follow_up = {0};
        TRY(field_unpack(follow_up_fields, value, &follow_up));
        return (uint64_t)follow_up.number == outbox_key_number(key) ? OK : ERR_CORRUPT;
    }
    struct parcel parcel = {0};
    TRY(field_unpack(parcel_fields, value, &parcel));
    return id_partition(parcel.account) == outbox_key_prefix(key) ? OK : ERR_CORRUPT;
}

enum err relay_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_OUTBOX, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        TRY(key.len == sizeof(struct outbox_key) ? check_row(key, value) : ERR_CORRUPT);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
