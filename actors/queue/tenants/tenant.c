/* Keeps a tenant's row in a group, and derives from it the tenant's turn, its size class and its time. */
#include "actors/queue/tenants/tenant.h"

#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/reducers/message_state.h"
#include "actors/queue/rows/metadata.h"
#include "actors/queue/tenants/tenant_settings.h"
#include "actors/shared/packed_row.h"
#include "node/base/endian.h"

enum { SLOT_BYTES = 16, SAVE_UNITS = 5, SIZE_CLASS_BITS = 5 };
enum { OFFER_AT_POSITION = 2 }; /* in the place of is_ready; the sequence and the number follow */

#define NUMBER(tag, member) FIELD_INT(tag, tenant_row, member, 0, INT64_MAX, 0)
static const struct field row_fields[] = {
    FIELD_BLOB(1, tenant_row, name, LIMIT_TENANT_BYTES),
    NUMBER(2, untaken),
    NUMBER(3, ready),
    NUMBER(4, parked),
    NUMBER(5, waiting),
    NUMBER(6, in_flight),
    NUMBER(7, priority),
    NUMBER(8, ticket.number),
    NUMBER(9, ticket.sequence),
    NUMBER(10, saved_tickets),
    NUMBER(11, hold),
    NUMBER(12, wake_at),
    NUMBER(13, rate_window_ms),
    FIELD_BLOB(14, tenant_row, rate_slots, 0),
    {FIELD_AT(TYPE_INT, 15, tenant_row, load, 0), .max = INT64_MAX, .since = TENANT_CONTROL_SINCE},
    {FIELD_AT(TYPE_INT, 30, tenant_row, backoff_until, 0), .max = INT64_MAX, .since = JOB_PROGRESS_SINCE},
    FIELDS_END};

/* ---- keys ---- */

struct queue_key tenant_key(const struct queue *queue, const struct queue_group *group, enum queue_group_row row,
                            uint64_t value)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, row);
    key_u64_add(&key, value);
    return key;
}

struct queue_key offer_key(const struct queue *queue, const struct queue_group *group, uint64_t hash,
                           struct offer offer)
{
    struct queue_key key = tenant_key(queue, group, ROW_OFFER, hash);
    key_u32(&key, offer.priority);
    if (offer.position.after != 0) {
        key_u64_add(&key, offer.position.after);
        key.b[key.len++] = OFFER_AT_POSITION;
        key_u64_add(&key, offer.position.sequence);
        key_u64_add(&key, offer.number);
        return key;
    }
    key_u64_add(&key, offer.number);
    key.b[key.len++] = offer.is_ready;
    return key;
}

struct offer offer_read(const uint8_t *rest)
{
    struct offer offer = {.priority = key_read_u32(rest), .number = key_read_u64(rest + 4), .is_ready = rest[12] != 0};
    if (rest[12] == OFFER_AT_POSITION) {
        offer.position = (struct retry_position){offer.number, key_read_u64(rest + 13)};
        offer.number = key_read_u64(rest + 21);
    }
    return offer;
}

struct queue_key turns_key(const struct queue *queue, const struct queue_group *group, bool is_held)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_TURN);
    key.b[key.len++] = is_held;
    return key;
}

/* Rounds down to the leading bits, so that the row of a large tenant rarely changes. */
static uint64_t size_class(uint64_t size)
{
    const int dropped = MAX(64 - __builtin_clzll(size | 1) - SIZE_CLASS_BITS, 0);
    return size >> dropped << dropped;
}

static bool has_messages(const struct tenant_row *row)
{
    return tenant_backlog(row) + row->in_flight > 0;
}

