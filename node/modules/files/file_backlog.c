/* Fetches, verifies and erases the bytes of files, many files at a time and the parts of each in order. */
#include "node/modules/files/file_backlog.h"

#include <stdlib.h>

#include "actors/files/files.h"
#include "node/base/map.h"
#include "node/core/snapshot.h"
#include "node/core/unguarded_reads.h"
#include "node/modules/files/file_jobs.h"
#include "node/modules/files/file_losses.h"
#include "node/modules/files/files.h"
#include "node/partition/partition.h"

enum {
    FETCH_SLOTS = 16,                            /* they share file_slots.h with downloads */
    VERIFY_SLOTS = 2,                            /* for files that seem whole, and for erasing */
    FETCH_BYTES_MAX = 4 * LIMIT_FILE_PART_BYTES, /* in flight: Raft's messages share the links */
    MOVE_BURST_NS = 200000000,                   /* of --move-rate-mib that may be saved up: more than a tick */
    RETRY_MS = 500,                              /* plus 1 ms for each missing file */
    LOST_RETRY_MS = 5000,                        /* plus 10 ms for each lost one: an operator may bring a copy back */
    RETRY_MS_MAX = 30000,
    DISK_PAUSE_MS = 1000, /* without fetches, after this node's disk has failed one */
    LOG_LOSSES_MS = 1000
};

enum entry_state { ENTRY_CHANGED, ENTRY_MISSING, ENTRY_UNREACHABLE, ENTRY_LOST };

/* An entry is in one slot or in one list. */
struct entry {
    struct id file;
    struct list link;
    enum entry_state state;
    bool is_overdue, is_queued, is_active;
    bool has_changed;  /* while it was active, so it needs another attempt */
    int64_t since_ms;  /* when it was found missing */
    int64_t retry_ms;  /* when it leaves `retries` or `lost` */
    int64_t absent_ns; /* when all members first said that they lack it; 0: they have not */
};

struct slot {
    struct file_backlog *backlog;
    struct entry *entry; /* NULL: the slot is free */
    struct buf parts;
    size_t part, weight; /* weight: the most bytes that it has in flight */
    struct file_read *read;
    enum err err;                 /* the outcome of the parts so far */
    bool is_throttled, is_paused; /* paused: the next part waits for --move-rate-mib */
    bool is_local;                /* the part in flight is only looked for on this node's disk */
    bool lacks_part;              /* and it was not there */
};

struct file_backlog {
    struct node_worker *worker;
    const struct file_partitions *partitions;
    struct map entries;
    struct list to_fetch, to_move, to_verify, retries, lost;
    struct slot slots[FETCH_SLOTS + VERIFY_SLOTS];
    struct file_backlog_counts counts, *by_partition; /* the latter without `queued` */
    int64_t move_ns;                                  /* when the next part of a move may be fetched */
    size_t fetch_bytes;
    int64_t paused_until_ms, logged_ms;
    size_t unlogged; /* new losses */
    struct id last_lost;
    bool stopped;
};

/* ---- entries ---- */

static bool is_entry_of(const void *item, const void *key)
{
    return id_eq(((const struct entry *)item)->file, *(const struct id *)key);
}

static bool is_missing(enum entry_state state)
{
    return state == ENTRY_MISSING || state == ENTRY_UNREACHABLE;
}

/* 0: the id names none. */
static unsigned partition_of(const struct file_backlog *backlog, struct id file)
{
    return id_is_placed(file, backlog->worker->node->data_partitions) ? id_partition(file) : 0;
}

static struct file_backlog_counts share_of(const struct entry *entry)
{
    return (struct file_backlog_counts){.missing = is_missing(entry->state),
                                        .overdue = entry->is_overdue,
                                        .unreachable = entry->is_overdue && entry->state == ENTRY_UNREACHABLE,
                                        .lost = entry->state == ENTRY_LOST};
}

