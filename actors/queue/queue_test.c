/* The queue's reducers beside a model that is as plain as can be: arrays that are searched from one end to the other.
 * Random commands go to two replicas and to the model: answers and numbers must agree, the invariants must hold, and
 * the replicas must have the same rows. SEED chooses the commands, STEPS says how many. */
#include "actors/queue/cancel.h"
#include "actors/queue/consumers.h"
#include "actors/queue/control.h"
#include "actors/queue/job.h"
#include "actors/queue/job_note.h"
#include "actors/queue/last_error.h"
#include "actors/queue/limits.h"
#include "actors/queue/message_rows.h"
#include "actors/queue/ownership.h"
#include "actors/queue/parked_runs.h"
#include "actors/queue/purge.h"
#include "actors/queue/queue.h"
#include "actors/queue/routing_slip.h"
#include "actors/queue/trim.h"
#include "actors/shared/coalesced.h"
#include "tests/support/model_rows.h"
#include "tests/support/test.h"

enum { TOPICS = 4, GROUPS = 3, USERS = 4, ADMIN = USERS, NOBODY, CALLERS, KEYS = 4, RECEIPTS = 512 };
enum { MESSAGES = 512, PLACES = 2048, BATCH = 8, PARTS = 4, UNIQUES = 4, RATE_MAX = 12 };

/* ---- what the model is made of ---- */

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
    bool drop_oldest, retain_acked;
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

static int64_t ahead;          /* is wall_ms of now_ms */
static unsigned known_in_step; /* world.known, for the parts of the model that get no world */

static const char *const topic_names_of[TOPICS] = {"a", "b.wide", "c", "work"};
static const char *const group_names_of[GROUPS] = {"one", "two", "three"};

static bool chance(struct world *world, uint64_t one_in)
{
    return below(&world->random, one_in) == 0;
}

static struct id user_id(int n)
{
    return id_make(1000, 1, (uint64_t)n + 1);
}

static struct caller caller_of(int n)
{
    struct caller caller = {.role = n == ADMIN ? ROLE_ADMIN : n == NOBODY ? ROLE_NONE : ROLE_USER};
    if (n < USERS) {
        caller.account = user_id(n);
    }
    return caller;
}

static int some_caller(struct world *world)
{
    return chance(world, 2) ? ADMIN : (int)below(&world->random, CALLERS);
}

/* ---- running commands ---- */

static enum err apply(struct world *world, int which, uint8_t tag, struct bytes key, struct caller caller,
                      struct bytes params, struct reply *reply)
{
    struct arena *arena = &world->arenas[which];
    const struct op *op = kind_op(&queue_kind, tag);
    arena_reset(arena);
    void *in = arena_zalloc(arena, op->in_size);
    assert_int_equal(field_unpack(op->in, params, in), OK);
    size_t rows_before = world->replicas[which].rows.len;
    struct command_context ctx = {.rows = &world->replicas[which].rows.rows,
                                  .arena = arena,
                                  .partition = 1,
                                  .partitions = 1,
                                  .key = key,
                                  .caller = caller,
                                  .now_ms = world->now,
                                  .wall_ms = world->now + ahead,
                                  .order_ms = world->now,
                                  .version = world->index,
                                  .known = world->known};
    enum err err = op->reduce(&ctx, in, reply);
    world->touched.len = 0;
    buf_add_bytes(&world->touched, buf_bytes(&ctx.touched));
    buf_free(&ctx.touched);
    assert_true(err == OK || world->replicas[which].rows.len == rows_before); /* what failed has written nothing */
    assert_true(err != ERR_CORRUPT && err != ERR_IO);
    return err;
}

static void compare_replicas(const struct world *world)
{
    const struct model_rows *a = &world->replicas[0].rows, *b = &world->replicas[1].rows;
    assert_int_equal(a->len, b->len);
    for (size_t i = 0; i < a->len; i++) {
        assert_true(a->list[i].table == b->list[i].table && bytes_eq(a->list[i].key, b->list[i].key) &&
                    bytes_eq(a->list[i].value, b->list[i].value));
    }
}

static void check_rows(struct world *world)
{
    arena_reset(&world->arenas[0]);
    assert_int_equal(queue_kind.check(&world->replicas[0].rows.rows, &world->arenas[0]), OK);
}

/* To both replicas; what both answered. */
static enum err run(struct world *world, uint8_t tag, int topic, int caller, const void *in, struct reply *reply)
{
    struct buf params = {0};
    struct reply second = {0};
    struct bytes key = bytes_str(topic < 0 ? "times" : topic_names_of[topic]);
    world->index++;
    field_pack(&params, kind_op(&queue_kind, tag)->in, in);
    enum err err = apply(world, 0, tag, key, caller_of(caller), buf_bytes(&params), reply);
    if (!world->alone) {
        assert_int_equal(apply(world, 1, tag, key, caller_of(caller), buf_bytes(&params), &second), err);
        assert_true(bytes_eq(buf_bytes(&reply->body), buf_bytes(&second.body)));
    }
    reply_close(&second);
    buf_free(&params);
    world->results[err]++;
    return err;
}

static enum err run_coalesced(struct world *world, uint8_t tag, int topic, const struct buf *items, struct reply *reply)
{
    struct coalesced in = {0};
    FIELD_SET(coalesced_fields, &in, struct coalesced, items, buf_bytes(items));
    return run(world, tag, topic, ADMIN, &in, reply);
}

static struct rows *rows_of(struct world *world)
{
    return &world->replicas[0].rows.rows;
}

static bool topic_is(struct world *world, int topic, struct topic *out)
{
    return topic_find(rows_of(world), bytes_str(topic_names_of[topic]), out) == OK;
}

static void world_open(struct world *world, uint64_t seed, bool modelled)
{
    *world = (struct world){.now = 1800000000000, .known = 3, .modelled = modelled};
    random_init_seed(&world->random, seed);
    model_rows_init(&world->replicas[0].rows);
    model_rows_init_strict(&world->replicas[1].rows);
    struct buf names = {0};
    field_strings_begin(&names, 1);
    field_strings_add(&names, BYTES_LIT("elsewhere"));
    buf_add_bytes(&world->slip, routing_slip_make(buf_bytes(&names), &world->arenas[0]));
    const struct queue_message message = {.priority = PRIORITY_DEFAULT, .destinations = buf_bytes(&world->slip)};
    queue_message_add(&world->image, &message);
    buf_free(&names);
}

static void world_close(struct world *world)
{
    if (!world->alone) {
        compare_replicas(world);
    }
    for (int i = 0; i < 2; i++) {
        model_rows_close(&world->replicas[i].rows);
        arena_close(&world->arenas[i]);
    }
    buf_free(&world->touched);
    buf_free(&world->slip);
    buf_free(&world->image);
    free(world);
}

/* ---- the model: looking ---- */

static struct m_message *m_message(struct m_topic *topic, uint64_t number)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        if (topic->messages[i].number == number) {
            return &topic->messages[i];
        }
    }
    return NULL;
}

static struct m_place *m_place(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->places_len; i++) {
        if (group->places[i].number == number) {
            return &group->places[i];
        }
    }
    return NULL;
}

static uint64_t m_count(const struct m_group *group, enum m_where where)
{
    uint64_t count = 0;
    for (size_t i = 0; i < group->places_len; i++) {
        count += group->places[i].where == where;
    }
    return count;
}

static bool m_untaken(struct m_group *group, const struct m_message *message)
{
    return message->number >= group->start && m_place(group, message->number) == NULL;
}

static bool m_allows(const struct m_topic *topic, int caller, enum topic_use use)
{
    if (caller == ADMIN || caller == topic->owner) {
        return true;
    }
    if (caller == NOBODY || use == USE_MANAGE) {
        return false;
    }
    return use == USE_PUBLISH ? topic->publish_all || topic->publish[caller]
                              : topic->consume_all || topic->consume[caller];
}

static bool m_has_holder(const struct m_group *group, uint64_t key)
{
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->key == key && (place->where == READY || place->where == WAITING || place->where == FLIGHT)) {
            return true;
        }
    }
    return false;
}

/* An earlier one of its key was not taken: it has a less urgent priority. */
static bool m_earlier_untaken(struct m_topic *topic, struct m_group *group, const struct m_message *message)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *other = &topic->messages[i];
        if (other->key == message->key && other->number < message->number && m_untaken(group, other)) {
            return true;
        }
    }
    return false;
}

static bool m_must_wait(struct m_topic *topic, struct m_group *group, const struct m_message *message)
{
    if (message->key == 0) {
        return false;
    }
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->key == message->key && place->where == PARKED && place->number < message->number) {
            return true;
        }
    }
    return m_has_holder(group, message->key) || m_earlier_untaken(topic, group, message);
}

static uint64_t m_flight_room(const struct m_group *group)
{
    uint64_t max = group->control.max_in_flight, flying = m_count(group, FLIGHT);
    return group->control.is_paused ? 0 : max == 0 ? UINT64_MAX : max > flying ? max - flying : 0;
}

static uint64_t m_rate_room(const struct m_group *group, int64_t now)
{
    uint64_t max = group->control.rate_limit, used = 0;
    for (size_t i = 0; i < group->control.deliveries_len; i++) {
        used += group->control.deliveries[i].until > now;
    }
    return max == 0 ? UINT64_MAX : max > used ? max - used : 0;
}

static uint64_t m_room(const struct m_group *group, int64_t now)
{
    return m_flight_room(group) < m_rate_room(group, now) ? m_flight_room(group) : m_rate_room(group, now);
}

/* One more message is in flight. The assertions are the contract, whatever the model does. */
static void m_count_delivery(struct m_group *group, int64_t now)
{
    struct m_control *control = &group->control;
    size_t kept = 0, in_window = 1;
    assert_true(!control->is_paused);
    assert_true(control->max_in_flight == 0 || m_count(group, FLIGHT) <= control->max_in_flight);
    if (control->rate_limit == 0) {
        return;
    }
    const int64_t until = now + control->window_ms, step = (control->window_ms + 15) / 16;
    for (size_t i = 0; i < control->deliveries_len; i++) {
        struct m_delivery earlier = control->deliveries[i];
        in_window += earlier.at + control->window_ms > now;
        if (earlier.until > now) {
            earlier.until = earlier.until / step == until / step ? until : earlier.until;
            control->deliveries[kept++] = earlier;
        }
    }
    assert_true(in_window <= control->rate_limit && kept < RATE_MAX);
    control->deliveries[kept] = (struct m_delivery){now, until};
    control->deliveries_len = kept + 1;
}

/* NULL: the message is erased. */
static struct m_note *m_note(struct m_topic *topic, const struct m_group *group, uint64_t number)
{
    struct m_message *message = m_message(topic, number);
    struct m_note *note = message == NULL ? NULL : &message->notes[group - topic->groups];
    if (note != NULL && note->gid != group->gid) {
        *note = (struct m_note){.gid = group->gid};
    }
    return note;
}

/* Is anything ready or not taken? If not, whoever asked for more waits until it is woken. */
static bool m_has_any(struct m_topic *topic, struct m_group *group)
{
    bool any = m_count(group, READY) > 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        any = any || m_untaken(group, &topic->messages[i]);
    }
    return any && group->paused_until == 0 && m_flight_room(group) > 0;
}

static size_t m_priorities(const struct m_topic *topic)
{
    size_t priorities = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        bool seen = message->id == message->number && message->priority == PRIORITY_DEFAULT;
        for (size_t j = 0; j < i && !seen; j++) {
            const struct m_message *other = &topic->messages[j];
            seen = other->priority == message->priority &&
                   (other->id != other->number || other->priority != PRIORITY_DEFAULT);
        }
        priorities += !seen;
    }
    return priorities;
}

/* ---- the model: moving ---- */

static void m_forget_place(struct m_group *group, struct m_place *place)
{
    size_t at = (size_t)(place - group->places);
    memmove(place, place + 1, (group->places_len - at - 1) * sizeof *place);
    group->places_len--;
}

static struct m_place *m_new_place(struct m_group *group, enum m_where where, const struct m_message *message)
{
    assert_true(group->places_len < PLACES);
    group->places[group->places_len] =
        (struct m_place){.where = where, .number = message->number, .key = message->key, .priority = message->priority};
    return &group->places[group->places_len++];
}

/* Of each key that nobody holds, the first that is parked becomes ready, if nothing before it is left to take. */
static void m_free_keys(struct m_topic *topic, struct m_group *group)
{
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        bool first = place->where == PARKED && !m_has_holder(group, place->key);
        for (size_t j = 0; j < group->places_len && first; j++) {
            const struct m_place *other = &group->places[j];
            first = other->where != PARKED || other->key != place->key || other->number >= place->number;
        }
        if (first && !m_earlier_untaken(topic, group, m_message(topic, place->number))) {
            place->where = READY;
        }
    }
}

static void m_free_all_keys(struct m_topic *topic)
{
    for (int g = 0; g < GROUPS; g++) {
        if (topic->groups[g].is) {
            m_free_keys(topic, &topic->groups[g]);
        }
    }
}

static struct job_stats m_job_stats(const struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->pasts_len; i++) {
        if (group->job_stats[i].number == number) {
            return group->job_stats[i].stats;
        }
    }
    return (struct job_stats){0};
}

static void m_forget_job_stats(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->pasts_len; i++) {
        if (group->job_stats[i].number == number) {
            group->job_stats[i] = group->job_stats[--group->pasts_len];
            return;
        }
    }
}

/* Of a job, the past after a change; those of other messages are not kept. */
static void m_put_job_stats(struct m_topic *topic, struct m_group *group, uint64_t number, struct job_stats stats)
{
    if (m_message(topic, number)->lease_s > 0) {
        m_forget_job_stats(group, number);
        assert_true(group->pasts_len < PLACES);
        group->job_stats[group->pasts_len++] = (struct m_job_stats){number, stats};
    }
}

static bool m_has_reason(const struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->reasons_len; i++) {
        if (group->reasons[i] == number) {
            return true;
        }
    }
    return false;
}

static void m_forget_reason(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->reasons_len; i++) {
        if (group->reasons[i] == number) {
            group->reasons[i] = group->reasons[--group->reasons_len];
            return;
        }
    }
}

static uint64_t m_delivery_id(const struct world *world, const struct m_topic *topic, unsigned before)
{
    return world->index * LIMIT_DELIVERIES_EACH + (world->known >= 2 ? topic->ordinal % LIMIT_DELIVERIES_EACH : before);
}

static void m_erase(struct m_topic *topic, uint64_t number)
{
    struct m_message *message = m_message(topic, number);
    size_t at = (size_t)(message - topic->messages);
    memmove(message, message + 1, (topic->messages_len - at - 1) * sizeof *message);
    topic->messages_len--;
    for (int g = 0; g < GROUPS; g++) {
        struct m_place *place = m_place(&topic->groups[g], number);
        m_forget_job_stats(&topic->groups[g], number);
        if (place != NULL && place->where != FLIGHT) {
            assert_int_equal(place->where, DONE);
            m_forget_place(&topic->groups[g], place);
        }
    }
}

static void m_erase_from_the_middle(struct m_topic *topic, uint64_t number)
{
    topic->holes = number + 1 > topic->holes ? number + 1 : topic->holes;
    m_erase(topic, number);
}

static void m_lose(struct m_topic *topic, uint64_t number, bool expired)
{
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        struct m_place *place = m_place(group, number);
        uint64_t *lost = expired ? &group->expired : &group->dropped;
        if (!group->is) {
            continue;
        }
        if (place == NULL) {
            *lost += number >= group->start;
        } else if (place->where != FLIGHT) {
            *lost += place->where != DONE;
            place->where = DONE;
        }
    }
    m_erase(topic, number);
    m_free_all_keys(topic);
}

static void m_drop(struct m_topic *topic, uint64_t number)
{
    topic->dropped++;
    m_lose(topic, number, false);
}

/* ---- the model: which messages may go ---- */

enum m_claim { FREE, LOOSE, HELD, PERSON }; /* LOOSE: not taken, or pending */

static bool m_expired(const struct m_message *message, int64_t now)
{
    return message->expires_at > 0 && message->expires_at <= now;
}

static enum m_claim m_claim(struct m_group *group, uint64_t number)
{
    const struct m_place *place = m_place(group, number);
    if (!group->is || number < group->start) {
        return FREE;
    }
    if (place == NULL) {
        return LOOSE;
    }
    if (place->where == DEAD || (place->redriven && place->where != DONE)) {
        return PERSON;
    }
    return place->where == DONE ? FREE : place->where == FLIGHT ? HELD : LOOSE;
}

static bool m_has_work(struct m_topic *topic, struct m_group *group)
{
    bool any = m_count(group, READY) + m_count(group, PARKED) + m_count(group, WAITING) > 0;
    for (size_t i = 0; i < topic->messages_len && !any; i++) {
        any = m_untaken(group, &topic->messages[i]);
    }
    return any;
}

static bool m_is_quiet(struct m_topic *topic, struct m_group *group, int64_t now)
{
    int64_t since = group->active_at + (group->control.rate_limit > 0 ? group->control.window_ms : 0);
    if (known_in_step >= 3 && group->paused_until > since) {
        since = group->paused_until;
    }
    return group->idle || (m_has_work(topic, group) && m_count(group, FLIGHT) == 0 && group->paused_until <= now &&
                           !group->control.is_paused && since + topic->idle_group_ms <= now);
}

static bool m_gives_way(struct m_topic *topic, const struct m_group *group, int64_t now)
{
    bool any = false;
    for (int g = 0; g < GROUPS; g++) {
        any = any || (topic->groups[g].is && !m_is_quiet(topic, &topic->groups[g], now));
    }
    return any && group->idle;
}

static void m_is_active(struct m_topic *topic, struct m_group *group, int64_t now)
{
    topic->swept = group->idle ? 0 : topic->swept;
    group->idle = false;
    group->active_at = now;
}

static bool m_is_free(struct m_topic *topic, const struct m_message *message, int64_t now, bool *lost)
{
    bool old = message->number < topic->aged, expired = m_expired(message, now);
    bool room = message->number < topic->swept;
    *lost = false;
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        enum m_claim claim = m_claim(group, message->number);
        bool loose = claim == LOOSE && !old && !expired && !(room && m_gives_way(topic, group, now));
        if (claim == PERSON || (claim == HELD && !old) || loose) {
            return false;
        }
        *lost = *lost || (claim == LOOSE && !expired);
    }
    return true;
}

static bool m_go(struct m_topic *topic, const struct m_message *message, int64_t now)
{
    uint64_t number = message->number;
    bool lost, expired = m_expired(message, now);
    if (!m_is_free(topic, message, now, &lost)) {
        return false;
    }
    if (topic->messages[0].number != number) {
        topic->holes = number + 1 > topic->holes ? number + 1 : topic->holes;
    }
    topic->dropped += lost;
    m_lose(topic, number, expired);
    return true;
}

static void m_let_go(struct m_topic *topic, uint64_t number, int64_t now)
{
    const struct m_message *message = m_message(topic, number);
    if (message != NULL &&
        (!topic->retain_acked || number < topic->aged || number < topic->swept || m_expired(message, now))) {
        (void)m_go(topic, message, now);
    }
}

static void m_look_anew(struct m_topic *topic, bool retention, int64_t now)
{
    bool any = topic->aged > 0 || (retention && topic->retain_at != 0);
    topic->aged = topic->swept = 0;
    topic->retain_at = any ? now : topic->retain_at;
}

static void m_append(struct m_topic *topic, struct m_message message, int64_t now)
{
    assert_true(topic->messages_len < MESSAGES);
    message.number = topic->next++;
    message.id = message.id == 0 ? message.number : message.id;
    message.available_at = now;
    message.available_date = now + ahead;
    topic->messages[topic->messages_len++] = message;
    topic->slips += message.slip;
    topic->available++;
    topic->retain_at = topic->retain_at == 0 ? now + topic->retention_ms : topic->retain_at;
}

static uint64_t m_unfinished(struct m_topic *topic, struct m_group *group)
{
    uint64_t count = m_count(group, FLIGHT); /* also of what is gone */
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_place *place = m_place(group, topic->messages[i].number);
        count +=
            place == NULL ? topic->messages[i].number >= group->start : place->where != DONE && place->where != FLIGHT;
    }
    return count;
}

static bool m_may_reclaim(struct m_topic *topic, int64_t now)
{
    bool any = false;
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        any = any || group->is;
        if (group->is && m_unfinished(topic, group) >= topic->messages_len && !m_is_quiet(topic, group, now)) {
            return false;
        }
    }
    return any && topic->swept < topic->next;
}

static uint64_t m_bytes(const struct m_topic *topic)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        bytes += topic->messages[i].size;
    }
    return bytes;
}

static uint64_t m_excess_bytes(const struct m_topic *topic, uint64_t added)
{
    uint64_t bytes = m_bytes(topic) + added;
    for (size_t i = 0; i < topic->delayed_len; i++) {
        bytes += topic->delayed[i].is_sized ? topic->delayed[i].size : 0;
    }
    return topic->max_bytes > 0 && bytes > topic->max_bytes ? bytes - topic->max_bytes : 0;
}

static bool m_is_over(const struct m_topic *topic)
{
    return topic->messages_len + topic->delayed_len > (uint64_t)topic->max_messages || m_excess_bytes(topic, 0) > 0;
}

static void m_reclaim(struct m_topic *topic, uint64_t most, uint64_t bytes_max, int64_t now)
{
    bool quiet = false;
    for (int g = 0; g < GROUPS; g++) {
        struct m_group *group = &topic->groups[g];
        quiet = quiet || (group->is && !group->idle && m_is_quiet(topic, group, now));
    }
    if (quiet && topic->swept >= topic->next && topic->swept_at + topic->idle_group_ms / 8 <= now) {
        topic->swept = 0;
        topic->swept_at = now;
    }
    while ((most > 0 || m_bytes(topic) > bytes_max) && m_may_reclaim(topic, now)) {
        size_t at = 0;
        while (at < topic->messages_len && topic->messages[at].number < topic->swept) {
            at++;
        }
        if (at == topic->messages_len) {
            topic->swept = topic->next;
            break;
        }
        topic->swept = topic->messages[at].number + 1;
        for (int g = 0; g < GROUPS; g++) {
            struct m_group *group = &topic->groups[g];
            bool waited = topic->messages[at].available_at + topic->idle_group_ms <= now;
            group->idle = group->idle || (group->is && waited && m_is_quiet(topic, group, now) &&
                                          m_claim(group, topic->messages[at].number) == LOOSE);
        }
        most -= m_go(topic, &topic->messages[at], now) && most > 0;
    }
}