struct queue_key tenant_index_key(const struct tenant *tenant, const struct tenant_row *row, enum tenant_index index,
                                  uint8_t *out_table)
{
    struct queue_key key;
    *out_table = index == TENANT_INDEX_TIME ? TABLE_QUEUE_TIME : TABLE_QUEUE_GROUP;
    if (index == TENANT_INDEX_TURN && tenant_deliverable(row) > 0) {
        key = turns_key(tenant->queue, tenant->group, row->hold != TENANT_NOT_HELD);
        key_u32(&key, (uint32_t)row->priority);
        if (row->load > 0) {
            key_u64_add(&key, TURN_LOAD_BIT | (uint64_t)row->load);
        }
        key_u64_add(&key, (uint64_t)row->ticket.number);
        key_u64_add(&key, (uint64_t)row->ticket.sequence);
    } else if (index == TENANT_INDEX_SIZE && has_messages(row)) {
        key = tenant_key(tenant->queue, tenant->group, ROW_TENANT_SIZE, ~size_class((uint64_t)tenant_backlog(row)));
    } else if (index == TENANT_INDEX_TIME && row->wake_at != 0) {
        key = time_key(row->wake_at, TIME_TENANT, tenant->queue->tid);
        key_u32(&key, tenant->group->gid);
    } else {
        return (struct queue_key){.len = 0};
    }
    key_u64_add(&key, tenant->hash);
    return key;
}

/* ---- tickets ---- */

struct ticket ticket_new(const struct queue *queue, struct queue_group *group)
{
    group->changed = true;
    return (struct ticket){(int64_t)queue->state.next - 1, (int64_t)++group->state.tenants.sequence};
}

static struct queue_key ticket_key(const struct queue *queue, const struct queue_group *group, uint64_t hash,
                                   uint32_t priority)
{
    struct queue_key key = tenant_key(queue, group, ROW_TICKET, hash);
    key_u32(&key, priority);
    return key;
}

enum err ticket_find(struct queue *queue, const struct queue_group *group, uint64_t hash, uint32_t priority,
                     struct ticket *out)
{
    struct queue_key key = ticket_key(queue, group, hash, priority);
    struct bytes value;
    TRY(rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    TRY(value.len == 2 * sizeof(uint64_t) ? OK : ERR_CORRUPT);
    *out = (struct ticket){(int64_t)key_read_u64(value.ptr), (int64_t)key_read_u64(value.ptr + sizeof(uint64_t))};
    return OK;
}

enum err ticket_put(struct queue *queue, const struct queue_group *group, uint64_t hash, uint32_t priority,
                    struct ticket ticket)
{
    struct queue_key key = ticket_key(queue, group, hash, priority), value = {.len = 0};
    key_u64_add(&value, (uint64_t)ticket.number);
    key_u64_add(&value, (uint64_t)ticket.sequence);
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), key_of(&value));
}

