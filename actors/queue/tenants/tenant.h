/* A tenant in a consumer group: its counters, its turn, and whether a limit holds it (queue.md, "Tenants"). */
#ifndef BELFRY_ACTORS_QUEUE_TENANT_H
#define BELFRY_ACTORS_QUEUE_TENANT_H

#include "actors/queue/control/throttle.h"

/* The fieldset of a row that stores every field of its table. */
#define ALL_FIELDS(fields) ((1ULL << (ARRAY_LEN(fields) - 1)) - 1)

/* A place among the turns of one priority: the smaller one goes first. */
struct ticket {
    int64_t number;   /* of the message with which the tenant arrived, or of the newest when it went to the back */
    int64_t sequence; /* 0 for an arrival */
};
/* The place after all others. */
struct ticket ticket_new(const struct queue *queue, struct queue_group *group);

enum tenant_hold {
    TENANT_NOT_HELD,
    TENANT_AT_MAX_IN_FLIGHT,
    TENANT_AT_RATE_LIMIT,
    TENANT_IN_BACKOFF,
    TENANT_PAUSED = 8
};

/* ROW_TENANT. It exists while the tenant has unfinished messages, or deliveries in its rate window. */
struct tenant_row {
    struct fieldset set;
    struct bytes name;
    int64_t untaken, ready, parked, waiting, in_flight;
    int64_t priority; /* of its turn: the most urgent of its messages that can be delivered */
    struct ticket ticket;
    int64_t saved_tickets; /* ROW_TICKET rows */
    int64_t hold;          /* enum tenant_hold; TENANT_NOT_HELD if it has no turn */
    int64_t wake_at;       /* its TIME_TENANT; 0: none */
    int64_t rate_window_ms;
    struct bytes rate_slots;
    int64_t load; /* sorts its turn before the ticket does: in_flight with TENANT_ORDER_FEWEST_IN_FLIGHT, or else 0 */
    int64_t backoff_until; /* by a webhook's Retry-After; stored only until then */
};
/* The messages that wait only for the tenant's turn. It has a turn if there are any. */
static inline int64_t tenant_deliverable(const struct tenant_row *row)
{
    return row->untaken + row->ready;
}
static inline int64_t tenant_backlog(const struct tenant_row *row)
{
    return tenant_deliverable(row) + row->parked + row->waiting;
}
/* Adds a row to the group's sums (by = 1), or subtracts it (-1). */
void tenant_count(struct tenant_counts *counts, struct tenant_control *control, const struct tenant_row *row,
                  int64_t by);

/* An open tenant. It borrows nothing from the rows, and must not be copied. */
struct tenant {
    struct queue *queue;
    struct queue_group *group;
    uint64_t hash;
    bool is_stored;
    struct tenant_row row, stored;
    struct rate_log rate;
    struct tenant_limits limits; /* its own, or else the group's */
    int64_t paused_until;        /* INT64_MAX: until it is resumed */
    uint64_t arrival;            /* the message that was just indexed; 0: none */
    uint8_t name[LIMIT_TENANT_BYTES];
};
/* A tenant without a row is opened empty. */
enum err tenant_open(struct queue *queue, struct queue_group *group, uint64_t hash, struct tenant *out) MUST_USE;
/* Gives a tenant without a row the name that this message has. */
enum err tenant_take_name(struct tenant *tenant, uint64_t number) MUST_USE;
static inline int64_t tenant_load(const struct tenant *tenant)
{
    return tenant->group->state.tenant_control.order == TENANT_ORDER_FEWEST_IN_FLIGHT ? tenant->row.in_flight : 0;
}
/* The limit that the tenant has reached, if any. */
enum tenant_hold tenant_hold(const struct tenant *tenant);
/* The same for a tenant that is not open. Hash 0, no tenant, is never held. */
enum err tenant_find_hold(struct queue *queue, struct queue_group *group, uint64_t hash,
                          enum tenant_hold *out) MUST_USE;
