/* Follows the partitions as they arrive at this node, catch up, and leave. */
#include "node/modules/files/file_partitions.h"

#include "actors/files/limits.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "node/membership/layout_state.h"
#include "node/membership/statuses.h"
#include "node/modules/files/file_holders.h"
#include "node/partition/partition.h"
#include "node/time/stamp.h"

/* A holder that has given a file up as lost asks all nodes for it again within this time. */
enum { SAFE_MS = 60000 };

struct file_partitions *file_partitions_new(struct node_worker *worker)
{
    const struct node *node = worker->node;
    struct file_partitions *partitions =
        mem_zalloc(sizeof *partitions + node->partitions_len * sizeof *partitions->list);
    partitions->worker = worker;
    for (unsigned p = 0; p < node->partitions_len; p++) {
        partitions->list[p] = (struct file_partition){.phase = FILE_PHASE_CONTACT,
                                                      .phase_ms = clock_boot_ms(node->clock),
                                                      .scan_due = p == 0 ? FILE_SCAN_NONE : FILE_SCAN_ALL};
    }
    return partitions;
}

/* ---- arriving ---- */

void file_partitions_enter(struct file_partitions *partitions, unsigned number, enum file_phase phase)
{
    struct file_partition *files = &partitions->list[number];
    if (phase == FILE_PHASE_ABSENT || files->phase == FILE_PHASE_ABSENT) {
        *files = (struct file_partition){.scan_due = FILE_SCAN_ALL};
    }
    files->phase = phase;
    files->phase_ms = partitions->worker->worker.now_ms;
    files->is_last_batch = false;
}

/* Whether everything that was committed at some moment after since_ms is applied. */
static bool has_heard_leader(const struct partition *partition, int64_t since_ms, int64_t now_ms)
{
    if (atomic_load(&partition->contact_ns) == INT64_MAX) { /* the sole voter */
        return partition_carried_out(partition) >= partition->at_start;
    }
    int64_t behind_ms = partition_behind_ms(partition);
    return behind_ms >= 0 && behind_ms <= now_ms - since_ms;
}

void file_partitions_tend(struct file_partitions *partitions, unsigned number, bool may_return)
{
    struct file_partition *files = &partitions->list[number];
    const struct partition *partition = &partitions->worker->node->partitions[number];
    bool is_absent = files->phase == FILE_PHASE_ABSENT;
    if (partition_is_remote(partition) != is_absent && (!is_absent || may_return)) {
        file_partitions_enter(partitions, number, is_absent ? FILE_PHASE_CONTACT : FILE_PHASE_ABSENT);
    }
    if (files->phase != FILE_PHASE_ABSENT && number != 0 && partition_behind_ms(partition) > LIMIT_FILE_LOG_MS / 2) {
        files->scan_due = FILE_SCAN_ALL; /* the file log may not reach back that far */
        if (files->phase != FILE_PHASE_CONTACT) {
            file_partitions_enter(partitions, number, FILE_PHASE_CONTACT);
        }
    }
    if (files->phase == FILE_PHASE_CONTACT &&
        has_heard_leader(partition, files->phase_ms, partitions->worker->worker.now_ms)) {
        files->goal = atomic_load(&partition->known);
        file_partitions_enter(partitions, number, FILE_PHASE_APPLY);
    }
    if (files->phase == FILE_PHASE_APPLY && atomic_load(&partition->applied) >= files->goal) {
        file_partitions_enter(partitions, number, number == 0 ? FILE_PHASE_COMPLETE : FILE_PHASE_SEARCH);
    }
}

static bool is_learner(struct node *node, unsigned number)
{
    struct holders holders;
    members_of_partition(node, number, &holders);
    return file_holders_include(&holders, node->replica) && !file_holders_has_voter(&holders, node->replica);
}

bool file_partitions_is_required(const struct file_partitions *partitions, unsigned number)
{
    struct node *node = partitions->worker->node;
    if (number == 0 || node->config.gateway) {
        return number == 0;
    }
    if (!layout_has_sharded(node)) {
        return true;
    }
    return partitions->list[number].phase != FILE_PHASE_ABSENT && !is_learner(node, number);
}

bool file_partitions_is_moving_in(const struct file_partitions *partitions, unsigned number)
{
    struct node *node = partitions->worker->node;
    enum file_phase phase = partitions->list[number].phase;
    struct holders holders;
    if (phase == FILE_PHASE_ABSENT || phase == FILE_PHASE_COMPLETE || !layout_has_sharded(node)) {
        return false;
    }
    /* The rows can be here before the members that this node knows include it as a learner. */
    members_of_partition(node, number, &holders);
    return holders.len > 0 && !file_holders_has_voter(&holders, node->replica);
}

