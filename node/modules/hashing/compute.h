/* Password hashes under way. This node's hashing processes compute them, or those of another node
 * (node/exec/balancing/balance.h chooses). The result depends only on the input. So if there is no answer in time, or
 * the node is lost, the hash goes to another node, and at last to this one. All nodes of a cluster should have the same
 * --argon2-* flags, because each node computes with its own.
 *
 * Everything here belongs to one worker. Passwords are wiped from all buffers here. */
#ifndef BELFRY_COMPUTE_H
#define BELFRY_COMPUTE_H

#include "node/core/module.h"

/* A child process has ended. On the main thread. */
void hashing_reap(struct node *node);

extern struct module hashing_module;

#endif
