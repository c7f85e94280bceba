/* Encodes and decodes the arguments of probes. */
#include "actors/hint.h"

#include "node/base/empty_rows.h"
#include "node/base/walk.h"

static const struct field hint_fields[] = {FIELD_ID(1, hint, id, 0),
                                           FIELD_ID(2, hint, account, 0),
                                           FIELD_ID(3, hint, from, 0),
                                           FIELD_BLOB(4, hint, topic, 0),
                                           FIELD_BLOB(5, hint, group, 0),
                                           FIELD_BLOB(6, hint, prefixes, 0),
                                           FIELD_BLOB(7, hint, input, 0),
                                           FIELD_INT(8, hint, table, 0, UINT8_MAX, 0),
                                           FIELD_INT(9, hint, number, INT64_MIN, INT64_MAX, 0),
                                           FIELD_INT(10, hint, limit, 0, INT32_MAX, 0),
                                           FIELD_INT(11, hint, gid, 0, UINT32_MAX, 0),
                                           FIELD_INT(12, hint, smallest, INT64_MIN, INT64_MAX, 0),
                                           FIELDS_END};

static bool is_given(const struct field *field, const struct hint *hint)
{
    const void *value = (const char *)hint + field->offset;
    switch (field->type) {
    case TYPE_ID: return !id_is_none(*(const struct id *)value);
    case TYPE_BYTES: return ((const struct bytes *)value)->len > 0;
    default: return *(const int64_t *)value != 0;
    }
}

static struct buf pack(struct hint *hint)
{
    struct buf packed = {0};
    for (size_t i = 0; hint_fields[i].name != NULL; i++) {
        hint->set.has |= is_given(&hint_fields[i], hint) ? field_bit(i) : 0;
    }
    field_pack(&packed, hint_fields, hint);
    return packed;
}

enum part_status hint_compute(struct rows *rows, enum probe_id probe, struct hint *hint, struct bytes *out)
{
    if (rows->ops->compute == NULL) {
        return PART_BY_ROWS;
    }
    struct buf packed = pack(hint);
    enum part_status status = rows->ops->compute(rows, (uint8_t)probe, buf_bytes(&packed), out);
    buf_free(&packed);
    return status;
}

void hint_give(struct rows *rows, enum probe_id probe, bool forces, struct hint *hint)
{
    struct buf packed = pack(hint);
    if (forces) {
        rows_prefetch(rows, (uint8_t)probe, buf_bytes(&packed));
    } else {
        rows_hint(rows, (uint8_t)probe, buf_bytes(&packed));
    }
    buf_free(&packed);
}

enum err hint_unpack(struct bytes packed, struct hint *out)
{
    *out = (struct hint){0};
    TRY(field_unpack(hint_fields, packed, out));
    return out->table >= 0 && out->table <= UINT8_MAX && out->limit >= 0 && out->limit <= INT32_MAX ? OK : ERR_CORRUPT;
}

static struct rows *probe_rows(struct query_context *ctx, unsigned partition)
{
    struct probe_context *context = container_of(ctx, struct probe_context, ctx);
    return partition == context->probe->partition ? context->probe->rows : empty_rows();
}

struct query_context *probe_context(struct probe_context *out, const struct probe *probe)
{
    *out = (struct probe_context){
        .ctx = {.arena = probe->arena, .now_ms = probe->now_ms, .partitions = probe->partitions, .rows = probe_rows},
        .probe = probe};
    return &out->ctx;
}

bool query_has_remote_rows(struct query_context *ctx)
{
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        if (rows_are_remote(ctx->rows(ctx, partition))) {
            return true;
        }
    }
    return false;
}

/* A result has only what follows the prefix in each key (actors/shared/id_list.h). */
enum err probe_prefix(const struct probe *probe, const struct hint *hint)
{
    struct walk walk = walk_of(probe->rows, (uint8_t)hint->table, id_bytes(&hint->id));
    struct bytes rest, value;
    enum err err = OK;
    for (int64_t i = 0; i <= hint->limit && (err = walk_next(&walk, &rest, &value)) == OK; i++) {
        if (probe->result != NULL) {
            buf_add_bytes(&probe->result->bytes, rest);
            probe->result->items = 1;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}
