/* Reads and writes the keys of the outbox and the inbox. */
#include "actors/shared/outbox.h"

#include "node/base/endian.h"
#include "node/base/limits.h"

enum { PREFIX_BYTES = 2, NUMBER_BYTES = 8, SEQUENCE_MAX = 256 };
_Static_assert(LIMIT_STAMPED < SEQUENCE_MAX, "the commands of a stamp are told apart");
_Static_assert((int)ID_PARTITION_MAX < (int)OUTBOX_FOLLOW_UPS, "the ranges do not overlap");

struct outbox_key outbox_key(unsigned prefix, uint64_t number)
{
    struct outbox_key key;
    put_be(key.b, PREFIX_BYTES, prefix);
    put_be(key.b + PREFIX_BYTES, NUMBER_BYTES, number);
    return key;
}

unsigned outbox_key_prefix(struct bytes key)
{
    return (unsigned)get_be(key.ptr, PREFIX_BYTES);
}

uint64_t outbox_key_number(struct bytes key)
{
    return get_be(key.ptr + PREFIX_BYTES, NUMBER_BYTES);
}

uint64_t outbox_first_number(const struct command_context *ctx)
{
    CHECK(ctx->sequence < SEQUENCE_MAX);
    return ((uint64_t)ctx->order_ms * SEQUENCE_MAX + ctx->sequence) * OUTBOX_COMMAND_NUMBERS;
}

uint64_t outbox_next_number(struct command_context *ctx)
{
    CHECK(ctx->sends < RELAY_SENDS);
    return outbox_first_number(ctx) + ctx->sends++;
}

enum err outbox_seek(struct rows *rows, unsigned prefix, uint64_t *number, struct bytes *out_value)
{
    struct outbox_key from = outbox_key(prefix, *number);
    struct bytes key;
    TRY(rows_seek_ge(rows, TABLE_OUTBOX, outbox_key_bytes(&from), &key, out_value));
    if (outbox_key_prefix(key) != prefix) {
        return ERR_NOT_FOUND;
    }
    *number = outbox_key_number(key);
    return OK;
}

enum err outbox_erase(struct rows *rows, unsigned prefix, uint64_t last)
{
    uint64_t number = 0;
    struct bytes value;
    enum err err;
    while ((err = outbox_seek(rows, prefix, &number, &value)) == OK && number <= last) {
        struct outbox_key key = outbox_key(prefix, number);
        TRY(rows_del(rows, TABLE_OUTBOX, outbox_key_bytes(&key)));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err inbox_load(struct rows *rows, unsigned prefix, uint64_t *out_last)
{
    struct outbox_key key = outbox_key(prefix, 0);
    struct bytes value;
    *out_last = 0;
    enum err err = rows_get(rows, TABLE_INBOX, bytes_of(key.b, PREFIX_BYTES), &value);
    if (err == OK) {
        TRY(value.len == sizeof *out_last ? OK : ERR_CORRUPT);
        memcpy(out_last, value.ptr, sizeof *out_last);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err inbox_store(struct rows *rows, unsigned prefix, uint64_t last)
{
    struct outbox_key key = outbox_key(prefix, 0);
    return rows_put(rows, TABLE_INBOX, bytes_of(key.b, PREFIX_BYTES), bytes_of(&last, sizeof last));
}
