/* Holds each password hash back while the file DATA.hashing-paused exists. */
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "node/modules/hashing/hashers.h"
#include "tests/hooks/hooks.h"

HOOK(hashers_run);

static char path[PATH_MAX];

void paused_hashing_init(const char *data)
{
    (void)snprintf(path, sizeof path, "%s.hashing-paused", data);
}

void hooked_hashers_run(struct hashers *hashers, struct hash_job *job)
{
    while (access(path, F_OK) == 0) {
        (void)usleep(2000);
    }
    real_hashers_run(hashers, job);
}
