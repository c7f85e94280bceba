/* `belfry partitions skip` and `belfry partitions unblock`. */
#ifndef BELFRY_OPERATOR_PARTITIONS_H
#define BELFRY_OPERATOR_PARTITIONS_H

#include "node/cli/command.h"

int operator_partitions_change(struct line *line);

#endif