static void recount(struct file_backlog *backlog, struct id file, struct file_backlog_counts before,
                    struct file_backlog_counts after)
{
    struct file_backlog_counts *both[] = {&backlog->counts, &backlog->by_partition[partition_of(backlog, file)]};
    for (size_t i = 0; i < ARRAY_LEN(both); i++) {
        both[i]->entries += after.entries - before.entries;
        both[i]->missing += after.missing - before.missing;
        both[i]->overdue += after.overdue - before.overdue;
        both[i]->unreachable += after.unreachable - before.unreachable;
        both[i]->lost += after.lost - before.lost;
    }
}

static void set_state(struct file_backlog *backlog, struct entry *entry, enum entry_state state, bool is_overdue)
{
    struct file_backlog_counts before = share_of(entry);
    if (!is_missing(entry->state)) {
        entry->since_ms = backlog->worker->worker.now_ms;
    }
    entry->state = state;
    entry->is_overdue = is_overdue && is_missing(state);
    struct file_backlog_counts after = share_of(entry);
    recount(backlog, entry->file, before, after);
    if (after.lost != before.lost) {
        file_losses_set(files_losses(backlog->worker->node), entry->file, state == ENTRY_LOST);
    }
}

static void enqueue(struct file_backlog *backlog, struct entry *entry, struct list *queue)
{
    backlog->counts.queued += !entry->is_queued;
    entry->is_queued = true;
    list_remove(&entry->link);
    list_add_tail(queue, &entry->link);
}

static struct list *queue_for(struct file_backlog *backlog, const struct entry *entry)
{
    if (entry->state == ENTRY_CHANGED) {
        return &backlog->to_verify;
    }
    bool moves = file_partitions_is_moving_in(backlog->partitions, partition_of(backlog, entry->file));
    return moves ? &backlog->to_move : &backlog->to_fetch;
}

static struct entry *find_or_add(struct file_backlog *backlog, struct id file)
{
    uint64_t hash = map_hash(id_bytes(&file));
    struct entry *entry = map_find(&backlog->entries, hash, &file);
    if (entry == NULL) {
        entry = mem_zalloc(sizeof *entry);
        entry->file = file;
        list_init(&entry->link);
        map_add(&backlog->entries, hash, entry);
        recount(backlog, file, (struct file_backlog_counts){0}, (struct file_backlog_counts){.entries = 1});
    }
    return entry;
}

void file_backlog_add_missing(struct file_backlog *backlog, struct id file)
{
    struct entry *entry = find_or_add(backlog, file);
    if (entry->state != ENTRY_CHANGED) {
        return;
    }
    set_state(backlog, entry, ENTRY_MISSING, false);
    if (entry->is_active) {
        entry->has_changed = true;
    } else {
        enqueue(backlog, entry, queue_for(backlog, entry));
    }
}

void file_backlog_add_changed(struct file_backlog *backlog, struct id file)
{
    struct entry *entry = find_or_add(backlog, file);
    if (entry->is_active) {
        entry->has_changed = true;
    } else if (!entry->is_queued) {
        enqueue(backlog, entry, &backlog->to_verify);
    }
}

bool file_backlog_has(const struct file_backlog *backlog, struct id file)
{
    return map_find(&backlog->entries, map_hash(id_bytes(&file)), &file) != NULL;
}

void file_backlog_drop(struct file_backlog *backlog, unsigned partition)
{
    size_t at = 0;
    for (struct entry *entry = map_next(&backlog->entries, &at); entry != NULL;
         entry = map_next(&backlog->entries, &at)) {
        if (partition_of(backlog, entry->file) != partition) {
            continue;
        }
        set_state(backlog, entry, ENTRY_CHANGED, false);
        if (entry->is_active) {
            entry->has_changed = true;
        } else {
            enqueue(backlog, entry, &backlog->to_verify); /* the attempt ends at once */
        }
    }
}

void file_backlog_mark_overdue(struct file_backlog *backlog, unsigned partition, int64_t until_ms)
{
    const struct file_backlog_counts *counts = partition == 0 ? &backlog->counts : &backlog->by_partition[partition];
    size_t at = 0;
    while (counts->overdue < counts->missing) {
        struct entry *entry = map_next(&backlog->entries, &at);
        if (entry == NULL) {
            return;
        }
        bool is_meant = partition == 0 || partition_of(backlog, entry->file) == partition;
        if (is_meant && is_missing(entry->state) && entry->since_ms <= until_ms) {
            set_state(backlog, entry, entry->state, true);
        }
    }
}

