/* A topic that a reducer has opened, and its consumer groups: what a group has taken, which messages are pending in
 * it, and how a message changes its state there. Each such change is one function here. */
#ifndef BELFRY_ACTORS_QUEUE_GROUP_H
#define BELFRY_ACTORS_QUEUE_GROUP_H

#include "actors/queue/limits.h"
#include "actors/queue/rows/drops.h"
#include "actors/queue/rows/job_stats.h"
#include "actors/queue/rows/job_watch.h"
#include "actors/queue/rows/message_reader.h"
#include "actors/shared/coalesced.h"

/* A group's settings, and this partition's shares of its limits (control.h). A limit of 0 is none. */
struct group_control {
    uint64_t version; /* rises with each change, as the home's log index does; 0: nothing was ever set */
    uint32_t max_in_flight, rate_limit, rate_window_ms;
    uint32_t flight_share, rate_share;
    uint8_t is_paused, began_at_end;
    uint8_t moves_dead; /* it has ROW_DEAD_LETTER_TOPIC */
    uint8_t unused;
};
/* The deliveries that count toward the rate limit, oldest first (throttle.h). */
enum { RATE_SLOTS = 18 };
struct rate_log {
    int64_t wake_at; /* its TIME_RATE; 0: the share is not used up */
    uint64_t len;
    struct rate_slot {
        int64_t until;
        uint64_t count;
    } slots[RATE_SLOTS];
};

/* Each tenant's limits in a group; 0 is none. All are 0 until one is set. */
struct tenant_limits {
    int64_t max_in_flight, rate_limit, rate_window_ms;
};
static inline bool tenant_limits_eq(const struct tenant_limits *a, const struct tenant_limits *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}
/* Sums of a group's ROW_TENANT rows. */
struct tenant_counts {
    int64_t rows, active;       /* active: with unfinished messages */
    int64_t ready;              /* the part of the group's `ready` that has no ROW_READY */
    int64_t held, held_by_rate; /* tenants that a limit holds */
    int64_t held_messages;      /* their untaken and ready messages */
};
/* tenants/turns.h */
struct group_tenants {
    struct tenant_limits limits;
    struct tenant_counts counts;
    uint64_t seen;         /* subqueues whose newest message has a smaller number are counted */
    uint64_t review_from;  /* tenants from this hash on have yet to get changed limits; 0: none */
    uint64_t sequence;     /* of the last ticket */
    int64_t plain_tickets; /* ROW_TICKET rows of the messages without a tenant */
};

/* TABLE_QUEUE_GROUP, key = tid | gid | 'a', the name behind it. */
struct queue_group_state {
    uint64_t start;  /* it began with this number */
    uint64_t cursor; /* of the messages in their places, those before it are taken */
    uint64_t passed; /* available messages it is through with or has taken: the rest waits in the topic */
    uint64_t delivered, redelivered, acked, expired, dropped, died; /* ever */
    /* Taken and not finished: each of them is in one of these. */
    uint64_t in_flight, ready, parked, waiting;
    uint64_t dead, returned; /* dead letters; returned: those that came back (routing_slip.h) */
    int64_t created_at, active_at, paused_until;
    /* Ever: leases that ended; how often it was paused; delayed messages and dead letters deleted by their ids. */
    uint64_t timeouts, pauses, deleted;
    int64_t paused_at;
    uint64_t marks; /* in flight, and found by their numbers: delivery.h */
    uint64_t idle;  /* 1: nobody reads it any more: retention.c */
    /* Since command version 2. A row has them only if one is not 0. */
    uint64_t receipts_from, revoked; /* receipts.h: a delivery's id, or 0; rows */
    uint64_t last_errors;            /* last_error.h: rows */
    /* Since command version 3. A row has them only as far as they are in use. */
    uint64_t note_bytes;     /* job_note.h */
    uint64_t consumer_names; /* consumers.h: rows */
    struct group_control control;
    struct rate_log rate;
    struct group_tenants tenants; /* since TENANTS_SINCE; a row has it only if it is in use */
};
/* The untaken and ready messages that no tenant's limit is known to hold. */
static inline uint64_t queue_group_deliverable(const struct topic_state *topic, const struct queue_group_state *group)
{
    const int64_t held = group->tenants.review_from == 0 ? group->tenants.counts.held_messages : 0;
    return topic->available - group->passed + group->ready - (uint64_t)held;
}

