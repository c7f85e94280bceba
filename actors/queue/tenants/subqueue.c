/* Indexes the messages of tenants, and keeps the groups' positions among them. */
#include "actors/queue/tenants/subqueue.h"

#include "actors/queue/reducers/message_store.h"
#include "actors/shared/packed_row.h"

enum { INDEX_UNITS = 5, SYNC_UNITS = 6 };

static const struct field subqueue_fields[] = {FIELD_INT(1, subqueue, appended, 0, INT64_MAX, 0),
                                               FIELD_INT(2, subqueue, retained, 0, INT64_MAX, 0),
                                               FIELD_INT(3, subqueue, newest, 0, INT64_MAX, 0), FIELDS_END};
static const struct field position_fields[] = {FIELD_INT(1, subqueue_position, cursor, 0, INT64_MAX, 0),
                                               FIELD_INT(2, subqueue_position, passed, 0, INT64_MAX, 0),
                                               FIELD_INT(3, subqueue_position, head, 0, INT64_MAX, 0),
                                               FIELD_INT(4, subqueue_position, counted, 0, INT64_MAX, 0), FIELDS_END};

/* ---- keys ---- */

static struct queue_key with_id(struct queue_key key, struct subqueue_id id)
{
    key_u64_add(&key, id.tenant);
    key_u32(&key, id.priority);
    return key;
}

struct subqueue_id subqueue_id_read(const uint8_t *at)
{
    return (struct subqueue_id){key_read_u64(at), key_read_u32(at + sizeof(uint64_t))};
}

struct queue_key subqueue_key(const struct queue *queue, enum queue_row row, struct subqueue_id id)
{
    return with_id(queue_key(queue->tid, row), id);
}

struct walk subqueues_of_tenant(const struct queue *queue, enum queue_row row, uint64_t tenant)
{
    struct queue_key key = queue_key(queue->tid, row);
    key_u64_add(&key, tenant);
    return queue_rows(queue->rows, TABLE_QUEUE, key);
}

struct queue_key subqueue_newest_key(const struct queue *queue, uint64_t number, struct subqueue_id id)
{
    struct queue_key key = queue_key(queue->tid, ROW_SUBQUEUE_NEWEST);
    key_u64_add(&key, number);
    return with_id(key, id);
}

static struct queue_key entry_key(const struct queue *queue, struct subqueue_id id, uint64_t number)
{
    struct queue_key key = subqueue_key(queue, ROW_SUBQUEUE_ENTRY, id);
    key_u64_add(&key, number);
    return key;
}

static struct queue_key position_key(const struct queue *queue, const struct queue_group *group, struct subqueue_id id)
{
    return with_id(queue_group_key(queue->tid, group->gid, ROW_POSITION), id);
}

/* ---- the topic's index ---- */

enum err subqueue_find(struct queue *queue, struct subqueue_id id, struct subqueue *out)
{
    struct queue_key key = subqueue_key(queue, ROW_SUBQUEUE, id);
    struct bytes value;
    *out = (struct subqueue){0};
    TRY(rows_get(queue->rows, TABLE_QUEUE, key_of(&key), &value));
    return field_unpack(subqueue_fields, value, out);
}

static enum err put_subqueue(struct queue *queue, struct subqueue_id id, struct subqueue subqueue)
{
    struct queue_key key = subqueue_key(queue, ROW_SUBQUEUE, id);
    subqueue.set.has = ALL_FIELDS(subqueue_fields);
    return packed_row_put(queue->rows, TABLE_QUEUE, key_of(&key), subqueue_fields, &subqueue);
}

enum err subqueue_seek(struct queue *queue, struct subqueue_id id, uint64_t from, uint64_t *out_number,
                       int64_t *out_ordinal)
{
    struct queue_key key = entry_key(queue, id, from);
    const size_t prefix = key.len - sizeof from;
    struct bytes found, value;
    TRY(queue_seek_ge(queue->rows, TABLE_QUEUE, &key, prefix, &found, &value));
    TRY(value.len == sizeof *out_ordinal ? OK : ERR_CORRUPT);
    *out_number = key_read_u64(found.ptr + prefix);
    *out_ordinal = (int64_t)key_read_u64(value.ptr);
    return OK;
}

enum err subqueues_skip_others(struct queue *queue, uint64_t tenant, bool goes_back, uint64_t *number)
{
    enum { PRIORITIES_MAX = 16 };
    struct walk walk = subqueues_of_tenant(queue, ROW_SUBQUEUE, tenant);
    struct bytes rest, found, value;
    uint64_t nearest = 0;
    enum err err;
    for (unsigned i = 0; (err = walk_next(&walk, &rest, &value)) == OK; i++) {
        if (i == PRIORITIES_MAX) {
            return OK;
        }
        const struct queue_key key =
            entry_key(queue, (struct subqueue_id){tenant, key_read_u32(rest.ptr)}, *number + goes_back);
        const struct bytes prefix = bytes_of(key.b, key.len - sizeof *number);
        err = goes_back ? rows_seek_lt(queue->rows, TABLE_QUEUE, key_of(&key), &found, &value)
                        : rows_seek_ge(queue->rows, TABLE_QUEUE, key_of(&key), &found, &value);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        if (err == OK && bytes_start_with(found, prefix)) {
            const uint64_t candidate = key_read_u64(found.ptr + prefix.len);
            if (nearest == 0 || (candidate > nearest) == goes_back) {
                nearest = candidate;
            }
        }
    }
    *number = nearest;
    return err == ERR_NOT_FOUND && nearest != 0 ? OK : err;
}

