/* Remembers in which runs a single node has taken clients' writes, so that twins can tell which of them has written
 * since their directory was copied (twin_rule.h). The log cannot tell: a copy writes ticks and expiries too.
 *
 * A count rises at each tick after a write. The node keeps the count that each of its last runs with writes has
 * reached, in the file history/writes. That file is not synced, and nothing is erased on its evidence: after a power
 * failure, the only harm is that the other twin may get precedence. */
#ifndef BELFRY_WRITE_MARKS_H
#define BELFRY_WRITE_MARKS_H

#include "cluster/link.h"
#include "node/core/module.h"

/* A call that is marked `is_for_client` has written. Any thread. */
void write_marks_note(struct node *node);
/* Fills in the `writes` of this node's hello. Any thread. */
void write_marks_tell(struct node *node, struct link_hello *own);

/* Appends the file's bytes. */
void write_marks_pack(const struct link_writes *list, unsigned len, struct buf *out);
/* Returns the number of marks. A file that is corrupt, or of a later version, has none. */
unsigned write_marks_unpack(struct bytes file, struct link_writes out[LINK_RUNS]);

extern struct module write_marks_module;

#endif
