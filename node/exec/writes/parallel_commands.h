/* A group of commands that a procedure's step sends concurrently. The commands may outlast the step's wait and the
 * call; the group frees itself when the last one has ended. Everything runs on the call's worker. */
#ifndef BELFRY_EXEC_PARALLEL_COMMANDS_H
#define BELFRY_EXEC_PARALLEL_COMMANDS_H

#include "actors/services/parallel_commands.h"
#include "node/exec/call.h"

struct command_group;

struct command_options {
    bool is_awaited;
    void (*ended)(void *data, enum err err); /* called once, even if the call has ended; may be NULL */
    void *data;
};

/* There must be at least one command. Send each of them, and then call command_group_await. */
struct command_group *command_group_new(struct call *call, const struct parallel_commands *commands);
/* Returns the size of the command in bytes. */
size_t command_group_send(struct command_group *group, size_t number, struct command_options options);
/* The next step runs when the awaited commands have ended, or after this time. */
void command_group_await(struct command_group *group, int64_t wait_ms);

#endif
