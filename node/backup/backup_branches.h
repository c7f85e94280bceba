/* Tells the histories of one cluster id apart in a place. Restore, verify, the list, retention and the writer of
 * increments all decide by this file.
 *
 * A cloned or rolled-back machine has its original's cluster id, and may write to the same place. Its indexes prove
 * nothing either: a busy clone is soon ahead in every partition. The invariant: one point descends from another only if
 * its log has the other's last entries. A writer that finds that it does not descend from a chain begins a new
 * *timeline* (backup_chain.h). Two writers may also extend one chain before either notices. Such a fork is a failover's
 * if one end descends from the other.
 *
 * So a *branch* is a timeline, or an end of a fork that diverges. Two branches *compete* if each was still written
 * after the other began, and then the operator chooses. Otherwise the later one has replaced the other, as after a
 * rollback. No node deletes another branch than its own. Calls block. */
#ifndef BELFRY_BACKUP_BRANCHES_H
#define BELFRY_BACKUP_BRANCHES_H

#include "node/backup/backup_history.h"

/* Whether a log entry at the index of a partition's state is the one that led to that state. */
bool branch_entry_leads_to(const struct backup_log_entry *entry, const struct state_partition *state);

/* What --chain takes: the name of a base, or "BASE:ID" with the id of an increment that only this branch has. */
struct branch_name {
    char text[BACKUP_NAME_BYTES + sizeof ":0123456789abcdef"];
};
/* increment: 0 for the base alone. */
struct branch_name branch_name_of(const char *base, uint64_t increment);
/* Returns the increment's id, or 0, and leaves the name of the base. */
uint64_t branch_name_split(struct branch_name *name);

enum { BRANCHES_MAX = 32 };
struct backup_branch {
    struct history_chain *chain; /* that has its end */
    const struct increment *end;
    int64_t began_ms, until_ms; /* of its timeline; when it was last known to have every write */
    int64_t forked_ms;          /* its first cut that no other branch of its timeline has; 0: there is no other */
};
struct backup_branches {
    struct backup_branch list[BRANCHES_MAX];
    size_t len;
};

/* Sets the timeline of each chain. */
enum err backup_branches_identify(struct backup_history *history, char *out_why) MUST_USE;
/* Finds the branches that had begun by a time (0: all). The newest chain's comes first. */
enum err backup_branches_find(struct backup_history *history, int64_t at_ms, struct backup_branches *out,
                              char *out_why) MUST_USE;
struct branch_name backup_branch_name(const struct backup_branch *branch);
/* Finds the ends of one chain that diverge, or its only one. They have no period. */
enum err backup_branches_of_chain(struct backup_history *history, struct history_chain *chain,
                                  struct backup_branches *out, char *out_why) MUST_USE;

/* Leaves one branch in the history: that of the increment, if that is not 0, or else the one to restore for the time
 * (0: the newest). It names the others on standard error. Errors: ERR_CONFLICT (branches compete), ERR_NOT_FOUND. */
enum err backup_branches_choose(struct backup_history *history, int64_t at_ms, uint64_t increment,
                                char *out_why) MUST_USE;

#endif
