#include "node/partition/partition.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "actors/versions.h"
#include "cluster/raft_group_position.h"
#include "cluster/wire.h"
#include "node/core/damage.h"
#include "node/core/upgrade.h"
#include "node/partition/command.h"
#include "node/partition/holding.h"
#include "node/peers/peers.h"
#include "node/time/stamp.h"
#include "storage/state_drop.h"

void partition_note_stamp(struct partition *partition, int64_t now_ms, int64_t order_ms)
{
    partition->now_ms = now_ms;
    if (order_ms > partition->order_ms) {
        partition->order_ms = order_ms;
        partition->ordered = LIMIT_STAMPED; /* nobody knows how often it was used: the next command gets a new one */
    }
}

void partition_note_entry(struct partition *partition, const struct raft_group_entry *entry)
{
    int64_t order_ms, now_ms = command_stamped(entry->payload, &order_ms).now_ms;
    pending_skips_note(&partition->halt.skips, entry);
    if (entry->kind == ENTRY_COMMAND) {
        partition_note_stamp(partition, now_ms, order_ms);
    }
}

/* ---- commands ---- */

struct id partition_request_id(struct partition *partition, uint64_t random)
{
    int64_t now_ms = stamp_now(partition->node).now_ms;
    int64_t newest_ms = atomic_load_explicit(&partition->now_ms, memory_order_relaxed);
    bool follows = newest_ms > now_ms && newest_ms - now_ms <= LIMIT_STAMP_AHEAD_MS;
    return id_make(follows ? newest_ms : now_ms, partition->number, random);
}

struct submission *submission_new(struct partition *partition, uint8_t kind, struct bytes key, struct bytes payload)
{
    struct submission *submission = mem_zalloc(sizeof *submission + key.len);
    submission->partition = partition;
    submission->kind = kind;
    submission->payload = payload;
    memory_count(MEMORY_REPLICATION, 0, payload.len);
    submission->key_len = (uint16_t)key.len;
    memcpy(submission->key, key.ptr, key.len);
    return submission;
}

void submission_free(struct submission *submission)
{
    memory_count(MEMORY_REPLICATION, submission->payload.len, 0);
    free((void *)(uintptr_t)submission->payload.ptr);
    outcome_free(submission->outcome);
    free(submission);
}

static void run_done(struct worker *worker, struct worker_message *message)
{
    struct submission *submission = container_of(message, struct submission, message);
    (void)worker;
    submission->done(submission);
}

void submission_answer(struct submission *submission, enum err err, struct outcome *outcome)
{
    submission->err = err;
    submission->outcome = outcome;
    submission->by = submission->partition->node->replica;
    submission->message.run = run_done;
    worker_post(&submission->from->worker, &submission->message);
}

struct submission *partition_take_proposal(struct partition *partition, uint64_t index)
{
    struct submission **place = &partition->proposals[index % PARTITION_PROPOSALS], *submission = *place;
    *place = NULL;
    if (submission != NULL) {
        actor_answered(&partition->home->actors, submission->actor, partition->home->worker.now_ms);
    }
    return submission;
}

/* The next leader decides whether these commands are carried out. They may be sent to it again, because a command is
 * carried out only once for each request id. */
void partition_fail_proposals(struct partition *partition)
{
    for (size_t i = 0; i < PARTITION_PROPOSALS; i++) {
        struct submission *submission = partition->proposals[i];
        if (submission != NULL) {
            partition->proposals[i] = NULL;
            actor_answered(&partition->home->actors, submission->actor, partition->home->worker.now_ms);
            submission_answer(submission, ERR_NOT_LEADER, NULL);
        }
    }
}

/* Somebody who looks into an incident finds here for how long a partition had no leader. */
static void log_lead(const struct partition *partition)
{
    const struct node *node = partition->node;
    /* A sole voter leads while its group is still being opened. */
    int64_t heard_ns = partition->group == NULL ? 0 : raft_group_heard_ns(partition->group);
    int64_t silent_ms = (clock_boot_ns(node->clock) - heard_ns) / 1000000;
    if (heard_ns <= 0) {
        return; /* it is the first leader since the start */
    }
    if (raft_group_took_over(partition->group)) {
        log_text(node->log, LOG_INFO, "leadership transferred to this node", "partition %u", partition->number);
    } else {
        log_text(node->log, LOG_INFO, "elected leader of a partition",
                 "partition %u, %lld ms after the last contact with the previous leader", partition->number,
                 (long long)silent_ms);
    }
}

