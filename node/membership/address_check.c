/* Dials this node's advertised address while the node is not a member. */
#include "node/membership/address_check.h"

#include "node/membership/members.h"
#include "node/peers/peers.h"

enum { ADMISSION_MS = 3000 /* a join normally takes less */ };

struct address_check {
    _Atomic uint64_t occupant; /* the replica that answers there; 0: no other one */
    bool is_dialing, is_over;  /* this and the next: the first worker's */
    uint64_t logged;
};

bool address_check_explain(struct node *node, struct buf *out)
{
    const struct address_check *check = module_state(node, &address_check_module);
    char name[ID_TEXT_BYTES];
    uint64_t occupant = atomic_load(&check->occupant);
    if (occupant == 0 || !peers_name(node->peers, occupant, name)) {
        return false;
    }
    buf_printf(out,
               "This node advertises %s, where the node %.36s is running, so no member can reach it. Restart this one "
               "with an --advertise of its own.",
               peers_own_address(node), name);
    return true;
}

static void note_occupant(struct node *node, struct address_check *check, uint64_t occupant)
{
    struct buf text = {0};
    atomic_store(&check->occupant, occupant);
    if (occupant != check->logged && address_check_explain(node, &text)) {
        check->logged = occupant;
        log_text(node->log, LOG_WARN, "another node has this node's address", "%.*s", (int)text.len,
                 (const char *)text.ptr);
    }
    buf_free(&text);
}

static void tick(struct node_worker *worker)
{
    struct node *node = worker->node;
    struct address_check *check = module_state(node, &address_check_module);
    if (check->is_over) {
        return;
    }
    struct peer_dial *dial = check->is_dialing ? peer_net_find_any(worker->peers, peers_own_address(node)) : NULL;
    uint64_t answered = dial != NULL && peer_dial_is_up(dial) ? peer_dial_answered(dial) : 0;
    check->is_over = members_is_in(node->members, node->replica) || members_is_retired(node->members) ||
                     (dial != NULL && peer_dial_answered(dial) == node->replica);
    note_occupant(node, check, check->is_over ? 0 : answered);
    if (check->is_over && dial != NULL) {
        peer_net_hang_up(dial);
    } else if (!check->is_over && !check->is_dialing && worker->worker.now_ms - node->boot_ms >= ADMISSION_MS) {
        peer_net_dial(worker->peers, 0, peers_own_address(node));
        check->is_dialing = true;
    }
}

struct module address_check_module = {.size = sizeof(struct address_check), .tick = tick, .needs_storage = true};
