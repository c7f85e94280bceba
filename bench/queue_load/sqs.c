/* belfry's SQS facade: batches in the JSON format, with the headers of boto3. The token is ACCESS_KEY_ID:SECRET. */
#include <sodium.h>
#include <stdio.h>
#include <time.h>

#include "bench/queue_load/answer.h"

#define SIGNED_HEADERS "content-type;host;x-amz-date;x-amz-target"
#define CONTENT_TYPE "application/x-amz-json-1.0"
enum { HASH_BYTES = 32, HEX_BYTES = 2 * HASH_BYTES + 1 };

static void hmac(struct bytes key, struct bytes text, uint8_t out[HASH_BYTES])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key.ptr, key.len);
    crypto_auth_hmacsha256_update(&state, text.ptr, text.len);
    crypto_auth_hmacsha256_final(&state, out);
}

/* Empties the text. */
static void hash_hex(struct buf *text, char out[HEX_BYTES])
{
    uint8_t hash[HASH_BYTES];
    crypto_hash_sha256(hash, text->ptr, text->len);
    sodium_bin2hex(out, HEX_BYTES, hash, sizeof hash);
    text->len = 0;
}

/* Frees the body. */
static void add_request(struct conn *conn, const char *action, struct buf *body)
{
    struct bytes secret = bytes_str(conn->options->token), id = bytes_cut(&secret, ':');
    char date[20], scope[64], hex[HEX_BYTES], invocation[33];
    uint8_t key[HASH_BYTES], random[16];
    struct buf text = {0};
    struct tm parts;
    const time_t now = time(NULL);
    (void)strftime(date, sizeof date, "%Y%m%dT%H%M%SZ", gmtime_r(&now, &parts));
    (void)snprintf(scope, sizeof scope, "%.8s/us-east-1/sqs/aws4_request", date);
    buf_printf(&text, "AWS4%.*s", (int)secret.len, secret.ptr);
    for (struct bytes rest = bytes_str(scope), by = buf_bytes(&text); rest.ptr != NULL;
         by = bytes_of(key, sizeof key)) {
        hmac(by, bytes_cut(&rest, '/'), key);
    }
    text.len = 0;
    buf_add_bytes(&text, buf_bytes(body));
    hash_hex(&text, hex);
    buf_printf(&text,
               "POST\n/\n\ncontent-type:" CONTENT_TYPE
               "\nhost:127.0.0.1\nx-amz-date:%s\nx-amz-target:AmazonSQS.%s\n\n" SIGNED_HEADERS "\n%s",
               date, action, hex);
    hash_hex(&text, hex);
    buf_printf(&text, "AWS4-HMAC-SHA256\n%s\n%s\n%s", date, scope, hex);
    hmac(bytes_of(key, sizeof key), buf_bytes(&text), key);
    randombytes_buf(random, sizeof random);
    buf_printf(&conn->out,
               "POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Amz-Target: AmazonSQS.%s\r\nContent-Type: " CONTENT_TYPE "\r\n"
               "x-amzn-query-mode: true\r\nX-Amz-Date: %s\r\n"
               "Authorization: AWS4-HMAC-SHA256 Credential=%.*s/%s, SignedHeaders=" SIGNED_HEADERS ", Signature=%s\r\n"
               "amz-sdk-invocation-id: %s\r\namz-sdk-request: attempt=1\r\nContent-Length: %zu\r\n\r\n",
               action, date, (int)id.len, id.ptr, scope, sodium_bin2hex(hex, sizeof hex, key, sizeof key),
               sodium_bin2hex(invocation, sizeof invocation, random, sizeof random), body->len);
    buf_add_bytes(&conn->out, buf_bytes(body));
    buf_free(&text);
    buf_free(body);
}

static struct buf begin_body(const struct conn *conn)
{
    struct buf body = {0};
    buf_printf(&body, "{\"QueueUrl\": \"http://127.0.0.1/000000000000/%s\", ", conn->queue);
    return body;
}

static void declare(struct conn *conn)
{
    struct buf body = {0};
    buf_printf(&body, "{\"QueueName\": \"%s\"}", conn->queue);
    add_request(conn, "CreateQueue", &body);
    unsigned status = ask(conn);
    if (status != 200) {
        load_fail("CreateQueue: %u", status);
    }
}

static void open_conn(struct conn *conn)
{
    (void)conn;
    if (sodium_init() < 0) {
        load_fail("libsodium does not start");
    }
}

static void add_entry(struct buf *body, unsigned number, const char *member, struct bytes value)
{
    buf_printf(body, "%s{\"Id\": \"%u\", \"%s\": \"%.*s\"}", number == 0 ? "\"Entries\": [" : ", ", number, member,
               (int)value.len, value.ptr);
}

static void publish(struct conn *conn, unsigned count)
{
    struct buf body = begin_body(conn);
    for (unsigned i = 0; i < count; i++) {
        add_entry(&body, i, "MessageBody", load_body(conn->load));
    }
    buf_add_lit(&body, "]}");
    add_request(conn, "SendMessageBatch", &body);
}

static void consume(struct conn *conn)
{
    struct buf body = begin_body(conn);
    conn->got = 0;
    buf_printf(&body, "\"MaxNumberOfMessages\": %u, \"WaitTimeSeconds\": 1}", conn->options->batch);
    add_request(conn, "ReceiveMessage", &body);
}

static void delete_messages(struct conn *conn, struct bytes in)
{
    struct buf body = begin_body(conn);
    while ((in = behind(in, "\"ReceiptHandle\":\"")).ptr != NULL) {
        add_entry(&body, conn->got++, "ReceiptHandle", string_at(in));
        load_received(conn, string_at(behind(in, "\"Body\":\"")));
    }
    buf_add_lit(&body, "]}");
    add_request(conn, "DeleteMessageBatch", &body);
}

static size_t take(struct conn *conn, struct bytes in)
{
    struct answer answer;
    size_t used = parse_answer(in, &answer);
    if (used == 0) {
        return 0;
    }
    expect(&answer, 200, "SQS");
    if ((conn->role == PUBLISHER || conn->got > 0) && behind(answer.body, "\"Failed\":[]").ptr == NULL) {
        load_fail("an entry has failed: %.*s", (int)answer.body.len, answer.body.ptr);
    }
    if (conn->role == PUBLISHER) {
        load_confirmed(conn, conn->waiting);
    } else if (behind(answer.body, "\"Messages\"").ptr != NULL) {
        delete_messages(conn, answer.body);
    } else {
        load_acked(conn, conn->got);
        consume(conn);
    }
    return used;
}

const struct protocol protocol_sqs = {
    .name = "sqs", .open = open_conn, .declare = declare, .publish = publish, .consume = consume, .take = take};
