/* A community moves from one cluster to another: administrators export it as a list of items, and import that list.
 * moves.md says how ids, times and people are carried over. */
#ifndef BELFRY_ACTORS_MOVES_H
#define BELFRY_ACTORS_MOVES_H

#include "actors/kind.h"

extern const struct kind moves_kind;

/* Never reused. */
enum { KIND_MOVES = 12 };
enum {
    TABLE_MOVE = 140,       /* the community's id where it came from: struct move */
    TABLE_MOVE_SERIAL = 141 /* one row: how many imports have begun in this partition */
};

struct probe; /* actors/hint.h */
struct hint;
enum err probe_space_export(const struct probe *probe, const struct hint *hint);

#endif
