/* Parses durations and sizes in integer arithmetic, so that nothing is rounded. */
#include "node/base/quantity.h"

#include <ctype.h>
#include <strings.h>

#include "node/base/text.h"

#define SECOND UINT64_C(1000000)
#define DAY (86400 * SECOND)

enum outcome { EXACT, MALFORMED, INEXACT, OUT_OF_RANGE };

/* All factors are in microseconds or in bytes. */
struct unit_symbol {
    const char *spellings; /* separated by spaces */
    uint64_t factor;
};

static const struct unit_symbol durations[] = {
    {"us", 1},      {"ms", 1000}, {"s", SECOND}, {"m min", 60 * SECOND}, {"h", 3600 * SECOND}, {"d", DAY},
    {"w", 7 * DAY}, {0}};
/* As in coreutils: K and KiB are 1024 bytes, and kB is 1000. */
static const struct unit_symbol sizes[] = {{"B", 1},
                                           {"KiB Ki K", 1 << 10},
                                           {"MiB Mi M", 1 << 20},
                                           {"GiB Gi G", 1 << 30},
                                           {"TiB Ti T", UINT64_C(1) << 40},
                                           {"kB", 1000},
                                           {"MB", 1000000},
                                           {"GB", 1000000000},
                                           {"TB", UINT64_C(1000000000000)},
                                           {0}};

static const struct {
    const char *suffix, *name;
    const struct unit_symbol *symbols;
    uint64_t factor;
} units[] = {
    [QUANTITY_US] = {"us", "microseconds", durations, 1}, [QUANTITY_MS] = {"ms", "milliseconds", durations, 1000},
    [QUANTITY_S] = {"s", "seconds", durations, SECOND},   [QUANTITY_DAYS] = {"days", "days", durations, DAY},
    [QUANTITY_BYTES] = {"bytes", "bytes", sizes, 1},      [QUANTITY_KIB] = {"kib", "KiB", sizes, 1 << 10},
    [QUANTITY_MIB] = {"mib", "MiB", sizes, 1 << 20}};

enum quantity_unit quantity_unit_of(struct bytes name)
{
    size_t start = name.len;
    while (start > 0 && name.ptr[start - 1] != '-' && name.ptr[start - 1] != '_') {
        start--;
    }
    for (size_t i = QUANTITY_US; i < ARRAY_LEN(units) && start > 0; i++) {
        if (bytes_is(bytes_of(name.ptr + start, name.len - start), units[i].suffix)) {
            return (enum quantity_unit)i;
        }
    }
    return QUANTITY_COUNT;
}

/* Returns 0 for an unknown symbol. Case matters only in durations, where 1M could be a minute or a month. */
static uint64_t factor_of(const struct unit_symbol *symbols, struct bytes typed)
{
    for (const struct unit_symbol *symbol = symbols; symbol->spellings != NULL; symbol++) {
        for (struct bytes rest = bytes_str(symbol->spellings); rest.len > 0;) {
            struct bytes spelling = bytes_cut(&rest, ' ');
            if (bytes_eq(typed, spelling) ||
                (symbols == sizes && typed.len == spelling.len &&
                 strncasecmp((const char *)typed.ptr, (const char *)spelling.ptr, typed.len) == 0)) {
                return symbol->factor;
            }
        }
    }
    return 0;
}

static struct bytes take_while(struct bytes *rest, int (*matches)(int c))
{
    struct bytes taken = bytes_of(rest->ptr, 0);
    while (rest->len > 0 && matches(rest->ptr[0]) != 0) {
        *rest = bytes_of(rest->ptr + 1, rest->len - 1);
        taken.len++;
    }
    return taken;
}

/* Adds whole.fraction times the factor to *total. The fraction is multiplied from its last digit (Horner's method), so
 * it can have any length. */
static enum outcome add_term(struct bytes whole, struct bytes fraction, uint64_t factor, uint64_t *total)
{
    uint64_t value = 0, part = 0;
    for (size_t i = fraction.len; i > 0; i--) {
        part += (uint64_t)(fraction.ptr[i - 1] - '0') * factor;
        if (part % 10 != 0) {
            return INEXACT;
        }
        part /= 10;
    }
    bool overflows = !text_parse_u64(whole, &value) || __builtin_mul_overflow(value, factor, &value) ||
                     __builtin_add_overflow(value, part, &value) || __builtin_add_overflow(*total, value, total);
    return overflows ? OUT_OF_RANGE : EXACT;
}

