#include "storage/partition_metadata.h"

enum { COUNT_BYTES = PARTITION_METADATA_TABLE_BYTES - 1 };
_Static_assert(sizeof(struct state_partition) == 8 * (PARTITION_METADATA_NUMBERS + STATE_TABLES),
               "numbers of 8 bytes, then counts");

void partition_metadata_pack(struct buf *out, const struct state_partition *metadata)
{
    size_t bytes = offsetof(struct state_partition, terms);
    if (metadata->terms.len > 0) {
        bytes += offsetof(struct term_history, notes) + metadata->terms.len * sizeof(struct term_note);
    }
    buf_add_char(out, (char)(bytes / 8));
    buf_add(out, metadata, bytes);
    for (unsigned table = 1; table < STATE_TABLES; table++) {
        const uint64_t *counts = &metadata->counts[table];
        if (table + 4 <= STATE_TABLES && (counts[0] | counts[1] | counts[2] | counts[3]) == 0) {
            table += 3; /* most tables are empty */
        } else if (counts[0] != 0) {
            buf_add_char(out, (char)table);
            buf_add(out, &metadata->counts[table], COUNT_BYTES);
        }
    }
}

enum err partition_metadata_unpack(struct bytes packed, struct state_partition *out)
{
    *out = (struct state_partition){0};
    size_t given = packed.len == 0 ? 0 : 8 * (size_t)packed.ptr[0];
    if (packed.len < 1 + given || (packed.len - 1 - given) % PARTITION_METADATA_TABLE_BYTES != 0) {
        return ERR_CORRUPT;
    }
    memcpy(out, packed.ptr + 1,
           given < 8 * (size_t)PARTITION_METADATA_NUMBERS ? given : 8 * (size_t)PARTITION_METADATA_NUMBERS);
    if (out->terms.len > TERM_NOTES) {
        out->terms.len = TERM_NOTES; /* a later version may keep more */
    }
    unsigned last = 0;
    for (size_t at = 1 + given; at < packed.len; at += PARTITION_METADATA_TABLE_BYTES) {
        unsigned table = packed.ptr[at];
        if (table <= last || table >= STATE_TABLES) {
            return ERR_CORRUPT;
        }
        memcpy(&out->counts[table], packed.ptr + at + 1, COUNT_BYTES);
        last = table;
    }
    return OK;
}

enum err partition_metadata_unpack_first_layout(struct bytes packed, struct state_partition *out)
{
    struct {
        uint64_t applied_index, applied_term;
        int64_t stamped_ms;
        uint64_t stamped_index, set_hash, counts[FIRST_LAYOUT_TABLES], installed_index;
    } old;
    _Static_assert(sizeof old == FIRST_LAYOUT_METADATA_BYTES, "no padding");
    if (packed.len != sizeof old) {
        return ERR_CORRUPT;
    }
    memcpy(&old, packed.ptr, sizeof old);
    *out = (struct state_partition){.applied_index = old.applied_index,
                                    .applied_term = old.applied_term,
                                    .now_ms = old.stamped_ms,
                                    .order_ms = old.stamped_ms,
                                    .order_index = old.stamped_index,
                                    .set_hash = old.set_hash,
                                    .installed_index = old.installed_index};
    memcpy(out->counts, old.counts, sizeof old.counts);
    return OK;
}

uint64_t partition_metadata_rows(const struct state_partition *metadata)
{
    uint64_t rows = 0;
    for (unsigned table = 0; table < STATE_TABLES; table++) {
        rows += metadata->counts[table];
    }
    return rows;
}
