/* DO_RUN_DUE: what is due in a partition: leases that ended, delays that are over, what is too old, what was deleted.
 */
#include <sys/param.h>

#include "actors/features.h"
#include "actors/queue/activity/survey.h"
#include "actors/queue/control/dead_letter_topic.h"
#include "actors/queue/control/message_move.h"
#include "actors/queue/control/purge.h"
#include "actors/queue/control/throttle.h"
#include "actors/queue/limits.h"
#include "actors/queue/reducers/batched_erasure.h"
#include "actors/queue/reducers/capacity.h"
#include "actors/queue/reducers/dedup_rows.h"
#include "actors/queue/reducers/group_lifecycle.h"
#include "actors/queue/reducers/job_record.h"
#include "actors/queue/reducers/receipts.h"
#include "actors/queue/reducers/renewal.h"
#include "actors/queue/rows/fork_report.h"
#include "actors/queue/rows/job_note.h"
#include "actors/queue/rows/message_rows.h"
#include "actors/queue/rows/pending_row.h"
#include "actors/queue/tenants/turns.h"

const struct field run_due_ask_fields[] = {
    FIELD_INT(1, run_due_ask, max, 1, LIMIT_QUEUE_DUE_ALONE, FIELD_REQUIRED),
    FIELD_BOOL(2, run_due_ask, dates, 0),
    {FIELD_AT(TYPE_BOOL, 3, run_due_ask, relay_is_behind, 0), .since = MOVE_RELAY_SINCE},
    FIELDS_END};
const struct field run_due_done_fields[] = {FIELD_BOOL(1, run_due_done, more, 0),
                                            FIELD_BLOB(2, run_due_done, unsurveyed, LIMIT_TOPIC_BYTES), FIELDS_END};

static int64_t first_of(struct rows *rows, uint8_t table)
{
    struct bytes key, value;
    return rows_seek_ge(rows, table, BYTES_NONE, &key, &value) == OK ? (int64_t)key_read_u64(key.ptr) : INT64_MAX;
}

int64_t queue_next_date_due(struct rows *rows)
{
    return first_of(rows, TABLE_QUEUE_DATE);
}

enum { TIME_HEAD = 17 /* time, type, tid */, BUDGETS = 16, ENTRIES_A_MOVE = 64, LOOKS = 2 };

/* Of what is due, the oldest goes first; but a crowd, which has taken half of what a command had left for it, is passed
 * over, be the rest of it as old as it may: others are not to wait until a million leases have ended, or a million
 * messages are swept. What is due of a topic is one crowd, each kind of housekeeping in it another. */
struct due_run {
    struct command_context *ctx;
    uint8_t table;      /* TABLE_QUEUE_TIME or TABLE_QUEUE_DATE, */
    int64_t now;        /* and what time it is there */
    struct queue queue; /* of the topic that the rows at hand are about */
    bool open, relay_is_behind;
    unsigned moves, most; /* until now, and of all; a little more where one thing takes several */
    uint64_t counted;     /* of ctx->spent: what `moves` includes */
    struct budget {
        uint64_t who;
        unsigned moves, share;
    } budgets[BUDGETS], *at_work; /* who has moved most; whose rows are at hand */
    struct bytes unsurveyed;      /* as in struct run_due_done */
    struct fork_sweep children;
};

static uint64_t budget_owner(uint8_t type, uint64_t tid)
{
    bool keeps_house = type == TIME_RETAIN || type == TIME_DEDUP || type == TIME_SWEEP || type >= TIME_EXPIRE;
    return tid ^ (keeps_house ? (uint64_t)type << 56 : 0); /* tid is an index of the log: it has no such bits */
}

/* The crowd's, or where it can be noted. */
static struct budget *budget_of(struct due_run *run, uint64_t who)
{
    struct budget *least = &run->budgets[0];
    for (size_t i = 0; i < BUDGETS; i++) {
        struct budget *budget = &run->budgets[i];
        if (budget->who == who) {
            return budget;
        }
        least = budget->moves < least->moves ? budget : least;
    }
    unsigned left = run->most > run->moves ? run->most - run->moves : 0;
    *least = (struct budget){who, 0, (left + 1) / 2};
    return least;
}

