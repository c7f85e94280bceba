/* What the node does with the disk for people's files (storage/file_bytes.h). A few threads share the jobs; those for
 * one file run in order. Each job ends on the worker that it came from. */
#ifndef BELFRY_EXEC_FILE_JOBS_H
#define BELFRY_EXEC_FILE_JOBS_H

#include "node/core/module.h"
#include "node/loop/job_pool.h"
#include "node/modules/files/file_slots.h"

enum file_work {
    FILE_WRITE, /* a part, synced */
    FILE_READ,  /* len bytes */
    FILE_COPY,  /* like FILE_READ, but without the digest */
    FILE_HASH,  /* like FILE_WRITE, but only for the digest */
    FILE_ERASE,
    FILE_LIST, /* the ids of all files */
    FILE_PROBE /* takes an array of struct file_probe, and returns the ids of the files that lack bytes */
};

struct file_probe {
    struct id file;
    uint64_t len;
};

struct file_job {
    struct job io;
    struct node_worker *worker;
    enum file_work work;
    struct id file;
    uint64_t at;
    size_t len;
    bool is_known;           /* FILE_WRITE: the bytes must have this digest, or ERR_CORRUPT and nothing is written */
    struct digest digest;    /* of a part's bytes; else out */
    struct buf bytes;        /* to write, or out */
    uint64_t ticket, origin; /* of the node that asked; 0: this one did */
    struct file_slot slot;   /* optional; released when the job ends, even if nobody waits any more */
    size_t cost;             /* of a job without a slot */
    enum err err;
    /* Runs on the worker. Then the job is freed. NULL: nobody waits any more. */
    void (*then)(struct file_job *job);
    void *data;
};

/* Takes over what->bytes and what->slot. Returns NULL if too many jobs without a slot wait; never for one with a slot,
 * or for FILE_PROBE, of which there is one at a time. */
struct file_job *file_jobs_start(const struct file_job *what) MUST_USE;

extern struct module file_jobs_module;

#endif
