/* The cluster's time. Everything that lasts is counted in it: leases, delays, retention, sessions.
 *
 * Only boot clocks move this time. No wall clock is read for it, so none can end a lease or delete a message. Every
 * node has an estimate. The nodes regularly tell each other their estimates, and how long the answer took. So
 * each node knows two bounds for the estimate of every other node, however late messages are.
 *
 * - Of the nodes that are sure, the one in the middle is right; of an even number, the slower of the two in the middle.
 *   So a fast boot clock moves nobody else.
 * - A node that is more than a second behind any of them was halted or cut off. It follows at once, because clocks lose
 *   time and do not gain any.
 * - But a majority has granted leases by its time, so it follows no node without which it has continued. When that
 *   node returns, it counts only for the middle value, until it has taken the majority's time.
 * - A node is sure while a majority of the voters answers it. After a start, and after a pause of a second, in which
 *   its boot clock may have jumped, it stamps nothing until a majority has answered.
 * - If no node is sure (after a full stop), a majority continues from the latest time that any of them knows. The time
 *   in which no node ran does not count then, except where machines stayed on: their boot clocks know it. A learner
 *   has no part in that, and waits for a voter that is sure.
 *
 * The caller supplies the clock: boot_ms is this node's boot clock. Any thread. */
#ifndef BELFRY_CLUSTER_TIME_H
#define BELFRY_CLUSTER_TIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct cluster_time;

/* A node's message about its clocks to another node. */
struct clock_word {
    int64_t now_ms;    /* its estimate; 0: it has none */
    int64_t lost_ms;   /* cluster_time_lost_ms */
    int64_t wall_ms;   /* its wall clock, for people and for dates (node/time/dates.h) */
    int64_t sent_ms;   /* its boot clock */
    int64_t answer_ms; /* sent_ms of the receiver's last message; 0: it got none */
    int64_t held_ms;   /* the time since that message came */
    bool agreed;       /* cluster_time_is_agreed */
    bool logged;       /* the estimate comes from the log alone */
};

/* By how much a wall clock is ahead of the cluster's time. */
struct clock_view {
    uint64_t replica;
    int64_t ahead_ms;
};

/* logged_ms is the newest stamp in the log, perhaps a very old one. noted_ms is the time by the boot clock and a note
 * that this node wrote since the machine started. It counts only if no other node knows better, because the boot clock
 * may have jumped since. 0: unknown. For lost_ms see cluster_time_lost_ms. */
struct cluster_time *cluster_time_new(uint64_t replica, int64_t logged_ms, int64_t noted_ms, int64_t lost_ms,
                                      int64_t boot_ms);
void cluster_time_free(struct cluster_time *time);
/* Call this every 100 ms, with the voters of the system partition. */
void cluster_time_set_voters(struct cluster_time *time, const uint64_t *voters, size_t len, int64_t boot_ms);
/* Lets the time begin at now_ms if no node knows any time. The leader of the system partition calls this. */
void cluster_time_begin(struct cluster_time *time, int64_t now_ms, int64_t boot_ms);

/* Then make a message for each other node, and handle the messages that come. */
void cluster_time_say(struct cluster_time *time, uint64_t to, int64_t wall_ms, int64_t boot_ms, struct clock_word *out);
void cluster_time_hear(struct cluster_time *time, uint64_t from, const struct clock_word *word, int64_t boot_ms);

/* In milliseconds; 0: unknown. The value may go back a little. The code that stamps commands makes sure that stamps do
 * not. */
int64_t cluster_time_now(struct cluster_time *time, int64_t boot_ms);
/* Whether a majority has agreed since the start or the last pause. Then the node may stamp commands, and run alarms. */
bool cluster_time_is_agreed(struct cluster_time *time, int64_t boot_ms);
/* Whether that node has agreed too, as far as this one has heard. */
bool cluster_time_agrees_at(struct cluster_time *time, uint64_t replica);
/* The last time at which the cluster continued from its logs, because nobody could know how long it had stood still.
 * Since then dates are late. Each outage raises it, even if the time is not that far yet. 0: never. */
int64_t cluster_time_lost_ms(struct cluster_time *time);
/* Fills in the wall clocks of the voters that are sure, this node's among them. Returns their number. */
size_t cluster_time_walls(struct cluster_time *time, int64_t wall_ms, int64_t boot_ms, struct clock_view *out,
                          size_t cap);
/* The number of voters that is a majority. */
size_t cluster_time_majority(struct cluster_time *time);

#endif
