/* The commands for accounts that take more than a fixed request. */
#ifndef BELFRY_OPERATOR_ACCOUNTS_H
#define BELFRY_OPERATOR_ACCOUNTS_H

#include "node/cli/command.h"
#include "node/cli/operator_table.h"

extern const struct column delegation_columns[];

int operator_disable_account(struct line *line);

#endif
