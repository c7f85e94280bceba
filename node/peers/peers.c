#include "node/peers/peers.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/versions.h"
#include "node/core/damage.h"
#include "node/core/sealed.h"
#include "node/peers/detour.h"
#include "node/peers/own_address.h"
#include "node/peers/peer_metrics.h"
#include "node/peers/runs.h"

enum {
    OWN_NAME_MS = 3000,   /* how long a start waits for names, to find this node's own */
    LOOK_AROUND_MS = 2500 /* then a node without an answer or a leader counts as gone */
};

_Static_assert(CONFIG_PEERS >= LIMIT_PEERS * (LINK_ADDRESS_BYTES + 1), "--join can name every node");

/* An address of --join, and the replica that answered there last. */
struct named {
    char address[LINK_ADDRESS_BYTES];
    uint64_t replica;
};

struct links {
    const struct peers_policy *policy;
    struct resolver *resolver; /* looks up the peers' names; its own lock */
    char advertise[CONFIG_TEXT];
    struct peer_net **nets; /* those of all workers */
    /* For the first worker only. */
    struct named named[LIMIT_PEERS];
    unsigned named_len;
    bool looked;         /* all of `named` have answered or failed */
    bool is_listed;      /* --join names this node too */
    int64_t answered_ms; /* when the first of `named` answered; 0: none has */
};

static struct links *links_of(const struct node *node)
{
    return module_state(node, &links_module);
}

static enum err met(void *ctx, const struct link_hello *peer, bool dialed, char *why)
{
    struct node_worker *worker = ctx;
    return links_of(worker->node)->policy->met(worker, peer, dialed, why);
}

static void on_message(void *ctx, const struct link_hello *from, uint8_t type, struct bytes body)
{
    messages_take(ctx, from, type, body);
}

unsigned peers_dial_all(struct peer_net *net, const struct config *config)
{
    char copy[CONFIG_PEERS], *rest = NULL;
    unsigned dialed = 0;
    (void)snprintf(copy, sizeof copy, "%s", config->join);
    for (char *text = strtok_r(copy, ", ", &rest); text != NULL; text = strtok_r(NULL, ", ", &rest)) {
        peer_net_dial(net, 0, text);
        dialed++;
    }
    return dialed;
}

/* Lists the addresses of --join, without this node's own. */
static void name_all(struct node *node)
{
    struct links *links = links_of(node);
    char copy[CONFIG_PEERS], *rest = NULL;
    (void)snprintf(copy, sizeof copy, "%s", node->config.join);
    for (char *text = strtok_r(copy, ", ", &rest); text != NULL; text = strtok_r(NULL, ", ", &rest)) {
        if (strcmp(text, links->advertise) == 0) {
            links->is_listed = true;
        } else if (links->named_len < LIMIT_PEERS) {
            struct named *named = &links->named[links->named_len++];
            (void)snprintf(named->address, sizeof named->address, "%s", text);
        }
    }
}

enum err peers_open(struct node *node, const struct peers_policy *policy, char *why, size_t why_cap)
{
    struct links *links = links_of(node);
    struct link_hello hello = {.node = node->id,
                               .cluster = node->cluster_id,
                               .run = random_u64(&node->workers[0].worker.random) | 1,
                               .partitions = node->data_partitions,
                               .workers = node->workers_len,
                               .version = version_own(),
                               .election_ms = (uint32_t)node->config.election_timeout_ms};
    char bound[LINK_ADDRESS_BYTES];
    unsigned port = 0;
    if (!damage_any(node->damage)) {
        (void)snprintf(why, why_cap, "the file %.300s/run cannot be read or written", node->config.data);
        TRY(runs_begin(node, &hello));
    }
    links->policy = policy;
    links->nets = mem_zalloc(node->workers_len * sizeof(struct peer_net *));
    (void)snprintf(hello.software, sizeof hello.software, "%s", version_release());
    for (unsigned w = 0; w < node->workers_len; w++) {
        struct node_worker *worker = &node->workers[w];
        struct peer_net_handler handler = {met, on_message, worker};
        worker->peers = mem_zalloc(sizeof *worker->peers);
        peer_net_init(worker->peers, &worker->worker, &hello, sealed_secrets(node), &handler);
        links->nets[w] = worker->peers;
    }
    TRY(own_address_bind(&node->config, links->resolver, bound, why, why_cap));
    (void)snprintf(why, why_cap, "cannot listen for peers on %.200s", node->config.peer_listen);
    TRY(peer_net_listen(node->workers[0].peers, bound, links->nets, node->workers_len, &port));
    TRY(own_address_find(&node->config, links->resolver, port, OWN_NAME_MS, links->advertise, why, why_cap));
    for (unsigned w = 0; w < node->workers_len; w++) {
        struct peer_net *net = node->workers[w].peers;
        net->resolver = links->resolver;
        (void)snprintf(net->hello.address, sizeof net->hello.address, "%s", links->advertise);
        policy->tell(node, &net->hello);
        peer_net_start(net);
    }
    name_all(node);
    return OK;
}

