#include "node/exec/reads/wait.h"

#include <stdlib.h>

#include "node/core/snapshot.h"
#include "node/exec/reads/lines.h"
#include "node/partition/partition.h"

struct watched {
    struct watch watch; /* until it joins its line, which it does when it first sleeps at the latest */
    struct line_member member;
    struct wait *wait;
    struct watched *next;
    struct id id;
    struct bytes line; /* without bytes: it stands in none */
    uint64_t heard;    /* the partitions in which `watch` was touched */
};

static void end(struct wait *wait)
{
    list_remove(&wait->link);
    timers_clear(&wait->worker->worker.timers, &wait->timer);
    wait->waits = false;
}

static void on_time(struct timer *timer)
{
    struct wait *wait = container_of(timer, struct wait, timer);
    end(wait);
    wait->over(wait);
}

static void wake(struct wait *wait)
{
    wait->touched = true;
    wait_cut_short(wait);
}

static void on_woken(struct watch *watch)
{
    struct watched *watched = container_of(watch, struct watched, watch);
    watched->heard |= watch_touched_partitions(watched->wait->worker);
    wake(watched->wait);
}

static void on_turn(struct line_member *member)
{
    wake(container_of(member, struct watched, member)->wait);
}

void wait_watch(struct wait *wait, struct id id, struct arena *arena)
{
    struct watched *added = arena_alloc(arena, sizeof *added);
    CHECK(wait->watched_len++ < LIMIT_WATCHES);
    *added = (struct watched){{.woken = on_woken}, {.wake = on_turn}, wait, wait->watched, id};
    wait->watched = added;
    watch_add(wait->worker, &added->watch, id);
    /* The step's snapshot does not show commits since then, and the watch has not heard of them. */
    if (!snapshot_is_newest(wait->worker)) {
        wait->touched = true;
        added->heard = UINT64_MAX;
    }
}

bool wait_watch_again(struct wait *wait, struct id id)
{
    struct watched **place = &wait->watched;
    while (*place != NULL && !id_eq((*place)->id, id)) {
        place = &(*place)->next;
    }
    struct watched *found = *place;
    if (found != NULL) {
        *place = found->next;
        found->next = wait->watched;
        wait->watched = found;
        wait->watched_len++;
    }
    return found != NULL;
}

void wait_stand_in_line(struct wait *wait, struct bytes line)
{
    wait->watched->line = line;
}

bool wait_enter_line(struct wait *wait, struct line_entry entry)
{
    struct watched *only = wait->watched;
    CHECK(only->next == NULL && only->member.line == NULL);
    only->member.report.private_len = entry.private_len;
    const bool has_existed = line_join(wait->worker, &only->member, only->id, only->line);
    line_begin_first_check(&only->member, entry.checked, only->heard);
    watch_remove(wait->worker, &only->watch);
    wait->touched = false; /* the line has those touches */
    return has_existed;
}

struct line_member *wait_next_member(const struct wait *wait, struct line_member *previous)
{
    if (wait->member != NULL) {
        return previous == NULL ? wait->member : NULL;
    }
    struct watched *next = previous == NULL ? wait->watched : container_of(previous, struct watched, member)->next;
    while (next != NULL && next->line.len == 0) {
        next = next->next;
    }
    return next == NULL ? NULL : &next->member;
}

void wait_rest(struct wait *wait)
{
    const bool may_join = !wait->touched; /* else a turn could hide the partition of that touch */
    for (struct watched *each = wait->watched; each != NULL; each = each->next) {
        if (may_join && each->member.line == NULL && each->member.report.outcome == LINE_EMPTY) {
            (void)line_join(wait->worker, &each->member, each->id, each->line);
            watch_remove(wait->worker, &each->watch);
        }
        if (each->member.line != NULL) {
            line_rest(&each->member);
        }
    }
}

void wait_resume(struct wait *wait)
{
    for (struct watched *each = wait->watched; each != NULL; each = each->next) {
        if (each->member.line != NULL && each->member.report.outcome == LINE_EMPTY) {
            line_resume(&each->member);
        }
        each->member.report.outcome = LINE_UNKNOWN;
    }
}

