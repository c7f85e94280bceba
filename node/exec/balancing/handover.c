/* The busy node's side of handovers: chooses where a long query runs, and moves it if that node fails. */
#include "node/exec/balancing/handover.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/core/damage.h"
#include "node/core/identity.h"
#include "node/exec/balancing/balance_metrics.h"
#include "node/exec/balancing/balance_reports.h"
#include "node/exec/call_state.h"
#include "node/membership/members.h"
#include "node/partition/partition.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/tickets.h"
#include "node/remote/fetch.h"
#include "node/remote/query_wire.h"
#include "node/remote/views.h"

enum { PEERS_TRIED_MAX = 2 };

const struct field handover_floor_fields[] = {FIELD_INT(1, handover_floor, partition, 0, ID_PARTITION_MAX, 0),
                                              FIELD_INT(2, handover_floor, index, 0, INT64_MAX, 0), FIELDS_END};
const struct field handover_request_fields[] = {
    FIELD_INT(1, handover_request, ticket, 0, INT64_MAX, 0), FIELD_BLOB(2, handover_request, query, 0),
    FIELD_OBJECTS(3, handover_request, floors, handover_floor_fields, struct handover_floor, 0, 0, 0), FIELDS_END};
const struct field handover_response_fields[] = {FIELD_INT(1, handover_response, ticket, 0, INT64_MAX, 0),
                                                 FIELD_INT(2, handover_response, outcome, 0, UINT8_MAX, 0),
                                                 FIELD_BLOB(3, handover_response, reply, 0), FIELDS_END};

struct query_balancer {
    struct balance *balance;
    struct reader_load readers;
};

/* Of one worker. */
struct handovers {
    struct list all;
    struct tickets *tickets; /* made for the first handover */
};

/* Lives in the call's arena. */
struct handover {
    struct list link;
    struct call *call;
    uint64_t ticket;
    uint64_t target; /* the node of the present attempt, which may be this one; 0: none has room */
    int64_t sent_ms, retry_ms, give_up_ms;
    struct {
        uint64_t replica;
        bool may_reply; /* the first reply counts, also a late one */
    } tried[PEERS_TRIED_MAX];
    unsigned tried_len;
    bool stays;       /* no peer can deliver the reply */
    bool was_delayed; /* by a peer's failure: so it waits for room, where a new query is refused */
};

static struct query_balancer *balancer_of(const struct node *node)
{
    return module_state(node, &handover_module);
}

static struct handovers *handovers_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &handover_module);
}

struct reader_load *handover_reader_load(const struct node *node)
{
    return &balancer_of(node)->readers;
}

struct balance *handover_balance(const struct node *node)
{
    return balancer_of(node)->balance;
}

static unsigned own_queries(const struct node *node)
{
    return atomic_load(&handover_reader_load(node)->queries);
}

/* ---- candidates ---- */

static size_t keep_holders(struct node *node, unsigned partition, uint64_t *peers, size_t len)
{
    struct holders holders;
    size_t kept = 0;
    members_of_partition(node, partition, &holders);
    for (size_t i = 0; i < len; i++) {
        for (unsigned h = 0; h < holders.len; h++) {
            if (holders.replicas[h] == peers[i]) {
                peers[kept++] = peers[i];
                break;
            }
        }
    }
    return kept;
}

static bool has_tried(const struct handover *handover, uint64_t replica)
{
    for (unsigned i = 0; i < handover->tried_len; i++) {
        if (handover->tried[i].replica == replica) {
            return true;
        }
    }
    return false;
}

static size_t list_candidates(const struct handover *handover, uint64_t out[LIMIT_PEERS])
{
    const struct call *call = handover->call;
    struct node *node = call->worker->node;
    if (handover->stays || handover->tried_len == PEERS_TRIED_MAX) {
        return 0;
    }
    size_t up = peers_list_up(call->worker, out), len = 0;
    for (size_t i = 0; i < up; i++) {
        if (!has_tried(handover, out[i]) && peers_reach_straight(call->worker, out[i]) &&
            balance_is_less_busy(handover_balance(node), out[i], own_queries(node))) {
            out[len++] = out[i];
        }
    }
    for (unsigned p = call->read.first; p <= call->read.last && len > 0; p++) {
        len = keep_holders(node, p, out, len);
    }
    return len;
}

/* ---- attempts ---- */

/* The peer must see at least what this node's reader would. That includes the read index, since the barrier has
 * passed. */
static void add_floor(const struct node *node, unsigned partition, struct buf *out)
{
    uint64_t index = views_are_needed(node, partition) ? 0 : atomic_load(&node->partitions[partition].applied);
    struct handover_floor floor = {body_all(handover_floor_fields), partition, (int64_t)index};
    field_objects_add(out, handover_floor_fields, &floor);
}

