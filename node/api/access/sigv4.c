/* Parses and verifies AWS Signature Version 4. */
#include "node/api/access/sigv4.h"

#include <sodium.h>
#include <stdlib.h>

#include "node/base/text.h"
#include "node/base/when.h"

enum { DATE_CHARS = 16, DAY_CHARS = 8, HEADER_NAME_BYTES = 64 };

/* ---- parsing ---- */

static bool is_unreserved(uint8_t c)
{
    return (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '-' || c == '_' || c == '.' ||
           c == '~';
}

static bool is_word(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (!is_unreserved(text.ptr[i])) {
            return false;
        }
    }
    return text.len > 0;
}

/* 20150830T123600Z */
static bool parse_date(struct bytes date, int64_t *out_ms)
{
    static const uint8_t places[DATE_CHARS] = {0, 1, 2, 3, 5, 6, 8, 9, 10, 11, 12, 14, 15, 17, 18, 19};
    char text[] = "0000-00-00T00:00:00Z";
    if (date.len != DATE_CHARS) {
        return false;
    }
    for (size_t i = 0; i < DATE_CHARS; i++) {
        text[places[i]] = (char)date.ptr[i];
    }
    return when_parse(BYTES_LIT(text), out_ms);
}

static bool parse_credential(struct bytes rest, struct sigv4 *out)
{
    out->access_key_id = bytes_cut(&rest, '/');
    out->scope = rest;
    struct bytes day = bytes_cut(&rest, '/');
    out->region = bytes_cut(&rest, '/');
    out->service = bytes_cut(&rest, '/');
    return out->access_key_id.len > 0 && out->scope.len <= SIGV4_SCOPE_BYTES &&
           bytes_eq(day, bytes_of(out->date.ptr, DAY_CHARS)) && is_word(out->region) && is_word(out->service) &&
           bytes_is(rest, "aws4_request");
}

static bool parse_hash(struct bytes hex, uint8_t out[SIGV4_HASH_BYTES])
{
    int digits = hex.len == (size_t)2 * SIGV4_HASH_BYTES ? 0 : -1; /* negative from the first mistake on */
    for (size_t i = 0; i < SIGV4_HASH_BYTES && digits >= 0; i++) {
        int high = text_hex_digit(hex.ptr[2 * i]), low = text_hex_digit(hex.ptr[2 * i + 1]);
        digits = high | low;
        out[i] = (uint8_t)(high * 16 + low);
    }
    return digits >= 0;
}

static const char *check_signed_headers(const struct http_request *http, struct bytes rest)
{
    bool has_host = false, has_target = http_header(http, "x-amz-target").ptr == NULL;
    struct bytes before = BYTES_NONE;
    for (size_t count = 0; rest.ptr != NULL; count++) {
        struct bytes name = bytes_cut(&rest, ';');
        if (name.len >= HEADER_NAME_BYTES || bytes_cmp(before, name) >= 0 || count == LIMIT_HEADERS) {
            return "SignedHeaders must be a sorted list of header names, with semicolons between them";
        }
        has_host = has_host || bytes_is(name, "host");
        has_target = has_target || bytes_is(name, "x-amz-target");
        before = name;
    }
    return has_host && has_target ? NULL : "SignedHeaders must have host, and x-amz-target if the request has it";
}

const char *sigv4_parse(const struct http_request *http, struct sigv4 *out)
{
    struct bytes rest = http_header(http, "authorization"), credential = BYTES_NONE, hex = BYTES_NONE;
    *out = (struct sigv4){.date = http_header(http, "x-amz-date")};
    if (!bytes_is(bytes_cut(&rest, ' '), SIGV4_ALGORITHM)) {
        return "The Authorization header must begin with " SIGV4_ALGORITHM;
    }
    while (rest.len > 0) {
        struct bytes value = bytes_trim(bytes_cut(&rest, ',')), name = bytes_cut(&value, '=');
        if (bytes_is(name, "Credential")) {
            credential = value;
        } else if (bytes_is(name, "SignedHeaders")) {
            out->signed_headers = value;
        } else if (bytes_is(name, "Signature")) {
            hex = value;
        }
    }
    if (!parse_date(out->date, &out->date_ms)) {
        return "The request needs an X-Amz-Date header such as 20150830T123600Z";
    }
    if (!parse_credential(credential, out)) {
        return "Credential must be ACCESS_KEY_ID/DAY/REGION/SERVICE/aws4_request, with the day of X-Amz-Date";
    }
    if (!parse_hash(hex, out->signature)) {
        return "Signature must have 64 hexadecimal digits";
    }
    return check_signed_headers(http, out->signed_headers);
}

