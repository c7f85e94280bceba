/* With HOLD_PRELOADS=FILE, a command that contains the text "<preload>" misses a page in its guarded rehearsal, and
 * each job that loads a command's pages waits for as long as FILE exists. It adds a byte to FILE first. */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/exec/reads/cold_reads.h"
#include "tests/hooks/hooks.h"

HOOK(cold_has_missed);
HOOK(cold_unguard);

static _Thread_local bool has_missed;

void preload_begin_rehearsal(struct bytes payload)
{
    static const char mark[] = "<preload>";
    const char *hold = getenv("HOLD_PRELOADS");
    has_missed = hold != NULL && memmem(payload.ptr, payload.len, mark, sizeof mark - 1) != NULL;
    const int fd = hold != NULL && hook_thread_is("preload") ? open(hold, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (fd < 0) {
        return;
    }
    CHECK(write(fd, "j", 1) == 1 && close(fd) == 0);
    while (access(hold, F_OK) == 0) {
        (void)usleep(2000);
    }
}

bool hooked_cold_has_missed(const struct node_worker *worker, const struct cold_read *read)
{
    return has_missed || real_cold_has_missed(worker, read);
}

void hooked_cold_unguard(struct node_worker *worker, struct cold_read *read)
{
    has_missed = false;
    real_cold_unguard(worker, read);
}
