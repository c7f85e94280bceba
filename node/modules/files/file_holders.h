/* Which nodes store a file's bytes: the members of its partition's group. Any thread. */
#ifndef BELFRY_FILES_FILE_HOLDERS_H
#define BELFRY_FILES_FILE_HOLDERS_H

#include "node/membership/members.h"

/* Lists none if the id names no data partition, or if this node does not know the members yet. */
void file_holders_list(struct node *node, struct id file, struct holders *out);
bool file_holders_include(const struct holders *holders, uint64_t replica);
bool file_holders_has_voter(const struct holders *holders, uint64_t replica);
/* A positive number by which two nodes can tell whether they know the same voters. */
int64_t file_holders_digest(struct node *node, struct id file);
/* Whether this node stores the file: it has the partition's rows, or is being given them. */
bool file_is_stored_here(struct node *node, struct id file);

#endif
