/* A message to /v1/ws, any text: the request that is made of it is one request of HTTP and never two, and has the token
 * and the body that it should have, whatever the client wrote into path, source, cursor and headers. */
#include "node/api/streams/socket_text.h"
#include "tests/fuzz/fuzz.h"

static void check_request(struct bytes text, const struct socket_message *message)
{
    struct http_parser *parser = http_parser_new();
    struct http_request request;
    size_t used = 0;
    enum http_parse parsed = http_parser_feed(parser, text, &request, &used);
    if (parsed == HTTP_LIMIT) {
        parsed = http_parser_feed(parser, text, &request, &used);
    }
    CHECK(parsed == HTTP_DONE || parsed == HTTP_BAD);
    if (parsed == HTTP_DONE) {
        CHECK(used == text.len);
        CHECK(bytes_is(http_header(&request, "authorization"), "Bearer TOKEN"));
        CHECK(bytes_eq(request.body, message->type == MESSAGE_CALL ? message->body : BYTES_NONE));
    }
    http_parser_free(parser);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct arena arena = {0};
    struct buf out = {0};
    struct field_errors errors = {0};
    struct socket_message message = {{0}};
    enum err err = socket_message_read(bytes_of(data, len), &arena, &message, &errors);
    if (err != OK) {
        CHECK(err == ERR_INVALID_JSON || (err == ERR_INVALID_FIELDS && errors.len > 0));
        socket_text_error(&out, socket_message_id(&message), err, err_detail(err), "id", &errors);
    } else if (message.type == MESSAGE_SUBSCRIBE) {
        socket_text_subscribe(&out, &message, BYTES_LIT("TOKEN"));
        check_request(buf_bytes(&out), &message);
    } else if (message.type == MESSAGE_CALL) {
        socket_text_call(&out, &message, BYTES_LIT("TOKEN"));
        check_request(buf_bytes(&out), &message);
    } else if (message.type == MESSAGE_TYPING) {
        socket_text_typing(&out, &message, BYTES_LIT("TOKEN"));
        check_request(buf_bytes(&out), &message);
    } else if (message.type == MESSAGE_WATCH || message.type == MESSAGE_SPEAK) {
        socket_text_channel(&out, &message, BYTES_LIT("TOKEN"));
        check_request(buf_bytes(&out), &message);
    }
    buf_free(&out);
    arena_close(&arena);
    return 0;
}
