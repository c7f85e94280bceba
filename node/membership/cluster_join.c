#include "node/membership/cluster_join.h"

#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "actors/versions.h"
#include "cluster/placement.h"
#include "node/base/crc32c.h"
#include "node/base/limits.h"
#include "node/codec/field.h"
#include "node/codec/field_peers.h"
#include "node/core/identity.h"
#include "node/core/sealed.h"
#include "node/membership/callers.h"
#include "node/membership/precedence.h"
#include "node/membership/waiting_room.h"
#include "node/membership/welcome.h"
#include "node/peers/own_address.h"
#include "node/peers/peers.h"

enum {
    CHECK_MS = 20,
    ASK_MS = 200,
    SAY_MS = 500,
    SAY_AGAIN_MS = 60000,
    WAIT_FOR_ALL_MS = 4 * LIMIT_PEER_RETRY_MS, /* the node dials each address again within this time */
    UNLED_MS = 3000 /* for so long after a node met a cluster without a leader, it founds none */
};

enum {
    LISTEN_MS = 4 * LIMIT_PEER_RETRY_MS, /* a member's longest pause between two calls, and a slow handshake */
    ALONE_MS = 2000                      /* with --bootstrap, the other founders have this long to agree */
};

/* The body of PEER_PROMISE. PEER_PROMISED has only the cluster. */
struct promise_message {
    struct fieldset set;
    struct id cluster;
    int64_t partitions;
    struct bytes founders;
};
static const struct field promise_fields[] = {FIELD_ID(1, promise_message, cluster, 0),
                                              FIELD_INT(2, promise_message, partitions, 1, ID_PARTITION_MAX, 0),
                                              FIELD_BLOB(3, promise_message, founders, 0), FIELDS_END};
FIELDS_FOR_PEERS(promise, promise_fields);

struct cluster_join {
    const struct config *config;
    struct log *log;
    struct identity *identity;
    struct worker *worker;
    struct peer_net net;
    struct peer_net *nets[1];
    struct callers callers;
    int64_t listens_until_ms;
    int64_t alone_at_ms; /* with --bootstrap, the node needs no other founder from then on */
    struct timer check;
    struct waiting_room *room;
    unsigned addresses;
    struct identity promise; /* cluster none: the node has promised nothing */
    bool asking;             /* this node is the founder, and has given its own promise */
    uint64_t promised[LIMIT_PEERS];
    unsigned promised_len;
    uint64_t gateways[LIMIT_PEERS]; /* nodes that have said that they are gateways */
    unsigned gateways_len;
    int64_t asked_ms, looked_ms, said_ms;
    int64_t met_ms;   /* since when the node reaches a member of a cluster; 0: it reaches none */
    int64_t unled_ms; /* when the node last met a cluster without a leader */
    uint32_t said;    /* digest of the last log line about missing nodes */
    struct {
        int64_t met_ms; /* 0: never */
        char address[LINK_ADDRESS_BYTES], reason[LINK_REASON_BYTES];
    } too_old; /* the last member of a cluster that is older than the window */
    bool done;
    enum err err;
    char *why;
    size_t why_cap;
};

static void end(struct cluster_join *join, enum err err)
{
    join->done = true;
    join->err = err;
    peer_net_close(&join->net);
    callers_close(&join->callers);
    timers_clear(&join->worker->timers, &join->check);
    worker_stop(join->worker);
}

/* From now on the node belongs to that cluster. */
static void belong(struct cluster_join *join, const struct identity *identity)
{
    char text[ID_TEXT_BYTES + 1] = "";
    *join->identity = *identity;
    (void)snprintf(join->why, join->why_cap, "the file %s/identity cannot be written", join->config->data);
    enum err err = identity_write(disk_posix(), join->config->data, "identity", identity);
    id_format(identity->cluster, text);
    if (err == OK) {
        log_text(join->log, LOG_INFO, identity->founders.len > 0 ? "bootstrapping a new cluster" : "joining a cluster",
                 "%s", text);
    }
    end(join, err);
}

static bool hears_too_old_cluster(const struct cluster_join *join, int64_t now_ms)
{
    return join->too_old.met_ms != 0 && now_ms - join->too_old.met_ms < UNLED_MS;
}

