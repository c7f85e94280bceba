/* Stores the records of backups, and keeps their number bounded. */
#include "actors/system/backup_records.h"

#include "actors/shared/packed_row.h"
#include "node/base/endian.h"

#define BITS(tag, s, member) FIELD_INT(tag, s, member, INT64_MIN, INT64_MAX, 0)

const struct field backup_record_fields[] = {BITS(1, backup_record, created_ms),
                                             BITS(2, backup_record, system_hash),
                                             BITS(3, backup_record, named_ms),
                                             BITS(4, backup_record, increment_id),
                                             BITS(5, backup_record, parent_id),
                                             BITS(6, backup_record, cut_ms),
                                             FIELDS_END};
const struct field term_record_fields[] = {
    FIELD_INT(1, term_record, partition, 0, UINT16_MAX, 0), FIELD_INT(2, term_record, term, 0, UINT32_MAX, 0),
    FIELD_INT(3, term_record, id, 0, UINT32_MAX, 0),        FIELD_INT(4, term_record, last_index, 0, INT64_MAX, 0),
    FIELD_INT(5, term_record, next_term, 0, UINT32_MAX, 0), FIELDS_END};
const struct field backup_origin_partition_fields[] = {BITS(1, backup_origin_partition, applied_index),
                                                       BITS(2, backup_origin_partition, applied_term),
                                                       BITS(3, backup_origin_partition, now_ms), FIELDS_END};
const struct field backup_origin_fields[] = {FIELD_ID(1, backup_origin, cluster, 0),
                                             FIELD_OBJECTS(2, backup_origin, partitions, backup_origin_partition_fields,
                                                           struct backup_origin_partition, 0, 0, 0),
                                             BITS(3, backup_origin, named_ms), BITS(4, backup_origin, increment_id),
                                             FIELDS_END};

enum { KEY_BYTES = 1 + 8 + 8, TERM_KEY_BYTES = 1 + 2 + 2 };

struct record_count {
    struct fieldset set;
    int64_t count;
};
static const struct field count_fields[] = {FIELD_INT(1, record_count, count, 0, INT64_MAX, 0), FIELDS_END};

static enum err drop_oldest(struct rows *rows)
{
    uint8_t oldest[KEY_BYTES] = {BACKUP_KEY_RECORD};
    struct bytes key, value;
    TRY(rows_seek_ge(rows, TABLE_BACKUP_RECORD, bytes_of(oldest, 1), &key, &value));
    if (key.len != sizeof oldest) {
        return ERR_CORRUPT;
    }
    memcpy(oldest, key.ptr, key.len);
    return rows_del(rows, TABLE_BACKUP_RECORD, bytes_of(oldest, sizeof oldest));
}

static enum err make_room(struct rows *rows)
{
    const uint8_t key = BACKUP_KEY_COUNT;
    struct record_count row = {0};
    enum err err = record_load(rows, NULL, TABLE_BACKUP_RECORD, bytes_of(&key, 1), count_fields, &row);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    if (row.count >= BACKUP_RECORDS_MAX) {
        return drop_oldest(rows);
    }
    FIELD_SET(count_fields, &row, struct record_count, count, row.count + 1);
    return packed_row_put(rows, TABLE_BACKUP_RECORD, bytes_of(&key, 1), count_fields, &row);
}

enum err backup_record_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    const struct backup_record *in = raw;
    struct backup_record row = {0};
    uint8_t key[KEY_BYTES] = {BACKUP_KEY_RECORD};
    put_be(key + 1, 8, (uint64_t)in->created_ms);
    put_be(key + 9, 8, (uint64_t)in->system_hash);
    reply->status = 204;
    enum err err =
        record_load(ctx->rows, NULL, TABLE_BACKUP_RECORD, bytes_of(key, sizeof key), backup_record_fields, &row);
    TRY(err == ERR_NOT_FOUND ? make_room(ctx->rows) : err);
    if (in->cut_ms < row.cut_ms) {
        return OK; /* its writer has been replaced meanwhile */
    }
    return packed_row_put(ctx->rows, TABLE_BACKUP_RECORD, bytes_of(key, sizeof key), backup_record_fields, in);
}

static struct bytes term_key(const struct term_record *record, uint8_t out[TERM_KEY_BYTES])
{
    out[0] = BACKUP_KEY_TERM;
    put_be(out + 1, 2, (uint64_t)record->partition);
    put_be(out + 3, 2, (uint16_t)record->term);
    return bytes_of(out, TERM_KEY_BYTES);
}

enum err term_record_reduce(struct command_context *ctx, const void *raw, struct reply *reply)
{
    uint8_t key[TERM_KEY_BYTES];
    reply->status = 204;
    return packed_row_put(ctx->rows, TABLE_BACKUP_RECORD, term_key(raw, key), term_record_fields, raw);
}

bool term_record_exists(struct rows *rows, const struct term_record *record)
{
    uint8_t key[TERM_KEY_BYTES];
    struct term_record row = {0};
    return record_load(rows, NULL, TABLE_BACKUP_RECORD, term_key(record, key), term_record_fields, &row) == OK &&
           row.term == record->term;
}

enum err backup_origin_put(struct rows *rows, const struct backup_origin *origin)
{
    uint8_t key[1 + sizeof origin->cluster] = {BACKUP_KEY_ORIGIN};
    memcpy(key + 1, origin->cluster.b, sizeof origin->cluster);
    return packed_row_put(rows, TABLE_BACKUP_RECORD, bytes_of(key, sizeof key), backup_origin_fields, origin);
}
