/* Re-encrypts a batch of values: the procedure has the keys, and the reducer does a compare-and-swap on each field. */
#include <stdio.h>

#include "actors/rotation/inner.h"
#include "actors/services/secrets.h"
#include "actors/shared/packed_row.h"

const struct field rotation_item_fields[] = {FIELD_BLOB(1, rotation_item, key, LIMIT_KEY_BYTES),
                                             FIELD_BLOB(2, rotation_item, old, 0),
                                             FIELD_BLOB(3, rotation_item, fresh, 0), FIELDS_END};
const struct field rotation_replace_fields[] = {
    FIELD_INT(1, rotation_replace, table, TABLE_FIRST, TABLE_LAST, 0),
    FIELD_INT(2, rotation_replace, tag, 1, UINT16_MAX, 0),
    FIELD_OBJECTS(3, rotation_replace, items, rotation_item_fields, struct rotation_item, 1, ROTATION_BATCH_ROWS, 0),
    FIELDS_END};

struct rotation_replaced {
    struct fieldset set;
    int64_t count;
};
const struct field rotation_replaced_fields[] = {FIELD_INT(1, rotation_replaced, count, 0, INT64_MAX, 0), FIELDS_END};

static int64_t tag_of_field(const struct sealed_field *field)
{
    return field->fields[field_index(field->fields, field->offset)].tag;
}

static const struct sealed_field *find_field(const struct rotation_replace *in)
{
    for (unsigned n = 0;; n++) {
        const struct sealed_field *field = rotation_field(n);
        if (field == NULL || (field->table == in->table && tag_of_field(field) == in->tag)) {
            return field;
        }
    }
}

/* ---- the command ---- */

/* Skips a value that was deleted or changed after the procedure read it. */
static enum err replace(struct command_context *ctx, const struct sealed_field *field, const struct rotation_item *item,
                        int64_t *count)
{
    struct bytes row;
    enum err err = rows_get(ctx->rows, field->table, item->key, &row);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    struct fieldset *record = arena_zalloc(ctx->arena, field->size);
    TRY(field_unpack(field->fields, row, record));
    if (!bytes_eq(*rotation_member(field, record), item->old)) {
        return OK;
    }
    *rotation_member(field, record) = item->fresh;
    record->has |= field_bit(field_index(field->fields, field->offset));
    (*count)++;
    return packed_row_put(ctx->rows, field->table, item->key, field->fields, record);
}

enum err rotation_replace_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct rotation_replace *in = raw;
    const struct sealed_field *field = find_field(in);
    struct rotation_replaced out = {.set.has = field_bit(0)};
    struct bytes items = in->items, packed;
    if (field == NULL) {
        return ERR_BAD_REQUEST;
    }
    while (field_objects_next(&items, &packed)) {
        struct rotation_item item = {0};
        TRY(field_unpack(rotation_item_fields, packed, &item));
        TRY(replace(ctx, field, &item, &out.count));
    }
    reply_struct(reply, rotation_replaced_fields, &out);
    return OK;
}

/* ---- the procedure ---- */

#define REPLACE_SET(member, value) \
    FIELD_SET(rotation_replace_fields, &batch->replace, struct rotation_replace, member, value)

static void add_item(struct procedure *p, const struct sealed_value *value, void *data)
{
    struct rotation_batch *batch = p->state;
    struct buf *items = data;
    const struct sealed_field *field = rotation_field(value->field);
    if (value->state == SEALED_UNREADABLE && value->stored.len > 0) { /* a derived key is only needed to be shown */
        batch->next.unreadable++;
    }
    if (value->state != SEALED_PENDING) {
        return;
    }
    const struct sealed_secret place = {
        .table = field->table, .key = value->key, .deterministic = field->deterministic};
    struct rotation_item item = {0};
    struct buf fresh = {0};
    procedure_seal(p, &place, value->secret, &fresh);
    FIELD_SET(rotation_item_fields, &item, struct rotation_item, key, value->key);
    FIELD_SET(rotation_item_fields, &item, struct rotation_item, fresh, buf_bytes(&fresh));
    if (value->stored.len > 0) {
        FIELD_SET(rotation_item_fields, &item, struct rotation_item, old, value->stored);
    }
    field_objects_add(items, rotation_item_fields, &item);
    buf_free(&fresh);
    batch->field = value->field;
}

static enum err read_partition(struct procedure *p)
{
    struct rotation_batch *batch = p->state;
    batch->next = *(const struct rotation_progress *)p->in;
    procedure_read(p, batch->next.cursor.partition);
    return OK;
}

static enum err send_batch(struct procedure *p)
{
    struct rotation_batch *batch = p->state;
    struct buf found = {0};
    enum err err = rotation_scan(p, &batch->next.cursor, add_item, &found);
    const struct bytes items = arena_copy(p->arena, buf_bytes(&found));
    buf_free(&found);
    if (err != OK || items.len == 0) {
        return err;
    }
    const struct sealed_field *field = rotation_field(batch->field);
    batch->has_command = true;
    REPLACE_SET(table, field->table);
    REPLACE_SET(tag, tag_of_field(field));
    REPLACE_SET(items, items);
    const struct address address = {batch->next.cursor.partition, BYTES_LIT("rotation")};
    procedure_command(p, KIND_ROTATION, ROTATION_REPLACE, address, &batch->replace, false);
    return OK;
}

static enum err audit(struct procedure *p)
{
    const struct rotation_batch *batch = p->state;
    struct rotation_replaced replaced = {0};
    if (batch->has_command) {
        TRY(field_unpack(rotation_replaced_fields, buf_bytes(&p->answer.body), &replaced));
    }
    if (replaced.count > 0) {
        char action[64], count[24];
        (void)snprintf(action, sizeof action, "%s_resealed", rotation_field(batch->field)->name);
        (void)snprintf(count, sizeof count, "%lld", (long long)replaced.count);
        p->services->audit(p, action, BYTES_NONE, bytes_str(count));
    }
    return OK;
}

const struct step rotation_reseal_steps[] = {
    {"read", read_partition, false}, {"command", send_batch, false}, {"audit", audit, false}, {0}};
