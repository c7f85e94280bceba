/* Speaks HTTP/1.1, Valkey's RESP, and unary gRPC. */
#include <err.h>
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <sys/param.h>

#include "bench/store_load/load.h"

static void send_as_it_is(struct store_client *client, const char *path)
{
    (void)path;
    buf_add_bytes(&client->link->out, buf_bytes(&client->request));
}

static void finish_if_whole(struct store_link *link, bool is_whole, const char *success)
{
    if (is_whole) {
        struct bytes response = buf_bytes(&link->in);
        store_client_finish(link->client, bytes_start_with(response, bytes_str(success)), response);
        link->in.len = 0;
    }
}

static void pump_http(struct store_link *link)
{
    static const char header[] = "\r\ncontent-length:";
    *buf_room(&link->in, 1) = 0;
    const char *text = (const char *)link->in.ptr, *body = strstr(text, "\r\n\r\n");
    if (body != NULL) {
        const char *length = strcasestr(text, header);
        size_t body_len = length == NULL ? 0 : strtoul(length + strlen(header), NULL, 10);
        finish_if_whole(link, link->in.len >= (size_t)(body + 4 - text) + body_len, "HTTP/1.1 2");
    }
}

/* Only for commands that respond with one line. */
static void pump_resp(struct store_link *link)
{
    finish_if_whole(link, link->in.len > 0 && link->in.ptr[link->in.len - 1] == '\n', "+OK");
}

const struct store_protocol store_http = {.name = "http", .send = send_as_it_is, .pump = pump_http};
const struct store_protocol store_resp = {.name = "resp", .send = send_as_it_is, .pump = pump_resp};

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
                     const uint8_t *value, size_t value_len, uint8_t flags, void *link)
{
    struct store_client *client = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    (void)flags, (void)link;
    if (bytes_is(bytes_of(name, name_len), "grpc-status")) {
        client->has_ok_status = bytes_is(bytes_of(value, value_len), "0");
    } else if (value_len > 0 && bytes_is(bytes_of(name, name_len), "grpc-message")) {
        warnx("%.*s", (int)value_len, (const char *)value);
    }
    return 0;
}

static int on_stream_close(nghttp2_session *session, int32_t stream, uint32_t error, void *link)
{
    struct store_client *client = nghttp2_session_get_stream_user_data(session, stream);
    (void)error, (void)link;
    store_client_finish(client, client->has_ok_status, BYTES_LIT("the gRPC status is not OK"));
    return 0;
}

static ssize_t read_request(nghttp2_session *session, int32_t stream, uint8_t *out, size_t cap, uint32_t *flags,
                            nghttp2_data_source *source, void *link)
{
    struct store_client *client = source->ptr;
    size_t len = MIN(cap, client->request.len - client->request_sent);
    (void)session, (void)stream, (void)link;
    memcpy(out, client->request.ptr + client->request_sent, len);
    client->request_sent += len;
    *flags = client->request_sent == client->request.len ? NGHTTP2_DATA_FLAG_EOF : 0;
    return (ssize_t)len;
}

static void open_session(struct store_link *link)
{
    nghttp2_session_callbacks *callbacks;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
    CHECK(nghttp2_session_client_new(&link->session, callbacks, link) == 0);
    nghttp2_session_callbacks_del(callbacks);
    CHECK(nghttp2_submit_settings(link->session, 0, NULL, 0) == 0);
    CHECK(nghttp2_session_set_local_window_size(link->session, 0, 0, NGHTTP2_MAX_WINDOW_SIZE) == 0);
}

static nghttp2_nv header_of(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name, (uint8_t *)(uintptr_t)value, strlen(name), strlen(value), 0};
}

static void send_grpc(struct store_client *client, const char *path)
{
    const nghttp2_nv headers[] = {header_of(":method", "POST"),
                                  header_of(":scheme", "http"),
                                  header_of(":path", path),
                                  header_of(":authority", "localhost"),
                                  header_of("content-type", "application/grpc"),
                                  header_of("te", "trailers")};
    const nghttp2_data_provider body = {.source.ptr = client, .read_callback = read_request};
    if (client->link->session == NULL) {
        open_session(client->link);
    }
    client->request_sent = 0;
    client->has_ok_status = false;
    CHECK(nghttp2_submit_request(client->link->session, NULL, headers, ARRAY_LEN(headers), &body, client) > 0);
}

static void pump_grpc(struct store_link *link)
{
    const uint8_t *frames;
    if (link->session == NULL) {
        open_session(link);
    }
    ssize_t len = link->in.len == 0 ? 0 : nghttp2_session_mem_recv(link->session, link->in.ptr, link->in.len);
    link->in.len = 0;
    while (len >= 0 && (len = nghttp2_session_mem_send(link->session, &frames)) > 0) {
        buf_add(&link->out, frames, (size_t)len);
    }
    if (len < 0) {
        errx(1, "HTTP/2: %s", nghttp2_strerror((int)len));
    }
}

static void close_grpc(struct store_link *link)
{
    nghttp2_session_del(link->session);
    link->session = NULL;
}

const struct store_protocol store_grpc = {
    .name = "grpc", .is_multiplexed = true, .send = send_grpc, .pump = pump_grpc, .close = close_grpc};