/* Whether no existing cluster is within earshot. Each founder checks this, since a member may call only one of them. */
static bool may_found(const struct cluster_join *join, int64_t now_ms)
{
    return now_ms >= join->listens_until_ms && join->met_ms == 0 && callers_were_asked(&join->callers) &&
           !hears_too_old_cluster(join, now_ms) &&
           (join->config->found || callers_find_with_data(&join->callers) == NULL);
}

/* ---- promises ---- */

static enum err keep_promise(struct cluster_join *join, const struct identity *promise)
{
    TRY(identity_write(disk_posix(), join->config->data, "promise", promise));
    join->promise = *promise;
    return OK;
}

static struct peer_dial *dial_to(struct cluster_join *join, struct id node)
{
    peer_net_each(link, &join->net)
    {
        struct peer_dial *dial = peer_dial_of(link);
        if (peer_dial_is_up(dial) && id_eq(peer_dial_peer(dial)->node, node)) {
            return dial;
        }
    }
    return NULL;
}

/* Whether every named node is reached and belongs to no cluster. */
static bool all_are_blank(const struct cluster_join *join)
{
    unsigned blank = 0;
    peer_net_each(link, &join->net)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        blank += peer_dial_is_up(dial) && id_is_none(peer_dial_peer(dial)->cluster);
    }
    return blank == join->addresses;
}

/* The founders are sorted by their replica numbers, and the first one must be the node that asks. */
static bool is_sound_promise(const struct cluster_join *join, const struct link_hello *from,
                             const struct identity *promise)
{
    const struct raft_group_members *founders = &promise->founders;
    return !id_is_none(promise->cluster) && founders->len > 0 && promise->partitions >= 1 &&
           founders->list[0].replica == replica_of(from->node) && id_is_none(from->cluster) &&
           raft_group_members_find(founders, replica_of(join->identity->node)) != NULL;
}

static void on_promise(struct cluster_join *join, const struct link_hello *from, struct bytes body)
{
    struct promise_message message = {0};
    struct identity promise = {.node = join->identity->node};
    struct buf answer = {0};
    if (field_unpack(promise_fields, body, &message) != OK ||
        raft_group_members_decode(message.founders, &promise.founders) != OK) {
        return;
    }
    promise.cluster = message.cluster;
    promise.partitions = (unsigned)message.partitions;
    bool another = !id_is_none(join->promise.cluster) && !id_eq(join->promise.cluster, promise.cluster);
    int64_t now_ms = clock_boot_ms(join->worker->clock);
    if (!may_found(join, now_ms) || !is_sound_promise(join, from, &promise) || (another && !all_are_blank(join))) {
        return;
    }
    if (!id_eq(join->promise.cluster, promise.cluster) && keep_promise(join, &promise) != OK) {
        return; /* a promise counts only when it is on disk */
    }
    join->alone_at_ms = now_ms + ALONE_MS;
    struct promise_message promised = {.set.has = 1, .cluster = promise.cluster};
    field_pack(&answer, promise_fields, &promised);
    (void)peer_net_send(&join->net, dial_to(join, from->node), PEER_PROMISED, buf_bytes(&answer));
    buf_free(&answer);
}

static void on_promised(struct cluster_join *join, const struct link_hello *from, struct bytes body)
{
    struct promise_message message = {0};
    uint64_t replica = replica_of(from->node);
    if (field_unpack(promise_fields, body, &message) != OK || !join->asking ||
        !id_eq(message.cluster, join->promise.cluster) ||
        raft_group_members_find(&join->promise.founders, replica) == NULL) {
        return;
    }
    for (unsigned i = 0; i < join->promised_len; i++) {
        if (join->promised[i] == replica) {
            return;
        }
    }
    join->promised[join->promised_len++] = replica;
}

static bool is_gateway(const struct cluster_join *join, uint64_t replica)
{
    for (unsigned i = 0; i < join->gateways_len; i++) {
        if (join->gateways[i] == replica) {
            return true;
        }
    }
    return false;
}

static void say_gateway(struct cluster_join *join, int64_t now_ms)
{
    if (now_ms - join->asked_ms < ASK_MS) {
        return;
    }
    join->asked_ms = now_ms;
    peer_net_each(link, &join->net)
    {
        struct peer_dial *dial = peer_dial_of(link);
        if (peer_dial_is_up(dial) && id_is_none(peer_dial_peer(dial)->cluster)) {
            (void)peer_net_send(&join->net, dial, PEER_GATEWAY, BYTES_NONE);
        }
    }
}

