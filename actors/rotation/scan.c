/* Walks through the sealed values of a partition, and finds which secret each one needs. */
#include <stdlib.h>

#include "actors/rotation/inner.h"
#include "actors/services/secrets.h"
#include "node/base/walk.h"
#include "node/base/wipe.h"

const struct sealed_field *rotation_field(unsigned n)
{
    CHECK(n < ROTATION_FIELDS_MAX);
    for (const struct kind *const *kind = kinds; *kind != NULL; kind++) {
        for (const struct sealed_field *field = (*kind)->sealed; field != NULL && field->name != NULL; field++) {
            if (n-- == 0) {
                return field;
            }
        }
    }
    return NULL;
}

static void visit_record(struct procedure *p, struct sealed_value value, void *record, sealed_visitor *visit,
                         void *data)
{
    const struct sealed_field *field = rotation_field(value.field);
    value.stored = *rotation_member(field, record);
    struct buf secret = {0};
    uint8_t id[SECRET_ID_BYTES];
    bool is_current, is_open;
    if (value.stored.len > 0) {
        const struct sealed_secret sealed = {.table = field->table, .key = value.key, .value = value.stored};
        is_current = procedure_identify_secret(p, &sealed, id);
        is_open = !is_current && procedure_open_secret(p, &sealed, &secret);
        value.secret_id = bytes_of(id, sizeof id);
    } else if (field->derive != NULL) {
        unsigned from = 0;
        is_open = field->derive(p, record, &secret, &from);
        is_current = is_open && from == 0;
    } else {
        return;
    }
    if (!is_current) {
        value.state = is_open ? SEALED_PENDING : SEALED_UNREADABLE;
        value.secret = buf_bytes(&secret);
    }
    visit(p, &value, data);
    buf_wipe(&secret);
}

static enum err scan_field(struct procedure *p, struct rotation_cursor *cursor, sealed_visitor *visit, void *data,
                           unsigned *rows)
{
    const struct sealed_field *field = rotation_field(cursor->field);
    struct walk walk = walk_of(procedure_rows(p, cursor->partition), field->table, BYTES_NONE);
    struct bytes key, row;
    enum err err;
    walk_begin(&walk, bytes_of(cursor->key, cursor->key_len));
    for (; (err = walk_next(&walk, &key, &row)) == OK; (*rows)++) {
        if (*rows == ROTATION_BATCH_ROWS) {
            memcpy(cursor->key, key.ptr, key.len);
            cursor->key_len = key.len;
            return OK;
        }
        void *record = mem_zalloc(field->size);
        err = field_unpack(field->fields, row, record);
        if (err == OK) {
            visit_record(p, (struct sealed_value){.field = cursor->field, .key = key}, record, visit, data);
        }
        free(record);
        TRY(err);
    }
    cursor->key_len = 0;
    cursor->is_done = rotation_field(++cursor->field) == NULL;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err rotation_scan(struct procedure *p, struct rotation_cursor *cursor, sealed_visitor *visit, void *data)
{
    unsigned rows = 0;
    while (rows == 0 && !cursor->is_done) {
        TRY(scan_field(p, cursor, visit, data, &rows));
    }
    return OK;
}
