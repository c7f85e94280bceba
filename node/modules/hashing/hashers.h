/* The processes that hash passwords. Each runs `belfry hash` and speaks to the node over a socket pair. They hash one
 * password for each core at a time.
 *
 * Argon2id maps and unmaps 7 MiB. Inside the node's process this would hold the lock of the address space again and
 * again, at the lowest priority, and reads would wait for it: beside sign-ups their p99 was 11 times that of an idle
 * node. With processes it is about the same as on an idle node (bench/run sign_ups). A process keeps that memory until
 * it has had no job for a second (hash_memory.h). A process starts when a hash first needs it, and again after it has
 * died. If it cannot start, the hash waits for one that runs. The processes end with the node.
 *
 * Each core has two processes. The first yields to all other programs (SCHED_IDLE); beside a program that never rests
 * it gets at most 0.3 % of a core. Its priority cannot be raised then, because only root may take a process out of that
 * class. So when a hash has had almost no CPU time for LIMIT_HASH_STARVED_MS, the second process, with a slightly
 * lowered priority (nice), computes the same hash. It also computes the following ones: at least 16, and until the
 * first process has finished its own.
 *
 * An imported hash may need 128 MiB, which a small node cannot give to each of these processes. So one further process
 * computes all imported hashes of over 32 MiB, one at a time. It has the lowered priority, and so needs no second. */
#ifndef BELFRY_CRYPTO_HASHERS_H
#define BELFRY_CRYPTO_HASHERS_H

#include "node/crypto/password.h"

struct hashers;

struct hashers *hashers_new(unsigned count, const struct password_cost *cost);
void hashers_free(struct hashers *hashers);
/* Call this on SIGCHLD: it collects processes that died while they had no job. */
void hashers_reap(struct hashers *hashers);

/* One job for a process. hashers_run blocks; at most `count` threads may call it at a time. */
struct hash_job {
    bool verify;
    char phc[LIMIT_PHC_BYTES]; /* a hashed password: given for verify, else the result */
    uint32_t password_len;
    uint8_t password[1024];
    /* results */
    enum err err;
    bool matches, rehash;
    /* set by hashers_run */
    struct password_cost cost;
};
void hashers_run(struct hashers *hashers, struct hash_job *job);

/* The main function of `belfry hash`: carries out jobs from file descriptor 3 until that is closed. */
int hasher_main(int argc, char **argv);

#endif
