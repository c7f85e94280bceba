/* Reads a group's turns, and brings them up to date with what was published. */
#include "actors/queue/tenants/turns.h"

#include <sys/param.h>

enum {
    PEEK_SUBQUEUES = 100,
    STEPS_WITH_LIMITS = 200, /* in the command that changes them */
    STEP_MOVES = 2
};

static bool precedes(const struct turn *turn, uint32_t priority, int64_t load, struct ticket ticket)
{
    if (turn->offer.priority != priority) {
        return turn->offer.priority < priority;
    }
    if (turn->load != load) {
        return turn->load < load;
    }
    return turn->ticket.number != ticket.number ? turn->ticket.number < ticket.number
                                                : turn->ticket.sequence < ticket.sequence;
}

enum err turns_first(struct queue *queue, const struct queue_group *group, bool is_held, struct turn *out)
{
    struct queue_key key = turns_key(queue, group, is_held);
    struct bytes found, value;
    *out = (struct turn){0};
    enum err err = queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, key.len, &found, &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    const uint8_t *ticket = found.ptr + key.len + sizeof out->offer.priority;
    if ((key_read_u64(ticket) & TURN_LOAD_BIT) != 0) {
        out->load = (int64_t)(key_read_u64(ticket) & ~TURN_LOAD_BIT);
        ticket += sizeof out->load;
    }
    out->ticket = (struct ticket){(int64_t)key_read_u64(ticket), (int64_t)key_read_u64(ticket + 8)};
    out->tenant = key_read_u64(ticket + 16);
    return tenant_first_offer(queue, group, out->tenant, &out->offer);
}

