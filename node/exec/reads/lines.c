/* Gives out the turns of a line, and passes them on. */
#include "node/exec/reads/lines.h"

#include <stdlib.h>
#include <sys/param.h>

#include "node/exec/reads/line_backoff.h"

enum { TURN_MS_MAX = 64 * LINE_TURN_MS };

struct consumer_line {
    struct watch watch;
    struct node_worker *worker;
    struct id id;
    void (*wake)(struct line_member *member);
    struct list sleeping, with_turn, blocked; /* struct line_member */
    size_t members, turns;
    uint64_t pending;      /* partitions that wait for a member; 0 while one sleeps */
    uint64_t unchecked;    /* partitions that the timer offers again */
    bool needs_recheck;    /* the timer wakes a blocked member, if anything is still pending */
    bool may_be_unblocked; /* the last recheck found its member no longer blocked, so the next need not wait */
    bool is_foretold;      /* a member has already asked for what the next touch brings */
    uint64_t tickets, touches;
    struct timer timer, delay_timer;
    uint64_t delayed; /* partitions that wait for delay_timer */
    int64_t touched_ms, delay_limit_ms;
    int64_t swept_ms;         /* when a member last got all partitions */
    bool needs_sweep;         /* the next member that checks gets all partitions */
    bool lingers;             /* its members join without checking */
    struct list linger_link;  /* in struct lingering_lines, while it has no member */
    struct timer close_timer; /* the same */
    uint32_t backoff_hash;
    size_t name_len;
    uint8_t name[];
};

struct lingering_lines {
    struct list lines; /* the oldest first */
    size_t len;
};

static struct line_member *member_at(struct list *link)
{
    return container_of(link, struct line_member, link);
}

static void start_timer(struct consumer_line *line)
{
    if (line->timer.slot == 0) {
        worker_timer(&line->worker->worker, &line->timer, LINE_TURN_MS);
    }
}

static void make_active(struct line_member *member)
{
    member->line->turns -= member->state == MEMBER_HAS_TURN;
    member->state = MEMBER_ACTIVE;
    list_remove(&member->link);
}

/* ---- turns ---- */

static void take_turn(struct line_member *member, struct line_turn turn, int64_t turn_ms)
{
    struct consumer_line *line = member->line;
    make_active(member);
    member->state = MEMBER_HAS_TURN;
    member->turn = turn;
    member->turn_ms = turn_ms;
    member->overdue_ms = line->worker->worker.now_ms + turn_ms;
    list_add_tail(&line->with_turn, &member->link);
    line->turns++;
    start_timer(line);
}

/* Returns false if no member sleeps, so that the partitions are pending. */
static bool offer_turn(struct consumer_line *line, struct line_turn turn, int64_t turn_ms)
{
    if (list_empty(&line->sleeping)) {
        line->pending |= turn.partitions;
        return false;
    }
    struct line_member *first = member_at(line->sleeping.next);
    take_turn(first, turn, turn_ms);
    first->wake(first);
    return true;
}

static void recheck_blocked(struct consumer_line *line)
{
    line->needs_recheck = false;
    if (line->pending != 0 && !list_empty(&line->blocked)) {
        struct line_member *first = member_at(line->blocked.next);
        take_turn(first, (struct line_turn){LINE_RECHECK, UINT64_MAX}, LINE_TURN_MS);
        first->wake(first);
        worker_wake(&line->worker->worker);
    }
}

static void recheck_later(struct consumer_line *line)
{
    if (line->pending != 0 && !list_empty(&line->blocked)) {
        line->needs_recheck = true;
        start_timer(line);
    }
}

/* Makes the member active, and passes on its turn if it has one. */
static void pass_turn(struct line_member *member, int64_t turn_ms)
{
    bool has_turn = member->state == MEMBER_HAS_TURN && member->turn.partitions != 0;
    make_active(member);
    if (has_turn && offer_turn(member->line, (struct line_turn){LINE_PASSED, member->turn.partitions}, turn_ms)) {
        worker_wake(&member->line->worker->worker);
    }
}

static struct line_backoff *backoff_of(const struct consumer_line *line)
{
    return watch_line_backoff(line->worker, line->backoff_hash);
}

