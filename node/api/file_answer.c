#include "node/api/file_answer.h"

#include <stdlib.h>

#include "node/api/request_reply.h"
#include "node/api/request_state.h"
#include "node/base/text.h"
#include "node/modules/files/files.h"

struct file_answer {
    struct request *request;
    const struct stored_file *file;
    uint64_t at, left;      /* what is still to be sent */
    size_t skip;            /* bytes of the part before that */
    struct file_read *read; /* NULL: the client is to take something first */
    bool begun;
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
    if (err != OK) {
        request->headers.len = request->common_headers;
    }
    flow_resume(&request->flow, &request->worker->resumed, err);
}

static void have_part(void *data, enum err err, struct bytes bytes);

/* Asks for the part that has the next byte, or waits for a slot. Returns false if the node has too much to do. */
static bool read_next(struct file_answer *answer)
{
    struct stored_part part;
    uint64_t from = 0;
    size_t i = 0;
    if (!http_slot_take(answer->request->conn)) {
        return true;
    }
    for (;; i++, from += part.len) {
        memcpy(&part, answer->file->parts.ptr + i * sizeof part, sizeof part);
        if (answer->at < from + part.len) {
            break;
        }
    }
    answer->skip = (size_t)(answer->at - from);
    answer->read = files_read(answer->request->worker, answer->file, i, have_part, answer);
    return answer->read != NULL;
}

static void go_on(struct file_answer *answer)
{
    if (!read_next(answer)) {
        end(answer, ERR_OVERLOADED);
    }
}

static void begin(struct file_answer *answer)
{
    struct request *request = answer->request;
    struct http_reply reply = request_reply(request);
    reply.length = answer->left + request->body.len;
    answer->begun = true;
    http_stream_begin(request->conn, &reply);
    buf_free(&request->body);
}

static void have_part(void *data, enum err err, struct bytes bytes)
{
    struct file_answer *answer = data;
    struct request *request = answer->request;
    answer->read = NULL;
    http_slot_return(request->conn);
    if (err != OK) {
        end(answer, err);
        return;
    }
    bytes = bytes_of(bytes.ptr + answer->skip, bytes.len - answer->skip);
    bytes.len = bytes.len < answer->left ? bytes.len : (size_t)answer->left;
    answer->at += bytes.len;
    answer->left -= bytes.len;
    if (answer->begun) {
        http_stream_write(request->conn, bytes);
    } else {
        buf_add_bytes(&request->body, bytes);
    }
    if (answer->left == 0) {
        end(answer, OK);
        return;
    }
    if (!answer->begun && request->body.len + answer->left > LIMIT_FILE_PART_BYTES) {
        begin(answer);
    }
    if (!answer->begun || (http_stream_flush(request->conn) && http_stream_pending(request->conn) == 0)) {
        go_on(answer);
    }
}

void file_answer_taken(struct file_answer *answer)
{
    if (answer->read == NULL && answer->left > 0) {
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
    if (answer->read != NULL) {
        files_read_abandon(answer->read);
    }
    free(answer);
}

/* ---- the step ---- */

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
    request->file = mem_zalloc(sizeof *request->file);
    *request->file = (struct file_answer){.request = request, .file = file, .at = range.at, .left = range.len};
    return read_next(request->file) ? FLOW_WAIT : flow_fail(flow, ERR_OVERLOADED);
}
