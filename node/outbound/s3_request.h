/* One signed request to a storage with the API of Amazon S3, and its answer. s3.h puts objects together out of them.
 *
 * Path and query are signed as they are given (s3_signature.h), so both must be in the canonical form already: encoded,
 * and the parameters in the order of their names, each with a "=". */
#ifndef BELFRY_OUTBOUND_S3_REQUEST_H
#define BELFRY_OUTBOUND_S3_REQUEST_H

#include <stdatomic.h>

#include "node/base/bytes.h"
#include "node/base/err.h"
#include "node/outbound/s3_xml.h"

enum { S3_ANSWER_BYTES = 16 << 20, S3_WHY_BYTES = 400, S3_ETAG_BYTES = 256, S3_TOKEN_BYTES = 16 << 10 };

/* Where a URL names the bucket. S3_AUTO: in the path, until the storage says that it must be in the host name. */
enum s3_addressing { S3_AUTO, S3_PATH, S3_VIRTUAL };
/* By its name, in any letter case; empty or NULL is auto. */
bool s3_addressing_find(const char *name, enum s3_addressing *out) MUST_USE;

struct s3_account {
    char endpoint[512]; /* http://HOST:PORT or https://HOST, then a path or nothing; no / at its end */
    char region[64];
    enum s3_addressing addressing;
    char user[256], secret[256];
    char token[S3_TOKEN_BYTES]; /* of temporary credentials, or empty */
    /* NULL, or reads the credentials from their file again. Returns whether they have changed. */
    bool (*renew)(struct s3_account *account);
    char credentials_file[4096];
};

/* Whether BUCKET.HOST is a host name: the endpoint's host is not an address, and the bucket's name is fit for DNS. */
bool s3_can_be_virtual(const struct s3_account *account, const char *bucket) MUST_USE;

struct s3;

/* `stop`: NULL, or the calls end soon after it has become true. tries: how often each request is sent at most. */
struct s3 *s3_new(const struct s3_account *account, const char *bucket, unsigned tries, const atomic_bool *stop);
void s3_free(struct s3 *s3);
/* A client with the same settings and a connection of its own, for another thread. */
struct s3 *s3_clone(const struct s3 *s3, const atomic_bool *stop);
/* Once the storage has responded at all, so that the endpoint is right, requests are retried beyond their tries for
 * `patience_ms`. on_wait is called when a request has used up its tries. */
void s3_set_patience(struct s3 *s3, int64_t patience_ms, void (*on_wait)(const char *why));
/* After an error: what went wrong. */
const char *s3_why(const struct s3 *s3);
/* Says it for an error that the caller found. Returns ERR_IO. */
enum err s3_refuse(struct s3 *s3, const char *why);

/* Appends a parameter in the canonical form. The caller adds them in the order of their names. */
void s3_query_add(struct buf *query, const char *name, const char *value);

struct s3_request {
    const char *method;
    const char *key;        /* the object; empty: the bucket */
    struct bytes query;     /* canonical, or empty */
    const char *headers[3]; /* "name: value"; the first NULL ends them */
    struct bytes body;
    uint64_t range_from, range_bytes; /* the piece of the object to get; 0 bytes: the answer is XML, or empty */
    /* A try ends after so long without a byte, and after so long in all. 0: defaults, by the bytes to transfer. */
    int64_t idle_ms, deadline_ms;
    bool is_last; /* it tidies up after an error: sent once, also when `stop` is true, and s3_why keeps its text */
    /* The answer to the last try. */
    long status; /* 0: there was none */
    struct buf answer;
    struct s3_xml xml; /* the answer, unless that is a piece of an object */
    char etag[S3_ETAG_BYTES];
    uint64_t size; /* of the whole object, if the answer is a piece of it */
};

/* Sends the request, again and again if the connection breaks or the storage is overloaded. Errors: those of
 * s3_error_classify, and ERR_SHUTTING_DOWN (`stop` became true). Close the request in any case. */
enum err s3_send(struct s3 *s3, struct s3_request *request) MUST_USE;
void s3_request_close(struct s3_request *request);

#endif
