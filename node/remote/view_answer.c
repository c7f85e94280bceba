/* The recording rows, and the questions that are run on them. */
#include "node/remote/view_answer.h"

#include "actors/registry/probes.h"
#include "actors/table.h"
#include "node/base/empty_rows.h"
#include "node/base/map.h"
#include "node/base/read_budget.h"
#include "node/core/disabled_operations.h"
#include "node/core/query_guard.h"
#include "node/remote/part_answer.h"
#include "node/remote/query_wire.h"
#include "storage/row.h"

enum {
    KEY_BYTES = ROW_KEY_MAX - ROW_PREFIX_BYTES,
    OWNER_BYTES = sizeof(struct id), /* most keys begin with the id of what they belong to */
    AHEAD_ROWS = 64,
    AHEAD_BYTES = 32 << 10,
    AHEAD_BYTES_MAX = 512 << 10,
    AHEAD_LEVELS = 5 /* each reads four times as much as the one before */
};

struct recorder {
    struct rows rows;
    const struct view_source *source;
    struct buf *out;
    struct arena arena;
    struct map sent; /* struct bytes: the keys of the rows in `out` */
    unsigned reads;
    uint64_t spent_before; /* of the read budget */
    uint64_t parts_spent;  /* parts have a budget of their own, so that the rows always make progress */
    bool has_query_part;
    enum err failed;
};

/* A key behind its table's number, with room for a zero behind it. */
struct whole_key {
    uint8_t b[KEY_BYTES + 2];
    size_t len;
};

static void whole_key(struct whole_key *out, uint8_t table, struct bytes key)
{
    out->b[0] = table;
    if (key.len > 0) {
        memcpy(out->b + 1, key.ptr, key.len);
    }
    out->len = key.len + 1;
    out->b[out->len] = 0;
}

static struct bytes exactly(const struct whole_key *key)
{
    return bytes_of(key->b, key->len);
}

static struct bytes just_after(const struct whole_key *key)
{
    return bytes_of(key->b, key->len + 1);
}

/* ---- recording ---- */

static bool is_same_key(const void *item, const void *key)
{
    return bytes_eq(*(const struct bytes *)item, *(const struct bytes *)key);
}

static void record_row(struct recorder *recorder, const struct whole_key *key, struct bytes value)
{
    struct bytes name = exactly(key);
    uint64_t hash = map_hash(name);
    if (map_find(&recorder->sent, hash, &name) == NULL) {
        struct bytes *kept = arena_alloc(&recorder->arena, sizeof *kept);
        *kept = arena_copy(&recorder->arena, name);
        map_add(&recorder->sent, hash, kept);
        view_record_add(recorder->out, VIEW_ROW, just_after(key), value);
    }
}

/* The error ends the probe or query that reads. */
static enum err may_read(struct recorder *recorder, uint8_t table, struct bytes key)
{
    TRY(recorder->failed);
    TRY(key.len <= KEY_BYTES && table < STATE_TABLES ? OK : ERR_NOT_FOUND);
    TRY(read_budget.spent - recorder->spent_before < READ_BUDGET_FETCH ? OK : ERR_TOO_LARGE);
    return recorder->reads++ < VIEW_ANSWER_READS && recorder->out->len < VIEW_ANSWER_BYTES ? OK : ERR_TOO_LARGE;
}

static bool has_failed(struct recorder *recorder, enum err err)
{
    recorder->failed = err == ERR_NOT_FOUND ? OK : err;
    return recorder->failed != OK;
}

static enum err record_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    struct recorder *recorder = container_of(rows, struct recorder, rows);
    struct whole_key whole;
    TRY(may_read(recorder, table, key));
    whole_key(&whole, table, key);
    enum err err = rows_get(recorder->source->rows, table, key, out);
    if (err == OK) {
        record_row(recorder, &whole, *out);
    } else if (!has_failed(recorder, err)) {
        view_record_add(recorder->out, VIEW_RANGE, exactly(&whole), just_after(&whole));
    }
    return err;
}