static void m_shrink(struct m_topic *topic, int64_t now)
{
    if (!m_is_over(topic)) {
        m_reclaim(topic, LIMIT_RECLAIM_STEP, UINT64_MAX, now);
    }
    for (size_t before = SIZE_MAX; m_is_over(topic) && topic->messages_len < before;) {
        before = topic->messages_len;
        m_reclaim(topic, 1, UINT64_MAX, now);
        if (topic->messages_len == before && before > 0 && topic->drop_oldest) {
            m_drop(topic, topic->messages[0].number);
        }
    }
    topic->shrinks = false;
}

/* order: 0: its attempts are used up. */
static void m_bury(struct m_topic *topic, struct m_group *group, struct m_place *place, uint64_t order, int64_t now)
{
    struct job_stats stats = m_job_stats(group, place->number);
    if (m_message(topic, place->number) == NULL) {
        group->dropped++;
        m_forget_place(group, place);
    } else {
        place->where = DEAD;
        place->order = order;
        place->crashes = order != 0 ? 0 : place->crashes; /* its consumer has spoken */
        place->is_moving = group->control.moves_dead && order == 0;
        place->dead_until = place->is_moving ? now : now + topic->retention_ms;
        group->died++;
        stats.buries++;
        if (order != 0) {
            m_put_job_stats(topic, group, place->number, stats);
        }
    }
    m_free_keys(topic, group);
}

static void m_requeue(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now,
                      int64_t delay_ms, enum job_event why, bool is_used_up)
{
    struct job_stats stats = m_job_stats(group, place->number);
    if (m_message(topic, place->number) == NULL || is_used_up) {
        m_bury(topic, group, place, 0, now);
        return;
    }
    if (!place->redriven && m_expired(m_message(topic, place->number), now)) {
        uint64_t number = place->number;
        place->where = DONE;
        group->expired++;
        m_free_keys(topic, group);
        m_let_go(topic, number, now);
        return;
    }
    place->where = delay_ms > 0 ? WAITING : READY;
    place->until = now + delay_ms;
    group->timeouts += why == JOB_EVENT_TIMEOUT;
    stats.timeouts += why == JOB_EVENT_TIMEOUT;
    stats.releases += why == JOB_EVENT_RELEASE;
    stats.delay_s = why == JOB_EVENT_RELEASE ? (uint32_t)(delay_ms / 1000) : stats.delay_s;
    if (why != JOB_EVENT_NOTHING) {
        m_put_job_stats(topic, group, place->number, stats);
    }
}

static void m_retry(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now, int64_t delay_ms,
                    enum job_event why)
{
    place->crashes = why == JOB_EVENT_TIMEOUT ? place->crashes + 1 : 0;
    m_requeue(topic, group, place, now, delay_ms, why,
              topic->max_attempts > 0 && place->attempts >= topic->max_attempts);
}

static void m_finish(struct m_topic *topic, struct m_group *group, struct m_place *place, int64_t now)
{
    uint64_t number = place->number;
    group->acked++;
    place->where = DONE;
    if (m_message(topic, number) == NULL) {
        m_forget_place(group, place);
    } else if (!topic->retain_acked) {
        m_erase_from_the_middle(topic, number);
    }
    m_free_keys(topic, group);
    m_let_go(topic, number, now);
}

static struct m_group *m_new_group(struct m_topic *topic, int g, uint64_t start, int64_t now)
{
    struct m_group *group = &topic->groups[g];
    *group =
        (struct m_group){.is = true, .gid = ++topic->next_gid, .start = start, .created_at = now, .active_at = now};
    return group;
}

/* ---- the model: times ---- */

struct m_event {
    int64_t at;
    enum queue_time type;
    uint64_t tid, a, b, c;
    struct m_topic *topic;
    struct m_group *group;
};

static bool m_is_before(const struct m_event *x, const struct m_event *y)
{
    const uint64_t xs[] = {(uint64_t)x->at, x->type, x->tid, x->a, x->b, x->c};
    const uint64_t ys[] = {(uint64_t)y->at, y->type, y->tid, y->a, y->b, y->c};
    for (size_t i = 0; i < ARRAY_LEN(xs); i++) {
        if (xs[i] != ys[i]) {
            return xs[i] < ys[i];
        }
    }
    return false;
}

static void m_consider(struct m_event *best, struct m_event event)
{
    if (event.at > 0 && (best->topic == NULL || m_is_before(&event, best))) {
        *best = event;
    }
}

static int64_t m_lease_end(const struct m_group *group, uint64_t smallest, uint64_t delivery)
{
    int64_t end = INT64_MAX;
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->where == FLIGHT && place->delivery == delivery && place->smallest == smallest &&
            place->until < end) {
            end = place->until;
        }
    }
    return end;
}

static void m_group_events(struct m_topic *topic, struct m_group *group, struct m_event *best)
{
    struct m_event event = {.tid = topic->tid, .a = group->gid, .topic = topic, .group = group};
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        if (place->where == FLIGHT) {
            event.at = m_lease_end(group, place->smallest, place->delivery);
            event.type = TIME_LEASE;
            event.b = place->smallest;
            event.c = place->delivery;
            m_consider(best, event);
        } else if (place->where == WAITING) {
            event.at = place->until;
            event.type = TIME_WAIT;
            event.b = place->number;
            event.c = 0;
            m_consider(best, event);
        } else if (place->where == DEAD) {
            event.at = place->dead_until;
            event.type = TIME_DEAD;
            event.b = place->number;
            event.c = 0;
            m_consider(best, event);
        }
    }
    event.at = group->paused_until;
    event.type = TIME_RESUME;
    event.b = event.c = 0;
    m_consider(best, event);
}

static struct m_event m_first_event(struct world *world, bool dates)
{
    struct m_event best = {0};
    for (int t = 0; t < TOPICS; t++) {
        struct m_topic *topic = &world->topics[t];
        struct m_event event = {.tid = topic->tid, .topic = topic};
        if (!topic->is) {
            continue;
        }
        for (int g = 0; g < GROUPS; g++) {
            if (topic->groups[g].is && !dates) {
                m_group_events(topic, &topic->groups[g], &best);
            }
        }
        for (size_t i = 0; i < topic->delayed_len; i++) {
            event.at = topic->delayed[i].available_at;
            event.type = TIME_DELAYED;
            event.a = topic->delayed[i].id;
            if (topic->delayed[i].dated == dates) {
                m_consider(&best, event);
            }
        }
        if (dates) {
            continue;
        }
        for (size_t i = 0; i < topic->messages_len; i++) {
            event.at = topic->messages[i].woken ? 0 : topic->messages[i].expires_at;
            event.type = TIME_EXPIRE;
            event.a = topic->messages[i].number;
            m_consider(&best, event);
        }
        event.a = 0;
        event.at = topic->retain_at;
        event.type = TIME_RETAIN;
        m_consider(&best, event);
        event.at = topic->dedup_at;
        event.type = TIME_DEDUP;
        m_consider(&best, event);
    }
    return best;
}

static void m_lease_ends(const struct m_event *event, int64_t now)
{
    struct m_group *group = event->group;
    for (bool again = true; again;) {
        again = false;
        for (size_t i = 0; i < group->places_len && !again; i++) {
            struct m_place *place = &group->places[i];
            if (place->where == FLIGHT && place->delivery == event->c && place->smallest == event->b &&
                place->until <= event->at) {
                m_retry(event->topic, group, place, now, 0, JOB_EVENT_TIMEOUT);
                again = true;
            }
        }
    }
}

/* As it looks now, by now_ms. */
static int64_t m_due(const struct m_message *delayed)
{
    return delayed->available_at - (delayed->dated ? ahead : 0);
}

static struct m_message m_take_delayed(struct m_topic *topic, size_t at, int64_t now)
{
    struct m_message message = topic->delayed[at];
    memmove(&topic->delayed[at], &topic->delayed[at + 1], (topic->delayed_len - at - 1) * sizeof message);
    topic->delayed_len--;
    message.expires_at += message.dated && message.expires_at > 0 ? now - message.available_at : 0;
    message.available_at = m_due(&message);
    message.dated = false;
    return message;
}

static void m_delay_ends(const struct m_event *event, int64_t now)
{
    struct m_topic *topic = event->topic;
    for (size_t i = 0; i < topic->delayed_len; i++) {
        if (topic->delayed[i].id == event->a) {
            m_append(topic, m_take_delayed(topic, i, now), now);
            return;
        }
    }
}

static void m_retention_ends(struct m_topic *topic, int64_t now)
{
    topic->retain_at = 0;
    for (size_t i = 0; i < topic->messages_len && topic->retain_at == 0;) {
        uint64_t number = topic->messages[i].number;
        int64_t end = topic->messages[i].available_at + topic->retention_ms;
        bool person = false;
        for (int g = 0; g < GROUPS; g++) {
            person = person || m_claim(&topic->groups[g], number) == PERSON;
        }
        if (number < topic->aged) {
            i++;
        } else if (end > now) {
            topic->retain_at = end;
        } else if (person) {
            topic->aged = number + 1;
            i++;
        } else {
            topic->holes = i > 0 && number + 1 > topic->holes ? number + 1 : topic->holes;
            m_drop(topic, number);
        }
    }
}

static void m_time_to_live_ends(struct m_topic *topic, uint64_t number, int64_t now)
{
    m_message(topic, number)->woken = true;
    m_let_go(topic, number, now);
    for (int g = 0; g < GROUPS && m_message(topic, number) != NULL; g++) {
        struct m_group *group = &topic->groups[g];
        struct m_place *place = m_place(group, number);
        if (group->is && place != NULL && !place->redriven && (place->where == READY || place->where == WAITING)) {
            place->where = DONE;
            group->expired++;
            m_free_keys(topic, group);
        }
    }
}

static void m_burial_ends(struct m_topic *topic, struct m_group *group, uint64_t number, int64_t now)
{
    struct m_place *place = m_place(group, number);
    if (place->is_moving && (!group->control.moves_dead || group->control.mover != topic->owner)) {
        place->is_moving = false;
        place->dead_until += topic->retention_ms;
        return;
    }
    place->where = DONE;
    group->dropped += !place->is_moving;
    m_note(topic, group, number)->is_moved = place->is_moving;
    m_let_go(topic, number, now);
}

static void m_dedup_ends(struct m_topic *topic, int64_t now)
{
    size_t kept = 0;
    topic->dedup_at = 0;
    for (size_t i = 0; i < topic->dedups_len; i++) {
        int64_t end = topic->dedups[i].at + topic->dedup_window_ms;
        if (end > now) {
            topic->dedup_at = topic->dedup_at == 0 || end < topic->dedup_at ? end : topic->dedup_at;
            topic->dedups[kept++] = topic->dedups[i];
        }
    }
    topic->dedups_len = kept;
}

static void m_run_due(struct world *world, bool dates)
{
    struct m_event event;
    while ((event = m_first_event(world, dates)).topic != NULL && event.at <= world->now + (dates ? ahead : 0)) {
        switch (event.type) {
        case TIME_LEASE: m_lease_ends(&event, world->now); break;
        case TIME_WAIT: m_place(event.group, event.b)->where = READY; break;
        case TIME_DELAYED: m_delay_ends(&event, world->now); break;
        case TIME_RETAIN: m_retention_ends(event.topic, world->now); break;
        case TIME_RESUME:
            event.group->paused_until = 0;
            if (world->known >= 3) {
                m_is_active(event.topic, event.group, world->now);
            }
            break;
        case TIME_DEDUP: m_dedup_ends(event.topic, world->now); break;
        case TIME_EXPIRE: m_time_to_live_ends(event.topic, event.a, world->now); break;
        case TIME_DEAD: m_burial_ends(event.topic, event.group, event.b, world->now); break;
        case TIME_ROOM:
        case TIME_RATE:
        case TIME_MOVE:
        case TIME_SPLIT:
        case TIME_SWEEP: fail();
        }
    }
}

/* ---- comparing ---- */

static void compare_reasons(struct world *world, const struct m_topic *topic, const struct m_group *group,
                            uint64_t rows)
{
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        struct bytes text;
        if (place->where != DONE && m_has_reason(group, place->number)) {
            assert_int_equal(last_error_find(rows_of(world), topic->tid, group->gid, place->number, &text), OK);
            assert_true(bytes_eq(text, buf_bytes(&world->image)));
            world->seen_dead_reasons += place->where == DEAD;
            rows--;
        }
    }
    assert_int_equal(rows, 0);
}

static void compare_value(struct bytes value, uint64_t index)
{
    assert_true(bytes_eq(value, bytes_of(&index, index == 0 ? 0 : sizeof index)));
}

static void compare_control(struct world *world, struct m_topic *topic, const struct m_group *group,
                            const struct queue_group_state *state)
{
    const struct m_control *control = &group->control;
    assert_int_equal(state->control.is_paused, control->is_paused);
    assert_int_equal(state->control.moves_dead, control->moves_dead);
    assert_int_equal(state->control.max_in_flight, control->max_in_flight);
    assert_int_equal(state->control.rate_limit, control->rate_limit);
    for (size_t i = 0; i < control->deliveries_len && m_rate_room(group, world->now) == 0; i++) {
        int64_t until = control->deliveries[i].until; /* waiting consumers are woken in time */
        assert_true(until <= world->now || (state->rate.wake_at > 0 && state->rate.wake_at <= until));
    }
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_note *expected = m_note(topic, group, topic->messages[i].number);
        struct job_note note;
        assert_int_equal(job_note_find(rows_of(world), topic->tid, group->gid, topic->messages[i].number, &note), OK);
        compare_value(note.progress, expected->progress);
        compare_value(note.result, expected->result);
        assert_int_equal(note.end == JOB_END_MOVED, expected->is_moved);
        world->seen_results += expected->result != 0;
        world->seen_moves += expected->is_moved;
    }
    assert_true(world->known >= 3 || state->note_bytes + state->consumer_names + state->control.version == 0);
}

static void compare_group(struct world *world, struct m_topic *topic, int g)
{
    struct m_group *group = &topic->groups[g];
    struct queue_group_state s;
    struct bytes name;
    uint32_t gid;
    enum err err = queue_group_find_gid(rows_of(world), topic->tid, bytes_str(group_names_of[g]), &gid);
    assert_int_equal(err, group->is ? OK : ERR_NOT_FOUND);
    if (!group->is) {
        return;
    }
    assert_int_equal(gid, group->gid);
    assert_int_equal(queue_group_find(rows_of(world), topic->tid, gid, &s, &name), OK);
    assert_true(bytes_is(name, group_names_of[g]));
    uint64_t untaken = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        untaken += m_untaken(group, &topic->messages[i]);
    }
    assert_int_equal(s.ready, m_count(group, READY));
    assert_int_equal(s.parked, m_count(group, PARKED));
    assert_int_equal(s.waiting, m_count(group, WAITING));
    assert_int_equal(s.in_flight, m_count(group, FLIGHT));
    assert_int_equal(s.dead, m_count(group, DEAD));
    assert_int_equal(s.returned, group->returned_len);
    assert_int_equal(topic->available - s.passed, untaken);
    assert_int_equal(s.delivered, group->delivered);
    assert_int_equal(s.redelivered, group->redelivered);
    assert_int_equal(s.acked, group->acked);
    assert_int_equal(s.expired, group->expired);
    assert_int_equal(s.dropped, group->dropped);
    assert_int_equal(s.died, group->died);
    assert_int_equal(s.created_at, group->created_at);
    assert_int_equal(s.active_at, group->active_at);
    assert_int_equal(s.paused_until, group->paused_until);
    assert_int_equal(s.timeouts, group->timeouts);
    assert_int_equal(s.idle, group->idle);
    world->seen_idle += s.idle;
    for (size_t i = 0; i < topic->messages_len; i++) {
        struct job_stats stats, expected = m_job_stats(group, topic->messages[i].number);
        assert_int_equal(job_stats_find(rows_of(world), topic->tid, gid, topic->messages[i].number, &stats), OK);
        assert_memory_equal(&stats, &expected, sizeof stats);
        world->seen_pasts += expected.kicks > 0;
    }
    compare_reasons(world, topic, group, s.last_errors);
    compare_control(world, topic, group, &s);
    assert_true(world->known >= 2 || s.receipts_from + s.revoked + s.last_errors == 0); /* the row is that of 0.1.0 */
    world->seen_parked += s.parked;
    world->seen_dead += s.dead;
}

static void compare_message(struct world *world, struct m_topic *topic, const struct m_message *message)
{
    struct queue_message found;
    assert_int_equal(queue_message_find(rows_of(world), topic->tid, message->number, &found), OK);
    assert_true(bytes_eq(found.headers, message->headers) && bytes_eq(found.body, message->body));
    assert_int_equal(found.flags & ~QUEUE_MESSAGE_OUT_OF_ORDER, message->flags);
    assert_true(found.id == message->id && found.key_hash == message->key && found.priority == message->priority &&
                found.published_at == message->published_at && found.available_at == message->available_at &&
                found.expires_at == message->expires_at && queue_message_bytes(&found) == message->size &&
                found.lease_s == message->lease_s);
    assert_true(found.published_date == message->published_date && found.available_date == message->available_date);
}

static void compare_topic(struct world *world, int t)
{
    struct m_topic *topic = &world->topics[t];
    struct topic settings;
    struct topic_state s;
    struct bytes name;
    assert_int_equal(topic_is(world, t, &settings), topic->is);
    if (!topic->is) {
        return;
    }
    assert_int_equal(settings.tid, topic->tid);
    assert_true(id_eq(*topic_payer(&settings), caller_of(topic->payer < 0 ? NOBODY : topic->payer).account));
    assert_true(id_eq(settings.owner, caller_of(topic->owner < 0 ? NOBODY : topic->owner).account));
    assert_int_equal(topic_state_find(rows_of(world), topic->tid, &s, &name), OK);
    assert_true(bytes_is(name, topic_names_of[t]));
    uint64_t groups = 0, bytes = 0;
    for (int g = 0; g < GROUPS; g++) {
        compare_group(world, topic, g);
        groups += topic->groups[g].is;
    }
    for (size_t i = 0; i < topic->messages_len; i++) {
        compare_message(world, topic, &topic->messages[i]);
        bytes += topic->messages[i].size;
    }
    assert_int_equal(s.retained, topic->messages_len);
    assert_int_equal(s.bytes, bytes);
    assert_int_equal(s.delayed, topic->delayed_len);
    assert_int_equal(s.dedups, topic->dedups_len);
    assert_int_equal(s.next, topic->next);
    assert_int_equal(s.available, topic->available);
    assert_int_equal(s.published, topic->published);
    assert_int_equal(s.duplicates, topic->duplicates);
    assert_int_equal(s.dropped, topic->dropped);
    assert_int_equal(s.slips, topic->slips);
    assert_int_equal(s.priorities, m_priorities(topic));
    assert_int_equal(s.groups, groups);
    assert_int_equal(s.next_gid, topic->next_gid);
    assert_int_equal(s.retain_at, topic->retain_at);
    assert_int_equal(s.swept, topic->swept);
    assert_int_equal(s.aged, topic->aged);
    assert_int_equal(s.room_at, 0);
}

static bool is_touched(const struct world *world, int t)
{
    struct id id = topic_watch_id(bytes_str(topic_names_of[t]));
    for (size_t at = 0; at + sizeof id <= world->touched.len; at += sizeof id) {
        if (memcmp(world->touched.ptr + at, id.b, sizeof id) == 0) {
            return true;
        }
    }
    return false;
}

/* Whoever waits for something to receive is woken when there is any. */
static void note_any(struct world *world, bool out[TOPICS][GROUPS])
{
    for (int t = 0; t < TOPICS; t++) {
        for (int g = 0; g < GROUPS; g++) {
            struct m_topic *topic = &world->topics[t];
            /* nobody waits in a group that is not there */
            out[t][g] = !topic->is || !topic->groups[g].is || m_has_any(topic, &topic->groups[g]);
        }
    }
}

static void compare(struct world *world, bool before[TOPICS][GROUPS])
{
    bool after[TOPICS][GROUPS];
    check_rows(world);
    if (world->index % 16 == 0) {
        compare_replicas(world);
    }
    if (!world->modelled) {
        return;
    }
    note_any(world, after);
    for (int t = 0; t < TOPICS; t++) {
        compare_topic(world, t);
        for (int g = 0; g < GROUPS; g++) {
            bool is = world->topics[t].is && world->topics[t].groups[g].is;
            assert_true(before[t][g] || !after[t][g] || !is || is_touched(world, t));
        }
    }
}

/* ---- publishing ---- */

enum { UNIQUE_AT = 4 }; /* this byte of a digest says which unique_id it is of, from 1 */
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

static uint64_t key_of_number(uint64_t n, struct bytes *out)
{
    static const char *const keys[KEYS] = {"", "k1", "key two", "k3"};
    *out = bytes_str(keys[n]);
    return queue_message_key_hash(*out);
}

/* Some of a text in which neighbouring bytes differ. */
static struct bytes some_bytes(struct world *world, size_t len)
{
    static uint8_t text[400256];
    for (size_t i = text[1] == 0 ? 0 : sizeof text; i < sizeof text; i++) {
        text[i] = (uint8_t)(i % 251);
    }
    return bytes_of(text + below(&world->random, 251), len);
}

