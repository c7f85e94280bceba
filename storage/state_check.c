#include "storage/state_check.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/memory_limit.h"
#include "storage/partition_metadata.h"
#include "storage/row.h"

enum { SLOTS = 2 };

/* All of what is a partition's is kept for both of its slots; which one is live is known at the end alone. */
struct run {
    struct state_check *check;
    struct state_partition *books[SLOTS];
    struct state_partition *seen[TREE_THREADS_MAX][SLOTS]; /* a thread's own */
    uint64_t *bytes[TREE_THREADS_MAX][SLOTS];              /* likewise */
    uint8_t *slots;                                        /* as the row of ROW_SLOTS, once it was met */
    bool has_slots, rows_wanted;
    pthread_mutex_t mutex; /* over the calls of fault */
};

static void fault(struct run *run, int partition, const char *fmt, ...) PRINTF_LIKE(3, 4);
static void fault(struct run *run, int partition, const char *fmt, ...)
{
    char text[256];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    CHECK(pthread_mutex_lock(&run->mutex) == 0);
    run->check->fault(run->check->ctx, partition, text);
    CHECK(pthread_mutex_unlock(&run->mutex) == 0);
}

static void on_tree_fault(void *ctx, const char *text)
{
    fault(ctx, -1, "%s", text);
}

static enum err unpack_metadata(const struct run *run, struct bytes value, struct state_partition *out)
{
    return run->check->is_first_layout ? partition_metadata_unpack_first_layout(value, out)
                                       : partition_metadata_unpack(value, out);
}

static void on_metadata(struct run *run, unsigned slot, unsigned partition, struct bytes value)
{
    if (unpack_metadata(run, value, &run->books[slot][partition]) != OK) {
        fault(run, (int)partition, "partition %u: its metadata row is corrupt", partition);
    }
}

static void on_slots(struct run *run, struct bytes key, struct bytes stored)
{
    uint64_t sum;
    struct bytes value;
    size_t size = row_slots_bytes(run->check->partitions);
    if (key.ptr[2] != ROW_TABLE_METADATA || row_open(key, stored, &value, &sum) != OK || value.len != size) {
        fault(run, -1, "the row that lists the live slots is corrupt");
        return;
    }
    memcpy(run->slots, value.ptr, size);
    run->has_slots = true;
}

static unsigned live_slot(const struct run *run, unsigned partition)
{
    return row_live_prefix(run->slots, partition) >= ROW_SLOT;
}

static void on_row(void *ctx, unsigned thread, struct bytes key, struct bytes stored)
{
    struct run *run = ctx;
    uint64_t sum;
    struct bytes value;
    if (key.len >= ROW_PREFIX_BYTES && row_prefix(key) == ROW_SLOTS) {
        on_slots(run, key, stored);
        return;
    }
    if (key.len < ROW_PREFIX_BYTES || (row_prefix(key) & ~(unsigned)ROW_SLOT) >= run->check->partitions ||
        key.ptr[2] >= STATE_TABLES) {
        fault(run, -1, "a row belongs to no partition or table");
        return;
    }
    unsigned partition = row_prefix(key) & ~(unsigned)ROW_SLOT, slot = row_prefix(key) >= ROW_SLOT;
    uint8_t table = key.ptr[2];
    if (row_open(key, stored, &value, &sum) != OK) {
        fault(run, (int)partition, "partition %u: checksum mismatch in a row of table %u", partition, table);
        return;
    }
    if (table == ROW_TABLE_METADATA) {
        on_metadata(run, slot, partition, value);
        return;
    }
    run->seen[thread][slot][partition].set_hash += sum;
    run->seen[thread][slot][partition].counts[table]++;
    run->bytes[thread][slot][partition] += state_row_bytes(key.len, stored.len);
    if (run->rows_wanted && slot == live_slot(run, partition)) {
        struct bytes rest = bytes_of(key.ptr + ROW_PREFIX_BYTES, key.len - ROW_PREFIX_BYTES);
        run->check->row(run->check->ctx, partition, table, rest, value);
    }
}

/* What a stage holds does not count: an install that was cut short is no damage. */
static void compare(struct run *run, unsigned partition)
{
    unsigned live = live_slot(run, partition);
    const struct state_partition *metadata = &run->books[live][partition];
    struct state_partition *seen = &run->seen[0][live][partition];
    for (unsigned i = 1; i < TREE_THREADS_MAX && run->seen[i][live] != NULL; i++) {
        seen->set_hash += run->seen[i][live][partition].set_hash;
        for (unsigned t = 0; t < STATE_TABLES; t++) {
            seen->counts[t] += run->seen[i][live][partition].counts[t];
        }
    }
    bool has_all_rows = !run->check->is_quick || partition == 0;
    if (has_all_rows && memcmp(seen->counts, metadata->counts, sizeof seen->counts) != 0) {
        fault(run, (int)partition, "partition %u: its row counts do not match its metadata row", partition);
    } else if (has_all_rows && seen->set_hash != metadata->set_hash) {
        fault(run, (int)partition, "partition %u: its rows do not match the hash in its metadata row", partition);
    }
    if (run->books[!live][partition].applied_index != 0) {
        /* A stage has none: the row of the slots is lost, or an old one. */
        fault(run, -1, "partition %u: the slot that is not live has an applied index", partition);
    }
    run->check->books[partition] = *metadata;
}