struct file_backlog_counts file_backlog_counts(const struct file_backlog *backlog, unsigned partition)
{
    return partition == 0 ? backlog->counts : backlog->by_partition[partition];
}

/* ---- the end of an attempt ---- */

/* The members also lack a file whose deletion this node has yet to apply. So it is lost only if its row is still there
 * after this node has applied what was committed when they first said so. */
static bool confirm_loss(struct file_backlog *backlog, struct entry *entry)
{
    struct node *node = backlog->worker->node;
    if (entry->absent_ns == 0) {
        entry->absent_ns = clock_boot_ns(node->clock);
        return false;
    }
    return atomic_load(&node->partitions[id_partition(entry->file)].contact_ns) >= entry->absent_ns;
}

static void retry_later(struct file_backlog *backlog, struct entry *entry, enum err err)
{
    int64_t now_ms = backlog->worker->worker.now_ms;
    if (entry->state != ENTRY_LOST && err == ERR_FILE_LOST && confirm_loss(backlog, entry)) {
        set_state(backlog, entry, ENTRY_LOST, false);
        backlog->last_lost = entry->file;
        backlog->unlogged++;
    }
    if (err == ERR_DISK_FULL || err == ERR_IO) {
        backlog->paused_until_ms = now_ms + DISK_PAUSE_MS;
    }
    if (entry->state == ENTRY_LOST) {
        entry->retry_ms = now_ms + LOST_RETRY_MS + 10 * (int64_t)backlog->counts.lost;
        list_add_tail(&backlog->lost, &entry->link);
        return;
    }
    if (err != ERR_OVERLOADED) {
        set_state(backlog, entry, err == ERR_FILE_UNAVAILABLE ? ENTRY_UNREACHABLE : ENTRY_MISSING, entry->is_overdue);
    }
    size_t delay_ms = RETRY_MS + backlog->counts.missing;
    entry->retry_ms = now_ms + (delay_ms < RETRY_MS_MAX ? (int64_t)delay_ms : RETRY_MS_MAX);
    list_add_tail(&backlog->retries, &entry->link);
}

static void finish(struct slot *slot, enum err err)
{
    struct file_backlog *backlog = slot->backlog;
    struct entry *entry = slot->entry;
    backlog->fetch_bytes -= slot->weight;
    slot->weight = 0;
    slot->entry = NULL;
    entry->is_active = false;
    if (entry->has_changed) {
        enqueue(backlog, entry, queue_for(backlog, entry));
    } else if (err != OK) {
        retry_later(backlog, entry, err);
    } else {
        set_state(backlog, entry, ENTRY_CHANGED, false);
        recount(backlog, entry->file, (struct file_backlog_counts){.entries = 1}, (struct file_backlog_counts){0});
        map_remove(&backlog->entries, map_hash(id_bytes(&entry->file)), entry);
        free(entry);
    }
}

/* ---- an attempt ---- */

static void on_part(void *data, enum err err, struct bytes bytes);

/* Returns false if the part must wait. All moves to this node share the rate. */
static bool take_move_budget(struct file_backlog *backlog, struct bytes parts, size_t index)
{
    const struct node *node = backlog->worker->node;
    int64_t now_ns = clock_boot_ns(node->clock), rate_mib = node->config.move_rate_mib;
    struct stored_part part;
    if (rate_mib <= 0) {
        return true;
    }
    if (backlog->move_ns > now_ns) {
        return false;
    }
    if (backlog->move_ns < now_ns - MOVE_BURST_NS) {
        backlog->move_ns = now_ns - MOVE_BURST_NS;
    }
    memcpy(&part, parts.ptr + index * sizeof part, sizeof part);
    backlog->move_ns += (int64_t)part.len * 1000000000 / (rate_mib << 20);
    return true;
}

