#include "node/membership/precedence.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/host_port.h"
#include "node/loop/job_pool.h"
#include "node/membership/members.h"
#include "node/membership/twins.h"
#include "node/partition/partition.h"

enum {
    GAP_MS = 10000, /* an election is shorter, and does not end the time for which a cluster was led */
    WHY_MAX = 512
};
static const char mark[] = "gave-way"; /* a file in the data directory with the text of precedence_why */

struct precedence {
    struct node *node;
    pthread_mutex_t mutex;
    int64_t led_since_ms, led_ms;       /* boot clock; led_ms: when the cluster last had a leader, 0: never */
    unsigned members;                   /* number of nodes in the cluster; 0: not known yet */
    char why[WHY_MAX];                  /* set once */
    struct id met;                      /* the last cluster that gave way to this one */
    char led_other[LINK_ADDRESS_BYTES]; /* a node of another cluster, which has a leader while this one has none */
    int64_t led_other_ms;               /* when the node last met it; 0: never */
    bool awaits;                        /* the node has met a cluster of several that has no leader (yet) */
    struct id continues;                /* the cluster from whose backup this one was restored, or none */
    int64_t continued_ms;               /* for how long this cluster had existed at the start */
    atomic_bool looks_around;           /* takes nothing yet, and first asks whether there is another cluster */
    atomic_bool for_good;               /* it stays so after a restart */
};

static struct precedence *precedence_of(const struct node *node)
{
    return module_state(node, &precedence_module);
}

static void lock(struct precedence *precedence)
{
    CHECK(pthread_mutex_lock(&precedence->mutex) == 0);
}
static void unlock(struct precedence *precedence)
{
    CHECK(pthread_mutex_unlock(&precedence->mutex) == 0);
}

bool precedence_yields(const struct link_hello *self, const struct link_hello *other)
{
    if (other->gave_way) {
        return false;
    }
    if (id_eq(other->continues, self->cluster)) {
        return self->led_ms <= other->continues_ms;
    }
    if (id_eq(self->continues, other->cluster)) {
        return other->led_ms > self->continues_ms;
    }
    if (self->members == 0 || other->members == 0) {
        return false;
    }
    if (other->led_ms == 0) {
        return false; /* perhaps the rest of a dead cluster */
    }
    if ((self->members == 1) != (other->members == 1)) {
        return self->members == 1;
    }
    return memcmp(&self->cluster, &other->cluster, sizeof self->cluster) > 0; /* ids sort by time */
}

void precedence_open(struct node *node)
{
    struct precedence *precedence = precedence_of(node);
    char path[PATH_MAX];
    struct buf text = {0};
    precedence->node = node;
    CHECK(pthread_mutex_init(&precedence->mutex, NULL) == 0);
    if (node->partitions[0].group != NULL) { /* needed to judge the first node that answers */
        struct raft_group_members members;
        raft_group_members(node->partitions[0].group, &members);
        precedence->members = raft_group_members_find(&members, node->replica) == NULL ? 0 : members.len;
    }
    disk_path(node->config.data, mark, path);
    if (disk_load(disk_posix(), path, WHY_MAX - 1, &text) == OK) {
        (void)snprintf(precedence->why, sizeof precedence->why, "%.*s", (int)text.len, (const char *)text.ptr);
        log_text(node->log, LOG_ERROR, "rejecting requests: another cluster has precedence", "%s", precedence->why);
    }
    buf_free(&text);
    atomic_store(&precedence->for_good, precedence->why[0] != 0);
    atomic_store(&node->gave_way, precedence->why[0] != 0);
}

void precedence_continue(struct node *node, struct id cluster, int64_t since_ms)
{
    precedence_of(node)->continues = cluster;
    precedence_of(node)->continued_ms = since_ms;
}

void precedence_look_around(struct node *node)
{
    atomic_store(&precedence_of(node)->looks_around, true);
}

bool precedence_looks_around(const struct node *node)
{
    return atomic_load(&precedence_of(node)->looks_around);
}

bool precedence_is_waiting(const struct node *node)
{
    return precedence_looks_around(node) && !atomic_load(&node->gave_way) && !twins_has_yielded(node);
}

