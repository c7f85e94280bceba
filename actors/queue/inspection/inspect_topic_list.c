/* Lists the topics that the caller may see, by name. */
#include "actors/queue/inspection/inspect.h"

#include <stdlib.h>

#include "actors/queue/procedures/client.h"
#include "actors/queue/reducers/ownership.h"
#include "actors/shared/blocks.h"
#include "actors/shared/merge.h"
#include "actors/shared/packed_row.h"
#include "actors/shared/part_lookup.h"
#include "node/base/limits.h"

struct found_topic {
    struct bytes name;
    unsigned partition;
};

static int by_name(const void *a, const void *b)
{
    return bytes_cmp(((const struct found_topic *)a)->name, ((const struct found_topic *)b)->name);
}

/* The next name that concerns the caller in a partition; administrators see all. */
static enum err next_name(struct query_context *ctx, unsigned partition, const struct list_topics *in,
                          struct bytes after, struct bytes *out)
{
    uint8_t table = TABLE_TOPIC;
    struct queue_key key = {.len = 0};
    struct bytes found, value;
    if (in->given) {
        table = TABLE_QUEUE;
        key = topic_given_key(ctx->caller.account, BYTES_NONE);
    } else if (ctx->caller.role != ROLE_ADMIN) {
        table = TABLE_TOPIC_USER;
        key_bytes_add(&key, id_bytes(&ctx->caller.account));
    }
    size_t prefix = key.len;
    if (after.len > 0 && bytes_cmp(after, in->prefix) >= 0) {
        key_bytes_add(&key, after);
        key_bytes_add(&key, bytes_of("", 1));
    } else {
        key_bytes_add(&key, in->prefix);
    }
    TRY(queue_seek_ge(ctx->rows(ctx, partition), table, &key, prefix, &found, &value));
    *out = arena_copy(ctx->arena, bytes_of(found.ptr + prefix, found.len - prefix));
    return bytes_start_with(*out, in->prefix) ? OK : ERR_NOT_FOUND;
}

/* A topic is listed from its home partition, unless it is another's and the caller blocks its owner or giver. */
static enum err check_listed(struct query_context *ctx, const struct blocks *blocks, const struct found_topic *found,
                             bool *out)
{
    struct topic topic;
    bool blocks_owner, blocks_giver;
    *out = partition_of_name(found->name, ctx->partitions) == found->partition;
    if (!*out || blocks->rows == NULL) {
        return OK;
    }
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    TRY(blocks_has(blocks, topic.owner, &blocks_owner));
    TRY(blocks_has(blocks, topic.giver, &blocks_giver));
    *out = topic_allows_deletion(&topic, &ctx->caller) || (!blocks_owner && !blocks_giver);
    return OK;
}

static unsigned partition_of_shard(const struct query_context *ctx, unsigned home, unsigned shard)
{
    return (home - 1 + shard) % ctx->partitions + 1;
}

