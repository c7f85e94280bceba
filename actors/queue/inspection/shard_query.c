/* Sends a query about a group to one shard of its topic, and opens the group there. */
#include "actors/queue/inspection/shard_query.h"
#include "actors/features.h"

const struct field shard_query_fields[] = {FIELD_STRING(1, shard_query, topic, 1, LIMIT_TOPIC_BYTES, 0),
                                           FIELD_STRING(2, shard_query, group, 1, LIMIT_TOPIC_BYTES, 0),
                                           FIELD_INT(3, shard_query, partition, 1, ID_PARTITION_MAX, 0),
                                           FIELD_INT(4, shard_query, state, 0, INT64_MAX, 0),
                                           FIELD_INT(5, shard_query, from, 0, INT64_MAX, 0),
                                           FIELD_INT(6, shard_query, limit, 1, LIMIT_PAGE, 0),
                                           FIELD_TENANT(7, shard_query, 0),
                                           FIELDS_END};
const struct field shard_page_fields[] = {FIELD_BLOB(1, shard_page, items, LIMIT_COMMAND_BYTES),
                                          FIELD_INT(2, shard_page, next, 0, INT64_MAX, 0),
                                          FIELD_BOOL(3, shard_page, has_group, 0), FIELDS_END};

void shard_query_send(struct procedure *p, enum queue_op op, struct shard_query query)
{
    const struct queue_group_in *in = p->in;
    const struct client *client = p->state;
    struct shard_query *sent = arena_alloc(p->arena, sizeof *sent);
    *sent = query;
    SHARD_QUERY_SET(sent, topic, in->topic);
    SHARD_QUERY_SET(sent, group, in->group);
    SHARD_QUERY_SET(sent, partition, client_partition(p, client->shard));
    procedure_operate(p, &queue_kind, kind_op(&queue_kind, (uint8_t)op), sent);
}

enum err shard_query_take(struct procedure *p, struct shard_page *out)
{
    *out = (struct shard_page){0};
    return field_unpack(shard_page_fields, buf_bytes(&p->answer.body), out);
}

enum err shard_query_address(const struct caller *caller, const void *in, struct arena *arena, unsigned partitions,
                             struct address *out)
{
    const struct shard_query *query = in;
    (void)caller;
    (void)arena;
    *out = (struct address){(unsigned)query->partition, query->topic};
    return query->partition >= 1 && query->partition <= partitions ? OK : ERR_NOT_FOUND;
}

enum err shard_query_open(struct query_context *ctx, const struct shard_query *in, struct shard_group *out)
{
    out->ctx = (struct command_context){.rows = ctx->rows(ctx, (unsigned)in->partition),
                                        .arena = ctx->arena,
                                        .now_ms = ctx->now_ms,
                                        .wall_ms = ctx->wall_ms,
                                        .known = ctx->known};
    out->group = NULL;
    TRY(topic_name_is_good(in->group) ? queue_open(&out->queue, &out->ctx, in->topic) : ERR_NOT_FOUND);
    if (!topic_allows(&out->queue.topic, &ctx->caller, USE_CONSUME)) { /* another topic may have the name by now */
        return ERR_NOT_FOUND;
    }
    enum err err = queue_group_named(&out->queue, in->group, &out->group);
    return err == ERR_NOT_FOUND ? OK : err;
}

void shard_query_reply(struct reply *reply, const struct shard_group *shard, struct bytes items, uint64_t next)
{
    struct shard_page page = {0};
    FIELD_SET(shard_page_fields, &page, struct shard_page, items, items);
    FIELD_SET(shard_page_fields, &page, struct shard_page, next, (int64_t)next);
    FIELD_SET(shard_page_fields, &page, struct shard_page, has_group, shard->group != NULL);
    reply_struct(reply, shard_page_fields, &page);
}