void partition_lead(struct partition *partition, bool leader)
{
    leader = leader && !partition->stopped;
    if (leader) {
        log_lead(partition);
    }
    atomic_store(&partition->leader, leader);
    if (!leader) {
        partition_fail_proposals(partition);
    }
}

/* ---- messages to the other replicas ---- */

void partition_send(struct partition *partition, const struct raft_group_message *message,
                    const struct raft_group_entry *entries)
{
    struct parts body = {0}, blob = {0};
    wire_group_parts(&body, &blob, partition->number, message, entries);
    if (message->is_urgent) {
        (void)peers_send_urgent(partition->home, message->to, PEER_GROUP, buf_bytes(&body.copied));
    } else {
        (void)peers_send_parts(partition->home, message->to, PEER_GROUP, &body);
    }
    parts_close(&body);
    parts_close(&blob);
}

/* ---- damage and unknown entries ---- */

void partition_log_damaged(struct partition *partition)
{
    char text[96];
    (void)snprintf(text, sizeof text, "partition %u: the log contradicts its checksums or the leader's entries",
                   partition->number);
    log_text(partition->node->log, LOG_ERROR, "the log is corrupt: read-only", "%s", text);
    damage_add(partition->node->damage, DAMAGE_LOG, (int)partition->number, text);
    partition->node->listener->damaged(partition->node);
}

void partition_stop(struct partition *partition, unsigned version, uint64_t index)
{
    partition->stopped = true;
    partition_lead(partition, false);
    partition_publish(partition);
    upgrade_outdated(partition->node, version, (int)partition->number, index);
}

/* ---- begin and end ---- */

void partition_init(struct partition *partition, struct node *node, unsigned number, struct node_worker *home)
{
    partition->node = node;
    partition->home = home;
    partition->number = number;
    list_init(&partition->run_queue);
    list_init(&partition->senders);
    list_init(&partition->active);
    list_add_tail(&home->partitions, &partition->link);
    partition->proposals = mem_zalloc(PARTITION_PROPOSALS * sizeof(struct submission *));
    partition->holding = mem_zalloc(sizeof *partition->holding);
    atomic_init(&partition->lease_end_ns, INT64_MIN);
    atomic_init(&partition->confirmed_ns, INT64_MIN);
    atomic_init(&partition->contact_ns, INT64_MIN / 2); /* half, so that a time can be subtracted */
    partition->mark_ns = INT64_MIN / 2;
}

enum err partition_open(struct partition *partition, const struct raft_group_start *start,
                        const struct raft_group_ops *effects)
{
    struct node *node = partition->node;
    struct raft_group_options options = {.number = partition->number,
                                         .replica = node->replica,
                                         .keep_bytes = LIMIT_KEEP_BYTES,
                                         .election_ms = (unsigned)node->config.election_timeout_ms,
                                         .heartbeat_ms = (unsigned)node->config.heartbeat_ms,
                                         .seed = random_u64(&partition->home->worker.random),
                                         .ops = effects,
                                         .ctx = partition};
    const struct state_partition *metadata = state_partition(node->state, partition->number);
    partition_note_stamp(partition, metadata->now_ms, metadata->order_ms);
    for (size_t i = 0; i < start->entries_len; i++) {
        partition_note_entry(partition, &start->entries[i]);
    }
    uint64_t beyond = start->applied_index;
    unsigned version = metadata->version > version_own() ? (unsigned)metadata->version
                                                         : command_beyond(start->entries, start->entries_len, &beyond);
    partition->stopped = version != 0;
    upgrade_learn(node, (unsigned)metadata->version);
    partition->holding->is_dropped = state_is_tombstone(metadata);
    partition->holding->has_staged_rows = state_has_staged_rows(node->state, partition->number);
    if (!partition->holding->is_dropped) {
        atomic_store(&partition->applied, start->applied_index);
        partition->at_start = start->applied_index + start->entries_len;
    }
    TRY(raft_group_open(&options, start, clock_boot_ns(node->clock), &partition->group));
    if (partition->stopped) {
        partition_stop(partition, version, beyond);
    }
    partition_publish(partition);
    return OK;
}

/* Commands that were still waiting, for example for their pages, when the worker had its last turn. */
static void drop_mail(struct partition *partition)
{
    for (struct actor *actor; (actor = actors_next(&partition->run_queue)) != NULL;) {
        while (actor_has_mail(actor)) {
            submission_free(container_of(actor_pop(&partition->home->actors, actor), struct submission, mail));
        }
    }
}

