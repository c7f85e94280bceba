/* Carries out `belfry verify --data DIR` and `belfry recover --data DIR --accept-loss`, for a data directory to which
 * no node writes. */
#ifndef BELFRY_REPAIR_H
#define BELFRY_REPAIR_H

#include <stdbool.h>

#include "node/base/check.h"
#include "node/base/err.h"

/* An empty file: a recovery has lost data, and no chain of increments has begun since. */
#define REPAIR_NEEDS_BACKUP "needs-backup"

/* Reads everything and prints what is broken. Changes nothing. Works in a child process, so even a crash gives an
 * answer. Returns the exit status: 0 whole, 1 damaged, 2 cannot be read. */
int repair_verify(const char *data, bool with_invariants);
/* Makes a damaged directory usable again from its whole parts, and prints what is lost. First it tries three ways that
 * lose nothing: the durable point and the log; the state's file and the log; the whole log. If none works, it keeps
 * every good row and entry. The damaged files stay beside the new ones. If it is interrupted, run it again. Returns the
 * exit status: 0 done, 1 failed. */
int repair_recover(const char *data);

/* Finishes a recovery that was interrupted after its new files began to count. */
enum err repair_finish(const char *data) MUST_USE;

#endif
