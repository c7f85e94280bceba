#include "node/api/responses/file_answer.h"

#include <stdlib.h>

#include "node/api/request_admission.h"
#include "node/api/request_state.h"
#include "node/api/responses/request_reply.h"
#include "node/base/text.h"
#include "node/modules/files/file_reader.h"

enum { STREAM_BYTES = FILE_SLICE_BYTES + 2048 }; /* with the head, or the framing of TLS */

struct file_answer {
    struct request *request;
    struct ticket ticket; /* for what waits in memory until the client takes it */
    struct file_reader *reader;
    uint64_t left; /* what is still to be sent */
    bool streams, begun;
};

/* ---- ranges ---- */

enum file_range_read file_range_read(struct bytes header, uint64_t size, struct file_range *out)
{
    struct bytes last = header, unit = bytes_cut(&last, '=');
    uint64_t from = 0, to = size - 1;
    *out = (struct file_range){0, size};
    if (!bytes_is_nocase(bytes_trim(unit), "bytes") || last.ptr == NULL) {
        return RANGE_ALL;
    }
    struct bytes first = bytes_trim(bytes_cut(&last, '-'));
    last = bytes_trim(last);
    if ((first.len > 0 && !text_parse_u64(first, &from)) || (last.len > 0 && !text_parse_u64(last, &to)) ||
        last.ptr == NULL || (first.len == 0 && last.len == 0) || (first.len > 0 && last.len > 0 && to < from)) {
        return RANGE_ALL;
    }
    if (first.len == 0) { /* the last bytes */
        from = to < size ? size - to : 0;
        from = to == 0 ? size : from;
        to = size - 1;
    }
    if (from >= size) {
        return RANGE_NONE;
    }
    to = to < size ? to : size - 1;
    *out = (struct file_range){from, to - from + 1};
    return RANGE_PART;
}

/* A client that has another version wants all of this one (If-Range). */
static bool wants_range(const struct request *request)
{
    struct bytes sent = http_header(request->http, "if-range");
    struct tagged now = {true, request->call.reply.tag};
    struct preconditions same = {.if_match = sent};
    return http_header(request->http, "range").ptr != NULL && request->http->method == METHOD_GET &&
           (sent.ptr == NULL || preconditions_hold(&same, now));
}

/* Returns false if there are no such bytes. */
static bool choose_range(struct request *request, struct file_range *out)
{
    unsigned long long size = request->call.reply.file->size;
    struct bytes header = wants_range(request) ? http_header(request->http, "range") : BYTES_NONE;
    enum file_range_read read = file_range_read(header, size, out);
    if (read == RANGE_NONE) {
        request->headers.len = request->common_headers;
    }
    buf_add_lit(&request->headers, "Accept-Ranges: bytes\r\n");
    if (read == RANGE_PART) {
        request->status = 206;
        buf_printf(&request->headers, "Content-Range: bytes %llu-%llu/%llu\r\n", (unsigned long long)out->at,
                   (unsigned long long)(out->at + out->len - 1), size);
    } else if (read == RANGE_NONE) {
        buf_printf(&request->headers, "Content-Range: bytes */%llu\r\n", size);
    }
    return read != RANGE_NONE;
}

/* ---- sending ---- */

static void end(struct file_answer *answer, enum err err)
{
    struct request *request = answer->request;
    answer->left = 0;
    if (err != OK) {
        request->headers.len = request->common_headers;
    }
    flow_resume(&request->flow, &request->worker->resumed, err);
}

static void begin(struct file_answer *answer)
{
    struct request *request = answer->request;
    struct http_reply reply = request_reply(request);
    reply.length = answer->left;
    reply.owner = request_owner(request);
    reply.stream_bytes = STREAM_BYTES;
    memory_claim_release(&answer->ticket.output); /* the stream claims it from here on */
    answer->begun = true;
    http_stream_begin(request->conn, &reply);
}

/* Sends slices until it must wait for the client or for the reader. The answer may be gone afterwards. */
static void go_on(struct file_answer *answer)
{
    struct request *request = answer->request;
    while (!answer->begun || http_stream_pending(request->conn) == 0) {
        struct bytes slice = file_reader_peek(answer->reader);
        if (slice.len == 0) {
            return;
        }
        if (answer->streams && !answer->begun) {
            begin(answer);
        }
        if (answer->streams) {
            http_stream_write(request->conn, slice);
        } else {
            buf_add_bytes(&request->body, slice);
        }
        answer->left -= slice.len;
        file_reader_advance(answer->reader, slice.len);
        if (answer->left == 0) {
            end(answer, OK);
            return;
        }
        if (answer->streams && !http_stream_flush(request->conn)) {
            return;
        }
    }
}

static void on_ready(void *data, enum err err)
{
    if (err == OK) {
        go_on(data);
    } else {
        end(data, err);
    }
}

static void on_admitted(struct ticket *ticket, enum err err)
{
    on_ready(container_of(ticket, struct file_answer, ticket), err);
}

void file_answer_taken(struct file_answer *answer)
{
    if (answer->begun && answer->left > 0) {
        go_on(answer);
    }
}

bool file_answer_has_begun(const struct file_answer *answer)
{
    return answer != NULL && answer->begun;
}

void file_answer_free(struct file_answer *answer)
{
    if (answer == NULL) {
        return;
    }
    file_reader_free(answer->reader);
    admission_end(&answer->ticket);
    free(answer);
}

/* ---- the step ---- */

/* A stream ends an HTTP/1 connection, so a small file is sent in one piece while there is room. */
static enum flow_next start(struct request *request, struct file_range range)
{
    struct file_answer *answer = request->file = mem_alloc(sizeof *answer);
    const struct file_reader_options options = {.worker = request->worker,
                                                .file = request->call.reply.file,
                                                .at = range.at,
                                                .len = range.len,
                                                .ready = on_ready,
                                                .data = answer};
    *answer = (struct file_answer){
        .request = request, .ticket.resume = on_admitted, .reader = file_reader_new(&options), .left = range.len};
    answer->streams =
        range.len > LIMIT_FILE_PART_BYTES || (range.len > STREAM_BYTES && !file_reader_has_room(range.len));
    const struct admission_work work = {.lane = QUEUE_OF_DOWNLOADS,
                                        .owner = request_owner(request),
                                        .response_bytes = answer->streams ? STREAM_BYTES : range.len};
    admission_end(&request->ticket);
    enum admission_result result = admission_enter(&request->worker->server.admission, &answer->ticket, &work);
    if (result == ADMISSION_REFUSED) {
        request->headers.len = request->common_headers;
        return flow_fail(&request->flow, ERR_OVERLOADED);
    }
    if (result == ADMISSION_GRANTED) {
        go_on(answer); /* it only starts the first read */
    }
    return FLOW_WAIT;
}

enum flow_next request_file(struct flow *flow)
{
    struct request *request = request_of(flow);
    const struct stored_file *file = request->call.reply.file;
    struct file_range range;
    if (file == NULL || request->status == 304) {
        return FLOW_NEXT;
    }
    if (request->inner != NULL) {
        return flow_fail(flow, ERR_NOT_FOUND); /* a WebSocket's messages are text */
    }
    if (!choose_range(request, &range)) {
        return flow_fail(flow, ERR_NO_SUCH_RANGE);
    }
    if (request->http->method == METHOD_HEAD || range.len == 0) {
        request->length = range.len;
        return FLOW_NEXT;
    }
    return start(request, range);
}
