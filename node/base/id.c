#include "node/base/id.h"

#include "node/base/endian.h"
#include "node/base/text.h"

struct id id_make(int64_t ms, unsigned partition, uint64_t random)
{
    CHECK(partition <= ID_PARTITION_MAX && ms >= 0);
    struct id id;
    put_be(id.b, 6, (uint64_t)ms);
    put_be(id.b + 6, 2, 0x8000U | partition);
    put_be(id.b + 8, 8, random);
    id.b[8] = (uint8_t)((id.b[8] & 0x3fU) | 0x80U);
    return id;
}

int64_t id_ms(struct id id)
{
    return (int64_t)get_be(id.b, 6);
}

unsigned id_partition(struct id id)
{
    return (unsigned)get_be(id.b + 6, 2) & ID_PARTITION_MAX;
}

struct id id_next(struct id id)
{
    for (size_t i = sizeof id.b; i > 0 && ++id.b[i - 1] == 0; i--) {
    }
    return id;
}

struct id id_previous(struct id id)
{
    for (size_t i = sizeof id.b; i > 0 && id.b[i - 1]-- == 0; i--) {
    }
    return id;
}

static uint8_t hex_char(uint8_t value)
{
    return (uint8_t)(value + (value < 10 ? '0' : 'a' - 10));
}

/* The loop has no branch and no table, so the compiler makes all digits at once. */
void id_format(struct id id, char *out)
{
    uint8_t digits[2 * sizeof id.b];
    for (size_t i = 0; i < sizeof id.b; i++) {
        digits[2 * i] = hex_char(id.b[i] >> 4);
        digits[2 * i + 1] = hex_char(id.b[i] & 15);
    }
    memcpy(out, digits, 8);
    memcpy(out + 9, digits + 8, 4);
    memcpy(out + 14, digits + 12, 4);
    memcpy(out + 19, digits + 16, 4);
    memcpy(out + 24, digits + 20, 12);
    out[8] = out[13] = out[18] = out[23] = '-';
}

bool id_parse(struct bytes text, struct id *out)
{
    if (text.len != ID_TEXT_BYTES) {
        return false;
    }
    size_t at = 0;
#pragma GCC unroll 16
    for (size_t i = 0; i < sizeof out->b; i++) {
        if ((i == 4 || i == 6 || i == 8 || i == 10) && text.ptr[at++] != '-') {
            return false;
        }
        int high = text_hex_digit(text.ptr[at]), low = text_hex_digit(text.ptr[at + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        out->b[i] = (uint8_t)(high << 4 | low);
        at += 2;
    }
    return out->b[6] >> 4 == 8 && out->b[8] >> 6 == 2;
}
