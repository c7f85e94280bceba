/* Reads and writes ROW_IMPORT and ROW_IMPORTED. */
#include "actors/queue/export/import_progress.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/shared/budget.h"
#include "actors/shared/packed_row.h"

enum { FIRST_FIELDS = 3 }; /* that a row has before EXACT_IMPORT_SINCE */
static const struct field progress_fields[] = {
    FIELD_INT(1, import_progress, sequence, 0, INT64_MAX, 0),
    FIELD_INT(2, import_progress, id, 0, INT64_MAX, 0),
    FIELD_INT(3, import_progress, jobs_placed, 0, INT64_MAX, 0),
    {FIELD_AT(TYPE_INT, 4, import_progress, watermark, 0), .max = INT64_MAX, .since = EXACT_IMPORT_SINCE},
    {FIELD_AT(TYPE_INT, 5, import_progress, watermark_id, 0), .max = INT64_MAX, .since = EXACT_IMPORT_SINCE},
    {FIELD_AT(TYPE_INT, 6, import_progress, blocks, 0), .max = INT64_MAX, .since = EXACT_IMPORT_SINCE},
    {FIELD_AT(TYPE_BYTES, 7, import_progress, jobs, FIELD_HIDDEN), .max = LIMIT_COMMAND_BYTES,
     .since = EXACT_IMPORT_SINCE},
    FIELDS_END};

static struct queue_key export_key(const struct queue *queue, enum queue_row row, int64_t export_id)
{
    struct queue_key key = queue_key(queue->tid, row);
    key_u64_add(&key, (uint64_t)export_id);
    return key;
}

enum err import_progress_find(struct queue *queue, int64_t export_id, struct import_progress *out)
{
    const struct queue_key key = export_key(queue, ROW_IMPORT, export_id);
    struct bytes row;
    *out = (struct import_progress){.export_id = export_id};
    TRY(rows_get(queue->rows, TABLE_QUEUE, key_of(&key), &row));
    TRY(field_unpack(progress_fields, arena_copy(queue->ctx->arena, row), out));
    if (!FIELD_HAS(progress_fields, out, struct import_progress, watermark)) {
        out->watermark = out->sequence;
        out->watermark_id = out->id;
    }
    return OK;
}

static enum err forget_oldest_export(struct queue *queue)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_IMPORT));
    struct import_progress oldest;
    struct bytes rest, row;
    TRY(walk_next(&walk, &rest, &row));
    TRY(import_progress_find(queue, (int64_t)key_read_u64(rest.ptr), &oldest));
    budget_spend(queue->ctx, (uint64_t)oldest.blocks);
    TRY(queue_rows_erase(queue->rows, TABLE_QUEUE, export_key(queue, ROW_IMPORTED, oldest.export_id)));
    return rows_del(queue->rows, TABLE_QUEUE, walk_key(&walk));
}

enum err import_progress_open(struct queue *queue, int64_t export_id, struct import_progress *out)
{
    uint64_t count;
    enum err err = import_progress_find(queue, export_id, out);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    TRY(queue_rows_count(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_IMPORT), &count));
    return count < LIMIT_TOPIC_IMPORTS ? OK : forget_oldest_export(queue);
}

enum err import_progress_save(struct queue *queue, struct import_progress *progress)
{
    const struct queue_key key = export_key(queue, ROW_IMPORT, progress->export_id);
    const size_t fields = queue->ctx->known >= EXACT_IMPORT_SINCE ? ARRAY_LEN(progress_fields) - 1 : FIRST_FIELDS;
    progress->set.has = field_bit(fields) - 1;
    return packed_row_put(queue->rows, TABLE_QUEUE, key_of(&key), progress_fields, progress);
}

/* ---- the bitmap ---- */

/* A message's bit. A block's row ends with its last byte that is not 0. */
struct import_bit {
    struct queue_key key;
    struct bytes block; /* empty: there is no row yet */
    size_t byte;
    uint8_t mask;
};

static enum err find_bit(struct queue *queue, int64_t export_id, int64_t sequence, struct import_bit *out)
{
    *out = (struct import_bit){.key = export_key(queue, ROW_IMPORTED, export_id),
                               .byte = (size_t)(sequence % IMPORT_BLOCK_BITS / 8),
                               .mask = (uint8_t)(1U << (sequence % 8))};
    key_u64_add(&out->key, (uint64_t)(sequence / IMPORT_BLOCK_BITS));
    enum err err = rows_get(queue->rows, TABLE_QUEUE, key_of(&out->key), &out->block);
    if (err == ERR_NOT_FOUND) {
        out->block = BYTES_LIT("");
        return OK;
    }
    return err == OK && out->block.len > IMPORT_BLOCK_BITS / 8 ? ERR_CORRUPT : err;
}

enum err import_progress_standing(struct queue *queue, const struct import_progress *progress, int64_t sequence,
                                  enum import_standing *out)
{
    struct import_bit bit;
    if (sequence <= progress->watermark) {
        *out = IMPORT_UNKNOWN;
        return OK;
    }
    TRY(find_bit(queue, progress->export_id, sequence, &bit));
    *out = bit.byte < bit.block.len && (bit.block.ptr[bit.byte] & bit.mask) != 0 ? IMPORT_STORED : IMPORT_MISSING;
    return OK;
}

static enum err forget_lowest_block(struct queue *queue, struct import_progress *progress)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, export_key(queue, ROW_IMPORTED, progress->export_id));
    struct bytes rest, row;
    TRY(walk_next(&walk, &rest, &row));
    progress->watermark = (int64_t)((key_read_u64(rest.ptr) + 1) * IMPORT_BLOCK_BITS - 1);
    progress->watermark_id = 0;
    progress->blocks--;
    return rows_del(queue->rows, TABLE_QUEUE, walk_key(&walk));
}

static enum err set_bit(struct queue *queue, struct import_progress *progress, int64_t sequence)
{
    uint8_t block[IMPORT_BLOCK_BITS / 8] = {0};
    struct import_bit bit;
    TRY(find_bit(queue, progress->export_id, sequence, &bit));
    memcpy(block, bit.block.ptr, bit.block.len);
    block[bit.byte] |= bit.mask;
    progress->blocks += bit.block.len == 0;
    TRY(rows_put(queue->rows, TABLE_QUEUE, key_of(&bit.key), bytes_of(block, MAX(bit.block.len, bit.byte + 1))));
    return progress->blocks > IMPORT_BLOCKS_MAX ? forget_lowest_block(queue, progress) : OK;
}

enum err import_progress_add(struct queue *queue, struct import_progress *progress, int64_t sequence, uint64_t id)
{
    progress->sequence = sequence;
    progress->id = (int64_t)id;
    progress->jobs_placed = 0;
    if (queue->ctx->known >= EXACT_IMPORT_SINCE) {
        return set_bit(queue, progress, sequence);
    }
    progress->watermark = sequence;
    return OK;
}
