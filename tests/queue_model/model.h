/* The queue's reducers beside a model that is as plain as can be: arrays that are searched from one end to the other.
 * Random commands go to two replicas and to the model: answers and numbers must agree, the invariants must hold, and
 * the replicas must have the same rows. */
#ifndef BELFRY_TESTS_QUEUE_MODEL_MODEL_H
#define BELFRY_TESTS_QUEUE_MODEL_MODEL_H

#include "actors/queue/control/cancel.h"
#include "actors/queue/control/consumers.h"
#include "actors/queue/control/control.h"
#include "actors/queue/control/purge.h"
#include "actors/queue/control/trim.h"
#include "actors/queue/limits.h"
#include "actors/queue/queue.h"
#include "actors/queue/reducers/job.h"
#include "actors/queue/reducers/ownership.h"
#include "actors/queue/reducers/parked_runs.h"
#include "actors/queue/reducers/routing_slip.h"
#include "actors/queue/rows/job_note.h"
#include "actors/queue/rows/last_error.h"
#include "actors/queue/rows/message_rows.h"
#include "actors/shared/coalesced.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { TOPICS = 4, GROUPS = 3, USERS = 4, ADMIN = USERS, NOBODY, CALLERS, KEYS = 4, RECEIPTS = 512 };
enum { MESSAGES = 512, PLACES = 2048, BATCH = 8, PARTS = 4, UNIQUES = 4, RATE_MAX = 12 };

struct m_message {
    uint64_t number, id, key;
    uint32_t priority;
    int64_t published_at, available_at, expires_at, published_date, available_date;
    size_t size;
    struct bytes headers, body;
    uint8_t flags;
    uint32_t lease_s;    /* of a job */
    bool slip;           /* it goes on to another topic */
    bool woken;          /* the end of its time to live was carried out */
    bool dated;          /* delayed until a date: available_at and expires_at are dates until then */
    bool is_sized;       /* it counts toward max_bytes while it is delayed */
    struct id publisher; /* of a delayed one; none: not known */
    struct m_note {
        uint32_t gid;              /* of the group that it is about */
        uint64_t progress, result; /* the log index that set it */
        bool is_moved;
    } notes[GROUPS];
};
struct m_dedup {
    uint8_t digest[16];
    int64_t at;
    uint64_t id;
    bool is_cancelled;
    uint8_t body; /* of an Idempotency-Key, as are the ids */
    uint64_t ids[BATCH];
    size_t ids_len;
};
/* Where a message is in a group; one that is nowhere was not taken. */
enum m_where { NOWHERE, READY, PARKED, WAITING, FLIGHT, DEAD, DONE };
struct m_place {
    enum m_where where;
    uint64_t number, key;
    uint32_t attempts, priority;
    int64_t until; /* waiting; in flight: the end of the lease */
    uint64_t smallest, delivery;
    uint64_t order; /* a dead letter that was buried */
    int64_t dead_until;
    bool is_moving; /* to the dead-letter topic, at dead_until */
    uint32_t crashes;
    bool redriven, alone;
    bool repeatable; /* in flight: its acknowledgement will succeed again */
    uint64_t consumer;
};
struct m_job_stats {
    uint64_t number;
    struct job_stats stats;
};
/* A seek keeps these. */
struct m_control {
    bool is_paused, moves_dead;
    int mover; /* the owner who set the dead-letter topic */
    uint64_t max_in_flight, rate_limit;
    int64_t window_ms;
    struct m_delivery {
        int64_t at, until; /* until: it counts toward the rate limit */
    } deliveries[RATE_MAX];
    size_t deliveries_len;
};
struct m_group {
    bool is;
    struct m_control control;
    uint32_t gid;
    uint64_t start;
    struct m_place places[PLACES]; /* in the order they were taken */
    size_t places_len;
    uint64_t returned[PLACES]; /* numbers of what came back from the next topic, sorted */
    size_t returned_len;
    struct m_job_stats job_stats[PLACES]; /* of jobs to which something happened */
    size_t pasts_len;
    struct settle_one acks[PLACES]; /* that succeed again */
    uint64_t reasons[PLACES];       /* numbers of messages that were nacked with one */
    size_t acks_len, reasons_len;
    uint64_t timeouts;
    uint64_t delivered, redelivered, acked, expired, dropped, died;
    int64_t created_at, active_at, paused_until;
    bool idle;
};
struct m_topic {
    bool is;
    uint64_t tid, next, available, holes;
    uint64_t swept, aged;
    int64_t swept_at;
    int64_t visibility_ms, max_attempts, retention_ms, max_messages, dedup_window_ms, idle_group_ms;
    int64_t backoff_ms, backoff_max_ms; /* the second is 0 if neither is set */
    uint64_t ordinal;
    uint64_t max_bytes;
    int64_t jitter_percent;
    uint64_t uniques[UNIQUES]; /* the last id with each unique_id */
    bool shrinks;              /* with the next command that runs what is due */
    bool drop_oldest, retain_acked, tolerate_hanging_jobs;
    int owner, payer; /* -1: nobody */
    bool publish[USERS], consume[USERS], publish_all, consume_all;
    struct m_message messages[MESSAGES], delayed[MESSAGES]; /* delayed: available_at says when */
    struct m_dedup dedups[PLACES];
    size_t messages_len, delayed_len, dedups_len;
    uint64_t published, duplicates, slips, dropped;
    int64_t retain_at, dedup_at;
    uint32_t next_gid;
    struct m_group groups[GROUPS];
};