static void random_message(struct world *world, int topic, struct p_message *out, struct buf *item)
{
    static const uint32_t priorities[] = {PRIORITY_DEFAULT, PRIORITY_DEFAULT, PRIORITY_DEFAULT, 0, 7, 2000, UINT32_MAX};
    struct bytes key;
    uint64_t many = topic == 2 ? ARRAY_LEN(priorities) : 3;
    bool delayed = chance(world, 6);
    *out = (struct p_message){0};
    out->message.key = key_of_number(topic == 0 ? 0 : below(&world->random, KEYS), &key);
    out->message.priority = priorities[below(&world->random, topic == 3 ? ARRAY_LEN(priorities) : many)];
    if (world->has_backlogs && !chance(world, 30)) {
        out->message.key = key_of_number(1 + below(&world->random, chance(world, 10) ? 3 : 2), &key);
        out->message.priority = PRIORITY_DEFAULT;
        delayed = false;
    }
    out->message.is_sized = world->known >= 3;
    out->message.expires_at = chance(world, world->has_backlogs ? 12 : 4) ? 1 + (int64_t)below(&world->random, 400) : 0;
    out->message.slip = chance(world, 8);
    out->message.lease_s = topic == 3 && chance(world, 2) ? 1 : 0;
    out->message.flags = chance(world, 2) ? QUEUE_MESSAGE_BASE64 : 0;
    out->message.headers = some_bytes(world, chance(world, 3) ? below(&world->random, 20) : 0);
    out->message.body = some_bytes(world, chance(world, 150) ? 400000 : below(&world->random, 40));
    if (world->is_plain && !chance(world, 12)) {
        out->message.key = key_of_number(0, &key);
        out->message.priority = PRIORITY_DEFAULT;
        out->message.expires_at = out->message.lease_s = 0;
        out->message.slip = delayed = false;
        out->message.body = chance(world, 20) ? some_bytes(world, below(&world->random, 36000)) : out->message.body;
    }
    if (delayed && chance(world, 2)) {
        out->head.delay_ms = (int64_t)below(&world->random, 200);
    } else if (delayed) {
        out->head.deliver_at = world->now + ahead - 20 + (int64_t)below(&world->random, 200);
    }
    if (chance(world, 3)) {
        out->head.has_dedup = 1;
        out->head.dedup[3] = (uint8_t)below(&world->random, 12);
    } else if (world->known >= 3 && chance(world, 5)) {
        out->head.has_dedup = 1;
        out->head.dedup[UNIQUE_AT] = (uint8_t)(1 + below(&world->random, UNIQUES));
        out->message.flags |= QUEUE_MESSAGE_UNIQUE;
    }
    struct queue_message message = {.priority = out->message.priority,
                                    .expires_at = out->message.expires_at,
                                    .lease_s = out->message.lease_s,
                                    .key_hash = out->message.key,
                                    .key = key,
                                    .destinations = out->message.slip ? buf_bytes(&world->slip) : BYTES_NONE,
                                    .flags = out->message.flags,
                                    .headers = out->message.headers,
                                    .body = out->message.body};
    publish_add(item, chance(world, 4) ? 1 : world->known, out->head, &message); /* a node may learn late of upgrades */
    out->message.size =
        QUEUE_MESSAGE_HEAD_BYTES + key.len + message.headers.len + message.destinations.len + message.body.len;
}

/* With `once`, an item of DO_PUBLISH_ONCE. */
static void random_publish(struct world *world, int topic, const struct publish_once *once, struct p_part *part,
                           struct buf *items)
{
    struct buf item = {0};
    if (once != NULL) {
        buf_add(&item, once, sizeof *once);
    }
    part->len = 1 + below(&world->random, BATCH);
    for (size_t i = 0; i < part->len; i++) {
        random_message(world, topic, &part->messages[i], &item);
        part->messages[i].message.publisher = caller_of(world->known >= 2 ? part->caller : NOBODY).account;
    }
    part->whole = !chance(world, 40);
    item.len -= !part->whole;
    struct caller caller = caller_of(part->caller);
    coalesced_add(items, &caller, buf_bytes(&item));
    buf_free(&item);
}

static struct m_dedup *m_find_dedup(struct m_topic *topic, const uint8_t digest[16])
{
    for (size_t i = 0; i < topic->dedups_len; i++) {
        if (memcmp(topic->dedups[i].digest, digest, 16) == 0) {
            return &topic->dedups[i];
        }
    }
    return NULL;
}

static bool m_is_unfinished(struct m_topic *topic, uint64_t id, int64_t now)
{
    bool any = false;
    for (size_t i = 0; i < topic->delayed_len; i++) {
        any = any || topic->delayed[i].id == id;
    }
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        bool has_groups = false, lives = !m_expired(message, now);
        for (int g = 0; g < GROUPS && message->id == id; g++) {
            const struct m_place *place = m_place(&topic->groups[g], message->number);
            enum m_claim claim = m_claim(&topic->groups[g], message->number);
            has_groups = has_groups || topic->groups[g].is;
            any = any || claim == HELD || (claim == LOOSE && lives) || (claim == PERSON && place->where != DEAD);
        }
        any = any || (message->id == id && !has_groups && lives);
    }
    return any;
}

static bool m_is_duplicate(struct m_topic *topic, const struct publish_head *head, int64_t now, uint64_t *out)
{
    const struct m_dedup *dedup = m_find_dedup(topic, head->dedup);
    if (head->dedup[UNIQUE_AT] != 0) {
        *out = topic->uniques[head->dedup[UNIQUE_AT] - 1];
        return m_is_unfinished(topic, *out, now);
    }
    if (head->has_dedup == 0 || dedup == NULL || dedup->is_cancelled || dedup->at + topic->dedup_window_ms <= now) {
        return false;
    }
    *out = dedup->id;
    return true;
}

static void m_remember(struct m_topic *topic, const struct publish_head *head, int64_t now, uint64_t id)
{
    struct m_dedup *dedup = m_find_dedup(topic, head->dedup);
    if (head->dedup[UNIQUE_AT] != 0) {
        topic->uniques[head->dedup[UNIQUE_AT] - 1] = id;
        return;
    }
    if (head->has_dedup == 0 || topic->dedup_window_ms == 0) {
        return;
    }
    if (dedup == NULL) {
        topic->dedup_at = topic->dedups_len == 0 ? now + topic->dedup_window_ms : topic->dedup_at;
        dedup = &topic->dedups[topic->dedups_len++];
        memcpy(dedup->digest, head->dedup, sizeof dedup->digest);
    }
    dedup->at = now;
    dedup->id = id;
    dedup->is_cancelled = false;
}

static uint64_t m_publish_one(struct m_topic *topic, const struct p_message *in, int64_t now)
{
    uint64_t id;
    struct m_message message = in->message;
    int64_t wall = now + ahead, at = now + in->head.delay_ms;
    if (m_is_duplicate(topic, &in->head, now, &id)) {
        topic->duplicates++;
        return id;
    }
    message.published_at = now;
    message.published_date = wall;
    message.dated = in->head.deliver_at > wall;
    at = message.dated ? in->head.deliver_at : at;
    message.expires_at = message.expires_at > 0 ? at + message.expires_at : 0;
    topic->published++;
    id = topic->next;
    if (!message.dated && at <= now) {
        m_append(topic, message, now);
    } else {
        message.id = topic->next++;
        message.available_at = at;
        assert_true(topic->delayed_len < MESSAGES);
        topic->delayed[topic->delayed_len++] = message;
    }
    m_remember(topic, &in->head, now, id);
    return id;
}

static enum err m_make_room(struct m_topic *topic, const struct p_part *part, int64_t now)
{
    uint64_t ignored, max = (uint64_t)topic->max_messages, kept = topic->messages_len + topic->delayed_len;
    uint64_t bytes = 0, before = topic->messages_len;
    for (size_t i = 0; i < part->len; i++) {
        bool is_new = !m_is_duplicate(topic, &part->messages[i].head, now, &ignored);
        kept += is_new;
        bytes += is_new ? part->messages[i].message.size : 0;
    }
    uint64_t excess = m_excess_bytes(topic, bytes), bytes_max = m_bytes(topic) - (excess < bytes ? excess : bytes);
    if (kept <= max && (excess == 0 || bytes == 0)) {
        return OK;
    }
    TRY(excess > m_bytes(topic) ? ERR_TOPIC_FULL : OK);
    m_reclaim(topic, kept > max ? kept - max + LIMIT_RECLAIM_STEP : 0, m_bytes(topic) - excess, now);
    kept -= before - topic->messages_len;
    if (kept <= max && m_excess_bytes(topic, bytes) == 0) {
        return OK;
    }
    if (!topic->drop_oldest || topic->messages_len + max < kept) {
        return ERR_TOPIC_FULL;
    }
    for (; kept > max || m_bytes(topic) > bytes_max; kept--) {
        m_drop(topic, topic->messages[0].number);
    }
    return OK;
}

static enum err m_publish(struct m_topic *topic, const struct p_part *part, int64_t now, uint64_t ids[BATCH])
{
    if (!topic->is) {
        return ERR_NOT_FOUND;
    }
    if (!m_allows(topic, part->caller, USE_PUBLISH)) {
        return ERR_FORBIDDEN;
    }
    if (!part->whole) {
        return ERR_BAD_REQUEST;
    }
    enum err err = m_make_room(topic, part, now);
    for (size_t i = 0; err == OK && i < part->len; i++) {
        ids[i] = m_publish_one(topic, &part->messages[i], now);
    }
    return err;
}

static void compare_ids(struct bytes runs, const uint64_t *ids, size_t len)
{
    struct id_run run = {0};
    for (size_t i = 0; i < len; i++) {
        if (run.count == 0) {
            assert_true(runs.len >= sizeof run);
            memcpy(&run, runs.ptr, sizeof run);
            runs = bytes_of(runs.ptr + sizeof run, runs.len - sizeof run);
        }
        assert_int_equal(run.first++, ids[i]);
        run.count--;
    }
    assert_int_equal(run.count + runs.len, 0);
}

/* What a part may answer when nobody knows what is right. */
static void allow(struct world *world, int topic, enum err err)
{
    struct topic settings;
    assert_true(err == OK || err == ERR_FORBIDDEN || err == ERR_LIMIT_REACHED || err == ERR_TOPIC_FULL ||
                err == ERR_BAD_REQUEST || (err == ERR_NOT_FOUND && !topic_is(world, topic, &settings)));
}

static void step_publish(struct world *world, int topic)
{
    struct p_part parts[PARTS] = {0};
    struct buf items = {0};
    struct reply reply = {0};
    size_t len = 1 + below(&world->random, PARTS);
    enum err err;
    for (size_t i = 0; i < len; i++) {
        parts[i].caller = some_caller(world);
        random_publish(world, topic, NULL, &parts[i], &items);
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_PUBLISH, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), part;
    for (size_t i = 0; i < len; i++) {
        uint64_t ids[BATCH];
        assert_true(coalesced_part(&rest, &err, &part));
        world->results[err]++;
        if (!world->modelled) {
            allow(world, topic, err);
            continue;
        }
        assert_int_equal(err, m_publish(&world->topics[topic], &parts[i], world->now, ids));
        compare_ids(part, ids, err == OK ? parts[i].len : 0);
        for (size_t n = 1; err == OK && n < parts[i].len; n++) {
            world->seen_uniques += parts[i].messages[n].head.dedup[UNIQUE_AT] != 0 && ids[n] <= ids[n - 1];
        }
    }
    assert_int_equal(rest.len, 0);
    reply_close(&reply);
    buf_free(&items);
}

/* *out has the ids of the key's first request. */
static enum err m_publish_once(struct m_topic *topic, const struct publish_once *once, const struct p_part *part,
                               int64_t now, struct m_dedup *out, bool *out_replayed)
{
    struct m_dedup *kept = m_find_dedup(topic, once->key.b);
    *out_replayed = topic->is && m_allows(topic, part->caller, USE_PUBLISH) && kept != NULL &&
                    kept->at + topic->dedup_window_ms > now;
    if (*out_replayed) {
        *out = *kept;
        topic->duplicates += kept->body == once->body.b[0] ? kept->ids_len : 0;
        return kept->body == once->body.b[0] ? OK : ERR_IDEMPOTENCY_KEY_REUSE;
    }
    *out = (struct m_dedup){
        .at = now + LIMIT_PUBLISH_KEY_MS - topic->dedup_window_ms, .body = once->body.b[0], .ids_len = part->len};
    memcpy(out->digest, once->key.b, sizeof out->digest);
    TRY(m_publish(topic, part, now, out->ids));
    topic->dedup_at = topic->dedups_len == 0 ? now + LIMIT_PUBLISH_KEY_MS : topic->dedup_at;
    *(kept != NULL ? kept : &topic->dedups[topic->dedups_len++]) = *out;
    return OK;
}

