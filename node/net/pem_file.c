/* Finds the blocks of a certificate or key file, and has OpenSSL decode them. OpenSSL's own PEM reader skips indented
 * blocks, fails at joined ones, prompts for passphrases, and gives "PEM lib" as the reason for everything. */
#include "node/net/pem_file.h"

#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <stdio.h>

#include "node/base/text_file.h"
#include "node/base/wipe.h"

enum { FILE_BYTES_MAX = 16 << 20, LABEL_BYTES_MAX = 40, DER_SEQUENCE = 0x30 };

#define BEGIN BYTES_LIT("-----BEGIN ")
#define END BYTES_LIT("-----END ")
#define DASHES BYTES_LIT("-----")
#define ENCRYPTED "the key is encrypted, and belfry asks for no passphrase; decrypt it: openssl pkey -in FILE -out KEY"
#define PKCS7_BUNDLE "it is a PKCS #7 bundle; convert it to PEM: openssl pkcs7 -print_certs -in FILE"
#define REQUEST "it is a certificate signing request; use the certificate that the CA issued for it"

struct reader {
    struct buf text;
    struct bytes rest;
    const char *content; /* what the file holds instead of what is wanted; NULL: unknown */
    char *why;
    bool failed;
};

struct block {
    struct bytes label, body;
};

/* ---- PEM blocks ---- */

static const uint8_t *find(struct bytes text, struct bytes part)
{
    return text.len == 0 ? NULL : memmem(text.ptr, text.len, part.ptr, part.len);
}

static struct bytes from(struct bytes text, const uint8_t *at)
{
    return bytes_of(at, text.len - (size_t)(at - text.ptr));
}

static void explain_line(struct reader *reader, const uint8_t *at, const char *problem)
{
    size_t number = 0;
    struct bytes before = bytes_of(reader->text.ptr, (size_t)(at - reader->text.ptr) + 1), line;
    while (text_file_next_line(&before, &line)) {
        number++;
    }
    (void)snprintf(reader->why, PEM_FILE_WHY_BYTES, "line %zu: %s", number, problem);
}

static bool fail_at(struct reader *reader, const uint8_t *at, const char *problem)
{
    explain_line(reader, at, problem);
    reader->failed = true;
    return false;
}

/* Skips white space, no-break spaces, and the byte order marks that joining files leaves. */
static struct bytes skip_indent(struct bytes line)
{
    for (;;) {
        line = text_file_skip_bom(bytes_trim(line));
        if (!bytes_start_with(line, BYTES_LIT("\xC2\xA0"))) {
            return line;
        }
        line = from(line, line.ptr + 2);
        if (line.len == 0) {
            return line;
        }
    }
}

/* Takes the block that begins at the start of reader->rest. */
static bool take_block(struct reader *reader, struct block *out)
{
    struct bytes label = from(reader->rest, reader->rest.ptr + BEGIN.len);
    const uint8_t *label_end = find(label, DASHES);
    if (label_end == NULL || label_end - label.ptr > LABEL_BYTES_MAX) {
        return fail_at(reader, reader->rest.ptr, "the BEGIN line does not end with five hyphens");
    }
    struct bytes body = from(label, label_end + DASHES.len);
    const uint8_t *end = find(body, DASHES);
    bool ends = end != NULL && bytes_start_with(from(body, end), END);
    const uint8_t *last = ends ? find(from(body, end + END.len), DASHES) : NULL;
    if (last == NULL || last - (end + END.len) != label_end - label.ptr) {
        return fail_at(reader, reader->rest.ptr, "the block has no matching END line; the file may be truncated");
    }
    out->label = bytes_of(label.ptr, (size_t)(label_end - label.ptr));
    out->body = bytes_of(body.ptr, (size_t)(end - body.ptr));
    reader->rest = from(body, last + DASHES.len);
    return true;
}

/* A block begins a line or directly follows another block, so one that is commented out stays so. */
static bool next_block(struct reader *reader, struct block *out)
{
    struct bytes rest = reader->rest, line;
    while (text_file_next_line(&rest, &line)) {
        line = skip_indent(line);
        if (bytes_start_with(line, BEGIN)) {
            reader->rest = from(reader->rest, line.ptr);
            return take_block(reader, out);
        }
        if (bytes_start_with(line, END)) {
            explain_line(reader, line.ptr, "the block that ends here has no valid BEGIN line, and is ignored");
        }
    }
    return false;
}

