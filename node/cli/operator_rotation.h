/* belfry rotation. */
#ifndef BELFRY_OPERATOR_ROTATION_H
#define BELFRY_OPERATOR_ROTATION_H

#include "node/cli/command.h"

int operator_rotation(struct line *line);

#endif
