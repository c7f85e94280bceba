/* The invariants of the rows of tenants, and their part of a repair. */
#include "actors/queue/tenants/tenant_recovery.h"

#include <sys/param.h>

#include "actors/queue/reducers/message_state.h"
#include "actors/queue/reducers/seek_leases.h"
#include "actors/queue/rows/delivery.h"
#include "actors/queue/tenants/tenant_backlog.h"
#include "actors/queue/tenants/tenant_settings.h"

#define MUST(condition) TRY((condition) ? OK : ERR_CORRUPT)

/* What the rows of a topic or a group add up to. */
struct tenant_audit {
    struct queue *queue;
    struct queue_group *group;
    struct topic_tenants topic;
    struct tenant_counts counts;
    struct tenant_control control;
    int64_t entries, heads, taken, seek_leases, tickets, indexes[TENANT_INDEXES];
    /* For each place, the sum of the hashes of its messages' tenants, less what the tenants' counters make of it. */
    uint64_t balances[TENANT_IN_FLIGHT + 1], untaken_balance;
};
typedef enum err (*row_visitor)(struct tenant_audit *audit, struct bytes rest, struct bytes value);

static enum err visit_rows(struct tenant_audit *audit, uint8_t table, struct queue_key prefix, row_visitor visit)
{
    struct walk walk = queue_rows(audit->queue->rows, table, prefix);
    struct bytes rest, value;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        TRY(visit(audit, rest, value));
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static struct queue_key group_prefix(const struct tenant_audit *audit, enum queue_group_row row)
{
    return queue_group_key(audit->queue->tid, audit->group->gid, row);
}

static enum err must_exist(const struct queue *queue, uint8_t table, struct queue_key key)
{
    struct bytes value;
    return rows_get(queue->rows, table, key_of(&key), &value);
}

static enum err must_count(const struct queue *queue, uint8_t table, struct queue_key prefix, int64_t expected)
{
    uint64_t count;
    TRY(queue_rows_count(queue->rows, table, prefix, &count));
    return count == (uint64_t)expected ? OK : ERR_CORRUPT;
}

/* ---- the topic ---- */

static enum err check_subqueue(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    struct queue *queue = audit->queue;
    const struct subqueue_id id = subqueue_id_read(rest.ptr);
    struct subqueue subqueue;
    (void)value;
    TRY(subqueue_find(queue, id, &subqueue));
    MUST(subqueue.retained > 0 && (uint64_t)subqueue.newest <= queue->state.tenants.newest);
    audit->topic.subqueues++;
    audit->topic.prioritized += id.priority != PRIORITY_DEFAULT;
    audit->entries += subqueue.retained;
    TRY(must_exist(queue, TABLE_QUEUE, subqueue_newest_key(queue, (uint64_t)subqueue.newest, id)));
    return must_count(queue, TABLE_QUEUE, subqueue_key(queue, ROW_SUBQUEUE_ENTRY, id), subqueue.retained);
}

static enum err check_entries(struct queue *queue, int64_t entries)
{
    const struct topic_tenants *tenants = &queue->state.tenants;
    struct queue_message message;
    enum err err;
    for (uint64_t number = 0; (err = queue_message_seek(queue, number, &number, &message)) == OK; number++) {
        if (message.tenant_hash == 0) {
            MUST(number < tenants->streak_from || number > tenants->newest);
            continue;
        }
        struct queue_key entry = subqueue_key(queue, ROW_SUBQUEUE_ENTRY, subqueue_of(&message));
        key_u64_add(&entry, number);
        TRY(must_exist(queue, TABLE_QUEUE, entry));
        entries--;
    }
    MUST(entries == 0);
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err tenants_check_topic(struct queue *queue)
{
    const struct topic_tenants *tenants = &queue->state.tenants;
    struct tenant_audit audit = {.queue = queue};
    TRY(visit_rows(&audit, TABLE_QUEUE, queue_key(queue->tid, ROW_SUBQUEUE), check_subqueue));
    MUST(audit.topic.subqueues == tenants->subqueues && audit.topic.prioritized == tenants->prioritized);
    TRY(must_count(queue, TABLE_QUEUE, queue_key(queue->tid, ROW_SUBQUEUE_ENTRY), audit.entries));
    TRY(must_count(queue, TABLE_QUEUE, queue_key(queue->tid, ROW_SUBQUEUE_NEWEST), (int64_t)tenants->subqueues));
    TRY(must_count(queue, TABLE_QUEUE, queue_key(queue->tid, ROW_TENANT_SETTINGS),
                   (int64_t)queue->state.tenant_settings));
    TRY(tenant_delayed_check(queue));
    if (tenants->catch_up_at != 0) {
        TRY(must_exist(queue, TABLE_QUEUE_TIME, time_key(tenants->catch_up_at, TIME_CATCH_UP, queue->tid)));
    }
    return queue_has_tenants(queue) ? check_entries(queue, audit.entries) : OK;
}

/* ---- a group ---- */

static enum err check_view(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    struct queue *queue = audit->queue;
    struct subqueue_view view;
    int64_t untaken = 0, ordinal;
    uint64_t head = 0;
    enum err err;
    (void)value;
    TRY(subqueue_view(queue, audit->group, subqueue_id_read(rest.ptr), &view));
    for (uint64_t number = (uint64_t)view.position.cursor;
         (err = subqueue_seek(queue, view.id, number, &number, &ordinal)) == OK; number++) {
        if (untaken++ == 0) {
            head = number;
        }
    }
    const bool is_seen = (uint64_t)view.subqueue.newest < audit->group->state.tenants.seen;
    MUST(err == ERR_NOT_FOUND && untaken == subqueue_untaken(&view));
    MUST(view.position.counted == untaken || (view.position.counted < untaken && !is_seen));
    if (view.position.counted == 0) {
        return view.position.head == 0 ? OK : ERR_CORRUPT;
    }
    MUST((uint64_t)view.position.head == head);
    audit->heads++;
    audit->untaken_balance += view.id.tenant * (uint64_t)view.position.counted;
    TRY(must_exist(queue, TABLE_QUEUE_GROUP, tenant_key(queue, audit->group, ROW_HEAD, head)));
    return must_exist(queue, TABLE_QUEUE_GROUP,
                      offer_key(queue, audit->group, view.id.tenant, (struct offer){head, view.id.priority, false}));
}

static enum err check_position(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    (void)value;
    return must_exist(audit->queue, TABLE_QUEUE, subqueue_key(audit->queue, ROW_SUBQUEUE, subqueue_id_read(rest.ptr)));
}

static enum err check_taken(struct tenant_audit *audit, uint64_t number, enum tenant_place place)
{
    struct queue_message message;
    uint64_t hash = 0;
    enum err err = tenant_of(audit->queue, audit->group, number, &hash);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    audit->taken += hash != 0;
    audit->balances[place] += hash;
    err = queue_message_load(audit->queue, number, &message);
    MUST(err == ERR_NOT_FOUND || (err == OK && message.tenant_hash == hash));
    return OK;
}

static enum err check_pending(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    struct pending pending;
    (void)value;
    TRY(queue_group_pending(audit->queue, audit->group, key_read_u64(rest.ptr), &pending));
    MUST(pending.state <= TENANT_WAITING);
    return check_taken(audit, key_read_u64(rest.ptr), pending.state);
}

static enum err check_delivery(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    struct delivery delivery;
    (void)value;
    TRY(delivery_open(audit->queue, audit->group->gid, key_read_u64(rest.ptr), key_read_u64(rest.ptr + 8), &delivery));
    for (size_t i = 0; i < delivery.len; i++) {
        const bool is_seek_lease = (delivery.entries[i].number & SEEK_LEASE) != 0;
        audit->seek_leases += is_seek_lease;
        TRY(is_seek_lease ? OK : check_taken(audit, delivery.entries[i].number, TENANT_IN_FLIGHT));
    }
    return OK;
}

/* A message's leases from before seeks count once for its tenant, so they are checked by their shared row. */
static enum err check_seek_lease(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    const uint64_t number = key_read_u64(rest.ptr);
    (void)value;
    if ((number & SEEK_LEASE) == 0) {
        return OK;
    }
    MUST(audit->seek_leases > 0);
    audit->seek_leases--;
    return check_taken(audit, number, TENANT_IN_FLIGHT);
}

/* A check has no time, so a rate log counts as it was stored. */
static enum err check_turn(const struct tenant *tenant)
{
    struct offer first;
    if (tenant_deliverable(&tenant->row) == 0) {
        return tenant->row.hold == TENANT_NOT_HELD && tenant->row.saved_tickets == 0 ? OK : ERR_CORRUPT;
    }
    TRY(tenant_first_offer(tenant->queue, tenant->group, tenant->hash, &first));
    MUST(first.priority == tenant->row.priority);
    if (tenant->row.hold == TENANT_PAUSED && tenant->row.wake_at != 0) {
        return OK; /* the settings of a pause that has just ended may be erased already */
    }
    MUST(tenant->group->state.tenants.review_from != 0 ||
         (tenant->row.hold == tenant_hold(tenant) && tenant->row.load == tenant_load(tenant)));
    return OK;
}

static enum err check_tenant(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    struct tenant tenant;
    const struct tenant_row *row = &tenant.row;
    (void)value;
    TRY(tenant_open(audit->queue, audit->group, key_read_u64(rest.ptr), &tenant));
    tenant_count(&audit->counts, &audit->control, row, 1);
    audit->tickets += row->saved_tickets;
    audit->untaken_balance -= tenant.hash * (uint64_t)row->untaken;
    audit->balances[TENANT_READY] -= tenant.hash * (uint64_t)row->ready;
    audit->balances[TENANT_PARKED] -= tenant.hash * (uint64_t)row->parked;
    audit->balances[TENANT_WAITING] -= tenant.hash * (uint64_t)row->waiting;
    audit->balances[TENANT_IN_FLIGHT] -= tenant.hash * (uint64_t)row->in_flight;
    for (unsigned index = 0; index < TENANT_INDEXES; index++) {
        uint8_t table;
        const struct queue_key key = tenant_index_key(&tenant, row, index, &table);
        audit->indexes[index] += key.len > 0;
        TRY(key.len > 0 ? must_exist(audit->queue, table, key) : OK);
    }
    if (tenant.paused_until != INT64_MAX && row->hold != TENANT_PAUSED) {
        tenant.paused_until = 0; /* it has ended */
    }
    return check_turn(&tenant);
}

static enum err check_sums(const struct tenant_audit *audit)
{
    const struct group_tenants *tenants = &audit->group->state.tenants;
    const struct {
        enum queue_group_row row;
        int64_t count;
    } expected[] = {{ROW_HEAD, audit->heads},
                    {ROW_OFFER, audit->heads + audit->counts.ready},
                    {ROW_TENANT_OF, audit->taken},
                    {ROW_TICKET, audit->tickets + tenants->plain_tickets},
                    {ROW_TURN, audit->indexes[TENANT_INDEX_TURN]},
                    {ROW_TENANT_SIZE, audit->indexes[TENANT_INDEX_SIZE]}};
    for (size_t i = 0; i < ARRAY_LEN(expected); i++) {
        TRY(must_count(audit->queue, TABLE_QUEUE_GROUP, group_prefix(audit, expected[i].row), expected[i].count));
    }
    for (size_t i = 0; i < ARRAY_LEN(audit->balances); i++) {
        MUST(audit->balances[i] == 0);
    }
    MUST(audit->untaken_balance == 0 && tenants->plain_tickets <= audit->indexes[TENANT_INDEX_TURN]);
    const struct tenant_control *control = &audit->group->state.tenant_control;
    MUST(audit->control.load == control->load && audit->control.paused == control->paused);
    MUST(audit->control.in_backoff == control->in_backoff);
    MUST(memcmp(&audit->counts, &tenants->counts, sizeof audit->counts) == 0);
    return OK;
}

enum err tenants_check_group(struct queue *queue, struct queue_group *group)
{
    struct tenant_audit audit = {.queue = queue, .group = group};
    MUST(!turns_are_behind(queue, group) || queue->state.tenants.catch_up_at != 0);
    TRY(visit_rows(&audit, TABLE_QUEUE, queue_key(queue->tid, ROW_SUBQUEUE), check_view));
    TRY(visit_rows(&audit, TABLE_QUEUE_GROUP, group_prefix(&audit, ROW_POSITION), check_position));
    TRY(visit_rows(&audit, TABLE_QUEUE_GROUP, group_prefix(&audit, ROW_TENANT), check_tenant));
    if (queue_has_tenants(queue) || queue_group_has_tenants(group)) {
        TRY(visit_rows(&audit, TABLE_QUEUE_GROUP, group_prefix(&audit, ROW_PENDING), check_pending));
        TRY(visit_rows(&audit, TABLE_QUEUE_GROUP, group_prefix(&audit, ROW_DELIVERY), check_delivery));
        TRY(visit_rows(&audit, TABLE_QUEUE_GROUP, group_prefix(&audit, ROW_TENANT_OF), check_seek_lease));
    }
    return check_sums(&audit);
}

enum err tenants_check_time(struct queue *queue, struct queue_group *group, uint64_t hash, int64_t at)
{
    struct tenant tenant;
    TRY(tenant_open(queue, group, hash, &tenant));
    return tenant.row.wake_at == at ? OK : ERR_CORRUPT;
}

/* ---- repairing ---- */

enum err tenants_reset_topic(struct queue *queue)
{
    static const enum queue_row derived[] = {ROW_SUBQUEUE, ROW_SUBQUEUE_ENTRY, ROW_SUBQUEUE_NEWEST, ROW_TENANT_DELAYED};
    for (size_t i = 0; i < ARRAY_LEN(derived); i++) {
        TRY(queue_rows_erase(queue->rows, TABLE_QUEUE, queue_key(queue->tid, derived[i])));
    }
    queue->state.tenants = (struct topic_tenants){0};
    return tenant_settings_recount(queue);
}

static enum err reset_position(struct tenant_audit *audit, struct bytes rest, struct bytes value)
{
    struct queue *queue = audit->queue;
    struct subqueue_view view;
    (void)value;
    enum err err = subqueue_view(queue, audit->group, subqueue_id_read(rest.ptr), &view);
    if (err == ERR_NOT_FOUND) {
        struct queue_key key = group_prefix(audit, ROW_POSITION);
        key_bytes_add(&key, rest);
        return rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
    }
    TRY(err);
    queue->state.next = MAX(queue->state.next, (uint64_t)view.position.cursor);
    return subqueue_reset(queue, audit->group, view.id, (uint64_t)view.position.cursor);
}

enum err tenants_reset_group(struct queue *queue, struct queue_group *group)
{
    static const enum queue_group_row derived[] = {ROW_HEAD,        ROW_OFFER,  ROW_TENANT, ROW_TENANT_OF,
                                                   ROW_TENANT_SIZE, ROW_TICKET, ROW_TURN};
    struct tenant_audit audit = {.queue = queue, .group = group};
    for (size_t i = 0; i < ARRAY_LEN(derived); i++) {
        TRY(queue_rows_erase(queue->rows, TABLE_QUEUE_GROUP, group_prefix(&audit, derived[i])));
    }
    group->state.tenant_control.load = group->state.tenant_control.paused = group->state.tenant_control.in_backoff = 0;
    group->state.tenants = (struct group_tenants){.limits = group->state.tenants.limits};
    return visit_rows(&audit, TABLE_QUEUE_GROUP, group_prefix(&audit, ROW_POSITION), reset_position);
}
