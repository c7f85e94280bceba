/* Decides which commands to rehearse, runs them in the job pool, and contains their crashes. */
#include "node/modules/rehearsals/rehearsals.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "node/base/activity.h"
#include "node/base/check_trap.h"
#include "node/base/executable.h"
#include "node/base/last_words.h"
#include "node/core/crash_file.h"
#include "node/core/damage.h"
#include "node/core/metrics.h"
#include "node/exec/background/batch_sizes.h"
#include "node/exec/background/cold_replicas.h"
#include "node/exec/reads/cold_reads.h"
#include "node/loop/job_pool.h"
#include "node/modules/rehearsals/scratch_rows.h"
#include "node/partition/apply.h"
#include "node/partition/command.h"
#include "node/partition/partition.h"
#include "storage/reader_table.h"
#include "storage/state_drop.h"

enum {
    THREADS = READERS_FOR_REHEARSALS,
    WAITING_MAX = 1024,
    WAITING_BYTES_MAX = 4 << 20,
    CREDITS_PER_FAULT = 16, /* so rare faults do not double the CPU time of all commands */
    CREDITS_MAX = 256,
    FILE_NAME_BYTES = 48
};

struct rehearsals {
    struct node *node;
    struct job_queue *queue;
    struct state_reader *readers[THREADS]; /* by job slot */
    atomic_bool is_enabled;
    atomic_long credits; /* a rehearsal takes one */
    atomic_size_t waiting_bytes;
    atomic_uint_fast64_t completed;
    long writer_faults;               /* the state writer's alone, */
    bool is_counting;                 /* as is this: its present entries could be rehearsed */
    char crash_file[FILE_NAME_BYTES]; /* it is empty; its name has the build id, so another binary tries again */
};

struct rehearsal {
    struct job job;
    struct rehearsals *owner;
    uint16_t partition;
    struct apply_entry entry;
    uint8_t payload[]; /* a copy, because the state writer may finish first */
};

struct rehearsal_attempt {
    const struct node *node;
    uint16_t partition;
    const struct apply_entry *entry;
    struct scratch_rows scratch;
    struct state_partition metadata;
    struct outcome *outcome;
};

extern struct module rehearsals_module;

/* ---- crashes ---- */

static struct rehearsals *own_rehearsals; /* for the crash handler */

static void describe(const void *subject, struct activity_facts *facts)
{
    const struct apply_entry *entry = subject;
    facts->is_rehearsal = true;
    command_names(entry->payload, &facts->kind, &facts->operation);
}

static void disable_durably(const struct activity_facts *facts)
{
    (void)facts;
    atomic_store(&own_rehearsals->is_enabled, false);
    (void)crash_file_replace(own_rehearsals->node->config.data, own_rehearsals->crash_file, BYTES_LIT(""));
}

static void report_failed_check(const char *text)
{
    if (atomic_exchange(&own_rehearsals->is_enabled, false)) {
        disable_durably(NULL);
        log_failed_check(own_rehearsals->node->log, "internal error in a rehearsal", text);
    }
}

/* ---- credits ---- */

static long thread_faults(void)
{
    struct rusage usage;
    return getrusage(RUSAGE_THREAD, &usage) == 0 ? usage.ru_majflt : 0;
}

/* A concurrent update may be lost, which changes only how many commands are rehearsed. */
static void add_credits(struct rehearsals *rehearsals, long faults)
{
    if (faults > 0) {
        long credits = atomic_load(&rehearsals->credits) + faults * CREDITS_PER_FAULT;
        atomic_store(&rehearsals->credits, MIN(credits, CREDITS_MAX));
    }
}

static bool can_rehearse(const struct apply_entry *entry)
{
    const struct op *op = entry->kind == ENTRY_COMMAND && !entry->is_skipped ? command_op(entry->payload) : NULL;
    return op != NULL && !op->is_sweep && entry->payload.len <= SCRATCH_BYTES_MAX;
}

/* These come in bursts on cold pages, so they need no credits, and earn none for other commands. */
static bool is_background(const struct node *node, const struct apply_entry *entry)
{
    return entry->kind == ENTRY_COMMAND && cold_replicas_measures(node, entry->payload);
}

