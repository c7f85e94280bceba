/* DO_ADMIT_FORK: decides whether a fork's children fit now, later or never. */
#include "actors/queue/forks/admission.h"

#include "actors/queue/reducers/capacity.h"
#include "actors/queue/reducers/job_view.h"
#include "actors/queue/tenants/tenant_backlog.h"

enum { NOTE_UNITS = 4, VIEW_UNITS = 8 };

const struct field tenant_demand_fields[] = {FIELD_BLOB(1, tenant_demand, name, LIMIT_TENANT_BYTES),
                                             FIELD_INT(2, tenant_demand, count, 1, LIMIT_FORK_CHILDREN, 0), FIELDS_END};
const struct field fork_demand_fields[] = {
    FIELD_INT(1, fork_demand, count, 1, LIMIT_FORK_CHILDREN, 0),
    FIELD_INT(2, fork_demand, bytes, 1, INT32_MAX, 0),
    FIELD_OBJECTS(3, fork_demand, tenants, tenant_demand_fields, struct tenant_demand, 0, LIMIT_FORK_CHILDREN, 0),
    FIELD_INT(4, fork_demand, relation, 0, FORK_INTO_PARENTS_TOPIC, 0),
    FIELD_INT(5, fork_demand, child_since, 0, INT64_MAX, 0),
    FIELDS_END};

/* A limit that leaves too little room. */
struct shortage {
    const char *setting, *unit;
    int64_t needed, max;
    struct bytes tenant; /* empty: it is a limit of the topic */
};

static bool may_bound_tenants(const struct topic *topic, const struct topic_state *state)
{
    return topic->tenant_max_backlog > 0 || state->has_tenant_bounds != 0;
}

/* Whether the demand exceeds a limit of the topic, together with all messages that `state` counts. */
static bool find_shortage(const struct fork_demand *demand, const struct topic *topic, const struct topic_state *state,
                          struct shortage *out)
{
    if (state->retained + state->delayed + (uint64_t)demand->count > (uint64_t)topic->max_messages) {
        *out = (struct shortage){"max_messages", "messages", demand->count, topic->max_messages, BYTES_NONE};
        return true;
    }
    *out = (struct shortage){"max_bytes", "bytes", demand->bytes, topic->max_bytes, BYTES_NONE};
    return topic->max_bytes > 0 &&
           state->bytes + state->delayed_bytes + (uint64_t)demand->bytes > (uint64_t)topic->max_bytes;
}

bool fork_demand_surely_fits(const struct fork_demand *demand, const struct topic *topic,
                             const struct topic_state *state)
{
    struct shortage shortage;
    return !find_shortage(demand, topic, state, &shortage) &&
           (demand->tenants.len == 0 || !may_bound_tenants(topic, state));
}

/* ---- whether to wait ---- */

struct child_search {
    int64_t published_after;
    uint64_t tenant_hash; /* 0: any */
    uint64_t budget_start;
    bool has_found;
};

/* A parked child does not count, because the job that forks may hold its key. */
static enum err inspect_child(struct queue *queue, struct queue_group *group, uint64_t number,
                              struct child_search *search)
{
    struct queue_message message;
    struct job_view view;
    TRY(queue_message_load(queue, number, &message));
    budget_spend_bytes(queue->ctx, message.body.len);
    if (message.published_at <= search->published_after ||
        (search->tenant_hash != 0 && message.tenant_hash != search->tenant_hash)) {
        return OK;
    }
    budget_spend(queue->ctx, VIEW_UNITS);
    TRY(job_view_find(queue, group, message.id, NULL, &view));
    search->has_found = !job_status_is_final(view.status) && view.status != STATUS_PARKED;
    return OK;
}

/* Searches the group's notes for an unfinished child, from the newest back, within one budget. */
static enum err search_group(struct queue *queue, struct queue_group *group, struct child_search *search)
{
    const struct queue_key prefix = queue_group_key(queue->tid, group->gid, ROW_NOTE);
    uint64_t number = UINT64_MAX;
    while (!search->has_found && !budget_is_spent_since(queue->ctx, search->budget_start)) {
        struct queue_key before = prefix;
        struct job_note note = {0};
        struct bytes key, row;
        key_u64_add(&before, number);
        enum err err = rows_seek_lt(queue->rows, TABLE_QUEUE_GROUP, key_of(&before), &key, &row);
        if (err != OK || !bytes_start_with(key, key_of(&prefix))) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        number = key_read_u64(key.ptr + prefix.len);
        budget_spend(queue->ctx, NOTE_UNITS + row.len / BUDGET_UNIT_BYTES);
        TRY(field_unpack(job_note_fields, row, &note));
        TRY(note.parent.len > 0 ? inspect_child(queue, group, number, search) : OK);
    }
    return OK;
}

