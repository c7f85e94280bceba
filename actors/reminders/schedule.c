#include "actors/reminders/schedule.h"

#include "actors/calendar/recur.h"
#include "actors/calendar/zone.h"
#include "actors/reminders/limits.h"
#include "node/base/when.h"

enum { DAY_MS = 86400000, DAY_RINGS_AT_MS = 9 * 3600000 };
#define HAS BODY_HAS
#define IS_NULL BODY_IS_NULL

/* ---- times ---- */

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t second_of(int64_t ms)
{
    return floor_div(ms, 1000) * 1000;
}

/* Some clients send a time back without its milliseconds. */
static bool is_same(int64_t sent, int64_t known)
{
    return sent == known || sent == second_of(known);
}

/* Of a moment the wall clock, read as if it were UTC; and back. */
static int64_t clock_of(struct bytes zone_name, int64_t ms)
{
    struct zone *zone = zone_open(zone_name);
    int64_t second = floor_div(ms, 1000), local = zone == NULL ? second : zone_local(zone, second);
    zone_free(zone);
    return ms + (local - second) * 1000;
}

static int64_t moment_of(struct bytes zone_name, int64_t clock_ms)
{
    struct zone *zone = zone_open(zone_name);
    int64_t second = floor_div(clock_ms, 1000), utc = zone == NULL ? second : zone_utc(zone, second);
    zone_free(zone);
    return clock_ms + (utc - second) * 1000;
}

/* When an occurrence rings: a day does at nine in the morning. */
static int64_t rings_at(const struct reminder *r, int64_t occurrence)
{
    return r->all_day ? moment_of(r->time_zone, occurrence + DAY_RINGS_AT_MS) : occurrence;
}

/* The last moment, or day, that may have rung by now. */
static int64_t latest(const struct reminder *r, int64_t wall_ms)
{
    if (!r->all_day) {
        return wall_ms;
    }
    int64_t day = floor_div(clock_of(r->time_zone, wall_ms), DAY_MS) * DAY_MS;
    return rings_at(r, day) <= wall_ms ? day : day - DAY_MS;
}

/* The series' own time of the occurrence that is open, wherever it was moved. */
static int64_t own_time(const struct reminder *r)
{
    return REMINDER_HAS(r, occurrence_at) ? r->occurrence_at : r->due_at;
}

static struct bytes rule_zone(const struct reminder *r)
{
    return r->all_day ? BYTES_NONE : r->time_zone;
}

static enum recur find_next(const struct reminder *r, int64_t after, int64_t *out)
{
    return recur_next(r->recurrence, rule_zone(r), r->starts_at, after, out);
}

/* ---- when it rings ---- */

static void wait_for(struct reminder *r, int64_t at)
{
    CLEAR(r, next_at);
    SET(r, armed_at, at);
}

/* The open occurrence has had its time: the next one of the series rings, if there is one. */
static void wait_for_next(struct reminder *r, int64_t wall_ms)
{
    int64_t next;
    CLEAR(r, next_at);
    CLEAR(r, armed_at);
    if (REMINDER_HAS(r, recurrence) && find_next(r, later(own_time(r), latest(r, wall_ms)), &next) == RECUR_FOUND) {
        SET(r, next_at, next);
        SET(r, armed_at, rings_at(r, next));
    }
}

/* It has a new time: it rings then, unless that has passed, or it rang at that time or later already. */
static void begin(struct reminder *r, int64_t wall_ms)
{
    int64_t at = rings_at(r, r->due_at);
    bool rang = REMINDER_HAS(r, fired_at) && r->fired_at >= at;
    CLEAR(r, snoozed_until);
    if (rang || at < wall_ms - LIMIT_DUE_LATE_MS) {
        wait_for_next(r, wall_ms);
    } else {
        wait_for(r, at);
    }
}

/* The series goes on; copies of before may still have the time that the open occurrence was moved to. */
static void leave(struct reminder *r)
{
    if (REMINDER_HAS(r, occurrence_at)) {
        SET(r, over_at, r->due_at);
        CLEAR(r, occurrence_at);
    }
}