static void count_subqueue(struct queue *queue, struct subqueue_id id, int by)
{
    queue->state.tenants.subqueues += (uint64_t)by;
    if (id.priority != PRIORITY_DEFAULT) {
        queue->state.tenants.prioritized += (uint64_t)by;
    }
}

static void extend_streak(struct topic_tenants *tenants, uint64_t number, uint64_t ordinal)
{
    if (ordinal != tenants->streak_next_ordinal) {
        tenants->streak_from = number;
    }
    tenants->streak_next_ordinal = ordinal + 1;
    tenants->newest = number;
}

enum err subqueue_append(struct queue *queue, uint64_t number, const struct queue_message *message)
{
    const struct subqueue_id id = subqueue_of(message);
    struct queue_key entry = entry_key(queue, id, number), newest = subqueue_newest_key(queue, number, id),
                     ordinal = {.len = 0};
    struct subqueue subqueue;
    budget_spend(queue->ctx, INDEX_UNITS);
    enum err err = subqueue_find(queue, id, &subqueue);
    if (err == ERR_NOT_FOUND) {
        count_subqueue(queue, id, 1);
    } else {
        TRY(err);
        struct queue_key previous = subqueue_newest_key(queue, (uint64_t)subqueue.newest, id);
        TRY(rows_del(queue->rows, TABLE_QUEUE, key_of(&previous)));
    }
    key_u64_add(&ordinal, (uint64_t)subqueue.appended++);
    subqueue.retained++;
    queue->state.out_of_order++;
    subqueue.newest = (int64_t)number;
    extend_streak(&queue->state.tenants, number, message->ordinal);
    TRY(rows_put(queue->rows, TABLE_QUEUE, key_of(&entry), key_of(&ordinal)));
    TRY(rows_put(queue->rows, TABLE_QUEUE, key_of(&newest), BYTES_NONE));
    TRY(put_subqueue(queue, id, subqueue));
    return subqueues_catch_up_soon(queue);
}

enum err subqueues_catch_up_at(struct queue *queue, int64_t at)
{
    return queue_move_time(queue, TIME_CATCH_UP, &queue->state.tenants.catch_up_at, at);
}

enum err subqueues_catch_up_soon(struct queue *queue)
{
    return queue->state.tenants.catch_up_at != 0
               ? OK
               : subqueues_catch_up_at(queue, queue->ctx->now_ms + LIMIT_TENANT_LAG_MS);
}

/* ---- positions ---- */

/* Errors: ERR_NOT_FOUND, with the cursor at the group's start. */
static enum err find_position(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                              struct subqueue_position *out)
{
    struct queue_key key = position_key(queue, group, id);
    struct bytes value;
    *out = (struct subqueue_position){.cursor = (int64_t)group->state.start};
    TRY(rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    return field_unpack(position_fields, value, out);
}

static enum err put_position(struct queue *queue, const struct queue_group *group, struct subqueue_view *view)
{
    struct queue_key key = position_key(queue, group, view->id);
    view->position.set.has = ALL_FIELDS(position_fields);
    return packed_row_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), position_fields, &view->position);
}

/* A group starts at the oldest message or after the last hole, and gets a position before a later hole opens. So either
 * all retained messages are untaken, or ordinals count them. */
static enum err derive_passed(struct queue *queue, struct subqueue_view *view)
{
    uint64_t oldest = 0, head = 0;
    int64_t ordinal = 0;
    TRY(subqueue_seek(queue, view->id, 0, &oldest, &ordinal));
    if (oldest >= (uint64_t)view->position.cursor) {
        view->position.passed = view->subqueue.appended - view->subqueue.retained;
        return OK;
    }
    view->position.passed = view->subqueue.appended;
    enum err err = subqueue_seek(queue, view->id, (uint64_t)view->position.cursor, &head, &view->position.passed);
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err subqueue_view(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                       struct subqueue_view *out)
{
    out->id = id;
    TRY(subqueue_find(queue, id, &out->subqueue));
    enum err err = find_position(queue, group, id, &out->position);
    return err == ERR_NOT_FOUND ? derive_passed(queue, out) : err;
}

enum err subqueue_head(struct queue *queue, const struct queue_group *group, struct subqueue_id id, uint64_t *out)
{
    struct subqueue_position position;
    int64_t ordinal;
    enum err err = find_position(queue, group, id, &position);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    return subqueue_seek(queue, id, (uint64_t)position.cursor, out, &ordinal);
}

enum err subqueue_has_taken(struct queue *queue, const struct queue_group *group, struct subqueue_id id,
                            uint64_t number, bool *out)
{
    struct subqueue_position position;
    enum err err = find_position(queue, group, id, &position);
    *out = number < (uint64_t)position.cursor;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* The new head comes first, so that the tenant keeps its ticket for that priority. */
static enum err move_head(struct tenant *tenant, uint32_t priority, uint64_t from, uint64_t to)
{
    struct queue *queue = tenant->queue;
    if (to != 0) {
        struct queue_key key = tenant_key(queue, tenant->group, ROW_HEAD, to);
        tenant->arrival = to;
        TRY(tenant_take_name(tenant, to));
        TRY(tenant_offer(tenant, priority, to, false, 1));
        TRY(rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), BYTES_NONE));
    }
    if (from != 0) {
        struct queue_key key = tenant_key(queue, tenant->group, ROW_HEAD, from);
        TRY(tenant_offer(tenant, priority, from, false, -1));
        TRY(rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key)));
    }
    return OK;
}