static enum err erase_ticket(struct tenant *tenant, uint64_t hash, uint32_t priority, int64_t *count)
{
    struct queue_key key = ticket_key(tenant->queue, tenant->group, hash, priority);
    enum err err = rows_del(tenant->queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
    *count -= err == OK;
    return err == ERR_NOT_FOUND ? OK : err;
}

/* Erases a ticket unless the group has a row whose key begins with `users` and the priority. */
static enum err erase_unused_ticket(struct tenant *tenant, struct queue_key users, uint64_t hash, uint32_t priority,
                                    int64_t *count)
{
    struct bytes found, value;
    key_u32(&users, priority);
    enum err err = queue_seek_ge(tenant->queue->rows, TABLE_QUEUE_GROUP, &users, users.len, &found, &value);
    return err == ERR_NOT_FOUND ? erase_ticket(tenant, hash, priority, count) : err;
}

/* ---- opening ---- */

static void set_name(struct tenant *tenant, struct bytes name)
{
    tenant->row.name = bytes_of(tenant->name, MIN(name.len, sizeof tenant->name));
    if (name.len > 0) {
        memcpy(tenant->name, name.ptr, tenant->row.name.len);
    }
}

/* If the window has changed, past deliveries count for the length of the new one. */
static enum err read_rate(struct tenant *tenant)
{
    const struct tenant_limits *limits = &tenant->limits;
    const struct bytes slots = tenant->row.rate_slots;
    struct rate_log *rate = &tenant->rate;
    TRY(slots.len / SLOT_BYTES <= RATE_SLOTS ? OK : ERR_CORRUPT);
    rate->len = limits->rate_limit > 0 ? slots.len / SLOT_BYTES : 0;
    for (size_t i = 0; i < rate->len; i++) {
        rate->slots[i].until =
            (int64_t)get_le(slots.ptr + i * SLOT_BYTES, 8) + limits->rate_window_ms - tenant->row.rate_window_ms;
        rate->slots[i].count = get_le(slots.ptr + i * SLOT_BYTES + 8, 8);
    }
    tenant->row.rate_slots = BYTES_NONE;
    rate_log_expire(rate, tenant->queue->ctx->now_ms);
    return OK;
}

static enum err read_own_settings(struct tenant *tenant)
{
    struct tenant_limits *limits = &tenant->limits;
    struct tenant_settings own;
    TRY(tenant_settings_find(tenant->queue, tenant->group, tenant->hash, &own));
    limits->max_in_flight = TENANT_SETTING_OR(&own, max_in_flight, limits->max_in_flight);
    limits->rate_limit = TENANT_SETTING_OR(&own, rate_limit, limits->rate_limit);
    limits->rate_window_ms = TENANT_SETTING_OR(&own, rate_window_ms, limits->rate_window_ms);
    if (limits->rate_limit > 0 && limits->rate_window_ms == 0) {
        limits->rate_window_ms = LIMIT_RATE_WINDOW_DEFAULT_MS;
    }
    tenant->paused_until = own.paused ? INT64_MAX : own.paused_until;
    return OK;
}

enum err tenant_open(struct queue *queue, struct queue_group *group, uint64_t hash, struct tenant *out)
{
    struct queue_key key = tenant_key(queue, group, ROW_TENANT, hash);
    struct bytes value;
    *out = (struct tenant){.queue = queue, .group = group, .hash = hash, .limits = group->state.tenants.limits};
    TRY(queue->state.tenant_settings > 0 ? read_own_settings(out) : OK);
    enum err err = rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &value);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(field_unpack(row_fields, value, &out->row));
    TRY(read_rate(out));
    set_name(out, out->row.name);
    out->stored = out->row;
    out->is_stored = true;
    return OK;
}

enum err tenant_row_wake_at(struct bytes value, int64_t *out)
{
    struct tenant_row row = {0};
    TRY(field_unpack(row_fields, value, &row));
    *out = row.wake_at;
    return OK;
}

enum err tenant_take_name(struct tenant *tenant, uint64_t number)
{
    struct queue_message message;
    struct message_metadata metadata;
    if (tenant->is_stored) {
        return OK;
    }
    TRY(queue_message_load(tenant->queue, number, &message));
    message_metadata_read(&message, &metadata);
    set_name(tenant, metadata.tenant);
    return OK;
}

/* ---- turns ---- */

enum tenant_hold tenant_hold(const struct tenant *tenant)
{
    const struct tenant_limits *limits = &tenant->limits;
    if (tenant->paused_until > tenant->queue->ctx->now_ms) {
        return TENANT_PAUSED;
    }
    if (tenant->row.backoff_until > tenant->queue->ctx->now_ms) {
        return TENANT_IN_BACKOFF;
    }
    if (limits->max_in_flight > 0 && tenant->row.in_flight >= limits->max_in_flight) {
        return TENANT_AT_MAX_IN_FLIGHT;
    }
    const int64_t used = (int64_t)rate_log_used(&tenant->rate, tenant->queue->ctx->now_ms);
    return limits->rate_limit > 0 && used >= limits->rate_limit ? TENANT_AT_RATE_LIMIT : TENANT_NOT_HELD;
}

enum err tenant_find_hold(struct queue *queue, struct queue_group *group, uint64_t hash, enum tenant_hold *out)
{
    struct tenant tenant = {.queue = queue, .group = group};
    TRY(hash != 0 ? tenant_open(queue, group, hash, &tenant) : OK);
    *out = tenant_hold(&tenant);
    return OK;
}