static enum err may_wait(struct queue *queue, const struct fork_demand *demand, struct bytes tenant, bool *out)
{
    struct child_search search = {.published_after = demand->child_since,
                                  .tenant_hash = tenant.len > 0 ? queue_message_key_hash(tenant) : 0,
                                  .budget_start = queue->ctx->spent};
    TRY(queue_all_groups(queue));
    *out = demand->relation == FORK_INTO_OTHER_TOPIC || (tenant.len == 0 && queue_may_reclaim(queue));
    if (*out || demand->relation == FORK_INTO_PARENTS_TOPIC) {
        return OK;
    }
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        TRY(group->state.has_forks != 0 ? search_group(queue, group, &search) : OK);
    }
    *out = search.has_found;
    return OK;
}

static enum err refuse(struct queue *queue, const struct fork_demand *demand, struct shortage shortage)
{
    const char *advice = "Fork fewer at a time, or raise the limit";
    struct buf text = {0};
    bool waits = false;
    if (shortage.needed <= shortage.max) {
        TRY(may_wait(queue, demand, shortage.tenant, &waits));
        advice = waits ? "Unfinished jobs and dead letters leave too little room: retry later, or raise the limit"
                       : "The jobs that fill it may all be parents: use another topic for children, or raise the limit";
    }
    buf_printf(&text, "%s allows %lld %s", shortage.setting, (long long)shortage.max, shortage.unit);
    buf_add_bytes(&text, shortage.tenant);
    buf_printf(&text, ", and the children need %lld. %s", (long long)shortage.needed, advice);
    queue->refusal = arena_copy(queue->ctx->arena, buf_bytes(&text));
    buf_free(&text);
    return waits ? ERR_TOPIC_FULL : ERR_LIMIT_REACHED;
}

/* ---- the command ---- */

static enum err admit_tenants(struct queue *queue, const struct fork_demand *demand)
{
    struct tenant_allowances allowances;
    struct bytes rest = demand->tenants, packed;
    allowances.len = 0;
    while (field_objects_next(&rest, &packed)) {
        struct tenant_demand tenant = {0};
        struct tenant_allowance *allowance;
        if (field_unpack(tenant_demand_fields, packed, &tenant) != OK) {
            return ERR_BAD_REQUEST;
        }
        TRY(tenant_allowance_find(queue, &allowances, queue_message_key_hash(tenant.name), &allowance));
        if (tenant.count > allowance->left) {
            const char *setting =
                allowance->max == queue->topic.tenant_max_backlog ? "tenant_max_backlog" : "max_backlog";
            return refuse(
                queue, demand,
                (struct shortage){setting, "messages of the tenant ", tenant.count, allowance->max, tenant.name});
        }
    }
    return OK;
}

/* A fork takes no survey. If one is needed, the rule for messages from other topics applies. */
static enum err make_room(struct queue *queue, const struct fork_demand *demand, struct buf *continuation)
{
    const struct room_need need = {.count = (uint64_t)demand->count, .bytes = (uint64_t)demand->bytes};
    enum err err = queue_make_room(queue, need, continuation);
    if (err == SURVEY_NEEDED) {
        queue->may_defer = false;
        err = queue_make_room(queue, need, NULL);
        queue->may_defer = true;
    }
    if (err == COALESCED_DEFERRED) {
        continuation->ptr[0] = RESUME_WITH_ITEM; /* it is small, and a refusal needs it */
    }
    return err;
}

static enum err admit_item(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out)
{
    static const struct topic_state empty;
    struct fork_demand demand = {0};
    struct shortage shortage;
    if (queue == NULL) {
        return ERR_NOT_FOUND;
    }
    if (!topic_allows(&queue->topic, caller, USE_PUBLISH)) {
        return ERR_FORBIDDEN;
    }
    if (field_unpack(fork_demand_fields, item, &demand) != OK) {
        return ERR_BAD_REQUEST;
    }
    if (find_shortage(&demand, &queue->topic, &empty, &shortage)) {
        return refuse(queue, &demand, shortage);
    }
    TRY(may_bound_tenants(&queue->topic, &queue->state) ? admit_tenants(queue, &demand) : OK);
    /* drop_oldest erases unfinished messages, so it waits for the arrival. */
    enum err err = queue->topic.overflow == OVERFLOW_DROP_OLDEST ? OK : make_room(queue, &demand, out);
    if (err == ERR_TOPIC_FULL && find_shortage(&demand, &queue->topic, &queue->state, &shortage)) {
        return refuse(queue, &demand, shortage);
    }
    return err;
}

enum err fork_admit_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    return queue_reduce_joined(ctx, in, admit_item, reply);
}
