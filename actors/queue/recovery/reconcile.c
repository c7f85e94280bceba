/* Reconciles the shards of topics that lie on both sides of a partial restore. Each shard has a copy of the settings.
 */
#include "actors/queue/recovery/reconcile.h"

#include "actors/queue/copies/copy.h"
#include "actors/queue/queue.h"
#include "actors/queue/recovery/reconcile_groups.h"

/* The copy of a topic's settings that counts. */
struct source {
    unsigned home, partition; /* partition 0: the topic does not exist */
    struct topic topic;
};

static unsigned partition_at(const struct reconcile *r, unsigned home, unsigned shard)
{
    return shard_partition(home, shard, r->partitions);
}

/* Strings are arena memory. */
static enum err load(struct reconcile *r, unsigned partition, struct bytes name, struct topic *out)
{
    struct bytes packed;
    *out = (struct topic){0};
    TRY(rows_get(reconcile_rows(r, partition), TABLE_TOPIC, name, &packed));
    return field_unpack(topic_fields, arena_copy(r->arena, packed), out);
}

/* The home's copy, unless the home is older and a shard of that topic, or of a later one with its name, survives. Of
 * several survivors it is the one with the highest version, which the home's next version then exceeds. */
static enum err find_source(struct reconcile *r, struct bytes name, struct source *out)
{
    out->home = partition_of_name(name, r->partitions);
    enum err err = load(r, out->home, name, &out->topic);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    out->partition = err == OK ? out->home : 0;
    for (unsigned shard = 1; shard < r->partitions && r->is_older[out->home]; shard++) {
        unsigned partition = partition_at(r, out->home, shard);
        struct topic copy;
        err = r->is_older[partition] ? ERR_NOT_FOUND : load(r, partition, name, &copy);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        const bool has_survivor = out->partition != 0 && out->partition != out->home;
        if (err == OK && shard < copy.partitions && copy.created_at >= out->topic.created_at &&
            (!has_survivor || copy.version > out->topic.version)) {
            out->partition = partition;
            out->topic = copy;
        }
    }
    return OK;
}

/* Without what differs between the shards of one topic. */
static struct bytes pack_settings(struct reconcile *r, struct topic topic)
{
    struct buf packed = {0};
    FIELD_CLEAR(topic_fields, &topic, struct topic, tid);
    FIELD_CLEAR(topic_fields, &topic, struct topic, updated_at);
    field_pack(&packed, topic_fields, &topic);
    struct bytes copy = arena_copy(r->arena, buf_bytes(&packed));
    buf_free(&packed);
    return copy;
}

static enum err update_shard(struct reconcile *r, const struct source *source, unsigned partition)
{
    const struct put_topic put = {.topic = pack_settings(r, source->topic), .how = PUT_ANY};
    struct bytes name = source->topic.name;
    struct topic shard;
    enum err err = load(r, partition, name, &shard);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    const bool is_behind = shard.created_at == source->topic.created_at && shard.version < source->topic.version;
    if (err == OK && (!(r->is_older[partition] || is_behind) || bytes_eq(pack_settings(r, shard), put.topic))) {
        return OK;
    }
    const char *result = "gets the newer settings";
    if (err != OK && !r->is_older[partition]) {
        result = "starts empty, because the topic was deleted after the older backup and is back";
    } else if (err != OK || shard.created_at != source->topic.created_at) {
        result = "starts empty, because the topic was created after the older backup";
    }
    reconcile_report(r, "topic: partition %u of %s %s", partition, reconcile_text(r, name), result);
    return reconcile_apply(r, (struct address){partition, name}, put_topic_reduce, &put);
}

static enum err visit_topic(struct reconcile *r, const struct reconcile_row *row, void *data)
{
    struct topic topic = {0};
    struct source source;
    (void)data;
    TRY(field_unpack(topic_fields, row->value, &topic));
    if (topic.partitions <= 1) {
        return OK;
    }
    TRY(find_source(r, row->key, &source));
    unsigned shard = partition_shard(source.home, row->partition, r->partitions);
    if (r->is_older[row->partition] && (source.partition == 0 || shard >= source.topic.partitions)) {
        reconcile_report(r,
                         "topic: partition %u of %s is dropped, because the topic was deleted after the older backup",
                         row->partition, reconcile_text(r, row->key));
        return reconcile_apply(r, (struct address){row->partition, row->key}, delete_topic_reduce, NULL);
    }
    for (shard = 0; row->partition == source.partition && shard < topic.partitions; shard++) {
        unsigned partition = partition_at(r, source.home, shard);
        TRY(r->is_older[partition] || r->is_older[source.home] ? update_shard(r, &source, partition) : OK);
    }
    return row->partition == source.partition ? reconcile_groups(r, &source.topic, source.partition) : OK;
}

enum err queue_reconcile(struct reconcile *r)
{
    return reconcile_each(r, RECONCILE_BOTH, TABLE_TOPIC, visit_topic, NULL);
}