/* ---- a worker's links ---- */

/* Finds the node at an address of --join: the one that answered there last, or else the one that the book has there. 0:
 * not known yet. */
static uint64_t find_tenant(struct peer_net *net, const struct named *named, const struct peer_entry *list,
                            unsigned len)
{
    uint64_t tenant = 0;
    for (unsigned i = 0; i < len; i++) {
        const struct peer_dial *dial = peer_net_find(net, list[i].replica);
        uint64_t answered = dial == NULL ? 0 : peer_dial_answered(dial);
        bool moved = answered != 0 && answered != list[i].replica;
        if (list[i].replica == named->replica && list[i].address[0] != 0) {
            return named->replica;
        }
        if (strcmp(list[i].address, named->address) == 0 && !moved) {
            tenant = list[i].replica;
        }
    }
    return tenant;
}

/* The groups know the members' addresses. But a node that has just joined has no group yet, and addresses change. So an
 * address of --join is dialed whenever the book has no node there. Returns true if all have answered or failed. */
static bool tend_named(struct node_worker *worker, const struct peer_entry *list, unsigned len)
{
    struct links *links = links_of(worker->node);
    struct peer_net *net = worker->peers;
    bool looked = true;
    for (unsigned i = 0; i < links->named_len; i++) {
        struct named *named = &links->named[i];
        struct peer_dial *dial = peer_net_find_any(net, named->address);
        named->replica = dial != NULL && peer_dial_answered(dial) != 0 ? peer_dial_answered(dial) : named->replica;
        uint64_t tenant = find_tenant(net, named, list, len);
        struct peer_dial *other = tenant == 0 ? NULL : peer_net_find(net, tenant);
        /* A node may join this one before it answers the dial to its address. Then only its member link comes up. */
        bool has_answered = named->replica != 0 || (other != NULL && peer_dial_is_up(other));
        if (has_answered && links->answered_ms == 0) {
            links->answered_ms = clock_boot_ms(worker->node->clock);
        }
        looked = looked && (has_answered || (dial != NULL && peer_dial_reason(dial)[0] != 0));
        if (tenant == 0) {
            if (dial == NULL) {
                peer_net_dial(net, 0, named->address);
            }
            continue;
        }
        if (dial != NULL && tenant != 0 && (other == NULL || (peer_dial_is_up(dial) && !peer_dial_is_up(other)))) {
            if (other != NULL) {
                peer_net_hang_up(other);
            }
            peer_dial_keep(dial, tenant);
        } else if (dial != NULL) {
            peer_net_hang_up(dial);
        }
    }
    return looked;
}

static void peers_sync(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct peer_net *net = worker->peers;
    struct peer_entry list[LIMIT_PEERS];
    bool first = worker->worker.index == 0;
    links_of(node)->policy->tell(node, &net->hello);
    unsigned len = peers_list(node->peers, first ? net : NULL, list);
    if (first) {
        links_of(node)->policy->check_dials(worker);
        links_of(node)->looked = tend_named(worker, list, len);
    }
    for (unsigned i = 0; i < len; i++) {
        if (list[i].address[0] != 0) {
            peer_net_dial(net, list[i].replica, list[i].address);
        }
    }
    struct list *next;
    for (struct list *link = net->dials.next; link != &net->dials; link = next) {
        struct peer_dial *dial = peer_dial_of(link);
        bool wanted = false;
        next = link->next;
        for (unsigned i = 0; i < len; i++) {
            wanted = wanted || list[i].replica == peer_dial_replica(dial);
        }
        wanted = wanted || peer_dial_replica(dial) == 0; /* tend_named takes care of those */
        if (!wanted || runs_is_copy(worker->node->runs)) {
            peer_net_hang_up(dial);
        }
    }
    if (worker->runs_seen != runs_changes(worker->node->runs)) {
        worker->runs_seen = runs_changes(worker->node->runs);
        peer_net_meet_again(net);
    }
    detour_tend(worker);
}

void peers_tick(struct node_worker *worker)
{
    if (worker->peers->broken) {
        worker->peers->broken = false;
        detour_tend(worker);
    }
}

bool peers_reach_straight(struct node_worker *worker, uint64_t replica)
{
    const struct peer_dial *dial = peer_net_find(worker->peers, replica);
    return dial != NULL && peer_dial_is_up(dial) && !detour_is_better(worker, replica);
}

