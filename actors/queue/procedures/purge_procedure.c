/* Begins a purge, drives it to its end in each partition, and adds up their counts. */
#include "actors/queue/procedures/purge_procedure.h"
#include "actors/queue/control/purge.h"

void purge_take_key(void *in, const struct idempotency_key *key)
{
    struct publish_key *out = &((struct purge_in *)in)->idempotency;
    out->use = PUBLISH_KEY_OF_REQUEST;
    memcpy(out->key.b, key->key.ptr, sizeof out->key.b);
}

static enum err respond(struct procedure *p, int64_t count)
{
    const struct purge_state *st = p->state;
    struct purge_step total = {0};
    FIELD_SET(topic_purged_fields, &total, struct purge_step, count, count);
    reply_struct(p->reply, topic_purged_fields, &total);
    if (st->is_repeat) {
        buf_add_lit(&p->reply->headers, "Idempotency-Replayed: true\r\n");
    }
    return procedure_done(p);
}

enum { PURGE_FIND, PURGE_CONDITION, PURGE_BEGIN, PURGE_SENT, PURGE_READ, PURGE_INSPECT };
#define REQUEST_SET(member, value) FIELD_SET(purge_request_fields, &st->request, struct purge_request, member, value)

static enum err send_request(struct procedure *p)
{
    const struct purge_state *st = p->state;
    procedure_command(p, KIND_QUEUE, QUEUE_DO_PURGE_ONCE, client_address(p, st->client.shard), &st->request, false);
    procedure_goto(p, PURGE_SENT);
    return OK;
}

/* The tenant is part of the key, so that a reused key cannot leave another tenant's messages in place. */
static enum err begin_for_tenant(struct procedure *p)
{
    const struct purge_in *in = p->in;
    struct purge_state *st = p->state;
    int64_t published;
    st->client.shard = topic_shard_of_tenant(&st->client.handle.topic, in->tenant);
    TRY(topic_require(p, &st->client.handle, st->client.shard));
    REQUEST_SET(tenant, in->tenant);
    if (erase_condition_of_shard(p, st->client.shard, &published)) {
        REQUEST_SET(if_published, published);
    }
    if (in->idempotency.use != PUBLISH_KEY_NONE) {
        const struct digest key = digest_of(digest_bytes(&in->idempotency.key), in->tenant);
        REQUEST_SET(key, arena_copy(p->arena, digest_bytes(&key)));
    }
    return send_request(p);
}

static enum err read_condition(struct procedure *p)
{
    const struct purge_in *in = p->in;
    const struct field *fields = in->tenant.len > 0 ? purge_tenant_fields : purge_topic_fields;
    ERASE_CONDITION_READ(p, fields, struct purge_in, if_published, ERASE_IF_PUBLISHED);
    return OK;
}

static enum err begin(struct procedure *p)
{
    const struct purge_in *in = p->in;
    struct purge_state *st = p->state;
    int64_t published;
    TRY(erase_condition_check(p));
    if (in->tenant.len > 0) {
        return begin_for_tenant(p);
    }
    if (erase_condition_of_shard(p, 0, &published)) {
        REQUEST_SET(if_published, published);
        REQUEST_SET(ends, st->client.condition.ends);
    }
    TRY(client_require_all(p, st->client.handle.shards));
    if (in->group.len > 0) {
        REQUEST_SET(group, in->group);
    }
    if (in->idempotency.use != PUBLISH_KEY_NONE) {
        REQUEST_SET(key, digest_bytes(&in->idempotency.key));
    }
    return send_request(p);
}

static enum err take_progress(struct procedure *p, const struct purge_progress *progress)
{
    struct purge_state *st = p->state;
    struct client *client = &st->client;
    if (progress->is_running) {
        return send_request(p);
    }
    client->count += progress->count;
    if (st->request.tenant.len > 0 || ++client->shard == client->handle.shards) {
        return respond(p, client->count);
    }
    procedure_goto(p, PURGE_READ);
    const bool may_overtake = st->is_repeat && client->shard == 1; /* the first request's follow-ups */
    return may_overtake ? topic_sync(p, &client->sync, &client->handle, client->handle.shards) : OK;
}

static enum err sent(struct procedure *p)
{
    struct purge_state *st = p->state;
    struct purge_progress progress = {0};
    TRY(field_unpack(purge_progress_fields, buf_bytes(&p->answer.body), &progress));
    REQUEST_SET(id, progress.id);
    st->is_repeat |= progress.is_repeat;
    return take_progress(p, &progress);
}

static enum err read_shard(struct procedure *p)
{
    const struct client *client = p->state;
    procedure_read(p, client_partition(p, client->shard));
    return OK;
}

/* A record is missing if later purges have replaced it. */
static enum err inspect(struct procedure *p)
{
    const struct purge_state *st = p->state;
    struct rows *rows = procedure_rows(p, client_partition(p, st->client.shard));
    struct purge_progress progress = {0};
    struct topic topic;
    TRY(topic_find(rows, st->client.handle.name, &topic));
    enum err err = purge_find(rows, (uint64_t)topic.tid, st->request.id, &progress);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return take_progress(p, &progress);
}

const struct step purge_topic_steps[] = {[PURGE_FIND] = {"find", client_find_to_manage, false},
                                         [PURGE_CONDITION] = {"condition", read_condition, false},
                                         [PURGE_BEGIN] = {"begin", begin, false},
                                         [PURGE_SENT] = {"sent", sent, false},
                                         [PURGE_READ] = {"read", read_shard, false},
                                         [PURGE_INSPECT] = {"inspect", inspect, false},
                                         {0}};
