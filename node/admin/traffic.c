#include "node/admin/traffic.h"

#include "actors/auth/auth.h"
#include "actors/people/people.h"
#include "actors/shared/message_table.h"
#include "node/admin/record_counts.h"
#include "node/admin/samples.h"
#include "node/core/identity.h"
#include "node/membership/members.h"
#include "node/membership/statuses.h"
#include "node/peers/bodies.h"
#include "node/peers/peer_reports.h"
#include "node/peers/peers.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"

enum { REACHED_MS = 2000 };

struct known_node {
    struct id id;
    struct samples samples[RANGES];
};
static const struct peer_report traffic_report = {.type = PEER_TRAFFIC, .size = sizeof(struct known_node)};

struct traffic {
    /* For the first worker. */
    struct metrics_total before; /* when the present sample began */
    uint32_t number;             /* of that sample; 0: none has begun */
    bool asked;
};

static struct traffic *traffic_of(const struct node *node)
{
    return module_state(node, &traffic_module);
}

/* Locks traffic_report, and returns that node's samples for the caller to change. */
static struct known_node *lock_samples(const struct node *node, struct id id)
{
    struct peer_table *table = peer_report_lock(node, &traffic_report);
    struct known_node *known = peer_table_update(table, peer_key_of(replica_of(id)), clock_boot_ms(node->clock));
    known->id = id;
    for (unsigned range = 0; range < RANGES; range++) {
        known->samples[range].range = (enum sample_range)range;
    }
    return known;
}

/* Appends the replica's samples since that time. Returns its node's id, or none if nothing was heard of it. */
static struct id copy_samples(struct node *node, uint64_t replica, unsigned range, int64_t since_ms, struct buf *out)
{
    const int64_t now_ms = stamp_now(node).wall_ms;
    const struct peer_table_entry *entry =
        peer_table_find(peer_report_lock(node, &traffic_report), peer_key_of(replica));
    struct id id = {0};
    if (entry != NULL) {
        const struct known_node *known = entry->item;
        id = known->id;
        samples_since(&known->samples[range], since_ms, now_ms, out);
    }
    peer_report_unlock(node, &traffic_report);
    return id;
}

/* ---- messages ---- */

/* PEER_TRAFFIC; it is sent as a struct traffic_body. */
struct word {
    struct id node;               /* of whom this is told */
    struct bytes samples[RANGES]; /* struct sample, one behind another */
    bool asks;                    /* for all that the other one remembers */
    bool live;                    /* the sample has just ended */
};

static struct bytes pack_items(struct bytes samples, struct buf *items)
{
    struct sample sample;
    for (size_t at = 0; at < samples.len; at += sizeof sample) {
        memcpy(&sample, samples.ptr + at, sizeof sample);
        struct traffic_item item = {.set = body_all(traffic_item_fields),
                                    .number = sample.number,
                                    .requests = sample.requests,
                                    .failed = sample.failed,
                                    .p50_us = sample.half_us,
                                    .p99_us = sample.most_us,
                                    .has_records = sample.has_records,
                                    .accounts = (int64_t)sample.accounts,
                                    .chat_messages = (int64_t)sample.chat_messages,
                                    .follows = (int64_t)sample.follows};
        field_objects_add(items, traffic_item_fields, &item);
    }
    return buf_bytes(items);
}

static void tell(struct node_worker *worker, uint64_t to, struct word word)
{
    struct buf items[RANGES] = {0}, body = {0};
    struct traffic_body message = {.node = word.node,
                                   .samples = pack_items(word.samples[RANGE_HOUR], &items[RANGE_HOUR]),
                                   .asks = word.asks,
                                   .live = word.live,
                                   .day = pack_items(word.samples[RANGE_DAY], &items[RANGE_DAY]),
                                   .week = pack_items(word.samples[RANGE_WEEK], &items[RANGE_WEEK])};
    body_pack(&body, traffic_body_fields, &message);
    (void)peers_send(worker, to, PEER_TRAFFIC, buf_bytes(&body));
    buf_free(&body);
    for (unsigned range = 0; range < RANGES; range++) {
        buf_free(&items[range]);
    }
}

static enum err unpack_items(struct bytes items, struct sample room[SAMPLES], struct bytes *out)
{
    size_t len = 0;
    for (struct bytes packed; len < SAMPLES && field_objects_next(&items, &packed);) {
        struct traffic_item item = {0};
        TRY(body_unpack(traffic_item_fields, packed, &item));
        room[len++] = (struct sample){.number = (uint32_t)item.number,
                                      .requests = (uint32_t)item.requests,
                                      .failed = (uint32_t)item.failed,
                                      .half_us = (uint32_t)item.p50_us,
                                      .most_us = (uint32_t)item.p99_us,
                                      .has_records = item.has_records,
                                      .accounts = (uint64_t)item.accounts,
                                      .chat_messages = (uint64_t)item.chat_messages,
                                      .follows = (uint64_t)item.follows};
    }
    *out = bytes_of(room, len * sizeof *room);
    return OK;
}