enum err tenant_first_offer(struct queue *queue, const struct queue_group *group, uint64_t hash, struct offer *out)
{
    struct queue_key key = tenant_key(queue, group, ROW_OFFER, hash);
    struct bytes found, value;
    TRY(queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, key.len, &found, &value));
    *out = offer_read(found.ptr + key.len);
    return OK;
}

enum err tenant_offer(struct tenant *tenant, uint32_t priority, uint64_t number, bool is_ready, int by)
{
    struct queue *queue = tenant->queue;
    struct pending pending = {0};
    TRY(is_ready ? queue_group_pending(queue, tenant->group, number, &pending) : OK);
    struct queue_key key =
        offer_key(queue, tenant->group, tenant->hash, (struct offer){number, priority, is_ready, pending.position});
    if (by > 0) {
        return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), BYTES_NONE);
    }
    TRY(rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key)));
    if (tenant->row.saved_tickets == 0 || priority == tenant->row.priority) {
        return OK;
    }
    return erase_unused_ticket(tenant, tenant_key(queue, tenant->group, ROW_OFFER, tenant->hash), tenant->hash,
                               priority, &tenant->row.saved_tickets);
}

void tenant_end_turn(struct tenant *tenant, uint32_t priority)
{
    if (tenant->row.priority == priority) {
        tenant->row.ticket = ticket_new(tenant->queue, tenant->group);
    }
}

/* Moves the turn to the tenant's most urgent priority. It keeps its place at a less urgent one: otherwise a steady flow
 * of urgent messages would starve its others. */
static enum err place_turn(struct tenant *tenant)
{
    struct tenant_row *row = &tenant->row;
    const bool had_turn = tenant_deliverable(&tenant->stored) > 0;
    struct offer first;
    TRY(tenant_first_offer(tenant->queue, tenant->group, tenant->hash, &first));
    if (had_turn && first.priority == row->priority) {
        return OK;
    }
    if (had_turn && first.priority < row->priority) {
        TRY(ticket_put(tenant->queue, tenant->group, tenant->hash, (uint32_t)row->priority, row->ticket));
        row->saved_tickets++;
    }
    row->priority = first.priority;
    enum err err = row->saved_tickets > 0
                       ? ticket_find(tenant->queue, tenant->group, tenant->hash, first.priority, &row->ticket)
                       : ERR_NOT_FOUND;
    if (err != ERR_NOT_FOUND) {
        TRY(err);
        return erase_ticket(tenant, tenant->hash, first.priority, &row->saved_tickets);
    }
    row->ticket = first.number == tenant->arrival ? (struct ticket){(int64_t)first.number, 0}
                                                  : ticket_new(tenant->queue, tenant->group);
    return OK;
}

/* ---- saving ---- */

/* When a pause ends or the rate limit allows more, or when the row is no longer needed. */
static int64_t wake_time(const struct tenant *tenant)
{
    const struct rate_log *rate = &tenant->rate;
    if (tenant->row.hold == TENANT_PAUSED) {
        return tenant->paused_until == INT64_MAX ? 0 : tenant->paused_until;
    }
    if (tenant->row.backoff_until != 0) {
        return tenant->row.backoff_until;
    }
    if (tenant->row.hold == TENANT_AT_RATE_LIMIT) {
        return rate->slots[0].until;
    }
    return rate->len > 0 && !has_messages(&tenant->row) ? rate->slots[rate->len - 1].until : 0;
}

static enum err update_index(const struct tenant *tenant, enum tenant_index index)
{
    uint8_t table;
    const struct queue_key before = tenant_index_key(tenant, &tenant->stored, index, &table);
    const struct queue_key after = tenant_index_key(tenant, &tenant->row, index, &table);
    if (bytes_eq(key_of(&before), key_of(&after))) {
        return OK;
    }
    TRY(before.len > 0 ? rows_del(tenant->queue->rows, table, key_of(&before)) : OK);
    return after.len > 0 ? rows_put(tenant->queue->rows, table, key_of(&after), BYTES_NONE) : OK;
}