static void precedence_free(void *state)
{
    struct precedence *precedence = state;
    (void)pthread_mutex_destroy(&precedence->mutex);
    free(precedence);
}

/* ---- giving way ---- */

struct keep_job {
    struct job job;
    struct node *node;
    char why[WHY_MAX];
};

static void keep_mark(struct job *job)
{
    struct keep_job *keep = container_of(job, struct keep_job, job);
    if (disk_replace(disk_posix(), keep->node->config.data, mark, bytes_str(keep->why)) != OK) {
        log_text(keep->node->log, LOG_ERROR, "cannot persist the fencing: it ends at the next start",
                 "%s/%s cannot be written", keep->node->config.data, mark);
    }
    free(keep);
}

/* Keeps the decision over restarts. Only for a cluster and its restored copy; for other clusters a restart decides
 * anew. */
static void keep(struct node *node, const char *why)
{
    if (node->io_thread != NULL) {
        struct keep_job *keep = mem_zalloc(sizeof *keep);
        keep->job.work = keep_mark;
        keep->node = node;
        (void)snprintf(keep->why, sizeof keep->why, "%s", why);
        CHECK(job_submit(node->io_thread, &keep->job));
    }
}

static const char *describe(const struct link_hello *self, const struct link_hello *other)
{
    if (id_eq(other->continues, self->cluster)) {
        return "belongs to another cluster, which was restored from a backup of this one and continues it";
    }
    if (id_eq(self->continues, other->cluster)) {
        return "belongs to another cluster, of which this one is a restored copy, and which was never lost";
    }
    return self->members == 1 && other->members > 1
               ? "belongs to another cluster with several nodes, and this node is alone in its own"
               : "belongs to another cluster, which is older";
}

/* Precedence does not tell which of two unrelated clusters has the data that matters: the winner may be empty. And a
 * restored cluster may have yielded to the remains of the one that it was to replace. */
static const char *advice_for(const struct node *node, bool are_copies)
{
    bool is_replaced = are_copies && id_is_none(precedence_of(node)->continues);
    return is_replaced ? "move its data away, and start it with an empty data directory to join that cluster"
                       : "keep its data, which that cluster may lack, and see docs/operations/recovery.md#split-brain "
                         "to choose between the two";
}

const char *precedence_advice(struct node *node)
{
    return advice_for(node, precedence_is_for_good(node));
}

static void give_way(struct node *node, bool for_good, const char *address, const char *what)
{
    struct precedence *precedence = precedence_of(node);
    struct host_port parsed;
    char unused[8];
    lock(precedence);
    bool first = precedence->why[0] == 0;
    if (first) {
        (void)snprintf(precedence->why, sizeof precedence->why, "%.200s %s: this node is fenced; %s",
                       host_port_parse(address, &parsed, unused, sizeof unused) ? address : "a node", what,
                       advice_for(node, for_good));
        atomic_store(&precedence->for_good, for_good);
    }
    unlock(precedence);
    if (first) {
        atomic_store(&node->gave_way, true);
        log_text(node->log, LOG_ERROR, "rejecting requests: another cluster has precedence", "%s", precedence->why);
        if (for_good) {
            keep(node, precedence->why);
        }
    }
}

/* Logs this once for each cluster, because its nodes call again and again. */
static void say_met(struct node *node, const struct link_hello *peer)
{
    struct precedence *precedence = precedence_of(node);
    lock(precedence);
    bool first = !id_eq(precedence->met, peer->cluster);
    precedence->met = peer->cluster;
    unlock(precedence);
    if (first) {
        log_text(node->log, LOG_WARN, "met a node of another cluster: this cluster has precedence", "%s",
                 peer->address);
    }
}