bool peers_send(struct node_worker *worker, uint64_t replica, uint8_t type, struct bytes body)
{
    if (runs_is_copy(worker->node->runs)) {
        return false;
    }
    if (!peers_reach_straight(worker, replica) && detour_send(worker, replica, type, body)) {
        return true;
    }
    struct peer_dial *dial = peer_net_find(worker->peers, replica);
    return dial != NULL && peer_dial_is_up(dial) &&
           messages_may_pass(worker->node, type, replica, peer_dial_peer(dial)->run) &&
           peer_net_send(worker->peers, dial, type, body);
}

bool peers_send_parts(struct node_worker *worker, uint64_t replica, uint8_t type, const struct parts *body)
{
    if (body->borrowed_len == 0) {
        return peers_send(worker, replica, type, buf_bytes(&body->copied));
    }
    struct peer_dial *dial = peer_net_find(worker->peers, replica);
    if (peers_reach_straight(worker, replica)) {
        return !runs_is_copy(worker->node->runs) &&
               messages_may_pass(worker->node, type, replica, peer_dial_peer(dial)->run) &&
               peer_net_send_parts(dial, type, body);
    }
    struct buf whole = {0};
    parts_join(body, &whole);
    bool sent = peers_send(worker, replica, type, buf_bytes(&whole));
    buf_free(&whole);
    return sent;
}

bool peers_send_urgent(struct node_worker *worker, uint64_t replica, uint8_t type, struct bytes body)
{
    struct peer_dial *dial = peer_net_find(worker->peers, replica);
    struct peer_dial *control = peers_reach_straight(worker, replica) ? peer_dial_control(dial) : NULL;
    if (control == NULL) {
        return peers_send(worker, replica, type, body);
    }
    return !runs_is_copy(worker->node->runs) &&
           messages_may_pass(worker->node, type, replica, peer_dial_peer(control)->run) &&
           peer_net_send(worker->peers, control, type, body);
}

bool peers_have_room(struct node_worker *worker, uint64_t replica, enum peers_priority priority)
{
    size_t queued_max = priority == PEERS_FOREGROUND ? 8 << 20 : 256 << 10;
    struct peer_dial *dial = peers_reach_straight(worker, replica) ? NULL : detour_dial(worker, replica);
    if (dial != NULL && priority == PEERS_BACKGROUND && detour_is_new(worker, replica)) {
        return false; /* it would delay the writes between this node and the third one */
    }
    return peer_dial_has_room(dial != NULL ? dial : peer_net_find(worker->peers, replica), queued_max);
}

bool peers_reach(struct node_worker *worker, uint64_t replica)
{
    const struct peer_dial *dial = peer_net_find(worker->peers, replica);
    return (dial != NULL && peer_dial_is_up(dial)) || detour_is_there(worker, replica);
}

bool peers_reach_since(struct node_worker *worker, uint64_t replica, int64_t ms)
{
    const struct peer_dial *dial = peer_net_find(worker->peers, replica);
    return dial != NULL && peer_dial_is_up(dial) && clock_boot_ms(worker->node->clock) - peer_dial_up_ms(dial) >= ms;
}

size_t peers_list_up(struct node_worker *worker, uint64_t out[LIMIT_PEERS])
{
    size_t len = 0;
    peer_net_each(link, worker->peers)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        uint64_t replica = peer_dial_replica(dial);
        if (len < LIMIT_PEERS && (peer_dial_is_up(dial) || (replica != 0 && detour_is_there(worker, replica)))) {
            out[len++] = replica;
        }
    }
    return len;
}

void peers_broadcast(struct node_worker *worker, uint8_t type, struct bytes body)
{
    uint64_t up[LIMIT_PEERS];
    for (size_t len = peers_list_up(worker, up), i = 0; i < len; i++) {
        (void)peers_send(worker, up[i], type, body);
    }
}

bool peers_have_looked(const struct node *node, bool *out_late)
{
    const struct links *links = links_of(node);
    /* A node that --join does not list is meant to join the others, so their silence decides nothing. */
    bool needs_answer = !links->is_listed && !node->config.found;
    bool may_decide = !needs_answer || links->answered_ms != 0;
    int64_t since_ms = needs_answer ? links->answered_ms : node->boot_ms;
    *out_late = may_decide && clock_boot_ms(node->clock) - since_ms > LOOK_AROUND_MS;
    return may_decide && links->looked;
}

const char *peers_own_address(const struct node *node)
{
    return links_of(node)->advertise;
}

bool peers_are_named(const struct node *node)
{
    return links_of(node)->named_len > 0;
}

struct resolver *peers_resolver(const struct node *node)
{
    return links_of(node)->resolver;
}

static void *create(struct node *node)
{
    struct links *links = mem_zalloc(sizeof *links);
    (void)node;
    links->resolver = resolver_new(NULL);
    return links;
}

static void destroy(void *state)
{
    struct links *links = state;
    resolver_free(links->resolver);
    free(links->nets);
    free(links);
}

struct module links_module = {
    .create = create, .destroy = destroy, .worker_tick = peers_sync, .metrics = peer_metrics_write};