struct replica {
    struct model_rows rows;
};
struct given {
    int topic, group;
    struct settle_one one;
};
struct world {
    struct replica replicas[2];
    struct arena arenas[2];
    struct random random;
    int64_t now;
    uint64_t index, ordinals;
    unsigned known; /* the command version */
    bool modelled;
    bool has_backlogs; /* most messages have a key, and stand in their places */
    bool is_plain;     /* most messages can share a row */
    uint64_t seen_runs, seen_trims, seen_shrinks;
    bool alone; /* the second replica gets nothing */
    struct m_topic topics[TOPICS];
    struct given given[RECEIPTS];
    size_t given_len;
    uint64_t deleted[64]; /* topics that are to leave nothing behind */
    size_t deleted_len;
    struct buf touched;
    struct buf slip, image; /* destinations, and a message that has them */
    uint64_t results[ERR_COUNT];
    uint64_t seen_delivered, seen_parked, seen_expired, seen_dead, seen_dropped, seen_gone, seen_settled, seen_slips,
        seen_suspects, seen_idle, seen_pasts, seen_ack_receives, seen_jobs[JOB_RESERVE + 1];
    uint64_t seen_throttled[2], seen_releases, seen_moves, seen_results, seen_uniques, seen_purges, seen_erasures;
    uint64_t seen_repeated_acks, seen_backoffs, seen_dead_reasons, seen_cancels, seen_replays, seen_transfers;
};

enum m_claim { FREE, LOOSE, HELD, PERSON }; /* LOOSE: not taken, or pending */
struct p_message {
    struct publish_head head;
    struct m_message message; /* expires_at: its ttl */
};
struct p_part {
    int caller, group;
    bool whole;
    size_t len;
    struct p_message messages[BATCH];
    struct receive_ask ask;
    struct settle_ask settle;
    struct settle_one ones[BATCH]; /* with the image of before behind each that says so */
};

enum { IDS = 4096, RICH = 2 };

/* ---- replicas.c ---- */

extern int64_t ahead;
extern unsigned known_in_step;
extern const char *const topic_names_of[TOPICS];
extern const char *const group_names_of[GROUPS];
bool chance(struct world *world, uint64_t one_in);
struct id user_id(int n);
struct caller caller_of(int n);
int some_caller(struct world *world);
void compare_replicas(const struct world *world);
void check_rows(struct world *world);
/* To both replicas; what both answered. */
enum err run(struct world *world, uint8_t tag, int topic, int caller, const void *in, struct reply *reply);
enum err run_coalesced(struct world *world, uint8_t tag, int topic, const struct buf *items, struct reply *reply);
struct rows *rows_of(struct world *world);
bool topic_is(struct world *world, int topic, struct topic *out);
void queue_world_open(struct world *world, uint64_t seed, bool modelled);
void queue_world_close(struct world *world);

