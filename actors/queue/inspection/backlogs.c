/* All queues of a cluster for its operators: what waits in each group, and for how long, the longest first. */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

#include "actors/hint.h"
#include "actors/queue/inspection/holds.h"
#include "actors/queue/limits.h"
#include "actors/queue/procedures/client.h"
#include "node/base/text.h"

const struct field backlogs_in_fields[] = {
    FIELD_STRING(1, backlogs_in, topic, 1, LIMIT_TOPIC_BYTES, FIELD_QUERY | FIELD_IN_BYTES),
    FIELD_INT(2, backlogs_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELD_CURSOR(3, backlogs_in), FIELDS_END};

struct backlog {
    struct fieldset set;
    struct bytes topic;
    int64_t depth, in_flight, waiting, dead_letters, oldest_age_ms, published, delivered, acked;
    struct bytes group; /* missing: nobody has received anything of the topic yet */
    bool paused;
    int held_by; /* enum hold; shown only for a pause or a webhook */
};
const struct field backlog_fields[] = {FIELD_STRING(1, backlog, topic, 0, 0, FIELD_REQUIRED),
                                       FIELD_INT(2, backlog, depth, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(3, backlog, in_flight, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(4, backlog, waiting, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(5, backlog, dead_letters, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(6, backlog, oldest_age_ms, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(7, backlog, published, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(8, backlog, delivered, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_INT(9, backlog, acked, 0, INT64_MAX, FIELD_REQUIRED),
                                       FIELD_STRING(10, backlog, group, 0, 0, 0),
                                       FIELD_BOOL(11, backlog, paused, 0),
                                       FIELD_ENUM(12, backlog, held_by, hold_names, 0),
                                       FIELDS_NAMED("Backlog")};

/* A group, with the numbers of all partitions of its topic. group "": the topic has none. */
struct row {
    char topic[LIMIT_TOPIC_BYTES + 1], group[LIMIT_TOPIC_BYTES + 1];
    struct backlog sum;
};

struct survey {
    struct query_context *ctx;
    struct row *best; /* room for twice as many as are wanted; whenever it is full, the lesser half goes */
    size_t best_len, wanted;
    struct row *groups; /* of the topic at hand */
    size_t groups_len;
    int64_t published;
    const struct row *after; /* the last one of the page before; NULL: none */
};

static int by_trouble(const void *a, const void *b)
{
    const struct row *x = a, *y = b;
    const int64_t of_x[] = {x->sum.oldest_age_ms, x->sum.dead_letters, x->sum.depth};
    const int64_t of_y[] = {y->sum.oldest_age_ms, y->sum.dead_letters, y->sum.depth};
    for (size_t i = 0; i < ARRAY_LEN(of_x); i++) {
        if (of_x[i] != of_y[i]) {
            return of_x[i] < of_y[i] ? 1 : -1;
        }
    }
    int topics = strcmp(x->topic, y->topic);
    return topics != 0 ? topics : strcmp(x->group, y->group);
}

static void cut(struct survey *survey)
{
    qsort(survey->best, survey->best_len, sizeof *survey->best, by_trouble);
    survey->best_len = survey->best_len < survey->wanted ? survey->best_len : survey->wanted;
}

static struct row *row_of(struct survey *survey, struct bytes topic, struct bytes group)
{
    for (size_t i = 0; i < survey->groups_len; i++) {
        if (bytes_is(group, survey->groups[i].group)) {
            return &survey->groups[i];
        }
    }
    struct row *row = &survey->groups[survey->groups_len++];
    *row = (struct row){.sum.held_by = HOLD_NONE};
    (void)snprintf(row->topic, sizeof row->topic, "%.*s", (int)topic.len, (const char *)topic.ptr);
    (void)snprintf(row->group, sizeof row->group, "%.*s", (int)group.len, (const char *)group.ptr);
    return row;
}

static enum err add(struct survey *survey, struct rows *rows, uint64_t tid, uint32_t gid,
                    const struct topic_state *topic, const struct queue_group_state *g, struct row *row)
{
    struct oldest_message oldest;
    int64_t now_ms = survey->ctx->now_ms;
    struct backlog *sum = &row->sum;
    TRY(queue_group_oldest(rows, tid, gid, g, topic, &oldest));
    int64_t age_ms = oldest.at == 0 || oldest.at > now_ms ? 0 : now_ms - oldest.at;
    sum->depth += (int64_t)(topic->available - g->passed + g->ready + g->parked);
    sum->in_flight += (int64_t)g->in_flight;
    sum->waiting += (int64_t)g->waiting;
    sum->dead_letters += (int64_t)(g->dead + g->returned);
    sum->delivered += (int64_t)g->delivered;
    sum->acked += (int64_t)g->acked;
    sum->oldest_age_ms = age_ms > sum->oldest_age_ms ? age_ms : sum->oldest_age_ms;
    return OK;
}

/* Adds what one partition has of the topic. */
static enum err look_at_shard(struct survey *survey, struct rows *rows, struct bytes name)
{
    struct topic topic;
    struct topic_state state;
    struct bytes ignored, group, value;
    TRY(topic_find(rows, name, &topic));
    TRY(topic_state_find(rows, (uint64_t)topic.tid, &state, &ignored));
    survey->published += (int64_t)state.published;
    struct walk walk = queue_rows(rows, TABLE_QUEUE, queue_key((uint64_t)topic.tid, ROW_GROUP_NAME));
    enum err err;
    while ((err = walk_next(&walk, &group, &value)) == OK) {
        struct queue_group_state g;
        uint32_t gid;
        TRY(value.len == sizeof gid ? OK : ERR_CORRUPT);
        memcpy(&gid, value.ptr, sizeof gid);
        TRY(queue_group_find(rows, (uint64_t)topic.tid, gid, &g, &ignored));
        struct row *row = row_of(survey, name, group);
        enum hold hold;
        TRY(add(survey, rows, (uint64_t)topic.tid, gid, &state, &g, row));
        TRY(hold_find(rows, (struct hold_subject){&topic, &state, &g, group}, survey->ctx->now_ms, &hold));
        row->sum.held_by = MIN(row->sum.held_by, (int)hold);
        row->sum.paused |= g.control.is_paused || g.paused_until > survey->ctx->now_ms;
    }
    if (state.groups == 0) {
        const struct queue_group_state none = {.cursor = state.first};
        struct row *row = row_of(survey, name, BYTES_NONE);
        TRY(add(survey, rows, (uint64_t)topic.tid, 0, &state, &none, row));
        row->sum.depth += (int64_t)(state.retained - state.available); /* those that are gone do not wait */
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err widen_hold(struct survey *survey, const struct topic *topic, struct row *row)
{
    const struct hold_scope scope = {topic, bytes_str(row->group), false, row->sum.depth == 0};
    enum hold hold = (enum hold)row->sum.held_by;
    if (row->group[0] != 0 && row->sum.depth + row->sum.waiting > 0) {
        TRY(hold_widen_locally(survey->ctx, scope, &hold));
    }
    row->sum.held_by = (int)hold;
    return OK;
}

static enum err look_at_topic(struct survey *survey, unsigned home, struct bytes name, const struct topic *topic)
{
    const unsigned shards = (unsigned)topic->partitions;
    survey->groups_len = 0;
    survey->published = 0;
    for (unsigned shard = 0; shard < shards; shard++) {
        unsigned partition = (home - 1 + shard) % survey->ctx->partitions + 1;
        struct rows *rows = survey->ctx->rows(survey->ctx, partition);
        if (shard > 0) { /* the rows of the home partition have come with the query */
            HINT(rows, PROBE_GROUP_STATS, .topic = name);
        }
        enum err err = look_at_shard(survey, rows, name);
        TRY(err == ERR_NOT_FOUND ? OK : err); /* it is being made, or deleted */
    }
    for (size_t i = 0; i < survey->groups_len; i++) {
        struct row *row = &survey->groups[i];
        if (row->group[0] == 0 && survey->groups_len > 1) {
            continue; /* a partition of which no group has read yet */
        }
        if (survey->after != NULL && by_trouble(row, survey->after) <= 0) {
            continue;
        }
        if (survey->best_len == 2 * survey->wanted) {
            cut(survey);
        }
        TRY(widen_hold(survey, topic, row));
        row->sum.published = survey->published;
        survey->best[survey->best_len++] = *row;
    }
    return OK;
}

/* Whatever the case of their letters. Names are ASCII. */
static bool has_part(struct bytes name, struct bytes part)
{
    for (size_t at = 0; at + part.len <= name.len; at++) {
        if (part.len == 0 || strncasecmp((const char *)name.ptr + at, (const char *)part.ptr, part.len) == 0) {
            return true;
        }
    }
    return false;
}

static enum err look_at_partition(struct survey *survey, unsigned partition, struct bytes part)
{
    struct walk walk = walk_of(survey->ctx->rows(survey->ctx, partition), TABLE_TOPIC, BYTES_NONE);
    struct bytes name, value;
    enum err err;
    while ((err = walk_next(&walk, &name, &value)) == OK) {
        struct topic topic = {0};
        if (!has_part(name, part) || partition_of_name(name, survey->ctx->partitions) != partition) {
            continue;
        }
        TRY(field_unpack(topic_fields, value, &topic));
        TRY(look_at_topic(survey, partition, name, &topic));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static void answer(const struct row *row, struct reply *reply)
{
    struct backlog out = row->sum;
    struct buf packed = {0};
    out.topic = bytes_str(row->topic);
    out.set.has = field_bit(9) - 1;
    if (row->group[0] != 0) {
        FIELD_SET(backlog_fields, &out, struct backlog, group, bytes_str(row->group));
    }
    if (row->sum.paused) {
        FIELD_SET(backlog_fields, &out, struct backlog, paused, true);
    }
    if (row->sum.held_by <= HOLD_WEBHOOK_BACKOFF) {
        FIELD_SET(backlog_fields, &out, struct backlog, held_by, row->sum.held_by);
    }
    field_pack(&packed, backlog_fields, &out);
    reply_item(reply, backlog_fields, buf_bytes(&packed));
    buf_free(&packed);
}

/* A cursor is a row's place in the order. It has the oldest message's time, because its age changes. */
static void add_cursor(struct buf *out, const struct row *row, int64_t now_ms)
{
    int64_t age_ms = row->sum.oldest_age_ms;
    buf_printf(out, "%lld:%lld:%lld:%s:%s", (long long)(age_ms == 0 ? 0 : now_ms - age_ms),
               (long long)row->sum.dead_letters, (long long)row->sum.depth, row->topic, row->group);
}

static enum err parse_cursor(struct bytes text, int64_t now_ms, struct row *out)
{
    int64_t *const numbers[] = {&out->sum.oldest_age_ms, &out->sum.dead_letters, &out->sum.depth};
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        uint64_t number;
        TRY(text_parse_u64(bytes_cut(&text, ':'), &number) && number <= INT64_MAX ? OK : ERR_INVALID_CURSOR);
        *numbers[i] = (int64_t)number;
    }
    struct bytes topic = bytes_cut(&text, ':');
    if (!topic_name_is_good(topic) || (text.len > 0 && !topic_name_is_good(text))) {
        return ERR_INVALID_CURSOR;
    }
    memcpy(out->topic, topic.ptr, topic.len);
    if (text.len > 0) {
        memcpy(out->group, text.ptr, text.len);
    }
    int64_t oldest_at = out->sum.oldest_age_ms;
    out->sum.oldest_age_ms = oldest_at == 0 || oldest_at > now_ms ? 0 : now_ms - oldest_at;
    return OK;
}

enum err backlogs_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    const struct backlogs_in *in = raw;
    size_t limit = in->limit > 0 ? (size_t)in->limit : LIMIT_PAGE_DEFAULT;
    struct row after = {0};
    struct survey survey = {.ctx = ctx, .wanted = limit + 1, .after = in->cursor.len > 0 ? &after : NULL};
    TRY(in->cursor.len > 0 ? parse_cursor(in->cursor, ctx->now_ms, &after) : OK);
    survey.best = arena_alloc(ctx->arena, 2 * survey.wanted * sizeof *survey.best);
    survey.groups = arena_alloc(ctx->arena, ((size_t)LIMIT_QUEUE_GROUPS + 1) * ctx->partitions * sizeof *survey.groups);
    for (unsigned p = 1; p <= ctx->partitions; p++) {
        TRY(look_at_partition(&survey, p, in->topic));
    }
    cut(&survey);
    reply->fields = backlog_fields;
    for (size_t i = 0; i < survey.best_len && i < limit; i++) {
        answer(&survey.best[i], reply);
    }
    if (survey.best_len > limit) {
        add_cursor(&reply->cursor, &survey.best[limit - 1], ctx->now_ms);
    }
    return OK;
}
