/* belfry topics redrive-children. */
#ifndef BELFRY_OPERATOR_CHILDREN_H
#define BELFRY_OPERATOR_CHILDREN_H

#include "node/cli/command.h"

int operator_redrive_children(struct line *line);

#endif
