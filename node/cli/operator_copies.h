/* The command that shows or changes how many nodes hold each partition. */
#ifndef BELFRY_OPERATOR_COPIES_H
#define BELFRY_OPERATOR_COPIES_H

#include "node/cli/command.h"

int operator_copies(struct line *line);

#endif