/* Offers the turn for a touch. In a back-off that happens after one to two windows. Returns as offer_turn does. */
static bool offer_touch(struct consumer_line *line, struct line_turn turn)
{
    struct worker *worker = &line->worker->worker;
    const int64_t window_ms = backoff_of(line)->window_ms;
    if (window_ms == 0 || list_empty(&line->sleeping)) {
        return offer_turn(line, turn, LINE_TURN_MS);
    }
    if (line->delayed == 0) {
        const int64_t delay_ms = window_ms + (int64_t)(random_u64(&worker->random) % (uint64_t)window_ms);
        line->delay_limit_ms = worker->now_ms + delay_ms + window_ms;
        worker_timer(worker, &line->delay_timer, delay_ms);
    }
    line->delayed |= turn.partitions;
    line->touched_ms = worker->now_ms;
    return true;
}

/* A check right after a later touch would join the race for that one. So it waits, for at most one more window. */
static void on_delay_over(struct timer *timer)
{
    struct consumer_line *line = container_of(timer, struct consumer_line, delay_timer);
    struct worker *worker = &line->worker->worker;
    const int64_t quiet_ms = line->touched_ms + backoff_of(line)->race_ms;
    if (worker->now_ms < quiet_ms && quiet_ms <= line->delay_limit_ms) {
        worker_timer(worker, timer, quiet_ms - worker->now_ms);
        return;
    }
    const struct line_turn turn = {LINE_PASSED, line->delayed};
    line->delayed = 0;
    if (!offer_turn(line, turn, LINE_TURN_MS)) {
        recheck_blocked(line);
    }
    worker_wake(worker);
}

static void on_touched(struct watch *watch)
{
    struct consumer_line *line = container_of(watch, struct consumer_line, watch);
    const enum line_cause cause = line->is_foretold ? LINE_PASSED : LINE_TOUCHED;
    line->is_foretold = false;
    line->touches++;
    if (!offer_touch(line, (struct line_turn){cause, watch_touched_partitions(line->worker)})) {
        recheck_blocked(line);
    }
}

/* An empty command does not always show a rival. A foretold message may never have become ready, and a touch that names
 * no partition may be only a precaution, such as after a new remote watch. Nor is a line's own member a rival. */
void line_end_race(struct line_member *member, bool has_won)
{
    struct line_backoff *backoff = backoff_of(member->line);
    const bool is_guess =
        member->is_foretold || (member->turn.cause == LINE_TOUCHED && member->turn.partitions == UINT64_MAX);
    if (has_won) {
        line_backoff_win(backoff);
    } else if (!is_guess && member->wins == backoff->wins) {
        line_backoff_lose(backoff, member->line->worker->worker.now_ms - member->resumed_ms);
    }
}

/* The next member gets twice the time. Otherwise a turn would circle for ever where every check is slow. */
static void pass_overdue_turns(struct consumer_line *line)
{
    struct list *link = line->with_turn.next;
    while (link != &line->with_turn) {
        struct line_member *member = member_at(link);
        link = link->next;
        if (member->overdue_ms <= line->worker->worker.now_ms) {
            pass_turn(member, MIN(2 * member->turn_ms, TURN_MS_MAX));
        }
    }
}

static void on_timer(struct timer *timer)
{
    struct consumer_line *line = container_of(timer, struct consumer_line, timer);
    pass_overdue_turns(line);
    if (line->unchecked != 0) {
        (void)offer_turn(line, (struct line_turn){LINE_PASSED, line->unchecked}, LINE_TURN_MS);
        line->unchecked = 0;
    }
    if (line->needs_recheck) {
        recheck_blocked(line);
    }
    if (line->turns > 0) {
        start_timer(line);
        worker_wake(&line->worker->worker);
    }
}

/* A shared turn is not shared again: members could wake each other for ever over messages that none of them can get. */
void line_share_turn(struct line_member *member, uint64_t count)
{
    struct consumer_line *line = member->line;
    if (member->state != MEMBER_HAS_TURN || member->turn.cause == LINE_DEMANDED) {
        return;
    }
    while (line->turns < count && !list_empty(&line->sleeping)) {
        (void)offer_turn(line, (struct line_turn){LINE_DEMANDED, member->turn.partitions}, LINE_TURN_MS);
        worker_wake(&line->worker->worker);
    }
}

void line_foretell(struct line_member *member)
{
    member->is_foretold = member->line->is_foretold = true;
}

/* ---- a member's check ---- */

static void begin_check(struct line_member *member)
{
    struct consumer_line *line = member->line;
    line->pending = 0;
    member->touches = line->touches;
    member->wins = backoff_of(line)->wins;
    member->resumed_ms = line->worker->worker.now_ms;
    member->report = (struct line_report){.outcome = LINE_UNKNOWN};
}

