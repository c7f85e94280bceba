/* The broken parts of the data directory, found at the start or later. With damage a node takes no writes. It
 * answers reads only with ?consistency=local and from whole parts, because nobody can say what the broken part held.
 * This lasts until an operator restores a backup or runs `belfry recover --accept-loss`. Any thread; the struct has
 * its own lock. */
#ifndef BELFRY_DAMAGE_H
#define BELFRY_DAMAGE_H

#include "node/base/bytes.h"
#include "node/base/err.h"

enum damage_part { DAMAGE_IDENTITY, DAMAGE_DURABLE, DAMAGE_STATE, DAMAGE_LOG, DAMAGE_PARTS };

struct damage;

struct damage *damage_new(unsigned partitions);
void damage_free(struct damage *damage);
/* partition -1: the damage is not in a single partition. A finding that is there already is not added again. */
void damage_add(struct damage *damage, enum damage_part part, int partition, const char *text);
bool damage_any(const struct damage *damage);
bool damage_in(const struct damage *damage, enum damage_part part);
/* Whether the rows of this partition can be believed. */
bool damage_spares(const struct damage *damage, unsigned partition);
/* While a start's check of the state is deferred (node/data/deferred_check.h), having no finding proves little. */
void damage_set_unchecked(struct damage *damage, bool is_unchecked);
bool damage_is_unchecked(const struct damage *damage);
/* Whether this run has checked the whole state, and has no finding. A corrupt page can hide a row, so background work
 * that destroys something because a row is missing must wait for this. */
bool damage_is_ruled_out(const struct damage *damage);
/* Writes one line for each finding: "part: text". */
void damage_write(const struct damage *damage, const char *before, struct buf *out);

#endif
