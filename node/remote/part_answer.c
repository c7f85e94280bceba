/* Runs a part on rows that notice when it reads too much, or something that this node cannot know. */
#include "node/remote/part_answer.h"

#include "actors/registry/probes.h"
#include "actors/shared/blocks.h"
#include "actors/shared/id_list.h"
#include "actors/shared/part.h"
#include "actors/versions.h"
#include "node/base/read_budget.h"
#include "node/core/disabled_operations.h"
#include "node/core/query_guard.h"
#include "node/remote/query_wire.h"

struct part_reader {
    struct query_context ctx;
    struct rows own;
    struct id_list blocked;
    struct id_list_rows others; /* of other partitions, only the caller's blocks are known */
    const struct view_source *source;
    struct part_request request;
    uint64_t spent_before, budget;
    enum err failed; /* kept here, because a query may ignore the error of a read */
};

/* ---- the part's partition ---- */

static enum err check_budget(struct part_reader *reader)
{
    if (reader->failed == OK && read_budget.spent - reader->spent_before >= reader->budget) {
        reader->failed = ERR_TOO_LARGE;
    }
    return reader->failed;
}

static enum err own_get(struct rows *rows, uint8_t table, struct bytes key, struct bytes *out)
{
    struct part_reader *reader = container_of(rows, struct part_reader, own);
    TRY(check_budget(reader));
    return rows_get(reader->source->rows, table, key, out);
}

static enum err own_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                            struct bytes *out_value)
{
    struct part_reader *reader = container_of(rows, struct part_reader, own);
    TRY(check_budget(reader));
    return rows_seek_ge(reader->source->rows, table, from, out_key, out_value);
}

static enum err own_seek_lt(struct rows *rows, uint8_t table, struct bytes before, struct bytes *out_key,
                            struct bytes *out_value)
{
    struct part_reader *reader = container_of(rows, struct part_reader, own);
    TRY(check_budget(reader));
    return rows_seek_lt(reader->source->rows, table, before, out_key, out_value);
}

/* ---- running ---- */

static struct rows *context_rows(struct query_context *ctx, unsigned partition)
{
    struct part_reader *reader = container_of(ctx, struct part_reader, ctx);
    return partition == reader->source->partition ? &reader->own : &reader->others.rows;
}

static enum err run_query(struct part_reader *reader, struct arena *arena, struct bytes packed, struct part_result *out)
{
    const struct view_source *source = reader->source;
    struct wire_query query;
    if (reader->request.version != version_own() || !query_unpack(packed, arena, &query)) {
        return ERR_UPGRADING;
    }
    if (operation_is_disabled(query.op)) {
        return ERR_OPERATION_DISABLED;
    }
    struct query_part part = {.partition = source->partition, .args = reader->request.args, .result = out};
    struct activity activity = {.describe = operation_describe, .subject = query.op};
    struct reply reply = {0};
    reader->ctx = (struct query_context){.arena = arena,
                                         .caller = query.caller,
                                         .now_ms = source->now_ms,
                                         .wall_ms = source->wall_ms,
                                         .partitions = source->partitions,
                                         .rows = context_rows,
                                         .known = (unsigned)reader->request.known,
                                         .part = &part};
    reader->blocked =
        (struct id_list){.table = TABLE_BLOCKED, .owner = query.caller.account, .ids = reader->request.blocked};
    (void)id_list_rows_init(&reader->others, reader->request.has_blocked ? &reader->blocked : NULL);
    activity_enter(&activity);
    enum err err = query_guard_run(query.op, &reader->ctx, query.in, &reply);
    activity_leave(&activity);
    reader->ctx.part = NULL;
    reply_close(&reply);
    return err == OK && part.returns == 1 ? OK : ERR_NOT_FOUND;
}

bool part_question_split(const struct question *question, struct bytes *out_query, struct bytes *out_request)
{
    struct question inner;
    *out_request = question->data;
    if (question->type != QUESTION_PART || question->of != PROBE_NONE || !question_next(out_request, &inner)) {
        return false;
    }
    *out_query = inner.data;
    return true;
}

enum err part_answer(const struct view_source *source, const struct question *question, struct rows *shipped,
                     uint64_t budget, struct part_result *out)
{
    const struct rows_ops own_ops = {
        .get = own_get, .seek_ge = own_seek_ge, .seek_lt = own_seek_lt, .is_cold = source->rows->ops->is_cold};
    struct part_reader reader = {
        .own = {&own_ops}, .source = source, .spent_before = read_budget.spent, .budget = budget};
    struct arena arena = {0};
    struct bytes query, request;
    enum err err = ERR_BAD_REQUEST;
    if (!part_question_split(question, &query, &request)) {
        err = probe_run(question->of, &(struct probe){.rows = &reader.own,
                                                      .arena = &arena,
                                                      .partition = source->partition,
                                                      .partitions = source->partitions,
                                                      .now_ms = source->now_ms,
                                                      .args = question->data,
                                                      .shipped = shipped,
                                                      .result = out});
    } else if (field_unpack(part_request_fields, request, &reader.request) == OK) {
        err = run_query(&reader, &arena, query, out);
    }
    arena_close(&arena);
    if (reader.others.has_refused) {
        return ERR_NOT_LEADER;
    }
    return reader.failed != OK ? reader.failed : err;
}
