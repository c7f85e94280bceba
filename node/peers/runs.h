/* Makes sure that only one process runs as a node. If somebody copies a data directory and starts both, two processes
 * would vote as one. If somebody sets a directory back to a snapshot, the node would have forgotten its promises.
 *
 * So each start of a node is a run with a random number. The node writes the number down before it tells anybody, and
 * also names the runs before it. The system partition keeps the newest run of each node. It accepts another run only if
 * that names the kept one as an earlier run. Members refuse links to a run that does not follow the one that they know,
 * and the refused process takes no part in the cluster any more. A refusal names the refuser's run, because the refuser
 * may itself be a member of a cloned cluster: node/membership/twin_rule.h decides which refusals count.
 *
 * A directory that was set back may belong to the newest run, if that run went on after the snapshot. So every ten
 * seconds each node says which entries of the system partition it has, and a node that comes back with fewer is refused
 * too. A snapshot younger than twice that time is noticed by leaders that have led since (raft_group_forgetful).
 *
 * A new run that is not in the log yet is a claim. A node believes one claim for each other node, and exchanges no Raft
 * messages with it (runs_trusts) until the claim is confirmed. For that, all of this must hold:
 * - No earlier run of the node is alive. If one stays alive for a second, the new run is refused for good.
 * - The run started with at least the progress that an earlier run reported (cluster/raft_group_progress.h). A restart
 *   always does, because only synced progress is reported.
 * - Every witness, that is every other node within reach, has named the same run (node/peers/run_reports.h). So of two
 *   runs that start at once, nodes that reach each other confirm the same one.
 * docs/operations/recovery.md names the limits. */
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
/* Whether the system partition, as this node has it, names that run for some node. Any thread. */
bool runs_is_recorded(struct runs *runs, uint64_t run);
/* Appends the runs that this node knows as the newest of any node, 8 bytes each. Any thread. */
void runs_list(struct runs *runs, struct buf *out);
/* That run takes this node for a copy, and so has another history. If it is only a claim, it is refused from now on,
 * and this returns true. */
bool runs_distrust(struct runs *runs, uint64_t run);
/* The present run of that node lacks entries that the node had acknowledged. It is refused from now on. Any thread. */
void runs_forgot(struct runs *runs, uint64_t replica);
/* Whether this node exchanges Raft messages with that run. Any thread. */
bool runs_trusts(struct runs *runs, uint64_t replica, uint64_t run, int64_t now_ms);
/* This node's system partition is, or is not, up to date now. runs_tend calls this. */
void runs_note_current(struct runs *runs, bool is_current, int64_t now_ms);
/* A number that rises whenever a node that was welcome may no longer be. */
unsigned runs_changes(const struct runs *runs);

/* ---- confirming a claim, for node/peers/run_reports.c ---- */

#define RUNS_START_UNKNOWN UINT64_MAX

/* Sums of raft_group_progress over all partitions: at the start of a run, and now. */
struct run_progress {
    uint64_t start, now;
};
/* The run that a node believes of another node. */
struct run_report {
    uint64_t replica, run;
    bool is_confirmed;
    bool is_firsthand; /* the reporter hears that run itself; only then the members below count */
    struct link_hello hello;
    uint64_t start;
};
/* A link of the first worker that is up. */
struct run_link {
    uint64_t replica, run;
};

/* A peer reports its own progress. */
void runs_hear_self(struct runs *runs, const struct link_hello *peer, struct run_progress progress, int64_t now_ms);
/* The node `from` reports on a third node. */
void runs_hear(struct runs *runs, uint64_t from, const struct run_report *report, int64_t now_ms);
/* A peer reports on this node, so it has a claim or a rival to judge. For a second, each tick then has news. */
void runs_hear_of_own(struct runs *runs);
/* Replaces the list of links. */
void runs_link(struct runs *runs, const struct run_link *links, size_t len);
/* Call this every 100 ms. */
void runs_tick(struct runs *runs);
bool runs_has_unconfirmed_claim(struct runs *runs, int64_t now_ms);
/* Confirms the claims that all these witnesses have named. It waits about a second for one that does not answer. */
void runs_confirm(struct runs *runs, const uint64_t *witnesses, size_t len, int64_t now_ms);
/* Calls `each`, under the lock, for every report that this node has to make. Returns true if there is news since the
 * last call. */
bool runs_reports(struct runs *runs, int64_t now_ms, void (*each)(void *ctx, const struct run_report *report),
                  void *ctx);
bool runs_has_news(struct runs *runs);
struct run_progress runs_progress(struct runs *runs);

/* ---- of this node ---- */

/* An empty file in the data directory: the operator has accepted a loss, so members that remember more progress must
 * not take the node for a copy. The node removes it once the system partition has its new run. */
#define RUNS_RECOVERED "loss-accepted"

/* `start` is the sum of raft_group_start_progress over all partitions. Call this before runs_begin. */
void runs_note_start(struct runs *runs, unsigned partitions, uint64_t start);
/* Notes the last entry of the system partition in the log. Call this before runs_begin. */
void runs_note_last_entry(struct runs *runs, uint64_t index);
/* Notes a partition's raft_group_progress. Any thread. */
void runs_note_progress(struct runs *runs, unsigned partition, uint64_t progress);

/* Draws the number of this process's run, and writes it into the file `run` of the data directory. Needs the state.
 * Call this before the node says anything to others. Errors: ERR_IO, ERR_DISK_FULL, ERR_CORRUPT. */
enum err runs_begin(struct node *node, struct link_hello *hello) MUST_USE;
/* The data format has risen to 2: rewrites the file with the election timeout. Only on node.io_thread. */
enum err runs_record_timeout(struct node *node) MUST_USE;
/* The system partition as this node sees it. */
struct runs_view {
    bool is_member, has_leader;
    bool has_others; /* the cluster has other members */
    bool is_current; /* as partition_is_in_contact */
    uint64_t applied;
};
/* Call this regularly on the system partition's worker. Reads the partition's rows. Returns true if *out should be
 * written there (SYSTEM_RUN); *out points to memory that lives as long as the node. */
bool runs_tend(struct node *node, struct rows *rows, const struct runs_view *view, struct run_in *out);

/* A refusal of a process as a copy. */
struct run_refusal {
    uint64_t run;         /* of the refuser */
    bool is_for_lost_log; /* see runs_forgot */
};
/* Whether a `why` of runs_meet calls the peer a copy, and so is final. */
bool runs_names_copy(const char *why);
/* Returns false unless a peer has ended a link with such a refusal. `reason` is that of the link. */
bool runs_read_refusal(const char *reason, struct run_refusal *out) MUST_USE;
void runs_set_copy(struct runs *runs);
/* Whether this directory is a copy or was set back. Then the node takes no part in the cluster. */
bool runs_is_copy(const struct runs *runs);

#endif