/* Replaces *first if the subqueue will give its tenant an earlier turn. */
static enum err peek_unseen(struct queue *queue, struct queue_group *group, struct subqueue_id id, struct turn *first)
{
    struct turn turn = {.tenant = id.tenant, .offer.priority = id.priority};
    struct tenant tenant;
    TRY(tenant_open(queue, group, id.tenant, &tenant));
    if (tenant_hold(&tenant) != TENANT_NOT_HELD ||
        (tenant_deliverable(&tenant.row) > 0 && tenant.row.priority <= id.priority)) {
        return OK;
    }
    enum err err = subqueue_head(queue, group, id, &turn.offer.number);
    turn.load = tenant_load(&tenant);
    turn.ticket.number = (int64_t)turn.offer.number;
    if (err == OK && (first->tenant == 0 || precedes(&turn, first->offer.priority, first->load, first->ticket))) {
        *first = turn;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err turns_peek(struct queue *queue, struct queue_group *group, struct turn *out)
{
    struct walk walk = turns_unseen(queue, group);
    struct bytes rest, value;
    enum err err = OK;
    TRY(turns_first(queue, group, false, out));
    for (unsigned i = 0; i < PEEK_SUBQUEUES && (err = walk_next(&walk, &rest, &value)) == OK; i++) {
        TRY(peek_unseen(queue, group, subqueue_id_read(rest.ptr + sizeof(uint64_t)), out));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static int64_t plain_load(const struct queue_group *group)
{
    const struct tenant_control *control = &group->state.tenant_control;
    return control->order == TENANT_ORDER_FEWEST_IN_FLIGHT ? (int64_t)group->state.in_flight - control->load : 0;
}

enum err turn_load_of(struct queue *queue, struct queue_group *group, uint64_t number, int64_t *out)
{
    struct queue_message message;
    struct tenant tenant;
    TRY(queue_message_load(queue, number, &message));
    TRY(tenant_open(queue, group, message.tenant_hash, &tenant));
    *out = message.tenant_hash != 0 ? tenant_load(&tenant) : plain_load(group);
    return OK;
}

enum err turn_precedes_plain(struct queue *queue, const struct queue_group *group, const struct turn *turn,
                             uint32_t priority, uint64_t number, bool *out)
{
    struct ticket ticket = {(int64_t)number, 0};
    enum err err = priority == turn->offer.priority ? ticket_find(queue, group, 0, priority, &ticket) : OK;
    *out = precedes(turn, priority, plain_load(group), ticket);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err end_plain_turn(struct queue *queue, struct queue_group *group, uint32_t priority)
{
    struct ticket before;
    struct queue_key rivals = turns_key(queue, group, false);
    struct bytes found, value;
    key_u32(&rivals, priority);
    enum err err = queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &rivals, rivals.len, &found, &value);
    if (err != OK) { /* the ticket is erased with the last turn of its priority */
        return err == ERR_NOT_FOUND ? OK : err;
    }
    err = ticket_find(queue, group, 0, priority, &before);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    group->state.tenants.plain_tickets += err == ERR_NOT_FOUND;
    return ticket_put(queue, group, 0, priority, ticket_new(queue, group));
}

enum err turn_end(struct queue *queue, struct queue_group *group, uint64_t tenant, uint32_t priority)
{
    struct tenant open;
    if (tenant == 0) {
        return end_plain_turn(queue, group, priority);
    }
    TRY(tenant_open(queue, group, tenant, &open));
    tenant_end_turn(&open, priority);
    return tenant_save(&open);
}

/* ---- catching up ---- */

static uint64_t unseen_from(const struct queue_group *group)
{
    return MAX(group->state.tenants.seen, group->state.start);
}

bool turns_are_behind(const struct queue *queue, const struct queue_group *group)
{
    return group->state.tenants.review_from != 0 ||
           (queue_has_tenants(queue) && unseen_from(group) <= queue->state.tenants.newest);
}

/* With priorities, any unseen message may be more urgent. */
bool turn_is_due(const struct queue *queue, const struct queue_group *group, const struct turn *first)
{
    return first->tenant != 0 && first->load == 0 && group->state.tenants.review_from == 0 &&
           queue->state.tenants.prioritized == 0 && first->offer.priority <= PRIORITY_DEFAULT &&
           (uint64_t)first->ticket.number < unseen_from(group);
}

struct walk turns_unseen(const struct queue *queue, const struct queue_group *group)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_SUBQUEUE_NEWEST));
    struct queue_key from = {.len = 0};
    key_u64_add(&from, unseen_from(group));
    walk_begin(&walk, key_of(&from));
    return walk;
}

static enum err see_next(struct queue *queue, struct queue_group *group)
{
    struct walk walk = turns_unseen(queue, group);
    struct bytes rest, value;
    enum err err = walk_next(&walk, &rest, &value);
    if (err != OK) {
        group->state.tenants.seen = queue->state.next;
        return err == ERR_NOT_FOUND ? OK : err;
    }
    group->state.tenants.seen = key_read_u64(rest.ptr) + 1;
    return subqueue_sync(queue, group, subqueue_id_read(rest.ptr + sizeof(uint64_t)));
}

static enum err review_next(struct queue *queue, struct queue_group *group)
{
    uint64_t *from = &group->state.tenants.review_from;
    struct queue_key key = tenant_key(queue, group, ROW_TENANT, *from);
    const size_t prefix = key.len - sizeof *from;
    struct bytes found, value;
    enum err err = queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, prefix, &found, &value);
    if (err != OK) {
        *from = 0;
        return err == ERR_NOT_FOUND ? OK : err;
    }
    const uint64_t hash = key_read_u64(found.ptr + prefix);
    *from = hash + 1; /* 0 after the largest hash */
    return tenant_refresh(queue, group, hash);
}

enum err turns_catch_up(struct queue *queue, struct queue_group *group)
{
    budget_spend(queue->ctx, 3);
    group->changed = true;
    enum err err = group->state.tenants.review_from != 0 ? review_next(queue, group) : see_next(queue, group);
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err; /* half of it may be written */
}

enum err turns_catch_up_all(struct queue *queue)
{
    bool is_behind = false;
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        if (turns_are_behind(queue, group)) {
            TRY(turns_catch_up(queue, group));
            queue->moves += STEP_MOVES;
            is_behind = true;
        }
    }
    return is_behind ? OK : subqueues_catch_up_at(queue, 0);
}

enum err turns_set_limits(struct queue *queue, struct queue_group *group, struct tenant_limits limits,
                          enum tenant_order order)
{
    struct group_tenants *tenants = &group->state.tenants;
    if (tenant_limits_eq(&tenants->limits, &limits) && group->state.tenant_control.order == order) {
        return OK;
    }
    tenants->limits = limits;
    group->state.tenant_control.order = order;
    tenants->review_from = 1;
    for (unsigned i = 0; i < STEPS_WITH_LIMITS && turns_are_behind(queue, group); i++) {
        TRY(turns_catch_up(queue, group));
    }
    return turns_are_behind(queue, group) ? subqueues_catch_up_soon(queue) : OK;
}