/* Decodes the base64 of a block into the empty `der`, which stays empty if it is invalid. */
static void decode(struct bytes body, struct buf *der)
{
    struct buf digits = {0};
    int len = 0, last = 0;
    EVP_ENCODE_CTX *decoder = EVP_ENCODE_CTX_new();
    CHECK(decoder != NULL);
    (void)buf_room(&digits, body.len + 1);
    for (size_t i = 0; i < body.len; i++) {
        if (body.ptr[i] > ' ' && body.ptr[i] <= '~') {
            buf_add_char(&digits, (char)body.ptr[i]);
        }
    }
    uint8_t *out = buf_room(der, digits.len + 1);
    EVP_DecodeInit(decoder);
    if (EVP_DecodeUpdate(decoder, out, &len, digits.ptr, (int)digits.len) >= 0 &&
        EVP_DecodeFinal(decoder, out + len, &last) == 1) {
        der->len = (size_t)len + (size_t)last;
    }
    EVP_ENCODE_CTX_free(decoder);
    buf_wipe(&digits);
}

/* ---- what a file is ---- */

static bool has(struct bytes text, const char *part)
{
    return find(text, bytes_str(part)) != NULL;
}

static const char *describe_label(struct bytes label)
{
    static const struct {
        const char *part, *content;
    } known[] = {{"REQUEST", REQUEST},
                 {"PKCS", PKCS7_BUNDLE},
                 {"OPENSSH", "it is an SSH key; use the key that the certificate was issued for"},
                 {"PRIVATE KEY", "it holds only a private key"},
                 {"PUBLIC KEY", "it holds only a public key"},
                 {"CERTIFICATE", "it holds only certificates; name the key's file too"}};
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (has(label, known[i].part)) {
            return known[i].content;
        }
    }
    return NULL;
}

/* A SEQUENCE begins with the digit 0. A length over 127 follows it with a byte that no text has there (X.690 8.1.3). */
static bool is_der(const struct reader *reader)
{
    struct bytes text = buf_bytes(&reader->text);
    return text.len > 1 && text.ptr[0] == DER_SEQUENCE && ((text.ptr[1] & 0xFC) == 0x80 || find(text, BEGIN) == NULL);
}

static bool is_der_of(const struct reader *reader, const ASN1_ITEM *type)
{
    const uint8_t *at = reader->text.ptr;
    ASN1_VALUE *value = ASN1_item_d2i(NULL, &at, (long)reader->text.len, type);
    bool is = value != NULL;
    ASN1_item_free(value, type);
    return is;
}

static const char *describe_der(const struct reader *reader)
{
    if (is_der_of(reader, ASN1_ITEM_rptr(PKCS12))) {
        return "it is a PKCS #12 archive (.pfx, .p12); convert it to PEM: openssl pkcs12 -nodes -in FILE";
    }
    if (is_der_of(reader, ASN1_ITEM_rptr(PKCS7))) {
        return PKCS7_BUNDLE " -inform DER";
    }
    if (is_der_of(reader, ASN1_ITEM_rptr(X509_SIG))) {
        return ENCRYPTED;
    }
    if (is_der_of(reader, ASN1_ITEM_rptr(X509_REQ))) {
        return REQUEST;
    }
    if (is_der_of(reader, ASN1_ITEM_rptr(X509))) {
        return describe_label(BYTES_LIT("CERTIFICATE"));
    }
    return "it looks like DER, but is truncated or holds something else";
}

static bool reader_open(struct reader *reader, const char *path, char *why)
{
    *reader = (struct reader){.why = why};
    if (text_file_read(path, FILE_BYTES_MAX, TEXT_FILE_BINARY, &reader->text, why, PEM_FILE_WHY_BYTES) != OK) {
        return false;
    }
    if (!is_der(reader) && text_file_decode(&reader->text, TEXT_FILE_ANY_BYTES, why, PEM_FILE_WHY_BYTES) != OK) {
        buf_wipe(&reader->text);
        return false;
    }
    why[0] = 0;
    reader->rest = buf_bytes(&reader->text);
    return true;
}

