/* Finds messages in single rows and in runs. */
#include "actors/queue/rows/message_reader.h"

#include <sys/param.h>

enum { SINGLE_KEY_BYTES = 16 };

struct queue_key message_row_key(uint64_t tid, uint64_t number, enum message_row type)
{
    struct queue_key key = queue_message_key(tid, number);
    if (type != MESSAGE_ROW_SINGLE) {
        key.b[key.len++] = (uint8_t)type;
    }
    return key;
}

enum err message_row_parse(struct bytes key, uint64_t *out_number, enum message_row *out_type)
{
    uint8_t type = key.len == SINGLE_KEY_BYTES + 1 ? key.ptr[SINGLE_KEY_BYTES] : MESSAGE_ROW_SINGLE;
    if (key.len != SINGLE_KEY_BYTES && type != MESSAGE_ROW_MARKS && type != MESSAGE_ROW_RUN) {
        return ERR_CORRUPT;
    }
    *out_number = key_read_u64(key.ptr + sizeof(uint64_t));
    *out_type = (enum message_row)type;
    return OK;
}

enum err run_marks_read(struct bytes row, struct run_marks *out)
{
    if (row.len != sizeof *out) {
        return ERR_CORRUPT;
    }
    memcpy(out, row.ptr, sizeof *out);
    return OK;
}

/* The first row that may hold a number. */
struct found_row {
    uint64_t number; /* of its last message */
    enum message_row type;
    struct bytes value;
};

static enum err find_row(struct message_reader *reader, uint64_t from, struct found_row *out)
{
    struct queue_key key = queue_message_key(reader->tid, from);
    struct bytes found;
    TRY(queue_seek_ge(reader->rows, TABLE_QUEUE_MESSAGE, &key, sizeof reader->tid, &found, &out->value));
    reader->bytes_read += out->value.len;
    return message_row_parse(found, &out->number, &out->type);
}

static struct bytes keep_row(struct message_reader *reader, struct bytes row)
{
    if (reader->arena == NULL || row.len == 0) {
        return row;
    }
    if (row.len > reader->copy_cap) {
        reader->copy_cap = MAX(row.len, 2 * reader->copy_cap);
        reader->copy = arena_alloc(reader->arena, reader->copy_cap);
    }
    memcpy(reader->copy, row.ptr, row.len);
    return bytes_of(reader->copy, row.len);
}

/* The row is a run, or its marks. */
static enum err load_run(struct message_reader *reader, struct found_row row)
{
    struct message_run run;
    reader->run.count = 0;
    reader->marks = (struct run_marks){0};
    if (row.type == MESSAGE_ROW_MARKS) {
        struct queue_key key = message_row_key(reader->tid, row.number, MESSAGE_ROW_RUN);
        TRY(run_marks_read(row.value, &reader->marks));
        enum err err = rows_get(reader->rows, TABLE_QUEUE_MESSAGE, key_of(&key), &row.value);
        TRY(err == ERR_NOT_FOUND ? ERR_CORRUPT : err);
        reader->bytes_read += row.value.len;
    }
    TRY(message_run_read(keep_row(reader, row.value), &run));
    if (run.first > row.number || row.number - run.first != run.count - 1) {
        return ERR_CORRUPT;
    }
    reader->run = run;
    return OK;
}

static bool is_erased(const struct message_reader *reader, uint64_t number)
{
    return (reader->marks.erased >> (number - reader->run.first) & 1) != 0;
}

enum err message_reader_seek(struct message_reader *reader, uint64_t from, uint64_t *out_number,
                             struct queue_message *out)
{
    for (;;) {
        struct found_row row;
        for (; message_reader_covers(reader, from); from++) {
            if (!is_erased(reader, from)) {
                *out_number = from;
                return message_run_get(&reader->run, (unsigned)(from - reader->run.first), out);
            }
        }
        TRY(find_row(reader, from, &row));
        if (row.type == MESSAGE_ROW_SINGLE) {
            *out_number = row.number;
            return queue_message_read(row.value, out);
        }
        TRY(load_run(reader, row));
        from = MAX(from, reader->run.first);
    }
}

enum err message_reader_get(struct message_reader *reader, uint64_t number, struct queue_message *out)
{
    if (!message_reader_covers(reader, number)) {
        struct found_row row;
        TRY(find_row(reader, number, &row));
        if (row.type == MESSAGE_ROW_SINGLE) {
            return row.number == number ? queue_message_read(row.value, out) : ERR_NOT_FOUND;
        }
        TRY(row.number - number < MESSAGE_RUN_MAX ? load_run(reader, row) : ERR_NOT_FOUND);
    }
    if (!message_reader_covers(reader, number) || is_erased(reader, number)) {
        return ERR_NOT_FOUND;
    }
    return message_run_get(&reader->run, (unsigned)(number - reader->run.first), out);
}

enum err message_reader_open_run(struct message_reader *reader, uint64_t number)
{
    if (!message_reader_covers(reader, number)) {
        struct found_row row;
        TRY(find_row(reader, number, &row));
        TRY(row.type == MESSAGE_ROW_SINGLE ? ERR_NOT_FOUND : load_run(reader, row));
    }
    return message_reader_covers(reader, number) ? OK : ERR_NOT_FOUND;
}

enum err queue_message_find(struct rows *rows, uint64_t tid, uint64_t number, struct queue_message *out)
{
    struct message_reader reader = {.rows = rows, .tid = tid};
    return message_reader_get(&reader, number, out);
}