static void sweep_if_needed(struct consumer_line *line)
{
    if (line->needs_sweep) {
        line->needs_sweep = false;
        line->swept_ms = line->worker->worker.now_ms;
        line->pending = UINT64_MAX;
    }
}

void line_resume(struct line_member *member)
{
    struct consumer_line *line = member->line;
    sweep_if_needed(line);
    if (member->state == MEMBER_HAS_TURN) {
        member->turn.partitions |= line->pending;
    } else if (line->pending != 0) {
        take_turn(member, (struct line_turn){LINE_PASSED, UINT64_MAX}, LINE_TURN_MS);
    } else {
        make_active(member);
        member->turn = (struct line_turn){LINE_NO_TURN, UINT64_MAX};
    }
    begin_check(member);
}

/* A new line has missed what the member has heard, and the member may have read those partitions before the touch. So
 * they stay pending, like any touch during a check. */
void line_begin_first_check(struct line_member *member, uint64_t checked, uint64_t heard)
{
    struct consumer_line *line = member->line;
    const bool is_new = line->members == 1 && !line->lingers;
    line->needs_sweep |= line->worker->worker.now_ms - line->swept_ms >= LINE_SWEEP_MS;
    sweep_if_needed(line);
    const uint64_t partitions = is_new ? UINT64_MAX : line->pending & ~(checked & ~heard);
    line->lingers = true;
    member->turn = (struct line_turn){LINE_NO_TURN, UINT64_MAX};
    if (partitions != 0) {
        take_turn(member, (struct line_turn){LINE_PASSED, partitions}, LINE_TURN_MS);
    }
    begin_check(member);
    if (is_new) {
        line->pending = heard;
    }
}

void line_narrow(struct line_member *member, uint64_t remaining)
{
    if (member->state == MEMBER_HAS_TURN) {
        member->turn.partitions &= remaining;
    }
}

uint64_t line_candidates(const struct consumer_line *line)
{
    uint64_t partitions = line->pending | line->delayed;
    list_each(link, &line->with_turn)
    {
        partitions |= member_at(link)->turn.partitions;
    }
    return partitions;
}

/* A member that has found nothing keeps its place, so the one that has waited for longest gets the next message. */
static void make_sleeping(struct line_member *member)
{
    struct consumer_line *line = member->line;
    struct list *successor = &line->sleeping;
    make_active(member);
    if (member->ticket == 0) {
        member->ticket = ++line->tickets;
    } else {
        do {
            successor = successor->next;
        } while (successor != &line->sleeping && member_at(successor)->ticket < member->ticket);
    }
    member->state = MEMBER_SLEEPING;
    list_add_tail(successor, &member->link);
}

static void rest_empty(struct line_member *member)
{
    struct consumer_line *line = member->line;
    make_sleeping(member);
    line->needs_sweep |= member->report.was_shut_out;
    if (member->report.unchecked != 0) {
        line->unchecked |= member->report.unchecked;
        start_timer(line);
    }
    if (line->pending != 0) {
        (void)offer_touch(line, (struct line_turn){LINE_TOUCHED, line->pending});
        line->pending = 0;
    }
}

void line_rest(struct line_member *member)
{
    struct consumer_line *line = member->line;
    member->is_foretold = false;
    line->may_be_unblocked |= member->turn.cause == LINE_RECHECK;
    if (member->report.outcome == LINE_EMPTY) {
        rest_empty(member);
        return;
    }
    pass_turn(member, LINE_TURN_MS);
    member->ticket = 0;
    if (member->report.outcome == LINE_BLOCKED) {
        member->state = MEMBER_BLOCKED;
        list_add_tail(&line->blocked, &member->link);
    }
    if (member->turn.cause == LINE_RECHECK && member->state == MEMBER_BLOCKED) {
        line->may_be_unblocked = false;
        if (member->touches != line->touches) {
            recheck_later(line);
        }
    } else if (line->may_be_unblocked) {
        recheck_blocked(line);
    } else {
        recheck_later(line);
    }
}

/* ---- membership ---- */

struct id line_id(const struct consumer_line *line)
{
    return line->id;
}

struct consumer_line *line_of_watch(struct watch *watch, struct id id)
{
    struct consumer_line *line = watch->woken == on_touched ? container_of(watch, struct consumer_line, watch) : NULL;
    return line != NULL && id_eq(line->id, id) ? line : NULL;
}

static struct lingering_lines *lingering_of(const struct consumer_line *line)
{
    return module_worker_state(line->worker, &lines_module);
}