static struct state_size size_of(const struct run *run, unsigned partition)
{
    struct state_size size = {0};
    unsigned live = live_slot(run, partition);
    for (unsigned i = 0; i < TREE_THREADS_MAX && run->bytes[i][live] != NULL; i++) {
        size.live += run->bytes[i][live][partition];
        size.staged += run->bytes[i][!live][partition];
    }
    return size;
}

/* Rows are handed on in order, by one thread. Otherwise the threads keep the disk busy, however few the cores are. */
static unsigned threads_of(const struct state_check *check)
{
    return check->row != NULL || check->may_read != NULL ? 1 : TREE_THREADS_MAX;
}

static size_t sweep_bytes_of(const struct state_check *check)
{
    return check->memory_bytes == 0 ? memory_limit() / STATE_CHECK_MEMORY_SHARE : check->memory_bytes;
}

static bool may_read(void *ctx)
{
    const struct state_check *check = ((const struct run *)ctx)->check;
    return check->may_read == NULL || check->may_read(check->ctx);
}

/* Whether a row of partition 0, or a metadata row, can lie between the keys. A slot begins with its metadata row. */
static bool is_in_quick_check(struct bytes from, struct bytes to)
{
    return from.len < ROW_PREFIX_BYTES || to.len < ROW_PREFIX_BYTES || row_prefix(from) != row_prefix(to) ||
           from.ptr[2] == ROW_TABLE_METADATA || (row_prefix(from) & ~(unsigned)ROW_SLOT) == 0;
}

static void ignore_fault(void *ctx, const char *text)
{
    (void)ctx;
    (void)text;
}

/* Looks for what tells the live slots before rows are handed on; faults are told by the walk that follows. */
static void on_row_of_slots(void *ctx, unsigned thread, struct bytes key, struct bytes stored)
{
    struct run *run = ctx;
    struct state_partition metadata;
    struct bytes value;
    uint64_t sum;
    (void)thread;
    if (key.len < ROW_PREFIX_BYTES || key.ptr[2] != ROW_TABLE_METADATA || row_open(key, stored, &value, &sum) != OK) {
        return;
    }
    unsigned partition = row_prefix(key) & ~(unsigned)ROW_SLOT;
    if (row_prefix(key) == ROW_SLOTS && value.len == row_slots_bytes(run->check->partitions)) {
        memcpy(run->slots, value.ptr, value.len);
        run->has_slots = true;
    } else if (partition < run->check->partitions && unpack_metadata(run, value, &metadata) == OK) {
        run->books[row_prefix(key) >= ROW_SLOT][partition] = metadata;
    }
}

/* The row of the slots says it; where that is damaged or lost, the bookkeeping: a stage was never applied to. */
static enum err find_live(struct run *run, const char *path)
{
    const struct state_check *check = run->check;
    struct tree_visit visit = {check->meta, 1, on_row_of_slots, ignore_fault, run};
    struct tree_stats stats;
    TRY(tree_walk(path, &visit, &stats));
    for (unsigned p = 0; p < check->partitions; p++) {
        if (!run->has_slots && run->books[1][p].applied_index > run->books[0][p].applied_index) {
            run->slots[p / 8] |= (uint8_t)(1U << p % 8);
        }
    }
    return OK;
}

static void run_begin(struct run *run, struct state_check *check, unsigned threads)
{
    size_t size = check->partitions * sizeof *check->books;
    *run = (struct run){.check = check, .slots = mem_zalloc(row_slots_bytes(check->partitions))};
    CHECK(pthread_mutex_init(&run->mutex, NULL) == 0);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        run->books[slot] = mem_zalloc(size);
        for (unsigned i = 0; i < threads; i++) {
            run->seen[i][slot] = mem_zalloc(size);
            run->bytes[i][slot] = mem_zalloc(check->partitions * sizeof(uint64_t));
        }
    }
    memset(check->books, 0, size);
}

static void run_end(struct run *run)
{
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        free(run->books[slot]);
        for (unsigned i = 0; i < TREE_THREADS_MAX; i++) {
            free(run->seen[i][slot]);
            free(run->bytes[i][slot]);
        }
    }
    free(run->slots);
    (void)pthread_mutex_destroy(&run->mutex);
}

enum err state_check_run(struct state_check *check)
{
    struct run run;
    struct tree_visit visit = {check->meta, threads_of(check), on_row, on_tree_fault, &run, check->bytes_read};
    char path[PATH_MAX];
    visit.sweep_bytes = check->row == NULL ? sweep_bytes_of(check) : 0;
    visit.may_read = may_read;
    visit.wants = check->is_quick ? is_in_quick_check : NULL;
    run_begin(&run, check, visit.threads);
    (void)snprintf(path, sizeof path, "%s/data.mdb", check->dir);
    run.rows_wanted = check->row != NULL;
    enum err err = run.rows_wanted ? find_live(&run, path) : OK;
    err = err == OK ? tree_walk(path, &visit, &check->stats) : err;
    for (unsigned p = 0; p < check->partitions && err == OK; p++) {
        compare(&run, p);
        if (check->sizes != NULL && !check->is_quick) {
            check->sizes[p] = size_of(&run, p);
        }
    }
    run_end(&run);
    return err;
}
