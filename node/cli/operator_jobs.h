/* The commands that change the settings of topics and groups, and that list delayed messages. */
#ifndef BELFRY_OPERATOR_JOBS_H
#define BELFRY_OPERATOR_JOBS_H

#include "node/cli/command.h"

/* Sends the line's NAME=VALUE words to the command's path, with its method. Without any, it sends a GET, unless the
 * command only creates. */
int operator_set(struct line *line);
int operator_delayed(struct line *line);

/* Adds the NAME=VALUE words from `first` on to an open JSON object. Returns the exit status. */
int operator_add_settings(struct buf *body, const struct line *line, unsigned first);

#endif
