/* Exchanges hash histories with the other members of each partition, and keeps a verdict on each member. */
#include "node/membership/replica_check.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/core/identity.h"
#include "node/core/metrics.h"
#include "node/membership/hash_history.h"
#include "node/membership/members.h"
#include "node/partition/halt.h"
#include "node/peers/bodies.h"
#include "node/peers/peers.h"
#include "node/peers/runs.h"
#include "storage/state_drop.h"
#include "storage/state_overlays.h"

enum { PEER_HASHES = MODULE_MESSAGE_FIRST + 41, REPORT_INTERVAL_MS = 5000 };

struct hash_item {
    struct fieldset set;
    int64_t index, hash;
};
static const struct field hash_item_fields[] = {FIELD_INT(1, hash_item, index, 1, INT64_MAX, FIELD_REQUIRED),
                                                FIELD_INT(2, hash_item, hash, INT64_MIN, INT64_MAX, FIELD_REQUIRED),
                                                FIELDS_END};

struct hash_report {
    struct fieldset set;
    int64_t partition;
    struct bytes samples; /* of struct hash_item */
};
static const struct field hash_report_fields[] = {
    FIELD_INT(1, hash_report, partition, 0, ID_PARTITION_MAX, FIELD_REQUIRED),
    FIELD_OBJECTS(2, hash_report, samples, hash_item_fields, struct hash_item, 0, 0, FIELD_REQUIRED), FIELDS_END};

struct replica_verdict {
    uint64_t replica;
    uint64_t index;         /* of the latest comparison */
    uint64_t differs_since; /* the index of the first comparison that failed; 0: the latest one passed */
};

struct checked_partition {
    struct hash_history applied; /* up to the newest entry; the state writer's alone, so it takes no lock */
    struct hash_history committed;
    struct replica_verdict verdicts[RAFT_GROUP_MEMBERS_MAX];
    unsigned verdicts_len;
    uint64_t comparisons;
};

struct replica_check {
    pthread_mutex_t mutex;
    int64_t report_due_ms; /* the first worker's */
    struct checked_partition *partitions;
};

extern struct module replica_check_module;

static struct replica_check *lock(const struct node *node)
{
    struct replica_check *check = module_state(node, &replica_check_module);
    CHECK(pthread_mutex_lock(&check->mutex) == 0);
    return check;
}

static void unlock(struct replica_check *check)
{
    CHECK(pthread_mutex_unlock(&check->mutex) == 0);
}

/* ---- this node's hashes ---- */

void replica_check_applied(const struct node *node, struct state *state, unsigned partition, uint64_t index)
{
    struct replica_check *check = module_state(node, &replica_check_module);
    hash_history_add(&check->partitions[partition].applied, index, state_partition_edit(state, partition)->set_hash);
}

static void publish(struct checked_partition *checked, const struct state_partition *metadata)
{
    uint64_t index = state_is_tombstone(metadata) ? 0 : metadata->applied_index;
    if (hash_history_has(&checked->committed, index, metadata->set_hash)) {
        return;
    }
    /* After a start, a snapshot or a drop, the rows are not the result of the entries in the history. */
    if (!hash_history_has(&checked->applied, index, metadata->set_hash)) {
        memset(&checked->applied, 0, sizeof checked->applied);
        hash_history_add(&checked->applied, index, metadata->set_hash);
    }
    checked->committed = checked->applied;
}

void replica_check_committed(const struct node *node, const struct state *state)
{
    struct replica_check *check = lock(node);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        publish(&check->partitions[p], state_applied_metadata(state, p));
    }
    unlock(check);
}

/* A replica that is halted, or has not caught up since its start, may have applied an entry that the others have
 * skipped. A snapshot is about to repair that. */
static bool is_comparable(const struct partition *partition)
{
    return !partition_is_outside(partition) && halt_index(partition) == 0 && partition_behind_ms(partition) >= 0;
}

/* ---- verdicts ---- */

static bool is_member(const struct holders *members, uint64_t replica)
{
    for (unsigned i = 0; i < members->len; i++) {
        if (members->replicas[i] == replica) {
            return true;
        }
    }
    return false;
}

