/* The bytes of uploaded files. They lie in the folder `files` of the nodes that hold the file's partition, and not in
 * the log, where they would push out what replicas need that lag behind. A part is on the disks of a majority of that
 * partition's voters before a command names it (node/modules/files/file_keep.h). A node that lacks a part gets it from
 * another node, and stores it only if it is a holder. Each part is compared with its digest when it is read.
 *
 * Other threads read and write the disk (node/modules/files/file_jobs.h). All functions run on a worker. */
#ifndef BELFRY_EXEC_FILES_H
#define BELFRY_EXEC_FILES_H

#include "node/core/module.h"

struct file_losses;
/* Any thread. */
struct file_losses *files_losses(const struct node *node);

/* A part that is being read; opaque. */
struct file_read;

/* Reads one part of a file, from this node's disk or from another node. `done` is called once, on this worker; the
 * bytes are borrowed. Errors: ERR_FILE_LOST: every holder has said that it lacks the part; ERR_FILE_UNAVAILABLE: no
 * node that answered has it; ERR_OVERLOADED: it has waited too long for a slot (file_slots.h). NULL: this node has too
 * much to do. */
struct file_read *files_read(struct node_worker *worker, const struct stored_file *file, size_t part,
                             void (*done)(void *data, enum err err, struct bytes bytes), void *data);
/* Like files_read, but succeeds only when the part is on this node's disk. Also ERR_DISK_FULL, ERR_IO. */
struct file_read *files_fetch(struct node_worker *worker, const struct stored_file *file, size_t part,
                              void (*done)(void *data, enum err err, struct bytes bytes), void *data);
/* Like files_read, but it asks no other node. Errors: ERR_NOT_FOUND: the disk gave no good copy; ERR_OVERLOADED. */
struct file_read *files_read_local(struct node_worker *worker, const struct stored_file *file, size_t part,
                                   void (*done)(void *data, enum err err, struct bytes bytes), void *data);

/* A piece of a part that was read and verified before. The checksum dates from then. */
struct file_slice {
    struct id file;
    uint64_t at, checksum;
    uint32_t len;
};
uint64_t files_checksum(struct bytes bytes);
/* Like files_read, but it stores nothing. */
struct file_read *files_read_slice(struct node_worker *worker, const struct file_slice *slice,
                                   void (*done)(void *data, enum err err, struct bytes bytes), void *data);

void files_read_abandon(struct file_read *read);

extern struct module files_module;

#endif