static enum err record_seek(struct recorder *recorder, bool back, uint8_t table, struct bytes key,
                            struct bytes *out_key, struct bytes *out_value)
{
    struct rows *rows = recorder->source->rows;
    struct whole_key from, to;
    TRY(may_read(recorder, table, key));
    whole_key(&from, table, key); /* the seek may overwrite `key` */
    enum err err =
        back ? rows_seek_lt(rows, table, key, out_key, out_value) : rows_seek_ge(rows, table, key, out_key, out_value);
    if (has_failed(recorder, err)) {
        return err;
    }
    if (err == OK) {
        whole_key(&to, table, *out_key);
        record_row(recorder, &to, *out_value);
    } else {
        whole_key(&to, back ? table : table + 1, BYTES_NONE);
    }
    if (!bytes_eq(exactly(&from), exactly(&to))) {
        view_record_add(recorder->out, VIEW_RANGE, exactly(back ? &to : &from), exactly(back ? &from : &to));
    }
    return err;
}

static enum err record_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                               struct bytes *out_value)
{
    return record_seek(container_of(rows, struct recorder, rows), false, table, from, out_key, out_value);
}

static enum err record_seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                               struct bytes *out_value)
{
    return record_seek(container_of(rows, struct recorder, rows), true, table, before, out_key, out_value);
}

static const struct rows_ops recording_ops = {.get = record_get, .seek_ge = record_seek_ge, .seek_lt = record_seek_lt};

/* ---- questions ---- */

static bool is_keyed_by_topic(uint8_t id)
{
    struct table_cursor cursor = {0};
    for (const struct table *table; (table = table_next(&cursor)) != NULL;) {
        if (table->id == id) {
            const struct table_parent *parent = &table->parent;
            return parent->type == PARENT_TOPIC && parent->place == PARENT_IN_KEY && parent->offset == 0;
        }
    }
    return false;
}

/* Returns how many bytes of the sought key name its owner. The first read-ahead ends where another's rows begin. */
static size_t owner_len(const struct question *question)
{
    const size_t topic_len = sizeof(uint64_t);
    if (question->data.len >= OWNER_BYTES) {
        return OWNER_BYTES;
    }
    return question->data.len >= topic_len && is_keyed_by_topic(question->of) ? topic_len : 0;
}

static void answer_seek(struct recorder *recorder, const struct question *question)
{
    bool back = question->type == QUESTION_SEEK_LT;
    unsigned level = question->ahead < AHEAD_LEVELS ? question->ahead : AHEAD_LEVELS;
    size_t scale = level == 0 ? 0 : (size_t)1 << 2 * (level - 1);
    size_t until = recorder->out->len + (scale * AHEAD_BYTES < AHEAD_BYTES_MAX ? scale * AHEAD_BYTES : AHEAD_BYTES_MAX);
    struct bytes owner = bytes_of(question->data.ptr, level == 1 ? owner_len(question) : 0);
    struct bytes from = question->data, key = BYTES_NONE, value = BYTES_NONE;
    struct whole_key next;
    for (size_t left = scale * AHEAD_ROWS; record_seek(recorder, back, question->of, from, &key, &value) == OK;
         left--) {
        if (left <= 1 || recorder->out->len >= until || (owner.len > 0 && !bytes_start_with(key, owner))) {
            return;
        }
        whole_key(&next, question->of, key);
        from = bytes_of(next.b + 1, back ? key.len : key.len + 1);
    }
}

struct probing_context {
    struct query_context ctx;
    struct recorder *recorder;
};

static struct rows *probing_rows(struct query_context *ctx, unsigned partition)
{
    struct probing_context *ours = container_of(ctx, struct probing_context, ctx);
    return partition == ours->recorder->source->partition ? &ours->recorder->rows : empty_rows();
}