void tenant_count(struct tenant_counts *counts, struct tenant_control *control, const struct tenant_row *row,
                  int64_t by)
{
    counts->rows += by;
    counts->active += by * has_messages(row);
    counts->ready += by * row->ready;
    control->load += by * row->load;
    if (row->hold != TENANT_NOT_HELD) {
        counts->held += by;
        control->in_backoff += by * (row->hold == TENANT_IN_BACKOFF);
        control->paused += by * (row->hold == TENANT_PAUSED);
        counts->held_by_rate += by * (row->hold == TENANT_AT_RATE_LIMIT);
        counts->held_messages += by * tenant_deliverable(row);
    }
}

static enum err write_row(struct tenant *tenant)
{
    struct queue_key key = tenant_key(tenant->queue, tenant->group, ROW_TENANT, tenant->hash);
    struct group_tenants *all = &tenant->group->state.tenants;
    struct tenant_row row = tenant->row;
    uint8_t slots[RATE_SLOTS * SLOT_BYTES];
    if (tenant->is_stored) {
        tenant_count(&all->counts, &tenant->group->state.tenant_control, &tenant->stored, -1);
    }
    if (!has_messages(&row) && tenant->rate.len == 0 && row.backoff_until == 0) {
        return tenant->is_stored ? rows_del(tenant->queue->rows, TABLE_QUEUE_GROUP, key_of(&key)) : OK;
    }
    tenant_count(&all->counts, &tenant->group->state.tenant_control, &row, 1);
    for (size_t i = 0; i < tenant->rate.len; i++) {
        put_le(slots + i * SLOT_BYTES, 8, (uint64_t)tenant->rate.slots[i].until);
        put_le(slots + i * SLOT_BYTES + 8, 8, tenant->rate.slots[i].count);
    }
    row.rate_slots = bytes_of(slots, tenant->rate.len * SLOT_BYTES);
    row.rate_window_ms = tenant->limits.rate_window_ms;
    row.set.has = ALL_FIELDS(row_fields);
    if (row.load == 0) {
        FIELD_CLEAR(row_fields, &row, struct tenant_row, load);
    }
    if (row.backoff_until == 0) {
        FIELD_CLEAR(row_fields, &row, struct tenant_row, backoff_until);
    }
    return packed_row_put(tenant->queue->rows, TABLE_QUEUE_GROUP, key_of(&key), row_fields, &row);
}

/* The time in which a tenant's own settings hold its messages does not count toward the group's idle_group_ms. */
static void excuse_group(const struct tenant *tenant)
{
    struct queue_group_state *group = &tenant->group->state;
    int64_t *until = &group->tenant_control.held_until;
    if (tenant->stored.hold == TENANT_PAUSED) {
        *until = MAX(*until, tenant->queue->ctx->now_ms);
    }
    if (tenant->row.hold == TENANT_AT_RATE_LIMIT && !tenant_limits_eq(&tenant->limits, &group->tenants.limits)) {
        *until = MAX(*until, tenant->row.wake_at);
    }
}

enum err tenant_save(struct tenant *tenant)
{
    struct tenant_row *row = &tenant->row;
    struct group_tenants *all = &tenant->group->state.tenants;
    budget_spend(tenant->queue->ctx, SAVE_UNITS);
    if (row->backoff_until <= tenant->queue->ctx->now_ms) {
        row->backoff_until = 0;
    }
    row->hold = TENANT_NOT_HELD;
    if (tenant_deliverable(row) > 0) {
        TRY(place_turn(tenant));
        row->hold = tenant_hold(tenant);
        tenant->queue->touched |= tenant->stored.hold != TENANT_NOT_HELD && row->hold == TENANT_NOT_HELD;
    }
    row->wake_at = wake_time(tenant);
    row->load = tenant_load(tenant);
    excuse_group(tenant);
    for (unsigned index = 0; index < TENANT_INDEXES; index++) {
        TRY(update_index(tenant, index));
    }
    if (all->plain_tickets > 0 && tenant_deliverable(&tenant->stored) > 0) {
        TRY(erase_unused_ticket(tenant, turns_key(tenant->queue, tenant->group, false), 0,
                                (uint32_t)tenant->stored.priority, &all->plain_tickets));
    }
    tenant->group->changed = true;
    return write_row(tenant);
}

