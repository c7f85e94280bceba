#include "node/partition/install_wire.h"

#include "node/codec/field_peers.h"
#include "storage/partition_metadata.h"

static const struct field chunk_fields[] = {FIELD_INT(1, install_chunk, partition, 0, UINT16_MAX, 0),
                                            FIELD_INT(2, install_chunk, id, 0, INT64_MAX, 0),
                                            FIELD_INT(3, install_chunk, number, 0, INT64_MAX, 0),
                                            FIELD_BOOL(4, install_chunk, last, 0),
                                            FIELD_BLOB(5, install_chunk, rows, 0),
                                            FIELD_BLOB(6, install_chunk, head, 0),
                                            FIELDS_END};
FIELDS_FOR_PEERS(install_chunk, chunk_fields);

struct head_message {
    struct fieldset set;
    int64_t term, configuration_index, bytes;
    struct bytes metadata, configuration;
};
static const struct field head_fields[] = {FIELD_INT(1, head_message, term, 1, INT64_MAX, 0),
                                           FIELD_INT(2, head_message, configuration_index, 1, INT64_MAX, 0),
                                           FIELD_BLOB(3, head_message, metadata, PARTITION_METADATA_BYTES_MAX),
                                           FIELD_BLOB(4, head_message, configuration, 0),
                                           FIELD_INT(5, head_message, bytes, 0, INT64_MAX, 0),
                                           FIELDS_END};
FIELDS_FOR_PEERS(install_head, head_fields);

/* ---- packing ---- */

static void pack_head(struct buf *out, const struct install_head *head)
{
    struct buf metadata = {0};
    partition_metadata_pack(&metadata, &head->metadata);
    struct head_message message = {.set.has = field_bit(head->bytes > 0 ? 5 : 4) - 1,
                                   .bytes = (int64_t)head->bytes,
                                   .term = (int64_t)head->term,
                                   .configuration_index = (int64_t)head->configuration_index,
                                   .metadata = buf_bytes(&metadata),
                                   .configuration = head->configuration};
    field_pack(out, head_fields, &message);
    buf_free(&metadata);
}

void install_chunk_pack(struct buf *out, const struct install_chunk *chunk, const struct install_head *head)
{
    struct install_chunk copy = *chunk;
    struct buf packed = {0};
    copy.set.has = field_bit(6) - 1;
    if (head != NULL) {
        pack_head(&packed, head);
        copy.head = buf_bytes(&packed);
    }
    field_pack(out, chunk_fields, &copy);
    buf_free(&packed);
}

enum err install_chunk_unpack(struct bytes body, struct install_chunk *out)
{
    *out = (struct install_chunk){0};
    TRY(field_unpack(chunk_fields, body, out));
    return out->set.has == field_bit(6) - 1 ? OK : ERR_CORRUPT;
}

enum err install_head_unpack(struct bytes packed, struct install_head *out)
{
    struct head_message message = {0};
    *out = (struct install_head){0};
    TRY(field_unpack(head_fields, packed, &message));
    if ((message.set.has | field_bit(4)) != field_bit(5) - 1 || message.bytes < 0 || message.term < 1 ||
        message.configuration_index < 1) {
        return ERR_CORRUPT;
    }
    TRY(partition_metadata_unpack(message.metadata, &out->metadata));
    out->bytes = (uint64_t)message.bytes;
    out->term = (uint64_t)message.term;
    out->configuration_index = (uint64_t)message.configuration_index;
    out->configuration = message.configuration;
    return out->metadata.applied_index < 1 || out->metadata.applied_term < 1 ? ERR_CORRUPT : OK;
}

/* A row: table (1) | length of the key (2) | length of the value (4) | key | value. */
enum { ROW_HEAD_BYTES = 7 };

void install_row_add(struct buf *rows, uint8_t table, struct bytes key, struct bytes value)
{
    uint16_t key_len = (uint16_t)key.len;
    uint32_t value_len = (uint32_t)value.len;
    buf_add(rows, &table, sizeof table);
    buf_add(rows, &key_len, sizeof key_len);
    buf_add(rows, &value_len, sizeof value_len);
    buf_add_bytes(rows, key);
    buf_add_bytes(rows, value);
}

enum err install_rows_read(struct rows *rows, struct install_cursor *cursor, size_t bytes, struct buf *out)
{
    while (out->len < bytes && cursor->table < STATE_TABLES) {
        struct bytes key, value;
        enum err err = rows_seek_ge(rows, cursor->table, bytes_of(cursor->from, cursor->from_len), &key, &value);
        if (err == ERR_NOT_FOUND) {
            cursor->table++;
            cursor->from_len = 0;
            continue;
        }
        TRY(err);
        install_row_add(out, cursor->table, key, value);
        cursor->rows++;
        cursor->bytes += key.len + value.len;
        memcpy(cursor->from, key.ptr, key.len);
        cursor->from[key.len] = 0; /* directly after this key */
        cursor->from_len = key.len + 1;
    }
    return OK;
}

enum err install_row_next(struct bytes *rows, uint8_t *table, struct bytes *key, struct bytes *value)
{
    uint16_t key_len;
    uint32_t value_len;
    if (rows->len == 0) {
        return ERR_NOT_FOUND;
    }
    if (rows->len < ROW_HEAD_BYTES) {
        return ERR_CORRUPT;
    }
    *table = rows->ptr[0];
    memcpy(&key_len, rows->ptr + 1, sizeof key_len);
    memcpy(&value_len, rows->ptr + 3, sizeof value_len);
    if (*table == 0 || *table >= STATE_TABLES || key_len > LIMIT_KEY_BYTES ||
        rows->len - ROW_HEAD_BYTES < (size_t)key_len + value_len) {
        return ERR_CORRUPT;
    }
    *key = bytes_of(rows->ptr + ROW_HEAD_BYTES, key_len);
    *value = bytes_of(key->ptr + key_len, value_len);
    size_t used = ROW_HEAD_BYTES + (size_t)key_len + value_len;
    *rows = bytes_of(rows->ptr + used, rows->len - used);
    return OK;
}