static void on_message(void *ctx, const struct link_hello *from, uint8_t type, struct bytes body)
{
    struct cluster_join *join = ctx;
    if (type == PEER_GATEWAY && join->gateways_len < LIMIT_PEERS && !is_gateway(join, replica_of(from->node))) {
        join->gateways[join->gateways_len++] = replica_of(from->node);
    } else if (!join->done && type == PEER_PROMISE && !join->config->gateway) {
        on_promise(join, from, body);
    } else if (!join->done && type == PEER_PROMISED) {
        on_promised(join, from, body);
    }
}

/* The node cannot join such a cluster, but must not found a second one beside it. */
static enum err check_release(struct cluster_join *join, const struct link_hello *peer, bool dialed, char *why)
{
    enum err err = welcome_check_release(peer, why);
    bool is_abandoned = join->config->found && !dialed && !peer->has_leader;
    if (err != OK && !id_is_none(peer->cluster) && !peer->gave_way && !is_abandoned) {
        join->too_old.met_ms = clock_boot_ms(join->worker->clock);
        (void)snprintf(join->too_old.address, sizeof join->too_old.address, "%s", peer->address);
        (void)snprintf(join->too_old.reason, sizeof join->too_old.reason, "%s", why);
    }
    return err;
}

/* Refuses a cluster without a leader: it may be the rest of a dead one. If it is about to have a leader, this node asks
 * again. The cluster to which this node has promised itself is accepted, because it has no leader before this node
 * takes part. */
static enum err met(void *ctx, const struct link_hello *peer, bool dialed, char *why)
{
    struct cluster_join *join = ctx;
    TRY(check_release(join, peer, dialed, why));
    if (!dialed && !join->done && peer_net_find_any(&join->net, peer->address) == NULL) {
        callers_add(&join->callers, peer);
    }
    if (!dialed || id_is_none(peer->cluster) || peer->has_leader || peer->gave_way ||
        id_eq(peer->cluster, join->promise.cluster)) {
        return OK;
    }
    join->unled_ms = clock_boot_ms(join->worker->clock);
    (void)snprintf(why, LINK_REASON_BYTES, "its cluster has no leader");
    return ERR_FORBIDDEN;
}

/* ---- decisions ---- */

/* Of two clusters the node joins the one that has a leader. If both have one, it joins the one that does not give way
 * (node/membership/precedence.h). */
static bool is_better(const struct link_hello *peer, const struct link_hello *best)
{
    if (id_eq(peer->cluster, best->cluster)) {
        return false;
    }
    return peer->has_leader == best->has_leader ? precedence_yields(best, peer) : peer->has_leader;
}

/* Finds a member of the cluster to join: the one to which this node has promised itself, or an existing one. Returns
 * `best`, which may be NULL, if these links have no better one. */
static const struct link_hello *find_member(const struct peer_net *net, const struct link_hello *best)
{
    peer_net_each(link, net)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        const struct link_hello *peer = peer_dial_is_up(dial) ? peer_dial_peer(dial) : NULL;
        if (peer != NULL && !id_is_none(peer->cluster) && !peer->gave_way && (best == NULL || is_better(peer, best))) {
            best = peer;
        }
    }
    return best;
}

/* When this node's network comes up late, the first to answer may be a single node of an old cluster: so the node waits
 * a moment for the others. */
static bool has_waited(const struct cluster_join *join, bool is_caller, int64_t now_ms)
{
    unsigned up = 0;
    peer_net_each(link, &join->net)
    {
        up += peer_dial_is_up(peer_dial_of(link));
    }
    return (up == join->addresses && (!is_caller || callers_were_asked(&join->callers))) ||
           now_ms - join->met_ms >= WAIT_FOR_ALL_MS;
}

