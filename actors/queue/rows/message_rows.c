/* Collects messages into runs, marks the erased ones, and splits runs that have marks. */
#include "actors/queue/rows/message_rows.h"

#include <sys/param.h>

#include "actors/features.h"

/* ---- the surplus ---- */

enum err message_rows_surplus(struct rows *rows, int64_t *out)
{
    struct queue_key key = queue_key(0, ROW_SURPLUS);
    struct bytes value;
    *out = 0;
    enum err err = rows_get(rows, TABLE_QUEUE, key_of(&key), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (value.len != sizeof *out) {
        return ERR_CORRUPT;
    }
    memcpy(out, value.ptr, sizeof *out);
    return OK;
}

static enum err add_surplus(struct rows *rows, int64_t more)
{
    struct queue_key key = queue_key(0, ROW_SURPLUS);
    int64_t surplus;
    if (more == 0) {
        return OK;
    }
    TRY(message_rows_surplus(rows, &surplus));
    surplus += more;
    return surplus == 0 ? rows_del(rows, TABLE_QUEUE, key_of(&key))
                        : rows_put(rows, TABLE_QUEUE, key_of(&key), bytes_of(&surplus, sizeof surplus));
}

static int64_t surplus_of_run(unsigned count)
{
    return (int64_t)count - 1;
}

static int64_t surplus_of_marks(uint64_t erased)
{
    return erased == 0 ? 0 : -1 - __builtin_popcountll(erased);
}

/* A row as it is stored. */
struct stored_row {
    uint64_t tid, number;
    enum message_row type;
    struct run_marks marks;
    int64_t surplus;
};

static enum err parse_row(struct bytes key, struct bytes value, struct stored_row *out)
{
    struct message_run run;
    *out = (struct stored_row){0};
    TRY(message_row_parse(key, &out->number, &out->type));
    out->tid = key_read_u64(key.ptr);
    if (out->type == MESSAGE_ROW_MARKS) {
        TRY(run_marks_read(value, &out->marks));
        out->surplus = surplus_of_marks(out->marks.erased);
    } else if (out->type == MESSAGE_ROW_RUN) {
        TRY(message_run_read(value, &run));
        out->surplus = surplus_of_run(run.count);
    }
    return OK;
}

/* ---- reading in an open topic ---- */

static struct message_reader *reader_of(struct queue *queue)
{
    queue->reader.rows = queue->rows;
    queue->reader.tid = queue->tid;
    queue->reader.arena = queue->rows->ops->put != NULL ? queue->ctx->arena : NULL;
    return &queue->reader;
}

/* The draft has the topic's newest messages. */
static bool is_drafted(const struct queue *queue, uint64_t number)
{
    const struct message_run_draft *draft = queue->draft;
    return draft != NULL && number >= draft->first && number - draft->first < draft->count;
}

/* Every read verifies a whole row. One for an erased message reads the next. */
static enum err spend_on_read(struct queue *queue, enum err err)
{
    budget_spend_bytes(queue->ctx, queue->reader.bytes_read);
    queue->reader.bytes_read = 0;
    return err;
}

unsigned queue_extra_work(const struct command_context *ctx, size_t size)
{
    return size >= LIMIT_QUEUE_MOVE_BYTES && ctx->known >= LARGE_MESSAGE_WORK_SINCE
               ? (unsigned)(size / LIMIT_QUEUE_MOVE_BYTES)
               : 0;
}

enum err queue_message_load(struct queue *queue, uint64_t number, struct queue_message *out)
{
    if (is_drafted(queue, number)) {
        *out = message_run_draft_get(queue->draft, (unsigned)(number - queue->draft->first));
        return OK;
    }
    return spend_on_read(queue, message_reader_get(reader_of(queue), number, out));
}

enum err queue_message_seek(struct queue *queue, uint64_t from, uint64_t *out_number, struct queue_message *out)
{
    enum err err = spend_on_read(queue, message_reader_seek(reader_of(queue), from, out_number, out));
    if (err != ERR_NOT_FOUND || queue->draft == NULL || queue->draft->count == 0) {
        return err;
    }
    *out_number = MAX(from, queue->draft->first);
    return is_drafted(queue, *out_number) ? queue_message_load(queue, *out_number, out) : ERR_NOT_FOUND;
}

/* ---- adding ---- */

static enum err put_single(struct queue *queue, uint64_t number, const struct queue_message *message)
{
    struct queue_key key = queue_message_key(queue->tid, number);
    struct buf row = {0};
    queue_message_add(&row, message);
    enum err err = rows_put(queue->rows, TABLE_QUEUE_MESSAGE, key_of(&key), buf_bytes(&row));
    buf_free(&row);
    return err;
}

static enum err put_draft(struct queue *queue)
{
    struct message_run_draft *draft = queue->draft;
    if (draft == NULL || draft->count == 0) {
        return OK;
    }
    if (draft->count == 1) {
        struct queue_message message = message_run_draft_get(draft, 0);
        draft->count = 0;
        return put_single(queue, draft->first, &message);
    }
    struct queue_key key = message_row_key(queue->tid, draft->first + draft->count - 1, MESSAGE_ROW_RUN);
    struct buf row = {0};
    message_run_encode(&row, draft);
    enum err err = rows_put(queue->rows, TABLE_QUEUE_MESSAGE, key_of(&key), buf_bytes(&row));
    buf_free(&row);
    queue->surplus += surplus_of_run(draft->count);
    draft->count = 0;
    return err;
}

enum err message_rows_add(struct queue *queue, uint64_t number, const struct queue_message *message, bool may_share)
{
    if (!may_share || queue->ctx->known < RUNS_SINCE || !message_run_accepts(number, message)) {
        TRY(put_draft(queue));
        return put_single(queue, number, message);
    }
    if (queue->draft == NULL) {
        queue->draft = arena_alloc(queue->ctx->arena, sizeof *queue->draft);
        queue->draft->first = 0;
        queue->draft->count = 0;
    }
    while (!message_run_draft_add(queue->draft, number, message)) {
        TRY(put_draft(queue));
    }
    return OK;
}

enum err message_rows_save(struct queue *queue)
{
    TRY(put_draft(queue));
    int64_t surplus = queue->surplus;
    queue->surplus = 0;
    return add_surplus(queue->rows, surplus);
}

/* ---- erasing ---- */

static struct queue_key split_time(uint64_t tid, uint64_t last, int64_t at)
{
    struct queue_key key = time_key(at, TIME_SPLIT, tid);
    key_u64_add(&key, last);
    return key;
}

static uint64_t last_of(const struct message_run *run)
{
    return run->first + run->count - 1;
}

static uint64_t all_of(const struct message_run *run)
{
    return UINT64_MAX >> (MESSAGE_RUN_MAX - run->count);
}

/* Erases the reader's run with its marks and their time. */
static enum err erase_run(struct queue *queue)
{
    struct message_reader *reader = &queue->reader;
    uint64_t last = last_of(&reader->run);
    struct queue_key run = message_row_key(queue->tid, last, MESSAGE_ROW_RUN);
    struct queue_key marks = message_row_key(queue->tid, last, MESSAGE_ROW_MARKS);
    struct queue_key time = split_time(queue->tid, last, reader->marks.split_at);
    queue->surplus -= surplus_of_run(reader->run.count) + surplus_of_marks(reader->marks.erased);
    reader->run.count = 0;
    enum err err = rows_del(queue->rows, TABLE_QUEUE_MESSAGE, key_of(&run));
    if (reader->marks.erased != 0) {
        err = err == OK ? rows_del(queue->rows, TABLE_QUEUE_MESSAGE, key_of(&marks)) : err;
        err = err == OK ? rows_del(queue->rows, TABLE_QUEUE_TIME, key_of(&time)) : err;
    }
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

/* The number is one of the reader's run. */
static enum err mark_erased(struct queue *queue, uint64_t number)
{
    const struct message_run *run = &queue->reader.run;
    struct run_marks *marks = &queue->reader.marks;
    uint64_t erased = marks->erased | 1ULL << (number - run->first);
    if (erased == marks->erased) {
        return ERR_NOT_FOUND;
    }
    if (erased == all_of(run)) {
        return erase_run(queue);
    }
    if (marks->erased == 0) {
        marks->split_at = queue->ctx->now_ms + LIMIT_QUEUE_SPLIT_MS;
        struct queue_key time = split_time(queue->tid, last_of(run), marks->split_at);
        TRY(rows_put(queue->rows, TABLE_QUEUE_TIME, key_of(&time), BYTES_NONE));
    }
    queue->surplus += surplus_of_marks(erased) - surplus_of_marks(marks->erased);
    marks->erased = erased;
    struct queue_key key = message_row_key(queue->tid, last_of(run), MESSAGE_ROW_MARKS);
    return rows_put(queue->rows, TABLE_QUEUE_MESSAGE, key_of(&key), bytes_of(marks, sizeof *marks));
}

enum err message_rows_erase(struct queue *queue, uint64_t number)
{
    struct message_reader *reader = reader_of(queue);
    TRY(is_drafted(queue, number) ? put_draft(queue) : OK);
    if (!message_reader_covers(reader, number)) {
        struct queue_key key = queue_message_key(queue->tid, number);
        enum err err = rows_del(queue->rows, TABLE_QUEUE_MESSAGE, key_of(&key));
        if (err != ERR_NOT_FOUND) {
            return err;
        }
        TRY(message_reader_open_run(reader, number));
    }
    return mark_erased(queue, number);
}

enum err message_rows_split(struct queue *queue, uint64_t last)
{
    struct message_reader *reader = reader_of(queue);
    TRY(message_reader_open_run(reader, last));
    const struct message_run run = reader->run; /* its bytes are the reader's copy */
    const uint64_t erased = reader->marks.erased;
    if (erased == 0) {
        return ERR_NOT_FOUND;
    }
    TRY(erase_run(queue));
    queue->moves += 1 + queue_extra_work(queue->ctx, run.parts.len);
    for (unsigned i = 0; i < run.count; i++) {
        struct queue_message message;
        if ((erased >> i & 1) == 0) {
            TRY(message_run_get(&run, i, &message));
            TRY(put_single(queue, run.first + i, &message));
            queue->moves++;
        }
    }
    return OK;
}

enum err message_rows_forget(struct rows *rows, struct bytes key, struct bytes value)
{
    struct stored_row row;
    struct queue_message message = {0};
    TRY(parse_row(key, value, &row));
    TRY(row.type == MESSAGE_ROW_SINGLE ? queue_message_read(value, &message) : OK);
    TRY(add_surplus(rows, -row.surplus));
    struct queue_key time = split_time(row.tid, row.number, row.marks.split_at);
    if (message.expires_at != 0) {
        time = time_key(message.expires_at, TIME_EXPIRE, row.tid);
        key_u64_add(&time, row.number);
    } else if (row.type != MESSAGE_ROW_MARKS) {
        return OK;
    }
    enum err err = rows_del(rows, TABLE_QUEUE_TIME, key_of(&time));
    return err == ERR_NOT_FOUND ? OK : err; /* it has come */
}

/* ---- checking and repairing ---- */

/* Calls `visit` for each row of the table, which may erase it and then clears its surplus. Returns their surplus. */
static enum err each_row(struct rows *rows, enum err (*visit)(struct rows *rows, struct stored_row *row),
                         int64_t *out_surplus)
{
    struct walk walk = walk_of(rows, TABLE_QUEUE_MESSAGE, BYTES_NONE);
    struct bytes key, value;
    enum err err;
    *out_surplus = 0;
    while ((err = walk_next(&walk, &key, &value)) == OK) {
        struct stored_row row;
        TRY(parse_row(key, value, &row));
        TRY(row.type == MESSAGE_ROW_MARKS ? visit(rows, &row) : OK);
        *out_surplus += row.surplus;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err check_marks(struct rows *rows, struct stored_row *row)
{
    struct message_reader reader = {.rows = rows, .tid = row->tid};
    struct queue_key time = split_time(row->tid, row->number, row->marks.split_at);
    struct topic_state state;
    struct bytes name, value;
    enum err err = topic_state_find(rows, row->tid, &state, &name);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err; /* the topic is being swept */
    }
    TRY(message_reader_open_run(&reader, row->number));
    if (row->marks.erased == 0 || row->marks.erased >= all_of(&reader.run)) {
        return ERR_CORRUPT;
    }
    return rows_get(rows, TABLE_QUEUE_TIME, key_of(&time), &value);
}

enum err message_rows_check(struct rows *rows)
{
    int64_t counted, stored;
    enum err err = each_row(rows, check_marks, &counted);
    TRY(err == ERR_NOT_FOUND ? ERR_CORRUPT : err);
    TRY(message_rows_surplus(rows, &stored));
    return counted == stored ? OK : ERR_CORRUPT;
}

enum err message_rows_check_time(struct rows *rows, uint64_t tid, uint64_t last, int64_t at)
{
    struct message_reader reader = {.rows = rows, .tid = tid};
    TRY(message_reader_open_run(&reader, last));
    return last_of(&reader.run) == last && reader.marks.split_at == at ? OK : ERR_CORRUPT;
}

static enum err repair_marks(struct rows *rows, struct stored_row *row)
{
    struct queue_key run = message_row_key(row->tid, row->number, MESSAGE_ROW_RUN);
    struct queue_key marks = message_row_key(row->tid, row->number, MESSAGE_ROW_MARKS);
    struct bytes value;
    enum err err = rows_get(rows, TABLE_QUEUE_MESSAGE, key_of(&run), &value);
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    row->surplus = 0;
    return rows_del(rows, TABLE_QUEUE_MESSAGE, key_of(&marks));
}

enum err message_rows_repair(struct rows *rows)
{
    int64_t counted, stored;
    TRY(each_row(rows, repair_marks, &counted));
    TRY(message_rows_surplus(rows, &stored));
    return add_surplus(rows, counted - stored);
}

static enum err repair_time(struct rows *rows, struct stored_row *row)
{
    struct queue_key time = split_time(row->tid, row->number, row->marks.split_at);
    return rows_put(rows, TABLE_QUEUE_TIME, key_of(&time), BYTES_NONE);
}

enum err message_rows_repair_times(struct rows *rows)
{
    int64_t surplus;
    return each_row(rows, repair_time, &surplus);
}