static void fetch_next_part(struct slot *slot)
{
    struct stored_file file = {.id = slot->entry->file, .parts = buf_bytes(&slot->parts)};
    bool has_left = slot->backlog->partitions->list[id_partition(file.id)].phase == FILE_PHASE_ABSENT;
    slot->is_paused = false;
    if (has_left || slot->part == file.parts.len / sizeof(struct stored_part)) {
        finish(slot, has_left ? OK : slot->err);
        return;
    }
    /* A move pays the rate for exactly the parts that it gets from other nodes. So it looks on the disk first, and
     * only a throttled slot goes on to fetch. A changed file begins again, since it may have been deleted. */
    if (slot->lacks_part && (!slot->is_throttled || slot->entry->has_changed)) {
        file_backlog_add_missing(slot->backlog, file.id);
        slot->entry->has_changed = true;
        finish(slot, OK);
        return;
    }
    if (slot->lacks_part && !take_move_budget(slot->backlog, file.parts, slot->part)) {
        slot->is_paused = true;
        return;
    }
    bool moves = slot->is_throttled || file_partitions_is_moving_in(slot->backlog->partitions, id_partition(file.id));
    slot->is_local = moves && !slot->lacks_part;
    slot->read =
        (slot->is_local ? files_read_local : files_fetch)(slot->backlog->worker, &file, slot->part, on_part, slot);
    if (slot->read == NULL) {
        finish(slot, ERR_OVERLOADED);
    }
}

/* The other parts of a file with a lost part are still worth a copy. */
static void on_part(void *data, enum err err, struct bytes bytes)
{
    struct slot *slot = data;
    (void)bytes;
    slot->read = NULL;
    slot->lacks_part = slot->is_local && err == ERR_NOT_FOUND;
    if (slot->lacks_part) {
        err = OK;
    } else {
        slot->part++;
    }
    if (err != OK && slot->err != ERR_FILE_UNAVAILABLE) {
        slot->err = err;
    }
    if (err == OK || err == ERR_FILE_LOST || err == ERR_FILE_UNAVAILABLE) {
        fetch_next_part(slot);
    } else {
        finish(slot, err);
    }
    file_backlog_run(slot->backlog);
}

/* Bytes that could not be erased are left to the next search for orphans. */
static void on_erased(struct file_job *job)
{
    struct slot *slot = job->data;
    finish(slot, OK);
    file_backlog_run(slot->backlog);
}

/* Returns false if the attempt has ended at once without success. */
static bool start(struct slot *slot, struct list *queue)
{
    struct file_backlog *backlog = slot->backlog;
    struct entry *entry = container_of(list_pop(queue), struct entry, link);
    struct file file;
    backlog->counts.queued--;
    entry->is_queued = entry->has_changed = false;
    entry->is_active = true;
    slot->entry = entry;
    slot->is_throttled = queue == &backlog->to_move;
    enum file_verdict verdict = file_partitions_find(backlog->partitions, entry->file, &file);
    if (verdict == FILE_ELSEWHERE) {
        finish(slot, OK);
        return true;
    }
    if (verdict == FILE_WANTED) {
        slot->parts.len = slot->part = 0;
        slot->err = OK;
        slot->lacks_part = false;
        buf_add_bytes(&slot->parts, file.parts);
        if (queue != &backlog->to_verify) {
            slot->weight = file.size < LIMIT_FILE_PART_BYTES ? (size_t)file.size : LIMIT_FILE_PART_BYTES;
            backlog->fetch_bytes += slot->weight;
        }
        fetch_next_part(slot);
        return slot->entry != NULL || file.parts.len == 0;
    }
    struct file_job erase = {
        .worker = backlog->worker, .work = FILE_ERASE, .file = entry->file, .then = on_erased, .data = slot};
    if (verdict != FILE_UNWANTED || file_jobs_start(&erase) == NULL) {
        finish(slot, ERR_OVERLOADED);
    }
    return slot->entry != NULL;
}

/* ---- scheduling ---- */

static void enqueue_due(struct file_backlog *backlog, struct list *waiting)
{
    while (!list_empty(waiting)) {
        struct entry *entry = container_of(waiting->next, struct entry, link);
        if (entry->retry_ms > backlog->worker->worker.now_ms) {
            return;
        }
        enqueue(backlog, entry, queue_for(backlog, entry));
    }
}

