/* Visits each type of row that can hold a tenant's data, and erases the tenant's. */
#include "actors/queue/tenants/tenant_purge.h"

#include "actors/queue/queue.h"
#include "actors/queue/reducers/job_record.h"
#include "actors/queue/rows/returned.h"
#include "actors/queue/tenants/subqueue.h"

const struct field tenant_purge_fields[] = {
    FIELD_BLOB(1, tenant_purge, tenant, LIMIT_TENANT_BYTES), FIELD_INT(2, tenant_purge, phase, 0, INT64_MAX, 0),
    FIELD_INT(3, tenant_purge, gid, 0, INT64_MAX, 0), FIELD_BLOB(4, tenant_purge, from, LIMIT_KEY_BYTES), FIELDS_END};

struct tenant_sweep {
    struct queue *queue;
    struct queue_group *group;
    struct tenant_purge *purge;
    uint64_t tenant, end;
    int64_t count;
    bool is_out_of_time;
};
typedef enum err (*row_eraser)(struct tenant_sweep *sweep, struct bytes rest, struct bytes value);

static bool is_purged(const struct tenant_sweep *sweep, const struct queue_message *message)
{
    return message->tenant_hash == sweep->tenant && message->id < sweep->end;
}

static enum err erase_delayed(struct tenant_sweep *sweep, struct bytes rest, struct bytes value)
{
    struct queue_message message;
    (void)rest;
    TRY(queue_message_read(value, &message));
    if (!is_purged(sweep, &message)) {
        return OK;
    }
    sweep->count++;
    TRY(queue_delete_delayed(sweep->queue, message.id));
    return queue_release_dedup_id(sweep->queue, message.id);
}

static enum err erase_available(struct tenant_sweep *sweep, struct bytes rest, struct bytes value)
{
    struct queue_message message;
    const uint64_t number = key_read_u64(rest.ptr + sizeof message.priority);
    (void)value;
    TRY(queue_message_load(sweep->queue, number, &message));
    if (!is_purged(sweep, &message)) {
        return OK;
    }
    sweep->count++;
    TRY(queue_erase_now(sweep->queue, number));
    return queue_release_dedup_id(sweep->queue, message.id);
}

/* A dead letter that came back from another topic holds a copy of its message. */
static enum err erase_returned(struct tenant_sweep *sweep, struct bytes rest, struct bytes value)
{
    struct queue_message message;
    TRY(value.len > sizeof(struct dead) ? OK : ERR_CORRUPT);
    TRY(queue_message_read(bytes_of(value.ptr + sizeof(struct dead), value.len - sizeof(struct dead)), &message));
    return is_purged(sweep, &message) ? returned_erase(sweep->queue, sweep->group, key_read_u64(rest.ptr), value) : OK;
}

static enum err erase_record(struct tenant_sweep *sweep, struct bytes rest, struct bytes value)
{
    (void)rest;
    return job_record_erase_of_tenant(sweep->queue, value, sweep->tenant, sweep->end);
}

static enum err sweep_rows(struct tenant_sweep *sweep, struct walk walk, row_eraser erase)
{
    struct queue *queue = sweep->queue;
    struct bytes rest, value;
    enum err err;
    walk_begin(&walk, sweep->purge->from);
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        if (queue->moves >= LIMIT_QUEUE_DUE_MOVES || budget_is_spent(queue->ctx)) {
            sweep->purge->from = arena_copy(queue->ctx->arena, rest);
            sweep->is_out_of_time = true;
            return OK;
        }
        queue->moves += 1 + queue_extra_work(queue->ctx, value.len);
        TRY(erase(sweep, rest, value));
    }
    sweep->purge->from = BYTES_NONE;
    return err == ERR_NOT_FOUND ? OK : err;
}

static struct queue_group *first_group_from(const struct queue *queue, int64_t gid)
{
    struct queue_group *first = NULL;
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        if (group->gid >= gid && (first == NULL || group->gid < first->gid)) {
            first = group;
        }
    }
    return first;
}

static enum err sweep_groups(struct tenant_sweep *sweep, enum queue_group_row row, row_eraser erase)
{
    struct queue *queue = sweep->queue;
    struct tenant_purge *purge = sweep->purge;
    TRY(queue_all_groups(queue));
    for (; (sweep->group = first_group_from(queue, purge->gid)) != NULL; purge->gid++) {
        if (purge->gid != sweep->group->gid) {
            purge->gid = sweep->group->gid;
            purge->from = BYTES_NONE;
        }
        const struct queue_key prefix = queue_group_key(queue->tid, sweep->group->gid, row);
        TRY(sweep_rows(sweep, queue_rows(queue->rows, TABLE_QUEUE_GROUP, prefix), erase));
        if (sweep->is_out_of_time) {
            return OK;
        }
    }
    purge->gid = 0;
    purge->from = BYTES_NONE;
    return OK;
}

/* In the order of a job's life, so that one that moves on between two steps is still found. */
enum { PHASE_DELAYED, PHASE_AVAILABLE, PHASE_RETURNED, PHASE_RECORDS, PHASES };

static enum err run_phase(struct tenant_sweep *sweep)
{
    struct queue *queue = sweep->queue;
    switch (sweep->purge->phase) {
    case PHASE_DELAYED:
        return sweep_rows(sweep, queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_DELAYED)),
                          erase_delayed);
    case PHASE_AVAILABLE:
        return sweep_rows(sweep, subqueues_of_tenant(queue, ROW_SUBQUEUE_ENTRY, sweep->tenant), erase_available);
    case PHASE_RETURNED: return sweep_groups(sweep, ROW_RETURNED, erase_returned);
    case PHASE_RECORDS:
        return sweep_rows(sweep, queue_rows(queue->rows, TABLE_QUEUE, queue_key(queue->tid, ROW_RECORD)), erase_record);
    default: return ERR_BAD_REQUEST;
    }
}

enum err tenant_purge_step(struct queue *queue, struct tenant_purge *purge, uint64_t end, int64_t *count,
                           bool *out_is_done)
{
    struct tenant_sweep sweep = {
        .queue = queue, .purge = purge, .tenant = queue_message_key_hash(purge->tenant), .end = end};
    purge->set.has = ALL_FIELDS(tenant_purge_fields);
    while (purge->phase < PHASES && !sweep.is_out_of_time) {
        TRY(run_phase(&sweep));
        purge->phase += !sweep.is_out_of_time;
    }
    *count += sweep.count;
    *out_is_done = !sweep.is_out_of_time;
    return OK;
}