void partition_close(struct partition *partition)
{
    drop_mail(partition);
    for (size_t i = 0; i < PARTITION_PROPOSALS; i++) {
        if (partition->proposals[i] != NULL) {
            submission_free(partition->proposals[i]); /* in the log and not applied: the next start applies it */
        }
    }
    raft_group_close(partition->group);
    pending_skips_close(&partition->halt.skips);
    free(partition->proposals);
    free(partition->holding);
}

uint64_t partition_carried_out(const struct partition *partition)
{
    uint64_t applied = atomic_load(&partition->applied), answered = atomic_load(&partition->answered);
    return answered > applied ? answered : applied;
}

/* When this replica last had everything that was committed. Under load it always has something left to apply. So it
 * takes the commit index of one moment, `current_ns`, and waits until that is applied. */
static int64_t applied_contact(struct partition *partition, int64_t current_ns)
{
    uint64_t applied = partition_carried_out(partition);
    int64_t ns = INT64_MIN;
    for (int i = 0; i < 2 && applied >= partition->mark; i++) {
        ns = partition->mark_ns;
        partition->mark = raft_group_known_commit(partition->group);
        partition->mark_ns = current_ns;
    }
    return ns;
}

/* A leader's state may lag like a follower's. The published time never goes back, because a node that begins or ends to
 * lead was in contact all the time. */
static void publish_contact(struct partition *partition)
{
    int64_t known_ns = atomic_load_explicit(&partition->contact_ns, memory_order_relaxed);
    int64_t ns = raft_group_is_leader(partition->group) ? raft_group_confirmed_ns(partition->group)
                                                        : raft_group_informed_ns(partition->group);
    if (ns != INT64_MAX) { /* a sole voter acknowledges only what it has applied */
        ns = applied_contact(partition, ns);
    }
    if (known_ns == INT64_MAX && ns != INT64_MAX) {
        ns = clock_boot_ns(partition->node->clock); /* it was the sole voter until now */
        known_ns = INT64_MIN;
    }
    if (ns > known_ns) {
        atomic_store_explicit(&partition->contact_ns, ns, memory_order_release);
    }
}

/* What has waited for a leader goes on at once, also on other workers (forward_turn_begin). */
static void count_leader_change(const struct partition *partition)
{
    struct node *node = partition->node;
    atomic_fetch_add(&node->leader_changes, 1);
    for (unsigned w = 0; w < node->workers_len; w++) {
        worker_wake(&node->workers[w].worker);
    }
}

static void publish_leader(struct partition *partition, uint64_t leader, bool is_new_term)
{
    bool is_new = is_new_term || leader != atomic_load_explicit(&partition->leader_replica, memory_order_relaxed);
    atomic_store_explicit(&partition->leader_replica, leader, memory_order_relaxed);
    if (is_new && leader != 0) {
        count_leader_change(partition);
    }
}

void partition_set_remote(struct partition *partition, bool remote)
{
    CHECK(partition->number != 0);
    if (atomic_exchange(&partition->remote, remote) != remote) {
        atomic_fetch_add(&partition->node->partitions[0].remotes, remote ? 1 : UINT_MAX);
        count_leader_change(partition);
    }
}

void partition_publish(struct partition *partition)
{
    partition_activate(partition);
    if (partition->stopped) {
        atomic_store_explicit(&partition->lease_end_ns, INT64_MIN, memory_order_release);
        atomic_store_explicit(&partition->confirmed_ns, INT64_MIN, memory_order_release);
        atomic_store_explicit(&partition->leader_replica, 0, memory_order_relaxed);
        return;
    }
    publish_contact(partition);
    holding_update(partition);
    uint64_t leader = raft_group_leader(partition->group), term = raft_group_term(partition->group);
    uint64_t known = raft_group_known_commit(partition->group), heard = partition->holding->heard.committed.index;
    holding_choose_leader(partition, &leader, &term);
    bool is_new_term = term != atomic_load_explicit(&partition->term, memory_order_relaxed);
    atomic_store_explicit(&partition->term, term, memory_order_relaxed);
    atomic_store_explicit(&partition->known, heard > known ? heard : known, memory_order_relaxed);
    bool is_dropped = partition->holding->is_dropped; /* then these are 0, as `applied` is */
    atomic_store_explicit(&partition->last, is_dropped ? 0 : raft_group_last_index(partition->group),
                          memory_order_relaxed);
    atomic_store_explicit(&partition->commit, is_dropped ? 0 : raft_group_commit_index(partition->group),
                          memory_order_release);
    atomic_store_explicit(&partition->lease_end_ns, raft_group_lease_end_ns(partition->group), memory_order_release);
    atomic_store_explicit(&partition->confirmed_ns, raft_group_confirmed_ns(partition->group), memory_order_release);
    publish_leader(partition, leader, is_new_term);
}