/* On to the next occurrence that lies in the future. False: there is none. */
static bool move_on(struct reminder *r, int64_t wall_ms)
{
    int64_t next;
    if (find_next(r, later(own_time(r), latest(r, wall_ms)), &next) != RECUR_FOUND) {
        return false;
    }
    leave(r);
    SET(r, due_at, next);
    CLEAR(r, snoozed_until);
    wait_for(r, rings_at(r, next));
    return true;
}

/* ---- what a client wants ---- */

/* The present times and what was sent, together. */
struct wish {
    struct bytes recurrence, time_zone;
    int64_t due_at;
    bool all_day, has_due, sent_due;
    bool new_due, new_rule, new_zone; /* another one than before */
    bool new_dates;                   /* only what EXDATE says */
    bool series;                      /* the whole of it is meant */
    bool is_new;                      /* there was no such reminder */
    bool no_status;                   /* nothing of the status */
    bool is_deliberate;               /* the sender has the current version, and does not speak of completing */
    int status;
};

static struct bytes text_of(bool sent, struct bytes text, bool keep, struct bytes before)
{
    return sent ? text : keep ? before : BYTES_NONE;
}

static struct wish wish_of(const struct reminder *before, const struct reminder_body *in, bool whole)
{
    bool had = REMINDER_HAS(before, due_at);
    struct wish w = {.is_new = !REMINDER_HAS(before, id),
                     .no_status = !whole && !HAS(in, status) && !HAS(in, completed),
                     .is_deliberate = in->is_current && !HAS(in, completed) && !schedule_says_done(in),
                     .sent_due = HAS(in, due_at),
                     .series = HAS(in, whole_series) && in->whole_series,
                     .due_at = HAS(in, due_at) ? in->due_at : before->due_at,
                     .all_day = HAS(in, due_at) ? in->all_day : before->all_day};
    struct bytes rule = REMINDER_HAS(before, recurrence) ? before->recurrence : BYTES_NONE;
    struct bytes zone = REMINDER_HAS(before, time_zone) ? before->time_zone : BYTES_NONE;
    w.recurrence = text_of(HAS(in, recurrence), in->recurrence, !whole && !IS_NULL(in, recurrence), rule);
    w.time_zone = text_of(HAS(in, time_zone), in->time_zone, !whole && !IS_NULL(in, time_zone), zone);
    w.new_rule = !bytes_eq(w.recurrence, rule);
    w.new_zone = !bytes_eq(w.time_zone, zone);
    w.has_due = w.sent_due || (had && !whole && !IS_NULL(in, due_at));
    w.new_due = w.sent_due && !(had && w.all_day == before->all_day && is_same(w.due_at, before->due_at));
    if (!w.new_due) {
        w.due_at = before->due_at;
    }
    if (w.new_rule && !w.new_due && rule.len > 0 && w.recurrence.len > 0 && recur_same_rule(rule, w.recurrence)) {
        w.new_rule = false;
        w.new_dates = true;
    }
    return w;
}

/* completed is true exactly when the status is done: each says the other. */
static enum err take_status(const struct reminder_body *in, int present, int *out, struct reply *reply)
{
    bool status = HAS(in, status), completed = HAS(in, completed);
    if (status && completed && in->completed != (in->status == DONE)) {
        return reply_invalid(reply, "/completed", "contradiction",
                             "completed must be true exactly when status is done");
    }
    *out = status ? in->status : present;
    if (!status && completed && in->completed != (present == DONE)) {
        *out = in->completed ? DONE : TODO;
    }
    return OK;
}

