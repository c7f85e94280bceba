/* Read-ahead below all cursors of the state. LMDB's map has none (MDB_NORDAHEAD), which is right for point reads, but a
 * scan would then wait for one page at a time. The kernel's would not help: rows that are adjacent in key order are
 * scattered over the file.
 *
 * A large value is requested as a whole. A reader that reaches its third leaf in a row, or the third large value in a
 * row within a leaf, is a scan, in either direction. If the next of these is not in memory, the following ones are
 * requested with it, sorted and merged. So a point read fetches no page that it does not need.
 *
 * Read-ahead only fills the page cache. LMDB still does every read, so no result depends on it. */
#ifndef BELFRY_STORAGE_READ_AHEAD_H
#define BELFRY_STORAGE_READ_AHEAD_H

#include "storage/read_ahead_mode.h"
#include "storage/state.h"

void read_ahead_set_mode(struct state_reader *reader, enum read_ahead_mode mode);
/* Turns all read-ahead off while the whole state is known to be in memory. Any thread. */
void read_ahead_set_resident(struct state *state, bool is_resident);
bool read_ahead_is_resident(const struct state *state);

#endif
