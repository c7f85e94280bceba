/* The lock of a data directory, for commands that use it while its node does not. */
#ifndef BELFRY_DATA_LOCK_H
#define BELFRY_DATA_LOCK_H

#include <stdbool.h>

/* how: LOCK_SH, LOCK_EX. A healthy node has the lock for itself; a node that is read-only because of damage shares it.
 * Returns the file to close, or -1 after it has said why. */
int data_lock(const char *data, int how);
/* Whether a healthy node has the lock at this moment. */
bool data_is_written(const char *data);

#endif