static void step_publish_once(struct world *world, int topic)
{
    struct publish_once once = {.key.b[0] = (uint8_t)(1 + below(&world->random, 6)),
                                .body.b[0] = chance(world, 4) ? 16 : 32};
    struct p_part part = {.caller = some_caller(world)};
    struct buf items = {0};
    struct reply reply = {0};
    struct m_dedup first;
    bool replayed;
    enum err err;
    random_publish(world, topic, &once, &part, &items);
    assert_int_equal(run_coalesced(world, QUEUE_DO_PUBLISH_ONCE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), answer;
    assert_true(coalesced_part(&rest, &err, &answer));
    world->results[err]++;
    if (world->modelled) {
        const struct m_dedup *old = m_find_dedup(&world->topics[topic], once.key.b);
        bool repeats_old =
            old != NULL && old->body == once.body.b[0] && old->at + world->topics[topic].dedup_window_ms > world->now;
        if (world->known >= 3 && !repeats_old) {
            once.key.b[0] += once.body.b[0];
        }
        assert_int_equal(err, m_publish_once(&world->topics[topic], &once, &part, world->now, &first, &replayed));
        if (err == OK) {
            assert_int_equal(answer.ptr[0], replayed);
            compare_ids(bytes_of(answer.ptr + 1, answer.len - 1), first.ids, first.ids_len);
            world->seen_replays += replayed;
        }
    }
    reply_close(&reply);
    buf_free(&items);
}

static bool m_forget_returned(struct m_group *group, uint64_t number);

static enum err m_cancel(struct m_topic *topic, int caller, uint64_t id, bool force, int64_t now)
{
    TRY(!topic->is ? ERR_NOT_FOUND : m_allows(topic, caller, USE_PUBLISH) ? OK : ERR_FORBIDDEN);
    for (size_t i = 0; i < topic->delayed_len; i++) {
        if (topic->delayed[i].id == id) {
            bool may = m_allows(topic, caller, USE_MANAGE) || id_eq(topic->delayed[i].publisher, user_id(caller));
            TRY(may ? OK : ERR_FORBIDDEN);
            (void)m_take_delayed(topic, i, now);
            return OK;
        }
    }
    for (size_t i = 0; i < topic->messages_len; i++) {
        uint64_t number = topic->messages[i].number;
        if (topic->messages[i].id == id) {
            TRY(!force ? ERR_CONFLICT : m_allows(topic, caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
            topic->holes = i > 0 && number + 1 > topic->holes ? number + 1 : topic->holes;
            for (int g = 0; g < GROUPS; g++) {
                (void)m_forget_returned(&topic->groups[g], number);
            }
            m_lose(topic, number, false);
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

static void step_cancel(struct world *world, int t)
{
    struct m_topic *topic = &world->topics[t];
    struct cancel_ask ask = {0};
    struct reply reply = {0};
    int caller = (int)below(&world->random, CALLERS);
    uint64_t id = topic->delayed_len > 0 && !chance(world, 4)
                      ? topic->delayed[below(&world->random, topic->delayed_len)].id
                      : below(&world->random, topic->next + 30);
    if (world->known >= 3 && topic->messages_len > 0 && chance(world, 2)) {
        id = topic->messages[below(&world->random, topic->messages_len)].id;
        caller = some_caller(world);
        FIELD_SET(cancel_ask_fields, &ask, struct cancel_ask, force, true);
    }
    FIELD_SET(cancel_ask_fields, &ask, struct cancel_ask, message, (int64_t)id);
    enum err err = run(world, QUEUE_DO_CANCEL, t, caller, &ask, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_cancel(topic, caller, id, ask.force, world->now));
        world->seen_erasures += err == OK && ask.force;
        world->seen_cancels += err == OK;
        if (err == OK && world->known >= 3 && topic->dedups_len > 0) {
            for (size_t i = 0; i < topic->dedups_len; i++) {
                topic->dedups[i].is_cancelled |= topic->dedups[i].id == id;
            }
            topic->dedups[topic->dedups_len++] = (struct m_dedup){.digest[15] = 1, .at = world->now};
        }
    }
    reply_close(&reply);
}

/* ---- receiving ---- */

/* The most urgent of those that are ready or were not taken. */
static const struct m_message *m_candidate(struct m_topic *topic, struct m_group *group)
{
    const struct m_message *best = NULL;
    uint32_t best_priority = 0;
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        const struct m_place *place = m_place(group, message->number);
        uint32_t priority = place != NULL ? place->priority : message->priority;
        bool may = place != NULL ? place->where == READY : m_untaken(group, message);
        if (may && (best == NULL || priority < best_priority)) {
            best = message;
            best_priority = priority;
        }
    }
    return best;
}

/* What the contract says of keys, whatever the model does. */
static void m_assert_in_order(struct m_topic *topic, struct m_group *group, const struct m_place *taken)
{
    for (size_t i = 0; i < topic->messages_len && taken->key != 0; i++) {
        const struct m_message *other = &topic->messages[i];
        struct m_place *place = m_place(group, other->number);
        bool first_time = taken->attempts == 1;
        if (other->key == taken->key && other->number != taken->number && place != taken) {
            assert_true(place == NULL || (place->where != FLIGHT && place->where != WAITING));
            assert_true(place != NULL || other->number < group->start || other->number > taken->number || !first_time);
        }
    }
}

static bool m_is_suspect(const struct m_topic *topic, const struct m_place *place)
{
    return place != NULL && place->crashes > 0 &&
           (place->crashes > 1 || (topic->max_attempts > 0 && place->attempts + 1 >= topic->max_attempts));
}

static bool m_is_alone(const struct m_group *group, uint64_t consumer)
{
    bool alone = false;
    for (size_t i = 0; i < group->places_len; i++) {
        const struct m_place *place = &group->places[i];
        alone = alone || (consumer_is_counted(consumer) && place->where == FLIGHT && place->consumer == consumer &&
                          place->alone);
    }
    return alone;
}

static size_t m_pick(struct world *world, struct m_topic *topic, struct m_group *group, uint32_t max,
                     struct m_place *out[])
{
    const struct m_message *message;
    size_t len = 0, bytes = 0;
    uint64_t numbers[1024];
    bool suspect = false;
    while (len < max && !suspect && (message = m_candidate(topic, group)) != NULL) {
        struct m_place *place = m_place(group, message->number);
        uint64_t number = message->number;
        bool waits = place == NULL && m_must_wait(topic, group, message), redriven = place != NULL && place->redriven;
        if (waits) {
            m_new_place(group, PARKED, message);
        } else if (!redriven && m_expired(message, world->now)) {
            place = place != NULL ? place : m_new_place(group, READY, message);
            place->where = DONE;
            group->expired++;
            world->seen_expired++;
            m_free_keys(topic, group);
            m_let_go(topic, number, world->now);
        } else if (m_is_suspect(topic, place) && len > 0) {
            break;
        } else if (len > 0 && bytes + message->size > LIMIT_RECEIVE_BYTES) {
            break;
        } else {
            struct m_place taken = place != NULL ? *place : *m_new_place(group, READY, message);
            m_forget_place(group, m_place(group, message->number)); /* in the order in which they were taken */
            place = m_new_place(group, FLIGHT, message);
            place->attempts = taken.attempts + 1;
            place->priority = taken.priority;
            place->crashes = taken.crashes;
            place->redriven = taken.redriven;
            place->alone = suspect = m_is_suspect(topic, &taken);
            world->seen_suspects += suspect;
            m_count_delivery(group, world->now);
            group->delivered++;
            group->redelivered += taken.attempts > 0;
            bytes += message->size;
            numbers[len++] = message->number;
            m_assert_in_order(topic, group, place);
        }
        m_free_keys(topic, group);
    }
    for (size_t i = 0; i < len; i++) {
        out[i] = m_place(group, numbers[i]);
    }
    return len;
}

static size_t m_groups(const struct m_topic *topic)
{
    size_t groups = 0;
    for (int g = 0; g < GROUPS; g++) {
        groups += topic->groups[g].is;
    }
    return groups;
}

static void keep_receipt(struct world *world, int topic, int group, struct settle_one one)
{
    world->given[world->given_len++ % RECEIPTS] = (struct given){topic, group, one};
}

/* What was delivered, from the rows. */
static void read_delivery(struct world *world, int t, const struct received *received, struct delivery *out)
{
    struct topic topic;
    assert_true(topic_is(world, t, &topic));
    assert_int_equal(delivery_find(rows_of(world), &world->arenas[0], (uint64_t)topic.tid, received->gid,
                                   received->smallest, received->id, out),
                     OK);
}

static void compare_received(struct world *world, struct m_topic *topic, int t, const struct p_part *part,
                             const struct received *received, unsigned *deliveries)
{
    struct m_group *group = &topic->groups[part->group];
    struct m_place *taken[1024];
    struct delivery delivery;
    group = group->is ? group : m_new_group(topic, part->group, 0, world->now);
    const uint64_t room = m_room(group, world->now);
    world->seen_throttled[room == m_rate_room(group, world->now)] += room < part->ask.max && !group->control.is_paused;
    if (group->paused_until > world->now || room == 0 || m_is_alone(group, part->ask.consumer)) {
        assert_int_equal(received->id, 0);
        return;
    }
    size_t len = m_pick(world, topic, group, room < part->ask.max ? (uint32_t)room : part->ask.max, taken);
    assert_int_equal(received->gid, group->gid);
    assert_int_equal(received->more, 0);
    if (len == 0) {
        assert_int_equal(received->id, 0);
        return;
    }
    int64_t visibility = part->ask.visibility_ms < 0 ? topic->visibility_ms : part->ask.visibility_ms;
    uint64_t smallest = UINT64_MAX;
    for (size_t i = 0; i < len; i++) {
        smallest = taken[i]->number < smallest ? taken[i]->number : smallest;
    }
    m_is_active(topic, group, world->now);
    assert_int_equal(received->id, m_delivery_id(world, topic, (*deliveries)++));
    assert_int_equal(received->smallest, smallest);
    read_delivery(world, t, received, &delivery);
    assert_int_equal(delivery.len, len);
    assert_int_equal(delivery.consumer, part->ask.consumer);
    for (size_t i = 0; i < len; i++) {
        const struct m_message *message = m_message(topic, taken[i]->number);
        bool own = part->ask.visibility_ms < 0 && message->lease_s > 0;
        taken[i]->until = world->now + (own ? (int64_t)message->lease_s * 1000 : visibility);
        taken[i]->smallest = smallest;
        taken[i]->delivery = received->id;
        taken[i]->repeatable = world->known >= 2;
        taken[i]->consumer = part->ask.consumer;
        assert_int_equal(delivery.entries[i].number, taken[i]->number);
        assert_int_equal(delivery.entries[i].attempts, taken[i]->attempts);
        assert_int_equal(delivery.entries[i].priority, taken[i]->priority);
        assert_int_equal(delivery.entries[i].deadline, taken[i]->until);
        assert_int_equal(delivery.entries[i].key_hash, taken[i]->key);
    }
    world->seen_delivered += len;
}

static enum err m_may_receive(const struct m_topic *topic, const struct p_part *part)
{
    if (!part->whole) {
        return ERR_BAD_REQUEST;
    }
    if (!topic->is) {
        return ERR_NOT_FOUND;
    }
    if (!m_allows(topic, part->caller, USE_CONSUME)) {
        return ERR_FORBIDDEN;
    }
    return !topic->groups[part->group].is && !topic->retain_acked && m_groups(topic) > 0 ? ERR_LIMIT_REACHED : OK;
}

static void random_receive(struct world *world, struct p_part *part, struct buf *items)
{
    struct buf item = {0};
    struct caller caller = caller_of(part->caller);
    part->group = (int)below(&world->random, GROUPS);
    part->whole = !chance(world, 40);
    part->ask = (struct receive_ask){.max = 1 + (uint32_t)below(&world->random, chance(world, 5) ? 40 : 5),
                                     .visibility_ms = (int64_t)below(&world->random, 600) - 200,
                                     .consumer = below(&world->random, 3)};
    part->ask.max = part->whole || chance(world, 2) ? part->ask.max : 0;
    const char *name = world->known >= 3 && chance(world, 4) ? topic_names_of[below(&world->random, TOPICS)] : "";
    part->ask.name_len = (uint32_t)strlen(name);
    buf_add(&item, &part->ask, sizeof part->ask);
    buf_add_str(&item, name);
    part->ask.consumer = part->ask.name_len > 0 ? consumer_label(bytes_str(name)) : part->ask.consumer;
    buf_add_str(&item, part->whole || part->ask.max == 0 ? group_names_of[part->group] : "two words");
    coalesced_add(items, &caller, buf_bytes(&item));
    buf_free(&item);
}

static void keep_receipts(struct world *world, int topic, int group, const struct received *received)
{
    struct delivery delivery;
    if (received->id == 0) {
        return;
    }
    read_delivery(world, topic, received, &delivery);
    for (size_t i = 0; i < delivery.len; i++) {
        keep_receipt(world, topic, group,
                     (struct settle_one){.gid = received->gid,
                                         .smallest = received->smallest,
                                         .id = received->id,
                                         .number = delivery.entries[i].number});
    }
}

static void step_receive(struct world *world, int topic)
{
    struct p_part parts[PARTS] = {0};
    struct buf items = {0};
    struct reply reply = {0};
    size_t len = 1 + below(&world->random, PARTS);
    unsigned deliveries = 0;
    enum err err;
    for (size_t i = 0; i < len; i++) {
        parts[i].caller = some_caller(world);
        random_receive(world, &parts[i], &items);
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_RECEIVE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), part;
    for (size_t i = 0; i < len; i++) {
        struct received received;
        assert_true(coalesced_part(&rest, &err, &part));
        world->results[err]++;
        if (world->modelled) {
            assert_int_equal(err, m_may_receive(&world->topics[topic], &parts[i]));
        } else {
            allow(world, topic, err);
        }
        if (err != OK) {
            assert_int_equal(part.len, 0);
            continue;
        }
        assert_int_equal(part.len, sizeof received);
        memcpy(&received, part.ptr, sizeof received);
        if (world->modelled) {
            compare_received(world, &world->topics[topic], topic, &parts[i], &received, &deliveries);
        }
        keep_receipts(world, topic, parts[i].group, &received);
    }
    reply_close(&reply);
    buf_free(&items);
}

/* ---- settling ---- */

/* Mostly of the topic and group at hand, and whatever was ever given out; sometimes one that never was. */
static struct settle_one random_receipt(struct world *world, int topic, int group)
{
    struct settle_one one = {.gid = 1, .smallest = 1, .id = LIMIT_DELIVERIES_EACH, .number = 1};
    size_t all = world->given_len < RECEIPTS ? world->given_len : RECEIPTS;
    for (int tries = 0; tries < 40 && all > 0; tries++) {
        size_t back = below(&world->random, chance(world, 8) || all < 40 ? all : 40);
        const struct given *given = &world->given[(world->given_len - 1 - back) % RECEIPTS];
        one = given->one;
        if ((given->topic == topic && given->group == group) || chance(world, 20)) {
            break;
        }
    }
    if (chance(world, 15)) {
        one.reserved = 1; /* forged */
        switch (below(&world->random, 4)) {
        case 0: one.number += below(&world->random, 3); break;
        case 1: one.id ^= 1; break;
        case 2: one.gid ^= 1; break;
        default: one.smallest += 1; break;
        }
    }
    return one;
}

/* With `receive`, an item of DO_ACK_RECEIVE. */
static void random_settle(struct world *world, int topic, const struct receive_ask *receive, struct p_part *part,
                          struct buf *items)
{
    struct buf item = {0};
    struct caller caller = caller_of(part->caller);
    static const uint32_t verbs[] = {SETTLE_ACK,  SETTLE_ACK,    SETTLE_ACK,  SETTLE_NACK,
                                     SETTLE_NACK, SETTLE_EXTEND, SETTLE_BURY, SETTLE_RETURN};
    part->group = (int)below(&world->random, GROUPS);
    part->whole = !chance(world, 40);
    part->settle =
        (struct settle_ask){.verb = verbs[below(&world->random, ARRAY_LEN(verbs))],
                            .name_len = (uint32_t)strlen(group_names_of[part->group]),
                            .ms = chance(world, 2) ? -(int64_t)chance(world, 2) : (int64_t)below(&world->random, 150),
                            .priority = chance(world, 3) ? (int64_t)below(&world->random, 3000) : -1};
    if (world->known >= 3 && chance(world, 5)) {
        part->settle.verb = chance(world, 2) ? SETTLE_RELEASE : SETTLE_FAIL;
    }
    if (receive != NULL) {
        part->settle.verb = chance(world, 10) ? part->settle.verb : SETTLE_ACK;
        buf_add(&item, receive, sizeof *receive);
    }
    buf_add(&item, &part->settle, sizeof part->settle);
    buf_add_str(&item, group_names_of[part->group]);
    part->len = 1 + below(&world->random, BATCH);
    for (size_t i = 0; i < part->len; i++) {
        static const uint32_t targets[] = {0, 1, ROUTING_SLIP_NOWHERE, 2 /* there is no such partition */};
        struct settle_one *one = &part->ones[i];
        *one = i > 0 && chance(world, 10) ? part->ones[i - 1] : random_receipt(world, topic, part->group);
        one->target = targets[below(&world->random, ARRAY_LEN(targets))];
        one->image_len = chance(world, 3) ? 0 : (uint32_t)world->image.len;
        const uint64_t note = world->index + 1;
        bool takes_note = world->known >= 3 && (part->settle.verb == SETTLE_ACK || part->settle.verb == SETTLE_EXTEND);
        one->note_len = takes_note && chance(world, 3) ? sizeof note : 0;
        struct settle_one sent = *one;
        sent.image_len += one->note_len;
        buf_add(&item, &sent, sizeof sent);
        buf_add(&item, &note, one->note_len);
        buf_add(&item, world->image.ptr, one->image_len);
    }
    item.len -= !part->whole;
    coalesced_add(items, &caller, buf_bytes(&item));
    buf_free(&item);
}

static bool m_forget_returned(struct m_group *group, uint64_t number)
{
    for (size_t i = 0; i < group->returned_len; i++) {
        if (group->returned[i] == number) {
            memmove(&group->returned[i], &group->returned[i + 1], (group->returned_len - i - 1) * sizeof number);
            group->returned_len--;
            return true;
        }
    }
    return false;
}

static void m_return(struct m_group *group, uint64_t number)
{
    size_t at = group->returned_len;
    assert_true(at < PLACES && !m_forget_returned(group, number));
    for (; at > 0 && group->returned[at - 1] > number; at--) {
        group->returned[at] = group->returned[at - 1];
    }
    group->returned[at] = number;
    group->returned_len++;
    group->died++;
}

/* True: it is not said where it goes. */
static bool m_go_on(struct m_topic *topic, struct m_group *group, const struct settle_one *one)
{
    const struct m_message *message = m_message(topic, one->number);
    if (message == NULL || !message->slip) {
        return false;
    }
    if (one->target == 0 || one->image_len == 0) {
        return true;
    }
    if (one->target != 1) {
        m_return(group, one->number);
    }
    return false;
}

enum { GONE_OR_OK = 255 }; /* a forged receipt may pass for one that was acknowledged; it changes nothing */

static uint8_t m_ack_again(struct world *world, const struct m_group *group, const struct settle_one *one)
{
    for (size_t i = 0; group->is && i < group->acks_len; i++) {
        const struct settle_one *ack = &group->acks[i];
        if (ack->gid == one->gid && ack->id == one->id && ack->number == one->number) {
            world->seen_repeated_acks++;
            return SETTLED_OK;
        }
    }
    return one->reserved != 0 && world->known >= 2 ? GONE_OR_OK : SETTLED_GONE;
}

static void m_nack(struct world *world, struct m_topic *topic, struct m_group *group, struct m_place *place,
                   int64_t delay_ms, bool has_reason)
{
    if (world->known >= 2 && has_reason && !m_has_reason(group, place->number)) {
        assert_true(group->reasons_len < PLACES);
        group->reasons[group->reasons_len++] = place->number;
    }
    if (delay_ms < 0 && topic->backoff_ms > 0) {
        delay_ms = topic->backoff_ms << (place->attempts < 20 ? place->attempts - 1 : 20);
        delay_ms = delay_ms < topic->backoff_max_ms ? delay_ms : topic->backoff_max_ms;
        world->seen_backoffs++;
        const int64_t whole = delay_ms;
        delay_ms =
            topic_jitter_ms(&(struct topic){.backoff_jitter_percent = topic->jitter_percent}, whole, 0, place->number);
        assert_true(delay_ms <= whole && 100 * (whole - delay_ms) <= whole * topic->jitter_percent);
    }
    m_retry(topic, group, place, world->now, delay_ms, JOB_EVENT_RELEASE);
}

static void assert_settled(uint8_t result, uint8_t expected)
{
    assert_int_equal(result, expected != GONE_OR_OK ? expected : result == SETTLED_OK ? SETTLED_OK : SETTLED_GONE);
}

static uint8_t m_settle_one(struct world *world, struct m_topic *topic, struct m_group *group,
                            const struct settle_ask *ask, const struct settle_one *one)
{
    int64_t now = world->now;
    struct m_place *place = group->is && group->gid == one->gid ? m_place(group, one->number) : NULL;
    if (place == NULL || place->where != FLIGHT || place->delivery != one->id || place->smallest != one->smallest) {
        return ask->verb == SETTLE_ACK ? m_ack_again(world, group, one) : SETTLED_GONE;
    }
    if (ask->verb == SETTLE_ACK && m_go_on(topic, group, one)) {
        return SETTLED_SLIP;
    }
    m_is_active(topic, group, now);
    struct m_note *note = m_note(topic, group, one->number);
    if (note != NULL && one->note_len > 0) {
        *(ask->verb == SETTLE_ACK ? &note->result : &note->progress) = world->index;
    }
    if (ask->verb == SETTLE_EXTEND) {
        place->until = now + (ask->ms < 0 ? topic->visibility_ms : ask->ms);
        return SETTLED_OK;
    }
    place->priority = ask->priority >= 0 ? (uint32_t)ask->priority : place->priority;
    if (ask->verb == SETTLE_ACK && place->repeatable) {
        assert_true(group->acks_len < PLACES);
        group->acks[group->acks_len++] = *one;
    }
    switch ((enum settle_verb)ask->verb) {
    case SETTLE_NACK: m_nack(world, topic, group, place, ask->ms, one->image_len > 0); break;
    case SETTLE_RETURN: m_retry(topic, group, place, now, 0, JOB_EVENT_NOTHING); break;
    case SETTLE_RELEASE:
        place->attempts--;
        world->seen_releases++;
        m_requeue(topic, group, place, now, ask->ms, JOB_EVENT_NOTHING, false);
        break;
    case SETTLE_FAIL:
        if (one->image_len > 0 && !m_has_reason(group, place->number)) {
            group->reasons[group->reasons_len++] = place->number;
        }
        place->crashes = 0;
        m_bury(topic, group, place, 0, now);
        break;
    case SETTLE_BURY: m_bury(topic, group, place, world->index, now); break;
    case SETTLE_ACK:
    case SETTLE_EXTEND: m_finish(topic, group, place, now); break;
    case SETTLE_ACK_LATE: fail();
    }
    return SETTLED_OK;
}

static enum err m_settle(struct world *world, struct m_topic *topic, const struct p_part *part, uint8_t out[BATCH])
{
    if (!part->whole) {
        return ERR_BAD_REQUEST;
    }
    if (!topic->is) {
        return ERR_NOT_FOUND;
    }
    if (!m_allows(topic, part->caller, USE_CONSUME)) {
        return ERR_FORBIDDEN;
    }
    for (size_t i = 0; i < part->len; i++) {
        out[i] = m_settle_one(world, topic, &topic->groups[part->group], &part->settle, &part->ones[i]);
    }
    return OK;
}

static void step_settle(struct world *world, int topic)
{
    struct p_part parts[PARTS] = {0};
    struct buf items = {0};
    struct reply reply = {0};
    size_t len = 1 + below(&world->random, PARTS);
    enum err err;
    for (size_t i = 0; i < len; i++) {
        parts[i].caller = some_caller(world);
        random_settle(world, topic, NULL, &parts[i], &items);
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), part;
    for (size_t i = 0; i < len; i++) {
        uint8_t results[BATCH] = {0};
        assert_true(coalesced_part(&rest, &err, &part));
        world->results[err]++;
        if (!world->modelled) {
            allow(world, topic, err);
            continue;
        }
        assert_int_equal(err, m_settle(world, &world->topics[topic], &parts[i], results));
        assert_int_equal(part.len, err == OK ? parts[i].len : 0);
        for (size_t n = 0; n < part.len; n++) {
            assert_settled(part.ptr[n], results[n]);
            world->seen_settled += results[n] == SETTLED_OK;
            world->seen_gone += results[n] == SETTLED_GONE;
            world->seen_slips += results[n] == SETTLED_SLIP;
        }
    }
    reply_close(&reply);
    buf_free(&items);
}

static void compare_ack_receive(struct world *world, int t, const struct p_part *part, struct bytes results,
                                const struct received *received)
{
    struct m_topic *topic = &world->topics[t];
    uint8_t expected[BATCH] = {0};
    unsigned deliveries = 0;
    assert_int_equal(m_settle(world, topic, part, expected), OK);
    for (size_t i = 0; i < results.len; i++) {
        assert_settled(results.ptr[i], expected[i]);
    }
    if (memchr(expected, SETTLED_SLIP, results.len) != NULL) {
        assert_int_equal(received->id, 0);
        return;
    }
    compare_received(world, topic, t, part, received, &deliveries);
    world->seen_ack_receives += received->id != 0 && memchr(expected, SETTLED_OK, results.len) != NULL;
}

static void step_ack_receive(struct world *world, int topic)
{
    struct p_part part = {.caller = some_caller(world)};
    struct buf items = {0};
    struct reply reply = {0};
    struct received received;
    enum err err;
    part.ask.max = (uint32_t)below(&world->random, 12);
    part.ask.visibility_ms = (int64_t)below(&world->random, 600) - 200;
    random_settle(world, topic, &part.ask, &part, &items);
    part.whole = part.whole && part.ask.max > 0 && part.settle.verb == SETTLE_ACK;
    assert_int_equal(run_coalesced(world, QUEUE_DO_ACK_RECEIVE, topic, &items, &reply), OK);
    struct bytes rest = buf_bytes(&reply.body), answer;
    assert_true(coalesced_part(&rest, &err, &answer));
    if (world->modelled) {
        assert_int_equal(err, m_may_receive(&world->topics[topic], &part));
    } else {
        allow(world, topic, err);
    }
    assert_int_equal(answer.len, err == OK ? part.len + sizeof received : 0);
    if (err == OK) {
        memcpy(&received, answer.ptr + part.len, sizeof received);
        if (world->modelled) {
            compare_ack_receive(world, topic, &part, bytes_of(answer.ptr, part.len), &received);
        }
        keep_receipts(world, topic, part.group, &received);
    }
    reply_close(&reply);
    buf_free(&items);
}

/* ---- topics and groups as a whole ---- */

static void random_settings(struct world *world, int t, struct m_topic *out)
{
    static const int64_t retentions[] = {1000, 1000, 3000, 60000};
    out->visibility_ms = (int64_t)below(&world->random, 400);
    out->max_attempts = (int64_t)below(&world->random, 4);
    out->retention_ms = retentions[below(&world->random, ARRAY_LEN(retentions))];
    out->max_messages = 5 + (int64_t)below(&world->random, 60);
    out->dedup_window_ms = chance(world, 3) ? 0 : (int64_t)below(&world->random, 500);
    out->idle_group_ms = chance(world, 2) ? 1000 : 3600000;
    out->backoff_max_ms = world->known >= 2 && !chance(world, 3) ? 1 + (int64_t)below(&world->random, 150) : 0;
    out->backoff_ms = out->backoff_max_ms > 0 ? (int64_t)below(&world->random, 40) : 0;
    out->max_bytes = world->known >= 3 && chance(world, 3) ? 500 + below(&world->random, 5000) : 0;
    out->drop_oldest = chance(world, 2);
    out->jitter_percent = world->known >= 3 && chance(world, 2) ? (int64_t)below(&world->random, 101) : 0;
    out->retain_acked = t == 3 ? chance(world, 5) : !chance(world, 6);
    out->publish_all = chance(world, 6);
    out->consume_all = chance(world, 6);
    for (int n = 0; n < USERS; n++) {
        out->publish[n] = chance(world, 2);
        out->consume[n] = chance(world, 2);
    }
}

static void add_users(const bool users[USERS], bool all, struct buf *ids, struct buf *names)
{
    uint32_t count = all;
    for (int n = 0; n < USERS; n++) {
        count += users[n];
    }
    field_strings_begin(names, count);
    for (int n = 0; n < USERS; n++) {
        struct id id = user_id(n);
        const char name[] = {'u', (char)('0' + n), 0};
        if (all && n == 1) {
            field_strings_add(names, BYTES_LIT("*"));
        }
        if (users[n]) {
            buf_add_bytes(ids, id_bytes(&id));
            field_strings_add(names, bytes_str(name));
        }
    }
}

#define SETTING(member, value) FIELD_SET(topic_fields, &topic, struct topic, member, value)
static void pack_settings(const struct m_topic *wish, const char *name, int owner, struct buf *out)
{
    struct topic topic = {0};
    struct buf lists[4] = {0};
    add_users(wish->publish, wish->publish_all, &lists[0], &lists[1]);
    add_users(wish->consume, wish->consume_all, &lists[2], &lists[3]);
    SETTING(name, bytes_str(name));
    SETTING(visibility_ms, wish->visibility_ms);
    SETTING(max_attempts, wish->max_attempts);
    SETTING(retention_ms, wish->retention_ms);
    SETTING(max_messages, wish->max_messages);
    SETTING(overflow, wish->drop_oldest ? OVERFLOW_DROP_OLDEST : OVERFLOW_REJECT);
    SETTING(dedup_window_ms, wish->dedup_window_ms);
    SETTING(retain_acked, wish->retain_acked);
    SETTING(idle_group_ms, wish->idle_group_ms);
    SETTING(partitions, 1);
    SETTING(max_bytes, (int64_t)wish->max_bytes);
    SETTING(backoff_jitter_percent, wish->jitter_percent);
    SETTING(publish_ids, buf_bytes(&lists[0]));
    SETTING(publish, buf_bytes(&lists[1]));
    SETTING(consume_ids, buf_bytes(&lists[2]));
    SETTING(consume, buf_bytes(&lists[3]));
    SETTING(publish_all, wish->publish_all);
    SETTING(consume_all, wish->consume_all);
    if (wish->backoff_max_ms > 0) {
        SETTING(backoff_ms, wish->backoff_ms);
        SETTING(backoff_max_ms, wish->backoff_max_ms);
    }
    if (owner < USERS) {
        SETTING(owner, user_id(owner));
    }
    field_pack(out, topic_fields, &topic);
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        buf_free(&lists[i]);
    }
}

static enum err m_put(struct world *world, struct m_topic *topic, const struct m_topic *wish, int caller)
{
    if (!topic->is) {
        memset(topic, 0, sizeof *topic);
        topic->is = true;
        topic->tid = world->index;
        topic->ordinal = ++world->ordinals;
        topic->next = 1;
        topic->owner = topic->payer = caller < USERS ? caller : -1;
    } else if (!m_allows(topic, caller, USE_MANAGE)) {
        return ERR_FORBIDDEN;
    } else if (!wish->retain_acked && m_groups(topic) > 1) {
        return ERR_CONFLICT;
    } else if (topic->retention_ms != wish->retention_ms) {
        m_look_anew(topic, true, world->now);
    }
    topic->visibility_ms = wish->visibility_ms;
    topic->max_attempts = wish->max_attempts;
    topic->retention_ms = wish->retention_ms;
    topic->max_messages = wish->max_messages;
    topic->dedup_window_ms = wish->dedup_window_ms;
    topic->idle_group_ms = wish->idle_group_ms;
    if (wish->backoff_max_ms > 0) {
        topic->backoff_ms = wish->backoff_ms;
        topic->backoff_max_ms = wish->backoff_max_ms;
    }
    topic->max_bytes = wish->max_bytes;
    topic->jitter_percent = wish->jitter_percent;
    topic->shrinks = world->known >= 3 && m_is_over(topic);
    topic->drop_oldest = wish->drop_oldest;
    topic->retain_acked = wish->retain_acked;
    topic->publish_all = wish->publish_all;
    topic->consume_all = wish->consume_all;
    memcpy(topic->publish, wish->publish, sizeof topic->publish);
    memcpy(topic->consume, wish->consume, sizeof topic->consume);
    return OK;
}

/* heir: the topic passes to this user; NOBODY: it stays with its owner. */
static void put_for(struct world *world, int t, int caller, int heir, const struct m_topic *wish)
{
    struct buf packed = {0};
    struct put_topic in = {0};
    struct reply reply = {0};
    pack_settings(wish, topic_names_of[t], heir != NOBODY ? heir : caller, &packed);
    FIELD_SET(put_topic_fields, &in, struct put_topic, topic, buf_bytes(&packed));
    if (heir != NOBODY) {
        FIELD_SET(put_topic_fields, &in, struct put_topic, owner, user_id(heir));
    }
    enum err err = run(world, QUEUE_DO_PUT, t, caller, &in, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_put(world, &world->topics[t], wish, caller));
    }
    if (err == OK && heir != NOBODY) {
        world->seen_transfers += world->topics[t].owner != heir;
        world->topics[t].owner = heir;
    }
    if (err == OK && heir != NOBODY && (world->known < 3 || caller == ADMIN)) {
        world->topics[t].payer = heir;
    } else if (err == OK && caller != ADMIN && world->topics[t].payer != heir) {
        world->topics[t].payer = caller;
    }
    reply_close(&reply);
    buf_free(&packed);
}

static void put(struct world *world, int t, int caller, const struct m_topic *wish)
{
    put_for(world, t, caller, NOBODY, wish);
}

static void step_put(struct world *world, int t)
{
    static struct m_topic wish;
    int caller = (int)below(&world->random, NOBODY);
    random_settings(world, t, &wish);
    put_for(world, t, caller, world->known >= 2 && chance(world, 4) ? (int)below(&world->random, USERS) : NOBODY,
            &wish);
}

static void step_delete(struct world *world, int t)
{
    static const struct no_input none;
    struct reply reply = {0};
    struct topic settings = {0};
    int caller = some_caller(world);
    bool was = topic_is(world, t, &settings);
    int64_t tid = settings.tid;
    enum err err = run(world, QUEUE_DO_DELETE, t, caller, &none, &reply);
    if (world->modelled) {
        struct m_topic *topic = &world->topics[t];
        bool may = m_allows(topic, caller, USE_MANAGE) || caller == topic->payer;
        assert_int_equal(err, !topic->is ? ERR_NOT_FOUND : !may ? ERR_FORBIDDEN : OK);
        topic->is = err == OK ? false : topic->is;
    }
    if (err == OK && was && world->deleted_len < ARRAY_LEN(world->deleted)) {
        world->deleted[world->deleted_len++] = (uint64_t)tid;
    }
    reply_close(&reply);
}

static enum err m_group_op(struct world *world, struct m_topic *topic, int g, const struct queue_group_ask *ask,
                           int caller)
{
    struct m_group *group = &topic->groups[g];
    uint64_t start = 0;
    if (!topic->is) {
        return ERR_NOT_FOUND;
    }
    if (!m_allows(topic, caller, ask->verb == QUEUE_GROUP_END ? USE_MANAGE : USE_CONSUME)) {
        return ERR_FORBIDDEN;
    }
    if (!group->is) {
        return ERR_NOT_FOUND;
    }
    switch ((enum queue_group_verb)ask->verb) {
    case QUEUE_GROUP_END:
        memset(group, 0, sizeof *group);
        m_look_anew(topic, false, world->now);
        return OK;
    case QUEUE_GROUP_PAUSE: group->paused_until = ask->at > world->now ? ask->at : 0; return OK;
    case QUEUE_GROUP_SEEK_END: start = topic->next; break;
    case QUEUE_GROUP_SEEK_START: break;
    case QUEUE_GROUP_SEEK_TIME:
        start = topic->next;
        for (size_t i = topic->messages_len; i-- > 0;) {
            start = topic->messages[i].available_date >= ask->at ? topic->messages[i].number : start;
        }
        if (!topic->retain_acked ||
            (topic->messages_len > 0 && start != topic->messages[0].number && start < topic->holes)) {
            return ERR_CONFLICT;
        }
        break;
    }
    m_look_anew(topic, false, world->now);
    struct m_control control = group->control;
    control.moves_dead = control.moves_dead && control.mover == topic->owner;
    m_new_group(topic, g, start, world->now)->control = control;
    return OK;
}

/* Dates were set back, so that a message before this date follows one that is not. */
static bool m_passed_twice(const struct m_topic *topic, int64_t date)
{
    for (size_t i = 1; i < topic->messages_len; i++) {
        if (topic->messages[i - 1].available_date >= date && topic->messages[i].available_date < date) {
            return true;
        }
    }
    return false;
}

static void step_group(struct world *world, int t)
{
    struct queue_group_ask ask = {0};
    struct reply reply = {0};
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    static const uint8_t verbs[] = {QUEUE_GROUP_END,       QUEUE_GROUP_SEEK_START, QUEUE_GROUP_SEEK_END,
                                    QUEUE_GROUP_SEEK_TIME, QUEUE_GROUP_SEEK_TIME,  QUEUE_GROUP_PAUSE,
                                    QUEUE_GROUP_PAUSE};
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, verb,
              verbs[below(&world->random, ARRAY_LEN(verbs))]);
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, at,
              world->now + (int64_t)below(&world->random, 400) - (ask.verb == QUEUE_GROUP_PAUSE ? 50 : 350));
    ask.at += ask.verb == QUEUE_GROUP_SEEK_TIME ? ahead : 0;
    if (ask.verb == QUEUE_GROUP_SEEK_TIME && world->modelled && m_passed_twice(&world->topics[t], ask.at)) {
        ask.verb = QUEUE_GROUP_SEEK_START; /* more than one place would be right */
    }
    enum err err = run(world, QUEUE_DO_GROUP, t, caller, &ask, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_group_op(world, &world->topics[t], g, &ask, caller));
    }
    reply_close(&reply);
}

