/* An HTTP request (fuzz_expand) whose signature is parsed and checked. botocore signed the seeds, with the
 * secret below. A signature that fits must fit neither another secret nor another body. */
#include "node/api/access/sigv4.h"
#include "tests/fuzz/fuzz.h"

static bool fits(struct sigv4_hasher *hasher, const struct http_request *http, const struct sigv4 *signature,
                 const char *secret)
{
    struct sigv4_key key;
    struct digest body;
    sigv4_derive(hasher, bytes_str(secret), signature->scope, &key);
    return sigv4_matches(hasher, http, signature, &key, &body);
}

static void check(struct http_request *http)
{
    static const char secret[] = "secret of the seeds";
    struct sigv4 signature;
    if (sigv4_parse(http, &signature) != NULL) {
        return;
    }
    CHECK(signature.scope.len <= SIGV4_SCOPE_BYTES && signature.region.len > 0 && signature.access_key_id.len > 0);
    struct sigv4_hasher *hasher = sigv4_hasher_new();
    if (fits(hasher, http, &signature, secret)) {
        CHECK(!fits(hasher, http, &signature, "another"));
        http->body = BYTES_LIT("another body");
        CHECK(!fits(hasher, http, &signature, secret));
    }
    sigv4_hasher_free(hasher);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf stream = {0};
    struct http_request http = {0};
    struct http_parser *parser = http_parser_new();
    enum http_parse state = HTTP_LIMIT;
    size_t used;
    fuzz_expand(bytes_of(data, len), 2 * LIMIT_HEAD_BYTES, &stream);
    while (stream.len > 0 && (state == HTTP_LIMIT || state == HTTP_CONTINUE)) {
        state = http_parser_feed(parser, buf_bytes(&stream), &http, &used);
        if (state == HTTP_LIMIT) {
            http_parser_limit(parser, LIMIT_BODY_BYTES);
        }
    }
    if (state == HTTP_DONE) {
        check(&http);
    }
    http_parser_free(parser);
    buf_free(&stream);
    return 0;
}