static bool send_query(struct handover *handover)
{
    const struct call *call = handover->call;
    const struct node *node = call->worker->node;
    struct buf query = {0}, floors = {0};
    bool has_account = id_is_placed(call->caller.account, node->data_partitions);
    query_pack(&query, &(struct wire_query){call->kind, call->op, call->caller, call->in});
    add_floor(node, has_account ? id_partition(call->caller.account) : call->read.first, &floors);
    for (unsigned p = call->read.first; p <= call->read.last; p++) {
        add_floor(node, p, &floors);
    }
    struct handover_request request = {
        .ticket = (int64_t)handover->ticket, .query = buf_bytes(&query), .floors = buf_bytes(&floors)};
    bool sent = fetch_send(call->worker, handover->target, PEER_QUERY, handover_request_fields, &request);
    buf_free(&query);
    buf_free(&floors);
    handover->tried[handover->tried_len].replica = handover->target;
    handover->tried[handover->tried_len++].may_reply = sent;
    return sent;
}

static void end_attempt(struct handover *handover, enum balance_end end)
{
    const struct node *node = handover->call->worker->node;
    if (handover->target != 0) {
        int64_t now_ms = clock_boot_ms(node->clock);
        balance_ended(handover_balance(node), handover->target, end, now_ms - handover->sent_ms, now_ms);
        handover->target = 0;
    }
}

/* Starts the query at the node that the policy chooses. Returns false if no node takes it. */
static bool place(struct handover *handover)
{
    struct call *call = handover->call;
    struct node *node = call->worker->node;
    uint64_t peers[LIMIT_PEERS];
    /* This node's queue decides itself whether it has room, because that depends on the account. */
    unsigned own = MIN(own_queries(node), LIMIT_COMPUTE_QUEUE - 1);
    for (;;) {
        size_t len = list_candidates(handover, peers);
        handover->sent_ms = clock_boot_ms(node->clock);
        struct balance_choice choice =
            balance_choose(handover_balance(node), peers, len, own, handover->sent_ms, &call->worker->worker.random);
        handover->target = choice.replica;
        handover->retry_ms = handover->sent_ms + choice.patience_ms;
        if (choice.replica == 0) {
            return false;
        }
        bool is_here = choice.replica == node->replica;
        if (is_here ? call->engine->queue_for_reader(call) : send_query(handover)) {
            return true;
        }
        end_attempt(handover, is_here ? BALANCE_REFUSED : BALANCE_FAILED);
        if (is_here) {
            own = LIMIT_COMPUTE_QUEUE;
        }
    }
}

static void place_or_refuse(struct handover *handover)
{
    if (!place(handover) && !handover->was_delayed) {
        handover->call->engine->finish(handover->call, ERR_OVERLOADED);
    }
}

void handover_end(struct call *call)
{
    struct handover *handover = call->handover;
    end_attempt(handover, BALANCE_DROPPED);
    for (unsigned i = 0; i < handover->tried_len; i++) {
        if (handover->tried[i].may_reply) {
            (void)fetch_send(call->worker, handover->tried[i].replica, PEER_QUERY, handover_request_fields,
                             &(struct handover_request){.ticket = (int64_t)handover->ticket});
        }
    }
    tickets_give_back(handovers_of(call->worker)->tickets, handover->ticket);
    list_remove(&handover->link);
    call->handover = NULL;
}

/* A local read names this replica. A procedure would go on with local rows that are older than the peer's reply. */
static bool may_travel(const struct call *call)
{
    return !call->is_handed_over && !call->local && !call->read.skips && call->outer == NULL && call->facade == NULL &&
           call->read.first != 0 && call->op->path != NULL && query_can_be_packed(call->kind, call->op);
}

bool handover_start(struct call *call)
{
    struct node_worker *worker = call->worker;
    struct handovers *handovers = handovers_of(worker);
    uint64_t peers[LIMIT_PEERS];
    if (!reader_load_is_busy(handover_reader_load(worker->node)) || !may_travel(call) ||
        peers_list_up(worker, peers) == 0) {
        return false;
    }
    if (handovers->tickets == NULL) {
        handovers->tickets = mem_zalloc(sizeof *handovers->tickets);
    }
    struct handover *handover = arena_zalloc(call->arena, sizeof *handover);
    handover->ticket = tickets_take(handovers->tickets, worker->worker.index, handover);
    if (handover->ticket == 0) {
        return false;
    }
    CHECK(call->handover == NULL);
    call->handover = handover;
    handover->call = call;
    handover->give_up_ms = clock_boot_ms(worker->node->clock) + LIMIT_LONG_QUERY_MS;
    list_add_tail(&handovers->all, &handover->link);
    admission_park(call->ticket);
    place_or_refuse(handover);
    return true;
}

void handover_ran_here(struct call *call)
{
    end_attempt(call->handover, BALANCE_DONE);
}

/* ---- responses ---- */

/* Returns false if no response of that peer was due. */
static bool note_response(struct handover *handover, uint64_t by)
{
    for (unsigned i = 0; i < handover->tried_len; i++) {
        if (handover->tried[i].replica == by && handover->tried[i].may_reply) {
            handover->tried[i].may_reply = false;
            return true;
        }
    }
    return false;
}