/* out->samples point into `room`. */
static enum err unpack_word(struct bytes body, struct sample room[RANGES][SAMPLES], struct word *out)
{
    struct traffic_body message = {0};
    TRY(body_unpack(traffic_body_fields, body, &message));
    *out = (struct word){.node = message.node, .asks = message.asks, .live = message.live};
    TRY(unpack_items(message.samples, room[RANGE_HOUR], &out->samples[RANGE_HOUR]));
    TRY(unpack_items(message.day, room[RANGE_DAY], &out->samples[RANGE_DAY]));
    return unpack_items(message.week, room[RANGE_WEEK], &out->samples[RANGE_WEEK]);
}

static void put_sample(struct known_node *place, const struct sample *sample)
{
    for (unsigned range = 0; range < RANGES; range++) {
        samples_put(&place->samples[range], sample);
    }
}

static void tell_all(struct node_worker *worker, const struct sample *sample)
{
    uint64_t up[LIMIT_PEERS];
    size_t len = peers_list_up(worker, up);
    for (size_t i = 0; i < len; i++) {
        tell(worker, up[i],
             (struct word){.node = worker->node->id, .samples = {bytes_of(sample, sizeof *sample)}, .live = true});
    }
}

/* Asks the node that has run for the longest time, once; so it first waits a moment, until all are reached. */
static void ask(struct node_worker *worker)
{
    uint64_t up[LIMIT_PEERS], oldest = 0;
    if (clock_boot_ms(worker->node->clock) - worker->node->boot_ms < REACHED_MS) {
        return;
    }
    int64_t since_ms = INT64_MAX;
    size_t len = peers_list_up(worker, up);
    for (size_t i = 0; i < len; i++) {
        struct status status;
        if (statuses_find(worker->node, up[i], &status) && status.started_ms < since_ms) {
            since_ms = status.started_ms;
            oldest = up[i];
        }
    }
    if (oldest != 0) {
        tell(worker, oldest, (struct word){.node = worker->node->id, .asks = true});
        traffic_of(worker->node)->asked = true;
    }
}

static void answer(struct node_worker *worker, uint64_t to)
{
    uint64_t known[LIMIT_PEERS];
    for (size_t len = peer_report_list(worker->node, &traffic_report, known), i = 0; i < len; i++) {
        struct buf samples[RANGES] = {0};
        struct word word = {0};
        for (unsigned range = 0; range < RANGES; range++) {
            word.node = copy_samples(worker->node, known[i], range, 0, &samples[range]);
            word.samples[range] = buf_bytes(&samples[range]);
        }
        if (!id_is_none(word.node)) {
            tell(worker, to, word);
        }
        for (unsigned range = 0; range < RANGES; range++) {
            buf_free(&samples[range]);
        }
    }
}

static void traffic_on_word(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct word word = {0};
    struct sample sample, room[RANGES][SAMPLES];
    if (unpack_word(body, room, &word) != OK || id_is_none(word.node)) {
        return;
    }
    if (word.asks) {
        answer(worker, replica_of(from->node));
        return;
    }
    struct known_node *place = lock_samples(worker->node, word.node);
    if (word.live && word.samples[RANGE_HOUR].len == sizeof sample) {
        memcpy(&sample, word.samples[RANGE_HOUR].ptr, sizeof sample);
        put_sample(place, &sample);
    } else {
        for (unsigned range = 0; range < RANGES; range++) {
            (void)samples_fill(&place->samples[range], word.samples[range]);
        }
    }
    peer_report_unlock(worker->node, &traffic_report);
}

static void count_records(struct node *node, struct sample *sample)
{
    struct record_counts counts;
    sample->has_records = record_counts_take(node, &counts);
    sample->accounts = counts.led[TABLE_ACCOUNT];
    sample->chat_messages = counts.led[TABLE_MESSAGE];
    sample->follows = counts.led[TABLE_FOLLOW];
}

static void traffic_tend(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct traffic *traffic = traffic_of(node);
    struct metrics_total now;
    if (!clocks_are_agreed(node) || !clocks_have_date(node)) {
        return;
    }
    if (!traffic->asked) {
        ask(worker);
    }
    uint32_t number = (uint32_t)(stamp_now(node).wall_ms / SAMPLE_MS);
    if (number == traffic->number) {
        return;
    }
    if (traffic->number != 0) {
        metrics_add_up(node->metrics, &now);
        struct sample sample = sample_between(traffic->number, &traffic->before, &now);
        count_records(node, &sample);
        put_sample(lock_samples(node, node->id), &sample);
        peer_report_unlock(node, &traffic_report);
        traffic->before = now;
        tell_all(worker, &sample);
    }
    traffic->number = number;
}

/* ---- the page ---- */