static void moved(struct due_run *run, unsigned moves)
{
    run->moves += moves;
    run->at_work->moves += moves;
}

/* Converts what was spent since the last call. A move counts for more if it concerns many groups. */
static unsigned take_spent_moves(struct due_run *run)
{
    enum { UNITS_PER_MOVE = BUDGET_UNITS / LIMIT_QUEUE_DUE_MOVES };
    uint64_t units = run->ctx->spent - run->counted;
    run->counted = run->ctx->spent;
    return run->ctx->known >= BUDGET_SINCE ? (unsigned)(units / UNITS_PER_MOVE) : 0;
}

/* Reads alone do not count yet, so that the smallest share still gets one move done. */
static void count(struct due_run *run)
{
    if (run->open && run->queue.moves > 0) {
        unsigned spent = take_spent_moves(run);
        moved(run, MAX(run->queue.moves, spent));
        run->queue.moves = 0;
    }
}

static bool has_had_its_share(const struct due_run *run, const struct budget *budget)
{
    return run->moves >= run->most || budget->moves >= budget->share;
}

/* The crowd at work is to make room. */
static bool is_over(struct due_run *run)
{
    count(run);
    return has_had_its_share(run, run->at_work);
}

static enum err close_topic(struct due_run *run)
{
    if (!run->open) {
        return OK;
    }
    count(run);
    run->open = false;
    return queue_save(&run->queue);
}

/* Errors: ERR_NOT_FOUND for one that was deleted. */
static enum err open_topic(struct due_run *run, uint64_t tid)
{
    if (run->open && run->queue.tid == tid) {
        return OK;
    }
    TRY(close_topic(run));
    const struct message_reader room = {.copy = run->queue.reader.copy, .copy_cap = run->queue.reader.copy_cap};
    enum err err = queue_open_tid(&run->queue, run->ctx, tid);
    run->queue.reader = room; /* all topics share one buffer */
    TRY(err);
    run->open = true;
    return OK;
}

/* ---- one of each type. ERR_NOT_FOUND: it is about something that is gone, and nothing was written ---- */

/* From here on everything must be there: half of it is written. */
static enum err must(enum err err)
{
    return err == ERR_NOT_FOUND ? ERR_CORRUPT : err;
}

/* A stream whose client crashes disconnects, and DO_LEFT returns its messages. So a lease that expires there points to
 * a job that hangs, and isolating that would stop the stream for every remaining attempt. But the client may be frozen
 * or unreachable, so such expiries together count as one crash: enough to isolate the last attempt, and no other.
 * A message with two crashes stays a suspect: a watchdog may have killed the client that it froze.
 *
 * The topic must ask for this. Only a further delivery tells a frozen client from a job that hangs, and at a frozen
 * client it costs a healthy message an attempt. */
static struct taken taken_at_expiry(const struct queue *queue, const struct delivery *delivery,
                                    const struct delivery_entry *entry)
{
    struct taken taken = delivery_taken_back(delivery, entry);
    const bool is_stream = delivery->consumer % 2 == 1;
    if (queue->topic.tolerate_hanging_jobs && is_stream && taken.crashes < 2) {
        taken.crashes = 0; /* queue_group_retry adds this one */
    }
    return taken;
}