/* ---- the canonical request ---- */

static void add_encoded(struct buf *out, uint8_t c)
{
    if (is_unreserved(c)) {
        buf_add_char(out, (char)c);
    } else {
        buf_printf(out, "%%%02X", c);
    }
}

/* What the client has encoded is encoded a second time. */
static void add_path(struct buf *out, struct bytes path)
{
    for (size_t i = 0; i < path.len; i++) {
        if (path.ptr[i] == '/') {
            buf_add_char(out, '/');
        } else {
            add_encoded(out, path.ptr[i]);
        }
    }
}

static void add_reencoded(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        int high = text.ptr[i] == '%' && text.len - i > 2 ? text_hex_digit(text.ptr[i + 1]) : -1;
        int low = high >= 0 ? text_hex_digit(text.ptr[i + 2]) : -1;
        add_encoded(out, low >= 0 ? (uint8_t)(high << 4 | low) : text.ptr[i] == '+' ? ' ' : text.ptr[i]);
        i += low >= 0 ? 2 : 0;
    }
}

static int by_name_and_value(const void *left, const void *right)
{
    struct bytes a = *(const struct bytes *)left, b = *(const struct bytes *)right;
    int order = bytes_cmp(bytes_cut(&a, '='), bytes_cut(&b, '='));
    return order != 0 ? order : bytes_cmp(a, b);
}

static void add_query(struct buf *out, struct bytes query)
{
    struct buf encoded = {0};
    size_t count = 0;
    while (query.len > 0) {
        struct bytes value = bytes_cut(&query, '&');
        if (value.len > 0) {
            add_reencoded(&encoded, bytes_cut(&value, '='));
            buf_add_char(&encoded, '=');
            add_reencoded(&encoded, value);
            buf_add_char(&encoded, '&');
            count++;
        }
    }
    if (count == 0) {
        return;
    }
    struct bytes *pairs = mem_alloc(count * sizeof *pairs), rest = buf_bytes(&encoded);
    for (size_t i = 0; i < count; i++) {
        pairs[i] = bytes_cut(&rest, '&');
    }
    qsort(pairs, count, sizeof *pairs, by_name_and_value);
    for (size_t i = 0; i < count; i++) {
        buf_add_str(out, i == 0 ? "" : "&");
        buf_add_bytes(out, pairs[i]);
    }
    free(pairs);
    buf_free(&encoded);
}

/* The values of a repeated header are joined by commas. */
static void add_header(struct buf *out, const struct http_request *http, struct bytes name)
{
    char text[HEADER_NAME_BYTES];
    bool is_first = true;
    memcpy(text, name.ptr, name.len);
    text[name.len] = 0;
    buf_add_bytes(out, name);
    buf_add_char(out, ':');
    for (size_t i = 0; i < http->headers_len; i++) {
        struct bytes value = http->headers[i].name_len == name.len ? http_header_at(http, i, text) : BYTES_NONE;
        if (value.ptr != NULL) {
            buf_add(out, ",", !is_first);
            sigv4_add_value(out, value);
            is_first = false;
        }
    }
    buf_add_char(out, '\n');
}

bool sigv4_matches(struct sigv4_hasher *hasher, const struct http_request *http, const struct sigv4 *signature,
                   const struct sigv4_key *key, struct digest *out_body)
{
    uint8_t digest[SIGV4_HASH_BYTES];
    struct buf *text = sigv4_begin(hasher, http->body, digest);
    memcpy(out_body->b, digest, sizeof out_body->b);
    buf_add_str(text, http_method_name(http->method));
    buf_add_char(text, '\n');
    add_path(text, http->path);
    buf_add_char(text, '\n');
    add_query(text, http->query);
    buf_add_char(text, '\n');
    for (struct bytes rest = signature->signed_headers; rest.len > 0;) {
        add_header(text, http, bytes_cut(&rest, ';'));
    }
    buf_add_char(text, '\n');
    buf_add_bytes(text, signature->signed_headers);
    buf_add_char(text, '\n');
    sigv4_add_hex(text, digest);
    sigv4_sign(hasher, key, signature->date, signature->scope, digest);
    return crypto_verify_32(digest, signature->signature) == 0;
}
