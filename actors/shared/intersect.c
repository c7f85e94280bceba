/* Finds the ids that several indexes have in common. */
#include "actors/shared/intersect.h"

#include "node/base/walk.h"

static enum err seek(const struct id_index *index, struct id from, struct id *out)
{
    struct walk walk = walk_of(index->rows, index->table, index->prefix);
    struct bytes rest, value;
    walk_begin(&walk, id_bytes(&from));
    TRY(walk_next(&walk, &rest, &value));
    TRY(rest.len == sizeof out->b ? OK : ERR_CORRUPT);
    memcpy(out->b, rest.ptr, sizeof out->b);
    return OK;
}

enum err intersect_next(const struct id_index *indexes, size_t len, struct id *id)
{
    *id = id_next(*id);
    for (size_t i = 0, agreeing = 0; agreeing < len; i = (i + 1) % len) {
        struct id found;
        TRY(seek(&indexes[i], *id, &found));
        agreeing = id_eq(found, *id) ? agreeing + 1 : 1;
        *id = found;
    }
    return OK;
}
