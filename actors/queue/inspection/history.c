/* Samples the groups of a partition, and serves GET …/history. */
#include "actors/queue/inspection/history.h"

#include "actors/queue/inspection/inspect.h"

enum { SAMPLED_ROWS_MAX = 20000 }; /* topics and groups of a partition; later names have no history */

struct history_point {
    struct fieldset set;
    int64_t at; /* a date in the response; by now_ms in a shard's page */
    int64_t depth, acked, failed;
};
static const struct field point_fields[] = {
    FIELD_TIME(1, history_point, at, FIELD_REQUIRED), FIELD_INT(2, history_point, depth, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(3, history_point, acked, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_INT(4, history_point, failed, 0, INT64_MAX, FIELD_REQUIRED), FIELDS_NAMED("GroupSample")};

struct group_history {
    struct fieldset set;
    int64_t date, sample_ms;
    struct bytes samples;
};
const struct field group_history_fields[] = {
    FIELD_TIME(1, group_history, date, FIELD_REQUIRED),
    FIELD_INT(2, group_history, sample_ms, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_OBJECTS(3, group_history, samples, point_fields, struct history_point, 0, GROUP_SAMPLES, FIELD_REQUIRED),
    FIELDS_NAMED("GroupHistory")};

static void add_point(struct buf *out, int64_t at, struct group_totals values)
{
    const struct history_point point = {.set.has = field_bit(ARRAY_LEN(point_fields) - 1) - 1,
                                        .at = at,
                                        .depth = (int64_t)values.depth,
                                        .acked = (int64_t)values.acked,
                                        .failed = (int64_t)values.failed};
    field_objects_add(out, point_fields, &point);
}

/* ---- sampling ---- */

static enum err sample_topic(struct command_context *ctx, struct bytes name, size_t *rows)
{
    struct queue queue;
    TRY(queue_open(&queue, ctx, name));
    TRY(queue_all_groups(&queue));
    *rows += 1 + queue.state.groups;
    for (const struct queue_group *group = queue.groups; group != NULL; group = group->next) {
        const struct queue_group_state *state = &group->state;
        const struct group_totals totals = {queue.state.available - state->passed + state->ready + state->parked,
                                            state->acked, state->redelivered + state->died};
        history_table_put((struct series_key){queue.tid, group->gid, ctx->partition},
                          (uint32_t)(ctx->now_ms / GROUP_SAMPLE_MS), totals,
                          ctx->now_ms - state->active_at < (int64_t)GROUP_SAMPLES * GROUP_SAMPLE_MS);
    }
    return OK;
}

enum err group_history_sample(struct query_context *ctx, unsigned partition)
{
    struct arena arena = {0};
    struct command_context reading = {
        .rows = ctx->rows(ctx, partition), .arena = &arena, .partition = partition, .now_ms = ctx->now_ms};
    struct walk walk = walk_of(reading.rows, TABLE_TOPIC, BYTES_NONE);
    struct bytes name, value;
    enum err err = OK;
    for (size_t rows = 0; err == OK && rows < SAMPLED_ROWS_MAX; arena_reset(&arena)) {
        err = walk_next(&walk, &name, &value);
        if (err == OK) {
            err = sample_topic(&reading, name, &rows);
        }
    }
    arena_close(&arena);
    return err == ERR_NOT_FOUND ? OK : err;
}

/* ---- the request ---- */

enum err group_history_query(struct query_context *ctx, const void *in, struct reply *reply)
{
    const struct shard_query *query = in;
    struct shard_group shard;
    struct group_sample samples[GROUP_SAMPLES] = {0};
    struct buf points = {0};
    TRY(shard_query_open(ctx, query, &shard));
    if (shard.group != NULL) {
        history_table_get((struct series_key){shard.queue.tid, shard.group->gid, (uint32_t)query->partition}, samples);
    }
    for (size_t i = 0; i < GROUP_SAMPLES; i++) {
        if (samples[i].minute != 0) {
            add_point(&points, (int64_t)samples[i].minute * GROUP_SAMPLE_MS,
                      (struct group_totals){samples[i].depth, samples[i].acked, samples[i].failed});
        }
    }
    shard_query_reply(reply, &shard, buf_bytes(&points), 0);
    buf_free(&points);
    return OK;
}

enum { STEP_FIND, STEP_BEGIN, STEP_ASK, STEP_ADD, STEP_RESPOND };

static enum err begin(struct procedure *p)
{
    struct group_history_state *state = p->state;
    state->first_minute = p->now_ms / GROUP_SAMPLE_MS - (GROUP_SAMPLES - 1);
    return inspect_found(p);
}

static enum err ask(struct procedure *p)
{
    shard_query_send(p, QUEUE_SHARD_HISTORY, (struct shard_query){0});
    return OK;
}

static enum err add_shard(struct procedure *p)
{
    struct group_history_state *state = p->state;
    struct shard_page page;
    struct bytes packed;
    TRY(shard_query_take(p, &page));
    state->shards += page.has_group;
    while (field_objects_next(&page.items, &packed)) {
        struct history_point point = {0};
        TRY(field_unpack(point_fields, packed, &point));
        const int64_t i = point.at / GROUP_SAMPLE_MS - state->first_minute;
        if (i >= 0 && i < GROUP_SAMPLES) {
            state->sampled[i]++;
            state->sums[i].depth += (uint64_t)point.depth;
            state->sums[i].acked += (uint64_t)point.acked;
            state->sums[i].failed += (uint64_t)point.failed;
        }
    }
    if (++state->client.shard < state->client.handle.shards) {
        procedure_goto(p, STEP_ASK);
    }
    return OK;
}

/* A minute that a shard lacks is left out: its sum would be too low. */
static enum err respond(struct procedure *p)
{
    const struct group_history_state *state = p->state;
    struct group_history out = {0};
    struct buf points = {0};
    if (state->shards == 0) {
        return ERR_NOT_FOUND;
    }
    for (int64_t i = 0; i < GROUP_SAMPLES; i++) {
        if (state->sampled[i] == state->shards) {
            add_point(&points, procedure_date(p, (state->first_minute + i) * GROUP_SAMPLE_MS), state->sums[i]);
        }
    }
    FIELD_SET(group_history_fields, &out, struct group_history, date, p->wall_ms);
    FIELD_SET(group_history_fields, &out, struct group_history, sample_ms, GROUP_SAMPLE_MS);
    FIELD_SET(group_history_fields, &out, struct group_history, samples, buf_bytes(&points));
    reply_struct(p->reply, group_history_fields, &out);
    buf_free(&points);
    return procedure_done(p);
}

const struct step group_history_steps[] = {[STEP_FIND] = {"find", client_find_fresh, false},
                                           [STEP_BEGIN] = {"begin", begin, false},
                                           [STEP_ASK] = {"ask", ask, false},
                                           [STEP_ADD] = {"add", add_shard, false},
                                           [STEP_RESPOND] = {"respond", respond, false},
                                           {0}};
