/* Finds the job that --unique-id, --tenant and --key name. */
#ifndef BELFRY_CLI_JOB_NAME_H
#define BELFRY_CLI_JOB_NAME_H

#include "node/cli/command.h"

/* Whether the line has any of the three options. */
bool job_name_is_given(const struct line *line);
/* Prints the job's message. Returns the exit status. */
int job_name_peek(struct line *line);
/* For a command whose word at `id_word` is a job's id, unless the options name the job: calls `run` with that word
 * filled in. Returns the exit status. */
int job_name_run(struct line *line, unsigned id_word, int (*run)(struct line *line));

#endif