/* ---- leaving ---- */

static bool is_safe_elsewhere(struct node *node, unsigned number)
{
    struct holders holders;
    members_of_partition(node, number, &holders);
    bool is_safe =
        holders.len > 0 && !file_holders_include(&holders, node->replica) && !layout_wants(node, number, node->replica);
    for (unsigned i = 0; i < holders.len && is_safe; i++) {
        is_safe = statuses_has_files(node, holders.replicas[i], number, 0);
    }
    return is_safe;
}

bool file_partitions_release(struct file_partitions *partitions)
{
    struct node *node = partitions->worker->node;
    bool is_new = false, knows_time = partitions->list[0].phase == FILE_PHASE_COMPLETE;
    for (unsigned p = 1; p < node->partitions_len; p++) {
        struct file_partition *files = &partitions->list[p];
        if (files->phase != FILE_PHASE_ABSENT) {
            continue;
        }
        int64_t now_ms = stamp_now(node).now_ms;
        if (files->left_ms == 0 && knows_time) {
            files->left_ms = now_ms;
        }
        if (!knows_time || !is_safe_elsewhere(node, p)) {
            files->safe_ms = 0;
        } else if (files->safe_ms == 0) {
            files->safe_ms = now_ms;
        }
        bool was_released = files->is_released;
        files->is_released = files->safe_ms != 0 && now_ms - files->safe_ms >= SAFE_MS &&
                             now_ms - files->left_ms >= LIMIT_FILE_ORPHAN_MS;
        is_new = is_new || (files->is_released && !was_released);
    }
    return is_new;
}

/* ---- rows ---- */

/* `remote` is set before any row is erased, so it is read after the snapshot was taken. The applied index shows if the
 * rows have left and begun to return since the last look. Errors: ERR_NOT_FOUND if the rows are not all there. */
static enum err read_metadata(const struct file_partitions *partitions, unsigned number, struct state_partition *out)
{
    const struct file_partition *files = &partitions->list[number];
    struct node_worker *worker = partitions->worker;
    TRY(files->phase != FILE_PHASE_ABSENT && !partition_is_remote(&worker->node->partitions[number]) ? OK
                                                                                                     : ERR_NOT_FOUND);
    TRY(state_reader_partition(worker->reader, number, out));
    return out->applied_index >= files->applied ? OK : ERR_NOT_FOUND;
}

struct rows *file_partitions_look(struct file_partitions *partitions, unsigned number)
{
    struct file_partition *files = &partitions->list[number];
    struct state_partition metadata;
    struct bytes members;
    uint64_t configuration = 0;
    enum err err = read_metadata(partitions, number, &metadata);
    if (err != OK && files->phase != FILE_PHASE_ABSENT) {
        file_partitions_enter(partitions, number, FILE_PHASE_ABSENT);
    }
    if (err != OK) {
        return NULL;
    }
    struct rows *rows = unguarded_rows(snapshot_rows(partitions->worker, number));
    if (metadata.installed_index != files->installed) {
        files->scan_due = FILE_SCAN_ALL;
        if (files->phase > FILE_PHASE_SEARCH) {
            files->is_replaced = true;
            file_partitions_enter(partitions, number, FILE_PHASE_SEARCH);
        }
    }
    if (apply_configuration(rows, &members, &configuration) == OK && configuration != files->configuration) {
        files->configuration = configuration;
        if (files->scan_due == FILE_SCAN_NONE) {
            files->scan_due = FILE_SCAN_LOOSE;
        }
    }
    files->applied = metadata.applied_index;
    files->installed = metadata.installed_index;
    return rows;
}

enum file_verdict file_partitions_find(const struct file_partitions *partitions, struct id id, struct file *out)
{
    struct node *node = partitions->worker->node;
    struct state_partition metadata;
    unsigned number = id_partition(id);
    if (!id_is_placed(id, node->data_partitions)) {
        return FILE_UNWANTED;
    }
    enum err err = read_metadata(partitions, number, &metadata);
    if (err == ERR_NOT_FOUND) {
        return partitions->list[number].is_released && !file_is_stored_here(node, id) ? FILE_UNWANTED : FILE_ELSEWHERE;
    }
    if (err == OK) {
        err = file_find(unguarded_rows(snapshot_rows(partitions->worker, number)), id, out);
    }
    if (err == ERR_NOT_FOUND) {
        return FILE_UNWANTED;
    }
    return err == OK ? FILE_WANTED : FILE_UNREADABLE;
}
