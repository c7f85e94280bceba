/* People's own programs: uploading, trying and reading them, and what came of their runs (scripts.md). What other kinds
 * need of them is in actors/parcels/script.h. */
#ifndef BELFRY_ACTORS_SCRIPTS_H
#define BELFRY_ACTORS_SCRIPTS_H

#include "actors/parcels/script.h"

extern const struct kind scripts_kind;
extern const struct table scripts_tables[];

#endif