/* Sums terms such as 1h and 30m. Their units must descend, so that 1m1m or 5s1h is recognised as a typo. */
static enum outcome sum_terms(struct bytes rest, const struct unit_symbol *symbols, uint64_t *total)
{
    uint64_t previous = UINT64_MAX;
    enum outcome outcome = EXACT;
    do {
        (void)take_while(&rest, isblank);
        struct bytes whole = take_while(&rest, isdigit), point = take_while(&rest, ispunct);
        struct bytes fraction = take_while(&rest, isdigit);
        (void)take_while(&rest, isblank);
        uint64_t factor = factor_of(symbols, take_while(&rest, isalpha));
        bool is_number = whole.len > 0 && (point.len == 0 || (bytes_is(point, ".") && fraction.len > 0));
        if (!is_number || factor == 0 || factor >= previous) {
            return MALFORMED;
        }
        previous = factor;
        outcome = add_term(whole, fraction, factor, total);
    } while (outcome == EXACT && rest.len > 0);
    return outcome;
}

static enum outcome convert(struct bytes text, enum quantity_unit unit, uint64_t *out)
{
    struct bytes rest = text;
    uint64_t total = 0;
    if (unit == QUANTITY_COUNT || (take_while(&rest, isdigit).len > 0 && rest.len == 0)) {
        return text_parse_u64(text, out) ? EXACT : OUT_OF_RANGE;
    }
    enum outcome outcome = sum_terms(text, units[unit].symbols, &total);
    *out = total / units[unit].factor;
    return outcome == EXACT && total % units[unit].factor != 0 ? INEXACT : outcome;
}

static void explain(enum outcome outcome, enum quantity_unit unit, uint64_t min, uint64_t max, struct buf *why)
{
    bool is_size = units[unit].symbols == sizes;
    if (unit == QUANTITY_COUNT) {
        buf_printf(why, "is not a number from %llu to %llu", (unsigned long long)min, (unsigned long long)max);
    } else if (outcome == MALFORMED) {
        buf_printf(why, "is not a whole number of %s, or a %s", units[unit].name,
                   is_size ? "size like 2GiB (units: B, KiB, MiB, GiB, TiB)"
                           : "duration like 1h30m (units: us, ms, s, m, h, d, w)");
    } else if (outcome == INEXACT) {
        buf_printf(why, "does not convert to a whole number of %s%s", units[unit].name,
                   is_size ? " (MiB and GiB are powers of 1024; MB and GB, of 1000)" : "");
    } else if (max >= INT64_MAX && min == 0) {
        buf_add_lit(why, "is too large");
    } else {
        buf_printf(why, "is out of range: use %llu to %llu %s", (unsigned long long)min, (unsigned long long)max,
                   units[unit].name);
    }
}

/* Suggests 2GiB for 2GB, if that would be accepted. */
static void suggest_binary_unit(struct bytes text, enum quantity_unit unit, uint64_t min, uint64_t max, struct buf *why)
{
    struct buf binary = {0};
    uint64_t value = 0;
    if (text.len < 2 || toupper(text.ptr[text.len - 1]) != 'B') {
        return;
    }
    buf_add(&binary, text.ptr, text.len - 2);
    buf_printf(&binary, "%ciB", toupper(text.ptr[text.len - 2]));
    if (convert(buf_bytes(&binary), unit, &value) == EXACT && value >= min && value <= max) {
        buf_printf(why, "; did you mean %.*s?", (int)binary.len, (const char *)binary.ptr);
    }
    buf_free(&binary);
}

bool quantity_parse(struct bytes text, enum quantity_unit unit, uint64_t min, uint64_t max, uint64_t *out,
                    struct buf *why)
{
    uint64_t value = 0;
    enum outcome outcome = convert(text, unit, &value);
    if (outcome == EXACT && (value < min || value > max)) {
        outcome = OUT_OF_RANGE;
    }
    if (outcome == EXACT) {
        *out = value;
    } else if (why != NULL) {
        buf_add_char(why, '\'');
        buf_add_bytes(why, text);
        buf_add_lit(why, "' ");
        explain(outcome, unit, min, max, why);
        suggest_binary_unit(text, unit, min, max, why);
    }
    return outcome == EXACT;
}