static void place_again(struct handover *handover, int64_t outcome)
{
    if (outcome == HANDOVER_REFUSED) {
        end_attempt(handover, BALANCE_REFUSED);
    } else if (outcome == HANDOVER_UNSUITABLE) {
        end_attempt(handover, BALANCE_DROPPED);
        handover->stays = true;
    } else {
        end_attempt(handover, BALANCE_FAILED);
        handover->was_delayed = true;
    }
    place_or_refuse(handover);
}

static void take_response(struct node_worker *worker, uint64_t by, struct bytes body)
{
    struct tickets *tickets = handovers_of(worker)->tickets;
    struct handover_response response = {0};
    CHECK(field_unpack(handover_response_fields, body, &response) == OK);
    struct handover *handover = tickets == NULL ? NULL : tickets_find(tickets, (uint64_t)response.ticket);
    if (handover == NULL || !note_response(handover, by)) {
        return;
    }
    struct call *call = handover->call;
    if (response.outcome == HANDOVER_DONE) {
        end_attempt(handover, by == handover->target ? BALANCE_DONE : BALANCE_DROPPED);
        call->by = by;
        reply_close(&call->reply);
        call->engine->finish(call, query_reply_unpack(response.reply, call->op, call->arena, &call->reply));
    } else if (by == handover->target) {
        place_again(handover, response.outcome);
    }
}

static void on_response(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct handover_response response = {0};
    if (field_unpack(handover_response_fields, body, &response) == OK) {
        tickets_route(worker, (uint64_t)response.ticket, replica_of(from->node), body, take_response);
    }
}

/* ---- the module ---- */

static bool is_under_way(const struct handover *handover, int64_t now_ms)
{
    struct node_worker *worker = handover->call->worker;
    return handover->target == worker->node->replica ||
           (handover->target != 0 && now_ms < handover->retry_ms && peers_reach_straight(worker, handover->target) &&
            !balance_is_silent(handover_balance(worker->node), handover->target, now_ms));
}

static void retry_overdue(struct node_worker *worker)
{
    struct list again;
    int64_t now_ms = clock_boot_ms(worker->node->clock);
    list_init(&again);
    list_splice(&again, &handovers_of(worker)->all);
    for (struct list *link = list_pop(&again); link != NULL; link = list_pop(&again)) {
        struct handover *handover = container_of(link, struct handover, link);
        list_add_tail(&handovers_of(worker)->all, link);
        if (now_ms >= handover->give_up_ms) {
            handover->call->engine->finish(handover->call, handover->target == 0 ? ERR_OVERLOADED : ERR_TIMEOUT);
        } else if (!is_under_way(handover, now_ms)) {
            place_again(handover, HANDOVER_FAILED);
        }
    }
}

/* A node without reports gets no queries. */
static void report(struct node_worker *worker)
{
    if (!damage_any(worker->node->damage)) {
        balance_reports_send(worker, handover_balance(worker->node), PEER_QUERY_LOAD, own_queries(worker->node));
    }
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    balance_reports_receive(worker, handover_balance(worker->node), from, body);
}

static void add_metrics(struct node *node, struct buf *out)
{
    balance_metrics_write(node, handover_balance(node), "belfry_query_balance", "Long queries", own_queries(node), out);
}

static enum err start(struct node *node, char *why, size_t why_cap) /* NOLINT(readability-non-const-parameter): hook */
{
    struct query_balancer *balancer = balancer_of(node);
    enum balance_policy policy;
    (void)why;
    (void)why_cap;
    CHECK(balance_policy_find(node->config.balance, &policy));
    balancer->balance = balance_new(policy, node->replica, node->workers_len);
    balancer->readers.clock = node->clock;
    balancer->readers.threads = node->workers_len;
    return OK;
}

static void balancer_free(void *state)
{
    struct query_balancer *balancer = state;
    balance_free(balancer->balance);
    free(balancer);
}

static void *handovers_new(struct node_worker *worker)
{
    struct handovers *handovers = mem_zalloc(sizeof *handovers);
    (void)worker;
    list_init(&handovers->all);
    return handovers;
}

static void handovers_free(void *state)
{
    struct handovers *handovers = state;
    CHECK(list_empty(&handovers->all));
    free(handovers->tickets);
    free(handovers);
}

static const struct module_message messages[] = {
    {.type = PEER_QUERY_REPLY, .handle = on_response}, {.type = PEER_QUERY_LOAD, .handle = on_report}, {0}};

struct module handover_module = {.size = sizeof(struct query_balancer),
                                 .destroy = balancer_free,
                                 .worker_create = handovers_new,
                                 .worker_destroy = handovers_free,
                                 .start = start,
                                 .tick = report,
                                 .worker_tick = retry_overdue,
                                 .metrics = add_metrics,
                                 .messages = messages};
