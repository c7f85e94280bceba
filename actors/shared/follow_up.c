/* Stores follow-ups in the outbox, and runs their reducers. */
#include "actors/shared/follow_up.h"

#include "actors/shared/follow_up_row.h"
#include "actors/shared/packed_row.h"

const struct field follow_up_fields[] = {FIELD_INT(1, follow_up, number, 0, INT64_MAX, 0),
                                         FIELD_INT(2, follow_up, index, 0, INT64_MAX, 0),
                                         FIELD_INT(3, follow_up, stored_ms, 0, INT64_MAX, 0),
                                         FIELD_INT(4, follow_up, kind, 0, UINT8_MAX, 0),
                                         FIELD_INT(5, follow_up, op, 0, UINT8_MAX, 0),
                                         FIELD_BLOB(6, follow_up, key, 0),
                                         FIELD_BLOB(7, follow_up, params, 0),
                                         FIELD_ID(8, follow_up, account, 0),
                                         FIELD_ID(9, follow_up, session, 0),
                                         FIELD_INT(10, follow_up, role, 0, UINT8_MAX, 0),
                                         FIELDS_END};
#define SET(row, member, value) FIELD_SET(follow_up_fields, row, struct follow_up, member, value)

enum err follow_up_apply(struct command_context *ctx, const struct follow_up *follow_up)
{
    const struct kind *kind = kind_find((uint8_t)follow_up->kind);
    const struct op *op = kind == NULL ? NULL : kind_op(kind, (uint8_t)follow_up->op);
    if (op == NULL || op->reduce == NULL) {
        return OK;
    }
    void *in = arena_zalloc(ctx->arena, op->in_size + sizeof(struct fieldset));
    if (op->in != NULL && field_unpack(op->in, follow_up->params, in) != OK) {
        return OK;
    }
    const struct command_context outer = *ctx;
    struct reply reply = {0};
    ctx->key = follow_up->key;
    ctx->caller = (struct caller){follow_up->account, follow_up->session, (enum role)follow_up->role};
    ctx->spent = 0;
    enum err err = op->reduce(ctx, in, &reply);
    ctx->key = outer.key;
    ctx->caller = outer.caller;
    ctx->spent = outer.spent;
    reply_close(&reply);
    /* A refused follow-up is dropped, because it would hold up all later ones for ever. */
    return err == ERR_IO || err == ERR_CORRUPT || err == ERR_DISK_FULL ? err : OK;
}

enum err follow_up_send(struct command_context *ctx, uint8_t kind, uint8_t op, struct address address, const void *in)
{
    const struct field *fields = kind_op(kind_find(kind), op)->in;
    struct follow_up row = {0};
    if (address.partition > ctx->partitions) {
        return OK;
    }
    SET(&row, kind, kind);
    SET(&row, op, op);
    SET(&row, key, arena_copy(ctx->arena, address.key));
    if (fields != NULL) {
        SET(&row, params, record_pack(ctx->arena, fields, in));
    }
    SET(&row, account, ctx->caller.account);
    SET(&row, session, ctx->caller.session);
    SET(&row, role, (int64_t)ctx->caller.role);
    if (address.partition == ctx->partition) {
        return follow_up_apply(ctx, &row);
    }
    uint64_t number = outbox_next_number(ctx);
    SET(&row, number, (int64_t)number);
    SET(&row, index, (int64_t)ctx->version);
    SET(&row, stored_ms, ctx->now_ms);
    struct outbox_key key = outbox_key(OUTBOX_FOLLOW_UPS + address.partition, number);
    return rows_put(ctx->rows, TABLE_OUTBOX, outbox_key_bytes(&key), record_pack(ctx->arena, follow_up_fields, &row));
}

bool follow_ups_are_pending(struct rows *rows, unsigned target)
{
    uint64_t number = 0;
    struct bytes value;
    return outbox_seek(rows, OUTBOX_FOLLOW_UPS + target, &number, &value) == OK;
}

void procedure_deliver_follow_ups(struct procedure *p, unsigned source, unsigned target)
{
    const struct kind *events = kind_find(KIND_EVENTS);
    struct follow_up_request *request = arena_alloc(p->arena, sizeof *request);
    *request = (struct follow_up_request){
        .source = source, .target = target, .has_follow_ups = true, .awaits_system = target == 0};
    procedure_operate(p, events, kind_op(events, FOLLOW_UPS_DELIVER), request);
}
