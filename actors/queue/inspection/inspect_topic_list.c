/* Lists the topics that the caller may see, by name. */
#include "actors/queue/inspection/inspect.h"

#include <stdlib.h>

#include "actors/queue/procedures/client.h"
#include "actors/queue/reducers/ownership.h"
#include "actors/shared/blocks.h"
#include "actors/shared/merge.h"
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

static enum err add_topic(struct query_context *ctx, const struct found_topic *found, struct reply *reply)
{
    struct topic topic;
    struct topic_out out = {0};
    struct buf packed = {0};
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    for (unsigned shard = 0; shard < (unsigned)topic.partitions; shard++) {
        unsigned partition = (found->partition - 1 + shard) % ctx->partitions + 1;
        struct topic of_shard;
        struct topic_state state;
        struct bytes name;
        enum err err = topic_find(ctx->rows(ctx, partition), found->name, &of_shard);
        if (err == OK) {
            err = topic_state_find(ctx->rows(ctx, partition), (uint64_t)of_shard.tid, &state, &name);
        }
        if (err == OK) {
            inspect_add_numbers(&out, &state, ctx->known);
        } else if (err != ERR_NOT_FOUND) {
            return err;
        }
    }
    TRY(topic_find(ctx->rows(ctx, found->partition), found->name, &topic));
    client_settings(&out, &topic);
    field_pack(&packed, topic_out_fields, &out);
    reply_item(reply, topic_out_fields, buf_bytes(&packed));
    buf_free(&packed);
    return OK;
}

static enum err parse_topic_cursor(struct query_context *ctx, struct bytes cursor, struct bytes *out)
{
    struct topic topic;
    bool must_exist;
    TRY(inspect_parse_name_cursor(cursor, ctx->known, out, &must_exist));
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
    const struct list_topics *in = raw;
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
        inspect_add_name_cursor(&reply->cursor, stop, ctx->known);
    }
    return OK;
}