/* Gives the row with a shard's counters. It is empty if the shard does not exist yet. */
static enum err find_state_row(struct rows *rows, struct bytes name, struct bytes *out)
{
    struct topic topic;
    enum err err = topic_find(rows, name, &topic);
    if (err == OK) {
        struct queue_key key = queue_key((uint64_t)topic.tid, ROW_STATE);
        err = rows_get(rows, TABLE_QUEUE, key_of(&key), out);
    }
    if (err != OK) {
        *out = BYTES_NONE;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err add_state_row(struct bytes row, struct topic_out *out)
{
    struct topic_state state;
    struct bytes name;
    if (row.len > 0) {
        TRY(state_row_read(row, &state, sizeof state, &name) ? OK : ERR_CORRUPT);
        inspect_add_numbers(out, &state);
    }
    return OK;
}

/* In a merged list an item has the counters of its home only, until add_other_shards. */
static enum err add_topic(struct query_context *ctx, const struct found_topic *found, struct reply *reply)
{
    struct topic topic;
    struct topic_out out = {0};
    struct buf packed = {0};
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    const unsigned shards = ctx->may_fetch_parts || ctx->part != NULL ? 1 : (unsigned)topic.partitions;
    for (unsigned shard = 0; shard < shards; shard++) {
        struct bytes row;
        TRY(find_state_row(ctx->rows(ctx, partition_of_shard(ctx, found->partition, shard)), found->name, &row));
        TRY(add_state_row(row, &out));
    }
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    client_settings(&out, &topic, ctx->known);
    field_pack(&packed, topic_out_fields, &out);
    reply_item(reply, topic_out_fields, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

static enum err look_up_shard(struct rows *rows, struct bytes name, struct buf *out)
{
    struct bytes row;
    TRY(find_state_row(rows, name, &row));
    buf_add_bytes(out, row);
    return OK;
}

struct merged_topic {
    struct topic_out out;
    const struct bytes **state_rows; /* by shard */
};

static enum err add_other_shards(struct query_context *ctx, size_t limit, struct reply *reply)
{
    struct part_lookup lookup = lookup_open(ctx, look_up_shard);
    struct merged_topic *topics = arena_zalloc(ctx->arena, limit * sizeof *topics), *end = topics;
    struct bytes items = arena_copy(ctx->arena, buf_bytes(&reply->body));
    for (; items.len > 0 && end < topics + limit; end++) {
        TRY(lookup_next_item(&items, topic_out_fields, &end->out));
        TRY(end->out.partitions >= 1 && end->out.partitions <= ID_PARTITION_MAX ? OK : ERR_CORRUPT);
        const unsigned home = partition_of_name(end->out.name, ctx->partitions);
        end->state_rows = arena_alloc(ctx->arena, (size_t)end->out.partitions * sizeof(struct bytes *));
        for (unsigned shard = 1; shard < end->out.partitions; shard++) {
            end->state_rows[shard] = lookup_add(&lookup, partition_of_shard(ctx, home, shard), end->out.name);
        }
    }
    TRY(lookup_run(&lookup));
    reply->body.len = 0;
    for (struct merged_topic *topic = topics; topic < end; topic++) {
        for (unsigned shard = 1; shard < topic->out.partitions; shard++) {
            TRY(add_state_row(*topic->state_rows[shard], &topic->out));
        }
        reply_item(reply, topic_out_fields, record_pack(ctx->arena, topic_out_fields, &topic->out));
    }
    return OK;
}

static enum err parse_topic_cursor(struct query_context *ctx, struct bytes cursor, struct bytes *out)
{
    struct topic topic;
    bool must_exist;
    TRY(inspect_parse_name_cursor(cursor, out, &must_exist));
    if (!must_exist || ctx->part != NULL) { /* the entry node has checked it */
        return OK;
    }
    enum err err = topic_find(ctx->rows(ctx, partition_of_name(cursor, ctx->partitions)), cursor, &topic);
    TRY(err == ERR_NOT_FOUND ? ERR_INVALID_CURSOR : err);
    bool is_visible =
        topic_allows(&topic, &ctx->caller, USE_PUBLISH) || topic_allows(&topic, &ctx->caller, USE_CONSUME);
    return is_visible ? OK : ERR_INVALID_CURSOR;
}

enum err list_topics_query(struct query_context *ctx, const void *raw, struct reply *reply)
{
    if (lookup_is_requested(ctx)) {
        return lookup_respond(ctx, look_up_shard);
    }
    const struct list_topics *in = raw;
    const bool is_merged = ctx->may_fetch_parts;
    size_t limit = in->limit > 0 ? (size_t)in->limit : LIMIT_PAGE_DEFAULT, len = 0;
    struct found_topic *all = arena_alloc(ctx->arena, ctx->partitions * (limit + 1) * sizeof *all);
    struct bytes end = BYTES_NONE, last = BYTES_NONE; /* end: where a partition was not looked through */
    struct bytes start;
    struct blocks blocks;
    TRY(blocks_open(ctx, &blocks));
    TRY(parse_topic_cursor(ctx, in->cursor, &start));
    struct part_merge merge = {.is_ascending = true};
    TRY(merge_open_all(&merge, ctx, BYTES_NONE));
    reply->fields = topic_out_fields;
    for (unsigned p = 1; p <= ctx->partitions; p++) {
        struct bytes after = start;
        size_t looked = 0;
        for (size_t n = 0; n <= limit && merge_reads(&merge, p);) {
            if (looked++ == LIMIT_SCAN_ROWS) { /* of others nothing is known behind the first such place */
                end = end.len == 0 || bytes_cmp(after, end) < 0 ? after : end;
                break;
            }
            enum err err = next_name(ctx, p, in, after, &after);
            if (err == ERR_NOT_FOUND) {
                break;
            }
            TRY(err);
            all[len] = (struct found_topic){after, p};
            bool is_listed;
            TRY(check_listed(ctx, &blocks, &all[len], &is_listed));
            len += is_listed;
            n += is_listed;
        }
    }
    qsort(all, len, sizeof *all, by_name);
    for (size_t i = 0; i < len && i < limit && (end.len == 0 || bytes_cmp(all[i].name, end) <= 0); i++) {
        TRY(add_topic(ctx, &all[i], reply));
        last = all[i].name;
        merge_note(&merge, last, reply);
    }
    struct bytes stop = BYTES_NONE;
    if (end.len > 0 && (len <= limit || bytes_cmp(end, all[limit - 1].name) < 0)) {
        stop = end;
    } else if (len > limit) {
        stop = last;
    }
    TRY(merge_finish(&merge, limit, SIZE_MAX, reply, &stop));
    if (stop.len > 0) {
        inspect_add_name_cursor(&reply->cursor, stop);
    }
    return is_merged ? add_other_shards(ctx, limit, reply) : OK;
}