static void forget_former_members(const struct partition *partition, const struct holders *members)
{
    struct replica_check *check = lock(partition->node);
    struct checked_partition *checked = &check->partitions[partition->number];
    unsigned kept = 0;
    for (unsigned i = 0; i < checked->verdicts_len; i++) {
        if (!partition_is_outside(partition) && is_member(members, checked->verdicts[i].replica)) {
            checked->verdicts[kept++] = checked->verdicts[i];
        }
    }
    checked->verdicts_len = kept;
    unlock(check);
}

/* NULL: there is no room until former members are forgotten. */
static struct replica_verdict *find_or_add_verdict(struct checked_partition *checked, uint64_t replica)
{
    for (unsigned i = 0; i < checked->verdicts_len; i++) {
        if (checked->verdicts[i].replica == replica) {
            return &checked->verdicts[i];
        }
    }
    if (checked->verdicts_len == ARRAY_LEN(checked->verdicts)) {
        return NULL;
    }
    checked->verdicts[checked->verdicts_len] = (struct replica_verdict){.replica = replica};
    return &checked->verdicts[checked->verdicts_len++];
}

/* Returns whether the verdict has changed. A growing lag leaves only older indexes in common, which must not undo it.
 */
static bool update_verdict(struct checked_partition *checked, uint64_t replica, uint64_t index, bool differs)
{
    struct replica_verdict *verdict = find_or_add_verdict(checked, replica);
    if (verdict == NULL || index < verdict->index) {
        return false;
    }
    checked->comparisons++;
    verdict->index = index;
    if (differs == (verdict->differs_since != 0)) {
        return false;
    }
    verdict->differs_since = differs ? index : 0;
    return true;
}

static void name_peer(const struct node *node, uint64_t replica, char out[LINK_ADDRESS_BYTES])
{
    if (!peers_address(node->peers, replica, out)) {
        (void)snprintf(out, LINK_ADDRESS_BYTES, "%016llx", (unsigned long long)replica);
    }
}

static void log_verdict(const struct node *node, unsigned partition, uint64_t replica, uint64_t index, bool differs)
{
    char peer[LINK_ADDRESS_BYTES];
    name_peer(node, replica, peer);
    struct log_line line =
        log_begin(node->log, differs ? LOG_ERROR : LOG_WARN, differs ? "replicas differ" : "replicas agree again");
    log_int(&line, "partition", partition);
    log_int(&line, "entry", (int64_t)index);
    log_str(&line, "address", bytes_str(peers_own_address(node)));
    log_str(&line, "peer", bytes_str(peer));
    log_str(&line, "detail", BYTES_LIT("see docs/operations/halted-partitions.md"));
    log_end(&line);
}

static void compare(const struct node *node, unsigned partition, uint64_t replica, const struct hash_history *theirs)
{
    bool differs;
    struct replica_check *check = lock(node);
    struct checked_partition *checked = &check->partitions[partition];
    uint64_t index = hash_history_compare(&checked->committed, theirs, &differs);
    bool has_changed = index != 0 && update_verdict(checked, replica, index, differs);
    unlock(check);
    if (has_changed) {
        log_verdict(node, partition, replica, index, differs);
    }
}

unsigned replica_check_list(const struct node *node, unsigned partition,
                            struct replica_difference out[RAFT_GROUP_MEMBERS_MAX])
{
    uint64_t replicas[RAFT_GROUP_MEMBERS_MAX];
    unsigned len = 0;
    struct replica_check *check = lock(node);
    const struct checked_partition *checked = &check->partitions[partition];
    for (unsigned i = 0; i < checked->verdicts_len; i++) {
        if (checked->verdicts[i].differs_since != 0) {
            replicas[len] = checked->verdicts[i].replica;
            out[len++].index = checked->verdicts[i].differs_since;
        }
    }
    unlock(check);
    for (unsigned i = 0; i < len; i++) {
        name_peer(node, replicas[i], out[i].peer);
    }
    return len;
}

/* ---- reports ---- */

static void encode_report(struct buf *out, unsigned partition, const struct hash_history *history)
{
    struct buf samples = {0};
    for (unsigned k = 0; k < HASH_HISTORY_SLOTS; k++) {
        const struct hash_sample *sample = &history->slots[k];
        if (sample->index != 0) {
            const struct hash_item item = {body_all(hash_item_fields), (int64_t)sample->index, (int64_t)sample->hash};
            field_objects_add(&samples, hash_item_fields, &item);
        }
    }
    body_pack(out, hash_report_fields, &(struct hash_report){.partition = partition, .samples = buf_bytes(&samples)});
    buf_free(&samples);
}

