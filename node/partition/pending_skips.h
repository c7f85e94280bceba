/* The skip commands in the part of a log that is not applied yet. A skip follows the entry that it names, so whoever
 * applies a log must look ahead. */
#ifndef BELFRY_PENDING_SKIPS_H
#define BELFRY_PENDING_SKIPS_H

#include "cluster/raft_group.h"

/* Begins zeroed. */
struct pending_skips {
    struct pending_skip {
        uint64_t at, target; /* the indexes of the skip and of the entry that it names */
    } * list;
    size_t len;
};

void pending_skips_close(struct pending_skips *skips);
/* Call it for each entry that the log gets. As there, an entry replaces those from its index on. */
void pending_skips_note(struct pending_skips *skips, const struct raft_group_entry *entry);
/* Forgets the skips up to this index. */
void pending_skips_trim(struct pending_skips *skips, uint64_t index);
/* The index of the first skip that names this entry, or 0. */
uint64_t pending_skips_find(const struct pending_skips *skips, uint64_t target);
/* The entry that this one skips, or 0. */
uint64_t pending_skips_target(const struct raft_group_entry *entry);

#endif