/* ---- state.c ---- */

struct m_message *m_message(struct m_topic *topic, uint64_t number);
struct m_place *m_place(struct m_group *group, uint64_t number);
uint64_t m_count(const struct m_group *group, enum m_where where);
bool m_untaken(struct m_group *group, const struct m_message *message);
bool m_allows(const struct m_topic *topic, int caller, enum topic_use use);
bool m_has_holder(const struct m_group *group, uint64_t key);
bool m_must_wait(struct m_topic *topic, struct m_group *group, const struct m_message *message);
uint64_t m_rate_room(const struct m_group *group, int64_t now);
uint64_t m_room(const struct m_group *group, int64_t now);
/* One more message is in flight. The assertions are the contract, whatever the model does. */
void m_count_delivery(struct m_group *group, int64_t now);
/* NULL: the message is erased. */
struct m_note *m_note(struct m_topic *topic, const struct m_group *group, uint64_t number);
/* Is anything ready or not taken? If not, whoever asked for more waits until it is woken. */
bool m_has_any(struct m_topic *topic, struct m_group *group);
size_t m_priorities(const struct m_topic *topic);
void m_forget_place(struct m_group *group, struct m_place *place);
struct m_place *m_new_place(struct m_group *group, enum m_where where, const struct m_message *message);
/* Of each key that nobody holds, the first that is parked becomes ready, if nothing before it is left to take. */
void m_free_keys(struct m_topic *topic, struct m_group *group);
struct job_stats m_job_stats(const struct m_group *group, uint64_t number);
/* Of a job, the past after a change; those of other messages are not kept. */
void m_put_job_stats(struct m_topic *topic, struct m_group *group, uint64_t number, struct job_stats stats);
bool m_has_reason(const struct m_group *group, uint64_t number);
void m_forget_reason(struct m_group *group, uint64_t number);
uint64_t m_delivery_id(const struct world *world, const struct m_topic *topic, unsigned before);
void m_erase_from_the_middle(struct m_topic *topic, uint64_t number);
void m_lose(struct m_topic *topic, uint64_t number, bool expired);
void m_drop(struct m_topic *topic, uint64_t number);

/* ---- retention.c ---- */

bool m_expired(const struct m_message *message, int64_t now);
enum m_claim m_claim(struct m_group *group, uint64_t number);
void m_is_active(struct m_topic *topic, struct m_group *group, int64_t now);
bool m_go(struct m_topic *topic, const struct m_message *message, int64_t now);
void m_let_go(struct m_topic *topic, uint64_t number, int64_t now);
void m_look_anew(struct m_topic *topic, bool retention, int64_t now);
void m_append(struct m_topic *topic, struct m_message message, int64_t now);
uint64_t m_bytes(const struct m_topic *topic);
uint64_t m_excess_bytes(const struct m_topic *topic, uint64_t added);
bool m_is_over(const struct m_topic *topic);
void m_reclaim(struct m_topic *topic, uint64_t most, uint64_t bytes_max, int64_t now);
void m_shrink(struct m_topic *topic, int64_t now);
/* order: 0: its attempts are used up. */
void m_bury(struct m_topic *topic, struct m_group *group, struct m_place *place, uint64_t order, int64_t now);
void m_requeue(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now, int64_t delay_ms,
               enum job_event why, bool is_used_up);
void m_retry(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now, int64_t delay_ms,
             enum job_event why);
void m_finish(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now);
struct m_group *m_new_group(struct m_topic *topic, int g, uint64_t start, int64_t now);

/* ---- times.c ---- */

/* As it looks now, by now_ms. */
int64_t m_due(const struct m_message *delayed);
struct m_message m_take_delayed(struct m_topic *topic, size_t at, int64_t now);
void m_run_due(struct world *world, bool dates);

