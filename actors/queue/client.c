/* The steps that the procedures share: finding a topic and its partitions. */
#include "actors/queue/client.h"

#include "actors/queue/webhook.h"
#include "actors/services/leaders.h"
#include "actors/shared/placement.h"

static struct bytes topic_name(const struct procedure *p)
{
    return ((const struct topic_in *)p->in)->topic; /* every input begins like this */
}

static enum err load_settings(struct procedure *p)
{
    struct client *st = p->state;
    struct bytes packed;
    TRY(rows_get(procedure_rows(p, st->home), TABLE_TOPIC, topic_name(p), &packed));
    TRY(field_unpack(topic_fields, arena_copy(p->arena, packed), &st->topic));
    if (st->is_meant != NULL && !st->is_meant(p)) {
        st->topic = (struct topic){0};
        return ERR_NOT_FOUND;
    }
    st->shards = (unsigned)st->topic.partitions;
    return st->shards >= 1 && st->shards <= p->partitions ? OK : ERR_CORRUPT;
}

/* The partition that holds the topic's settings. */
enum err client_find_home(struct procedure *p)
{
    struct client *st = p->state;
    if (!topic_name_is_good(topic_name(p))) {
        return ERR_NOT_FOUND;
    }
    st->home = partition_of_name(topic_name(p), p->partitions);
    return OK;
}

enum err client_find(struct procedure *p)
{
    struct client *st = p->state;
    TRY(client_find_home(p));
    enum err err = load_settings(p);
    if (err == ERR_NOT_FOUND) {
        procedure_read(p, st->home); /* it may be new */
        return OK;
    }
    return err;
}

/* The owner accepts a given topic by publishing or consuming. Cleaning it up needs no quota. */
static bool should_accept(const struct procedure *p)
{
    const struct client *st = p->state;
    if (!st->topic.is_given || st->has_accepted || !id_eq(st->topic.owner, p->caller.account)) {
        return false;
    }
    return st->accepts || p->steps == publish_steps || p->steps == publish_raw_steps || p->steps == receive_steps ||
           p->steps == subscribe_steps || p->steps == put_webhook_steps;
}

/* An empty PATCH checks the quota, and reaches all partitions. */
static void accept_topic(struct procedure *p)
{
    struct client *st = p->state;
    struct put_in *patch = arena_zalloc(p->arena, sizeof *patch);
    FIELD_SET(put_in_fields, patch, struct put_in, topic, topic_name(p));
    st->has_accepted = true;
    p->services->operate(p, &queue_kind, kind_op(&queue_kind, QUEUE_PATCH), patch);
}

/* This replica may not know yet that there is a topic, or that somebody may use it: only behind a barrier it refuses.
 */
enum err client_load_for(struct procedure *p, enum topic_use use)
{
    struct client *st = p->state;
    enum err err = load_settings(p);
    err = err == OK ? client_may(p, use) : err;
    bool accepts = err == OK && should_accept(p);
    if (!st->asked && (accepts || err == ERR_NOT_FOUND || err == ERR_FORBIDDEN)) {
        st->asked = true;
        procedure_read(p, st->home);
        procedure_goto(p, p->next - 1); /* this step again */
        return OK;
    }
    if (accepts) {
        accept_topic(p);
    }
    return err == ERR_FORBIDDEN ? client_refuse(p, use) : err;
}

static enum err find_for(struct procedure *p, enum topic_use use)
{
    TRY(client_find_home(p));
    return client_load_for(p, use);
}

enum err client_find_to_publish(struct procedure *p)
{
    return find_for(p, USE_PUBLISH);
}

enum err client_find_to_consume(struct procedure *p)
{
    return find_for(p, USE_CONSUME);
}

enum err client_find_to_manage(struct procedure *p)
{
    return find_for(p, USE_MANAGE);
}

enum err client_find_fresh(struct procedure *p)
{
    struct client *st = p->state;
    TRY(client_find_home(p));
    procedure_read(p, st->home);
    return OK;
}

enum err client_found(struct procedure *p)
{
    struct client *st = p->state;
    return st->shards > 0 ? OK : load_settings(p);
}

unsigned client_partition(const struct procedure *p, unsigned shard)
{
    const struct client *st = p->state;
    return (st->home - 1 + shard) % p->partitions + 1;
}

bool client_is_spread(struct procedure *p)
{
    const struct client *st = p->state;
    for (unsigned shard = 0; shard < st->shards && st->shards > 1; shard++) {
        if (rows_are_remote(procedure_rows(p, client_partition(p, shard)))) {
            return true;
        }
    }
    return false;
}

struct address client_address(const struct procedure *p, unsigned shard)
{
    return (struct address){client_partition(p, shard), topic_name(p)};
}

enum err client_may(struct procedure *p, enum topic_use use)
{
    const struct client *st = p->state;
    return topic_allows(&st->topic, &p->caller, use) ? OK : ERR_FORBIDDEN;
}

enum err client_refuse(struct procedure *p, enum topic_use use)
{
    if (use == USE_MANAGE) {
        return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                           "This request needs the topic's owner or an administrator: ask one of them to send it");
    }
    const char *name = use == USE_PUBLISH ? "publish" : "consume";
    return reply_limit(p->reply, p->arena, ERR_FORBIDDEN,
                       "You lack the %s permission: ask the topic's owner to add you to its \"%s\" list", name, name);
}

enum err client_refuse_group(struct procedure *p)
{
    const struct client *st = p->state;
    return reply_limit(p->reply, p->arena, ERR_LIMIT_REACHED, "%s", queue_group_limit_text(&st->topic));
}

unsigned client_some_shard(struct procedure *p)
{
    const struct client *st = p->state;
    uint64_t chance;
    if (st->shards == 1) {
        return 0;
    }
    p->services->random(p, &chance, sizeof chance);
    return placement_pick(p, st->home, st->shards, chance);
}

bool client_skips(struct procedure *p, unsigned shard)
{
    return shard > 0 && procedure_is_down(p, client_partition(p, shard));
}

enum err client_require(struct procedure *p, unsigned shard)
{
    return client_skips(p, shard) ? procedure_refuse_down(p, client_partition(p, shard)) : OK;
}

enum err client_require_all(struct procedure *p, unsigned shards)
{
    for (unsigned shard = 0; shard < shards; shard++) {
        TRY(client_require(p, shard));
    }
    return OK;
}
