/* Buffers, drops and rereads the part in which a download stands. */
#include "node/modules/files/file_reader.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/admission/memory.h"

enum { HOLD_MS = 1000, RETRY_MS = 250, PATIENCE_MS = 30000 };

struct file_reader {
    struct file_reader_options options;
    uint64_t at, end;
    /* The part that has `at`. Its slices count from its beginning. */
    size_t parts_begun;
    uint64_t part_at, part_end;
    bool is_verified;
    uint64_t checksums[(size_t)LIMIT_FILE_PART_BYTES / FILE_SLICE_BYTES];
    uint8_t *buffer; /* NULL, or bytes of that part which include `at` */
    uint64_t buffer_at;
    size_t buffer_len;
    struct file_read *read;
    bool is_waiting;
    int64_t waiting_since_ms;
    struct timer timer; /* drops the buffer, or retries */
};

bool file_reader_has_room(size_t bytes)
{
    return memory_pool_used(MEMORY_RESPONSES) + bytes <= memory_pool_limit(MEMORY_RESPONSES) / 3;
}

static void set_timer(struct file_reader *reader, void (*fire)(struct timer *timer), int64_t in_ms)
{
    reader->timer.fire = fire;
    worker_timer(&reader->options.worker->worker, &reader->timer, in_ms);
}

static size_t slice_index(const struct file_reader *reader)
{
    return (size_t)(reader->at - reader->part_at) / FILE_SLICE_BYTES;
}

static uint64_t slice_at(const struct file_reader *reader)
{
    return reader->part_at + slice_index(reader) * FILE_SLICE_BYTES;
}

static uint64_t slice_end(const struct file_reader *reader)
{
    return MIN(slice_at(reader) + FILE_SLICE_BYTES, reader->part_end);
}

/* ---- the buffer ---- */

static void drop_buffer(struct file_reader *reader)
{
    timers_clear(&reader->options.worker->worker.timers, &reader->timer);
    memory_count(MEMORY_RESPONSES, reader->buffer_len, 0);
    free(reader->buffer);
    reader->buffer = NULL;
    reader->buffer_len = 0;
}

static void on_held_too_long(struct timer *timer)
{
    drop_buffer(container_of(timer, struct file_reader, timer));
}

/* The bytes begin at the file's offset `from`. */
static void fill_buffer(struct file_reader *reader, uint64_t from, struct bytes bytes)
{
    uint64_t end = MIN(from + bytes.len, reader->end);
    if (!file_reader_has_room((size_t)(end - reader->at))) {
        end = MIN(end, slice_end(reader));
    }
    reader->buffer_at = reader->at;
    reader->buffer_len = (size_t)(end - reader->at);
    reader->buffer = mem_copy(bytes.ptr + (reader->at - from), reader->buffer_len);
    memory_count(MEMORY_RESPONSES, 0, reader->buffer_len);
    set_timer(reader, on_held_too_long, HOLD_MS);
}

/* ---- reading ---- */

static void start_read(struct file_reader *reader);

static void on_retry(struct timer *timer)
{
    start_read(container_of(timer, struct file_reader, timer));
}

static bool may_retry(const struct file_reader *reader, enum err err)
{
    return reader->at > reader->options.at && err != ERR_FILE_LOST &&
           reader->options.worker->worker.now_ms - reader->waiting_since_ms < PATIENCE_MS;
}

static void on_read(void *data, enum err err, struct bytes bytes)
{
    struct file_reader *reader = data;
    reader->read = NULL;
    if (err != OK) {
        if (may_retry(reader, err)) {
            set_timer(reader, on_retry, RETRY_MS);
        } else {
            reader->options.ready(reader->options.data, err);
        }
        return;
    }
    fill_buffer(reader, reader->is_verified ? slice_at(reader) : reader->part_at, bytes);
    for (size_t at = 0; at < bytes.len && !reader->is_verified; at += FILE_SLICE_BYTES) {
        reader->checksums[at / FILE_SLICE_BYTES] =
            files_checksum(bytes_of(bytes.ptr + at, MIN(bytes.len - at, FILE_SLICE_BYTES)));
    }
    reader->is_verified = true;
    reader->is_waiting = false;
    reader->options.ready(reader->options.data, OK);
}

static void on_refused(struct timer *timer)
{
    on_read(container_of(timer, struct file_reader, timer), ERR_OVERLOADED, BYTES_NONE);
}

static void find_part(struct file_reader *reader)
{
    struct bytes parts = reader->options.file->parts;
    struct stored_part part;
    while (reader->at >= reader->part_end) {
        CHECK((reader->parts_begun + 1) * sizeof part <= parts.len);
        memcpy(&part, parts.ptr + reader->parts_begun++ * sizeof part, sizeof part);
        CHECK(part.len <= LIMIT_FILE_PART_BYTES);
        reader->part_at = reader->part_end;
        reader->part_end += part.len;
        reader->is_verified = false;
    }
}

static void start_read(struct file_reader *reader)
{
    const struct file_reader_options *options = &reader->options;
    find_part(reader);
    if (reader->is_verified) {
        struct file_slice slice = {.file = options->file->id,
                                   .at = slice_at(reader),
                                   .len = (uint32_t)(slice_end(reader) - slice_at(reader)),
                                   .checksum = reader->checksums[slice_index(reader)]};
        reader->read = files_read_slice(options->worker, &slice, on_read, reader);
    } else {
        reader->read = files_read(options->worker, options->file, reader->parts_begun - 1, on_read, reader);
    }
    if (reader->read == NULL) {
        set_timer(reader, on_refused, 0);
    }
}

struct bytes file_reader_peek(struct file_reader *reader)
{
    CHECK(reader->at < reader->end);
    if (reader->buffer != NULL) {
        return bytes_of(reader->buffer + (reader->at - reader->buffer_at),
                        (size_t)(MIN(slice_end(reader), reader->end) - reader->at));
    }
    if (!reader->is_waiting) {
        reader->is_waiting = true;
        reader->waiting_since_ms = reader->options.worker->worker.now_ms;
        start_read(reader);
    }
    return BYTES_NONE;
}

void file_reader_advance(struct file_reader *reader, size_t len)
{
    reader->at += len;
    if (reader->at == reader->buffer_at + reader->buffer_len) {
        drop_buffer(reader);
    }
}

struct file_reader *file_reader_new(const struct file_reader_options *options)
{
    struct file_reader *reader = mem_alloc(sizeof *reader);
    *reader = (struct file_reader){.options = *options, .at = options->at, .end = options->at + options->len};
    return reader;
}

void file_reader_free(struct file_reader *reader)
{
    if (reader == NULL) {
        return;
    }
    if (reader->read != NULL) {
        files_read_abandon(reader->read);
    }
    drop_buffer(reader);
    free(reader);
}