static enum err check_texts(const struct wish *w, struct reply *reply)
{
    const char *why = w->recurrence.len > 0 ? recur_refusal(w->recurrence) : NULL;
    if (w->time_zone.len > 0 && !zone_is_known(w->time_zone)) {
        return reply_invalid(reply, "/time_zone", "not_a_time_zone", "Use an IANA time zone such as Europe/Paris");
    }
    if (why == NULL && w->recurrence.len > 0 && w->all_day && recur_has_hours(w->recurrence)) {
        why = "An all-day reminder cannot recur by hours, minutes or seconds";
    }
    if (why != NULL) {
        return reply_invalid(reply, "/recurrence", "not_a_recurrence", why);
    }
    if (w->recurrence.len > 0 && !w->has_due) {
        return reply_invalid(reply, "/due_at", "required",
                             "A recurrence requires due_at, the time of its first occurrence");
    }
    return OK;
}

/* Whether this is the time of an occurrence before the open one. */
static bool find_earlier(const struct reminder *r, int64_t sent, int64_t *out)
{
    return sent < own_time(r) && find_next(r, second_of(sent) - 1, out) == RECUR_FOUND && is_same(sent, *out);
}

/* A copy of before: what was sent is an occurrence that is over, and that of a series that has not changed since. Where
 * the last one was moved to, the next one may be moved as well: then nothing is said of its status. */
static bool is_old_copy(const struct reminder *before, const struct wish *w, int64_t wall_ms)
{
    int64_t found, own = own_time(before);
    if (!REMINDER_HAS(before, recurrence) || !w->new_due || w->new_rule || w->new_zone || w->series ||
        w->is_deliberate || w->all_day != before->all_day || is_same(w->due_at, own)) {
        return false;
    }
    bool finishes = w->status == DONE && !before->completed; /* so it means an occurrence that there was */
    if (REMINDER_HAS(before, over_at) && is_same(w->due_at, before->over_at) && !w->no_status) {
        return true;
    }
    if (w->due_at >= own) {
        return false;
    }
    return (finishes && rings_at(before, w->due_at) <= wall_ms) || find_earlier(before, w->due_at, &found);
}

/* ---- carrying it out ---- */

/* A new rule, or the whole series at a new time: it begins there. What is open stays so. */
static enum err begin_series(struct reminder *r, const struct wish *w, int64_t wall_ms, struct reply *reply)
{
    int64_t first;
    SET(r, starts_at, w->due_at);
    CLEAR(r, occurrence_at);
    CLEAR(r, over_at);
    if (find_next(r, w->due_at - 1, &first) != RECUR_FOUND) {
        return reply_invalid(reply, "/recurrence", "never", "The recurrence has no occurrences");
    }
    SET(r, due_at, first);
    if (w->new_due || first != w->due_at) {
        begin(r, wall_ms);
    } else if (REMINDER_HAS(r, snoozed_until)) {
        return OK;
    } else if (w->all_day && w->new_zone) { /* nine in the morning is at another time there */
        begin(r, wall_ms);
    } else if (REMINDER_HAS(r, next_at) || !REMINDER_HAS(r, armed_at)) {
        wait_for_next(r, wall_ms);
    }
    return OK;
}

/* In another zone the clock says the same. Who gives a zone to a single time that had none leaves it where it is. */
static void move_zone(struct reminder *r, const struct reminder *before, int64_t wall_ms)
{
    struct bytes from = REMINDER_HAS(before, time_zone) ? before->time_zone : BYTES_NONE;
    bool is_clock = REMINDER_HAS(r, recurrence) || from.len > 0;
    CLEAR(r, over_at);
    if (!r->all_day && !is_clock) {
        return;
    }
    if (!r->all_day) {
        r->due_at = moment_of(r->time_zone, clock_of(from, r->due_at));
        r->starts_at = moment_of(r->time_zone, clock_of(from, r->starts_at));
        r->occurrence_at = moment_of(r->time_zone, clock_of(from, r->occurrence_at));
    }
    if (!REMINDER_HAS(r, snoozed_until)) {
        begin(r, wall_ms);
    }
}

/* This occurrence alone; the others stay where they are. Set back to an earlier one, the series goes on from there. */
static void move_occurrence(struct reminder *r, const struct reminder *before, const struct wish *w, int64_t wall_ms)
{
    int64_t earlier;
    int64_t own = w->is_deliberate && find_earlier(before, w->due_at, &earlier) ? earlier : own_time(before);
    bool back = is_same(w->due_at, own);
    SET(r, due_at, back ? own : w->due_at);
    SET(r, occurrence_at, own);
    if (back) {
        CLEAR(r, occurrence_at);
    }
    begin(r, wall_ms);
}

