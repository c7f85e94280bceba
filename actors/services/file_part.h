/* Storing the bytes of an upload (node/modules/files/). */
#ifndef BELFRY_ACTORS_SERVICES_FILE_PART_H
#define BELFRY_ACTORS_SERVICES_FILE_PART_H

#include "actors/procedure.h"

/* A part of a file's bytes, up to LIMIT_FILE_PART_BYTES. */
struct file_part {
    struct id file;
    uint64_t at; /* its place in the file */
    struct bytes bytes;
    struct digest digest; /* out; for struct stored_part */
};

enum { SERVICE_KEEP = SERVICE_ID('k', 'e', 'e', 'p'), SERVICE_CONFIRM_KEPT = SERVICE_ID('k', 'e', 'p', 't') };

/* Before the next step: a majority of the voters of the file's partition has these bytes on disk, synced. They must
 * live as long as the procedure. Errors: ERR_NO_QUORUM, ERR_DISK_FULL, ERR_IO, ERR_OVERLOADED. */
static inline void procedure_keep(struct procedure *p, struct file_part *part)
{
    procedure_ask(p, SERVICE_KEEP, part);
}

/* For the step after the command that names the parts, because the voters may have changed meanwhile. Before the next
 * step: a majority of the present voters has every part that this procedure has kept. Errors: the same. */
static inline void procedure_confirm_kept(struct procedure *p)
{
    procedure_ask(p, SERVICE_CONFIRM_KEPT, NULL);
}

#endif