#define CONTROL_HAS(member) FIELD_HAS(control_ask_fields, ask, struct control_ask, member)

static enum err m_control(struct world *world, struct m_topic *topic, int g, const struct control_ask *ask, int caller)
{
    struct m_group *group = &topic->groups[g];
    struct m_control *control = &group->control;
    bool moves = group->is && control->moves_dead && control->mover == topic->owner;
    bool redirects = CONTROL_HAS(dead_letter_topic) && moves != (ask->dead_letter_topic.len > 0);
    TRY(topic->is && redirects && !m_allows(topic, caller, USE_MANAGE) ? ERR_FORBIDDEN : OK);
    TRY(m_may_receive(topic, &(struct p_part){.caller = caller, .group = g, .whole = true}));
    if (!group->is) {
        (void)m_new_group(topic, g, ask->at_end ? topic->next : 0, world->now);
    }
    if (CONTROL_HAS(paused) && !ask->paused && (control->is_paused || group->paused_until != 0)) {
        m_is_active(topic, group, world->now);
    }
    control->is_paused = CONTROL_HAS(paused) ? ask->paused : control->is_paused;
    control->max_in_flight = CONTROL_HAS(max_in_flight) ? (uint64_t)ask->max_in_flight : control->max_in_flight;
    control->rate_limit = CONTROL_HAS(rate_limit) ? (uint64_t)ask->rate_limit : control->rate_limit;
    control->window_ms = ask->rate_window_ms;
    control->deliveries_len = control->rate_limit == 0 ? 0 : control->deliveries_len;
    if (CONTROL_HAS(paused_until)) {
        group->paused_until = ask->paused_until > world->now ? ask->paused_until : 0;
    }
    if (redirects) {
        control->moves_dead = !moves;
        control->mover = topic->owner;
    }
    return OK;
}

#define CONTROL(one_in, member, value)                                              \
    do {                                                                            \
        if (chance(world, one_in)) {                                                \
            FIELD_SET(control_ask_fields, &ask, struct control_ask, member, value); \
        }                                                                           \
    } while (0)

static void step_control(struct world *world, int t)
{
    struct control_ask ask = {0};
    struct reply reply = {0};
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    CONTROL(1, group, bytes_str(group_names_of[g]));
    CONTROL(1, rate_window_ms, 100 + 450 * g);
    CONTROL(2, at_end, true);
    CONTROL(2, paused, chance(world, 4));
    CONTROL(6, paused_until, world->now - 50 + (int64_t)below(&world->random, 200));
    CONTROL(2, max_in_flight, chance(world, 3) ? 0 : (int64_t)below(&world->random, 8));
    CONTROL(2, rate_limit, chance(world, 3) ? 0 : (int64_t)below(&world->random, RATE_MAX + 1));
    CONTROL(2, dead_letter_topic, chance(world, 3) ? BYTES_LIT("") : BYTES_LIT("elsewhere"));
    enum err err = run(world, QUEUE_DO_CONTROL, t, caller, &ask, &reply);
    if (world->modelled) {
        assert_int_equal(err, m_control(world, &world->topics[t], g, &ask, caller));
    }
    reply_close(&reply);
}

static void m_purge(struct m_topic *topic, int64_t now)
{
    static const uint8_t digest[16] = {[15] = 2};
    topic->delayed_len = 0;
    while (topic->messages_len > 0) {
        m_lose(topic, topic->messages[0].number, false);
    }
    for (int g = 0; g < GROUPS; g++) {
        topic->groups[g].returned_len = 0;
    }
    for (size_t i = 0; i < topic->dedups_len; i++) {
        topic->dedups[i].is_cancelled = true;
    }
    if (topic->dedups_len > 0) {
        struct m_dedup *row = m_find_dedup(topic, digest);
        *(row != NULL ? row : &topic->dedups[topic->dedups_len++]) = (struct m_dedup){.digest[15] = 2, .at = now};
    }
}

static void step_purge(struct world *world, int t)
{
    struct m_topic *topic = &world->topics[t];
    struct purge_step done = {0};
    struct reply reply = {0};
    int caller = some_caller(world);
    enum err err = run(world, QUEUE_DO_PURGE, t, caller, &done, &reply);
    if (world->modelled) {
        assert_int_equal(err, !topic->is ? ERR_NOT_FOUND : m_allows(topic, caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
    }
    if (world->modelled && err == OK) {
        assert_int_equal(field_unpack(purge_step_fields, buf_bytes(&reply.body), &done), OK);
        assert_int_equal(done.count, topic->messages_len + topic->delayed_len);
        assert_int_equal(done.end, 0);
        world->seen_purges += done.count > 0;
        m_purge(topic, world->now);
    }
    reply_close(&reply);
}

/* ---- dead letters ---- */

static void m_settle_dead(struct m_topic *topic, struct m_group *group, enum dead_verb verb, struct m_place *place,
                          int64_t now)
{
    uint64_t number = place->number;
    m_forget_reason(group, number);
    if (verb == DEAD_REDRIVE) {
        struct job_stats stats = m_job_stats(group, number);
        stats.kicks++;
        stats.reserves += place->attempts;
        m_put_job_stats(topic, group, number, stats);
        place->where = place->key != 0 && m_has_holder(group, place->key) ? PARKED : READY;
        place->attempts = 0;
        place->redriven = true;
        return;
    }
    place->where = DONE;
    if (!topic->retain_acked) {
        m_erase_from_the_middle(topic, number);
    }
    m_let_go(topic, number, now);
}

static struct m_place *m_oldest_dead(struct m_group *group)
{
    struct m_place *oldest = NULL;
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        if (place->where == DEAD && (oldest == NULL || place->number < oldest->number)) {
            oldest = place;
        }
    }
    return oldest;
}

static struct m_place *m_dead_with_id(struct m_topic *topic, struct m_group *group, uint64_t id)
{
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        const struct m_message *message = m_message(topic, place->number);
        if (place->where == DEAD && message->id == id) {
            return place;
        }
    }
    return NULL;
}

static uint64_t m_number_of(const struct m_topic *topic, uint64_t id)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        if (topic->messages[i].id == id) {
            return topic->messages[i].number;
        }
    }
    return id;
}

static int64_t m_dead(struct m_topic *topic, struct m_group *group, const struct dead_ask *ask, const uint64_t *ids,
                      int64_t now)
{
    struct m_place *place;
    int64_t count = 0;
    for (size_t i = 0; i < ask->ids.len / sizeof *ids; i++) {
        place = m_dead_with_id(topic, group, ids[i]);
        if (place != NULL) {
            m_settle_dead(topic, group, (enum dead_verb)ask->verb, place, now);
            count++;
        } else {
            count += m_forget_returned(group, m_number_of(topic, ids[i]));
        }
    }
    while (ask->ids.len == 0 && count < ask->max && (place = m_oldest_dead(group)) != NULL) {
        m_settle_dead(topic, group, (enum dead_verb)ask->verb, place, now);
        count++;
    }
    while (ask->ids.len == 0 && count < ask->max && group->returned_len > 0) {
        (void)m_forget_returned(group, group->returned[0]);
        count++;
    }
    return count;
}

static void compare_dead(struct m_topic *topic, int g, int caller, const struct dead_ask *ask, const uint64_t *ids,
                         enum err err, const struct reply *reply, int64_t now)
{
    struct dead_done done = {0};
    enum err expected = !topic->is                              ? ERR_NOT_FOUND
                        : !m_allows(topic, caller, USE_CONSUME) ? ERR_FORBIDDEN
                        : !topic->groups[g].is                  ? ERR_NOT_FOUND
                                                                : OK;
    assert_int_equal(err, expected);
    if (err == OK) {
        assert_int_equal(field_unpack(dead_done_fields, buf_bytes(&reply->body), &done), OK);
        assert_int_equal(done.count, m_dead(topic, &topic->groups[g], ask, ids, now));
        assert_int_equal(done.left, m_count(&topic->groups[g], DEAD) + topic->groups[g].returned_len);
    }
}

static void step_dead(struct world *world, int t)
{
    struct dead_ask ask = {0};
    struct reply reply = {0};
    uint64_t ids[BATCH];
    struct m_topic *topic = &world->topics[t];
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, verb, chance(world, 3) ? DEAD_PURGE : DEAD_REDRIVE);
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, max, 1 + (int64_t)below(&world->random, 5));
    if (chance(world, 2)) {
        size_t len = 1 + below(&world->random, BATCH);
        for (size_t i = 0; i < len; i++) {
            size_t at = topic->messages_len > 0 ? below(&world->random, topic->messages_len) : 0;
            ids[i] = at < topic->messages_len ? topic->messages[at].id : below(&world->random, 200);
        }
        FIELD_SET(dead_ask_fields, &ask, struct dead_ask, ids, bytes_of(ids, len * sizeof *ids));
    }
    enum err err = run(world, QUEUE_DO_DEAD, t, caller, &ask, &reply);
    if (world->modelled) {
        compare_dead(topic, g, caller, &ask, ids, err, &reply, world->now);
    }
    reply_close(&reply);
}

/* ---- jobs ---- */

/* What is to be done with one job. */
struct m_job {
    struct m_topic *topic;
    struct m_group *group;
    size_t delayed;            /* its place among those; delayed_len: it is none */
    struct m_message *message; /* NULL: delayed, or not there */
    struct m_place *place;     /* NULL: not taken */
};

static struct m_job m_find_job(struct m_topic *topic, struct m_group *group, uint64_t id)
{
    struct m_job job = {topic, group, 0, NULL, NULL};
    while (job.delayed < topic->delayed_len && topic->delayed[job.delayed].id != id) {
        job.delayed++;
    }
    struct m_message *message = m_message(topic, m_number_of(topic, id));
    if (job.delayed == topic->delayed_len && message != NULL && message->id == id && message->number >= group->start) {
        job.message = message;
        job.place = m_place(group, message->number);
    }
    return job;
}

static void m_hurry(struct m_topic *topic, struct m_group *group, uint64_t number, uint32_t delay_s)
{
    struct job_stats stats = m_job_stats(group, number);
    stats.kicks++;
    stats.delay_s = delay_s;
    m_put_job_stats(topic, group, number, stats);
}

static void m_kick_delayed(struct m_topic *topic, struct m_group *group, size_t at, int64_t now)
{
    struct m_message message = m_take_delayed(topic, at, now);
    m_append(topic, message, now);
    m_hurry(topic, group, topic->next - 1, (uint32_t)((message.available_at - message.published_at) / 1000));
}

static void m_kick_waiting(struct m_topic *topic, struct m_group *group, struct m_place *place)
{
    place->where = READY;
    m_hurry(topic, group, place->number, m_job_stats(group, place->number).delay_s);
}

static bool m_delete_job(struct m_job *job, int64_t now)
{
    struct m_topic *topic = job->topic;
    if (job->delayed < topic->delayed_len) {
        (void)m_take_delayed(topic, job->delayed, 0);
        return true;
    }
    if (job->message == NULL || ((job->place == NULL || job->place->where == PARKED) && topic->retain_acked) ||
        (job->place != NULL && (job->place->where == FLIGHT || job->place->where == DONE))) {
        return false;
    }
    uint64_t number = job->message->number;
    struct m_place *place = job->place != NULL ? job->place : m_new_place(job->group, DONE, job->message);
    job->group->acked += place->where != DEAD;
    place->where = DONE;
    if (!topic->retain_acked) {
        m_erase_from_the_middle(topic, number);
    }
    m_free_keys(topic, job->group);
    m_let_go(topic, number, now);
    return true;
}

static bool m_kick_job(struct m_job *job, int64_t now)
{
    if (job->delayed < job->topic->delayed_len) {
        m_kick_delayed(job->topic, job->group, job->delayed, now);
        return true;
    }
    if (job->place == NULL || (job->place->where != WAITING && job->place->where != DEAD)) {
        return false;
    }
    if (job->place->where == WAITING) {
        m_kick_waiting(job->topic, job->group, job->place);
    } else {
        m_settle_dead(job->topic, job->group, DEAD_REDRIVE, job->place, now);
    }
    return true;
}

/* Those that were buried, in that order, then the others by number. */
static struct m_place *m_first_buried(struct m_group *group)
{
    struct m_place *first = NULL;
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        bool before = place->where == DEAD && place->order != 0 &&
                      (first == NULL || place->order < first->order ||
                       (place->order == first->order && place->number < first->number));
        first = before ? place : first;
    }
    return first != NULL ? first : m_oldest_dead(group);
}

/* The soonest, of those at the same time what was released before what was put. */
static bool m_kick_soonest(struct m_topic *topic, struct m_group *group, int64_t now)
{
    struct m_place *waiting = NULL;
    size_t at = topic->delayed_len;
    for (size_t i = 0; i < group->places_len; i++) {
        struct m_place *place = &group->places[i];
        bool before = place->where == WAITING && (waiting == NULL || place->until < waiting->until ||
                                                  (place->until == waiting->until && place->number < waiting->number));
        waiting = before ? place : waiting;
    }
    for (size_t i = 0; i < topic->delayed_len; i++) {
        const struct m_message *message = &topic->delayed[i],
                               *best = at == topic->delayed_len ? NULL : &topic->delayed[at];
        bool before =
            best == NULL || m_due(message) < m_due(best) || (m_due(message) == m_due(best) && message->id < best->id);
        at = before ? i : at;
    }
    if (waiting != NULL && (at == topic->delayed_len || waiting->until <= m_due(&topic->delayed[at]))) {
        m_kick_waiting(topic, group, waiting);
        return true;
    }
    if (at < topic->delayed_len) {
        m_kick_delayed(topic, group, at, now);
        return true;
    }
    return false;
}

static int64_t m_kick_some(struct m_topic *topic, struct m_group *group, int64_t most, int64_t now)
{
    bool dead = m_count(group, DEAD) > 0;
    int64_t count = 0;
    for (; count < most; count++) {
        struct m_place *place = m_first_buried(group);
        if (dead && place != NULL) {
            m_settle_dead(topic, group, DEAD_REDRIVE, place, now);
        } else if (dead || !m_kick_soonest(topic, group, now)) {
            break;
        }
    }
    return count;
}

static bool m_is_out_of_order(const struct m_message *message)
{
    return message->id != message->number || message->priority != PRIORITY_DEFAULT;
}

/* It, and what stands before it in its line, is taken and ready, or parked. */
static void m_take_up_to(struct m_topic *topic, struct m_group *group, const struct m_message *target)
{
    for (size_t i = 0; i < topic->messages_len; i++) {
        const struct m_message *message = &topic->messages[i];
        bool line = m_is_out_of_order(message) == m_is_out_of_order(target) &&
                    (!m_is_out_of_order(message) || message->priority == target->priority);
        if (line && message->number <= target->number && m_untaken(group, message)) {
            bool waits = m_must_wait(topic, group, message);
            m_new_place(group, waits ? PARKED : READY, message);
            m_free_keys(topic, group);
        }
    }
}

static struct m_place *m_reserve_job(struct world *world, struct m_job *job, uint64_t id)
{
    struct m_topic *topic = job->topic;
    struct m_group *group = job->group;
    if (job->delayed < topic->delayed_len) {
        struct m_message delayed = m_take_delayed(topic, job->delayed, world->now);
        struct job_stats stats = {.delay_s = (uint32_t)((delayed.available_at - delayed.published_at) / 1000)};
        m_append(topic, delayed, world->now);
        m_put_job_stats(topic, group, topic->next - 1, stats);
        *job = m_find_job(topic, group, id);
    }
    const struct m_message message = *job->message;
    if (job->place == NULL) {
        m_take_up_to(topic, group, &message);
        job->place = m_place(group, message.number);
    }
    if (job->place->where == PARKED) {
        return NULL;
    }
    struct m_place taken = *job->place;
    m_forget_place(group, job->place);
    struct m_place *place = m_new_place(group, FLIGHT, &message);
    place->attempts = taken.attempts + 1;
    place->priority = taken.priority;
    place->crashes = taken.where == DEAD ? 0 : taken.crashes;
    place->redriven = taken.redriven || taken.where == DEAD;
    place->smallest = place->number;
    place->delivery = m_delivery_id(world, topic, 0);
    place->repeatable = world->known >= 2;
    if (taken.where == DEAD) {
        m_forget_reason(group, place->number);
    }
    place->until = world->now + (message.lease_s > 0 ? (int64_t)message.lease_s * 1000 : topic->visibility_ms);
    m_count_delivery(group, world->now);
    group->delivered++;
    group->redelivered += taken.attempts > 0;
    m_is_active(topic, group, world->now);
    return place;
}

