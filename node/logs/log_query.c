#include "node/logs/log_query.h"

#define XXH_INLINE_ALL /* it is a header alone */
#include <xxhash.h>

#include "node/base/json_out.h"
#include "node/base/log.h"

const struct bytes log_sizes[LOG_SIZES] = {{(const uint8_t *)"status", 6}, {(const uint8_t *)"duration_ms", 11}};

uint64_t log_mark(struct bytes member)
{
    return XXH3_64bits(member.ptr, member.len);
}

bool log_number(struct bytes text, int64_t *out)
{
    bool minus = text.len > 0 && text.ptr[0] == '-';
    int64_t value = 0;
    unsigned decimals = 0;
    bool point = false;
    size_t i = minus;
    for (; i < text.len && i < 16 && decimals < 3; i++) {
        uint8_t c = text.ptr[i];
        if (c == '.' && !point && i > minus) {
            point = true;
        } else if (c >= '0' && c <= '9') {
            value = value * 10 + (c - '0');
            decimals += point;
        } else {
            return false;
        }
    }
    for (; decimals < 3; decimals++) {
        value *= 10;
    }
    *out = minus ? -value : value;
    return i > minus && text.len <= 16;
}

/* ---- reading a query ---- */

static bool is_name(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || c == '_';
}

static enum log_compare take_comparison(struct bytes *rest)
{
    static const struct {
        const char *text;
        enum log_compare how;
    } all[] = {{"!=", LOG_IS_NOT}, {">=", LOG_FROM}, {"<=", LOG_UP_TO},
               {"=", LOG_IS},      {">", LOG_ABOVE}, {"<", LOG_BELOW}};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        struct bytes sign = bytes_str(all[i].text);
        if (bytes_start_with(*rest, sign)) {
            *rest = bytes_of(rest->ptr + sign.len, rest->len - sign.len);
            return all[i].how;
        }
    }
    return LOG_HAS;
}

/* Takes a word, or what stands between quotes, as it stands in a line of JSON. */
static bool take_text(struct bytes *rest, struct log_term *term, struct buf *why)
{
    struct buf text = {0}, json = {0};
    bool quoted = false;
    size_t i = 0;
    for (; i < rest->len && (quoted || rest->ptr[i] != ' '); i++) {
        if (rest->ptr[i] == '"') {
            quoted = !quoted;
        } else if (rest->ptr[i] == '*' && !quoted && (i + 1 == rest->len || rest->ptr[i + 1] == ' ') &&
                   term->how != LOG_HAS) {
            term->begins = true;
        } else {
            i += rest->ptr[i] == '\\' && quoted && i + 1 < rest->len;
            buf_add_char(&text, (char)rest->ptr[i]);
        }
    }
    *rest = bytes_of(rest->ptr + i, rest->len - i);
    json_out_text(&json, NULL, buf_bytes(&text));
    buf_add(&term->value, json.ptr + 1, json.len - 2);
    buf_free(&text);
    buf_free(&json);
    buf_add_str(why, quoted ? "a quotation mark is not closed" : "");
    return !quoted;
}

static bool read_level(struct log_term *term, struct buf *why)
{
    enum log_level level;
    char name[8] = "";
    memcpy(name, term->value.ptr, term->value.len < sizeof name ? term->value.len : 0);
    term->is_level = true;
    bool good = log_level_parse(name, &level) && !term->begins;
    term->number = good ? (int64_t)level : 0;
    buf_add_str(why, good ? "" : "the level must be debug, info, warn or error");
    return good;
}

static void add_token(struct log_term *term, struct bytes name, const struct log_mask *mask)
{
    char room[LOG_MASKED_BYTES];
    bool person = bytes_is(name, "user"), remote = bytes_is(name, "remote");
    if (mask->how == LOG_TOKENS && (person || remote) && (term->how == LOG_IS || term->how == LOG_IS_NOT)) {
        buf_add_bytes(&term->token, log_mask_person(mask, buf_bytes(&term->value), room));
    }
}

static bool take_term(struct bytes *rest, const struct log_mask *mask, struct log_term *term, struct buf *why)
{
    struct bytes after = *rest;
    while (after.len > 0 && is_name(after.ptr[0])) {
        after = bytes_of(after.ptr + 1, after.len - 1);
    }
    struct bytes name = bytes_of(rest->ptr, rest->len - after.len);
    term->how = name.len == 0 ? LOG_HAS : take_comparison(&after);
    if (term->how != LOG_HAS) {
        buf_printf(&term->name, "\"%.*s\":", (int)name.len, (const char *)name.ptr);
        *rest = after;
    }
    if (!take_text(rest, term, why)) {
        return false;
    }
    if (term->how != LOG_HAS && bytes_is(name, "level")) {
        return read_level(term, why);
    }
    add_token(term, name, mask);
    term->is_number = term->how != LOG_HAS && !term->begins && log_number(buf_bytes(&term->value), &term->number);
    return true;
}

