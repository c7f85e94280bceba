/* Keeps what this process knows of copies, and explains it. */
#include "node/membership/twins.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/base/host_port.h"
#include "node/core/metrics.h"
#include "node/membership/members.h"
#include "node/membership/twin_rule.h"
#include "node/membership/write_marks.h"
#include "node/partition/partition.h"
#include "node/peers/address_book.h"
#include "node/peers/runs.h"

#define MANUAL "docs/operations/recovery.md#copied-directories"

enum {
    KNOWN_MS = 6 * LIMIT_PEER_RETRY_MS, /* a process that was not met for so long has gone */
    CONTEST_MS_MAX = 5000               /* more than the age of any hello */
};

struct twins {
    atomic_bool has_yielded;
    atomic_bool is_outvoted; /* the members that refuse it leave it no majority, for now */
    pthread_mutex_t mutex;   /* protects the members below; times are by the boot clock, and 0 is never */
    uint64_t winner;         /* the run to which this one has yielded */
    bool has_own_writes;     /* that the winner lacks */
    char refuser[LINK_ADDRESS_BYTES];
    char other[LINK_ADDRESS_BYTES]; /* of the copy that was met last */
    int64_t other_ms;
    uint64_t rival; /* the twin that was met last, of those that had not yielded */
    int64_t contested_since_ms, contested_ms;
};

static struct twins *twins_of(const struct node *node)
{
    return module_state(node, &twins_module);
}

static struct twins *lock(const struct node *node)
{
    struct twins *twins = twins_of(node);
    CHECK(pthread_mutex_lock(&twins->mutex) == 0);
    return twins;
}

static void unlock(struct twins *twins)
{
    CHECK(pthread_mutex_unlock(&twins->mutex) == 0);
}

static bool is_recent(const struct node *node, int64_t at_ms)
{
    return at_ms != 0 && clock_boot_ms(node->clock) - at_ms < KNOWN_MS;
}

/* An address that a peer has sent is shown on pages. */
static void set_address(char out[LINK_ADDRESS_BYTES], const char *address)
{
    struct host_port parsed;
    char unused[8];
    (void)snprintf(out, LINK_ADDRESS_BYTES, "%s",
                   host_port_parse(address, &parsed, unused, sizeof unused) ? address : "an unknown address");
}

static void log_refusal(struct node *node)
{
    struct buf text = {0};
    if (twins_explain_refusal(node, &text)) {
        log_text(node->log, LOG_ERROR, "rejecting requests: the data directory is a copy, or was rolled back", "%.*s",
                 (int)text.len, (const char *)text.ptr);
    }
    buf_free(&text);
}

void twins_note(struct node *node, const char *address)
{
    struct twins *twins = lock(node);
    set_address(twins->other, address);
    twins->other_ms = clock_boot_ms(node->clock);
    unlock(twins);
}

/* ---- two processes of one node ---- */

/* Returns for how long the decision has been open. The caller holds the mutex. */
static int64_t contest(const struct node *node, struct twins *twins)
{
    int64_t now_ms = clock_boot_ms(node->clock);
    if (!is_recent(node, twins->contested_ms) || twins->contested_since_ms == 0) {
        twins->contested_since_ms = now_ms;
    }
    twins->contested_ms = now_ms;
    return now_ms - twins->contested_since_ms < CONTEST_MS_MAX ? now_ms - twins->contested_since_ms : CONTEST_MS_MAX;
}

/* Twins that start together may yield to each other, or in a circle. So each follows its winner's choice, which
 * shortens a circle to two, and of those the higher run goes on. The caller holds the mutex. */
static void follow_winner(struct twins *twins, const struct link_hello *self, const struct link_hello *winner)
{
    twins->has_own_writes = twin_has_own_writes(self, winner);
    set_address(twins->refuser, winner->address);
    if (winner->yielded_to != 0 && winner->yielded_to != self->run) {
        twins->winner = winner->yielded_to;
    } else if (winner->yielded_to == self->run && self->run > winner->run) {
        twins->winner = 0;
        atomic_store(&twins->has_yielded, false);
    }
}

void twins_met(struct node *node, const struct link_hello *own, const struct link_hello *twin, bool dialed)
{
    struct link_hello self = *own;
    bool yields = false;
    twins_tell(node, &self);
    twins_note(node, twin->address);
    struct twins *twins = lock(node);
    if (atomic_load(&twins->has_yielded)) {
        if (twin->run == twins->winner) {
            follow_winner(twins, &self, twin);
        }
    } else if (twin->gave_way && twin->run == twins->rival) {
        twins->contested_since_ms = 0;
    } else if (!twin->gave_way) {
        twins->rival = twin->run;
        yields = twin_yields(&self, twin, (struct twin_meeting){dialed, contest(node, twins)});
    }
    if (yields) {
        twins->winner = twin->run;
        follow_winner(twins, &self, twin);
        atomic_store(&twins->has_yielded, true);
    }
    unlock(twins);
    if (yields) {
        log_refusal(node);
    }
}

void twins_tell(struct node *node, struct link_hello *own)
{
    write_marks_tell(node, own);
    own->uptime_ms = 1 + clock_boot_ms(node->clock) - node->boot_ms;
    struct twins *twins = lock(node);
    own->yielded_to = twins->winner;
    unlock(twins);
}