static bool m_may_reserve(const struct m_job *job)
{
    const struct m_place *place = job->place;
    return job->delayed < job->topic->delayed_len ||
           (job->message != NULL && (place == NULL || place->where == READY || place->where == WAITING ||
                                     (place->where == DEAD && place->key == 0)));
}

static void compare_job(struct world *world, struct m_topic *topic, int g, const struct job_ask *ask,
                        const struct job_done *done)
{
    struct m_group *group = topic->groups[g].is ? &topic->groups[g] : m_new_group(topic, g, 0, world->now);
    struct m_job job = m_find_job(topic, group, (uint64_t)ask->message);
    int64_t count = 0;
    switch ((enum job_verb)ask->verb) {
    case JOB_DELETE: count = m_delete_job(&job, world->now); break;
    case JOB_KICK: count = m_kick_job(&job, world->now); break;
    case JOB_KICK_SOME: count = m_kick_some(topic, group, ask->max, world->now); break;
    case JOB_RESERVE: {
        count = m_may_reserve(&job) && m_room(group, world->now) > 0;
        const struct m_place *place = count > 0 ? m_reserve_job(world, &job, (uint64_t)ask->message) : NULL;
        assert_int_equal(done->id, place == NULL ? 0 : place->delivery);
        assert_true(place == NULL || ((uint64_t)done->smallest == place->number && done->gid == group->gid));
        break;
    }
    }
    assert_int_equal(done->count, count);
    world->seen_jobs[ask->verb] += (uint64_t)count;
}

static enum err m_may_job(const struct m_topic *topic, int caller, int g)
{
    struct p_part part = {.caller = caller, .group = g, .whole = true};
    return m_may_receive(topic, &part);
}

static void step_job(struct world *world, int t)
{
    struct job_ask ask = {0};
    struct job_done done = {0};
    struct reply reply = {0};
    struct m_topic *topic = &world->topics[t];
    int caller = some_caller(world), g = (int)below(&world->random, GROUPS);
    uint64_t id = topic->next > 0 ? topic->next - below(&world->random, topic->next < 60 ? topic->next : 60) : 1;
    if (topic->delayed_len > 0 && chance(world, 3)) {
        id = topic->delayed[below(&world->random, topic->delayed_len)].id;
    }
    FIELD_SET(job_ask_fields, &ask, struct job_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(job_ask_fields, &ask, struct job_ask, verb, JOB_DELETE + (int64_t)below(&world->random, JOB_RESERVE));
    FIELD_SET(job_ask_fields, &ask, struct job_ask, message, (int64_t)id);
    FIELD_SET(job_ask_fields, &ask, struct job_ask, max, (int64_t)below(&world->random, 4));
    enum err err = run(world, QUEUE_DO_JOB, t, caller, &ask, &reply);
    if (err == OK) {
        assert_int_equal(field_unpack(job_done_fields, buf_bytes(&reply.body), &done), OK);
    }
    if (err == OK && done.id != 0) {
        keep_receipt(world, t, g,
                     (struct settle_one){.gid = (uint32_t)done.gid,
                                         .smallest = (uint64_t)done.smallest,
                                         .id = (uint64_t)done.id,
                                         .number = (uint64_t)done.smallest});
    }
    if (world->modelled) {
        assert_int_equal(err, m_may_job(topic, caller, g));
        if (err == OK) {
            compare_job(world, topic, g, &ask, &done);
        }
    }
    reply_close(&reply);
}

/* ---- accounts ---- */

/* What is left names the account nowhere: neither its id nor its name. */
static void assert_forgotten(struct world *world, int user)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    struct id id = user_id(user);
    const char name[] = {(char)0xdb, 0, 0, 0, 2, 'u', (char)('0' + user)}; /* as field_strings_add has it */
    for (size_t i = 0; i < rows->len; i++) {
        const struct model_row *row = &rows->list[i];
        if (row->table == TABLE_TOPIC || row->table == TABLE_TOPIC_USER) {
            assert_true(!bytes_start_with(row->key, id_bytes(&id)));
            assert_null(memmem(row->value.ptr, row->value.len, id.b, sizeof id.b));
            assert_null(memmem(row->value.ptr, row->value.len, name, sizeof name));
        }
    }
}

static void step_forget(struct world *world)
{
    int user = (int)below(&world->random, USERS);
    unsigned limit = 1 + (unsigned)below(&world->random, 3), erased = limit;
    while (erased == limit) {
        world->index++;
        for (int i = 0; i < 2; i++) {
            arena_reset(&world->arenas[i]);
            struct command_context ctx = {.rows = &world->replicas[i].rows.rows,
                                          .arena = &world->arenas[i],
                                          .partition = 1,
                                          .partitions = 1,
                                          .now_ms = world->now,
                                          .wall_ms = world->now + ahead,
                                          .order_ms = world->now,
                                          .version = world->index};
            assert_int_equal(queue_kind.forget(&ctx, user_id(user), limit, &erased), OK);
            assert_true(erased <= limit);
            buf_free(&ctx.touched);
        }
    }
    world->touched.len = 0;
    for (int t = 0; t < TOPICS; t++) {
        struct m_topic *topic = &world->topics[t];
        topic->publish[user] = topic->consume[user] = false;
        topic->payer = topic->owner == user || topic->payer == user ? -1 : topic->payer;
        topic->owner = topic->owner == user ? -1 : topic->owner;
    }
    assert_forgotten(world, user);
}

/* ---- repairing ---- */

static void assert_swept(struct world *world)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    for (size_t i = 0; i < rows->len; i++) {
        const struct model_row *row = &rows->list[i];
        size_t at = row->table == TABLE_QUEUE_TIME ? 9 : 0;
        bool has = row->table == TABLE_QUEUE || row->table == TABLE_QUEUE_GROUP || row->table == TABLE_QUEUE_MESSAGE ||
                   row->table == TABLE_QUEUE_TIME;
        for (size_t d = 0; has && d < world->deleted_len; d++) {
            assert_true(key_read_u64(row->key.ptr + at) != world->deleted[d]);
        }
    }
    world->deleted_len = 0;
}

static void repair(struct world *world)
{
    for (int i = 0; i < 2; i++) {
        assert_int_equal(queue_kind.repair(&world->replicas[i].rows.rows), OK);
    }
}

/* Where nothing is lost it changes nothing, but for times that were kept longer than they had to be. */
static void step_repair(struct world *world)
{
    repair(world);
    world->touched.len = 0;
    for (int t = 0; t < TOPICS; t++) {
        struct m_topic *topic = &world->topics[t];
        topic->retain_at = topic->messages_len == 0 ? 0 : topic->messages[0].available_at + topic->retention_ms;
        topic->swept = topic->aged = 0;
        for (size_t i = 0; i < topic->messages_len; i++) {
            topic->messages[i].woken = false;
        }
        for (int g = 0; g < GROUPS; g++) {
            for (size_t i = 0; i < topic->groups[g].places_len; i++) {
                topic->groups[g].places[i].alone = topic->groups[g].places[i].repeatable = false;
            }
            topic->groups[g].acks_len = 0;
        }
        for (size_t i = 0; i < topic->delayed_len; i++) {
            topic->delayed[i].publisher = (struct id){{0}};
        }
        topic->dedup_at = 0;
        for (size_t i = 0; i < topic->dedups_len; i++) {
            int64_t end = topic->dedups[i].at + topic->dedup_window_ms;
            topic->dedup_at = i == 0 || end < topic->dedup_at ? end : topic->dedup_at;
        }
    }
    assert_swept(world);
}

/* ---- time ---- */

/* Then a command that is cut short may let leases end, of which the model says that their messages are gone. */
static bool retention_is_due(struct world *world)
{
    struct queue_key from = {.len = 0};
    struct bytes key, value;
    while (rows_seek_ge(rows_of(world), TABLE_QUEUE_TIME, key_of(&from), &key, &value) == OK &&
           (int64_t)key_read_u64(key.ptr) <= world->now) {
        if (key.ptr[8] == TIME_RETAIN || key.ptr[8] >= TIME_EXPIRE) {
            return true;
        }
        from.len = 0;
        key_bytes_add(&from, key);
        key_bytes_add(&from, bytes_of((const uint8_t *)"", 1)); /* the next one */
    }
    return false;
}

static bool is_due(struct world *world, bool dates)
{
    return dates ? queue_next_date_due(rows_of(world)) <= world->now + ahead
                 : queue_next_due(rows_of(world)) <= world->now;
}

static void run_due_some(struct world *world, bool dates, bool woken[TOPICS])
{
    struct run_due_ask ask = {0};
    bool little = chance(world, 3) && !retention_is_due(world);
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, max,
              little ? 1 + (int64_t)below(&world->random, 5) : LIMIT_QUEUE_DUE_ALONE);
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, dates, dates);
    for (int times = 0; times == 0 || is_due(world, dates); times++) {
        struct reply reply = {0};
        assert_true(times < (little ? 5000 : 20));
        struct run_due_done done = {0};
        assert_int_equal(run(world, QUEUE_DO_RUN_DUE, -1, ADMIN, &ask, &reply), OK);
        for (int t = 0; t < TOPICS; t++) {
            woken[t] = woken[t] || is_touched(world, t);
        }
        assert_int_equal(field_unpack(run_due_done_fields, buf_bytes(&reply.body), &done), OK);
        assert_int_equal(done.more, is_due(world, dates));
        reply_close(&reply);
    }
    if (world->modelled) {
        m_run_due(world, dates);
        for (int t = 0; t < TOPICS; t++) {
            if (world->topics[t].shrinks) {
                m_shrink(&world->topics[t], world->now);
                world->seen_shrinks++;
            }
        }
    }
}

static void step_run_due(struct world *world)
{
    bool woken[TOPICS] = {false};
    run_due_some(world, false, woken);
    run_due_some(world, true, woken);
    world->touched.len = 0;
    for (int t = 0; t < TOPICS; t++) {
        struct id id = topic_watch_id(bytes_str(topic_names_of[t]));
        buf_add(&world->touched, id.b, woken[t] ? sizeof id : 0);
    }
    assert_swept(world);
}

static void pass_time(struct world *world)
{
    static const uint64_t steps[] = {1, 1, 2, 3, 5, 10, 20, 60};
    uint64_t most = chance(world, 40) ? 2500 : steps[below(&world->random, ARRAY_LEN(steps))];
    world->now += (int64_t)below(&world->random, most);
    if (chance(world, 30)) { /* a clock was set: by a bit, or by years */
        ahead = chance(world, 2) ? ahead - 200 + (int64_t)below(&world->random, 400)
                                 : (int64_t)below(&world->random, 100000000000);
    }
}

/* By chance alone, all groups rarely finish the same message. */
static void finish_all(struct world *world, int t)
{
    for (int g = 0; g < GROUPS; g++) {
        struct queue_group_ask ask = {0};
        struct reply reply = {0};
        FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, group, bytes_str(group_names_of[g]));
        FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, verb, QUEUE_GROUP_SEEK_END);
        enum err err = run(world, QUEUE_DO_GROUP, t, ADMIN, &ask, &reply);
        assert_true(!world->modelled || err == m_group_op(world, &world->topics[t], g, &ask, ADMIN));
        reply_close(&reply);
    }
}

static void step_trim(struct world *world, int t)
{
    struct m_topic *topic = &world->topics[t];
    struct trim_step done = {0};
    struct reply reply = {0};
    int caller = some_caller(world);
    if (chance(world, 4)) {
        finish_all(world, t);
    }
    enum err err = run(world, QUEUE_DO_TRIM, t, caller, &done, &reply);
    if (world->modelled) {
        assert_int_equal(err, !topic->is ? ERR_NOT_FOUND : m_allows(topic, caller, USE_MANAGE) ? OK : ERR_FORBIDDEN);
    }
    if (world->modelled && err == OK) {
        uint64_t count = topic->messages_len, bytes = m_bytes(topic);
        topic->swept = 0;
        for (size_t at = 0; at < topic->messages_len && m_groups(topic) > 0;) {
            bool is_finished = true;
            for (int g = 0; g < GROUPS; g++) {
                is_finished = is_finished && m_claim(&topic->groups[g], topic->messages[at].number) == FREE;
            }
            at += !is_finished || !m_go(topic, &topic->messages[at], world->now);
        }
        assert_int_equal(field_unpack(trim_step_fields, buf_bytes(&reply.body), &done), OK);
        assert_int_equal(done.count, count - topic->messages_len);
        assert_int_equal(done.bytes, bytes - m_bytes(topic));
        world->seen_trims += done.count > 0;
    }
    reply_close(&reply);
}

static void step(struct world *world)
{
    static bool before[TOPICS][GROUPS];
    int topic = (int)below(&world->random, TOPICS);
    known_in_step = world->known;
    pass_time(world);
    note_any(world, before);
    switch (below(&world->random, world->known >= 3 ? 47 : world->known >= 2 ? 43 : 40)) {
    case 43: step_trim(world, topic); break;
    case 44:
    case 45: step_control(world, topic); break;
    case 46: chance(world, 4) ? step_purge(world, topic) : step_cancel(world, topic); break;
    case 40: step_publish_once(world, topic); break;
    case 41:
    case 42: step_cancel(world, topic); break;
    case 0: step_put(world, topic); break;
    case 1: chance(world, 8) ? step_delete(world, topic) : step_put(world, topic); break;
    case 2:
    case 3: step_group(world, topic); break;
    case 4: chance(world, 10) ? step_forget(world) : step_dead(world, topic); break;
    case 5: chance(world, 6) ? step_repair(world) : step_dead(world, topic); break;
    case 6:
    case 7:
    case 8:
    case 9:
    case 10:
    case 11: step_run_due(world); break;
    default:
        switch (below(&world->random, 8)) {
        case 0:
        case 1: step_publish(world, topic); break;
        case 2:
        case 3: step_receive(world, topic); break;
        case 4: step_ack_receive(world, topic); break;
        case 5: step_job(world, topic); break;
        default: step_settle(world, topic); break;
        }
    }
    if (world->topics[topic].shrinks) {
        step_run_due(world);
    }
    compare(world, before);
}

/* ---- damage ---- */

static void lose_rows(struct world *world)
{
    struct model_rows *models[2] = {&world->replicas[0].rows, &world->replicas[1].rows};
    uint64_t most = chance(world, 10) ? 60 : 3;
    for (uint64_t n = 1 + below(&world->random, most); n > 0 && models[0]->len > 0; n--) {
        const struct model_row *row = &models[0]->list[below(&world->random, models[0]->len)];
        uint8_t table = row->table;
        struct buf key = {0};
        buf_add_bytes(&key, row->key);
        for (int i = 0; i < 2; i++) {
            assert_int_equal(rows_del(&models[i]->rows, table, buf_bytes(&key)), OK);
        }
        buf_free(&key);
    }
    repair(world);
    check_rows(world);
    compare_replicas(world);
}

static int steps_of(int usual)
{
    const char *given = getenv("STEPS");
    return given != NULL ? atoi(given) : test_runs(usual);
}

/* What a walk must have met to say anything. */
static bool has_met_all(const struct world *world)
{
    const uint64_t *results = world->results;
    bool met = world->seen_delivered > 100 && world->seen_parked > 100 && world->seen_expired > 10 &&
               world->seen_dead > 10 && world->seen_slips > 0 && world->seen_settled > 100 && world->seen_gone > 100 &&
               world->seen_pasts > 0 && world->seen_suspects > 0 && results[ERR_FORBIDDEN] > 10 &&
               results[ERR_TOPIC_FULL] > 10 && results[ERR_CONFLICT] > 0 && results[ERR_LIMIT_REACHED] > 0 &&
               results[ERR_BAD_REQUEST] > 10 && world->seen_ack_receives > 5;
    met = met && world->seen_repeated_acks > 5 && world->seen_backoffs > 0 && world->seen_dead_reasons > 0 &&
          world->seen_cancels > 0 && world->seen_replays > 0 && world->seen_transfers > 0 && world->seen_trims > 0 &&
          world->seen_shrinks > 0;
    met = met && world->seen_throttled[0] > 5 && world->seen_throttled[1] > 5 && world->seen_releases > 0 &&
          world->seen_moves > 0 && world->seen_results > 0 && world->seen_uniques > 0 && world->seen_purges > 0 &&
          world->seen_erasures > 0;
    for (size_t verb = JOB_DELETE; verb <= JOB_RESERVE; verb++) {
        met = met && world->seen_jobs[verb] > 0;
    }
    return met;
}

static void test_commands_agree_with_the_model(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    world_open(world, test_seed(__func__), true);
    int steps = steps_of(2000);
    for (int n = 0; n < steps; n++) {
        world->known = n < steps / 5 ? 1 : n < 2 * steps / 5 ? 2 : 3; /* the cluster is upgraded */
        step(world);
    }
    for (int n = 0; steps >= 2000 && !has_met_all(world); n++) { /* some of it depends on settings that come rarely */
        assert_true(n < 20 * steps);
        step(world);
    }
    world_close(world);
}

static bool is_head_of_run(const struct model_row *row)
{
    return row->table == TABLE_QUEUE_GROUP && row->key.ptr[12] == ROW_PARKED && row->value.len > 0;
}

/* The model parks each message by itself: runs must make no difference. */
static void test_backlogs_of_keys_agree_with_the_model(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    world_open(world, test_seed(__func__), true);
    world->has_backlogs = true;
    for (int n = 0; n < steps_of(800) || world->seen_runs < 500; n++) {
        assert_true(n < steps_of(800) + 40000);
        step(world);
        for (size_t i = 0; i < world->replicas[0].rows.len; i++) {
            world->seen_runs += is_head_of_run(&world->replicas[0].rows.list[i]);
        }
    }
    world_close(world);
}

static size_t count_message_rows(const struct world *world, enum message_row type)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    size_t count = 0;
    for (size_t i = 0; i < rows->len; i++) {
        uint64_t number;
        enum message_row found;
        if (rows->list[i].table == TABLE_QUEUE_MESSAGE) {
            assert_int_equal(message_row_parse(rows->list[i].key, &number, &found), OK);
            count += found == type;
        }
    }
    return count;
}

/* The model has no rows: sharing them must make no difference. */
static void test_messages_that_share_rows_agree_with_the_model(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    world_open(world, test_seed(__func__), true);
    world->is_plain = true;
    size_t marks = 0;
    for (int n = 0; n < steps_of(800) || marks < 500; n++) {
        assert_true(n < steps_of(800) + 40000);
        world->known = n < 100 ? 2 : 3;
        step(world);
        assert_true(world->known >= 3 || count_message_rows(world, MESSAGE_ROW_RUN) == 0);
        marks += count_message_rows(world, MESSAGE_ROW_MARKS);
    }
    world_close(world);
}

/* Nobody knows any more what is right; but nothing is torn. */
static void test_what_is_left_of_damaged_rows_goes_on(void **state)
{
    (void)state;
    struct world *world = mem_alloc(sizeof *world);
    world_open(world, test_seed(__func__), false);
    int steps = steps_of(600);
    for (int n = 0; n < steps; n++) {
        world->has_backlogs = n > steps / 2;
        world->is_plain = n < steps / 4;
        step(world);
        if (chance(world, 30)) {
            lose_rows(world);
        }
    }
    world_close(world);
}

/* ---- one row is lost, whichever: what was not acknowledged is delivered ---- */

enum { IDS = 4096, RICH = 2 };

/* A topic with something everywhere. The model knows what. */
static struct world *rich_world(uint64_t seed)
{
    static struct m_topic wish;
    struct world *world = mem_alloc(sizeof *world);
    world_open(world, seed, true);
    random_settings(world, RICH, &wish);
    wish.visibility_ms = 500;
    wish.retention_ms = 3600000;
    wish.max_messages = 400;
    wish.retain_acked = chance(world, 2);
    put(world, RICH, 0, &wish);
    for (int n = 0; n < 60; n++) {
        world->now += (int64_t)below(&world->random, 30);
        switch (below(&world->random, 6)) {
        case 0:
        case 1: step_publish(world, RICH); break;
        case 2:
        case 3: step_receive(world, RICH); break;
        case 4: step_settle(world, RICH); break;
        default: step_run_due(world); break;
        }
    }
    world->modelled = false;
    return world;
}

static void receive_all(struct world *world, int g, bool delivered[IDS], struct buf *receipts)
{
    struct receive_ask ask = {.max = LIMIT_RECEIVE, .visibility_ms = 1000};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct received received = {0};
    struct delivery delivery;
    struct bytes rest, part;
    enum err err;
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[g]);
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_RECEIVE, RICH, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    memcpy(&received, part.ptr, err == OK ? sizeof received : 0);
    if (received.id != 0) {
        read_delivery(world, RICH, &received, &delivery);
        for (size_t i = 0; i < delivery.len; i++) {
            struct settle_one one = {.gid = received.gid,
                                     .smallest = received.smallest,
                                     .id = received.id,
                                     .number = delivery.entries[i].number};
            assert_true(one.number < IDS);
            delivered[one.number] = true;
            buf_add(receipts, &one, sizeof one);
        }
    }
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
}

static void settle_all(struct world *world, int g, const struct buf *receipts, enum settle_verb verb)
{
    struct settle_ask ask = {.verb = (uint32_t)verb, .name_len = (uint32_t)strlen(group_names_of[g]), .priority = -1};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[g]);
    for (size_t at = 0; at < receipts->len; at += sizeof(struct settle_one)) {
        struct settle_one one;
        memcpy(&one, receipts->ptr + at, sizeof one);
        one.target = ROUTING_SLIP_NOWHERE;
        one.image_len = (uint32_t)world->image.len;
        buf_add(&item, &one, sizeof one);
        buf_add_bytes(&item, buf_bytes(&world->image));
    }
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, RICH, &items, &reply), OK);
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
}

static void ack_all(struct world *world, int g, const struct buf *receipts)
{
    settle_all(world, g, receipts, SETTLE_ACK);
}