/* Other dates are left out: the series goes on, the open occurrence with it unless it is one of them. */
static enum err leave_out(struct reminder *r, int64_t wall_ms, struct reply *reply)
{
    int64_t found, own = own_time(r);
    if (REMINDER_HAS(r, snoozed_until)) {
        return OK;
    }
    if (REMINDER_HAS(r, next_at) || !REMINDER_HAS(r, armed_at)) {
        wait_for_next(r, wall_ms);
        return OK;
    }
    bool stays = find_next(r, own - 1, &found) == RECUR_FOUND && found == own;
    return stays || move_on(r, wall_ms)
               ? OK
               : reply_invalid(reply, "/recurrence", "never", "The recurrence has no future occurrences");
}

static void set_single(struct reminder *r, const struct reminder *before, const struct wish *w, int64_t wall_ms)
{
    CLEAR(r, starts_at);
    CLEAR(r, occurrence_at);
    CLEAR(r, over_at);
    if (REMINDER_HAS(r, next_at)) { /* the others are no more */
        CLEAR(r, next_at);
        CLEAR(r, armed_at);
    }
    if (w->new_due) {
        SET(r, due_at, w->due_at);
        begin(r, wall_ms);
    } else if (w->new_zone && (!w->sent_due || w->all_day)) {
        move_zone(r, before, wall_ms);
    }
}

static enum err set_series(struct reminder *r, const struct reminder *before, const struct wish *w, int64_t wall_ms,
                           struct reply *reply)
{
    bool other_kind = w->all_day != before->all_day;
    bool moved = REMINDER_HAS(before, occurrence_at);
    if (w->new_rule || (w->new_zone && w->sent_due) || (w->new_due && other_kind) ||
        (w->series && w->sent_due && (w->new_due || moved))) {
        return begin_series(r, w, wall_ms, reply);
    }
    if (w->new_zone) {
        move_zone(r, before, wall_ms);
    } else if (w->new_due) {
        move_occurrence(r, before, w, wall_ms);
    }
    return w->new_dates ? leave_out(r, wall_ms, reply) : OK;
}

static void clear_times(struct reminder *r)
{
    CLEAR(r, due_at);
    CLEAR(r, armed_at);
    CLEAR(r, next_at);
    CLEAR(r, snoozed_until);
    CLEAR(r, starts_at);
    CLEAR(r, occurrence_at);
    CLEAR(r, over_at);
    r->all_day = false;
}

static enum err set_times(struct reminder *r, const struct reminder *before, const struct wish *w, int64_t wall_ms,
                          struct reply *reply)
{
    SET(r, recurrence, w->recurrence);
    SET(r, time_zone, w->time_zone);
    if (w->recurrence.len == 0) {
        CLEAR(r, recurrence);
    }
    if (w->time_zone.len == 0) {
        CLEAR(r, time_zone);
    }
    if (!w->has_due) {
        clear_times(r);
        return OK;
    }
    r->all_day = w->all_day;
    if (w->recurrence.len > 0) {
        return set_series(r, before, w, wall_ms, reply);
    }
    set_single(r, before, w, wall_ms);
    return OK;
}

static int64_t day_end(const struct reminder *r, int64_t day)
{
    return moment_of(r->time_zone, day + DAY_MS) - 1;
}

/* So that nobody needs the zone who looks at it. */
static void set_day(struct reminder *r)
{
    CLEAR(r, day_rings_at);
    CLEAR(r, day_ends_at);
    if (REMINDER_HAS(r, due_at) && r->all_day) {
        SET(r, day_rings_at, rings_at(r, r->due_at));
        SET(r, day_ends_at, day_end(r, r->due_at));
    }
}

