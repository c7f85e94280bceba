/* The command `belfry import users FILE` (docs/operations/importing-users.md). */
#ifndef BELFRY_IMPORT_USER_IMPORT_H
#define BELFRY_IMPORT_USER_IMPORT_H

#include "node/cli/command.h"

int operator_import_users(struct line *line);

#endif