static void set_counting(struct node *node, bool is_counting)
{
    struct rehearsals *rehearsals = module_state(node, &rehearsals_module);
    if (rehearsals->is_counting != is_counting) {
        long faults = thread_faults();
        add_credits(rehearsals, is_counting ? 0 : faults - rehearsals->writer_faults);
        rehearsals->writer_faults = faults;
        rehearsals->is_counting = is_counting;
    }
}

void rehearsals_note_entry(struct node *node, const struct apply_entry *entry)
{
    set_counting(node, cold_reads_are_possible(node) && can_rehearse(entry) && !is_background(node, entry));
}

void rehearsals_count_faults(struct node *node)
{
    set_counting(node, false);
}

/* ---- jobs ---- */

static void run_command(void *data)
{
    struct rehearsal_attempt *attempt = data;
    (void)apply_command(&attempt->scratch.rows, &attempt->metadata, attempt->node->data_partitions, attempt->partition,
                        attempt->entry, attempt->outcome);
}

void rehearsals_run(struct node *node, uint16_t partition, const struct apply_entry *entry,
                    const struct state_partition *metadata, struct rows *snapshot)
{
    struct rehearsals *rehearsals = module_state(node, &rehearsals_module);
    if (!atomic_load(&rehearsals->is_enabled) || damage_any(node->damage) || state_is_tombstone(metadata)) {
        return;
    }
    struct rehearsal_attempt attempt = {.node = node, .partition = partition, .entry = entry, .metadata = *metadata};
    struct activity activity = {.describe = describe, .subject = entry};
    activity_enter(&activity);
    attempt.outcome = mem_zalloc(sizeof *attempt.outcome);
    scratch_rows_init(&attempt.scratch, snapshot);
    (void)check_trap_run_with(report_failed_check, run_command, &attempt);
    scratch_rows_close(&attempt.scratch);
    outcome_free(attempt.outcome);
    activity_leave(&activity);
    atomic_fetch_add(&rehearsals->completed, 1);
}

static void rehearse(const struct rehearsal *rehearsal, struct state_reader *reader)
{
    struct state_partition metadata;
    if (state_reader_renew(reader) != OK || state_reader_partition(reader, rehearsal->partition, &metadata) != OK ||
        metadata.applied_index >= rehearsal->entry.index) {
        return;
    }
    struct node *node = rehearsal->owner->node;
    const bool is_measured = is_background(node, &rehearsal->entry);
    const uint64_t before = is_measured ? cold_replicas_thread_pages() : (uint64_t)thread_faults();
    rehearsals_run(node, rehearsal->partition, &rehearsal->entry, &metadata,
                   state_reader_rows(reader, rehearsal->partition));
    if (is_measured) {
        cold_replicas_note_rehearsal(node, rehearsal->partition, cold_replicas_thread_pages() - before);
    } else {
        add_credits(rehearsal->owner, thread_faults() - (long)before); /* the state writer is spared these */
    }
}

static void rehearsal_free(struct rehearsal *rehearsal)
{
    atomic_fetch_sub(&rehearsal->owner->waiting_bytes, rehearsal->entry.payload.len);
    free(rehearsal);
}

static void work(struct job *job)
{
    struct rehearsal *rehearsal = container_of(job, struct rehearsal, job);
    struct rehearsals *rehearsals = rehearsal->owner;
    struct state_reader **reader = &rehearsals->readers[job->slot];
    if (atomic_load(&rehearsals->is_enabled) && !damage_any(rehearsals->node->damage) &&
        (*reader != NULL || state_reader_new(rehearsals->node->state, reader) == OK)) {
        rehearse(rehearsal, *reader);
        state_reader_reset(*reader);
    }
    rehearsal_free(rehearsal);
}

static void submit_entry(struct rehearsals *rehearsals, uint16_t partition, const struct apply_entry *entry)
{
    size_t len = entry->payload.len;
    if (!can_rehearse(entry) || atomic_load(&rehearsals->waiting_bytes) + len > WAITING_BYTES_MAX) {
        return;
    }
    struct rehearsal *rehearsal = mem_alloc(sizeof *rehearsal + len);
    *rehearsal = (struct rehearsal){.job.work = work, .owner = rehearsals, .partition = partition, .entry = *entry};
    rehearsal->entry.payload.ptr = memcpy(rehearsal->payload, entry->payload.ptr, len);
    atomic_fetch_add(&rehearsals->waiting_bytes, len);
    atomic_fetch_sub(&rehearsals->credits, is_background(rehearsals->node, entry) ? 0 : 1);
    if (!job_submit(rehearsals->queue, &rehearsal->job)) {
        rehearsal_free(rehearsal);
    }
}

