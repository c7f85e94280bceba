/* Computes the layout that an operator's command would lead to (actors/services/room_check.h). */
#include "actors/services/room_check.h"

#include <sys/param.h>

#include "actors/system/layout.h"
#include "cluster/layout_room.h"
#include "node/core/identity.h"
#include "node/core/module.h"
#include "node/exec/call.h"
#include "node/membership/layout_survey.h"
#include "node/membership/statuses.h"
#include "node/peers/peers.h"

enum { MIB = 1 << 20 };

static void predict(const struct layout *layout, const struct layout_input *input, struct layout_shortage *out)
{
    struct layout next;
    (void)layout_next(layout, input, &next);
    layout_find_shortage(&next, input, out);
}

/* The layout follows a command only after a moment. */
static void add_earlier_commands(struct rows *system, struct layout_input *input)
{
    unsigned copies;
    if (system_copies_read(system, &copies) == OK) {
        input->copies = copies;
    }
    for (unsigned i = 0; i < input->nodes_len; i++) {
        input->nodes[i].is_leaving = system_is_leaving(system, bytes_of(&input->nodes[i].replica, sizeof(uint64_t)));
    }
}

static bool is_alive(struct node_worker *worker, uint64_t replica)
{
    return replica == worker->node->replica || (statuses_hears(worker->node, replica) && peers_reach(worker, replica));
}

/* A shortage that exists anyway counts only if the removed node holds one of the remaining copies. */
static void serve(struct call *call, void *raw)
{
    struct room_check *check = raw;
    struct layout layout;
    struct layout_input input;
    struct layout_shortage before, after;
    uint64_t removed = 0, bytes = 0;
    layout_survey(call->worker->node, &layout, &input);
    add_earlier_commands(check->system, &input);
    predict(&layout, &input, &before);
    if (check->removed == NULL) {
        input.copies = check->copies;
    } else {
        int index = layout_find(&layout, replica_of(*check->removed));
        if (index < 0 || input.nodes[index].is_leaving || !is_alive(call->worker, input.nodes[index].replica)) {
            return;
        }
        input.nodes[index].is_leaving = true;
        removed = UINT64_C(1) << index;
    }
    predict(&layout, &input, &after);
    for (unsigned p = 1; p <= input.partitions; p++) {
        if (after.copies[p] > before.copies[p] || (input.voters[p] & removed) != 0) {
            bytes += after.copies[p] * layout_bytes(input.sizes[p]);
        }
    }
    check->lacking_mib = howmany(bytes, MIB);
}

static const struct module_service services[] = {{SERVICE_ROOM_CHECK, serve, true}, {0}};

struct module room_check_module = {.needs_storage = true, .services = services};
