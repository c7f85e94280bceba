/* Measures the uploaded files of a node that starts without rows. */
#include "node/membership/kept_files.h"

#include "node/core/module.h"
#include "node/membership/layout_state.h"
#include "storage/disk.h"
#include "storage/state_sizes.h"

extern struct module kept_files_module;

static unsigned count_partitions_with_rows(const struct node *node)
{
    unsigned count = 0;
    for (unsigned p = 1; p <= node->data_partitions; p++) {
        count += state_size(node->state, p).live > 0;
    }
    return count;
}

static void measure(struct node *node)
{
    uint64_t *bytes = module_state(node, &kept_files_module);
    if (node->state != NULL && count_partitions_with_rows(node) == 0) {
        *bytes = disk_folder_bytes(node->config.data, "files");
    }
}

uint64_t kept_files_bytes(const struct node *node)
{
    const uint64_t *bytes = module_state(node, &kept_files_module);
    if (*bytes == 0 || layout_has_sharded(node) || count_partitions_with_rows(node) == node->data_partitions) {
        return 0;
    }
    return *bytes;
}

struct module kept_files_module = {.size = sizeof(uint64_t), .run = measure};