void precedence_met(struct node *node, const struct link_hello *peer)
{
    struct link_hello self = {.node = node->id, .cluster = node->cluster_id};
    precedence_tell(node, &self);
    if (!self.gave_way && precedence_yields(&self, peer)) {
        bool copies = id_eq(peer->continues, self.cluster) || id_eq(self.continues, peer->cluster);
        give_way(node, copies, peer->address, describe(&self, peer));
    } else if (!self.gave_way && precedence_yields(peer, &self)) {
        say_met(node, peer);
    }
    struct precedence *precedence = precedence_of(node);
    lock(precedence);
    precedence->awaits = precedence->awaits || (peer->members > 1 && peer->led_ms == 0 && !peer->gave_way);
    if (self.led_ms == 0 && peer->led_ms > 0 && !peer->gave_way) {
        (void)snprintf(precedence->led_other, sizeof precedence->led_other, "%s", peer->address);
        precedence->led_other_ms = clock_boot_ms(node->clock);
    }
    unlock(precedence);
}

bool precedence_finds_led(struct node *node, char out_address[LINK_ADDRESS_BYTES])
{
    struct precedence *precedence = precedence_of(node);
    lock(precedence);
    (void)snprintf(out_address, LINK_ADDRESS_BYTES, "%s", precedence->led_other);
    bool lately = precedence->led_other_ms != 0 && clock_boot_ms(node->clock) - precedence->led_other_ms < GAP_MS;
    unlock(precedence);
    return lately;
}

void precedence_follow(struct node *node, const char *address, bool for_good)
{
    if (!atomic_load(&node->gave_way)) {
        give_way(node, for_good, address, "met another cluster that has precedence over this one");
    }
}

bool precedence_is_for_good(struct node *node)
{
    return atomic_load(&precedence_of(node)->for_good);
}

/* ---- descriptions of clusters ---- */

void precedence_heard(struct node *node, const struct link_hello *peer)
{
    struct precedence *precedence = precedence_of(node);
    int64_t now_ms = clock_boot_ms(node->clock);
    lock(precedence);
    if (peer->has_leader && (precedence->led_ms == 0 || now_ms - peer->led_ms < precedence->led_since_ms)) {
        precedence->led_since_ms = now_ms - peer->led_ms;
        precedence->led_ms = now_ms;
    }
    unlock(precedence);
}

void precedence_tend(struct node *node, bool looked, bool late)
{
    struct precedence *precedence = precedence_of(node);
    int64_t now_ms = clock_boot_ms(node->clock);
    unsigned members = members_is_in(node->members, node->replica) ? members_count(node->members) : 0;
    lock(precedence);
    precedence->members = members == 0 ? precedence->members : members;
    if (atomic_load(&node->partitions[0].leader_replica) != 0) {
        bool anew = precedence->led_ms == 0 || now_ms - precedence->led_ms > GAP_MS;
        precedence->led_since_ms = anew ? now_ms : precedence->led_since_ms;
        precedence->led_ms = now_ms;
    }
    looked = looked && !precedence->awaits;
    unlock(precedence);
    if (late || (looked && !twins_is_contested(node))) {
        atomic_store(&precedence_of(node)->looks_around, false);
    }
}

void precedence_tell(struct node *node, struct link_hello *out)
{
    struct precedence *precedence = precedence_of(node);
    int64_t now_ms = clock_boot_ms(node->clock);
    out->continues = precedence_of(node)->continues;
    out->continues_ms =
        id_is_none(precedence_of(node)->continues) ? 0 : now_ms - node->boot_ms + precedence_of(node)->continued_ms;
    lock(precedence);
    out->members = precedence->members;
    out->led_ms =
        precedence->led_ms == 0 || now_ms - precedence->led_ms > GAP_MS ? 0 : now_ms - precedence->led_since_ms;
    unlock(precedence);
    out->gave_way = atomic_load(&node->gave_way) || members_is_retired(node->members) || twins_has_yielded(node);
}

const char *precedence_why(struct node *node)
{
    if (atomic_load(&node->gave_way)) {
        return precedence_of(node)->why;
    }
    if (twins_has_yielded(node)) {
        return "another process runs as this node, and has precedence: /readyz says what to do";
    }
    return atomic_load(&precedence_of(node)->looks_around)
               ? "this single node is checking whether the nodes in --join form another cluster: start them, even "
                 "if they are empty; if they are gone for good and nothing replaces them, start it without --join"
               : NULL;
}

struct module precedence_module = {.size = sizeof(struct precedence), .destroy = precedence_free};
