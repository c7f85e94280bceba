/* Stores skips and blocks, and decides which commands are blocked. */
#include "actors/system/skips.h"

#include "actors/system/system.h"
#include "node/base/endian.h"

const struct field skipped_entry_fields[] = {FIELD_INT(1, skipped_entry, index, 1, INT64_MAX, 0), FIELDS_END};
static const struct field command_source_fields[] = {FIELD_INT(1, command_source, kind, 0, 255, 0),
                                                     FIELD_INT(2, command_source, op, 0, 255, 0),
                                                     FIELD_BLOB(3, command_source, actor, 0), FIELDS_END};

enum { INDEX_BYTES = 8 };

static struct bytes index_key(uint64_t index, uint8_t key[INDEX_BYTES])
{
    put_be(key, INDEX_BYTES, index);
    return bytes_of(key, INDEX_BYTES);
}

enum err skips_add(struct rows *rows, uint64_t index, const struct command_source *source)
{
    uint8_t key[INDEX_BYTES];
    TRY(rows_put(rows, TABLE_SKIPS, index_key(index, key), BYTES_NONE));
    if (source == NULL || (source->kind == KIND_SYSTEM && source->op == SYSTEM_UNBLOCK)) {
        return OK; /* nothing could lift a block of SYSTEM_UNBLOCK */
    }
    struct command_source row = *source;
    struct buf packed = {0};
    row.set.has = field_bit(3) - 1;
    field_pack(&packed, command_source_fields, &row);
    enum err err = rows_put(rows, TABLE_BLOCKS, index_key(index, key), buf_bytes(&packed));
    buf_free(&packed);
    return err;
}

enum err skips_find(struct rows *rows, uint8_t table, uint64_t index)
{
    uint8_t key[INDEX_BYTES];
    struct bytes value;
    return rows_get(rows, table, index_key(index, key), &value);
}

enum err skips_next_block(struct rows *rows, uint64_t *index, struct command_source *out)
{
    uint8_t from[INDEX_BYTES];
    struct bytes key, value;
    *out = (struct command_source){0};
    TRY(rows_seek_ge(rows, TABLE_BLOCKS, index_key(*index + 1, from), &key, &value));
    *index = key_u64(key);
    return field_unpack(command_source_fields, value, out);
}

enum err skips_is_blocked(struct rows *rows, const struct command_source *source, bool *out)
{
    uint64_t index = 0;
    unsigned blocks = 0;
    for (*out = false; !*out;) {
        struct command_source block;
        enum err err = skips_next_block(rows, &index, &block);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        if (block.kind == source->kind && block.op == source->op) {
            blocks++;
            *out = blocks == BLOCKS_COVER_OPERATION || bytes_eq(block.actor, source->actor);
        }
    }
    return OK;
}

/* The skip has taken effect at the entry that it names. A replica that has applied that entry instead differs from the
 * others: it halts here, and takes a snapshot. */
enum err system_skip_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct skipped_entry *in = raw;
    (void)reply;
    enum err err = skips_find(ctx->rows, TABLE_SKIPS, (uint64_t)in->index);
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

enum err system_unblock_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct skipped_entry *in = raw;
    uint8_t key[INDEX_BYTES];
    (void)reply;
    return rows_del(ctx->rows, TABLE_BLOCKS, index_key((uint64_t)in->index, key));
}