static bool join_member(struct cluster_join *join, int64_t now_ms)
{
    const struct link_hello *named = find_member(&join->net, NULL), *peer = find_member(&join->callers.net, named);
    if (peer == NULL) {
        join->met_ms = 0;
        return false;
    }
    join->met_ms = join->met_ms == 0 ? now_ms : join->met_ms;
    bool promised = id_eq(peer->cluster, join->promise.cluster);
    if (!promised && !has_waited(join, named == NULL, now_ms)) {
        return false;
    }
    if (peer->needs > version_own()) {
        (void)snprintf(join->why, join->why_cap,
                       "the cluster at %.200s needs belfry %.31s, this is %s: start the newer release", peer->address,
                       peer->software, version_release());
        end(join, ERR_FORBIDDEN);
        return true;
    }
    if (promised) {
        belong(join, &join->promise);
        return true;
    }
    struct identity identity = {.cluster = peer->cluster, .node = join->identity->node, .partitions = peer->partitions};
    if (!id_is_none(peer->continues)) {
        identity.continues = peer->continues;
        identity.continued_at_ms = clock_wall_ms(join->worker->clock) - peer->continues_ms;
    }
    belong(join, &identity);
    return true;
}

/* Lists the nodes that answered, in order, each once. Returns false if an address has no answer, or if two addresses
 * are the same node. */
static bool gather_founders(const struct cluster_join *join, int64_t now_ms, struct raft_group_members *out)
{
    *out = (struct raft_group_members){0};
    unsigned up = 0, gateways = 0;
    bool is_alone = join->config->found && now_ms >= join->alone_at_ms;
    peer_net_each(link, &join->net)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        if (!peer_dial_is_up(dial) || out->len == RAFT_GROUP_MEMBERS_MAX ||
            (is_alone && !id_eq(peer_dial_peer(dial)->node, join->identity->node))) {
            continue;
        }
        uint64_t replica = replica_of(peer_dial_peer(dial)->node);
        up++;
        if (is_gateway(join, replica)) {
            gateways++;
        } else if (raft_group_members_find(out, replica) == NULL) {
            struct raft_group_member *member = &out->list[out->len++];
            member->replica = replica;
            (void)snprintf(member->address, sizeof member->address, "%s", peer_dial_address(dial));
        }
    }
    placement_found(out);
    bool self = raft_group_members_find(out, replica_of(join->identity->node)) != NULL;
    return self && up == out->len + gateways && (up == join->addresses || join->config->found);
}

static bool same_replicas(const struct raft_group_members *a, const struct raft_group_members *b)
{
    bool same = a->len == b->len;
    for (unsigned i = 0; i < a->len && same; i++) {
        same = a->list[i].replica == b->list[i].replica;
    }
    return same;
}

static void ask_all(struct cluster_join *join)
{
    struct bytes founders = raft_group_members_encode(&join->promise.founders);
    struct promise_message message = {.set.has = field_bit(3) - 1,
                                      .cluster = join->promise.cluster,
                                      .partitions = join->promise.partitions,
                                      .founders = founders};
    struct buf body = {0};
    field_pack(&body, promise_fields, &message);
    peer_net_each(link, &join->net)
    {
        struct peer_dial *dial = peer_dial_of(link);
        if (peer_dial_is_up(dial) && !id_eq(peer_dial_peer(dial)->node, join->identity->node)) {
            (void)peer_net_send(&join->net, dial, PEER_PROMISE, buf_bytes(&body));
        }
    }
    buf_free(&body);
    free((void *)(uintptr_t)founders.ptr);
}

/* This node has the lowest number, so it founds the cluster. */
static void found(struct cluster_join *join, const struct raft_group_members *founders, int64_t now_ms)
{
    if (!join->asking || !same_replicas(founders, &join->promise.founders)) {
        bool again = same_replicas(founders, &join->promise.founders); /* it asked before a restart */
        struct identity promise = {
            .cluster = again ? join->promise.cluster
                             : id_make(clock_wall_ms(join->worker->clock), 0, random_u64(&join->worker->random)),
            .node = join->identity->node,
            .partitions = (unsigned)join->config->partitions,
            .founders = *founders};
        join->promised_len = 0;
        join->asked_ms = 0;
        join->asking = keep_promise(join, &promise) == OK;
    }
    if (join->asking && join->promised_len + 1 == founders->len) {
        belong(join, &join->promise);
    } else if (join->asking && now_ms - join->asked_ms >= ASK_MS) {
        join->asked_ms = now_ms;
        ask_all(join);
    }
}