static void redrive_all(struct world *world, int g)
{
    struct dead_ask ask = {0};
    struct reply reply = {0};
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, group, bytes_str(group_names_of[g]));
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, verb, DEAD_REDRIVE);
    FIELD_SET(dead_ask_fields, &ask, struct dead_ask, max, LIMIT_QUEUE_DUE_MOVES);
    (void)run(world, QUEUE_DO_DEAD, RICH, ADMIN, &ask, &reply);
    reply_close(&reply);
}

/* Everything that a group can get; by number, which for what is delayed now is given on the way. */
static void drain(struct world *world, int g, bool delivered[IDS])
{
    /* Of a key one comes in a round; leases and delays are over after a few. */
    for (int round = 0, idle = 0; round < MESSAGES && idle < 10; round++) {
        struct buf receipts = {0};
        world->now += 500;
        step_run_due(world);
        redrive_all(world, g);
        receive_all(world, g, delivered, &receipts);
        idle = receipts.len > 0 ? 0 : idle + 1;
        ack_all(world, g, &receipts);
        buf_free(&receipts);
    }
}

/* `run` is what the row held, if it is a run. */
static bool names_number(const struct model_row *row, const struct message_run *run, uint64_t tid, uint32_t gid,
                         uint64_t number)
{
    struct queue_key message = queue_message_key(tid, number), dead = queue_group_key(tid, gid, ROW_DEAD);
    key_u64_add(&dead, number);
    return (row->table == TABLE_QUEUE_MESSAGE && bytes_eq(row->key, key_of(&message))) ||
           (number >= run->first && number < run->first + run->count) ||
           (row->table == TABLE_QUEUE_GROUP && bytes_eq(row->key, key_of(&dead)));
}

/* What was in the row follows from others: nothing is delivered once more. */
static bool is_known_elsewhere(const struct model_row *row)
{
    uint8_t type = row->table == TABLE_QUEUE_GROUP ? row->key.ptr[12] : 0;
    return type != ROW_GROUP && type != ROW_DELIVERY && type != ROW_PRIORITY_CURSOR;
}

/* True: there was such a row. */
static bool lose_and_drain(uint64_t seed, size_t at)
{
    struct world *world = rich_world(seed);
    struct m_topic *topic = &world->topics[RICH];
    struct buf key = {0};
    bool is = at < world->replicas[0].rows.len;
    world->alone = true;
    if (is) {
        struct model_row lost = world->replicas[0].rows.list[at];
        struct message_run shared;
        if (lost.table != TABLE_QUEUE_MESSAGE || message_run_read(lost.value, &shared) != OK) {
            shared = (struct message_run){0};
        }
        buf_add_bytes(&key, lost.key);
        lost.key = buf_bytes(&key);
        assert_int_equal(rows_del(rows_of(world), lost.table, lost.key), OK);
        assert_int_equal(queue_kind.repair(rows_of(world)), OK);
        check_rows(world);
        for (int g = 0; g < GROUPS && lost.table != TABLE_TOPIC; g++) {
            bool delivered[IDS] = {false};
            if (!topic->groups[g].is) {
                continue; /* of a topic with one group, another one would take that one's place */
            }
            drain(world, g, delivered);
            for (size_t i = 0; i < topic->messages_len; i++) {
                const struct m_message *message = &topic->messages[i];
                const struct m_place *place = m_place(&topic->groups[g], message->number);
                bool must = message->expires_at == 0 && (place == NULL || place->where != DONE) &&
                            !names_number(&lost, &shared, topic->tid, topic->groups[g].gid, message->number);
                assert_true(!must || delivered[message->number]);
                bool done = place != NULL && place->where == DONE;
                assert_true(!done || !is_known_elsewhere(&lost) || !delivered[message->number]);
            }
        }
        check_rows(world);
    }
    buf_free(&key);
    world_close(world);
    return is;
}

static void test_no_message_is_lost_with_another_row(void **state)
{
    (void)state;
    uint64_t seed = test_seed(__func__);
    size_t every = getenv("STEPS") != NULL ? 1 : 29;
    for (size_t at = seed % every; lose_and_drain(seed, at); at += every) {
    }
}

/* ---- limits ---- */

/* One request of an administrator with that many messages, all the same but for what change says. */
static enum err publish_many(struct world *world, int t, size_t len, struct publish_head head,
                             struct queue_message message, void (*change)(struct queue_message *message, size_t n))
{
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct bytes rest, part;
    enum err err;
    for (size_t n = 0; n < len; n++) {
        if (change != NULL) {
            change(&message, n);
        }
        publish_add(&item, world->known, head, &message);
    }
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_PUBLISH, t, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return err;
}

static struct world *large_world(const struct m_topic *wish)
{
    struct world *world = mem_alloc(sizeof *world);
    world_open(world, 1, false);
    world->alone = true;
    put(world, RICH, ADMIN, wish);
    return world;
}

static const struct m_topic large = {.visibility_ms = 1000,
                                     .retention_ms = 3600000,
                                     .max_messages = 1000000,
                                     .idle_group_ms = 3600000,
                                     .retain_acked = true};
static const struct queue_message usual = {.priority = PRIORITY_DEFAULT};

/* Publishes with digests that consist of these bytes. Without `messages`, as a node that knows only version 3. */
static bool is_replayed(struct world *world, uint8_t key, uint8_t body, uint8_t messages)
{
    struct caller caller = caller_of(ADMIN);
    struct publish_canonical head = {.once.key.b[0] = key};
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct bytes rest, part;
    enum err err;
    memset(&head.once.body, body, sizeof head.once.body);
    memset(&head.messages, messages, sizeof head.messages);
    buf_add(&item, &head, messages != 0 ? sizeof head : sizeof head.once);
    publish_add(&item, world->known, (struct publish_head){0}, &usual);
    coalesced_add(&items, &caller, buf_bytes(&item));
    uint8_t op = messages != 0 ? QUEUE_DO_PUBLISH_CANONICAL : QUEUE_DO_PUBLISH_ONCE;
    assert_int_equal(run_coalesced(world, op, RICH, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    assert_true(coalesced_part(&rest, &err, &part));
    assert_int_equal(err, OK);
    bool replayed = part.ptr[0] != 0;
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return replayed;
}

static void test_a_retry_is_known_on_both_sides_of_an_upgrade(void **state)
{
    (void)state;
    struct world *world = large_world(&large);
    for (uint8_t version = 2; version <= PUBLISH_CANONICAL_SINCE; version++) {
        world->known = version;
        assert_false(is_replayed(world, version, 'a', 0));
    }
    for (uint8_t version = 2; version <= PUBLISH_CANONICAL_SINCE; version++) {
        assert_true(is_replayed(world, version, 'a', 'A'));
        assert_false(is_replayed(world, version, 'b', 'B'));
    }
    for (uint8_t reuse = 0; reuse < 3; reuse++) {
        assert_false(is_replayed(world, 1, 'a' + reuse, 'A' + reuse));
        assert_true(is_replayed(world, 1, 'a' + reuse, 0));
        assert_true(is_replayed(world, 1, 'x' + reuse, 'A' + reuse));
    }
    world_close(world);
}

/* So many receives of one message each, in one command. Gives how many got one, and what the last one was. */
static size_t receive_for(struct world *world, uint64_t consumer, size_t len, struct received *out, bool *out_more)
{
    struct receive_ask ask = {.max = 1, .visibility_ms = -1, .consumer = consumer};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    struct bytes rest, part;
    enum err err;
    size_t got = 0;
    *out_more = false;
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[0]);
    for (size_t i = 0; i < len; i++) {
        coalesced_add(&items, &caller, buf_bytes(&item));
    }
    assert_int_equal(run_coalesced(world, QUEUE_DO_RECEIVE, RICH, &items, &reply), OK);
    rest = buf_bytes(&reply.body);
    while (coalesced_part(&rest, &err, &part)) {
        struct received received;
        assert_int_equal(err, OK);
        memcpy(&received, part.ptr, sizeof received);
        *out_more = *out_more || received.more != 0;
        *out = received.id != 0 ? received : *out;
        got += received.id != 0;
    }
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return got;
}

static size_t receive_some(struct world *world, size_t len, struct received *out, bool *out_more)
{
    return receive_for(world, 0, len, out, out_more);
}

static void test_a_receive_looks_at_so_many_messages(void **state)
{
    (void)state;
    struct world *world = large_world(&large);
    struct queue_message expires = usual;
    struct received received = {0};
    bool more;
    expires.expires_at = 1;
    for (int n = 0; n < 15; n++) {
        assert_int_equal(publish_many(world, RICH, 1000, (struct publish_head){0}, expires, NULL), OK);
    }
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), OK);
    world->now += 10;
    for (uint64_t passed = LIMIT_PICK_LOOKS; passed <= 4000; passed += LIMIT_PICK_LOOKS) {
        assert_int_equal(receive_some(world, 1, &received, &more), 0);
        assert_true(more);
    }
    assert_int_equal(receive_some(world, 100, &received, &more), 0); /* all of them together */
    assert_true(more);
    assert_int_equal(receive_some(world, 1, &received, &more), 1);
    assert_int_equal(received.smallest, 15001);
    check_rows(world);
    world_close(world);
}

static struct queue_group_state first_group(struct world *world)
{
    struct topic topic;
    struct queue_group_state s;
    struct bytes name;
    assert_true(topic_is(world, RICH, &topic));
    assert_int_equal(queue_group_find(rows_of(world), (uint64_t)topic.tid, 1, &s, &name), OK);
    return s;
}

static uint64_t parked(struct world *world)
{
    return first_group(world).parked;
}

static void settle_last(struct world *world, const struct received *received, enum settle_verb verb, int64_t priority)
{
    struct settle_ask ask = {
        .verb = (uint32_t)verb, .name_len = (uint32_t)strlen(group_names_of[0]), .priority = priority};
    struct settle_one one = {
        .gid = received->gid, .smallest = received->smallest, .id = received->id, .number = received->smallest};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[0]);
    buf_add(&item, &one, sizeof one);
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, RICH, &items, &reply), OK);
    assert_int_equal(reply.body.ptr[reply.body.len - 1], SETTLED_OK);
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
}

/* Very many wait for a key: whoever comes behind them does not. What they wait for is less urgent than all. */
static void free_parked(uint32_t priority)
{
    enum { BUSY = 12000 };
    struct world *world = large_world(&large);
    struct queue_message keyed = {.priority = priority, .key_hash = 7, .key = BYTES_LIT("k")}, last = keyed;
    struct received received = {0};
    bool more;
    last.priority = 2000;
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, last, NULL), OK);
    for (int n = 0; n < BUSY / 1000; n++) {
        assert_int_equal(publish_many(world, RICH, 1000, (struct publish_head){0}, keyed, NULL), OK);
    }
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), OK);
    for (int n = 0; received.id == 0; n++) {
        assert_true(n <= 1 + 2 * BUSY / LIMIT_PICK_LOOKS); /* a bounded step each; those apart are met twice */
        (void)receive_some(world, 1, &received, &more);
    }
    assert_int_equal(received.smallest, BUSY + 2);
    assert_int_equal(receive_some(world, 1, &received, &more), 1);
    assert_int_equal(received.smallest, 1);
    assert_int_equal(parked(world), BUSY);
    settle_last(world, &received, SETTLE_NACK, 3000); /* now it is ready, and less urgent than all */
    assert_int_equal(receive_some(world, 1, &received, &more), 1);
    assert_int_equal(received.smallest, 1);
    settle_last(world, &received, SETTLE_ACK, -1);
    assert_int_equal(receive_some(world, 2, &received, &more), 1);
    assert_int_equal(received.smallest, 2);
    assert_int_equal(parked(world), BUSY - 1);
    world_close(world);
}

static void test_parked_messages_are_freed(void **state)
{
    (void)state;
    free_parked(PRIORITY_DEFAULT);
    free_parked(5);
}

static struct topic_state numbers_of(struct world *world, int t)
{
    struct topic topic;
    struct topic_state s;
    struct bytes name;
    assert_true(topic_is(world, t, &topic));
    assert_int_equal(topic_state_find(rows_of(world), (uint64_t)topic.tid, &s, &name), OK);
    return s;
}

static struct topic_state numbers(struct world *world)
{
    return numbers_of(world, RICH);
}

/* Of a crowd each command carries out its part, and all that of another topic, though that is due later. */
static void test_a_crowd_does_not_keep_others_waiting(void **state)
{
    (void)state;
    enum { CROWD = 3000, MAX = 200, OTHER = RICH == 0 };
    struct world *world = large_world(&large);
    struct run_due_ask ask = {0};
    uint64_t before = 0, commands = 0;
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, max, MAX);
    put(world, OTHER, ADMIN, &large);
    for (int n = 0; n < CROWD / 1000; n++) {
        assert_int_equal(publish_many(world, RICH, 1000, (struct publish_head){.delay_ms = 10 + n}, usual, NULL), OK);
    }
    assert_int_equal(publish_many(world, OTHER, 20, (struct publish_head){.delay_ms = 50}, usual, NULL), OK);
    world->now += 100;
    while (numbers(world).available < CROWD) {
        struct reply reply = {0};
        assert_int_equal(run(world, QUEUE_DO_RUN_DUE, -1, ADMIN, &ask, &reply), OK);
        reply_close(&reply);
        uint64_t now = numbers(world).available;
        assert_int_equal(numbers_of(world, OTHER).available, 20);
        assert_true(now == CROWD || now - before == MAX / 2);
        before = now;
        assert_true(++commands <= CROWD / (MAX / 2) + 1);
    }
    assert_true(queue_next_due(rows_of(world)) > world->now);
    check_rows(world);
    world_close(world);
}

static void test_a_smaller_topic_comes_down_in_steps(void **state)
{
    (void)state;
    struct world *world = large_world(&large);
    struct m_topic small = large;
    for (int n = 0; n < 5; n++) {
        assert_int_equal(publish_many(world, RICH, 1000, (struct publish_head){0}, usual, NULL), OK);
    }
    small.max_messages = 100;
    put(world, RICH, ADMIN, &small);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), ERR_TOPIC_FULL);
    small.drop_oldest = true;
    put(world, RICH, ADMIN, &small);
    for (uint64_t kept = 5000, left; kept > 100; kept = left) {
        assert_int_equal(publish_many(world, RICH, 10, (struct publish_head){0}, usual, NULL), OK);
        left = numbers(world).retained;
        assert_true(left < kept && kept - left <= LIMIT_QUEUE_DUE_MOVES);
    }
    assert_int_equal(numbers(world).retained, 100);
    check_rows(world);
    world_close(world);
}

static void own_priority(struct queue_message *message, size_t n)
{
    message->priority = 5000 + (uint32_t)n;
}

static void test_priorities_are_limited(void **state)
{
    (void)state;
    struct world *world = large_world(&large);
    struct queue_message urgent = {.priority = 1};
    struct received received = {0};
    bool more;
    assert_int_equal(
        publish_many(world, RICH, 1, (struct publish_head){0}, (struct queue_message){.priority = 2}, NULL), OK);
    assert_int_equal(publish_many(world, RICH, 1000, (struct publish_head){0}, urgent, NULL), OK); /* one more lane */
    assert_int_equal(numbers(world).priorities, 2);
    assert_int_equal(publish_many(world, RICH, LIMIT_PRIORITIES, (struct publish_head){0}, usual, own_priority),
                     ERR_LIMIT_REACHED);
    struct publish_head delayed = {.delay_ms = 50};
    assert_int_equal(publish_many(world, RICH, LIMIT_PRIORITIES - 2, delayed, usual, own_priority), OK);
    assert_int_equal(publish_many(world, RICH, LIMIT_PRIORITIES - 2, (struct publish_head){0}, usual, own_priority),
                     OK);
    urgent.priority = 3;
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, urgent, NULL), ERR_LIMIT_REACHED);
    assert_int_equal(publish_many(world, RICH, 1, delayed, usual, NULL), OK); /* its lane would be one more */
    world->now += 100;
    for (int n = 0; n < 5; n++) {
        step_run_due(world);
    }
    assert_int_equal(numbers(world).delayed, 0);
    assert_int_equal(numbers(world).priorities, LIMIT_PRIORITIES);
    assert_int_equal(receive_some(world, 256, &received, &more), 256);
    check_rows(world);
    world_close(world);
}

static enum err seek_time(struct world *world, int64_t at)
{
    struct queue_group_ask ask = {0};
    struct reply reply = {0};
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, group, bytes_str(group_names_of[0]));
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, verb, QUEUE_GROUP_SEEK_TIME);
    FIELD_SET(queue_group_ask_fields, &ask, struct queue_group_ask, at, at + ahead);
    enum err err = run(world, QUEUE_DO_GROUP, RICH, ADMIN, &ask, &reply);
    reply_close(&reply);
    return err;
}

/* Where messages were erased in the middle nobody knows how many are left behind a time before that. */
static void test_numbers_stay_right_behind_holes(void **state)
{
    (void)state;
    struct m_topic queue = large;
    queue.retain_acked = false;
    struct world *world = large_world(&queue);
    struct received received = {0};
    const int64_t begin = world->now;
    bool more;
    for (int n = 0; n < 6; n++, world->now += 10) {
        assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), OK);
    }
    for (uint64_t n = 1; n <= 4; n++) {
        assert_int_equal(receive_some(world, 1, &received, &more), 1);
        if (n % 2 == 0) {
            settle_last(world, &received, SETTLE_ACK, -1);
        }
    }
    assert_int_equal(seek_time(world, begin), ERR_CONFLICT); /* not in a topic of this kind */
    put(world, RICH, ADMIN, &large);
    assert_int_equal(seek_time(world, begin + 20), ERR_CONFLICT); /* 3, and 4 is not there */
    assert_int_equal(seek_time(world, begin + 30), OK);           /* 5 */
    check_rows(world);
    assert_int_equal(receive_some(world, 5, &received, &more), 2);
    assert_int_equal(seek_time(world, begin), OK);
    check_rows(world);
    assert_int_equal(receive_some(world, 5, &received, &more), 4);
    check_rows(world);
    world_close(world);
}

static size_t take_and(struct world *world, int g, enum settle_verb verb)
{
    bool delivered[IDS];
    struct buf receipts = {0};
    receive_all(world, g, delivered, &receipts);
    size_t len = receipts.len / sizeof(struct settle_one);
    settle_all(world, g, &receipts, verb);
    buf_free(&receipts);
    return len;
}

/* So many unfinished messages in front that one command cannot look past them: the sweep goes on by itself. */
static void test_what_is_finished_makes_room_from_behind_what_is_not(void **state)
{
    (void)state;
    enum { DEAD_ONES = 2 * LIMIT_RECLAIM_LOOKS + 500, MOST = DEAD_ONES + 500 };
    struct m_topic wish = large;
    wish.max_messages = MOST;
    wish.max_attempts = 1;
    struct world *world = large_world(&wish);
    for (int n = 0; n < DEAD_ONES; n += 500) {
        assert_int_equal(publish_many(world, RICH, 500, (struct publish_head){0}, usual, NULL), OK);
        assert_int_equal(take_and(world, 0, SETTLE_NACK), 500);
    }
    assert_int_equal(publish_many(world, RICH, 500, (struct publish_head){0}, usual, NULL), OK);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), ERR_TOPIC_FULL);
    assert_int_equal(numbers(world).room_at, 0); /* nothing is finished: there is nothing to look for */
    assert_int_equal(take_and(world, 0, SETTLE_ACK), 500);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), ERR_TOPIC_FULL);
    step_run_due(world);
    for (int n = 0; n < 8; n++) {
        assert_int_equal(publish_many(world, RICH, 100, (struct publish_head){0}, usual, NULL), OK);
        assert_int_equal(take_and(world, 0, SETTLE_ACK), 100);
    }
    assert_int_equal(first_group(world).dead, DEAD_ONES);
    check_rows(world);
    world_close(world);
}

/* One group is quiet, which is seen by what it left behind all that the other one holds: the sweep for room must come
 * that far, however short idle_group_ms is. */
static void test_a_sweep_comes_to_its_end(void **state)
{
    (void)state;
    enum { DEAD_ONES = 2 * LIMIT_RECLAIM_LOOKS + 500, MOST = DEAD_ONES + 500 };
    struct m_topic wish = large;
    wish.max_messages = MOST;
    wish.max_attempts = 1;
    wish.idle_group_ms = 1000;
    struct world *world = large_world(&wish);
    enum err err = ERR_TOPIC_FULL;
    for (int n = 0; n < DEAD_ONES; n += 500) {
        assert_int_equal(publish_many(world, RICH, 500, (struct publish_head){0}, usual, NULL), OK);
        assert_int_equal(take_and(world, 0, SETTLE_NACK), 500);
        assert_int_equal(take_and(world, 1, SETTLE_ACK), 500);
    }
    assert_int_equal(publish_many(world, RICH, 500, (struct publish_head){0}, usual, NULL), OK);
    assert_int_equal(take_and(world, 0, SETTLE_ACK), 500);
    world->now += wish.idle_group_ms;
    for (int n = 0; n < 10 && err == ERR_TOPIC_FULL; n++) {
        world->now += wish.idle_group_ms / 5;
        err = publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL);
    }
    assert_int_equal(err, OK);
    check_rows(world);
    world_close(world);
}

static void test_a_group_that_nobody_reads_does_not_close_a_topic(void **state)
{
    (void)state;
    struct m_topic wish = large;
    wish.max_messages = 100;
    wish.idle_group_ms = 5000;
    struct world *world = large_world(&wish);
    assert_int_equal(take_and(world, 0, SETTLE_ACK) + take_and(world, 1, SETTLE_ACK), 0);
    assert_int_equal(publish_many(world, RICH, 100, (struct publish_head){0}, usual, NULL), OK);
    assert_int_equal(take_and(world, 1, SETTLE_ACK), 100);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), ERR_TOPIC_FULL);
    world->now += 5000;
    assert_int_equal(publish_many(world, RICH, 100, (struct publish_head){0}, usual, NULL), OK);
    assert_int_equal(first_group(world).dropped, 100);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), ERR_TOPIC_FULL);
    world->now += 5000; /* nobody reads any of them: all is kept */
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), ERR_TOPIC_FULL);
    assert_int_equal(take_and(world, 0, SETTLE_ACK), 100);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), OK);
    check_rows(world);
    world_close(world);
}