/* What is done is silent. Opened again, it rings if its time is still to come. */
static void set_done(struct reminder *r, bool was_done, int status, int64_t wall_ms)
{
    SET(r, status, status);
    SET(r, completed, status == DONE);
    int64_t at = r->all_day ? r->day_rings_at : r->due_at;
    if (r->completed) {
        CLEAR(r, armed_at);
        CLEAR(r, next_at);
        CLEAR(r, snoozed_until);
    } else if (was_done && REMINDER_HAS(r, due_at) && at > wall_ms) {
        wait_for(r, at);
    }
}

/* Done finishes the open occurrence of a series, and with the last one, or when that is meant, all of it. Opened again,
 * a series goes on with its next occurrence. */
static void set_status(struct reminder *r, const struct reminder *before, const struct wish *w, int64_t wall_ms)
{
    bool series = REMINDER_HAS(r, recurrence), done = w->status == DONE;
    bool finishes = done && !before->completed && series && !w->series && !w->is_new && move_on(r, wall_ms);
    bool reopens = before->completed && !done && REMINDER_HAS(r, due_at) && !w->new_due;
    if (reopens && rings_at(r, r->due_at) <= wall_ms && !(series && move_on(r, wall_ms))) {
        wait_for_next(r, wall_ms);
    }
    set_day(r);
    set_done(r, reopens, finishes ? TODO : w->status, wall_ms);
}

enum err schedule_change(const struct reminder *before, const struct reminder_body *sent, bool whole, int64_t wall_ms,
                         struct reminder *out, struct reply *reply)
{
    struct wish w = wish_of(before, sent, whole);
    *out = *before;
    TRY(take_status(sent, whole ? TODO : before->status, &w.status, reply));
    TRY(check_texts(&w, reply));
    if (is_old_copy(before, &w, wall_ms)) {
        w.new_due = w.sent_due = false;
        w.due_at = before->due_at;
        w.status = w.status == DONE ? before->status : w.status;
    }
    TRY(set_times(out, before, &w, wall_ms, reply));
    set_status(out, before, &w, wall_ms);
    return OK;
}

/* ---- ringing ---- */

/* What was put off rings at the new time; if its own is still to come, then too. It takes the occurrences before it
 * along. Those missed otherwise ring one by one, if they are not too old. */
bool schedule_ring(const struct reminder *r, int64_t wall_ms, unsigned *days, struct due_item *item)
{
    bool snoozed = REMINDER_HAS(r, snoozed_until);
    item->due = REMINDER_HAS(r, next_at) ? r->next_at : r->due_at;
    item->day_ends = r->all_day ? day_end(r, item->due) : 0;
    item->next = item->due;
    item->next_rings = snoozed ? rings_at(r, item->due) : item->at;
    item->has_next = item->next_rings > item->at;
    if (item->has_next || !REMINDER_HAS(r, recurrence)) {
        return true;
    }
    int64_t after = later(item->due, latest(r, wall_ms - LIMIT_MISSED_MS));
    if (!REMINDER_HAS(r, next_at)) {
        after = later(after, later(own_time(r), latest(r, item->at)));
    }
    enum recur found = recur_next_counted(r->recurrence, rule_zone(r), r->starts_at, after, days, &item->next);
    item->has_next = found == RECUR_FOUND;
    item->next_rings = item->has_next ? rings_at(r, item->next) : 0;
    return found != RECUR_UNKNOWN;
}

/* Bisects, because each search opens the zone and evaluates the rule anew. */
void schedule_skip_missed(struct reminder *r, int64_t wall_ms)
{
    if (!REMINDER_HAS(r, recurrence) || !REMINDER_HAS(r, armed_at) || REMINDER_HAS(r, snoozed_until) ||
        r->armed_at > wall_ms) {
        return;
    }
    int64_t armed = REMINDER_HAS(r, next_at) ? r->next_at : later(own_time(r), r->due_at);
    int64_t after = later(armed, latest(r, wall_ms - LIMIT_MISSED_MS)), until = latest(r, wall_ms), missed, next;
    while (find_next(r, after, &missed) == RECUR_FOUND && missed <= until) {
        int64_t middle = missed + (until - missed) / 2;
        if (find_next(r, middle, &next) == RECUR_FOUND && next <= until) {
            missed = next;
        } else {
            until = middle;
        }
        SET(r, next_at, missed);
        SET(r, armed_at, rings_at(r, missed));
        after = missed;
    }
}