struct queue_group {
    struct queue_group *next;
    uint32_t gid;
    struct bytes name;
    struct queue_group_state state;
    bool changed;
    uint64_t flight_smallest, flight_id; /* of a sweep for room: deliveries before that one are marked */
    struct drop_counts unsaved_drops;
};

/* Where a pending message is. */
enum pending_state { PENDING_READY = 1, PENDING_PARKED, PENDING_WAITING };
struct pending { /* ROW_PENDING */
    uint32_t state, attempts, priority;
    uint16_t crashes;  /* leases that ended, one after the other, without a word about it */
    uint16_t redriven; /* somebody wants it delivered: neither its time to live nor retention counts any more */
    int64_t until;     /* waiting; parked and negative: see parked_runs.h */
    uint64_t key_hash;
};
enum death { DEATH_ATTEMPTS = 1, DEATH_BURIED, DEATH_UNDELIVERABLE, DEATH_FAILED };
extern const char *const death_names[];
struct dead { /* ROW_DEAD */
    uint32_t attempts, priority;
    int64_t at;
    uint32_t reason, crashes; /* crashes: as in struct pending, when it died */
    uint64_t order;           /* buried: its place among those; 0: it was not */
    int64_t until;            /* it is kept so long */
};

/* What a command knows of the groups' work in the topic's other partitions (activity/survey.h). */
enum survey_status { SURVEY_NONE, SURVEY_COMPLETE, SURVEY_FAILED };

/* An open topic. */
struct queue {
    struct command_context *ctx;
    struct rows *rows;
    struct topic topic;
    uint64_t tid;
    struct topic_state state;
    struct bytes name;
    struct queue_group *groups; /* those that were looked at */
    bool all;                   /* that is all of them */
    bool changed, touched;
    bool needs_survey; /* a message or a unique id was kept only for lack of a survey */
    enum survey_status survey;
    struct job_changes job_changes;
    size_t sent;                    /* bytes of messages that go on to other topics */
    unsigned moves;                 /* messages moved or dropped in this command */
    unsigned deliveries, looked;    /* receives of this command */
    struct delivery_entry *entries; /* room for those of the delivery at hand */
    size_t entries_cap;
    /* Of a coalesced command. */
    bool may_defer;
    struct bytes continuation; /* of its only item, without the first byte */
    /* Of message_rows.c. */
    struct message_reader reader;
    struct message_run_draft *draft; /* the newest messages, which have no row yet */
    int64_t surplus;                 /* to be added to ROW_SURPLUS */
};
/* Whether the topic retains a message with a tenant. */
static inline bool queue_has_tenants(const struct queue *queue)
{
    return queue->state.tenants.subqueues > 0;
}
static inline bool queue_group_has_tenants(const struct queue_group *group)
{
    return group->state.tenants.counts.rows > 0;
}
/* Errors: ERR_NOT_FOUND. */
enum err queue_open(struct queue *queue, struct command_context *ctx, struct bytes name) MUST_USE;
enum err queue_open_tid(struct queue *queue, struct command_context *ctx, uint64_t tid) MUST_USE;
/* Writes what changed, and wakes who waits if anything may be there for them. */
enum err queue_save(struct queue *queue) MUST_USE;
/* A coalesced command (actors/shared/coalesced.h): does what each of its requests asks of the command's topic, and
 * saves it. `one` appends its part of the answer; what it refuses has written nothing. It may defer
 * the rest of its work. queue is NULL if there is no such topic.
 */
enum err queue_reduce_joined(struct command_context *ctx, const struct coalesced *in,
                             enum err (*one)(struct queue *queue, const struct caller *caller, struct bytes item,
                                             struct buf *out),
                             struct reply *reply) MUST_USE;
/* Whether the error of an item leaves its command intact. */
bool queue_is_refusal(enum err err);

/* Errors: ERR_NOT_FOUND. */
enum err queue_group_load(struct queue *queue, uint32_t gid, struct queue_group **out) MUST_USE;
enum err queue_group_named(struct queue *queue, struct bytes name, struct queue_group **out) MUST_USE;
enum err queue_group_new(struct queue *queue, struct bytes name, struct queue_group **out) MUST_USE;
/* The one of that name; made if it is not there yet. Errors: ERR_LIMIT_REACHED; ERR_NOT_FOUND if the topic has copies,
 * whose groups begin at its home (topic_sync.h). */
