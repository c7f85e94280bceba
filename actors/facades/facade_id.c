#include "actors/facades/facade_id.h"

#include "actors/auth/auth.h"
#include "actors/reminders/reminders.h"
#include "node/base/endian.h"
#include "node/base/text.h"

enum { HEX_RANDOM_BITS = 36, RANDOM_BITS = 62, SEQUENCE_BITS = 14 };
enum { INT_MS_BITS = 41, INT_PARTITION_BITS = 5, INT_SEQUENCE_BITS = 7 };
static const int64_t int_epoch_ms = 1704067200000; /* 2024-01-01 */

static uint64_t random_of(struct id id)
{
    return get_be(id.b + 8, 8) & ((1ULL << RANDOM_BITS) - 1);
}

/* ---- 24 hexadecimal digits ---- */

static void put_hex(char *out, uint64_t value, int digits)
{
    static const char hex[] = "0123456789abcdef";
    for (int i = digits - 1; i >= 0; i--) {
        out[i] = hex[value & 15];
        value >>= 4;
    }
}

void facade_hex(struct id id, char out[FACADE_HEX_BYTES])
{
    put_hex(out, (uint64_t)id_ms(id), 12);
    put_hex(out + 12, id_partition(id), 3);
    put_hex(out + 15, random_of(id) >> (RANDOM_BITS - HEX_RANDOM_BITS), 9);
}

static bool take_hex(struct bytes text, size_t at, size_t digits, uint64_t *out)
{
    *out = 0;
    for (size_t i = at; i < at + digits; i++) {
        uint8_t c = text.ptr[i], low = c | 0x20;
        bool digit = c >= '0' && c <= '9';
        if (!digit && (low < 'a' || low > 'f')) {
            return false;
        }
        *out = *out << 4 | (uint64_t)(digit ? c - '0' : low - 'a' + 10);
    }
    return true;
}

bool facade_hex_parse(struct bytes text, struct id *out)
{
    uint64_t ms, partition, random;
    if (text.len != FACADE_HEX_BYTES || !take_hex(text, 0, 12, &ms) || !take_hex(text, 12, 3, &partition) ||
        !take_hex(text, 15, 9, &random)) {
        return false;
    }
    *out = id_make((int64_t)ms, (unsigned)partition, random << (RANDOM_BITS - HEX_RANDOM_BITS));
    return true;
}

/* The first row at or behind the least id, if it agrees with it in the random bits above `below`. */
static enum err find(struct rows *rows, uint8_t table, struct id least, unsigned below, struct id *out)
{
    struct bytes key, value;
    TRY(rows_seek_ge(rows, table, id_bytes(&least), &key, &value));
    if (key.len != sizeof out->b) {
        return ERR_CORRUPT;
    }
    memcpy(out->b, key.ptr, sizeof out->b);
    return memcmp(out->b, least.b, 8) == 0 && random_of(*out) >> below == random_of(least) >> below ? OK
                                                                                                    : ERR_NOT_FOUND;
}

enum err facade_hex_find(struct rows *rows, uint8_t table, struct id least, struct id *out)
{
    return find(rows, table, least, RANDOM_BITS - HEX_RANDOM_BITS, out);
}

/* ---- integers ---- */

static uint64_t join(struct id id, uint64_t sequence)
{
    int64_t ms = id_ms(id) - int_epoch_ms;
    bool fits = ms > 0 && ms < 1LL << INT_MS_BITS && id_partition(id) < 1U << INT_PARTITION_BITS &&
                sequence < 1U << INT_SEQUENCE_BITS;
    return !fits ? 0
                 : (uint64_t)ms << (INT_PARTITION_BITS + INT_SEQUENCE_BITS) |
                       (uint64_t)id_partition(id) << INT_SEQUENCE_BITS | sequence;
}

uint64_t facade_int(struct id id)
{
    return join(id, random_of(id) >> (RANDOM_BITS - SEQUENCE_BITS));
}

uint64_t facade_int_unordered(struct id id)
{
    return join(id, random_of(id) & ((1U << INT_SEQUENCE_BITS) - 1));
}

bool facade_int_parse(struct bytes text, struct id *out_least)
{
    uint64_t value;
    if (!text_parse_u64(text, &value) || value >> (INT_MS_BITS + INT_PARTITION_BITS + INT_SEQUENCE_BITS) != 0) {
        return false;
    }
    int64_t ms = int_epoch_ms + (int64_t)(value >> (INT_PARTITION_BITS + INT_SEQUENCE_BITS));
    unsigned partition = (unsigned)(value >> INT_SEQUENCE_BITS) & ((1U << INT_PARTITION_BITS) - 1);
    uint64_t sequence = value & ((1U << INT_SEQUENCE_BITS) - 1);
    *out_least = id_make(ms, partition, sequence << (RANDOM_BITS - SEQUENCE_BITS));
    return true;
}

enum err facade_int_find(struct rows *rows, uint8_t table, struct id least, struct id *out)
{
    return find(rows, table, least, RANDOM_BITS - SEQUENCE_BITS, out);
}

/* ---- with old ids ---- */

uint64_t facade_number(struct query_context *ctx, enum product product, struct id id, uint64_t ours)
{
    uint64_t old;
    return text_parse_u64(import_old_id(ctx, product, id), &old) ? old : ours;
}

static enum err parse(enum product product, struct bytes text, unsigned partitions, struct id *out_least)
{
    bool good = product == PRODUCT_TASKS ? facade_hex_parse(text, out_least) : facade_int_parse(text, out_least);
    return good && id_is_placed(*out_least, partitions) ? OK : ERR_NOT_FOUND;
}

enum err facade_partition(enum product product, struct bytes text, unsigned partitions, unsigned *out)
{
    struct id least;
    *out = PROCEDURE_ALL_PARTITIONS;
    if (!import_is_old_id(product, text)) {
        TRY(parse(product, text, partitions, &least));
        *out = id_partition(least);
    }
    return OK;
}

enum err facade_id_find(struct query_context *ctx, enum product product, enum thing_type type, struct bytes text,
                        struct id *out)
{
    struct id least;
    if (import_is_old_id(product, text)) {
        return import_find(ctx, product, type, text, out);
    }
    TRY(parse(product, text, ctx->partitions, &least));
    struct rows *rows = ctx->rows(ctx, id_partition(least));
    uint8_t table = type == THING_ACCOUNT ? TABLE_ACCOUNT : TABLE_REMINDER;
    return product == PRODUCT_TASKS ? facade_hex_find(rows, table, least, out)
                                    : facade_int_find(rows, table, least, out);
}