/* Adds a message to those that the tenant can be given next (by = 1), or removes it (-1). */
enum err tenant_offer(struct tenant *tenant, uint32_t priority, uint64_t number, bool is_ready, int by) MUST_USE;
/* Sends the tenant to the back, if its turn has that priority. */
void tenant_end_turn(struct tenant *tenant, uint32_t priority);
/* Writes the row and all that follows from it, and closes the tenant. */
enum err tenant_save(struct tenant *tenant) MUST_USE;
/* Applies the present time and limits. Errors: ERR_NOT_FOUND. */
enum err tenant_refresh(struct queue *queue, struct queue_group *group, uint64_t hash) MUST_USE;
/* Holds the tenant of a message in flight, if it has one, for at least `ms`. */
enum err tenant_back_off(struct queue *queue, struct queue_group *group, uint64_t number, int64_t ms) MUST_USE;

/* A ROW_OFFER: a ready message, or the first untaken one of a subqueue. */
struct offer {
    uint64_t number;
    uint32_t priority;
    bool is_ready;
    struct retry_position position; /* of a ready one */
};
/* Reads the part of its key after the tenant. */
struct offer offer_read(const uint8_t *rest);
/* The tenant's most urgent and oldest offer. Errors: ERR_NOT_FOUND. */
enum err tenant_first_offer(struct queue *queue, const struct queue_group *group, uint64_t hash,
                            struct offer *out) MUST_USE;

/* ---- the places of taken messages ---- */

enum tenant_place {
    TENANT_READY = PENDING_READY,
    TENANT_PARKED = PENDING_PARKED,
    TENANT_WAITING = PENDING_WAITING,
    TENANT_IN_FLIGHT,
    TENANT_DELIVERED /* enters flight, ends the turn, and counts toward the rate limit */
};
/* Both count a message for its tenant. *out_has_tenant, which may be NULL, is set only if it has one. A message that
 * leaves may be erased already. */
enum err tenant_enter(struct queue *queue, struct queue_group *group, uint64_t number, uint32_t priority,
                      enum tenant_place place, bool *out_has_tenant) MUST_USE;
enum err tenant_leave(struct queue *queue, struct queue_group *group, uint64_t number, uint32_t priority,
                      enum tenant_place place, bool *out_has_tenant) MUST_USE;
/* The tenant of a message that is pending or in flight. Errors: ERR_NOT_FOUND. */
enum err tenant_of(struct queue *queue, const struct queue_group *group, uint64_t number, uint64_t *out_hash) MUST_USE;

/* ---- keys and small rows ---- */

/* A group's row whose key goes on with a hash or a number. */
struct queue_key tenant_key(const struct queue *queue, const struct queue_group *group, enum queue_group_row row,
                            uint64_t value);
struct queue_key offer_key(const struct queue *queue, const struct queue_group *group, uint64_t hash,
                           struct offer offer);
/* In the key of a turn, a load above 0 stands before the ticket, with this bit. No ticket has it. */
#define TURN_LOAD_BIT (1ULL << 63)
struct queue_key turns_key(const struct queue *queue, const struct queue_group *group, bool is_held);

/* The rows without a value that follow from a ROW_TENANT. */
enum tenant_index { TENANT_INDEX_TURN, TENANT_INDEX_SIZE, TENANT_INDEX_TIME, TENANT_INDEXES };
/* The key is empty if the tenant has no such row. */
struct queue_key tenant_index_key(const struct tenant *tenant, const struct tenant_row *row, enum tenant_index index,
                                  uint8_t *out_table);
/* The TIME_TENANT of a ROW_TENANT that is being swept. */
enum err tenant_row_wake_at(struct bytes value, int64_t *out) MUST_USE;

/* ROW_TICKET keeps a tenant's place at one priority while it has more urgent messages. With hash 0, it is the place of
 * the messages without a tenant. Errors: ERR_NOT_FOUND. */
enum err ticket_find(struct queue *queue, const struct queue_group *group, uint64_t hash, uint32_t priority,
                     struct ticket *out) MUST_USE;
enum err ticket_put(struct queue *queue, const struct queue_group *group, uint64_t hash, uint32_t priority,
                    struct ticket ticket) MUST_USE;

#endif