static void close_line(struct consumer_line *line)
{
    watch_remove(line->worker, &line->watch);
    timers_clear(&line->worker->worker.timers, &line->timer);
    timers_clear(&line->worker->worker.timers, &line->delay_timer);
    free(line);
}

static void end_lingering(struct lingering_lines *lingering, struct consumer_line *line)
{
    lingering->len--;
    list_remove(&line->linger_link);
    timers_clear(&line->worker->worker.timers, &line->close_timer);
    watch_set_idle(line->worker, &line->watch, false);
}

static void close_lingering(struct lingering_lines *lingering, struct list *link)
{
    struct consumer_line *line = container_of(link, struct consumer_line, linger_link);
    end_lingering(lingering, line);
    close_line(line);
}

static void on_linger_over(struct timer *timer)
{
    struct consumer_line *line = container_of(timer, struct consumer_line, close_timer);
    close_lingering(lingering_of(line), &line->linger_link);
}

static void begin_lingering(struct consumer_line *line)
{
    struct lingering_lines *lingering = lingering_of(line);
    if (lingering->len == LINES_LINGERING_MAX) {
        close_lingering(lingering, lingering->lines.next);
    }
    lingering->len++;
    list_add_tail(&lingering->lines, &line->linger_link);
    worker_timer(&line->worker->worker, &line->close_timer, LINE_LINGER_MS);
    watch_set_idle(line->worker, &line->watch, true);
}

static struct consumer_line *find_line(struct node_worker *worker, const struct line_member *member, struct id id,
                                       struct bytes name)
{
    struct list *watches = watches_of(worker, id);
    list_each(link, watches)
    {
        struct consumer_line *line = line_of_watch(container_of(link, struct watch, link), id);
        if (line != NULL && line->wake == member->wake && bytes_eq(bytes_of(line->name, line->name_len), name)) {
            return line;
        }
    }
    return NULL;
}

static struct consumer_line *open_line(struct node_worker *worker, const struct line_member *member, struct id id,
                                       struct bytes name)
{
    struct consumer_line *line = mem_alloc(sizeof *line + name.len);
    *line = (struct consumer_line){.watch.woken = on_touched,
                                   .worker = worker,
                                   .id = id,
                                   .wake = member->wake,
                                   .swept_ms = worker->worker.now_ms,
                                   .timer.fire = on_timer,
                                   .delay_timer.fire = on_delay_over,
                                   .close_timer.fire = on_linger_over,
                                   .name_len = name.len};
    memcpy(line->name, name.ptr, name.len);
    list_init(&line->sleeping);
    list_init(&line->with_turn);
    list_init(&line->blocked);
    watch_add(worker, &line->watch, id);
    line->backoff_hash =
        line->watch.hash ^ watch_hash(worker->node, bytes_of(name.ptr, name.len - member->report.private_len));
    return line;
}

bool line_join(struct node_worker *worker, struct line_member *member, struct id id, struct bytes name)
{
    struct consumer_line *found = find_line(worker, member, id, name);
    if (found != NULL && found->members == 0) {
        end_lingering(lingering_of(found), found);
    }
    member->line = found != NULL ? found : open_line(worker, member, id, name);
    member->line->members++;
    member->ticket = 0;
    list_init(&member->link);
    return found != NULL;
}

void line_leave(struct line_member *member)
{
    struct consumer_line *line = member->line;
    pass_turn(member, LINE_TURN_MS);
    member->line = NULL;
    if (--line->members > 0) {
        recheck_blocked(line); /* the topic may be gone */
    } else if (line->lingers) {
        begin_lingering(line);
    } else {
        close_line(line);
    }
}

struct line_member *line_find_member(struct consumer_line *line, bool (*matches)(struct line_member *member))
{
    struct list *lists[] = {&line->with_turn, &line->sleeping};
    for (size_t i = 0; i < 2; i++) {
        list_each(link, lists[i])
        {
            if (matches(member_at(link))) {
                return member_at(link);
            }
        }
    }
    return NULL;
}

static void *lingering_new(struct node_worker *worker)
{
    struct lingering_lines *lingering = mem_zalloc(sizeof *lingering);
    (void)worker;
    list_init(&lingering->lines);
    return lingering;
}

static void lingering_free(void *state)
{
    struct lingering_lines *lingering = state;
    struct list *link = lingering->lines.next;
    while (link != &lingering->lines) {
        link = link->next;
        close_lingering(lingering, link->prev);
    }
    free(lingering);
}

struct module lines_module = {.worker_create = lingering_new, .worker_destroy = lingering_free};