enum err queue_group_for(struct queue *queue, struct bytes name, struct queue_group **out) MUST_USE;
bool queue_may_add_group(const struct topic *topic, const struct topic_state *state);
/* Names the limit that a further group would exceed. */
const char *queue_group_limit_text(const struct topic *topic);
enum err queue_all_groups(struct queue *queue) MUST_USE;
/* All that the group remembers ends; its rows are swept. */
enum err queue_group_end(struct queue *queue, struct queue_group *group) MUST_USE;
enum err queue_group_find(struct rows *rows, uint64_t tid, uint32_t gid, struct queue_group_state *out,
                          struct bytes *out_name) MUST_USE;
void queue_group_row_add(struct buf *row, const struct queue_group_state *state, struct bytes name);
/* Of a ROW_GROUP, whose name points into the row. Errors: ERR_CORRUPT. */
enum err queue_group_row_read(struct bytes row, struct queue_group_state *out, struct bytes *out_name) MUST_USE;
enum err queue_group_find_gid(struct rows *rows, uint64_t tid, struct bytes name, uint32_t *out) MUST_USE;

/* ---- messages of the topic ---- */

/* The moves or looks that a row of this size adds to a command's work, beyond the first. */
unsigned queue_extra_work(const struct command_context *ctx, size_t size);
/* Spends what it takes to find a message's place in a group. */
static inline void queue_spend_on_group(struct queue *queue, const struct queue_group *group,
                                        const struct queue_message *message)
{
    const struct queue_group_state *state = &group->state;
    int lookups = ((message->flags & QUEUE_MESSAGE_OUT_OF_ORDER) != 0) + (message->key_hash != 0) +
                  (state->ready + state->parked + state->waiting > 0) + (state->dead > 0) + (state->marks > 0) +
                  (state->note_bytes > 0);
    budget_spend(queue->ctx, (uint64_t)lookups);
}
/* Counts a delayed message that is added (by = 1) or removed (-1). */
void queue_count_delayed(struct topic_state *state, uint64_t id, size_t size, int by);

/* The message's parts are good until the next message is read, or any row is written. Errors: ERR_NOT_FOUND. */
enum err queue_message_load(struct queue *queue, uint64_t number, struct queue_message *out) MUST_USE;
/* The same for the first message with the number `from` or a greater one. */
enum err queue_message_seek(struct queue *queue, uint64_t from, uint64_t *out_number,
                            struct queue_message *out) MUST_USE;
/* The number of the message with that id; it need not be there. */
enum err queue_number_of(struct rows *rows, uint64_t tid, uint64_t id, uint64_t *out) MUST_USE;
/* Becomes available, with the next number, which is its id if it has none. Its parts must not be rows'. */
enum err queue_append(struct queue *queue, struct queue_message message) MUST_USE;
/* The same for a message whose parts last until queue_save: it may share a row with its neighbours. */
enum err queue_append_to_run(struct queue *queue, struct queue_message message) MUST_USE;
/* Stores `message` in the place of `old`. Both have the same id, priority, tenant and key hash, which is not 0. */
enum err queue_overwrite(struct queue *queue, uint64_t number, const struct queue_message *old,
                         struct queue_message message) MUST_USE;