static enum err decode_report(struct bytes body, unsigned *out_partition, struct hash_history *out)
{
    struct hash_report report = {0};
    TRY(body_unpack(hash_report_fields, body, &report));
    *out_partition = (unsigned)report.partition;
    for (struct bytes packed; field_objects_next(&report.samples, &packed);) {
        struct hash_item item = {0};
        TRY(body_unpack(hash_item_fields, packed, &item));
        hash_history_add(out, (uint64_t)item.index, (uint64_t)item.hash);
    }
    return OK;
}

static void send_report(struct node_worker *worker, unsigned partition, const struct holders *members)
{
    struct buf body = {0};
    struct replica_check *check = lock(worker->node);
    encode_report(&body, partition, &check->partitions[partition].committed);
    unlock(check);
    for (unsigned i = 0; i < members->len; i++) {
        if (members->replicas[i] != worker->node->replica) {
            (void)peers_send(worker, members->replicas[i], PEER_HASHES, buf_bytes(&body));
        }
    }
    buf_free(&body);
}

static void on_report(struct node_worker *worker, const struct link_hello *from, struct bytes body)
{
    struct node *node = worker->node;
    uint64_t replica = replica_of(from->node);
    unsigned partition = 0;
    struct hash_history theirs = {0};
    struct holders members;
    if (decode_report(body, &partition, &theirs) != OK || partition >= node->partitions_len ||
        !runs_trusts(node->runs, replica, from->run, clock_boot_ms(node->clock))) {
        return;
    }
    members_of_partition(node, partition, &members);
    if (is_comparable(&node->partitions[partition]) && is_member(&members, replica)) {
        compare(node, partition, replica, &theirs);
    }
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct replica_check *check = module_state(node, &replica_check_module);
    if (worker->worker.now_ms < check->report_due_ms) {
        return;
    }
    check->report_due_ms = worker->worker.now_ms + REPORT_INTERVAL_MS;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        struct holders members;
        members_of_partition(node, p, &members);
        forget_former_members(&node->partitions[p], &members);
        if (members.len > 1 && is_comparable(&node->partitions[p])) {
            send_report(worker, p, &members);
        }
    }
}

/* ---- the module ---- */

static void metrics(struct node *node, struct buf *out)
{
    struct replica_difference differences[RAFT_GROUP_MEMBERS_MAX];
    metrics_head(out, "belfry_replicas_differing", "gauge",
                 "Other replicas whose rows differ from this node's at the same log entry.");
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_replicas_differing{partition=\"%u\"} %u\n", p,
                   replica_check_list(node, p, differences));
    }
    metrics_head(out, "belfry_replica_comparisons_total", "counter",
                 "Comparisons of this node's hash with that of another replica.");
    struct replica_check *check = lock(node);
    for (unsigned p = 0; p < node->partitions_len; p++) {
        buf_printf(out, "belfry_replica_comparisons_total{partition=\"%u\"} %llu\n", p,
                   (unsigned long long)check->partitions[p].comparisons);
    }
    unlock(check);
}

static enum err start(struct node *node, char *why, size_t why_cap)
{
    struct replica_check *check = mem_zalloc(sizeof *check);
    (void)why;
    (void)why_cap;
    CHECK(pthread_mutex_init(&check->mutex, NULL) == 0);
    check->partitions = mem_zalloc(node->partitions_len * sizeof *check->partitions);
    module_set_state(node, &replica_check_module, check);
    if (node->state_writer != NULL) { /* it is idle until the workers run */
        replica_check_committed(node, node->state);
    }
    return OK;
}

static void destroy(void *state)
{
    struct replica_check *check = state;
    (void)pthread_mutex_destroy(&check->mutex);
    free(check->partitions);
    free(check);
}

static const struct module_message messages[] = {{PEER_HASHES, on_report, hash_report_fields}, {0}};

struct module replica_check_module = {
    .destroy = destroy, .start = start, .tick = tick, .needs_storage = true, .metrics = metrics, .messages = messages};
