/* Checks a data directory without changing its data: `belfry verify --data DIR` (repair.h). */
#include <errno.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/data/data_lock.h"
#include "node/data/invariants.h"
#include "node/data/repair.h"
#include "node/data/repair_inner.h"
#include "node/data/volume.h"
#include "storage/partition_metadata.h"
#include "storage/state_drop.h"
#include "storage/verified_file.h"

static const char *const start_names[] = {[DURABLE_FRESH] = "none",
                                          [DURABLE_CLEAN] = "graceful shutdown",
                                          [DURABLE_KILLED] = "killed",
                                          [DURABLE_CRASHED] = "system crash; checked as of the last checkpoint"};

static void print_partitions(const struct recovery *recovery)
{
    for (unsigned p = 0; p < recovery->partitions; p++) {
        const struct state_partition *metadata = &recovery->books[p];
        (void)printf("partition %u: applied %llu, rows %llu, hash %016llx, log to %llu, term %llu, vote %llu%s\n", p,
                     (unsigned long long)metadata->applied_index, (unsigned long long)partition_metadata_rows(metadata),
                     (unsigned long long)metadata->set_hash, (unsigned long long)recovery->last[p],
                     (unsigned long long)recovery->starts[p].term, (unsigned long long)recovery->starts[p].vote,
                     state_is_tombstone(metadata) ? ", moved to other nodes" : "");
    }
}

/* Returns false, and prints why, if they cannot be checked. */
static bool check_invariants(const struct recovery *recovery, struct buf *broken)
{
    if (!recovery->has_state || recovery->from_log || recovery->status.start == DURABLE_CRASHED) {
        (void)fprintf(stderr, "belfry: cannot check invariants before the log is replayed: start and stop the node\n");
        return false;
    }
    enum err err = invariants_check(recovery->data, recovery->partitions, recovery->last, broken);
    if (err != OK) {
        (void)fprintf(stderr, "belfry: cannot open the state to check invariants: %s\n", err_code(err));
    }
    return err == OK;
}

static int verify_here(const char *data, bool with_invariants)
{
    struct identity identity;
    struct recovery recovery = {0};
    struct buf text = {0};
    enum err err = identity_read(disk_posix(), data, "identity", &identity);
    if (disk_exists(data, RESTORE_MARK) || disk_exists(data, REPAIR_MARK)) {
        (void)printf("damaged\nidentity: a restore or a recovery was interrupted: run it again\n");
        return 1;
    }
    if (err != OK) {
        (void)printf("damaged\nidentity: the file %s/identity is corrupt or missing\n", data);
        return 1;
    }
    if (repair_read_directory(data, &identity, BELIEVE_THE_RUN, &recovery) != OK) {
        return 2;
    }
    if (with_invariants && !damage_any(recovery.damage) && !check_invariants(&recovery, &text)) {
        repair_close_directory(&recovery);
        return 2;
    }
    bool damaged = damage_any(recovery.damage) || text.len > 0;
    (void)printf("%s\n", damaged ? "damaged" : "whole");
    damage_write(recovery.damage, "", &text);
    (void)printf("%.*s", (int)text.len, text.len > 0 ? (const char *)text.ptr : "");
    buf_free(&text);
    (void)printf("last run: %s\nstate: %llu pages\nlog: %llu records\n",
                 recovery.status.restored ? "none since the restore or migration" : start_names[recovery.status.start],
                 (unsigned long long)recovery.tree.pages, (unsigned long long)recovery.records);
    print_partitions(&recovery);
    repair_close_directory(&recovery);
    return damaged ? 1 : 0;
}

int repair_verify(const char *data, bool with_invariants)
{
    int lock = data_lock(data, LOCK_SH), status = 0;
    if (lock < 0) {
        return 2;
    }
    pid_t child = fork();
    if (child == 0) {
        int code = verify_here(data, with_invariants);
        (void)fflush(stdout);
        _exit(code);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    (void)close(lock);
    if (child < 0) {
        (void)fprintf(stderr, "belfry: cannot start a process: %s\n", strerror(errno));
        return 2;
    }
    if (WIFSIGNALED(status) || WEXITSTATUS(status) == 1) {
        (void)verified_file_remove(data); /* the next start must not serve before it has found the same */
    }
    if (WIFSIGNALED(status)) {
        (void)printf("damaged\nstate: reading it crashed (%s)\n", strsignal(WTERMSIG(status)));
        return 1;
    }
    return WEXITSTATUS(status);
}