bool twins_has_yielded(const struct node *node)
{
    return atomic_load_explicit(&twins_of(node)->has_yielded, memory_order_relaxed);
}

bool twins_is_contested(struct node *node)
{
    struct twins *twins = lock(node);
    bool is_contested = twins->contested_since_ms != 0 && is_recent(node, twins->contested_ms);
    unlock(twins);
    return is_contested;
}

/* ---- refusals ---- */

static bool believes(struct node_worker *worker, const struct peer_dial *dial, const struct run_refusal *refusal)
{
    struct node *node = worker->node;
    return twin_believes((struct twin_refusal){
        .is_alone = members_count(node->members) == 1 && members_is_in(node->members, node->replica),
        .is_established = runs_is_recorded(node->runs, worker->peers->hello.run) && partition_is_in_contact(node),
        .is_named = peer_dial_replica(dial) == 0,
        .is_from_member = runs_is_recorded(node->runs, refusal->run),
        .is_for_lost_log = refusal->is_for_lost_log});
}

static void set_refuser(struct node *node, const struct peer_dial *dial)
{
    struct twins *twins = lock(node);
    set_address(twins->refuser, peer_dial_address(dial));
    unlock(twins);
}

static void give_up(struct node *node, const struct peer_dial *dial)
{
    if (runs_is_copy(node->runs) || twins_has_yielded(node)) {
        return;
    }
    set_refuser(node, dial);
    if (members_count(node->members) == 1) {
        atomic_store(&twins_of(node)->has_yielded, true); /* it needs no peer for a write, so refusals stop none */
    }
    runs_set_copy(node->runs);
    log_refusal(node);
}

void twins_check_dials(struct node_worker *worker)
{
    struct node *node = worker->node;
    const struct peer_dial *last = NULL;
    unsigned refusers = 0, members = members_count(node->members);
    peer_net_each(link, worker->peers)
    {
        const struct peer_dial *dial = peer_dial_of(link);
        struct run_refusal refusal;
        if (!runs_read_refusal(peer_dial_reason(dial), &refusal)) {
            continue;
        }
        if (believes(worker, dial, &refusal)) {
            give_up(node, dial);
            continue;
        }
        twins_note(node, peer_dial_address(dial));
        if (runs_distrust(node->runs, refusal.run)) {
            peers_forget_address(node->peers, peer_dial_replica(dial), peer_dial_address(dial));
        }
        if (members_is_in(node->members, peer_dial_replica(dial))) {
            refusers++;
            last = dial;
        }
    }
    /* Members that have all restarted since the copy look like clones themselves, so this verdict is not final. */
    bool is_outvoted = last != NULL && 2 * refusers >= members && !partition_is_in_contact(node);
    if (is_outvoted) {
        set_refuser(node, last);
    }
    if (!atomic_exchange(&twins_of(node)->is_outvoted, is_outvoted) && is_outvoted) {
        log_refusal(node);
    }
}

/* ---- reports ---- */

bool twins_explain_refusal(struct node *node, struct buf *out)
{
    if (!twins_has_yielded(node) && !runs_is_copy(node->runs) && !atomic_load(&twins_of(node)->is_outvoted)) {
        return false;
    }
    struct twins *twins = lock(node);
    if (twins->winner != 0) {
        buf_printf(out, "Another process runs as this node, at %s, and has precedence: a data directory was copied. ",
                   twins->refuser);
    } else {
        buf_printf(out, "Another process has run as this node%s%s: the data directory is a copy, or was rolled back. ",
                   twins->refuser[0] != 0 ? ", according to " : "", twins->refuser);
    }
    buf_add_str(out, twins->has_own_writes
                         ? "This one has writes that the other lacks, so keep its data: run `belfry backup`, or "
                           "restart it without the other in --join. See " MANUAL "."
                         : "Stop this one, move its data directory away, and start it with an empty one. Keep the old "
                           "directory unless you know that it has no writes of its own.");
    unlock(twins);
    return true;
}

bool twins_advise(struct node *node, struct buf *out)
{
    struct twins *twins = lock(node);
    bool is_known = is_recent(node, twins->other_ms);
    if (is_known) {
        buf_printf(out,
                   "The process at %s has the id of a node of this cluster, but another history: a data directory was "
                   "copied. Keep the data of both. Stop the copy, or give it a --join of its own: see " MANUAL ".",
                   twins->other);
    }
    unlock(twins);
    return is_known;
}

static void write_metrics(struct node *node, struct buf *out)
{
    struct buf unused = {0};
    metrics_single(out, "belfry_copy_detected", "gauge",
                   "1 when this node, or a process that it meets, runs on a copied data directory.",
                   twins_explain_refusal(node, &unused) || twins_advise(node, &unused));
    buf_free(&unused);
}

static void *create(struct node *node)
{
    struct twins *twins = mem_zalloc(sizeof *twins);
    (void)node;
    CHECK(pthread_mutex_init(&twins->mutex, NULL) == 0);
    return twins;
}

static void destroy(void *state)
{
    struct twins *twins = state;
    (void)pthread_mutex_destroy(&twins->mutex);
    free(twins);
}

struct module twins_module = {.create = create, .destroy = destroy, .metrics = write_metrics};