static void log_losses(struct file_backlog *backlog)
{
    char name[ID_TEXT_BYTES + 1] = "";
    int64_t now_ms = backlog->worker->worker.now_ms;
    if (backlog->unlogged == 0 || now_ms - backlog->logged_ms < LOG_LOSSES_MS) {
        return;
    }
    id_format(backlog->last_lost, name);
    log_text(backlog->worker->node->log, LOG_ERROR, "files are lost: no node has a copy",
             "%zu more, %zu in all; the latest is %s", backlog->unlogged, backlog->counts.lost, name);
    backlog->unlogged = 0;
    backlog->logged_ms = now_ms;
}

/* Returns the queue from which that slot takes its next file, or NULL. Moves may pause, so they get only half of the
 * slots and bytes. */
static struct list *next_queue(struct file_backlog *backlog, size_t slot)
{
    if (slot < VERIFY_SLOTS) {
        return list_empty(&backlog->to_verify) ? NULL : &backlog->to_verify;
    }
    if (backlog->fetch_bytes >= FETCH_BYTES_MAX || backlog->worker->worker.now_ms < backlog->paused_until_ms) {
        return NULL;
    }
    if (!list_empty(&backlog->to_fetch)) {
        return &backlog->to_fetch;
    }
    bool may_move = slot < VERIFY_SLOTS + FETCH_SLOTS / 2 && backlog->fetch_bytes < FETCH_BYTES_MAX / 2;
    return may_move && !list_empty(&backlog->to_move) ? &backlog->to_move : NULL;
}

void file_backlog_run(struct file_backlog *backlog)
{
    log_losses(backlog);
    enqueue_due(backlog, &backlog->retries);
    enqueue_due(backlog, &backlog->lost);
    for (size_t i = 0; i < ARRAY_LEN(backlog->slots) && !backlog->stopped; i++) {
        if (backlog->slots[i].is_paused) {
            fetch_next_part(&backlog->slots[i]);
        }
    }
    if (backlog->stopped || backlog->counts.queued == 0 || snapshot_renew(backlog->worker) != OK) {
        return;
    }
    int64_t deadline = unguarded_deadline(backlog->worker->node);
    for (size_t i = 0; i < ARRAY_LEN(backlog->slots); i++) {
        while (backlog->slots[i].entry == NULL) {
            struct list *queue = next_queue(backlog, i);
            if (queue == NULL) {
                break;
            }
            if (!start(&backlog->slots[i], queue) || unguarded_is_overdue(backlog->worker->node, deadline)) {
                return;
            }
        }
    }
}

struct file_backlog *file_backlog_new(const struct file_partitions *partitions)
{
    struct file_backlog *backlog = mem_zalloc(sizeof *backlog);
    backlog->worker = partitions->worker;
    backlog->partitions = partitions;
    backlog->by_partition = mem_zalloc(backlog->worker->node->partitions_len * sizeof *backlog->by_partition);
    map_init(&backlog->entries, is_entry_of);
    list_init(&backlog->to_fetch);
    list_init(&backlog->to_move);
    list_init(&backlog->to_verify);
    list_init(&backlog->retries);
    list_init(&backlog->lost);
    for (size_t i = 0; i < ARRAY_LEN(backlog->slots); i++) {
        backlog->slots[i].backlog = backlog;
    }
    return backlog;
}

void file_backlog_stop(struct file_backlog *backlog)
{
    backlog->stopped = true;
    for (size_t i = 0; i < ARRAY_LEN(backlog->slots); i++) {
        if (backlog->slots[i].read != NULL) {
            files_read_abandon(backlog->slots[i].read);
            backlog->slots[i].read = NULL;
        }
    }
}

void file_backlog_free(struct file_backlog *backlog)
{
    size_t at = 0;
    for (void *entry = map_next(&backlog->entries, &at); entry != NULL; entry = map_next(&backlog->entries, &at)) {
        free(entry);
    }
    map_close(&backlog->entries);
    for (size_t i = 0; i < ARRAY_LEN(backlog->slots); i++) {
        buf_free(&backlog->slots[i].parts);
    }
    free(backlog->by_partition);
    free(backlog);
}