void wait_begin(struct wait *wait, int64_t ms)
{
    wait->waits = true;
    wait->timer.fire = on_time;
    list_add_tail(&wait->worker->waits, &wait->link);
    worker_timer(&wait->worker->worker, &wait->timer, ms);
}

void wait_cut_short(struct wait *wait)
{
    if (wait->waits) {
        list_remove(&wait->link);
        list_add_tail(&wait->worker->woken, &wait->link);
    }
}

void wait_close(struct wait *wait)
{
    for (struct watched *each = wait->watched; each != NULL; each = each->next) {
        if (each->member.line != NULL) {
            line_leave(&each->member);
        } else {
            watch_remove(wait->worker, &each->watch);
        }
    }
    wait->watched = NULL;
    if (wait->waits) {
        end(wait);
    }
}

void waits_turn_end(struct node_worker *worker)
{
    struct clock *clock = worker->node->clock;
    int64_t until_ns = list_empty(&worker->woken) ? 0 : clock_boot_ns(clock) + LIMIT_WOKEN_MS * 1000000LL;
    for (unsigned n = 0; n < LIMIT_WOKEN && !list_empty(&worker->woken); n++) {
        struct wait *wait = container_of(worker->woken.next, struct wait, link);
        end(wait);
        wait->over(wait);
        n = clock_boot_ns(clock) < until_ns ? n : LIMIT_WOKEN;
    }
    if (!list_empty(&worker->woken)) {
        worker_wake(&worker->worker); /* other work has its turn first */
    }
}

static bool can_be_foretold(struct line_member *member)
{
    return member->report.accepts_foretelling && container_of(member, struct watched, member)->wait->foretold == 0;
}

enum called { CALLED_NOBODY, CALLED_A_LAST_ONE, CALLED_AND_MORE_WAIT /* in each line */ };

/* Consumers at the leader come first in the log. So a worker at another node stops foretelling when a receive was in
 * vain, and starts again when a consumer that was woken by a touch gets a message. */
static bool is_worth_foretelling(const struct node_worker *worker, struct id id, unsigned partition)
{
    return atomic_load(&worker->node->partitions[partition].leader) || !watch_asked_in_vain(worker, id);
}

static enum called call_first(struct node_worker *worker, struct id id, unsigned partition)
{
    size_t len = 0, spares = 0;
    struct list *watches = watches_of(worker, id);
    list_each(link, watches)
    {
        struct consumer_line *line = line_of_watch(container_of(link, struct watch, link), id);
        struct line_member *first = line != NULL && len < LIMIT_LINES ? line_find_member(line, can_be_foretold) : NULL;
        if (first != NULL && is_worth_foretelling(worker, id, partition)) {
            struct wait *wait = container_of(first, struct watched, member)->wait;
            wait->foretold = partition;
            line_foretell(first);
            wait_cut_short(wait);
            len++;
            spares += line_find_member(line, can_be_foretold) != NULL;
        }
    }
    return len == 0 ? CALLED_NOBODY : spares < len ? CALLED_A_LAST_ONE : CALLED_AND_MORE_WAIT;
}

struct foretold {
    struct worker_message message;
    struct id id;
    unsigned partition;
};

static void run_foretold(struct worker *base, struct worker_message *message)
{
    struct foretold *foretold = container_of(message, struct foretold, message);
    (void)call_first(node_worker_of(base), foretold->id, foretold->partition);
    free(foretold);
}

bool waits_foretell(struct node_worker *worker, struct id id, unsigned partition, bool busy)
{
    enum called called = call_first(worker, id, partition);
    struct node_worker *other = called == CALLED_NOBODY ? watch_other_worker(worker, id) : NULL;
    if (other != NULL) {
        struct foretold *foretold = mem_alloc(sizeof *foretold);
        *foretold = (struct foretold){{.run = run_foretold}, id, partition};
        worker_post(&other->worker, &foretold->message);
    }
    return (called == CALLED_AND_MORE_WAIT || (called == CALLED_A_LAST_ONE && busy)) &&
           !watch_asked_in_vain(worker, id);
}

void waits_cut_short(struct node_worker *worker)
{
    list_splice(&worker->woken, &worker->waits);
}