/* The times of a delayed one with a date, as they will be by now_ms if no clock is set until then. */
void queue_undate(const struct queue *queue, struct queue_message *message);
/* The delayed one with that id becomes available. Errors: ERR_NOT_FOUND. */
enum err queue_undelay(struct queue *queue, uint64_t id) MUST_USE;
/* Erases the delayed one with that id. Errors: ERR_NOT_FOUND. */
enum err queue_delete_delayed(struct queue *queue, uint64_t id) MUST_USE;
/* A group is paused until then; 0: it is not. */
enum err queue_resume_at(struct queue *queue, struct queue_group *group, int64_t at) MUST_USE;
/* Moves the topic's only time of that type, which *at records; 0: none. */
enum err queue_move_time(struct queue *queue, enum queue_time type, int64_t *at, int64_t to) MUST_USE;
/* When the oldest message is looked at. */
enum err queue_retain_at(struct queue *queue, int64_t at) MUST_USE;
/* When the oldest dedup_id is looked at. */
enum err queue_dedup_at(struct queue *queue, int64_t at) MUST_USE;
/* Erases it, whatever groups still had to do with it: that is counted as dropped, or as expired. */
enum err queue_drop(struct queue *queue, uint64_t number, enum drop_reason reason) MUST_USE;
enum err queue_lose(struct queue *queue, uint64_t number, enum drop_reason reason) MUST_USE;
/* Erases one that no group has anything to do with. */
enum err queue_remove(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
/* Erases one that the only group is through with. Errors: ERR_NOT_FOUND. */
enum err queue_erase(struct queue *queue, uint64_t number) MUST_USE;
/* The row of a message that is kept: the indexes that lead to it. */
enum err queue_index(struct queue *queue, uint64_t number, const struct queue_message *message) MUST_USE;
/* The kept message with that key before that one; 0: there is none. */
enum err queue_before_in_key(struct queue *queue, uint64_t key_hash, uint64_t number, uint64_t *out) MUST_USE;
/* Is any message apart kept with that priority? */
enum err queue_has_priority(struct queue *queue, uint32_t priority, bool *out) MUST_USE;

/* ---- which messages may go: retention.c ---- */

bool queue_message_has_expired(const struct queue *queue, const struct queue_message *message);
struct reclaim_goal {
    uint64_t count, bytes;         /* needed */
    uint64_t count_max, bytes_max; /* wanted, if the command has time left */
    uint64_t budget_start;         /* for budget_is_spent_since */
    bool ignores_budget;
    unsigned *looks; /* optional: counts toward LIMIT_RECLAIM_LOOKS over several commands */
};
/* Erases, from the oldest on, what all groups are through with, up to the goal. Of the others each is looked at once;
 * it goes when it is through with. */
enum err queue_reclaim(struct queue *queue, struct reclaim_goal goal) MUST_USE;
/* One bounded step of a sweep up to that number, in which idle groups keep their messages too. */
enum err queue_erase_finished(struct queue *queue, uint64_t end, bool *out_more) MUST_USE;
/* The sweep goes on later by itself. */
enum err queue_room_at(struct queue *queue, int64_t at) MUST_USE;
/* Is there anything left that it could find? */
bool queue_may_reclaim(const struct queue *queue);
/* A group is through with it, or that time has come: it is erased, if it is not to be kept and nobody has anything to
 * do with it any more. It need not be there. */
enum err queue_let_go(struct queue *queue, uint64_t number) MUST_USE;
/* Erases it for all groups, whatever its state in them. Errors: ERR_NOT_FOUND. */
enum err queue_erase_now(struct queue *queue, uint64_t number) MUST_USE;
/* Whether a group has it in flight or has yet to get it; without groups, whether a first one would. It must be one
 * that is marked in flight (delivery.h). */
enum err queue_is_unfinished(struct queue *queue, uint64_t number, const struct queue_message *message,
                             bool *out) MUST_USE;
/* The group that makes it unfinished, preferably one that has consumers; NULL: none. */
enum err queue_find_blocker(struct queue *queue, uint64_t number, const struct queue_message *message,
                            struct queue_group **out) MUST_USE;
/* Whether an unpaused group has never received a message, or has ignored its backlog for idle_group_ms. */
bool queue_group_lacks_consumers(const struct topic *topic, const struct topic_state *topic_state,
                                 const struct queue_group_state *state, int64_t now_ms);
/* Its time to live is over. Errors: ERR_NOT_FOUND. */
enum err queue_expire(struct queue *queue, uint64_t number) MUST_USE;
/* Retention is over: it is erased, unless it waits for a person. *out_kept: it does. */
enum err queue_age(struct queue *queue, uint64_t number, bool *out_kept) MUST_USE;
/* A group ends, or retention is another one: what was kept for somebody alone is looked at anew. */
enum err queue_look_anew(struct queue *queue, bool retention) MUST_USE;

/* It got or settled something. */
void queue_group_is_active(struct queue *queue, struct queue_group *group);

/* ---- a message's place in a group ---- */

/* An in-flight message, or one that is about to be. */
struct taken {
    uint64_t number, key_hash;
    uint32_t attempts, priority, crashes;
    bool redriven, marked;  /* marked: ROW_FLIGHT has it */
    bool outlives_attempts; /* as in struct delivery_terms */
};
bool queue_message_is_out_of_order(const struct queue_message *message);
/* Is it taken, or finished, by this group? */
enum err queue_group_has_taken(struct queue *queue, struct queue_group *group, uint64_t number,
                               const struct queue_message *message, bool *out) MUST_USE;
/* Nothing behind that number was taken from the lane; what is before is taken. */
enum err queue_group_advance_priority(struct queue *queue, struct queue_group *group, uint32_t priority,
                                      uint64_t number) MUST_USE;
/* Must it wait for an earlier one of its key? */
enum err queue_group_must_wait(struct queue *queue, struct queue_group *group, uint64_t number,
                               const struct queue_message *message, bool *out) MUST_USE;
/* It expired there: it is out of every place, and its key is free. */
enum err queue_group_expire(struct queue *queue, struct queue_group *group, uint64_t number,
                            uint64_t key_hash) MUST_USE;
struct queue_key parked_key(const struct queue *queue, const struct queue_group *group, uint64_t key_hash,
                            uint64_t number);
/* Fresh, and its key is busy. */
enum err queue_group_park(struct queue *queue, struct queue_group *group, uint64_t number,
                          const struct queue_message *message) MUST_USE;
/* It goes into flight: its key is busy. */
enum err queue_group_hold(struct queue *queue, struct queue_group *group, uint64_t number, uint64_t key_hash) MUST_USE;
/* The parked message that would be ready if its key were free; 0: none. */
enum err queue_group_next_parked(struct queue *queue, struct queue_group *group, uint64_t key_hash,
                                 uint64_t *out) MUST_USE;
/* Its key is free: the next one of it is ready. */
enum err queue_group_release(struct queue *queue, struct queue_group *group, uint64_t number,
                             uint64_t key_hash) MUST_USE;
/* From flight to ready or waiting, or to the dead letters when its attempts are used up. */
enum err queue_group_retry(struct queue *queue, struct queue_group *group, struct taken taken, int64_t delay_ms,
                           enum job_event why) MUST_USE;
/* From flight to ready or waiting, as if it had not been delivered. */
enum err queue_group_give_back(struct queue *queue, struct queue_group *group, struct taken taken,
                               int64_t delay_ms) MUST_USE;
/* Writes and counts a dead letter as it is given; its key stays busy. */
enum err queue_group_put_dead(struct queue *queue, struct queue_group *group, uint64_t number,
                              const struct dead *dead) MUST_USE;
/* From flight to the dead letters. */
enum err queue_group_bury(struct queue *queue, struct queue_group *group, struct taken taken,
                          enum death reason) MUST_USE;
/* The same for one that has just left another place. */
enum err queue_group_add_dead(struct queue *queue, struct queue_group *group, struct taken taken,
                              enum death reason) MUST_USE;
/* From flight to its end. */
enum err queue_group_finish(struct queue *queue, struct queue_group *group, struct taken taken) MUST_USE;
/* From ready or waiting to its end. */
enum err queue_group_finish_pending(struct queue *queue, struct queue_group *group, uint64_t number,
                                    const struct pending *pending) MUST_USE;
/* A dead letter's time: TABLE_QUEUE_TIME. */
struct queue_key dead_time_key(uint64_t tid, uint32_t gid, uint64_t number, const struct dead *dead);
/* A dead letter. Errors: ERR_NOT_FOUND. */
enum err queue_group_dead(struct queue *queue, struct queue_group *group, uint64_t number, struct dead *out) MUST_USE;
/* Order and number of a buried one. */
struct queue_key buried_key(const struct queue *queue, const struct queue_group *group, uint64_t order,
                            uint64_t number);
/* Is none any more. Errors: ERR_NOT_FOUND: it was none. */
enum err queue_group_undead(struct queue *queue, struct queue_group *group, uint64_t number, struct dead *out) MUST_USE;
/* From the dead letters to ready, its attempts forgotten. */
enum err queue_group_revive(struct queue *queue, struct queue_group *group, uint64_t number) MUST_USE;
enum err queue_group_pending(struct queue *queue, struct queue_group *group, uint64_t number,
                             struct pending *out) MUST_USE;
/* Puts it where it says; of its key nothing is said. */
enum err queue_group_pend(struct queue *queue, struct queue_group *group, uint64_t number,
                          const struct pending *pending) MUST_USE;
/* Takes it out of wherever it is pending; its key stays busy. */
enum err queue_group_unpend(struct queue *queue, struct queue_group *group, uint64_t number,
                            const struct pending *pending) MUST_USE;
/* From waiting to ready. */
enum err queue_group_wake(struct queue *queue, struct queue_group *group, uint64_t number) MUST_USE;

#endif