static const struct rows_ops *counted;
static unsigned looks;

static enum err count_seek_ge(struct rows *rows, uint8_t table, struct bytes from, struct bytes *out_key,
                              struct bytes *out_value)
{
    looks++;
    return counted->seek_ge(rows, table, from, out_key, out_value);
}

static void one_of_three_keys(struct queue_message *message, size_t n)
{
    message->key_hash = 1 + n % 3;
}

/* Three keys are blocked. Counts in `looks` the seeks of the receive that finds another message after their backlog. */
static struct world *pass_backlog(size_t backlog, uint64_t other_key)
{
    struct world *world = large_world(&large);
    struct queue_message other = {.priority = PRIORITY_DEFAULT, .key_hash = other_key};
    struct rows_ops counting = *rows_of(world)->ops;
    struct received received = {0};
    bool more;
    assert_int_equal(publish_many(world, RICH, backlog, (struct publish_head){0}, usual, one_of_three_keys), OK);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, other, NULL), OK);
    assert_int_equal(receive_some(world, 3, &received, &more), 3);
    counted = rows_of(world)->ops;
    counting.seek_ge = count_seek_ge;
    rows_of(world)->ops = &counting;
    looks = 0;
    assert_int_equal(receive_some(world, 1, &received, &more), 1);
    rows_of(world)->ops = counted;
    assert_int_equal(received.smallest, backlog + 1);
    assert_int_equal(parked(world), backlog - 3);
    settle_last(world, &received, SETTLE_ACK, -1);
    check_rows(world);
    return world;
}

static void test_the_backlog_of_blocked_keys_costs_nothing(void **state)
{
    (void)state;
    for (uint64_t other_key = 0; other_key <= 9; other_key += 9) {
        world_close(pass_backlog(100, other_key));
        unsigned few = looks;
        struct world *world = pass_backlog(1000, other_key);
        assert_int_equal(looks, few);
        assert_int_equal(numbers(world).spans, other_key == 0);
        world->now += large.retention_ms;
        step_run_due(world);
        assert_int_equal(numbers(world).spans + parked(world), 0);
        check_rows(world);
        world_close(world);
    }
}

static void test_a_run_survives_the_loss_of_either_row(void **state)
{
    (void)state;
    for (int row = ROW_PENDING; row <= ROW_PARKED; row++) {
        struct world *world = pass_backlog(100, 0);
        assert_int_equal(
            queue_rows_erase(rows_of(world), TABLE_QUEUE_GROUP, queue_group_key(1, 1, (enum queue_group_row)row)), OK);
        assert_int_equal(queue_kind.check(rows_of(world), &world->arenas[0]), ERR_CORRUPT);
        assert_int_equal(queue_kind.repair(rows_of(world)), OK);
        assert_int_equal(parked(world), 97);
        assert_int_equal(first_group(world).ready, 0);
        check_rows(world);
        world_close(world);
    }
}

/* Each receive costs the same, however much is on its way to the consumer already. */
static void test_a_large_credit_costs_nothing(void **state)
{
    (void)state;
    enum { CREDIT = 200 };
    struct world *world = large_world(&large);
    struct rows *rows = rows_of(world);
    struct rows_ops counting = *rows->ops;
    struct received received = {0};
    unsigned usually = 0;
    bool more;
    assert_int_equal(publish_many(world, RICH, CREDIT, (struct publish_head){0}, usual, NULL), OK);
    counted = rows->ops;
    counting.seek_ge = count_seek_ge;
    rows->ops = &counting;
    for (int n = 0; n < CREDIT; n++) {
        looks = 0;
        assert_int_equal(receive_for(world, 7, 1, &received, &more), 1);
        usually = n < 10 ? looks : usually;
        assert_true(looks <= usually + 5);
    }
    rows->ops = counted;
    check_rows(world);
    world_close(world);
}

/* The consumer dies of the first message each time. */
static void test_a_poison_message_dies_alone(void **state)
{
    (void)state;
    struct m_topic wish = large;
    wish.max_attempts = 3;
    struct world *world = large_world(&wish);
    bool delivered[IDS];
    struct buf receipts = {0};
    static const size_t expected[] = {4, 4, 1};
    assert_int_equal(publish_many(world, RICH, 4, (struct publish_head){0}, usual, NULL), OK);
    for (size_t crash = 0; crash < ARRAY_LEN(expected); crash++) {
        receipts.len = 0;
        receive_all(world, 0, delivered, &receipts);
        assert_int_equal(receipts.len / sizeof(struct settle_one), expected[crash]);
        world->now += wish.visibility_ms;
        step_run_due(world);
    }
    assert_int_equal(first_group(world).dead, 1);
    for (int n = 0; n < 3; n++) {
        assert_int_equal(take_and(world, 0, SETTLE_ACK), 1);
    }
    assert_int_equal(first_group(world).dead, 1);
    assert_int_equal(first_group(world).acked, 3);
    buf_free(&receipts);
    world_close(world);
}

/* With one attempt there is no other one to tell which message the consumer died of: all that it held are dead letters.
 * Whoever redrives them finds out. */
static void test_with_one_attempt_redriving_tells_which_is_poison(void **state)
{
    (void)state;
    struct m_topic wish = large;
    wish.max_attempts = 1;
    struct world *world = large_world(&wish);
    bool delivered[IDS];
    struct buf receipts = {0};
    assert_int_equal(publish_many(world, RICH, 4, (struct publish_head){0}, usual, NULL), OK);
    receive_all(world, 0, delivered, &receipts);
    assert_int_equal(receipts.len / sizeof(struct settle_one), 4);
    world->now += wish.visibility_ms;
    step_run_due(world);
    assert_int_equal(first_group(world).dead, 4);
    redrive_all(world, 0);
    receipts.len = 0;
    receive_all(world, 0, delivered, &receipts);
    assert_int_equal(receipts.len / sizeof(struct settle_one), 1);
    world->now += wish.visibility_ms;
    step_run_due(world);
    for (int n = 0; n < 3; n++) {
        assert_int_equal(take_and(world, 0, SETTLE_ACK), 1);
    }
    assert_int_equal(first_group(world).dead, 1);
    assert_int_equal(first_group(world).acked, 3);
    buf_free(&receipts);
    check_rows(world);
    world_close(world);
}

/* Dead letters are kept from when they died; what is redriven is delivered, however old it is. */
static void test_retention_of_a_dead_letter_begins_with_its_death(void **state)
{
    (void)state;
    struct m_topic wish = large;
    wish.max_attempts = 1;
    wish.retention_ms = 10000;
    struct world *world = large_world(&wish);
    const struct queue_message lives = {.priority = PRIORITY_DEFAULT, .expires_at = 2000};
    assert_int_equal(publish_many(world, RICH, 2, (struct publish_head){0}, lives, NULL), OK);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){0}, usual, NULL), OK);
    world->now += 1500;
    assert_int_equal(take_and(world, 0, SETTLE_NACK), 3);
    world->now += 9999;
    step_run_due(world);
    assert_int_equal(first_group(world).dead, 3);
    redrive_all(world, 0);
    world->now += 20000;
    step_run_due(world);
    assert_int_equal(take_and(world, 0, SETTLE_NACK), 3);
    world->now += 10000;
    step_run_due(world);
    assert_int_equal(first_group(world).dead, 0);
    assert_int_equal(numbers(world).retained, 0);
    check_rows(world);
    world_close(world);
}

/* No procedure sends such; but a command must not do harm either. */
static void test_wild_times_do_no_harm(void **state)
{
    (void)state;
    static const int64_t wild[] = {INT64_MIN, -1, 1, INT64_MAX - 1, INT64_MAX};
    struct world *world = large_world(&large);
    for (size_t a = 0; a < ARRAY_LEN(wild); a++) {
        for (size_t b = 0; b < ARRAY_LEN(wild); b++) {
            struct publish_head head = {.delay_ms = wild[a], .deliver_at = wild[b]};
            struct queue_message message = {.priority = PRIORITY_DEFAULT, .id = 5, .expires_at = wild[(a + b) % 5]};
            assert_int_equal(publish_many(world, RICH, 1, head, message, NULL), OK);
            step_run_due(world);
            check_rows(world);
        }
    }
    world->now += LIMIT_DELAY_MS + 1;
    step_run_due(world);
    assert_int_equal(numbers(world).delayed, 0);
    world_close(world);
}

/* Dates come sooner or later by it, and nothing else does. */
static void test_a_clock_that_is_set_ends_nothing(void **state)
{
    (void)state;
    const int64_t years = 10LL * 365 * 24 * 3600 * 1000;
    struct world *world = large_world(&large);
    struct queue_message lives = {.priority = PRIORITY_DEFAULT, .expires_at = 5000};
    struct received received = {0};
    bool more;
    assert_int_equal(publish_many(world, RICH, 2, (struct publish_head){0}, lives, NULL), OK);
    assert_int_equal(receive_some(world, 1, &received, &more), 1);
    assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){.delay_ms = 100}, usual, NULL), OK);
    const struct publish_head dated = {.deliver_at = world->now + ahead + 1000000};
    assert_int_equal(publish_many(world, RICH, 1, dated, lives, NULL), OK);
    ahead += years;
    step_run_due(world);
    assert_int_equal(numbers(world).retained, 3); /* what has a date has come, and lives from now on */
    assert_int_equal(numbers(world).delayed, 1);
    assert_int_equal(first_group(world).in_flight, 1);
    ahead -= 2 * years;
    const struct publish_head late = {.deliver_at = world->now + ahead + 50};
    assert_int_equal(publish_many(world, RICH, 1, late, usual, NULL), OK);
    world->now += 100;
    ahead -= 51; /* the date has not come: it is a clock's, not ours */
    step_run_due(world);
    assert_int_equal(numbers(world).delayed, 1);
    assert_int_equal(numbers(world).retained, 4);
    assert_int_equal(receive_some(world, 5, &received, &more),
                     3); /* the second one, that with the date, the delayed one */
    assert_int_equal(first_group(world).timeouts + first_group(world).expired + first_group(world).dropped, 0);
    world->now += large.visibility_ms;
    step_run_due(world);
    assert_int_equal(first_group(world).timeouts, 4);
    assert_int_equal(numbers(world).delayed, 0);
    check_rows(world);
    world_close(world);
}

/* A command takes so much memory, however much it moves. */
static void test_memory_of_a_command_is_bounded(void **state)
{
    (void)state;
    static uint8_t body[1000000];
    struct world *world = large_world(&large);
    struct queue_message message = {.priority = PRIORITY_DEFAULT, .body = bytes_of(body, sizeof body)};
    for (int n = 0; n < 40; n++) {
        assert_int_equal(publish_many(world, RICH, 1, (struct publish_head){.delay_ms = 5}, message, NULL), OK);
    }
    world->now += 10;
    step_run_due(world);
    assert_int_equal(numbers(world).delayed, 0);
    assert_true(arena_held(&world->arenas[0]) < sizeof body);
    for (int n = 0; n < 2; n++) {
        assert_int_equal(publish_many(world, RICH, 1000, (struct publish_head){0}, usual, NULL), OK);
    }
    struct buf receipts = {0}, turns = {0};
    bool delivered[IDS];
    for (int n = 0; n < 42; n++) {
        receive_all(world, 0, delivered, &receipts);
    }
    size_t len = receipts.len / sizeof(struct settle_one), half = (len - 40) / 2;
    for (size_t i = 0; i < half; i++) { /* now of the one delivery, now of the other */
        const uint8_t *one = receipts.ptr + (40 + i) * sizeof(struct settle_one);
        buf_add(&turns, one, sizeof(struct settle_one));
        buf_add(&turns, one + half * sizeof(struct settle_one), sizeof(struct settle_one));
    }
    ack_all(world, 0, &turns);
    assert_true(arena_held(&world->arenas[0]) < 200000);
    check_rows(world);
    buf_free(&receipts);
    buf_free(&turns);
    world_close(world);
}

static uint8_t ack_again(struct world *world, const struct received *received)
{
    struct settle_ask ask = {.verb = SETTLE_ACK, .name_len = (uint32_t)strlen(group_names_of[0]), .priority = -1};
    struct settle_one one = {
        .gid = received->gid, .smallest = received->smallest, .id = received->id, .number = received->smallest};
    struct caller caller = caller_of(ADMIN);
    struct buf item = {0}, items = {0};
    struct reply reply = {0};
    buf_add(&item, &ask, sizeof ask);
    buf_add_str(&item, group_names_of[0]);
    buf_add(&item, &one, sizeof one);
    coalesced_add(&items, &caller, buf_bytes(&item));
    assert_int_equal(run_coalesced(world, QUEUE_DO_SETTLE, RICH, &items, &reply), OK);
    uint8_t result = reply.body.ptr[reply.body.len - 1];
    reply_close(&reply);
    buf_free(&item);
    buf_free(&items);
    return result;
}

static void test_revoked_receipts_are_bounded_and_stay_gone(void **state)
{
    (void)state;
    struct world *world = large_world(&large);
    struct received acked = {0}, first = {0}, last = {0};
    bool more;
    assert_int_equal(publish_many(world, RICH, 2, (struct publish_head){0}, usual, NULL), OK);
    assert_int_equal(receive_some(world, 1, &acked, &more), 1);
    settle_last(world, &acked, SETTLE_ACK, -1);
    for (int n = 0; n <= LIMIT_REVOKED; n++) {
        assert_int_equal(n == LIMIT_REVOKED ? ack_again(world, &acked) : SETTLED_OK, SETTLED_OK);
        assert_int_equal(receive_some(world, 1, &last, &more), 1);
        settle_last(world, &last, SETTLE_NACK, -1);
        first = n == 0 ? last : first;
    }
    assert_int_equal(first_group(world).revoked, LIMIT_REVOKED);
    assert_int_equal(ack_again(world, &first), SETTLED_GONE);
    assert_int_equal(ack_again(world, &last), SETTLED_GONE);
    assert_int_equal(ack_again(world, &acked), SETTLED_GONE);
    check_rows(world);
    world_close(world);
}

/* ---- messages that share rows ---- */

static void publish_bodies(struct world *world, size_t count, size_t len)
{
    const struct queue_message message = {.priority = PRIORITY_DEFAULT, .body = some_bytes(world, len)};
    assert_int_equal(publish_many(world, RICH, count, (struct publish_head){0}, message, NULL), OK);
}

static size_t stored_message_bytes(const struct world *world, size_t *out_largest)
{
    const struct model_rows *rows = &world->replicas[0].rows;
    size_t bytes = *out_largest = 0;
    for (size_t i = 0; i < rows->len; i++) {
        size_t len = rows->list[i].table == TABLE_QUEUE_MESSAGE ? rows->list[i].value.len : 0;
        bytes += len;
        *out_largest = len > *out_largest ? len : *out_largest;
    }
    return bytes;
}

static void test_runs_are_bounded_and_sizes_stay_the_same(void **state)
{
    (void)state;
    static const struct {
        size_t len, runs, singles, largest;
    } cases[] = {{0, 2, 0, 360},        {200, 6, 0, 3935},      {4096, 14, 0, 28747},
                 {16347, 50, 0, 32744}, {16348, 0, 100, 16436}, {40000, 0, 100, 40088}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct world *world = large_world(&large);
        size_t largest, count = cases[i].len == 4096 ? 98 : 100;
        int64_t surplus;
        publish_bodies(world, count, cases[i].len);
        assert_int_equal(count_message_rows(world, MESSAGE_ROW_RUN), cases[i].runs);
        assert_int_equal(count_message_rows(world, MESSAGE_ROW_SINGLE), cases[i].singles);
        assert_true(stored_message_bytes(world, &largest) <= numbers(world).bytes);
        assert_int_equal(largest, cases[i].largest);
        assert_int_equal(numbers(world).bytes, count * (QUEUE_MESSAGE_HEAD_BYTES + cases[i].len));
        assert_int_equal(message_rows_surplus(rows_of(world), &surplus), OK);
        assert_int_equal(surplus, count - cases[i].runs - cases[i].singles);
        check_rows(world);
        world_close(world);
    }
}

/* 100 messages in a topic that erases what is acknowledged; only the third is left, as a dead letter. */
static struct world *world_with_marks(void)
{
    struct m_topic wish = large;
    wish.retain_acked = false;
    struct world *world = large_world(&wish);
    publish_bodies(world, 100, 200);
    for (int n = 1; n <= 100; n++) {
        struct received received = {0};
        bool more;
        assert_int_equal(receive_some(world, 1, &received, &more), 1);
        settle_last(world, &received, n == 3 ? SETTLE_BURY : SETTLE_ACK, -1);
    }
    assert_int_equal(count_message_rows(world, MESSAGE_ROW_RUN), 1);
    assert_int_equal(count_message_rows(world, MESSAGE_ROW_MARKS), 1);
    check_rows(world);
    return world;
}

static void test_a_dead_letter_pins_only_itself(void **state)
{
    (void)state;
    struct world *world = world_with_marks();
    size_t largest;
    world->now += LIMIT_QUEUE_SPLIT_MS;
    step_run_due(world);
    assert_int_equal(stored_message_bytes(world, &largest), QUEUE_MESSAGE_HEAD_BYTES + 200);
    check_rows(world);
    redrive_all(world, 0);
    assert_int_equal(take_and(world, 0, SETTLE_ACK), 1);
    assert_int_equal(stored_message_bytes(world, &largest), 0);
    check_rows(world);
    world_close(world);
}

static void test_repair_survives_the_loss_of_a_run_or_its_marks(void **state)
{
    (void)state;
    for (int loses_run = 0; loses_run <= 1; loses_run++) {
        struct world *world = world_with_marks();
        struct queue_key key = message_row_key(1, 19, loses_run ? MESSAGE_ROW_RUN : MESSAGE_ROW_MARKS);
        assert_int_equal(rows_del(rows_of(world), TABLE_QUEUE_MESSAGE, key_of(&key)), OK);
        assert_int_equal(queue_kind.check(rows_of(world), &world->arenas[0]), ERR_CORRUPT);
        assert_int_equal(queue_kind.repair(rows_of(world)), OK);
        check_rows(world);
        assert_int_equal(first_group(world).dead, !loses_run);
        assert_int_equal(take_and(world, 0, SETTLE_ACK), 0); /* what was acknowledged stays so */
        world_close(world);
    }
}

static void test_neighbours_cost_one_lookup(void **state)
{
    (void)state;
    struct world *world = large_world(&large);
    struct rows_ops counting = *rows_of(world)->ops;
    publish_bodies(world, 190, 200);
    counted = rows_of(world)->ops;
    counting.seek_ge = count_seek_ge;
    rows_of(world)->ops = &counting;
    looks = 0;
    assert_int_equal(take_and(world, 0, SETTLE_ACK), 190);
    rows_of(world)->ops = counted;
    assert_in_range(looks, 10, 20);
    world_close(world);
}

static void test_the_short_form_needs_command_version_3(void **state)
{
    (void)state;
    const struct queue_message message = {.priority = PRIORITY_DEFAULT, .body = BYTES_LIT("body")};
    struct buf item = {0};
    publish_add(&item, 3, (struct publish_head){0}, &message);
    assert_true(bytes_eq(buf_bytes(&item), BYTES_LIT("\1\0\0\200\4\0\0\0body")));
    assert_true(publish_check(buf_bytes(&item), 3) && !publish_check(buf_bytes(&item), 2));
    for (size_t len = 1; len < item.len; len++) {
        assert_false(publish_check(bytes_of(item.ptr, len), 3));
    }
    assert_int_equal(publish_long_bytes(buf_bytes(&item)), 132);
    item.len = 0;
    publish_add(&item, 2, (struct publish_head){0}, &message);
    assert_int_equal(item.len, 132);
    buf_free(&item);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_commands_agree_with_the_model),
                                       cmocka_unit_test(test_backlogs_of_keys_agree_with_the_model),
                                       cmocka_unit_test(test_messages_that_share_rows_agree_with_the_model),
                                       cmocka_unit_test(test_runs_are_bounded_and_sizes_stay_the_same),
                                       cmocka_unit_test(test_a_dead_letter_pins_only_itself),
                                       cmocka_unit_test(test_repair_survives_the_loss_of_a_run_or_its_marks),
                                       cmocka_unit_test(test_neighbours_cost_one_lookup),
                                       cmocka_unit_test(test_the_short_form_needs_command_version_3),
                                       cmocka_unit_test(test_the_backlog_of_blocked_keys_costs_nothing),
                                       cmocka_unit_test(test_a_run_survives_the_loss_of_either_row),
                                       cmocka_unit_test(test_what_is_left_of_damaged_rows_goes_on),
                                       cmocka_unit_test(test_no_message_is_lost_with_another_row),
                                       cmocka_unit_test(test_a_receive_looks_at_so_many_messages),
                                       cmocka_unit_test(test_parked_messages_are_freed),
                                       cmocka_unit_test(test_a_crowd_does_not_keep_others_waiting),
                                       cmocka_unit_test(test_a_smaller_topic_comes_down_in_steps),
                                       cmocka_unit_test(test_priorities_are_limited),
                                       cmocka_unit_test(test_a_retry_is_known_on_both_sides_of_an_upgrade),
                                       cmocka_unit_test(test_numbers_stay_right_behind_holes),
                                       cmocka_unit_test(test_what_is_finished_makes_room_from_behind_what_is_not),
                                       cmocka_unit_test(test_a_sweep_comes_to_its_end),
                                       cmocka_unit_test(test_a_group_that_nobody_reads_does_not_close_a_topic),
                                       cmocka_unit_test(test_a_large_credit_costs_nothing),
                                       cmocka_unit_test(test_a_poison_message_dies_alone),
                                       cmocka_unit_test(test_with_one_attempt_redriving_tells_which_is_poison),
                                       cmocka_unit_test(test_retention_of_a_dead_letter_begins_with_its_death),
                                       cmocka_unit_test(test_wild_times_do_no_harm),
                                       cmocka_unit_test(test_revoked_receipts_are_bounded_and_stay_gone),
                                       cmocka_unit_test(test_a_clock_that_is_set_ends_nothing),
                                       cmocka_unit_test(test_memory_of_a_command_is_bounded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
