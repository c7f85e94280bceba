/* Decides which history a backup is of. The schedule, the age metric, the alert, retention, restore, verify and the
 * list all decide by this file.
 *
 * A place holds several histories, or *branches*, after a machine was cloned or rolled back, or an earlier point was
 * restored. Time does not show which of them has the users' writes. So the invariant: nothing passes over, counts or
 * deletes a point unless its own history has all of that point, or the operator has named a history.
 *
 * The records of backup_ledger.h decide that, and for a backup without one the notes of node/partition/term_history.h.
 * Where an earlier release has left neither, two points are of different histories if their runs or timelines differ
 * (backup_chain.h), if each is ahead of the other although both had every write, or if the increments of one have
 * another entry where the other ends. Calls block. */
#ifndef BELFRY_BACKUP_BRANCHES_H
#define BELFRY_BACKUP_BRANCHES_H

#include "node/backup/backup_history.h"
#include "node/backup/backup_ledger.h"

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

/* ---- as one history sees a place ---- */

struct branch_viewer {
    const struct backup_ledger *ledger;
    bool has_timeline;    /* otherwise that of its newest chain counts, */
    bool awaits_timeline; /* unless its writer of increments is about to report one */
    uint32_t timeline;
};
struct backup_branches;
/* Sets the `standing` of each entry. Load the ledger after the branches were listed: it lacks the record of an own
 * increment that was made in between. */
enum err backup_branches_judge(struct backup_branches *branches, struct backup_catalog *catalog,
                               struct branch_viewer viewer, char *out_why) MUST_USE;
/* The same without a node: for the history of the chain with this base. */
enum err backup_branches_judge_from(struct backup_catalog *catalog, struct backup_place *place,
                                    const struct secrets *keys, struct id cluster, const char *base,
                                    char *out_why) MUST_USE;

/* ---- all histories of a place ---- */

/* The end of a chain. A chain has several if two histories have extended it. */
struct branch_tip {
    struct backup_history *history;
    struct backup_point point;
    bool is_fork; /* its chain has another tip */
    bool is_head; /* the furthest point of a history */
    /* For backup_branches.c only. */
    bool is_read, has_timeline;
    uint32_t timeline;
    struct backup_ledger *ledger; /* of its base; NULL: not read yet */
};

struct backup_branches {
    struct backup_history *histories; /* one for each cluster */
    size_t histories_len;
    struct branch_tip *tips; /* from the youngest cluster's newest chain back */
    size_t len, heads;
};

/* Lists the tips of a cluster. Unless `where` names that cluster or a chain, it adds those of the cluster's lineage.
 * With where->at_ms, only the increments up to that time count. Close the branches in any case. */
enum err backup_branches_list(struct backup_branches *branches, struct backup_catalog *catalog,
                              struct backup_place *place, const struct secrets *keys, struct id cluster,
                              const struct backup_where *where, char *out_why) MUST_USE;
/* Marks the head of each history. */
enum err backup_branches_find_heads(struct backup_branches *branches, char *out_why) MUST_USE;
void backup_branches_close(struct backup_branches *branches);
struct branch_name backup_branch_name(const struct branch_tip *tip);

/* The end of a tip's chain that only one history has. */
struct branch_part {
    bool exists;
    const struct increment *first; /* NULL: it begins with the base */
};
/* After backup_branches_find_heads: finds what the history of `named` has of the tip, and no other history has. */
enum err backup_branches_find_part(struct backup_branches *branches, struct branch_tip *named, struct branch_tip *tip,
                                   struct branch_part *out, char *out_why) MUST_USE;

/* Finds the cluster that a command means. Errors: ERR_CONFLICT (there are several histories, which standard error
 * lists), and those of backup_catalog_choose_cluster. */
enum err backup_branches_choose(struct backup_catalog *catalog, struct backup_place *place, const struct secrets *keys,
                                const struct backup_where *where, struct id *out, char *out_why) MUST_USE;

#endif