/* Writes the position, and updates the tenant. `erased` is a message that is still indexed, or 0. */
static enum err save_view(struct queue *queue, struct queue_group *group, struct subqueue_view *view, uint64_t erased)
{
    struct subqueue_position *position = &view->position;
    struct tenant tenant;
    uint64_t head = 0;
    int64_t ordinal;
    budget_spend(queue->ctx, SYNC_UNITS);
    if (subqueue_untaken(view) > 0) {
        TRY(subqueue_seek(queue, view->id, (uint64_t)position->cursor, &head, &ordinal));
        TRY(head == erased ? subqueue_seek(queue, view->id, erased + 1, &head, &ordinal) : OK);
    }
    TRY(tenant_open(queue, group, view->id.tenant, &tenant));
    if (head != (uint64_t)position->head) {
        TRY(move_head(&tenant, view->id.priority, (uint64_t)position->head, head));
    }
    tenant.row.untaken += subqueue_untaken(view) - position->counted;
    position->counted = subqueue_untaken(view);
    position->head = (int64_t)head;
    TRY(put_position(queue, group, view));
    return tenant_save(&tenant);
}

enum err subqueue_pass(struct queue *queue, struct queue_group *group, struct subqueue_id id, uint64_t number)
{
    struct subqueue_view view;
    TRY(subqueue_view(queue, group, id, &view));
    view.position.cursor = (int64_t)number + 1;
    view.position.passed++;
    return save_view(queue, group, &view, 0);
}

enum err subqueue_sync(struct queue *queue, struct queue_group *group, struct subqueue_id id)
{
    struct subqueue_view view;
    TRY(subqueue_view(queue, group, id, &view));
    return subqueue_untaken(&view) == view.position.counted ? OK : save_view(queue, group, &view, 0);
}

enum err subqueue_reset(struct queue *queue, const struct queue_group *group, struct subqueue_id id, uint64_t cursor)
{
    struct subqueue_view view = {.id = id, .position.cursor = (int64_t)cursor};
    TRY(subqueue_find(queue, id, &view.subqueue));
    TRY(derive_passed(queue, &view));
    return put_position(queue, group, &view);
}

/* ---- erasing ---- */

static enum err lose_if_untaken(struct queue *queue, struct queue_group *group, struct subqueue_id id, uint64_t number)
{
    struct subqueue_view view;
    budget_spend(queue->ctx, 2);
    TRY(subqueue_view(queue, group, id, &view));
    if (number < (uint64_t)view.position.cursor) {
        return OK;
    }
    view.position.passed++;
    return save_view(queue, group, &view, number);
}

static enum err erase_subqueue(struct queue *queue, struct subqueue_id id, const struct subqueue *subqueue)
{
    struct queue_key key = subqueue_key(queue, ROW_SUBQUEUE, id),
                     newest = subqueue_newest_key(queue, (uint64_t)subqueue->newest, id);
    TRY(queue_all_groups(queue));
    for (struct queue_group *group = queue->groups; group != NULL; group = group->next) {
        struct queue_key position = position_key(queue, group, id);
        enum err err = rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&position));
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    budget_spend(queue->ctx, queue->state.groups);
    count_subqueue(queue, id, -1);
    TRY(rows_del(queue->rows, TABLE_QUEUE, key_of(&newest)));
    return rows_del(queue->rows, TABLE_QUEUE, key_of(&key));
}

enum err subqueue_remove(struct queue *queue, struct subqueue_id id, uint64_t number, bool is_claimed)
{
    struct queue_key entry = entry_key(queue, id, number);
    struct subqueue subqueue;
    for (struct queue_group *group = queue->groups; is_claimed && group != NULL; group = group->next) {
        TRY(lose_if_untaken(queue, group, id, number));
    }
    TRY(rows_del(queue->rows, TABLE_QUEUE, key_of(&entry)));
    TRY(subqueue_find(queue, id, &subqueue));
    queue->state.out_of_order--;
    return --subqueue.retained > 0 ? put_subqueue(queue, id, subqueue) : erase_subqueue(queue, id, &subqueue);
}
