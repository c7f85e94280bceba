#include "node/core/upgrade.h"

#include <stdio.h>
#include <stdlib.h>

#include "actors/system/members.h"
#include "actors/system/system.h"
#include "actors/versions.h"
#include "actors/window.h"
#include "node/core/damage.h"
#include "node/core/metrics.h"

enum { RELEASE_BYTES = 33 };

struct upgrade {
    atomic_uint version;   /* of the cluster */
    atomic_uint outdated;  /* the version that this node would need; 0: the node is not outdated */
    atomic_bool known;     /* the row was read */
    pthread_mutex_t mutex; /* protects the members below */
    struct buf members;    /* as in the row */
    bool held;             /* also from the row */
    unsigned release_version;
    char release[RELEASE_BYTES]; /* a release that knows release_version */
    int partition;               /* the partition that met an unknown entry; -1: a peer said so */
    uint64_t index;
};

static struct upgrade *upgrade_of(const struct node *node)
{
    return module_state(node, &upgrade_module);
}

static void *upgrade_new(struct node *node)
{
    (void)node;
    struct upgrade *upgrade = mem_zalloc(sizeof *upgrade);
    atomic_init(&upgrade->version, 1);
    CHECK(pthread_mutex_init(&upgrade->mutex, NULL) == 0);
    return upgrade;
}

static void upgrade_free(void *state)
{
    struct upgrade *upgrade = state;
    (void)pthread_mutex_destroy(&upgrade->mutex);
    buf_free(&upgrade->members);
    free(upgrade);
}

static void lock(struct upgrade *upgrade)
{
    CHECK(pthread_mutex_lock(&upgrade->mutex) == 0);
}
static void unlock(struct upgrade *upgrade)
{
    CHECK(pthread_mutex_unlock(&upgrade->mutex) == 0);
}

/* ---- the gate ---- */

unsigned upgrade_version(const struct node *node)
{
    return atomic_load_explicit(&upgrade_of(node)->version, memory_order_relaxed);
}

void upgrade_learn(struct node *node, unsigned version)
{
    unsigned known = upgrade_version(node);
    while (known < version && !atomic_compare_exchange_weak(&upgrade_of(node)->version, &known, version)) {
    }
}

void upgrade_met(struct node *node, const struct link_hello *peer)
{
    struct upgrade *upgrade = upgrade_of(node);
    lock(upgrade);
    if (peer->version > version_own() && peer->version > upgrade->release_version) {
        upgrade->release_version = peer->version;
        (void)snprintf(upgrade->release, sizeof upgrade->release, "%s", peer->software);
    }
    unlock(upgrade);
    upgrade_learn(node, peer->needs);
    if (peer->needs > version_own()) {
        upgrade_outdated(node, peer->needs, -1, 0);
    }
}

enum err upgrade_check(const struct node *node, unsigned needed)
{
    if (upgrade_is_outdated(node)) {
        return ERR_OUTDATED;
    }
    return needed > upgrade_version(node) || upgrade_is_below_window(node) ? ERR_UPGRADING : OK;
}

/* ---- a cluster that is too old ---- */

/* A node with corrupt data may not be able to read its version. It writes nothing, and serves what it still can. */
bool upgrade_is_below_window(const struct node *node)
{
    return UNLIKELY(upgrade_version(node) < WINDOW_VERSION) && !damage_any(node->damage);
}

bool upgrade_is_waiting(const struct node *node)
{
    return upgrade_is_below_window(node) && !upgrade_is_unknown(node);
}

static bool raises_version(const struct op *op)
{
    return op == kind_op(&system_kind, SYSTEM_MEMBERS) || op == kind_op(&system_kind, SYSTEM_HOLD) ||
           op == kind_op(&system_kind, SYSTEM_FINISH_UPGRADE);
}

enum err upgrade_check_op(const struct node *node, const struct op *op, unsigned needed)
{
    enum err err = upgrade_check(node, needed);
    return err == ERR_UPGRADING && raises_version(op) ? OK : err;
}

bool upgrade_awaits_finish(const struct node *node)
{
    struct upgrade *upgrade = upgrade_of(node);
    lock(upgrade);
    bool awaits = upgrade->held && system_members_lowest(buf_bytes(&upgrade->members)).version >= WINDOW_VERSION;
    unlock(upgrade);
    return awaits && upgrade_is_below_window(node);
}

