/* Checks the layout against the nodes' room, when it changes and once a second. */
#include "node/membership/room_watch.h"

#include "cluster/layout_room.h"
#include "node/core/module.h"
#include "node/membership/layout_state.h"
#include "node/membership/layout_survey.h"
#include "node/partition/partition.h"

extern struct module room_watch_module;

enum { CHECK_MS = 1000 };

/* The worker that reads new layouts writes it. */
struct room_watch {
    int64_t checked_ms;
    _Atomic uint64_t epoch, blocked[LAYOUT_PARTITIONS_MAX + 1];
    _Atomic uint8_t lacking[LAYOUT_PARTITIONS_MAX + 1];
};

static void worker_tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct room_watch *watch = module_state(node, &room_watch_module);
    struct layout layout;
    struct layout_input input;
    struct layout_shortage shortage;
    if (worker != node->partitions[0].home) {
        return;
    }
    int64_t now_ms = clock_boot_ms(node->clock);
    layout_get(node, &layout);
    if (layout.epoch == watch->epoch && now_ms - watch->checked_ms < CHECK_MS) {
        return;
    }
    layout_survey(node, &layout, &input);
    layout_find_shortage(&layout, &input, &shortage);
    for (unsigned p = 1; p <= input.partitions; p++) {
        watch->blocked[p] = shortage.blocked[p];
        watch->lacking[p] = shortage.copies[p];
    }
    watch->epoch = layout.epoch;
    watch->checked_ms = now_ms;
}

uint64_t room_watch_blocked(const struct node *node, const struct layout *layout, unsigned partition)
{
    const struct room_watch *watch = module_state(node, &room_watch_module);
    return watch->epoch == layout->epoch ? watch->blocked[partition] : UINT64_MAX;
}

bool room_watch_admits(const struct node *node, unsigned partition, uint64_t replica)
{
    struct layout layout;
    layout_get(node, &layout);
    int index = layout_find(&layout, replica);
    return index >= 0 && (room_watch_blocked(node, &layout, partition) >> index & 1) == 0;
}

bool room_watch_keeps_empty(const struct node *node)
{
    struct layout layout;
    layout_get(node, &layout);
    bool is_blocked = !layout.has_sharded && layout_find(&layout, node->replica) >= 0;
    for (unsigned p = 1; p <= node->data_partitions && is_blocked; p++) {
        is_blocked = room_watch_lacking(node, p) > 0 && !room_watch_admits(node, p, node->replica);
    }
    return is_blocked;
}

unsigned room_watch_lacking(const struct node *node, unsigned partition)
{
    const struct room_watch *watch = module_state(node, &room_watch_module);
    return watch->lacking[partition];
}

struct module room_watch_module = {
    .size = sizeof(struct room_watch), .worker_tick = worker_tick, .needs_storage = true};
