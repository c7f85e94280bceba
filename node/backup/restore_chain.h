/* Chooses the base and the increments that a restore takes from a place, and reads them (backup_chain.h). Errors are
 * explained in a `why` of BACKUP_WHY_BYTES. */
#ifndef BELFRY_RESTORE_CHAIN_H
#define BELFRY_RESTORE_CHAIN_H

#include "node/backup/backup_catalog.h"
#include "node/backup/backup_chain.h"

struct restore_chain {
    char base[PATH_MAX];            /* the backup to read first */
    const struct increment *target; /* the last increment to apply; NULL: none */
    const struct backup_where *where;
    const struct secrets *keys;
    struct backup_place *place; /* NULL: the command names one backup */
    struct backup_catalog catalog;
    const struct backup_entry *newest; /* of the chosen cluster */
    struct increment_list list;        /* of that cluster */
    struct increment_list listed;      /* the same, with those that retention has not deleted yet */
    int64_t consistent_ms;             /* the last cut read that has no doubt */
};

/* Lists the place, and sets `base` to its newest backup. Close the chain in any case. */
enum err restore_chain_open(struct restore_chain *chain, const struct backup_where *where, const struct secrets *keys,
                            char *why) MUST_USE;
void restore_chain_close(struct restore_chain *chain);
/* Sets `base` and `target` for where->at_ms, or else for the newest point. */
enum err restore_chain_plan(struct restore_chain *chain, char *why) MUST_USE;
/* Applies the increments to a committed state that holds the base, and compares the set hashes after each. *manifest is
 * the base's, and becomes the target's. files: the folder of uploaded files. */
enum err restore_chain_apply(struct restore_chain *chain, struct state *state, const char *files,
                             struct backup_manifest *manifest, char *why) MUST_USE;
/* Appends the restorable period up to `before_ms` to an error. */
void restore_chain_add_period(const struct restore_chain *chain, int64_t before_ms, char *why);
/* Prints the time that was reached, and warns of a doubt. */
void restore_chain_print(const struct restore_chain *chain, const struct backup_manifest *manifest);
/* Reads every chain with its base, without applying it. Appends a line for each, or its error, to the report. Returns
 * the first error. */
enum err restore_chain_verify(struct restore_chain *chain, struct buf *report) MUST_USE;

#endif
