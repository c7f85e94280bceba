/* The rows of TABLE_INDEX_STATE. */
#include "actors/shared/index_state.h"

#include "node/base/walk.h"

const struct field index_state_fields[] = {FIELD_BLOB(1, index_state, next, 0), FIELD_BLOB(2, index_state, last, 0),
                                           FIELDS_END};

enum err index_state_load(struct rows *rows, const struct late_index *index, struct index_state *out)
{
    struct bytes value;
    *out = (struct index_state){0};
    TRY(rows_get(rows, TABLE_INDEX_STATE, bytes_of(&index->table, 1), &value));
    return field_unpack(index_state_fields, value, out);
}

enum err index_is_begun(struct rows *rows, const struct late_index *index, bool *out)
{
    struct index_state state;
    enum err err = index_state_load(rows, index, &state);
    *out = err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err index_is_complete(struct rows *rows, const struct late_index *index, bool *out)
{
    struct index_state state;
    struct bytes key, value;
    enum err err = index_state_load(rows, index, &state);
    *out = err == OK && state.last.len == 0;
    if (err == ERR_NOT_FOUND) {
        err = rows_seek_ge(rows, index->source, BYTES_NONE, &key, &value);
        *out = err == ERR_NOT_FOUND;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err index_reset(struct rows *rows, const struct late_index *index)
{
    TRY(walk_erase(rows, TABLE_INDEX_STATE, bytes_of(&index->table, 1)));
    return walk_erase(rows, index->table, BYTES_NONE);
}
