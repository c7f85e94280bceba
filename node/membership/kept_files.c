/* Measures the uploaded files of a node that starts without all its partitions. */
#include "node/membership/kept_files.h"

#include "node/core/module.h"
#include "storage/disk.h"
#include "storage/state_sizes.h"

struct kept_files {
    uint64_t bytes;
    atomic_bool has_sharded;
};

extern struct module kept_files_module;

static struct kept_files *kept_of(const struct node *node)
{
    return module_state(node, &kept_files_module);
}

static bool awaits_partitions(const struct node *node)
{
    for (unsigned p = 1; p <= node->data_partitions && !atomic_load(&kept_of(node)->has_sharded); p++) {
        if (state_size(node->state, p).live == 0) {
            return true;
        }
    }
    return false;
}

/* It runs after layout_keeper.c has read the layout. */
static void measure(struct node *node)
{
    if (node->state != NULL && awaits_partitions(node)) {
        kept_of(node)->bytes = disk_folder_bytes(node->config.data, "files");
    }
}

void kept_files_set_sharded(const struct node *node, bool has_sharded)
{
    atomic_store(&kept_of(node)->has_sharded, has_sharded);
}

uint64_t kept_files_bytes(const struct node *node)
{
    uint64_t bytes = kept_of(node)->bytes;
    return bytes > 0 && awaits_partitions(node) ? bytes : 0;
}

struct module kept_files_module = {.size = sizeof(struct kept_files), .run = measure};
