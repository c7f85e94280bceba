/* The process `belfry scripts`, which the node starts. It runs no program itself: for each job that it gets it starts a
 * process that does (sandbox.h), waits for its end, and says what became of it. */
#ifndef BELFRY_SCRIPTS_RUNNER_H
#define BELFRY_SCRIPTS_RUNNER_H

#include "node/base/bytes.h"

enum { RUNNER_FD = 3 };

/* A message between node and runner, in both directions: its length (4 bytes, of this machine's order), then its bytes.
 * False: the other one is gone, or its message is longer than LIMIT_SCRIPT_INPUT_BYTES. */
bool runner_send(int fd, struct bytes packed) MUST_USE;
bool runner_receive(int fd, struct buf *out) MUST_USE;

/* Carries out jobs from RUNNER_FD until that is closed. */
int runner_main(int argc, char **argv);

#endif