uint64_t partition_read_index(struct partition *partition)
{
    if (atomic_load_explicit(&partition->lease_end_ns, memory_order_acquire) == INT64_MAX) {
        uint64_t answered = atomic_load_explicit(&partition->answered, memory_order_acquire);
        return answered > partition->at_start ? answered : partition->at_start;
    }
    /* Read in this order: `settled` says that `commit` was right before. */
    bool settled = atomic_load_explicit(&partition->confirmed_ns, memory_order_acquire) != INT64_MIN;
    uint64_t commit = atomic_load_explicit(&partition->commit, memory_order_acquire);
    return settled ? commit : UINT64_MAX;
}

bool partition_is_confirmed(struct partition *partition, int64_t began_ns)
{
    int64_t lease_end = atomic_load_explicit(&partition->lease_end_ns, memory_order_acquire);
    return lease_end == INT64_MAX || clock_boot_ns(partition->node->clock) < lease_end ||
           atomic_load_explicit(&partition->confirmed_ns, memory_order_acquire) >= began_ns;
}

bool partition_is_led_here(struct partition *partition)
{
    int64_t since_ns = clock_boot_ns(partition->node->clock) - LIMIT_CONTACT_MS * 1000000LL;
    return atomic_load(&partition->leader) && partition_is_confirmed(partition, since_ns);
}

bool partition_is_in_contact(const struct node *node)
{
    const struct partition *system = &node->partitions[0];
    int64_t contact_ns = atomic_load_explicit(&system->contact_ns, memory_order_acquire);
    bool is_current = contact_ns == INT64_MAX ? partition_carried_out(system) >= system->at_start
                                              : clock_boot_ns(node->clock) - contact_ns < LIMIT_CONTACT_MS * 1000000LL;
    /* Its leader may have been heard just before it halted. */
    is_current = is_current && atomic_load_explicit(&system->halt.index, memory_order_relaxed) == 0;
    return (is_current && !atomic_load_explicit(&node->is_lagging, memory_order_relaxed)) || damage_any(node->damage);
}

bool partition_is_stalled(const struct node *node)
{
    const struct partition *system = &node->partitions[0];
    return !partition_is_in_contact(node) && atomic_load(&system->known) > partition_carried_out(system);
}

int64_t partition_behind_ms(const struct partition *partition)
{
    int64_t ns = atomic_load_explicit(&partition->contact_ns, memory_order_relaxed);
    int64_t now_ns = clock_boot_ns(partition->node->clock);
    return ns < 0 ? -1 : now_ns > ns ? (now_ns - ns) / 1000000 : 0;
}

bool partitions_are_alone(const struct node *node)
{
    struct raft_group_members members = {0};
    if (node->partitions[0].group != NULL) {
        raft_group_members(node->partitions[0].group, &members);
    }
    return members.len == 1 && members.list[0].replica == node->replica;
}

int64_t partitions_behind_ms(const struct node *node)
{
    int64_t longest_ms = 0;
    for (unsigned p = 0; p < node->partitions_len && longest_ms >= 0; p++) {
        const struct partition *partition = &node->partitions[p];
        if (partition_is_outside(partition)) {
            continue;
        }
        bool sole = atomic_load(&partition->contact_ns) == INT64_MAX;
        int64_t ms =
            sole && partition_carried_out(partition) < partition->at_start ? -1 : partition_behind_ms(partition);
        longest_ms = ms < 0 || ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}

int64_t partition_lag(const struct partition *partition)
{
    enum { BELIEVE_MS = 3000 };
    if (partition_is_outside(partition)) {
        return 0;
    }
    uint64_t applied = atomic_load(&partition->applied), known = atomic_load(&partition->known);
    int64_t behind_ms = partition_behind_ms(partition);
    if (known > applied && behind_ms >= 0) {
        return (int64_t)(known - applied);
    }
    return behind_ms < 0 || behind_ms > BELIEVE_MS ? -1 : 0;
}
