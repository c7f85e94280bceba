/* AWS Signature Version 4, as in "Signature Calculations for the Authorization Header" of the S3 API Reference. */
#include "node/outbound/s3_signature.h"

#include <ctype.h>
#include <curl/curl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/crypto/sigv4_signing.h"

enum { DAY_CHARS = 8, HEADERS_MAX = 16 };

struct header {
    struct bytes name, value;
};

/* Appends the line to the headers, and empties it. */
static void move_line(struct buf *line, struct curl_slist **headers)
{
    buf_add_char(line, 0);
    *headers = curl_slist_append(*headers, (const char *)line->ptr);
    CHECK(*headers != NULL);
    line->len = 0;
}

/* Appends the canonical path and query, and the Host header. libcurl parses the URL, so that they are what it sends. */
static bool add_target(const char *url, struct buf *canonical, struct buf *host_line)
{
    char *host = NULL, *port = NULL, *path = NULL;
    const char *query = strchr(url, '?');
    CURLU *parsed = curl_url();
    CHECK(parsed != NULL);
    bool is_valid = curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
                    curl_url_get(parsed, CURLUPART_HOST, &host, CURLU_PUNYCODE) == CURLUE_OK &&
                    curl_url_get(parsed, CURLUPART_PATH, &path, 0) == CURLUE_OK;
    if (is_valid) {
        buf_printf(canonical, "%s\n%s\n", path, query == NULL ? "" : query + 1);
        buf_printf(host_line, "Host: %s", host);
        if (curl_url_get(parsed, CURLUPART_PORT, &port, CURLU_NO_DEFAULT_PORT) == CURLUE_OK) {
            buf_printf(host_line, ":%s", port);
        }
    }
    curl_free(host);
    curl_free(port);
    curl_free(path);
    curl_url_cleanup(parsed);
    return is_valid;
}

static int compare_names(const void *left, const void *right)
{
    struct bytes a = ((const struct header *)left)->name, b = ((const struct header *)right)->name;
    int order = strncasecmp((const char *)a.ptr, (const char *)b.ptr, a.len < b.len ? a.len : b.len);
    return order != 0 ? order : (int)a.len - (int)b.len;
}

static void add_lowercase(struct buf *out, struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        buf_add_char(out, (char)tolower(text.ptr[i]));
    }
}

/* Appends the canonical headers: sorted, with lowercase names, and one space for each run of spaces in a value. */
static void add_headers(const struct curl_slist *lines, struct buf *canonical, struct buf *names)
{
    struct header headers[HEADERS_MAX];
    size_t count = 0;
    for (; lines != NULL; lines = lines->next, count++) {
        CHECK(count < HEADERS_MAX);
        headers[count].value = bytes_str(lines->data);
        headers[count].name = bytes_cut(&headers[count].value, ':');
    }
    qsort(headers, count, sizeof headers[0], compare_names);
    for (size_t i = 0; i < count; i++) {
        buf_add_str(names, i == 0 ? "" : ";");
        add_lowercase(names, headers[i].name);
        add_lowercase(canonical, headers[i].name);
        buf_add_char(canonical, ':');
        sigv4_add_value(canonical, bytes_trim(headers[i].value));
        buf_add_char(canonical, '\n');
    }
}

bool s3_sign(const struct s3_signer *signer, const char *method, const char *url, struct bytes body, time_t now,
             struct curl_slist **headers)
{
    char date[sizeof "20130524T000000Z"], scope[SIGV4_SCOPE_BYTES];
    uint8_t digest[SIGV4_HASH_BYTES];
    struct sigv4_hasher *hasher = sigv4_hasher_new();
    struct buf *canonical = sigv4_begin(hasher, body, digest), line = {0}, names = {0};
    struct sigv4_key key;
    struct tm utc;
    buf_printf(canonical, "%s\n", method);
    if (!add_target(url, canonical, &line)) {
        sigv4_hasher_free(hasher);
        return false;
    }
    move_line(&line, headers);
    CHECK(gmtime_r(&now, &utc) != NULL && strftime(date, sizeof date, "%Y%m%dT%H%M%SZ", &utc) > 0);
    buf_printf(&line, "x-amz-date: %s", date);
    move_line(&line, headers);
    buf_add_lit(&line, "x-amz-content-sha256: ");
    sigv4_add_hex(&line, digest);
    move_line(&line, headers);
    if (signer->token[0] != 0) {
        buf_printf(&line, "x-amz-security-token: %s", signer->token);
        move_line(&line, headers);
    }
    add_headers(*headers, canonical, &names);
    buf_printf(canonical, "\n%.*s\n", (int)names.len, (const char *)names.ptr);
    sigv4_add_hex(canonical, digest);

    (void)snprintf(scope, sizeof scope, "%.*s/%s/s3/aws4_request", DAY_CHARS, date, signer->region);
    sigv4_derive(hasher, bytes_str(signer->secret), bytes_str(scope), &key);
    sigv4_sign(hasher, &key, bytes_str(date), bytes_str(scope), digest);
    sodium_memzero(&key, sizeof key);
    buf_printf(&line,
               "Authorization: " SIGV4_ALGORITHM " Credential=%s/%s, SignedHeaders=%.*s, Signature=", signer->user,
               scope, (int)names.len, (const char *)names.ptr);
    sigv4_add_hex(&line, digest);
    move_line(&line, headers);
    sigv4_hasher_free(hasher);
    buf_free(&line);
    buf_free(&names);
    return true;
}
