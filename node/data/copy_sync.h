/* Makes a copied data directory durable before its node relies on it.
 *
 * cp and rsync do not sync what they write, and a node syncs only what it writes itself. So a power failure soon after
 * a move could take the log or the state away from under a node that has voted and acknowledged writes. The invariant:
 * before a node's first write, the files that it has found are on the disk.
 *
 * A start that finds its own files syncs nothing. DIR/lock holds the inode and the change time of DIR/identity as of
 * the last sync, and no copy can keep those. It holds the state file's too, which count until the node has written to
 * that file. All this is only a hint: any other content means "sync". */
#ifndef BELFRY_COPY_SYNC_H
#define BELFRY_COPY_SYNC_H

#include "node/base/check.h"
#include "node/base/err.h"

/* Call this while the state is closed: closing a file ends the process's fcntl locks on it, which LMDB uses.
 * is_new: the directory has had no run, so there is nothing to sync. Errors: ERR_IO (out_why names the directory). */
enum err copy_sync_run(const char *data, int lock_fd, bool is_new, char *out_why, size_t why_cap) MUST_USE;

#endif
