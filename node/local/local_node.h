/* One process of a cluster on this machine: starts it, and finds it again by its data directory. */
#ifndef BELFRY_LOCAL_NODE_H
#define BELFRY_LOCAL_NODE_H

#include <limits.h>
#include <sys/types.h>

#include "node/base/bytes.h"

struct local_node {
    char data[PATH_MAX - 64]; /* its log is in DATA.log, and its standard error in DATA.err */
    pid_t child;              /* the process that local_node_start began; 0: none, or it has ended */
    off_t log_start;          /* the size of its log before that process began */
};

/* Runs `arguments` in a session of its own, so that Ctrl-C does not reach it. Unless `detach`, it gets SIGTERM when
 * this process ends. Returns false, and says why, if it cannot. */
bool local_node_start(struct local_node *node, char *const *arguments, bool detach);
/* Whether the child has ended since the last call. *out_status is that of waitpid. */
bool local_node_reap(struct local_node *node, int *out_status);
/* The process that serves the data directory, whoever started it; 0: none. */
pid_t local_node_pid(const struct local_node *node);
/* The ports of its listeners on localhost, from its command line; *out_sqs_port is 0 without that facade. Returns false
 * if it does not run, or `belfry local` has not started it. */
bool local_node_ports(const struct local_node *node, unsigned *out_port, unsigned *out_sqs_port);
/* Appends the settings that the user gave the running node after --, each with a zero byte. */
void local_node_settings(const struct local_node *node, struct buf *out);
/* Whether no process has the data directory open any more. */
bool local_node_has_stopped(struct local_node *node);
/* Replaces *out with the response's body. Returns the status, or 0 if the node does not respond. */
int local_node_get(const struct local_node *node, const char *path, struct buf *out);
/* The size of its log; 0 without one. */
off_t local_node_log_bytes(const struct local_node *node);
/* Copies the last lines of its standard error, or else of its log, to this process's standard error. */
void local_node_print_errors(const struct local_node *node);

#endif