/* Of that moment, so that it goes by time, whatever else is in the delivery. */
static enum err lease_ends(struct due_run *run, int64_t time, struct bytes rest)
{
    struct queue *queue = &run->queue;
    struct queue_group *group;
    struct delivery delivery;
    size_t kept = 0;
    TRY(queue_group_load(queue, key_read_u32(rest.ptr), &group));
    TRY(delivery_open(queue, group->gid, key_read_u64(rest.ptr + 4), key_read_u64(rest.ptr + 12), &delivery));
    for (size_t i = 0; i < delivery.len; i++) {
        struct delivery_entry *entry = &delivery.entries[i];
        if (entry->deadline > time || is_over(run)) {
            delivery.entries[kept++] = *entry;
            continue;
        }
        TRY(must(receipt_revoke(queue, group, &delivery, delivery_taken(entry))));
        TRY(must(queue_group_retry(queue, group, taken_at_expiry(queue, &delivery, entry), 0, JOB_EVENT_TIMEOUT)));
    }
    delivery.len = kept;
    queue->moves += (unsigned)(kept / ENTRIES_A_MOVE); /* written anew */
    return must(delivery_update(queue, group, &delivery));
}

static enum err wait_ends(struct due_run *run, struct bytes rest)
{
    struct queue_group *group;
    TRY(queue_group_load(&run->queue, key_read_u32(rest.ptr), &group));
    bool has_backlog = group->state.ready > 0 || group->state.passed < run->queue.state.available;
    if (!has_backlog && run->ctx->known >= RETENTION_RENEWAL_SINCE) { /* a wait does not count toward idle_group_ms */
        queue_group_is_active(&run->queue, group);
    }
    return must(queue_group_wake(&run->queue, group, key_read_u64(rest.ptr + 4)));
}

static enum err pause_ends(struct due_run *run, struct bytes rest)
{
    struct queue_group *group;
    TRY(queue_group_load(&run->queue, key_read_u32(rest.ptr), &group));
    run->queue.touched = true;
    if (run->ctx->known >= JOB_CONTROL_SINCE) { /* a pause does not count toward idle_group_ms */
        queue_group_is_active(&run->queue, group);
    }
    return must(queue_resume_at(&run->queue, group, 0));
}

static enum err burial_ends(struct due_run *run, struct bytes rest)
{
    struct queue *queue = &run->queue;
    struct queue_group *group;
    struct dead dead;
    uint64_t number = key_read_u64(rest.ptr + 4);
    TRY(queue_group_load(queue, key_read_u32(rest.ptr), &group));
    TRY(queue_group_dead(queue, group, number, &dead));
    if (dead_letter_is_moving(&dead)) {
        return must(dead_letter_move(queue, group, number, &dead));
    }
    /* Without a named retention the time comes back every week, in case there is one by then. */
    const int64_t since = topic_keeps_unfinished(&queue->topic, run->ctx->known) ? run->ctx->now_ms : dead.at;
    if (run->ctx->known >= KEEP_SINCE && since + queue->topic.retention_ms > run->ctx->now_ms) {
        return must(queue_group_keep_dead(queue, group, number, dead, since + queue->topic.retention_ms));
    }
    TRY(job_note_ending(queue, group, number, JOB_END_DEAD, &dead));
    TRY(queue_group_undead(queue, group, number, &dead));
    drops_count(group, DROP_DEAD_LETTER_RETENTION);
    queue->moves++;
    TRY(must(queue_let_go(queue, number)));
    return job_note_end(queue, group, number, JOB_END_SKIPPED);
}

static enum err renewal_ends(struct due_run *run, struct bytes time, uint64_t number)
{
    run->queue.moves++;
    TRY(must(rows_del(run->queue.rows, TABLE_QUEUE_TIME, time)));
    return must(renewal_review(&run->queue, number));
}

static enum err rate_allows_more(struct due_run *run, struct bytes rest)
{
    struct queue_group *group;
    TRY(queue_group_load(&run->queue, key_read_u32(rest.ptr), &group));
    run->queue.moves++;
    return throttle_count(&run->queue, group, 0);
}

static enum err tenant_rate_allows_more(struct due_run *run, struct bytes rest)
{
    struct queue_group *group;
    TRY(queue_group_load(&run->queue, key_read_u32(rest.ptr), &group));
    run->queue.moves++;
    return must(tenant_refresh(&run->queue, group, key_read_u64(rest.ptr + 4)));
}

