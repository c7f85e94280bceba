/* The entry point of the command line. */
#ifndef BELFRY_COMMAND_MAIN_H
#define BELFRY_COMMAND_MAIN_H

#include "node/cli/command.h"

/* Runs the command that the arguments name: one of `own`, or of the set. Returns the exit status. */
int command_main(const struct command *own, const struct command_set *set, int argc, char **argv);

#endif