/* ---- what a piece of the log must have ---- */

static bool holds(enum log_compare how, int order)
{
    switch (how) {
    case LOG_IS: return order == 0;
    case LOG_IS_NOT: return order != 0;
    case LOG_ABOVE: return order > 0;
    case LOG_FROM: return order >= 0;
    case LOG_BELOW: return order < 0;
    case LOG_UP_TO: return order <= 0;
    case LOG_HAS: break;
    }
    return false;
}

static void note_levels(struct log_query *query, const struct log_term *term)
{
    for (int level = LOG_DEBUG; level <= LOG_ERROR; level++) {
        if (!holds(term->how, level - (int)term->number)) {
            query->levels &= ~(1U << level);
        }
    }
}

static void note(struct log_query *query, const struct log_term *term)
{
    bool at_least = term->how == LOG_IS || term->how == LOG_ABOVE || term->how == LOG_FROM;
    struct buf member = {0};
    if (term->is_level) {
        note_levels(query, term);
        return;
    }
    if (term->how == LOG_IS && !term->is_number && !term->begins && term->token.len == 0) {
        buf_add(&member, term->name.ptr + 1, term->name.len - 1);
        buf_add_char(&member, '"');
        buf_add_bytes(&member, buf_bytes(&term->value));
        query->marks[query->marks_len++] = log_mark(buf_bytes(&member));
        buf_free(&member);
    }
    for (size_t i = 0; i < LOG_SIZES && at_least && term->is_number; i++) {
        bool named = bytes_eq(bytes_of(term->name.ptr + 1, term->name.len - 3), log_sizes[i]);
        query->least[i] = named && term->number > query->least[i] ? term->number : query->least[i];
    }
}

bool log_query_parse(struct bytes text, const struct log_mask *mask, struct log_query *out, struct buf *why)
{
    *out = (struct log_query){.levels = (1U << (LOG_ERROR + 1)) - 1};
    for (struct bytes rest = bytes_trim(text); rest.len > 0; rest = bytes_trim(rest)) {
        if (out->len == LOG_TERMS) {
            buf_printf(why, "at most %d conditions", LOG_TERMS);
            return false;
        }
        struct log_term *term = &out->terms[out->len++];
        if (!take_term(&rest, mask, term, why)) {
            return false;
        }
        note(out, term);
    }
    return true;
}

void log_query_close(struct log_query *query)
{
    for (unsigned i = 0; i < query->len; i++) {
        buf_free(&query->terms[i].name);
        buf_free(&query->terms[i].value);
        buf_free(&query->terms[i].token);
    }
    query->len = 0;
}

/* ---- a line ---- */

/* The value behind the name: a text without its quotes, or a number. ptr NULL: the line has no such member. */
static struct bytes member_of(struct bytes line, struct bytes name)
{
    const uint8_t *at = memmem(line.ptr, line.len, name.ptr, name.len), *end = line.ptr + line.len;
    if (at == NULL) {
        return BYTES_NONE;
    }
    at += name.len;
    const uint8_t *to = at;
    if (to < end && *to == '"') {
        for (to = ++at; to < end && *to != '"'; to++) {
            to += *to == '\\';
        }
    } else {
        while (to < end && *to != ',' && *to != '}') {
            to++;
        }
    }
    return bytes_of(at, (size_t)((to > end ? end : to) - at));
}

static bool term_fits(const struct log_term *term, struct bytes line)
{
    struct bytes value = buf_bytes(&term->value);
    int64_t number;
    enum log_level level;
    if (term->how == LOG_HAS) {
        return memmem(line.ptr, line.len, value.ptr, value.len) != NULL;
    }
    struct bytes found = member_of(line, buf_bytes(&term->name));
    if (found.ptr == NULL) {
        return term->how == LOG_IS_NOT;
    }
    if (term->is_level) {
        char name[8] = "";
        memcpy(name, found.ptr, found.len < sizeof name ? found.len : 0);
        return log_level_parse(name, &level) && holds(term->how, (int)level - (int)term->number);
    }
    if (term->token.len > 0 && bytes_eq(found, buf_bytes(&term->token))) {
        return term->how == LOG_IS;
    }
    if (term->begins) {
        return holds(term->how, bytes_start_with(found, value) ? 0 : bytes_cmp(found, value));
    }
    if (term->is_number && log_number(found, &number)) {
        return holds(term->how, (number > term->number) - (number < term->number));
    }
    return holds(term->how, bytes_cmp(found, value));
}

bool log_query_may_fit(const struct log_query *query, struct bytes lines)
{
    for (unsigned i = 0; i < query->len; i++) {
        if (query->terms[i].how == LOG_HAS && !term_fits(&query->terms[i], lines)) {
            return false;
        }
    }
    return true;
}

bool log_query_fits(const struct log_query *query, struct bytes line)
{
    for (unsigned i = 0; i < query->len; i++) {
        if (!term_fits(&query->terms[i], line)) {
            return false;
        }
    }
    return true;
}
