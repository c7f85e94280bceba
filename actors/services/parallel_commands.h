/* Sends commands to several partitions concurrently (node/exec/writes/parallel_commands.c). It is for internal
 * commands: they have no preconditions, audit lines or follow-ups to await, and count against no quota. */
#ifndef BELFRY_ACTORS_SERVICES_PARALLEL_COMMANDS_H
#define BELFRY_ACTORS_SERVICES_PARALLEL_COMMANDS_H

#include "actors/procedure.h"

enum { SERVICE_PARALLEL_COMMANDS = SERVICE_ID('p', 'c', 'm', 'd') };

struct parallel_command {
    unsigned partition;
    const void *in;
    enum err err;      /* the result; ERR_TIMEOUT if there was none in time */
    uint64_t index;    /* of the log entry, if it has succeeded */
    struct bytes body; /* of its response, likewise; arena memory */
    uint8_t op;        /* unless 0, it replaces the operation of the list */
};

struct parallel_commands {
    uint8_t kind, op;
    struct bytes key;
    struct parallel_command *list; /* must live as long as the procedure */
    size_t len;
};

/* Before the next step: each command has its result. p->err does not show their failures. */
static inline void procedure_commands(struct procedure *p, struct parallel_commands commands)
{
    procedure_ask(p, SERVICE_PARALLEL_COMMANDS, &commands);
}

#endif