/* Finds two addresses of --join that belong to one node. Returns false if there are none. */
static bool find_twins(const struct cluster_join *join, const char **out_a, const char **out_b)
{
    peer_net_each(link, &join->net)
    {
        const struct peer_dial *a = peer_dial_of(link);
        for (struct list *next = link->next; next != &join->net.dials; next = next->next) {
            const struct peer_dial *b = peer_dial_of(next);
            if (peer_dial_is_up(a) && peer_dial_is_up(b) && id_eq(peer_dial_peer(a)->node, peer_dial_peer(b)->node)) {
                *out_a = peer_dial_address(a);
                *out_b = peer_dial_address(b);
                return true;
            }
        }
    }
    return false;
}

#define MISSING_DATA_HINT ". If this node lacks its volume or its share of a restore, restart it with that data"

static void say_why(void *ctx, struct buf *out)
{
    const struct cluster_join *join = ctx;
    const char *a, *b, *caller = callers_find_with_data(&join->callers);
    unsigned missing = 0, self = 0;
    if (join->met_ms != 0) {
        buf_add_lit(out, "about to join an existing cluster");
        return;
    }
    if (caller != NULL && !join->config->found && callers_were_asked(&join->callers)) {
        buf_printf(out,
                   "waiting for %s, which has data of an existing cluster, to respond with a leader: start that "
                   "cluster's other nodes, or rebuild it from its survivors (docs/operations/recovery.md). To "
                   "abandon that data, start one node of --join with --bootstrap" MISSING_DATA_HINT,
                   caller);
        return;
    }
    peer_net_each(link, &join->net)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        if (!peer_dial_is_up(dial)) {
            const char *reason = peer_dial_reason(dial);
            buf_printf(out, "%s%s%s%s%s", missing++ > 0 ? ", " : "waiting for ", peer_dial_address(dial),
                       reason[0] != 0 ? " (" : "", reason, reason[0] != 0 ? ")" : "");
        } else if (peer_dial_peer(dial)->gave_way) {
            buf_printf(out, "%s%s (it rejects requests: removed or fenced)", missing++ > 0 ? ", " : "waiting for ",
                       peer_dial_address(dial));
        } else {
            self += id_eq(peer_dial_peer(dial)->node, join->identity->node);
        }
    }
    if (missing > 0) {
        buf_add_str(out, join->unled_ms != 0 ? MISSING_DATA_HINT : "");
        return;
    }
    if (hears_too_old_cluster(join, clock_boot_ms(join->worker->clock))) {
        buf_printf(out, "%s belongs to an existing cluster (%s)", join->too_old.address, join->too_old.reason);
    } else if (caller != NULL) {
        buf_printf(out, "%s has called: asking it about its cluster", caller);
    } else if (find_twins(join, &a, &b)) {
        buf_printf(out, "%s and %s in --join are the same node: list each node once", a, b);
    } else if (join->config->gateway) {
        buf_add_lit(out, "this node is a gateway: it waits for nodes without --gateway to bootstrap the cluster");
    } else if (self == 0) {
        buf_add_lit(out, "all nodes in --join are reachable and have no cluster yet: to bootstrap one with them, add "
                         "this node to --join, with the same list on all nodes");
    } else {
        buf_add_lit(
            out,
            "all nodes in --join are reachable: the bootstrap is about to start, or another node has a longer --join "
            "or waits for an existing cluster");
    }
}

static void say_who_is_missing(struct cluster_join *join, int64_t now_ms)
{
    struct buf why = {0};
    if (now_ms - join->looked_ms < SAY_MS) {
        return;
    }
    join->looked_ms = now_ms;
    say_why(join, &why);
    uint32_t digest = crc32c(0, why.ptr, why.len);
    if (digest != join->said || now_ms - join->said_ms >= SAY_AGAIN_MS) {
        join->said = digest;
        join->said_ms = now_ms;
        log_text(join->log, LOG_WARN, "waiting to bootstrap or join a cluster", "%.*s", (int)why.len,
                 (const char *)why.ptr);
    }
    buf_free(&why);
}

static bool is_told_to_stop(void)
{
    sigset_t signals;
    struct timespec now = {0};
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGTERM);
    return sigtimedwait(&signals, NULL, &now) > 0;
}

