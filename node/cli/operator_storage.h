/* Commands that show what accounts store. */
#ifndef BELFRY_OPERATOR_STORAGE_H
#define BELFRY_OPERATOR_STORAGE_H

#include "node/cli/command.h"

int operator_show_account(struct line *line);
int operator_largest_accounts(struct line *line);

#endif
