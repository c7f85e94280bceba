/* The files whose bytes on this node's disk must be fetched, verified or erased. It works on many at a time, retries
 * what fails, and decides when a file is lost. It belongs to the first worker. */
#ifndef BELFRY_EXEC_FILE_BACKLOG_H
#define BELFRY_EXEC_FILE_BACKLOG_H

#include "node/modules/files/file_partitions.h"

struct file_backlog;
struct file_backlog *file_backlog_new(const struct file_partitions *partitions);
/* Abandons the reads under way, and starts no more. */
void file_backlog_stop(struct file_backlog *backlog);
void file_backlog_free(struct file_backlog *backlog);

/* The disk lacks some of this file's bytes. */
void file_backlog_add_missing(struct file_backlog *backlog, struct id file);
/* Verifies the file's digests, or erases its bytes if they are unwanted. */
void file_backlog_add_changed(struct file_backlog *backlog, struct id file);
bool file_backlog_has(const struct file_backlog *backlog, struct id file);
/* The partition has left: gives up the work on its files, and leaves their bytes alone. */
void file_backlog_drop(struct file_backlog *backlog, unsigned partition);
/* Starts what is due, and logs new losses. Call it after adding, and every 100 ms. It renews the worker's snapshot. */
void file_backlog_run(struct file_backlog *backlog);
/* Files that were found missing up to that time count as overdue until they are stored, deleted or lost. Partition 0
 * stands for all, here and in file_backlog_counts. */
void file_backlog_mark_overdue(struct file_backlog *backlog, unsigned partition, int64_t until_ms);

struct file_backlog_counts {
    size_t entries;     /* files with any work to be done */
    size_t queued;      /* waiting for their first attempt, or for a free slot */
    size_t missing;     /* not on this disk, and not known to be lost */
    size_t overdue;     /* of the missing ones */
    size_t unreachable; /* of the overdue ones: no node that answered has them */
    size_t lost;        /* no holder has them */
};
struct file_backlog_counts file_backlog_counts(const struct file_backlog *backlog, unsigned partition);

#endif
