/* With REHEARSE, the node acts as if all commands took page faults, so it rehearses them. With REHEARSE=faulty, the bug
 * that fault.c plants in a reducer strikes only in rehearsals. With REHEARSE=sweeps, only the queue's sweeps take
 * faults. */
#include <stdlib.h>
#include <sys/resource.h>

#include "actors/queue/queue.h"
#include "node/exec/reads/cold_reads.h"
#include "node/partition/apply.h"
#include "tests/hooks/hooks.h"

HOOK(apply_command);
HOOK(cold_reads_are_possible);
HOOK(getrusage);
HOOK(run_due_reduce);

static _Thread_local long sweeps;

enum err hooked_run_due_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    sweeps++;
    return real_run_due_reduce(ctx, in, reply);
}

/* Only a rehearsal calls it from another file. */
enum err hooked_apply_command(struct rows *rows, struct state_partition *metadata, unsigned partitions, uint16_t group,
                              const struct apply_entry *entry, struct outcome *out)
{
    preload_begin_rehearsal(entry->payload);
    fault_arm(entry->payload);
    reads_are_ignored = true;
    enum err err = real_apply_command(rows, metadata, partitions, group, entry, out);
    reads_are_ignored = false;
    fault_arm(BYTES_NONE);
    return err;
}

bool hooked_cold_reads_are_possible(const struct node *node)
{
    return getenv("REHEARSE") != NULL || cold_pages_are_simulated() || real_cold_reads_are_possible(node);
}

int hooked_getrusage(__rusage_who_t who, struct rusage *out)
{
    static _Thread_local long calls;
    int result = real_getrusage(who, out);
    const char *mode = getenv("REHEARSE");
    if (who == RUSAGE_THREAD && mode != NULL) {
        out->ru_majflt = strcmp(mode, "sweeps") == 0 ? sweeps : ++calls;
    }
    return result;
}