static void tell_waiting_room(struct cluster_join *join)
{
    struct buf text = {0};
    say_why(join, &text);
    waiting_room_await_cluster(join->room, buf_bytes(&text));
    buf_free(&text);
}

static void on_check(struct timer *timer)
{
    struct cluster_join *join = container_of(timer, struct cluster_join, check);
    struct raft_group_members founders;
    int64_t now_ms = clock_boot_ms(join->worker->clock);
    if (is_told_to_stop()) {
        (void)snprintf(join->why, join->why_cap, "stopped before it joined a cluster");
        end(join, ERR_SHUTTING_DOWN);
        return;
    }
    if (now_ms >= join->listens_until_ms) {
        callers_tick(&join->callers);
    }
    if (join_member(join, now_ms)) {
        return;
    }
    bool unled = join->unled_ms != 0 && now_ms - join->unled_ms < UNLED_MS;
    if (join->config->gateway) {
        say_gateway(join, now_ms);
    } else if (!unled && may_found(join, now_ms) && gather_founders(join, now_ms, &founders) &&
               founders.list[0].replica == replica_of(join->identity->node)) {
        found(join, &founders, now_ms);
    }
    if (!join->done) {
        tell_waiting_room(join);
        say_who_is_missing(join, now_ms);
        peer_net_flush(&join->net);
        worker_timer(join->worker, &join->check, CHECK_MS);
    }
}

/* ---- begin and end ---- */

static enum err read_promise(struct cluster_join *join)
{
    enum err err = identity_read(disk_posix(), join->config->data, "promise", &join->promise);
    if (err == OK && !id_eq(join->promise.node, join->identity->node)) {
        err = ERR_NOT_FOUND;
    }
    if (err == ERR_NOT_FOUND) {
        join->promise = (struct identity){0};
        return OK;
    }
    (void)snprintf(join->why, join->why_cap, "the file %s/promise is corrupt", join->config->data);
    return err;
}

static enum err open_net(struct cluster_join *join, struct resolver *resolver, const struct secrets *secrets)
{
    struct link_hello hello = {
        .node = join->identity->node, .run = random_u64(&join->worker->random), .workers = 1, .version = version_own()};
    struct peer_net_handler handler = {met, on_message, join};
    char bound[LINK_ADDRESS_BYTES];
    unsigned port = 0;
    (void)snprintf(hello.address, sizeof hello.address, "%s", join->config->advertise);
    (void)snprintf(hello.software, sizeof hello.software, "%s", version_release());
    peer_net_init(&join->net, join->worker, &hello, secrets, &handler);
    join->nets[0] = &join->net;
    join->net.resolver = resolver;
    TRY(own_address_bind(join->config, resolver, bound, join->why, join->why_cap));
    (void)snprintf(join->why, join->why_cap, "cannot listen for peers on %.200s", join->config->peer_listen);
    TRY(peer_net_listen(&join->net, bound, join->nets, 1, &port));
    join->addresses = peers_dial_all(&join->net, join->config);
    peer_net_start(&join->net);
    callers_init(&join->callers, &join->net);
    return OK;
}

enum err cluster_join_run(const struct config *config, struct log *log, struct resolver *resolver,
                          struct waiting_room *room, struct identity *identity, char *why, size_t why_cap)
{
    struct cluster_join join = {.config = config, .log = log, .identity = identity, .why = why, .why_cap = why_cap};
    struct secrets secrets;
    TRY(sealed_read_given(config, &secrets, why, why_cap));
    TRY(read_promise(&join));
    join.worker = mem_zalloc(sizeof *join.worker);
    worker_init(join.worker, 0, clock_system(), log);
    join.check.fire = on_check;
    join.room = room;
    enum err err = open_net(&join, resolver, &secrets);
    if (err == OK) {
        join.looked_ms = clock_boot_ms(join.worker->clock);
        join.listens_until_ms = join.looked_ms + (getenv(CLUSTER_JOIN_IS_COMPLETE) != NULL ? 0 : LISTEN_MS);
        join.alone_at_ms = join.listens_until_ms + ALONE_MS;
        worker_timer(join.worker, &join.check, 0);
        worker_start(join.worker);
        worker_join(join.worker);
        worker_close(join.worker);
        err = join.err;
    }
    sodium_memzero(&secrets, sizeof secrets);
    free(join.worker);
    return err;
}