/* The procedure surveys one topic after each command. If that fails, the topic asks again. */
static enum err request_survey(struct due_run *run)
{
    enum { SURVEY_RETRY_MS = 10000 };
    const bool is_first = run->unsurveyed.len == 0;
    if (is_first) {
        run->unsurveyed = run->queue.name;
    }
    run->queue.moves++;
    return must(queue_room_at(&run->queue, run->ctx->now_ms + (is_first ? SURVEY_RETRY_MS : 1)));
}

/* Its time stays due until the topic is within its limits, or nothing more can go. */
static enum err shrink(struct due_run *run)
{
    bool more = true;
    while (more && !is_over(run)) {
        TRY(must(queue_shrink(&run->queue, &more)));
    }
    if (run->queue.needs_survey) {
        return request_survey(run);
    }
    return more ? OK : must(queue_room_at(&run->queue, 0));
}

static enum err room_is_made(struct due_run *run)
{
    struct queue *queue = &run->queue;
    uint64_t kept = queue->state.retained;
    if (run->ctx->known >= TOPIC_LOWERING_SINCE && topic_is_over_capacity(&queue->topic, &queue->state)) {
        return shrink(run);
    }
    TRY(queue_room_at(queue, 0));
    TRY(must(
        queue_reclaim(queue, (struct reclaim_goal){.count_max = LIMIT_RECLAIM_STEP, .budget_start = run->ctx->spent})));
    queue->moves++;
    return kept > queue->state.retained || !queue_may_reclaim(queue) ? OK : queue_room_at(queue, run->ctx->now_ms);
}

/* The oldest go when their time is over. */
static enum err retention_ends(struct due_run *run)
{
    struct queue *queue = &run->queue;
    int64_t now = run->ctx->now_ms;
    for (;;) {
        uint64_t number;
        int64_t end;
        bool kept;
        enum err err = erasure_find_oldest(queue, &number, &end);
        if (err == ERR_NOT_FOUND) {
            return must(queue_retain_at(queue, 0));
        }
        TRY(err);
        if (end > now) {
            return must(erasure_schedule_retention(queue, number, end));
        }
        if (is_over(run)) {
            return OK;
        }
        TRY(must(queue_age(queue, number, &kept)));
    }
}

static enum err dedup_ends(struct due_run *run)
{
    struct dedup_expiry expiry;
    TRY(dedup_expiry_begin(&run->queue, &expiry));
    while (dedup_expiry_is_due(&expiry)) {
        if (is_over(run)) {
            return OK;
        }
        TRY(must(dedup_expiry_erase_next(&expiry)));
    }
    return must(dedup_expiry_schedule(&expiry));
}

static enum err records_end(struct due_run *run)
{
    struct queue_key from = {.len = 0};
    for (bool more = true; more && !is_over(run);) {
        TRY(must(job_records_expire(&run->queue, &from, &more)));
    }
    return OK;
}

static enum err due_of_topic(struct due_run *run, struct bytes time)
{
    struct bytes rest = bytes_of(time.ptr + TIME_HEAD, time.len - TIME_HEAD);
    TRY(open_topic(run, key_read_u64(time.ptr + 9)));
    switch ((enum queue_time)time.ptr[8]) {
    case TIME_LEASE: return lease_ends(run, (int64_t)key_read_u64(time.ptr), rest);
    case TIME_WAIT: return wait_ends(run, rest);
    case TIME_DELAYED: return queue_undelay(&run->queue, key_read_u64(rest.ptr));
    case TIME_RETAIN: return retention_ends(run);
    case TIME_DEDUP: return dedup_ends(run);
    case TIME_RECORDS: return records_end(run);
    case TIME_RESUME: return pause_ends(run, rest);
    case TIME_EXPIRE: return queue_expire(&run->queue, key_read_u64(rest.ptr));
    case TIME_DEAD: return burial_ends(run, rest);
    case TIME_RATE: return rate_allows_more(run, rest);
    case TIME_TENANT: return tenant_rate_allows_more(run, rest);
    case TIME_CATCH_UP: return must(turns_catch_up_all(&run->queue));
    case TIME_ROOM: return room_is_made(run);
    case TIME_SPLIT: return message_rows_split(&run->queue, key_read_u64(rest.ptr));
    case TIME_MOVE: return message_move_run(&run->queue, (int64_t)key_read_u64(time.ptr), run->relay_is_behind);
    case TIME_RENEWAL: return renewal_ends(run, time, key_read_u64(rest.ptr + 4));
    case TIME_PURGE: return purge_run_due(&run->queue, key_read_u64(rest.ptr));
    case TIME_SWEEP: break;
    }
    return ERR_CORRUPT;
}

