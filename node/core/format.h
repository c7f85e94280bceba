/* DIR/format holds the number of a data directory's layout: which files there are, and how the state, the log and the
 * durable point are written. A release raises the number if the release before would misread what it writes. The
 * meaning of commands and rows has a number of its own (actors/versions.h). A binary that does not know the layout's
 * number changes nothing. A release with a new layout rewrites the files only after the cluster's version has risen;
 * until then an operator can go back to the old release. */
#ifndef BELFRY_FORMAT_H
#define BELFRY_FORMAT_H

#include <stddef.h>

#include "node/base/bytes.h"
#include "node/base/err.h"

/* Format 2 adds recycled log segments, and a line in the file `run`. So a directory of format 1 is a valid one of
 * format 2, and only its number changes (node/data/format_upgrade.c). */
enum { FORMAT = 2 };

/* The first layout has no number; its file `identity` tells it apart. `belfry migrate` converts it. */
#define FORMAT_FIRST_RELEASE "belfry at commit 173472af (the first layout, which also called itself 0.1.0)"
/* The folder in DIR where `belfry migrate` builds the new files (node/data/migrate_swap.h). */
#define FORMAT_STAGING "migration"

enum format_age {
    FORMAT_FIRST_LAYOUT,
    FORMAT_HALF_MIGRATED, /* the converted files are verified, but not all of them are in place */
    FORMAT_NUMBERED       /* anything else, also an empty directory; format_check says more */
};
enum format_age format_age(const char *dir);

/* Errors: ERR_NOT_FOUND: the directory has no number, so it is new; ERR_CONFLICT: a newer layout, or one that needs
 * `belfry migrate`; ERR_CORRUPT, ERR_IO. `why` says more. */
enum err format_check(const char *dir, char *why, size_t why_cap) MUST_USE;
/* Whether the directory's number is FORMAT. */
bool format_is_current(const char *dir);
/* Writes FORMAT. Call it before anything of that format is written there. */
enum err format_write(const char *dir) MUST_USE;

#endif