static bool has_credits(const struct rehearsals *rehearsals)
{
    return atomic_load(&rehearsals->credits) > 0;
}

bool rehearsals_take_credit(struct node *node, struct bytes payload)
{
    struct rehearsals *rehearsals = module_state(node, &rehearsals_module);
    const struct apply_entry entry = {.kind = ENTRY_COMMAND, .payload = payload};
    if (!has_credits(rehearsals) || !atomic_load(&rehearsals->is_enabled) || !can_rehearse(&entry) ||
        is_background(node, &entry)) {
        return false;
    }
    atomic_fetch_sub(&rehearsals->credits, 1);
    return true;
}

void rehearsals_note_miss(struct node *node)
{
    add_credits(module_state(node, &rehearsals_module), 1);
}

static bool is_preloaded(const struct partition *partition, uint64_t index)
{
    const struct submission *submission = partition->proposals[index % PARTITION_PROPOSALS];
    return submission != NULL && submission->preload == PRELOAD_DONE && !apply_erases_expired(index);
}

static bool is_wanted(const struct rehearsals *rehearsals, unsigned partition, const struct apply_entry *entry)
{
    if (!is_background(rehearsals->node, entry)) {
        return has_credits(rehearsals);
    }
    const struct batch_key key = {partition, command_kind(entry->payload), command_op(entry->payload)->tag};
    return !batch_sizes_is_warm(rehearsals->node, key);
}

void rehearsals_submit(struct node *node, const struct list *batches)
{
    struct rehearsals *rehearsals = module_state(node, &rehearsals_module);
    if (!(has_credits(rehearsals) || cold_reads_are_possible(node)) || !atomic_load(&rehearsals->is_enabled)) {
        return;
    }
    for (struct list *link = batches->next; link != batches; link = link->next) {
        const struct apply_batch *batch = container_of(link, struct apply_batch, link);
        for (size_t i = 0; i < batch->len; i++) {
            const struct apply_entry *entry = &batch->entries[i];
            if (is_wanted(rehearsals, batch->group, entry) &&
                !is_preloaded(&node->partitions[batch->group], entry->index)) {
                submit_entry(rehearsals, batch->group, entry);
            }
        }
    }
}

/* ---- the module ---- */

static void run(struct node *node)
{
    struct rehearsals *rehearsals = own_rehearsals = module_state(node, &rehearsals_module);
    rehearsals->node = node;
    rehearsals->queue = job_queue_new(node->jobs, &(struct job_kind){"rehearsal", THREADS, WAITING_MAX});
    (void)snprintf(rehearsals->crash_file, sizeof rehearsals->crash_file, "no-rehearsals-%016llx",
                   (unsigned long long)executable_build_id());
    if (disk_exists(node->config.data, rehearsals->crash_file)) {
        log_text(node->log, LOG_WARN, "rehearsals are disabled after a crash",
                 "writes to data that is not in memory are slower; to try again, delete %s/%s and restart",
                 node->config.data, rehearsals->crash_file);
        return;
    }
    activity_on_crash(ACTIVITY_REHEARSAL, disable_durably);
    atomic_store(&rehearsals->is_enabled, true);
}

static void stop(struct node *node)
{
    struct rehearsals *rehearsals = module_state(node, &rehearsals_module);
    atomic_store(&rehearsals->is_enabled, false);
    job_queue_free(rehearsals->queue);
    for (size_t i = 0; i < THREADS; i++) {
        state_reader_free(rehearsals->readers[i]);
    }
}

static void write_metrics(struct node *node, struct buf *out)
{
    const struct rehearsals *rehearsals = module_state(node, &rehearsals_module);
    metrics_single(out, "belfry_state_rehearsals_total", "counter",
                   "Commands that also ran against a snapshot, to load their pages before the state writer needs them.",
                   (double)atomic_load(&rehearsals->completed));
}

struct module rehearsals_module = {
    .size = sizeof(struct rehearsals), .run = run, .stop = stop, .metrics = write_metrics};