int64_t schedule_silent_until(const struct reminder *r)
{
    if (REMINDER_HAS(r, next_at)) {
        return r->next_at - 1;
    }
    int64_t until = later(own_time(r), r->due_at);
    return REMINDER_HAS(r, snoozed_until) ? later(until, latest(r, r->snoozed_until)) : until;
}

void schedule_rang(struct reminder *r, const struct due_item *item)
{
    if (r->due_at != item->due) {
        leave(r);
        SET(r, due_at, item->due);
        if (r->all_day) {
            SET(r, day_rings_at, item->at);
            SET(r, day_ends_at, item->day_ends);
        }
    }
    CLEAR(r, finished_ms);
    CLEAR(r, undo);
    CLEAR(r, snoozed_by);
    CLEAR(r, snoozed_until);
    CLEAR(r, next_at);
    CLEAR(r, armed_at);
    if (item->has_next) {
        SET(r, armed_at, item->next_rings);
        if (item->next != item->due) {
            SET(r, next_at, item->next);
        }
    }
}

bool schedule_says_done(const struct reminder_body *sent)
{
    return (HAS(sent, status) && sent->status == DONE) || (HAS(sent, completed) && sent->completed);
}

enum err schedule_status(struct reminder *r, const struct reminder_body *sent, int64_t wall_ms, struct reply *reply)
{
    int status;
    if (!HAS(sent, status) && !HAS(sent, completed)) {
        return OK;
    }
    if (REMINDER_HAS(r, recurrence)) {
        return ERR_CONFLICT;
    }
    TRY(take_status(sent, r->status, &status, reply));
    set_done(r, r->completed, status, wall_ms);
    return OK;
}

void schedule_snooze(struct reminder *r, int64_t until_ms)
{
    CLEAR(r, next_at);
    CLEAR(r, finished_ms);
    CLEAR(r, undo);
    SET(r, snoozed_until, until_ms);
    SET(r, armed_at, until_ms);
}

void schedule_cancel_snooze(struct reminder *r, int64_t wall_ms)
{
    begin(r, wall_ms);
}

void schedule_end_snooze(struct reminder *r, int64_t wall_ms)
{
    CLEAR(r, snoozed_until);
    wait_for(r, later(r->all_day ? r->day_rings_at : r->due_at, wall_ms));
}

bool schedule_went_back(const struct reminder *before, const struct reminder *after)
{
    return before->starts_at == after->starts_at && own_time(after) < own_time(before);
}

int64_t schedule_due(const struct reminder *r)
{
    return r->all_day ? r->day_ends_at : r->due_at;
}

#define MEMBER(member)                                                            \
    {                                                                             \
        offsetof(struct reminder, member), sizeof(((struct reminder *)0)->member) \
    }
void schedule_copy(struct reminder *to, const struct reminder *from)
{
    static const struct {
        size_t offset, size;
    } members[] = {MEMBER(status),     MEMBER(completed),     MEMBER(due_at),   MEMBER(time_zone),
                   MEMBER(recurrence), MEMBER(starts_at),     MEMBER(next_at),  MEMBER(occurrence_at),
                   MEMBER(over_at),    MEMBER(snoozed_until), MEMBER(armed_at), MEMBER(day_rings_at),
                   MEMBER(day_ends_at)};
#pragma GCC unroll 16 /* each copy gets a constant size */
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        uint64_t bit = field_bit(field_index(reminder_fields, members[i].offset));
        to->set.has = (to->set.has & ~bit) | (from->set.has & bit);
        memcpy((char *)to + members[i].offset, (const char *)from + members[i].offset, members[i].size);
    }
    to->all_day = from->all_day;
}