/* Explains a file in which nothing was found, unless a line is already blamed. */
static void reader_close(struct reader *reader, bool found)
{
    if (!found && reader->why[0] == 0) {
        const char *content = is_der(reader) ? describe_der(reader) : reader->content;
        if (content == NULL) {
            content = reader->text.len == 0 ? "it is empty" : "it is not DER, and has no such PEM block (-----BEGIN)";
        }
        (void)snprintf(reader->why, PEM_FILE_WHY_BYTES, "%s", content);
    }
    buf_wipe(&reader->text);
    ERR_clear_error();
}

/* ---- certificates ---- */

/* Adds one or more certificates that follow each other. Returns false unless they fill `der`. */
static bool add_certificates(STACK_OF(X509) * certificates, struct bytes der, bool with_trust)
{
    do {
        const uint8_t *at = der.ptr;
        X509 *certificate = (with_trust ? d2i_X509_AUX : d2i_X509)(NULL, &at, (long)der.len);
        if (certificate == NULL) {
            return false;
        }
        CHECK(sk_X509_push(certificates, certificate) > 0);
        der = from(der, at);
    } while (bytes_trim(der).len > 0);
    return true;
}

static void read_certificate_blocks(struct reader *reader, STACK_OF(X509) * certificates)
{
    struct block block;
    while (!reader->failed && next_block(reader, &block)) {
        bool with_trust = bytes_is(block.label, "TRUSTED CERTIFICATE");
        if (!with_trust && !bytes_is(block.label, "CERTIFICATE") && !bytes_is(block.label, "X509 CERTIFICATE")) {
            reader->content = describe_label(block.label);
            continue;
        }
        struct buf der = {0};
        decode(block.body, &der);
        if (!add_certificates(certificates, buf_bytes(&der), with_trust)) {
            (void)fail_at(reader, block.label.ptr, "the block is not a valid certificate in base64; copy it again");
        }
        buf_free(&der);
    }
}

STACK_OF(X509) * pem_file_certificates(const char *path, char why[PEM_FILE_WHY_BYTES])
{
    struct reader reader;
    if (!reader_open(&reader, path, why)) {
        return NULL;
    }
    STACK_OF(X509) *certificates = sk_X509_new_null();
    CHECK(certificates != NULL);
    if (!is_der(&reader)) {
        read_certificate_blocks(&reader, certificates);
    } else if (!add_certificates(certificates, reader.rest, false)) {
        reader.failed = true;
        if (sk_X509_num(certificates) > 0) {
            (void)snprintf(why, PEM_FILE_WHY_BYTES, "it has other data after a DER certificate; convert it all to PEM");
        }
    }
    bool found = !reader.failed && sk_X509_num(certificates) > 0;
    reader_close(&reader, found);
    if (!found) {
        sk_X509_pop_free(certificates, X509_free);
        return NULL;
    }
    return certificates;
}

/* ---- keys ---- */

static EVP_PKEY *key_of(struct bytes der)
{
    return der.len == 0 ? NULL : d2i_AutoPrivateKey(NULL, &der.ptr, (long)der.len);
}

static EVP_PKEY *read_key_block(struct reader *reader)
{
    struct block block;
    while (next_block(reader, &block)) {
        if (!has(block.label, "PRIVATE KEY") || has(block.label, "OPENSSH")) {
            reader->content = describe_label(block.label);
            continue;
        }
        if (has(block.label, "ENCRYPTED") || has(block.body, ",ENCRYPTED")) { /* PKCS #8; RFC 1421's Proc-Type */
            (void)fail_at(reader, block.label.ptr, ENCRYPTED);
            return NULL;
        }
        struct buf der = {0};
        decode(block.body, &der);
        EVP_PKEY *key = key_of(buf_bytes(&der));
        buf_wipe(&der);
        if (key == NULL) {
            (void)fail_at(reader, block.label.ptr, "the block is not a valid private key in base64; copy it again");
        }
        return key;
    }
    return NULL;
}

EVP_PKEY *pem_file_key(const char *path, char why[PEM_FILE_WHY_BYTES])
{
    struct reader reader;
    EVP_PKEY *key = NULL;
    if (!reader_open(&reader, path, why)) {
        return NULL;
    }
    if (!is_der(&reader)) {
        key = read_key_block(&reader);
    } else if (!is_der_of(&reader, ASN1_ITEM_rptr(X509_SIG))) {
        key = key_of(reader.rest);
    }
    reader_close(&reader, key != NULL);
    return key;
}