static void answer_query(struct recorder *recorder, struct bytes packed)
{
    const struct view_source *source = recorder->source;
    struct wire_query query;
    struct reply reply = {0};
    if (query_unpack(packed, &recorder->arena, &query) && !operation_is_disabled(query.op)) {
        struct probing_context ours = {
            {&recorder->arena, query.caller, source->now_ms, source->wall_ms, source->partitions, probing_rows, NULL},
            recorder};
        struct activity activity = {.describe = operation_describe, .subject = query.op};
        activity_enter(&activity);
        enum err err = query_guard_run(query.op, &ours.ctx, query.in, &reply);
        activity_leave(&activity);
        (void)err; /* only the reads count */
        reply_close(&reply);
    }
}

static uint64_t part_budget(const struct recorder *recorder, bool is_query)
{
    enum view_budget budget = is_query ? recorder->source->budget : VIEW_BUDGET_FETCH;
    if (budget == VIEW_BUDGET_UNLIMITED) {
        return UINT64_MAX;
    }
    uint64_t total = budget == VIEW_BUDGET_WORKER ? READ_BUDGET_QUERY : READ_BUDGET_FETCH;
    return total > recorder->parts_spent ? total - recorder->parts_spent : 0;
}

/* Without a result the reader will need the query's rows, so they come in the same round trip. */
static void answer_part(struct recorder *recorder, const struct question *question)
{
    struct part_result result = {0};
    struct bytes query = BYTES_NONE, request;
    bool is_query = part_question_split(question, &query, &request);
    uint64_t before = read_budget.spent;
    if (recorder->failed != OK || recorder->out->len >= VIEW_ANSWER_BYTES) {
        return;
    }
    enum err err = part_answer(recorder->source, question, &recorder->rows, part_budget(recorder, is_query), &result);
    recorder->parts_spent += read_budget.spent - before;
    recorder->spent_before += read_budget.spent - before;
    if (err == OK && result.bytes.len <= VIEW_ANSWER_BYTES / 2) {
        view_result_add(recorder->out, question, buf_bytes(&result.bytes), result.items);
    } else if (is_query && err == ERR_TOO_LARGE && recorder->source->budget == VIEW_BUDGET_WORKER) {
        recorder->failed = err;
    } else if (is_query) {
        answer_query(recorder, query);
    }
    buf_free(&result.bytes);
}

static bool has_query_part(struct bytes list)
{
    struct question question;
    while (question_next(&list, &question)) {
        if (question.type == QUESTION_PART && question.of == PROBE_NONE) {
            return true;
        }
    }
    return false;
}

static void answer_list(struct recorder *recorder, struct bytes list)
{
    const struct view_source *source = recorder->source;
    struct question question;
    struct bytes value;
    while (question_next(&list, &question)) {
        if (question.type == QUESTION_GET) {
            (void)record_get(&recorder->rows, question.of, question.data, &value);
        } else if (question.type == QUESTION_SEEK_GE || question.type == QUESTION_SEEK_LT) {
            answer_seek(recorder, &question);
        } else if (question.type == QUESTION_PROBE) {
            /* The reader meets any error again in the rows that were read up to it. */
            (void)probe_run(question.of, &(struct probe){.rows = &recorder->rows,
                                                         .arena = &recorder->arena,
                                                         .partition = source->partition,
                                                         .partitions = source->partitions,
                                                         .now_ms = source->now_ms,
                                                         .args = question.data,
                                                         .shipped = &recorder->rows});
        } else if (question.type == QUESTION_PART) {
            answer_part(recorder, &question);
        } else if (question.type == QUESTION_QUERY && !recorder->has_query_part) {
            answer_query(recorder, question.data);
        }
    }
}

enum err view_answer(const struct view_source *source, struct bytes questions, struct bytes earlier, struct buf *out)
{
    struct recorder recorder = {
        .rows = {&recording_ops}, .source = source, .out = out, .spent_before = read_budget.spent};
    recorder.has_query_part = has_query_part(questions) || has_query_part(earlier);
    map_init(&recorder.sent, is_same_key);
    answer_list(&recorder, questions);
    answer_list(&recorder, earlier);
    map_close(&recorder.sent);
    arena_close(&recorder.arena);
    return recorder.failed;
}
