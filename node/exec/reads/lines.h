/* Lines: wake-one queues of the consumers on a worker that compete for the same messages.
 *
 * If a touch woke every waiting consumer, all but one would read in vain (a thundering herd). So a line has one watch,
 * and a touch gives its first sleeping member a turn, which names the touched partition.
 *
 * Invariant: a touched partition stays in some member's turn, or pending or delayed in the line, until a member that
 * began to check after the touch reports LINE_EMPTY. Whatever else happens to a member (it gets messages, fails,
 * leaves, is blocked, or takes too long) passes its turn on. So the members of one line must be interchangeable: what
 * one cannot get, none can.
 *
 *   sleeping --touch--> has a turn --line_rest--> sleeping (LINE_EMPTY), blocked (LINE_BLOCKED) or active (otherwise)
 *
 * A blocked member is woken by its owner. Some changes unblock all members without naming any, such as a seek. So if no
 * member sleeps, a touch has the one that has been blocked for longest check again.
 *
 * By the invariant, a line knows which partitions may have messages. So a long poll joins before it has read anything,
 * and checks only those. A worker often has just one consumer of a group, who is away while a job runs. So such a line
 * lingers for LINE_LINGER_MS without members, and collects the touches. Every LINE_SWEEP_MS a newcomer checks all
 * partitions: otherwise consumers that always find work in the others would never notice a mistake about one. */
#ifndef BELFRY_EXEC_READS_LINES_H
#define BELFRY_EXEC_READS_LINES_H

#include "actors/services/lines.h"
#include "node/exec/reads/watch.h"

enum {
    LINE_TURN_MS = 250, /* after this time the next member gets the turn too */
    LINE_LINGER_MS = 2000,
    LINE_SWEEP_MS = 30000,
    LINES_LINGERING_MAX = 1024 /* on a worker: then the oldest is closed */
};

struct consumer_line;

enum member_state { MEMBER_ACTIVE, MEMBER_SLEEPING, MEMBER_HAS_TURN, MEMBER_BLOCKED };

/* All zero at first, except for `wake`. */
struct line_member {
    /* The member has got a turn. It must only schedule the check. Members with different functions share no line. */
    void (*wake)(struct line_member *member);
    struct line_report report; /* set by the owner between line_resume and line_rest */
    /* Read-only for the owner. */
    struct consumer_line *line; /* NULL: it is in none */
    enum member_state state;
    struct line_turn turn;
    bool is_foretold; /* from line_foretell until line_rest */
    /* Private. */
    struct list link;
    uint64_t ticket;  /* its place among the sleeping members; 0: the last */
    uint64_t touches; /* of the line, at line_resume */
    uint16_t wins;    /* the same */
    int64_t turn_ms, overdue_ms, resumed_ms;
};

/* The member is active. It must have checked after any earlier touch of the id, or do so now. The name is copied.
 * Returns whether the line has existed. */
bool line_join(struct node_worker *worker, struct line_member *member, struct id id, struct bytes name);
/* In place of line_resume, for a member that has joined without checking. Its turn has what is pending; in a new line,
 * all partitions. It had a watch of its own, which `heard` some touches, and since then has found `checked` empty. */
void line_begin_first_check(struct line_member *member, uint64_t checked, uint64_t heard);
void line_leave(struct line_member *member);
/* The member begins a check, with or without a turn. */
void line_resume(struct line_member *member);
/* The check has ended with member->report. This may call `wake`. */
void line_rest(struct line_member *member);
/* The member's check has found that only `remaining` may have messages, of the partitions in its turn. */
void line_narrow(struct line_member *member, uint64_t remaining);
/* Gives the member's turn to further ones, until `count` have a turn. */
void line_share_turn(struct line_member *member, uint64_t count);
/* The member's command has got messages, or another consumer was faster (line_backoff.h). */
void line_end_race(struct line_member *member, bool has_won);
/* The member asks ahead of the next touch, so the turn for that touch is LINE_PASSED. */
void line_foretell(struct line_member *member);

/* The partitions that may have messages: all that are in a turn, or wait for one. */
uint64_t line_candidates(const struct consumer_line *line);
struct id line_id(const struct consumer_line *line);
/* NULL: the watch is not that of a line for this id. */
struct consumer_line *line_of_watch(struct watch *watch, struct id id);
/* Returns the first member with a turn, or else the first sleeping one, that matches; or NULL. */
struct line_member *line_find_member(struct consumer_line *line, bool (*matches)(struct line_member *member));

extern struct module lines_module;

#endif
