#include "node/partition/log_loader.h"

#include <stdlib.h>

#include "node/loop/job_pool.h"

struct load {
    struct job job;
    struct partition *partition;
    struct raft_group_message message;
    struct raft_group_entry *entries; /* we own the payloads */
    size_t len, bytes;
    enum err err;
};

/* Its state is the number of a worker's reads that are under way. */
struct module log_loader_module = {.worker_size = sizeof(unsigned)};

static unsigned *loads_of(const struct node_worker *worker)
{
    return module_worker_state(worker, &log_loader_module);
}

static void keep_entry(void *ctx, const struct segment_record *record)
{
    struct load *load = ctx;
    load->bytes += record->payload.len;
    load->entries[load->len++] =
        (struct raft_group_entry){record->index, record->term, record->kind,
                                  bytes_of(mem_copy(record->payload.ptr, record->payload.len), record->payload.len)};
}

static void read_entries(struct job *job)
{
    struct load *load = container_of(job, struct load, job);
    const struct partition *partition = load->partition;
    load->err = segments_read(partition->node->segments, (uint16_t)partition->number, load->message.index + 1,
                              load->message.entries_len, LIMIT_APPEND_BYTES, keep_entry, load);
}

static void send_loaded(struct job *job)
{
    struct load *load = container_of(job, struct load, job);
    struct partition *partition = load->partition;
    partition->loads--;
    --*loads_of(partition->home);
    load->message.entries_len = load->len;
    partition_activate(partition);
    if (raft_group_loaded(partition->group, &load->message, load->bytes, clock_boot_ns(partition->node->clock))) {
        partition_send(partition, &load->message, load->entries);
    }
    if (load->err == ERR_CORRUPT) {
        partition_log_damaged(partition);
    }
    for (size_t i = 0; i < load->len; i++) {
        free((void *)(uintptr_t)load->entries[i].payload.ptr);
    }
    free(load->entries);
    free(load);
}

bool log_loader_is_busy(const struct node_worker *worker)
{
    return *loads_of(worker) >= LIMIT_LOADS;
}

void log_loader_send(struct partition *partition, const struct raft_group_message *message)
{
    struct load *load = mem_zalloc(sizeof *load);
    load->job = (struct job){.worker = &partition->home->worker, .work = read_entries, .done = send_loaded};
    load->partition = partition;
    load->message = *message;
    load->entries = mem_alloc(message->entries_len * sizeof *load->entries);
    partition->loads++;
    ++*loads_of(partition->home);
    CHECK(job_submit(partition->node->io_thread, &load->job));
}