/* ---- sweeping ---- */

static enum err erase_time(struct due_run *run, uint8_t table, const struct queue_key *time)
{
    enum err err = rows_del(run->ctx->rows, table, key_of(time));
    return err == ERR_NOT_FOUND ? OK : err; /* it has come */
}

/* What is swept takes its time with it: that may be a year away. */
static enum err erase_time_of_group_row(struct due_run *run, uint64_t tid, struct bytes rest, struct bytes value)
{
    uint32_t gid = key_read_u32(rest.ptr);
    struct pending pending;
    struct dead dead;
    struct queue_key time;
    if (rest.ptr[4] == ROW_NOTE) {
        bool has_reported;
        TRY(fork_sweep_report(&run->children, key_read_u64(rest.ptr + 5), value, &has_reported));
        moved(run, has_reported);
        return job_note_erase_time(run->ctx->rows, tid, gid, key_read_u64(rest.ptr + 5));
    }
    if (rest.ptr[4] == ROW_DELIVERY) {
        time = time_key(delivery_next(value), TIME_LEASE, tid);
    } else if (rest.ptr[4] == ROW_PENDING && pending_read(value, &pending) == OK) {
        time = time_key(pending.until, TIME_WAIT, tid);
    } else if (rest.ptr[4] == ROW_DEAD && value.len == sizeof dead) {
        memcpy(&dead, value.ptr, sizeof dead);
        time = time_key(dead.until, TIME_DEAD, tid);
    } else if (rest.ptr[4] == ROW_TENANT) {
        int64_t wake_at;
        TRY(tenant_row_wake_at(value, &wake_at));
        time = time_key(wake_at, TIME_TENANT, tid);
    } else if (rest.ptr[4] == ROW_GROUP) {
        struct queue_group_state group;
        struct bytes name;
        TRY(queue_group_row_read(value, &group, &name));
        TRY(throttle_erase_time(run->ctx->rows, tid, gid, group.rate.wake_at));
        time = time_key(group.paused_until, TIME_RESUME, tid);
    } else {
        return OK;
    }
    key_u32(&time, gid);
    key_bytes_add(&time, bytes_of(rest.ptr + 5, rest.ptr[4] == ROW_GROUP ? 0 : rest.len - 5));
    return erase_time(run, TABLE_QUEUE_TIME, &time);
}

static enum err erase_time_of_row(struct due_run *run, uint8_t table, struct bytes key, struct bytes value)
{
    uint64_t tid = key_read_u64(key.ptr);
    struct bytes rest = bytes_of(key.ptr + 8, key.len - 8);
    struct queue_message message;
    if (table == TABLE_QUEUE_GROUP) {
        return erase_time_of_group_row(run, tid, rest, value);
    }
    if (table == TABLE_QUEUE_MESSAGE) {
        return message_rows_forget(run->ctx->rows, key, value);
    }
    if (rest.ptr[0] != ROW_DELAYED) {
        return OK;
    }
    TRY(queue_message_read(value, &message));
    uint8_t of;
    struct queue_key time = delayed_time(tid, &message, &of);
    return erase_time(run, of, &time);
}

static enum err sweep_table(struct due_run *run, uint8_t table, struct bytes prefix)
{
    struct walk walk = walk_of(run->ctx->rows, table, prefix);
    while (!is_over(run)) {
        struct bytes rest, value;
        enum err err = walk_next(&walk, &rest, &value);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        TRY(erase_time_of_row(run, table, walk_key(&walk), value));
        TRY(must(rows_del(run->ctx->rows, table, walk_key(&walk))));
        moved(run, 1 + queue_extra_work(run->ctx, value.len));
    }
    return OK;
}

