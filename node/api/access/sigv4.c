/* Parses and verifies AWS Signature Version 4. */
#include "node/api/access/sigv4.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/text.h"
#include "node/base/when.h"

enum { DATE_CHARS = SIGV4_DATE_CHARS, DAY_CHARS = 8, HEADER_NAME_BYTES = 64, EXPIRES_MAX_S = 7 * 24 * 3600 };

/* The Authorization header has the first three, without their prefix. */
enum part { CREDENTIAL, SIGNED_HEADERS, SIGNATURE, DATE, ALGORITHM, EXPIRES, PARTS };
static const char *const parameters[PARTS] = {"X-Amz-Credential", "X-Amz-SignedHeaders", "X-Amz-Signature",
                                              "X-Amz-Date",       "X-Amz-Algorithm",     "X-Amz-Expires"};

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

/* "Sun, 30 Aug 2015 12:36:00 GMT", or with "-0000" as botocore writes it. Any other text is returned as it is. */
static struct bytes convert_http_date(struct bytes date, char out[DATE_CHARS + 1])
{
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    struct bytes zone = date;
    (void)bytes_cut(&zone, ' ');
    const struct bytes day = bytes_cut(&zone, ' '), month = bytes_cut(&zone, ' '), year = bytes_cut(&zone, ' '),
                       time = bytes_cut(&zone, ' ');
    const bool is_utc = bytes_is(zone, "GMT") || bytes_is(zone, "-0000") || bytes_is(zone, "+0000");
    for (size_t i = 0; i < 12 && is_utc && day.len == 2 && year.len == 4 && time.len == 8; i++) {
        if (bytes_eq(month, bytes_of(months + 3 * i, 3))) {
            const char *clock = (const char *)time.ptr;
            (void)snprintf(out, DATE_CHARS + 1, "%.4s%c%c%.2sT%.2s%.2s%.2sZ", (const char *)year.ptr,
                           (char)('0' + (i + 1) / 10), (char)('0' + (i + 1) % 10), (const char *)day.ptr, clock,
                           clock + 3, clock + 6);
            return bytes_str(out);
        }
    }
    return date;
}

static const char *read_headers(const struct http_request *http, struct bytes parts[PARTS], struct sigv4 *out)
{
    struct bytes rest = http_header(http, "authorization");
    if (!bytes_is(bytes_cut(&rest, ' '), SIGV4_ALGORITHM)) {
        return "The Authorization header must begin with " SIGV4_ALGORITHM;
    }
    while (rest.len > 0) {
        struct bytes value = bytes_trim(bytes_cut(&rest, ',')), name = bytes_cut(&value, '=');
        for (enum part part = CREDENTIAL; part <= SIGNATURE; part++) {
            if (bytes_is(name, parameters[part] + strlen("X-Amz-"))) {
                parts[part] = value;
            }
        }
    }
    parts[DATE] = http_header(http, "x-amz-date");
    if (parts[DATE].ptr == NULL) {
        parts[DATE] = convert_http_date(http_header(http, "date"), out->converted_date);
    }
    return NULL;
}

/* Decodes the character at *at, and moves past it. */
static uint8_t decode_next(struct bytes text, size_t *at)
{
    const uint8_t c = text.ptr[(*at)++];
    const int high = c == '%' && text.len - *at >= 2 ? text_hex_digit(text.ptr[*at]) : -1;
    const int low = high >= 0 ? text_hex_digit(text.ptr[*at + 1]) : -1;
    if (low < 0) {
        return c == '+' ? ' ' : c;
    }
    *at += 2;
    return (uint8_t)(high << 4 | low);
}

static struct bytes find_parameter(struct bytes query, enum part part)
{
    while (query.len > 0) {
        struct bytes value = bytes_cut(&query, '&');
        if (bytes_is(bytes_cut(&value, '='), parameters[part])) {
            return value;
        }
    }
    return BYTES_NONE;
}

