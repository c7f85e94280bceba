/* Loads a list of ids, and searches it as if it were its table. */
#include "actors/shared/id_list.h"

#include "node/base/walk.h"

enum part_status id_list_fetch(struct rows *rows, struct id_list *list)
{
    struct hint hint = {.table = list->table, .id = list->owner, .limit = list->max};
    return hint_compute(rows, PROBE_PREFIX, &hint, &list->ids);
}

enum err id_list_load(struct rows *rows, struct arena *arena, struct id_list *list)
{
    enum part_status status = id_list_fetch(rows, list);
    if (status == PART_READY) {
        return OK;
    }
    if (status == PART_BY_ROWS) {
        HINT(rows, PROBE_PREFIX, .table = list->table, .id = list->owner, .limit = list->max);
    }
    /* After a miss this asks for the first row, so an empty list takes one round trip with an older leader too. */
    struct walk walk = walk_of(rows, list->table, id_bytes(&list->owner));
    struct bytes id, value;
    struct buf ids = {0};
    enum err err = OK;
    for (int64_t i = 0; i <= list->max && (err = walk_next(&walk, &id, &value)) == OK; i++) {
        buf_add_bytes(&ids, id);
    }
    list->ids = arena_copy(arena, buf_bytes(&ids));
    buf_free(&ids);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- as rows ---- */

static enum err refuse_seek(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out_key,
                            struct bytes *out_value)
{
    (void)table;
    (void)key;
    (void)out_key;
    (void)out_value;
    container_of(rows, struct id_list_rows, rows)->has_refused = true;
    return ERR_NOT_LEADER;
}

static enum err seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                        struct bytes *out_value)
{
    const size_t size = sizeof(struct id);
    struct id_list_rows *self = container_of(rows, struct id_list_rows, rows);
    const struct id_list *list = self->list;
    if (list == NULL || table != list->table || !bytes_start_with(from, id_bytes(&list->owner))) {
        return refuse_seek(rows, table, from, out_key, out_value);
    }
    struct bytes wanted = bytes_of(from.ptr + size, from.len - size);
    size_t low = 0;
    for (size_t high = id_list_len(list); low < high;) {
        size_t middle = low + (high - low) / 2;
        if (bytes_cmp(bytes_of(list->ids.ptr + middle * size, size), wanted) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == id_list_len(list)) {
        return ERR_NOT_FOUND;
    }
    self->found = id_pair(list->owner, id_list_at(list, low));
    *out_key = id_pair_bytes(&self->found);
    *out_value = BYTES_NONE;
    return OK;
}

static enum err get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    struct id_list_rows *self = container_of(rows, struct id_list_rows, rows);
    struct id_pair earlier = self->found; /* a seek's key outlives a get */
    struct bytes found;
    TRY(seek_ge(rows, table, key, &found, out));
    bool is_equal = bytes_eq(found, key);
    self->found = earlier;
    return is_equal ? OK : ERR_NOT_FOUND;
}

struct rows *id_list_rows_init(struct id_list_rows *out, const struct id_list *list)
{
    static const struct rows_ops ops = {.get = get, .seek_ge = seek_ge, .seek_lt = refuse_seek};
    *out = (struct id_list_rows){.rows = {&ops}, .list = list};
    return &out->rows;
}
