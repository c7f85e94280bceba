/* Sees to it that this node's disk has the bytes of all files in the partitions that it holds, and no others.
 *
 * The log of files (TABLE_FILE_LOG) says which ones came or went lately. And there are rounds through all files: after
 * the start, after a partition got its state from another node, and then now and again. They find what the log does not
 * tell any more: this node was away for long, or a command did not name bytes that lay there already.
 *
 * This belongs to the first worker. It hands what it finds to node/modules/files/file_backlog.h, and reports whether
 * the node has its files, in all (struct file_status) and for each partition (statuses_has_files): readiness and
 * changes of a group's voters wait for that. node/modules/files/file_partitions.h has the state of each partition. */
#ifndef BELFRY_EXEC_FILE_ROUNDS_H
#define BELFRY_EXEC_FILE_ROUNDS_H

#include "node/core/module.h"

enum file_copy {
    FILE_COPY_UNKNOWN, /* the node is still catching up */
    FILE_COPY_PENDING, /* it is to be fetched, verified or erased, or it is lost, or its partition has left */
    FILE_COPY_SETTLED  /* the disk should hold it */
};
/* Returns the state of this node's copy of a finished upload whose row was read at that shown_seq. First worker. */
enum file_copy file_rounds_copy(struct node *node, struct id file, uint64_t shown_seq);
/* Has the parts of the file that fail their digests fetched from other nodes. First worker. */
void file_rounds_refetch(struct node *node, struct id file);

extern struct module file_rounds_module;

#endif
