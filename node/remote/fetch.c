/* The asking side of fetches. */
#include "node/remote/fetch.h"

#include <stdlib.h>

#include "node/core/identity.h"
#include "node/core/metrics.h"
#include "node/membership/members.h"
#include "node/partition/halt.h"
#include "node/partition/partition.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"
#include "node/remote/fetch_batch.h"

enum {
    RESEND_LONG_MS = 3000,
    /* A partition that has just become local may be behind what was fetched of it (partition.seen) for this long. */
    RECENT_MS = 10000
};

const struct field fetch_request_fields[] = {FIELD_INT(1, fetch_request, ticket, 0, INT64_MAX, 0),
                                             FIELD_INT(2, fetch_request, partition, 0, ID_PARTITION_MAX, 0),
                                             FIELD_BOOL(3, fetch_request, stale, 0),
                                             FIELD_INT(4, fetch_request, have, 0, INT64_MAX, 0),
                                             FIELD_BOOL(5, fetch_request, pin, 0),
                                             FIELD_BLOB(6, fetch_request, questions, 0),
                                             FIELD_BLOB(7, fetch_request, earlier, 0),
                                             FIELD_BLOB(8, fetch_request, query, 0),
                                             FIELDS_END};
const struct field fetch_response_fields[] = {FIELD_INT(1, fetch_response, ticket, 0, INT64_MAX, 0),
                                              FIELD_BOOL(2, fetch_response, refused, 0),
                                              FIELD_INT(3, fetch_response, index, 0, INT64_MAX, 0),
                                              FIELD_BOOL(4, fetch_response, pinned, 0),
                                              FIELD_BLOB(5, fetch_response, answer, 0),
                                              FIELD_BOOL(6, fetch_response, was_long, 0),
                                              FIELD_BOOL(7, fetch_response, is_pending, 0),
                                              FIELDS_END};

struct fetch_counters {
    atomic_uint_fast64_t round_trips, rows;
};

struct fetches {
    struct list waiting;
    struct tickets *tickets; /* made for the first fetch */
    int64_t recent_until_ms;
};

static struct fetches *fetches_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &fetch_module);
}

/* ---- sending ---- */

struct own_message {
    struct worker_message message;
    uint8_t type;
    struct buf body;
};

static void run_own_message(struct worker *base, struct worker_message *message)
{
    struct own_message *own = container_of(message, struct own_message, message);
    struct node_worker *worker = node_worker_of(base);
    if (!atomic_load(&worker->node->stopping)) {
        modules_find_handler(own->type)(worker, &(struct link_hello){.node = worker->node->id}, buf_bytes(&own->body));
    }
    buf_free(&own->body);
    free(own);
}

bool fetch_send(struct node_worker *worker, uint64_t to, uint8_t type, const struct field *fields, void *body)
{
    struct buf packed = {0};
    body_pack(&packed, fields, body);
    if (to == worker->node->replica) {
        struct own_message *own = mem_alloc(sizeof *own);
        *own = (struct own_message){{.run = run_own_message}, type, packed};
        worker_post(&worker->worker, &own->message);
        return true;
    }
    bool sent =
        fetch_batch_add(worker, to, type, buf_bytes(&packed)) || peers_send(worker, to, type, buf_bytes(&packed));
    buf_free(&packed);
    return sent;
}

static bool reaches(struct node_worker *worker, uint64_t replica)
{
    return replica != 0 && (replica == worker->node->replica || peers_reach(worker, replica));
}

static uint64_t leader_of(const struct fetch *fetch)
{
    return atomic_load_explicit(&fetch->worker->node->partitions[fetch->request.partition].leader_replica,
                                memory_order_relaxed);
}

/* The leader; for a stale read that it has not answered, the other holders in turn. 0: nobody can be reached. */
static uint64_t choose_target(const struct fetch *fetch)
{
    uint64_t leader = reaches(fetch->worker, leader_of(fetch)) ? leader_of(fetch) : 0;
    struct holders holders;
    if (!fetch->request.stale || (leader != 0 && fetch->attempts == 0)) {
        return leader;
    }
    members_of_partition(fetch->worker->node, (unsigned)fetch->request.partition, &holders);
    for (unsigned i = 0; i < holders.len; i++) {
        uint64_t holder = holders.replicas[(fetch->attempts + i) % holders.len];
        if (reaches(fetch->worker, holder)) {
            return holder;
        }
    }
    return leader;
}

static void attempt(struct fetch *fetch, int64_t now_ms)
{
    struct node_worker *worker = fetch->worker;
    uint64_t target = choose_target(fetch);
    if (fetch->request.ticket == 0) {
        fetch->request.ticket = (int64_t)tickets_take(fetches_of(worker)->tickets, worker->worker.index, fetch);
    }
    fetch->link_changes = peer_net_changes();
    bool sent = target != 0 && fetch->request.ticket != 0 &&
                fetch_send(worker, target, PEER_FETCH, fetch_request_fields, &fetch->request);
    fetch->target = sent ? target : 0;
    fetch->straight = sent && peers_reach_straight(worker, target);
    fetch->attempts += sent;
    fetch->resend_ms = now_ms + (fetch->is_long ? RESEND_LONG_MS : LIMIT_RESEND_MS);
}

void fetch_start(struct node_worker *worker, struct fetch *fetch)
{
    struct fetches *fetches = fetches_of(worker);
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    CHECK(!fetch_is_under_way(fetch));
    if (fetches->tickets == NULL) {
        fetches->tickets = mem_zalloc(sizeof *fetches->tickets);
    }
    fetches->recent_until_ms = now_ms + RECENT_MS;
    fetch->worker = worker;
    fetch->request.ticket = 0;
    fetch->attempts = 0;
    fetch->give_up_ms = now_ms + LIMIT_READ_MS;
    list_add_tail(&fetches->waiting, &fetch->link);
    attempt(fetch, now_ms);
}