enum err tenant_refresh(struct queue *queue, struct queue_group *group, uint64_t hash)
{
    struct tenant tenant;
    TRY(tenant_open(queue, group, hash, &tenant));
    return tenant.is_stored ? tenant_save(&tenant) : ERR_NOT_FOUND;
}

enum err tenant_back_off(struct queue *queue, struct queue_group *group, uint64_t number, int64_t ms)
{
    struct tenant tenant;
    uint64_t hash = 0;
    enum err err = tenant_of(queue, group, number, &hash);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    TRY(tenant_open(queue, group, hash, &tenant));
    tenant.row.backoff_until = MAX(tenant.row.backoff_until, queue->ctx->now_ms + ms);
    group->state.tenant_control.held_until = MAX(group->state.tenant_control.held_until, tenant.row.backoff_until);
    return tenant_save(&tenant);
}

/* ---- the places of taken messages ---- */

static enum err count_place(struct tenant *tenant, uint64_t number, uint32_t priority, enum tenant_place place, int by)
{
    const struct tenant_limits *limits = &tenant->limits;
    switch (place) {
    case TENANT_READY:
        tenant->row.ready += by;
        TRY(tenant_offer(tenant, priority, number, true, by));
        break;
    case TENANT_PARKED: tenant->row.parked += by; break;
    case TENANT_WAITING: tenant->row.waiting += by; break;
    case TENANT_IN_FLIGHT: tenant->row.in_flight += by; break;
    case TENANT_DELIVERED:
        tenant->row.in_flight += by;
        tenant_end_turn(tenant, priority);
        if (limits->rate_limit > 0) {
            rate_log_add(&tenant->rate, 1, tenant->queue->ctx->now_ms, limits->rate_window_ms);
        }
        break;
    }
    return tenant_save(tenant);
}

enum err tenant_enter(struct queue *queue, struct queue_group *group, uint64_t number, uint32_t priority,
                      enum tenant_place place, bool *out_has_tenant)
{
    struct queue_message message;
    struct tenant tenant;
    enum err err = queue_message_load(queue, number, &message);
    if (err != OK || message.tenant_hash == 0) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (out_has_tenant != NULL) {
        *out_has_tenant = true;
    }
    struct queue_key key = tenant_key(queue, group, ROW_TENANT_OF, number), hash = {.len = 0};
    key_u64_add(&hash, message.tenant_hash);
    TRY(rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), key_of(&hash)));
    TRY(tenant_open(queue, group, message.tenant_hash, &tenant));
    TRY(tenant_take_name(&tenant, number));
    return count_place(&tenant, number, priority, place, 1);
}

enum err tenant_of(struct queue *queue, const struct queue_group *group, uint64_t number, uint64_t *out_hash)
{
    struct queue_key key = tenant_key(queue, group, ROW_TENANT_OF, number);
    struct bytes value;
    TRY(rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    TRY(value.len == sizeof *out_hash ? OK : ERR_CORRUPT);
    *out_hash = key_read_u64(value.ptr);
    return OK;
}

enum err tenant_leave(struct queue *queue, struct queue_group *group, uint64_t number, uint32_t priority,
                      enum tenant_place place, bool *out_has_tenant)
{
    struct queue_key key = tenant_key(queue, group, ROW_TENANT_OF, number);
    struct tenant tenant;
    uint64_t hash = 0;
    enum err err = tenant_of(queue, group, number, &hash);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    if (out_has_tenant != NULL) {
        *out_has_tenant = true;
    }
    TRY(rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key)));
    TRY(tenant_open(queue, group, hash, &tenant));
    return tenant.is_stored ? count_place(&tenant, number, priority, place, -1) : ERR_CORRUPT;
}
