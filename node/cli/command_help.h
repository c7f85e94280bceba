/* Prints the help of the commands. The manual page, the reference and the shell's completion are made from it. */
#ifndef BELFRY_COMMAND_HELP_H
#define BELFRY_COMMAND_HELP_H

#include "node/cli/command_index.h"

/* belfry --help: each noun once, on one screen. */
void command_help_overview(const struct command_index *index);
/* belfry --help-all: a line for each command and alias. */
void command_help_list(const struct command_index *index);
/* belfry help: that list, and the details of each command. */
void command_help_manual(const struct command_index *index);
/* belfry COMMAND --help */
void command_help_details(const struct command_index *index, const struct command *command);
/* Lists the commands that begin with this noun. */
void command_help_verbs(const struct command_index *index, const char *noun);

#endif
