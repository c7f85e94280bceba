/* Measures a tenant's backlog, and refuses messages above its bound. */
#include "actors/queue/tenants/tenant_backlog.h"

#include "actors/queue/rows/fork_reservation.h"
#include "actors/queue/rows/metadata.h"
#include "actors/queue/rows/row.h"
#include "actors/queue/tenants/subqueue.h"
#include "actors/queue/tenants/tenant_settings.h"

enum {
    SUBQUEUES_MAX = 64, /* new messages of a tenant's further priorities count once the group has caught up */
    LOOKUP_UNITS = 3,
    REQUEST_UNITS_MAX = 30000, /* a publish is atomic, so its check cannot be spread over several commands */
    COUNTER = 0                /* in place of an id: the row that counts the tenant's others */
};

/* The tenant, and the id of its delayed message. */
static const struct row_type delayed_rows = {TABLE_QUEUE, ROW_TENANT_DELAYED, .widths = {8, 8}};

/* ---- delayed messages ---- */

static enum err count_delayed(struct queue *queue, uint64_t tenant, int64_t *out)
{
    *out = 0;
    enum err err = row_get(TOPIC_ROW(queue, &delayed_rows, tenant, COUNTER), out, sizeof *out);
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err change_count(struct queue *queue, uint64_t tenant, int by)
{
    const struct row_ref *counter = TOPIC_ROW(queue, &delayed_rows, tenant, COUNTER);
    int64_t count;
    TRY(count_delayed(queue, tenant, &count));
    count += by;
    return count > 0 ? row_put(counter, &count, sizeof count) : row_del(counter);
}

enum err tenant_delayed_add(struct queue *queue, const struct queue_message *message)
{
    if (!tenant_backlog_may_be_bounded(queue, message)) {
        return OK;
    }
    TRY(row_put(TOPIC_ROW(queue, &delayed_rows, message->tenant_hash, message->id), "", 0));
    return change_count(queue, message->tenant_hash, 1);
}

enum err tenant_delayed_remove(struct queue *queue, uint64_t tenant, uint64_t id)
{
    enum err err = tenant != 0 ? row_del(TOPIC_ROW(queue, &delayed_rows, tenant, id)) : ERR_NOT_FOUND;
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return change_count(queue, tenant, -1);
}

enum err tenant_delayed_check(struct queue *queue)
{
    struct walk walk = queue_rows(queue->rows, TABLE_QUEUE, row_key(TOPIC_ROW(queue, &delayed_rows)));
    struct bytes rest, value;
    int64_t expected = 0;
    enum err err;
    while ((err = walk_next(&walk, &rest, &value)) == OK) {
        uint64_t parts[ROW_KEY_PARTS];
        TRY(row_key_read(&delayed_rows, walk_key(&walk), parts));
        if (parts[1] == COUNTER) {
            TRY(expected == 0 ? count_delayed(queue, parts[0], &expected) : ERR_CORRUPT);
            continue;
        }
        struct queue_key message = queue_key(queue->tid, ROW_DELAYED);
        key_u64_add(&message, parts[1]);
        TRY(rows_get(queue->rows, TABLE_QUEUE, key_of(&message), &value));
        expected--;
    }
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return expected == 0 ? OK : ERR_CORRUPT;
}

/* ---- the bound ---- */

/* Adds the messages that the group has not counted for the tenant yet; without a group, all of them. */
static enum err add_unseen(struct queue *queue, const struct queue_group *group, uint64_t tenant, int64_t *backlog)
{
    struct walk walk = subqueues_of_tenant(queue, ROW_SUBQUEUE, tenant);
    struct bytes rest, value;
    enum err err = OK;
    for (unsigned i = 0; i < SUBQUEUES_MAX && (err = walk_next(&walk, &rest, &value)) == OK; i++) {
        const struct subqueue_id id = {tenant, key_read_u32(rest.ptr)};
        struct subqueue_view view = {0};
        budget_spend(queue->ctx, LOOKUP_UNITS);
        TRY(group != NULL ? subqueue_view(queue, group, id, &view) : subqueue_find(queue, id, &view.subqueue));
        *backlog += group != NULL ? subqueue_untaken(&view) - view.position.counted : view.subqueue.retained;
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Lowers the allowance to what this group permits. `group` is NULL if the topic has none. */
static enum err apply_bound(struct queue *queue, struct queue_group *group, int64_t delayed,
                            struct tenant_allowance *allowance)
{
    struct tenant_settings own = {0};
    int64_t backlog = delayed;
    budget_spend(queue->ctx, LOOKUP_UNITS);
    TRY(group != NULL ? tenant_settings_find(queue, group, allowance->tenant, &own) : OK);
    const int64_t max = TENANT_SETTING_OR(&own, max_backlog, queue->topic.tenant_max_backlog);
    if (max <= 0) {
        return OK;
    }
    if (group != NULL) {
        struct tenant tenant;
        TRY(tenant_open(queue, group, allowance->tenant, &tenant));
        backlog += tenant_backlog(&tenant.row) + tenant.row.in_flight;
    }
    TRY(add_unseen(queue, group, allowance->tenant, &backlog));
    if (max - backlog < allowance->left) {
        *allowance = (struct tenant_allowance){allowance->tenant, max - backlog, max, group};
    }
    return OK;
}

static enum err find_allowance(struct queue *queue, uint64_t tenant, struct tenant_allowance *out)
{
    struct reserved_room reserved;
    int64_t delayed;
    *out = (struct tenant_allowance){.tenant = tenant, .left = INT64_MAX};
    TRY(count_delayed(queue, tenant, &delayed));
    TRY(fork_reservations_sum(queue, tenant, &reserved));
    delayed += reserved.count; /* these are in no group yet either */
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        TRY(apply_bound(queue, group, delayed, out));
    }
    return queue->groups == NULL ? apply_bound(queue, NULL, delayed, out) : OK;
}

static enum err refuse(struct queue *queue, const struct tenant_allowance *allowance,
                       const struct queue_message *message)
{
    struct message_metadata metadata;
    struct buf text = {0};
    message_metadata_read(message, &metadata);
    buf_add_lit(&text, "The tenant ");
    buf_add_bytes(&text, metadata.tenant);
    buf_printf(&text, " can have at most %lld unfinished messages", (long long)allowance->max);
    if (allowance->group != NULL) {
        buf_add_lit(&text, " in the group ");
        buf_add_bytes(&text, allowance->group->name);
    }
    buf_add_lit(&text, ": consume some, or raise tenant_max_backlog or its max_backlog");
    queue->refusal = arena_copy(queue->ctx->arena, buf_bytes(&text));
    buf_free(&text);
    return ERR_TOPIC_FULL;
}

enum err tenant_allowance_find(struct queue *queue, struct tenant_allowances *allowances, uint64_t tenant,
                               struct tenant_allowance **out)
{
    size_t at = 0;
    while (at < allowances->len && allowances->list[at].tenant != tenant) {
        at++;
    }
    if (at == allowances->len) {
        if (at == 0) {
            allowances->budget_start = queue->ctx->spent;
        }
        if (at == ARRAY_LEN(allowances->list) || queue->ctx->spent - allowances->budget_start > REQUEST_UNITS_MAX) {
            queue->refusal =
                BYTES_LIT("The request has too many tenants to check their backlogs in all groups: split it");
            return ERR_LIMIT_REACHED;
        }
        TRY(find_allowance(queue, tenant, &allowances->list[allowances->len++]));
    }
    *out = &allowances->list[at];
    return OK;
}

enum err tenant_backlog_admit(struct queue *queue, struct tenant_allowances *allowances,
                              const struct queue_message *message)
{
    struct tenant_allowance *allowance;
    TRY(tenant_allowance_find(queue, allowances, message->tenant_hash, &allowance));
    return allowance->left-- > 0 ? OK : refuse(queue, allowance, message);
}