struct traffic_in {
    struct fieldset set;
    int64_t since;
    int range;
};
static const char *const ranges[] = {"hour", "day", "week", NULL};
const struct field traffic_in_fields[] = {FIELD_TIME(1, traffic_in, since, FIELD_QUERY),
                                          FIELD_ENUM(2, traffic_in, range, ranges, FIELD_QUERY), FIELDS_END};

struct sample_out {
    struct fieldset set;
    int64_t at, requests, failed, p50_us, p99_us;
    int64_t accounts, chat_messages, follows; /* missing: a node of an earlier release */
};
static const struct field sample_out_fields[] = {FIELD_TIME(1, sample_out, at, FIELD_REQUIRED),
                                                 FIELD_INT(2, sample_out, requests, 0, INT64_MAX, FIELD_REQUIRED),
                                                 FIELD_INT(3, sample_out, failed, 0, INT64_MAX, FIELD_REQUIRED),
                                                 FIELD_INT(6, sample_out, p50_us, 0, INT64_MAX, FIELD_REQUIRED),
                                                 FIELD_INT(7, sample_out, p99_us, 0, INT64_MAX, FIELD_REQUIRED),
                                                 FIELD_INT(8, sample_out, accounts, 0, INT64_MAX, 0),
                                                 FIELD_INT(9, sample_out, chat_messages, 0, INT64_MAX, 0),
                                                 FIELD_INT(10, sample_out, follows, 0, INT64_MAX, 0),
                                                 FIELDS_NAMED("TrafficSample")};

struct node_traffic {
    struct fieldset set;
    struct id id;
    struct bytes samples;
};
static const struct field node_traffic_fields[] = {
    FIELD_ID(1, node_traffic, id, FIELD_REQUIRED),
    FIELD_OBJECTS(2, node_traffic, samples, sample_out_fields, struct sample_out, 0, SAMPLES, FIELD_REQUIRED),
    FIELDS_NAMED("NodeTraffic")};

struct traffic_out {
    struct fieldset set;
    int64_t sample_ms;
    struct bytes nodes;
};
const struct field traffic_out_fields[] = {
    FIELD_INT(1, traffic_out, sample_ms, 0, INT64_MAX, FIELD_REQUIRED),
    FIELD_OBJECTS(2, traffic_out, nodes, node_traffic_fields, struct node_traffic, 0, LIMIT_PEERS, FIELD_REQUIRED),
    FIELDS_NAMED("Traffic")};

static void add_samples(struct bytes samples, int64_t step_ms, struct buf *out)
{
    struct sample sample;
    for (size_t at = 0; at < samples.len; at += sizeof sample) {
        memcpy(&sample, samples.ptr + at, sizeof sample);
        struct sample_out one = {.set.has = field_bit(5) - 1,
                                 .at = (int64_t)sample.number * step_ms,
                                 .requests = sample.requests,
                                 .failed = sample.failed,
                                 .p50_us = sample.half_us,
                                 .p99_us = sample.most_us};
        if (sample.has_records) {
            FIELD_SET(sample_out_fields, &one, struct sample_out, accounts, (int64_t)sample.accounts);
            FIELD_SET(sample_out_fields, &one, struct sample_out, chat_messages, (int64_t)sample.chat_messages);
            FIELD_SET(sample_out_fields, &one, struct sample_out, follows, (int64_t)sample.follows);
        }
        field_objects_add(out, sample_out_fields, &one);
    }
}

/* Nothing, if nothing was heard of the node. */
static void add_node(struct node *node, uint64_t replica, const struct traffic_in *in, struct buf *nodes)
{
    struct node_traffic out = {.set.has = field_bit(2) - 1};
    struct buf samples = {0}, list = {0};
    out.id = copy_samples(node, replica, (unsigned)in->range, in->since, &samples);
    if (!id_is_none(out.id)) {
        add_samples(buf_bytes(&samples), sample_step_ms((enum sample_range)in->range), &list);
        out.samples = buf_bytes(&list);
        field_objects_add(nodes, node_traffic_fields, &out);
    }
    buf_free(&samples);
    buf_free(&list);
}

int traffic_page(struct node *node, const struct http_request *request, struct page_out *out)
{
    struct traffic_in in = {0};
    struct raft_group_members members;
    struct buf nodes = {0};
    out->err = field_decode_query(traffic_in_fields, request->query, out->arena, &in, out->errors);
    if (out->err != OK) {
        return 422;
    }
    members_seen(node->members, &members);
    for (unsigned i = 0; i < members.len; i++) {
        add_node(node, members.list[i].replica, &in, &nodes);
    }
    struct traffic_out answer = {.set.has = field_bit(2) - 1,
                                 .sample_ms = sample_step_ms((enum sample_range)in.range),
                                 .nodes = buf_bytes(&nodes)};
    page_answer(out, traffic_out_fields, &answer);
    buf_free(&nodes);
    return 200;
}

static const struct module_message messages[] = {{PEER_TRAFFIC, traffic_on_word}, {0}};

struct module traffic_module = {
    .size = sizeof(struct traffic), .tick = traffic_tend, .needs_storage = true, .messages = messages};
