/* Lists the consumers of a group, from their names and their deliveries. */
#include "actors/queue/inspection/consumer_list.h"

#include <stdlib.h>
#include <sys/param.h>

#include "actors/hint.h"
#include "actors/queue/inspection/inspect.h"
#include "actors/queue/webhooks/webhook.h"
#include "actors/system/past_dates.h"
#include "node/base/text.h"

enum { LISTED_MS = LIMIT_WAIT_MS + 2 * CONSUMER_REFRESH_MS }; /* without a receive or a message in flight */

enum consumer_type { CONSUMER_RECEIVES, CONSUMER_STREAMS, CONSUMER_POSTS };
static const char *const types[] = {"receive", "stream", "webhook", NULL};
struct consumer_out {
    struct fieldset set;
    int type;
    struct bytes name;
    int64_t in_flight, seen_at;
};
#define NAME_QUERY (FIELD_QUERY | FIELD_REQUIRED | FIELD_IN_BYTES)
const struct field consumers_in_fields[] = {FIELD_STRING(1, consumers_in, topic, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
                                            FIELD_STRING(2, consumers_in, group, 1, LIMIT_TOPIC_BYTES, NAME_QUERY),
                                            FIELD_CURSOR(3, consumers_in),
                                            FIELD_INT(4, consumers_in, limit, 1, LIMIT_PAGE, FIELD_QUERY), FIELDS_END};
const struct field consumer_out_fields[] = {FIELD_ENUM(1, consumer_out, type, types, FIELD_REQUIRED),
                                            FIELD_STRING(2, consumer_out, name, 0, 0, 0),
                                            FIELD_INT(3, consumer_out, in_flight, 0, INT64_MAX, FIELD_REQUIRED),
                                            FIELD_TIME(4, consumer_out, seen_at, 0), FIELDS_NAMED("Consumer")};

/* What one row says of a consumer. The name points into the row. */
struct sighting {
    uint64_t consumer, in_flight;
    int64_t seen_at;
    struct bytes name;
};

/* Adds the names, or the deliveries, up to so many. */
static enum err add_sightings(struct walk walk, bool of_names, size_t max, struct buf *out)
{
    struct bytes rest, row;
    enum err err = OK;
    for (size_t n = 0; n < max && (err = walk_next(&walk, &rest, &row)) == OK; n++) {
        struct sighting one = {0};
        if (of_names && row.len > sizeof one.seen_at) {
            one = (struct sighting){key_read_u64(rest.ptr), 0, consumer_seen_at(row),
                                    bytes_of(row.ptr + sizeof one.seen_at, row.len - sizeof one.seen_at)};
        } else if (!of_names) {
            struct delivery delivery;
            struct bytes entries;
            TRY(delivery_read(row, &delivery, &entries));
            one = (struct sighting){.consumer = consumer_is_attempt(delivery.consumer) ? 0 : delivery.consumer,
                                    .in_flight = delivery.len};
        }
        buf_add(out, &one, sizeof one);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Errors: ERR_NOT_FOUND, the partition does not have the group. */
static enum err add_shard(struct procedure *p, unsigned shard, struct buf *out)
{
    const struct consumers_in *in = p->in;
    const struct client *client = p->state;
    const size_t max = MAX(LIMIT_SCAN_ROWS / client->handle.shards, LIMIT_CONSUMER_NAMES);
    struct rows *rows = procedure_rows(p, client_partition(p, shard));
    struct topic topic;
    uint32_t gid;
    HINT(rows, PROBE_GROUP, .topic = in->topic, .group = in->group);
    TRY(topic_find(rows, in->topic, &topic));
    const uint64_t tid = (uint64_t)topic.tid;
    TRY(queue_group_find_gid(rows, tid, in->group, &gid));
    TRY(add_sightings(queue_rows(rows, TABLE_QUEUE_GROUP, queue_group_key(tid, gid, ROW_CONSUMER_NAME)), true, max,
                      out));
    return add_sightings(queue_rows(rows, TABLE_QUEUE_GROUP, queue_group_key(tid, gid, ROW_DELIVERY)), false, max, out);
}

static int by_consumer(const void *a, const void *b)
{
    const struct sighting *x = a, *y = b;
    return (x->consumer > y->consumer) - (x->consumer < y->consumer);
}

static int by_name(const void *a, const void *b)
{
    int order = bytes_cmp(((const struct sighting *)a)->name, ((const struct sighting *)b)->name);
    return order != 0 ? order : by_consumer(a, b);
}

/* Leaves one sighting for each consumer that is listed, sorted by name. Returns their number. */
static size_t merge(struct sighting *all, size_t len, int64_t now_ms)
{
    size_t merged = 0;
    qsort(all, len, sizeof *all, by_consumer);
    for (size_t i = 0; i < len;) {
        struct sighting sum = {.consumer = all[i].consumer};
        for (; i < len && all[i].consumer == sum.consumer; i++) {
            sum.in_flight += all[i].in_flight;
            sum.seen_at = MAX(sum.seen_at, all[i].seen_at);
            if (all[i].name.len > 0) {
                sum.name = all[i].name;
            }
        }
        if (sum.in_flight > 0 || sum.seen_at + LISTED_MS > now_ms) {
            all[merged++] = sum;
        }
    }
    qsort(all, merged, sizeof *all, by_name);
    return merged;
}

#define OUT(member, value) FIELD_SET(consumer_out_fields, &out, struct consumer_out, member, value)

static void add_item(struct procedure *p, const struct sighting *one)
{
    struct consumer_out out = {0};
    struct buf packed = {0};
    OUT(type, one->consumer == WEBHOOK_CONSUMER ? CONSUMER_POSTS : CONSUMER_STREAMS);
    if (!consumer_is_counted(one->consumer)) {
        OUT(type, CONSUMER_RECEIVES);
    }
    OUT(in_flight, (int64_t)one->in_flight);
    if (one->name.len > 0) {
        OUT(name, one->name);
        OUT(seen_at, past_date(p, one->seen_at));
    }
    field_pack(&packed, consumer_out_fields, &out);
    reply_item(p->reply, consumer_out_fields, buf_bytes(&packed));
    buf_free(&packed);
}

/* A cursor is a position in the list. */
static enum err add_page(struct procedure *p, struct sighting *all, size_t len)
{
    const struct consumers_in *in = p->in;
    uint64_t at = 0;
    TRY(in->cursor.len == 0 || (text_parse_u64(in->cursor, &at) && at <= UINT32_MAX) ? OK : ERR_INVALID_CURSOR);
    len = len > 0 ? merge(all, len, p->now_ms) : 0;
    const size_t end = MIN(at + (in->limit > 0 ? (size_t)in->limit : LIMIT_PAGE_DEFAULT), len);
    p->reply->fields = consumer_out_fields;
    for (; at < end; at++) {
        add_item(p, &all[at]);
    }
    if (end < len) {
        buf_add_u64(&p->reply->cursor, end);
    }
    return procedure_done(p);
}

static enum err consumers_read(struct procedure *p)
{
    const struct client *client = p->state;
    TRY(inspect_found(p));
    if (client->handle.shards > 1) {
        topic_read_shards(p, &client->handle);
    }
    return OK;
}

static enum err consumers_list(struct procedure *p)
{
    const struct client *client = p->state;
    struct buf all = {0};
    enum err result = ERR_NOT_FOUND;
    for (unsigned shard = 0; shard < client->handle.shards && (result == OK || result == ERR_NOT_FOUND); shard++) {
        enum err err = add_shard(p, shard, &all);
        if (err != ERR_NOT_FOUND) {
            result = err;
        }
    }
    if (result == OK) {
        result = add_page(p, (struct sighting *)(void *)all.ptr, all.len / sizeof(struct sighting));
    }
    buf_free(&all);
    return result;
}

const struct step consumers_steps[] = {
    {"find", client_find_fresh, false}, {"read", consumers_read, false}, {"list", consumers_list, false}, {0}};
