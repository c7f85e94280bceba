/* Makes sure that only one process runs as a node. If somebody copies a data directory and starts both, two processes
 * would vote as one. If somebody sets a directory back to a snapshot, the node would have forgotten its promises.
 *
 * So each start of a node is a run with a random number. The node writes the number down before it tells anybody, and
 * also names the runs before it. The system partition keeps the newest run of each node. It accepts another run only if
 * that names the kept one as an earlier run. Members refuse links to a run that does not follow the one that they know,
 * and the refused process takes no part in the cluster any more.
 *
 * A directory that was set back may belong to the newest run, if that run went on after the snapshot. So every ten
 * seconds each node says which entries of the system partition it has, and a node that comes back with fewer is refused
 * too. A snapshot younger than twice that time is noticed by leaders that have led since (raft_group_forgetful).
 *
 * Until a new run is in the log, members believe the run that came first, and tell each other (node/peers/detour.h). Of
 * two runs that start at the same time they believe the one with the lower number. Until they have told each other,
 * each run may vote and acknowledge entries at another member. If the run that gets into the log lacks entries that
 * the other one has acknowledged, a leader finds it forgetful, and so both are refused. */
#ifndef BELFRY_RUNS_H
#define BELFRY_RUNS_H

#include "cluster/link.h"
#include "node/core/node.h"

struct run_in; /* actors/system/system.h */
struct runs;
struct runs *runs_new(void);
void runs_free(struct runs *runs);

/* ---- what is known of others ---- */

/* The system partition's row for that node: its newest run, how many runs it had, and the entries that it has at
 * least. */
void runs_learn(struct runs *runs, uint64_t replica, uint64_t run, uint64_t number, uint64_t holds);
/* Whether a peer really is the node that it says. Errors: ERR_FORBIDDEN, with the reason in `why`
 * (LINK_REASON_BYTES). */
enum err runs_meet(struct runs *runs, const struct link_hello *peer, int64_t now_ms, char *why) MUST_USE;
/* The present run of that node lacks entries that the node had acknowledged. It is refused from now on. Any thread. */
void runs_forgot(struct runs *runs, uint64_t replica);
/* Another member has a link to that run of a node. */
void runs_hear(struct runs *runs, uint64_t replica, uint64_t run, int64_t now_ms);
/* A number that rises whenever a node that was welcome may no longer be. */
unsigned runs_changes(const struct runs *runs);

/* ---- of this node ---- */

/* Draws the number of this process's run, and writes it into the file `run` of the data directory. Needs the state.
 * Call this before the node says anything to others. Errors: ERR_IO, ERR_DISK_FULL, ERR_CORRUPT. */
enum err runs_begin(struct node *node, struct link_hello *hello) MUST_USE;
/* The system partition as this node sees it. */
struct runs_view {
    bool is_member, has_leader;
    bool has_others; /* the cluster has other members */
    uint64_t applied;
};
/* Call this regularly on the system partition's worker. Reads the partition's rows. Returns true if *out should be
 * written there (SYSTEM_RUN); *out points to memory that lives as long as the node. */
bool runs_tend(struct node *node, struct rows *rows, const struct runs_view *view, struct run_in *out);
/* A peer ended a link, with this reason. */
void runs_refused(struct node *node, const char *reason);
/* Whether this directory is a copy or was set back. Then the node takes no part in the cluster. */
bool runs_is_copy(const struct runs *runs);

#endif