void upgrade_say_below_window(const struct node *node, struct buf *out)
{
    const char *old = version_first_release(upgrade_version(node)), *last = version_first_release(WINDOW_VERSION);
    if (upgrade_is_unknown(node)) {
        buf_add_lit(out, "the cluster has not agreed on its version yet");
    } else if (upgrade_awaits_finish(node)) {
        buf_printf(out,
                   "the cluster is held at belfry %s, which is too old for %s: run `belfry upgrade finish`, or roll "
                   "this node back",
                   old, version_release());
    } else {
        buf_printf(out,
                   "the cluster is still at belfry %s, which is too old for %s: install %s first, or upgrade all nodes "
                   "at once",
                   old, version_release(), last);
    }
}

/* ---- a binary that is too old ---- */

void upgrade_outdated(struct node *node, unsigned version, int partition, uint64_t index)
{
    struct upgrade *upgrade = upgrade_of(node);
    lock(upgrade);
    if (atomic_load(&upgrade->outdated) == 0 || (upgrade->partition < 0 && partition >= 0)) {
        upgrade->partition = partition;
        upgrade->index = index;
        atomic_store(&upgrade->outdated, version);
    }
    unlock(upgrade);
    atomic_store(&node->leaving, true);
    atomic_store(&node->draining, true);
}

bool upgrade_is_outdated(const struct node *node)
{
    return atomic_load_explicit(&upgrade_of(node)->outdated, memory_order_relaxed) != 0;
}

void upgrade_say_outdated(const struct node *node, struct buf *out)
{
    struct upgrade *upgrade = upgrade_of(node);
    lock(upgrade);
    if (upgrade->partition >= 0) {
        buf_printf(out, "entry %llu of partition %d", (unsigned long long)upgrade->index, upgrade->partition);
    } else {
        buf_add_lit(out, "the cluster");
    }
    bool known = upgrade->release_version >= atomic_load(&upgrade->outdated);
    buf_printf(out, " needs %s%s, this is %s: start the newer release; the data is intact",
               known ? "belfry " : "a later release", known ? upgrade->release : "", version_release());
    unlock(upgrade);
}

/* ---- the agreed version ---- */

void upgrade_learn_row(struct node *node, const struct system_members *row)
{
    struct upgrade *upgrade = upgrade_of(node);
    lock(upgrade);
    upgrade->members.len = 0;
    buf_add_bytes(&upgrade->members, row->members);
    upgrade->held = row->held;
    if (row->version > upgrade->release_version) {
        upgrade->release_version = (unsigned)row->version;
        (void)snprintf(upgrade->release, sizeof upgrade->release, "%.*s", (int)row->release.len,
                       (const char *)row->release.ptr);
    }
    unlock(upgrade);
    if (row->version > upgrade_version(node)) {
        log_text(node->log, LOG_INFO, "cluster upgraded", "all nodes support belfry %.*s", (int)row->release.len,
                 (const char *)row->release.ptr);
    }
    upgrade_learn(node, (unsigned)row->version);
    if (row->version > version_own()) {
        upgrade_outdated(node, (unsigned)row->version, -1, 0);
    }
    atomic_store(&upgrade_of(node)->known, true);
}

void upgrade_notice(struct node *node, struct bytes packed)
{
    struct system_members row = {0};
    if (field_unpack(system_members_fields, packed, &row) == OK) {
        upgrade_learn_row(node, &row);
    }
}

bool upgrade_is_unknown(const struct node *node)
{
    return !atomic_load(&upgrade_of(node)->known);
}

bool upgrade_members(const struct node *node, struct buf *out)
{
    struct upgrade *upgrade = upgrade_of(node);
    lock(upgrade);
    buf_add_bytes(out, buf_bytes(&upgrade->members));
    bool held = upgrade->held;
    unlock(upgrade);
    return held;
}

static void add_metrics(struct node *node, struct buf *out)
{
    metrics_single(out, "belfry_upgrade_pending", "gauge",
                   "1 while features of this release wait until all nodes are known to run it.",
                   upgrade_version(node) < version_own());
}

struct module upgrade_module = {.create = upgrade_new, .destroy = upgrade_free, .metrics = add_metrics};
