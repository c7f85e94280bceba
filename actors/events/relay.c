#include "actors/events/relay.h"

#include "actors/events/limits.h"
#include "actors/events/log.h"
#include "actors/services/leaders.h"
#include "actors/shared/steps.h"
#include "node/base/endian.h"
#include "node/base/limits.h"
#include "node/base/walk.h"

/* TABLE_OUTBOX: target partition (2) | number (8) -> what is for it. TABLE_INBOX: source partition (2) -> the last
 * number taken. Numbers are made of order_ms, so that they rise for ever, also behind a restored backup. */
enum { KEY_BYTES = 10, SEQUENCE_MAX = 256, RELAY_BYTES = 256 * 1024 };
/* A command has COMMAND_NUMBERS for each target; those from RELAY_SENDS on are for relay_append. Its first parcels stay
 * small, because each item rewrites its parcel. */
enum { COMMAND_NUMBERS = 8192, SMALL_PARCELS = 128, SMALL_PARCEL_BYTES = 1500 };
_Static_assert(LIMIT_STAMPED < SEQUENCE_MAX, "the commands of a stamp are told apart");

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

struct outbox_key {
    uint8_t b[KEY_BYTES];
};

static struct outbox_key outbox_key(unsigned target, uint64_t number)
{
    struct outbox_key key;
    put_be(key.b, 2, target);
    put_be(key.b + 2, 8, number);
    return key;
}

static struct bytes key_bytes(const struct outbox_key *key)
{
    return bytes_of(key->b, sizeof key->b);
}

static unsigned key_target(struct bytes key)
{
    return (unsigned)get_be(key.ptr, 2);
}

/* The last number taken from a source; 0: none yet. */
static enum err inbox_load(struct rows *rows, struct bytes key, uint64_t *out)
{
    struct bytes value;
    *out = 0;
    enum err err = rows_get(rows, TABLE_INBOX, key, &value);
    if (err == OK) {
        TRY(value.len == sizeof *out ? OK : ERR_CORRUPT);
        memcpy(out, value.ptr, sizeof *out);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static uint64_t first_number(const struct command_context *ctx)
{
    CHECK(ctx->sequence < SEQUENCE_MAX);
    return ((uint64_t)ctx->order_ms * SEQUENCE_MAX + ctx->sequence) * COMMAND_NUMBERS;
}

static enum err put(struct command_context *ctx, uint64_t number, struct id account, uint8_t type, struct bytes data)
{
    struct parcel parcel = {0};
    struct buf packed = {0};
    FIELD_SET(parcel_fields, &parcel, struct parcel, account, account);
    FIELD_SET(parcel_fields, &parcel, struct parcel, type, type);
    FIELD_SET(parcel_fields, &parcel, struct parcel, data, data);
    field_pack(&packed, parcel_fields, &parcel);
    struct outbox_key key = outbox_key(id_partition(account), number);
    enum err err = rows_put(ctx->rows, TABLE_OUTBOX, key_bytes(&key), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err relay_send(struct command_context *ctx, struct id account, uint8_t type, struct bytes data)
{
    if (!id_is_placed(account, ctx->partitions)) {
        return OK; /* nobody is there: as a parcel for an account that is gone, it is dropped */
    }
    CHECK(ctx->sends < RELAY_SENDS);
    return put(ctx, first_number(ctx) + ctx->sends++, account, type, data);
}

enum err relay_append(struct command_context *ctx, unsigned partition, uint8_t type, struct bytes items)
{
    uint64_t first = first_number(ctx) + RELAY_SENDS, end = first_number(ctx) + COMMAND_NUMBERS, number = first;
    struct outbox_key after = outbox_key(partition, end);
    struct id nobody = id_make(0, partition, 0);
    struct parcel last = {0};
    struct bytes key, value;
    struct buf data = {0};
    if (!id_is_placed(nobody, ctx->partitions)) {
        return OK;
    }
    enum err err = rows_seek_lt(ctx->rows, TABLE_OUTBOX, key_bytes(&after), &key, &value);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (err == OK && key_target(key) == partition && get_be(key.ptr + 2, 8) >= first) {
        number = get_be(key.ptr + 2, 8);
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
    return rows_seek_ge(rows, TABLE_OUTBOX, BYTES_NONE, &key, &value) == OK ? 0 : INT64_MAX;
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
        if (err != OK || (n > 0 && key_target(key) != st->target)) {
            break;
        }
        uint64_t number = key_u64(bytes_of(key.ptr + 2, 8));
        uint32_t len = (uint32_t)value.len;
        st->target = key_target(key);
        FIELD_SET(relay_deliver_fields, &st->deliver, struct relay_deliver, last, (int64_t)number);
        buf_add(out, &number, sizeof number);
        buf_add(out, &len, sizeof len);
        buf_add_bytes(out, value);
        next = outbox_key(st->target, number + 1);
        from = key_bytes(&next);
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
        TRY(rows_seek_ge(rows, TABLE_OUTBOX, key_bytes(&from), &key, &value));
        *target = key_target(key);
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
    err = gather(p, outbox, key_bytes(&start), &rows);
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
    uint8_t key[2];
    struct bytes rest = in->rows;
    uint64_t taken;
    (void)reply;
    put_be(key, sizeof key, (uint64_t)in->source);
    if (!is_whole(rest)) {
        return ERR_BAD_REQUEST; /* of another version */
    }
    TRY(inbox_load(ctx->rows, bytes_of(key, sizeof key), &taken));
    while (rest.len > 0) {
        TRY(take(ctx, &rest, taken));
    }
    if ((uint64_t)in->last <= taken) {
        return OK;
    }
    taken = (uint64_t)in->last;
    return rows_put(ctx->rows, TABLE_INBOX, bytes_of(key, sizeof key), bytes_of(&taken, sizeof taken));
}

/* ---- at the source again ---- */

enum err relay_delivered_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct relay_delivered *in = raw;
    struct bytes key, value;
    struct outbox_key from = outbox_key((unsigned)in->target, 0);
    (void)reply;
    for (;;) {
        enum err err = rows_seek_ge(ctx->rows, TABLE_OUTBOX, key_bytes(&from), &key, &value);
        if (err == ERR_NOT_FOUND ||
            (err == OK && (key_target(key) != in->target || key_u64(bytes_of(key.ptr + 2, 8)) > (uint64_t)in->last))) {
            return OK;
        }
        TRY(err);
        struct outbox_key found = outbox_key((unsigned)in->target, key_u64(bytes_of(key.ptr + 2, 8)));
        TRY(rows_del(ctx->rows, TABLE_OUTBOX, key_bytes(&found)));
    }
}

/* ---- invariants ---- */

enum err relay_check(struct rows *rows)
{
    struct walk walk = walk_of(rows, TABLE_OUTBOX, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct parcel parcel = {0};
        TRY(key.len == KEY_BYTES ? OK : ERR_CORRUPT);
        TRY(field_unpack(parcel_fields, value, &parcel));
        TRY(id_partition(parcel.account) == key_target(key) ? OK : ERR_CORRUPT);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