void fetch_cancel(struct fetch *fetch)
{
    if (fetch_is_under_way(fetch)) {
        list_remove(&fetch->link);
        tickets_give_back(fetches_of(fetch->worker)->tickets, (uint64_t)fetch->request.ticket);
        fetch->worker = NULL;
    }
}

bool fetch_was_too_slow(const struct fetch *fetch, int64_t now_ms)
{
    return fetch->is_long && now_ms >= fetch->give_up_ms + LIMIT_LONG_QUERY_MS;
}

static bool is_target_gone(const struct fetch *fetch)
{
    uint64_t leader = leader_of(fetch);
    return !reaches(fetch->worker, fetch->target) ||
           (!fetch->request.stale && leader != 0 && leader != fetch->target) ||
           (fetch->straight && !peers_reach_straight(fetch->worker, fetch->target));
}

/* While no connection has changed, the fetch or its response is still on its way. A stale read may try another holder
 * all the same. */
static bool is_resend_due(const struct fetch *fetch, int64_t now_ms)
{
    return now_ms >= fetch->resend_ms &&
           (!fetch->straight || fetch->link_changes != peer_net_changes() || choose_target(fetch) != fetch->target);
}

/* Repeats fetches that may have been lost. */
static void fetches_tick(struct node_worker *worker)
{
    struct fetches *fetches = fetches_of(worker);
    struct list again;
    if (list_empty(&fetches->waiting)) {
        return;
    }
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    list_init(&again);
    list_splice(&again, &fetches->waiting);
    for (struct list *link = list_pop(&again); link != NULL; link = list_pop(&again)) {
        struct fetch *fetch = container_of(link, struct fetch, link);
        bool is_gone = is_target_gone(fetch), is_at_work = fetch->is_long && !is_gone && leader_of(fetch) != 0;
        list_add_tail(&fetches->waiting, link);
        bool is_halted = !fetch->request.stale && halt_is_down(&worker->node->partitions[fetch->request.partition]);
        if (is_halted || now_ms >= fetch->give_up_ms + (is_at_work ? LIMIT_LONG_QUERY_MS : 0)) {
            fetch_cancel(fetch);
            fetch->done(fetch, NULL);
        } else if (is_gone || is_resend_due(fetch, now_ms)) {
            attempt(fetch, now_ms);
        }
    }
}

static bool needs_fast_tick(struct node_worker *worker)
{
    return !list_empty(&fetches_of(worker)->waiting);
}

/* ---- answers ---- */

static void take_response(struct node_worker *worker, uint64_t by, struct bytes body)
{
    struct tickets *tickets = fetches_of(worker)->tickets;
    struct fetch_response response = {0};
    CHECK(field_unpack(fetch_response_fields, body, &response) == OK);
    struct fetch *fetch = tickets == NULL ? NULL : tickets_find(tickets, (uint64_t)response.ticket);
    if (fetch != NULL && response.refused) {
        fetch->target = fetch->target == by ? 0 : fetch->target; /* the next tick tries again */
    } else if (fetch != NULL && response.is_pending) {
        fetch->is_long = true;
        fetch->resend_ms = worker->worker.now_ms + RESEND_LONG_MS;
    } else if (fetch != NULL) {
        fetch_cancel(fetch);
        fetch->target = by;
        fetch->done(fetch, &response);
    }
}

static void on_fetched(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct fetch_response response = {0};
    if (field_unpack(fetch_response_fields, body, &response) == OK) {
        tickets_route(worker, (uint64_t)response.ticket, replica_of(from->node), body, take_response);
    }
}

/* ---- the module ---- */

bool fetches_are_possible(struct node_worker *worker)
{
    return partitions_any_remote(worker->node) || worker->worker.now_ms < fetches_of(worker)->recent_until_ms;
}

void fetches_count_round_trip(struct node *node)
{
    struct fetch_counters *counters = module_state(node, &fetch_module);
    atomic_fetch_add_explicit(&counters->round_trips, 1, memory_order_relaxed);
}

void fetches_count_rows(struct node *node, size_t rows)
{
    struct fetch_counters *counters = module_state(node, &fetch_module);
    atomic_fetch_add_explicit(&counters->rows, rows, memory_order_relaxed);
}

static void add_metrics(struct node *node, struct buf *out)
{
    struct fetch_counters *counters = module_state(node, &fetch_module);
    metrics_single(out, "belfry_peer_round_trips_total", "counter",
                   "Round trips to other nodes that operations waited for: fetches of rows, forwarded queries and "
                   "forwarded commands. Parallel ones count once.",
                   (double)atomic_load(&counters->round_trips));
    metrics_single(out, "belfry_remote_rows_total", "counter",
                   "Rows and list items received from other nodes, for partitions that this node does not hold.",
                   (double)atomic_load(&counters->rows));
}

static void *fetches_new(struct node_worker *worker)
{
    struct fetches *fetches = mem_zalloc(sizeof *fetches);
    (void)worker;
    list_init(&fetches->waiting);
    return fetches;
}

static void fetches_free(void *state)
{
    struct fetches *fetches = state;
    CHECK(list_empty(&fetches->waiting));
    free(fetches->tickets);
    free(fetches);
}

static const struct module_message messages[] = {{PEER_FETCHED, on_fetched}, {0}};

struct module fetch_module = {.size = sizeof(struct fetch_counters),
                              .worker_create = fetches_new,
                              .worker_destroy = fetches_free,
                              .fast_tick = fetches_tick,
                              .needs_fast_tick = needs_fast_tick,
                              .metrics = add_metrics,
                              .messages = messages};
