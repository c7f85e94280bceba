/* The wait of a procedure (procedure_wait). It ends when one of the watched ids is touched, or after a time. */
#ifndef BELFRY_WAIT_H
#define BELFRY_WAIT_H

#include "node/core/node.h"

struct line_entry;  /* actors/services/lines.h */
struct line_member; /* lines.h */
struct watched;     /* opaque */

/* The owner sets its part; all else is 0 at first. */
struct wait {
    /* Set by the owner. */
    struct node_worker *worker;
    void (*over)(struct wait *wait); /* called when the wait is over, at the end of a turn or at its time */
    struct line_member *member;      /* of the stream whose steps these are; else NULL */
    /* An id was touched, or something was applied while the watch began. The owner resets this. */
    bool touched;
    unsigned foretold; /* the partition that is about to touch the id of its line. The owner resets this, too. */
    /* For wait.c only. */
    bool waits;
    struct list link; /* in worker->waits while it waits, in worker->woken when it is over */
    struct timer timer;
    struct watched *watched;
    unsigned watched_len;
};

/* Watches one more id, until wait_close. At most LIMIT_WATCHES. */
void wait_watch(struct wait *wait, struct id id, struct arena *arena);
/* For a step that runs again: if the id is watched already, it counts as the one watched last, and true is returned. */
bool wait_watch_again(struct wait *wait, struct id id);
/* For the id that was watched last (procedure_stand_in_line). */
void wait_stand_in_line(struct wait *wait, struct bytes line);
/* Joins that line now, and begins a check (line_enter). Returns whether the line has existed. */
bool wait_enter_line(struct wait *wait, struct line_entry entry);
/* Before wait_begin: sleeps in its lines, which may set `touched` instead. */
void wait_rest(struct wait *wait);
/* The procedure goes on after a wait, or without one. */
void wait_resume(struct wait *wait);
/* Returns its memberships in lines, one after the other. Begin with NULL; NULL is the end. */
struct line_member *wait_next_member(const struct wait *wait, struct line_member *previous);
void wait_begin(struct wait *wait, int64_t ms);
/* Ends the wait at the end of the turn. */
void wait_cut_short(struct wait *wait);
/* Ends all watches. `over` is not called any more. */
void wait_close(struct wait *wait);

/* ---- for a worker ---- */
/* Continues the procedures whose ids were touched. Call this at the end of a turn. */
void waits_turn_end(struct node_worker *worker);
/* That partition is about to touch the id: the first wait of each line ends at the end of the turn, for LIMIT_LINES
 * lines at most. If this worker has none, another one is told. Returns true if procedures are to spare here: who
 * asked last has got something, and more wait in each of these lines, or somebody else is still `busy` with the thing
 * before. */
bool waits_foretell(struct node_worker *worker, struct id id, unsigned partition, bool busy);
/* Ends all waits at the end of the turn. */
void waits_cut_short(struct node_worker *worker);

#endif