/* What is left of a topic, or of one group of it. */
static enum err sweep(struct due_run *run, struct bytes time)
{
    static const uint8_t tables[] = {TABLE_QUEUE_GROUP, TABLE_QUEUE, TABLE_QUEUE_MESSAGE};
    struct bytes prefix = bytes_of(time.ptr + 9, time.len - 9);
    bool whole = prefix.len == 8;
    TRY(close_topic(run));
    TRY(must(queue_group_find_replay(run->ctx->rows, time, &run->children.replayed_from)));
    for (size_t i = 0; i < (whole ? ARRAY_LEN(tables) : 1); i++) {
        TRY(sweep_table(run, tables[i], prefix));
    }
    TRY(fork_sweep_flush(&run->children));
    return is_over(run) ? OK : must(rows_del(run->ctx->rows, TABLE_QUEUE_TIME, time));
}

/* Of what was deleted, times are left: they say nothing any more. */
static enum err due(struct due_run *run, struct bytes time)
{
    run->at_work = budget_of(run, budget_owner(time.ptr[8], key_read_u64(time.ptr + 9)));
    if (time.ptr[8] == TIME_SWEEP) {
        return sweep(run, time);
    }
    enum err err = due_of_topic(run, time);
    count(run);
    moved(run, take_spent_moves(run));
    if (err != ERR_NOT_FOUND) {
        return err;
    }
    return must(rows_del(run->ctx->rows, run->table, time));
}

/* The first row at or behind from that is due and may be carried out now. Errors: ERR_NOT_FOUND. */
static enum err next_due(struct due_run *run, struct queue_key *from, unsigned *looks)
{
    count(run);
    while (run->moves < run->most && (*looks)++ < LOOKS * run->most) {
        struct bytes key, value;
        TRY(rows_seek_ge(run->ctx->rows, run->table, key_of(from), &key, &value));
        if ((int64_t)key_read_u64(key.ptr) > run->now) {
            return ERR_NOT_FOUND;
        }
        TRY(key.len >= TIME_HEAD ? OK : ERR_CORRUPT);
        uint64_t tid = key_read_u64(key.ptr + 9);
        from->len = 0;
        if (!has_had_its_share(run, budget_of(run, budget_owner(key.ptr[8], tid)))) {
            key_bytes_add(from, key);
            return OK;
        }
        key_bytes_add(from, bytes_of(key.ptr, TIME_HEAD - 8));
        key_u64_add(from, tid + 1); /* of that moment there may be very many */
    }
    return ERR_NOT_FOUND;
}

static enum err end(struct due_run *run, struct reply *reply)
{
    struct run_due_done done = {0};
    TRY(close_topic(run));
    FIELD_SET(run_due_done_fields, &done, struct run_due_done, more, first_of(run->ctx->rows, run->table) <= run->now);
    if (run->unsurveyed.len > 0) {
        FIELD_SET(run_due_done_fields, &done, struct run_due_done, unsurveyed, run->unsurveyed);
    }
    field_pack(&reply->body, run_due_done_fields, &done);
    return OK;
}

enum err run_due_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct run_due_ask *ask = in;
    unsigned most = (unsigned)ask->max, looks = 0;
    struct due_run run = {.ctx = ctx,
                          .table = ask->dates ? TABLE_QUEUE_DATE : TABLE_QUEUE_TIME,
                          .now = ask->dates ? ctx->wall_ms : ctx->now_ms,
                          .relay_is_behind = ask->relay_is_behind,
                          .most = most,
                          .children.ctx = ctx};
    struct queue_key at = {.len = 0};
    for (;;) {
        enum err err = next_due(&run, &at, &looks);
        if (err == ERR_NOT_FOUND) {
            return end(&run, reply);
        }
        TRY(err);
        TRY(due(&run, key_of(&at)));
    }
}