/* ---- compare.c ---- */

bool is_touched(const struct world *world, int t);
/* Whoever waits for something to receive is woken when there is any. */
void note_any(struct world *world, bool out[TOPICS][GROUPS]);
void compare(struct world *world, bool before[TOPICS][GROUPS]);

/* ---- publish.c ---- */

/* Some of a text in which neighbouring bytes differ. */
struct bytes some_bytes(struct world *world, size_t len);
struct m_dedup *m_find_dedup(struct m_topic *topic, const uint8_t digest[16]);
/* What a part may answer when nobody knows what is right. */
void allow(struct world *world, int topic, enum err err);
void step_publish(struct world *world, int topic);
void step_publish_once(struct world *world, int topic);
void step_cancel(struct world *world, int t);

/* ---- receive.c ---- */

size_t m_groups(const struct m_topic *topic);
void keep_receipt(struct world *world, int topic, int group, struct settle_one one);
/* What was delivered, from the rows. */
void read_delivery(struct world *world, int t, const struct received *received, struct delivery *out);
void compare_received(struct world *world, struct m_topic *topic, int t, const struct p_part *part,
                      const struct received *received, unsigned *deliveries);
enum err m_may_receive(const struct m_topic *topic, const struct p_part *part);
void keep_receipts(struct world *world, int topic, int group, const struct received *received);
void step_receive(struct world *world, int topic);

/* ---- settle.c ---- */

bool m_forget_returned(struct m_group *group, uint64_t number);
void step_settle(struct world *world, int topic);
void step_ack_receive(struct world *world, int topic);

/* ---- manage.c ---- */

void random_settings(struct world *world, int t, struct m_topic *out);
void put(struct world *world, int t, int caller, const struct m_topic *wish);
void step_put(struct world *world, int t);
void step_delete(struct world *world, int t);
enum err m_group_op(struct world *world, struct m_topic *topic, int g, const struct queue_group_ask *ask, int caller);
void step_group(struct world *world, int t);
void step_control(struct world *world, int t);
void step_purge(struct world *world, int t);

/* ---- dead_letters.c ---- */

void m_settle_dead(struct m_topic *topic, struct m_group *group, enum dead_verb verb, struct m_place *place,
                   int64_t now);
struct m_place *m_oldest_dead(struct m_group *group);
uint64_t m_number_of(const struct m_topic *topic, uint64_t id);
void step_dead(struct world *world, int t);

/* ---- jobs.c ---- */

void step_job(struct world *world, int t);

/* ---- walk.c ---- */

void repair(struct world *world);
void step_run_due(struct world *world);
void step_random(struct world *world);

/* ---- fixtures.c ---- */

size_t count_message_rows(const struct world *world, enum message_row type);
void receive_all(struct world *world, int g, bool delivered[IDS], struct buf *receipts);
void ack_all(struct world *world, int g, const struct buf *receipts);
void redrive_all(struct world *world, int g);
/* One request of an administrator with that many messages, all the same but for what change says. */
enum err publish_many(struct world *world, int t, size_t len, struct publish_head head, struct queue_message message,
                      void (*change)(struct queue_message *message, size_t n));
struct world *large_world(const struct m_topic *wish);
extern const struct m_topic large;
/* So many receives of one message each, in one command. Gives how many got one, and what the last one was. */
size_t receive_for(struct world *world, uint64_t consumer, size_t len, struct received *out, bool *out_more);
size_t receive_some(struct world *world, size_t len, struct received *out, bool *out_more);
struct queue_group_state first_group(struct world *world);
void settle_last(struct world *world, const struct received *received, enum settle_verb verb, int64_t priority);
struct topic_state numbers_of(struct world *world, int t);
struct topic_state numbers(struct world *world);
size_t take_and(struct world *world, int g, enum settle_verb verb);
extern const struct rows_ops *counted;
extern unsigned looks;
enum err count_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                       struct bytes *out_value);

#endif
