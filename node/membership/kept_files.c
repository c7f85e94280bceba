/* Measures the uploaded files of a node that starts without all its partitions. */
#include "node/membership/kept_files.h"

#include "node/core/module.h"
#include "node/membership/layout_state.h"
#include "storage/disk.h"
#include "storage/state_sizes.h"

extern struct module kept_files_module;

static bool awaits_partitions(const struct node *node)
{
    for (unsigned p = 1; p <= node->data_partitions && !layout_has_sharded(node); p++) {
        if (state_size(node->state, p).live == 0) {
            return true;
        }
    }
    return false;
}

/* It runs after layout_keeper.c has read the layout. */
static void measure(struct node *node)
{
    uint64_t *bytes = module_state(node, &kept_files_module);
    if (node->state != NULL && awaits_partitions(node)) {
        *bytes = disk_folder_bytes(node->config.data, "files");
    }
}

uint64_t kept_files_bytes(const struct node *node)
{
    const uint64_t *bytes = module_state(node, &kept_files_module);
    return *bytes > 0 && awaits_partitions(node) ? *bytes : 0;
}

struct module kept_files_module = {.size = sizeof(uint64_t), .run = measure};
