#include "node/listener.h"

#include "actors/system/skips.h"
#include "node/core/metrics.h"
#include "node/core/module.h"
#include "node/core/revocations.h"
#include "node/core/sealed.h"
#include "node/core/upgrade.h"
#include "node/data/rejoin.h"
#include "node/exec/background/alarms.h"
#include "node/exec/background/cold_replicas.h"
#include "node/exec/reads/wait.h"
#include "node/exec/reads/watch.h"
#include "node/exec/writes/command_costs.h"
#include "node/membership/members.h"
#include "node/membership/replica_check.h"
#include "node/modules/rehearsals/preloads.h"
#include "node/modules/rehearsals/rehearsals.h"
#include "node/modules/remote_watch/remote_watch.h"
#include "node/partition/halt.h"
#include "node/time/clocks.h"
#include "node/time/stamp.h"
#include "storage/state_drop.h"
#include "storage/state_overlays.h"

static void take_notice(struct partition *partition, const struct notice *notice)
{
    struct node *node = partition->node;
    switch ((enum notice_topic)notice->topic) {
    case NOTICE_REVOKED:
        for (struct bytes rest = notice->payload, one; field_objects_next(&rest, &one);) {
            revocations_add(node->revocations, one, stamp_now(node).now_ms);
        }
        return;
    case NOTICE_KEYS: CHECK(sealed_add_key(node, notice->payload) == OK); return;
    case NOTICE_DATES:
        clocks_notice(node, notice->payload);
        alarms_reschedule(node);
        return;
    case NOTICE_MEMBERS: upgrade_notice(node, notice->payload); return;
    case NOTICE_TOUCHED:
        watch_notice(node, partition->number, notice->payload);
        remote_watch_notice(node, partition->number, notice->payload);
        return;
    case NOTICE_NONE: return;
    }
}

static void carried_out(struct partition *partition, const struct outcome *outcome)
{
    metrics_command(partition->node->metrics, outcome->kind, outcome->op, outcome->err);
    command_costs_add(partition->node, partition->number, outcome);
    for (size_t i = 0; i < outcome->notices_len; i++) {
        take_notice(partition, &outcome->notices[i]);
    }
}

static void replaced(struct partition *partition)
{
    struct node *node = partition->node;
    if (partition->number == 0 && (revocations_load(node) != OK || clocks_load(node) != OK)) {
        log_text(node->log, LOG_ERROR, "cannot read the system state", "restart the node");
    }
    MODULES_CALL(state_replaced, node);
    watch_wake_all(node);
}

static bool brings(struct partition *partition, struct id id, bool busy)
{
    return waits_foretell(partition->home, id, partition->number, busy);
}

static void shown(struct node *node)
{
    watch_shown(node);
    remote_watch_shown(node);
}

const struct partition_listener node_listener = {carried_out, replaced, brings, rejoin_after_damage, preloads_note};

enum err listener_apply(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry)
{
    struct node *node = container_of(ctx, struct node, data_partitions);
    node->unshown[group / 64] |= 1ULL << group % 64;
    rehearsals_note_entry(node, entry);
    const bool is_measured = entry->kind == ENTRY_COMMAND && cold_replicas_measures(node, entry->payload);
    const uint64_t pages = is_measured ? cold_replicas_thread_pages() : 0;
    TRY(halt_guard_apply(ctx, state, group, entry));
    if (UNLIKELY(is_measured)) {
        cold_replicas_note_applied(node, group, entry->payload, cold_replicas_thread_pages() - pages);
    }
    replica_check_applied(node, state, group, entry->index);
    return OK;
}

static void publish_applied(struct node *node, const struct state *state, unsigned partition)
{
    uint64_t applied =
        state_is_tombstone(state_partition(state, partition)) ? 0 : state_applied_index(state, partition);
    atomic_store_explicit(&node->partitions[partition].applied, applied, memory_order_release);
}

void listener_shown(void *ctx, struct state *state, bool committed)
{
    struct node *node = container_of(ctx, struct node, data_partitions);
    /* In this order, so that whoever sees an entry as applied also sees that its snapshot is old. */
    atomic_fetch_add_explicit(&node->shown_seq, 1, memory_order_release);
    for (unsigned word = 0; word * 64 < node->partitions_len; word++) {
        for (uint64_t *bits = &node->unshown[word]; *bits != 0; *bits &= *bits - 1) {
            publish_applied(node, state, word * 64 + (unsigned)__builtin_ctzll(*bits));
        }
    }
    if (committed) {
        for (unsigned p = 0; p < node->partitions_len; p++) { /* a job may have installed or dropped any */
            publish_applied(node, state, p);
            atomic_store_explicit(&node->partitions[p].halt.blocks,
                                  state_applied_metadata(state, p)->counts[TABLE_BLOCKS], memory_order_relaxed);
        }
        atomic_store_explicit(&node->state_full, state_is_full(state), memory_order_relaxed);
        replica_check_committed(node, state);
    }
    shown(node);
    rehearsals_count_faults(node);
    cold_replicas_note_shown(node);
    atomic_thread_fence(memory_order_seq_cst); /* a read that waits does these steps in the other order */
    for (unsigned w = 0; w < node->workers_len; w++) {
        if (atomic_load(&node->workers[w].reads_wait)) {
            worker_wake(&node->workers[w].worker);
        }
    }
}
