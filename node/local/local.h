/* The commands for a cluster on one machine (docs/operations/install.md). */
#ifndef BELFRY_LOCAL_H
#define BELFRY_LOCAL_H

#include "node/cli/command.h"

/* belfry local */
int local_command(struct line *line);
/* belfry drill: replaces this process with the drill's Python program. Returns only if it cannot. */
int local_drill_main(int argc, char **argv);

#endif