static const char *read_query(struct bytes query, struct bytes parts[PARTS], struct sigv4 *out)
{
    uint64_t seconds = SIGV4_SKEW_MS / 1000;
    size_t used = 0;
    for (enum part part = CREDENTIAL; part < PARTS; part++) {
        const struct bytes value = find_parameter(query, part);
        const size_t start = used;
        if (value.len > sizeof out->decoded - used) {
            return "The X-Amz- parameters of a signature can have at most 1024 bytes";
        }
        for (size_t at = 0; at < value.len;) {
            out->decoded[used++] = decode_next(value, &at);
        }
        parts[part] = bytes_of(out->decoded + start, used - start);
    }
    if (parts[EXPIRES].len > 0 &&
        (!text_parse_u64(parts[EXPIRES], &seconds) || seconds == 0 || seconds > EXPIRES_MAX_S)) {
        return "X-Amz-Expires must be between 1 and 604800";
    }
    out->lifetime_ms = (int64_t)seconds * 1000;
    return bytes_is(parts[ALGORITHM], SIGV4_ALGORITHM) ? NULL : "X-Amz-Algorithm must be " SIGV4_ALGORITHM;
}

bool sigv4_is_present(const struct http_request *http)
{
    return http_header(http, "authorization").ptr != NULL || find_parameter(http->query, ALGORITHM).ptr != NULL;
}

const char *sigv4_parse(const struct http_request *http, struct sigv4 *out)
{
    struct bytes parts[PARTS] = {0};
    out->is_presigned = http_header(http, "authorization").ptr == NULL;
    out->lifetime_ms = SIGV4_SKEW_MS;
    const char *fault = out->is_presigned ? read_query(http->query, parts, out) : read_headers(http, parts, out);
    if (fault != NULL) {
        return fault;
    }
    out->date = parts[DATE];
    out->signed_headers = parts[SIGNED_HEADERS];
    if (!parse_date(out->date, &out->date_ms)) {
        return "The request needs an X-Amz-Date such as 20150830T123600Z, or a Date header";
    }
    if (!parse_credential(parts[CREDENTIAL], out)) {
        return "Credential must be ACCESS_KEY_ID/DAY/REGION/SERVICE/aws4_request, with the day of X-Amz-Date";
    }
    if (!parse_hash(parts[SIGNATURE], out->signature)) {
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

void sigv4_add_normal_path(struct buf *out, struct bytes path)
{
    const size_t start = out->len;
    const bool ends_with_slash = path.len > 0 && path.ptr[path.len - 1] == '/';
    while (path.len > 0) {
        const struct bytes segment = bytes_cut(&path, '/');
        if (bytes_is(segment, "..")) {
            while (out->len > start && out->ptr[--out->len] != '/') {
            }
        } else if (segment.len > 0 && !bytes_is(segment, ".")) {
            buf_add_char(out, '/');
            buf_add_bytes(out, segment);
        }
    }
    if (ends_with_slash || out->len == start) {
        buf_add_char(out, '/');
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
    for (size_t at = 0; at < text.len;) {
        add_encoded(out, decode_next(text, &at));
    }
}

static int by_name_and_value(const void *left, const void *right)
{
    struct bytes a = *(const struct bytes *)left, b = *(const struct bytes *)right;
    int order = bytes_cmp(bytes_cut(&a, '='), bytes_cut(&b, '='));
    return order != 0 ? order : bytes_cmp(a, b);
}

static void add_query(struct buf *out, struct bytes query, bool is_presigned)
{
    struct buf encoded = {0};
    size_t count = 0;
    while (query.len > 0) {
        struct bytes value = bytes_cut(&query, '&');
        if (value.len > 0 && !(is_presigned && bytes_start_with(value, BYTES_LIT("X-Amz-Signature=")))) {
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

static bool matches_with_path(struct sigv4_hasher *hasher, const struct http_request *http, struct bytes path,
                              const struct sigv4 *signature, const struct sigv4_key *key, struct digest *out_body)
{
    uint8_t digest[SIGV4_HASH_BYTES];
    struct buf *text = sigv4_begin(hasher, http->body, digest);
    memcpy(out_body->b, digest, sizeof out_body->b);
    buf_add_str(text, http_method_name(http->method));
    buf_add_char(text, '\n');
    add_path(text, path);
    buf_add_char(text, '\n');
    add_query(text, http->query, signature->is_presigned);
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

/* The specification wants the normal path, but some signers take it as it is sent. */
bool sigv4_matches(struct sigv4_hasher *hasher, const struct http_request *http, const struct sigv4 *signature,
                   const struct sigv4_key *key, struct digest *out_body)
{
    struct buf normal = {0};
    if (matches_with_path(hasher, http, http->path, signature, key, out_body)) {
        return true;
    }
    sigv4_add_normal_path(&normal, http->path);
    const bool matches = !bytes_eq(buf_bytes(&normal), http->path) &&
                         matches_with_path(hasher, http, buf_bytes(&normal), signature, key, out_body);
    buf_free(&normal);
    return matches;
}
