/* Splits a JSON text into tokens. It validates nothing, and never reads outside the text. */
#ifndef BELFRY_CODEC_JSON_TOKEN_H
#define BELFRY_CODEC_JSON_TOKEN_H

#include "node/base/json_plain.h"

static inline bool json_is_opening(uint8_t c)
{
    return c == '[' || c == '{';
}

static inline bool json_is_closing(uint8_t c)
{
    return c == ']' || c == '}';
}

static inline bool json_is_separator(uint8_t c)
{
    return c == ',' || c == ':';
}

/* `at` follows a string's opening quote. Returns what follows its closing quote, or `end`. */
static inline const uint8_t *json_skip_string(const uint8_t *at, const uint8_t *end)
{
    while ((at += json_plain_prefix(bytes_of(at, (size_t)(end - at)))) < end) {
        uint8_t c = *at++;
        if (LIKELY(c == '"')) {
            break;
        }
        at += c == '\\' && at < end;
    }
    return at;
}

/* Takes a string, a number, a literal or one punctuation mark. The result is empty at the end of the text. */
__attribute__((always_inline)) static inline struct bytes json_take_token(struct bytes *rest)
{
    const uint8_t *at = rest->ptr, *end = at + rest->len;
    while (at < end && (*at <= ' ' || *at >= 0x80)) { /* white space, or a byte order mark */
        at++;
    }
    const uint8_t *start = at;
    if (at < end) {
        uint8_t c = *at++;
        if (c == '"') {
            at = json_skip_string(at, end);
        } else if (!json_is_separator(c) && !json_is_opening(c) && !json_is_closing(c)) {
            while (at != end && *at > ' ' && *at != ',' && !json_is_closing(*at)) {
                at++;
            }
        }
    }
    *rest = bytes_of(at, (size_t)(end - at));
    return bytes_of(start, (size_t)(at - start));
}

#endif
