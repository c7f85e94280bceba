/* Builds a current data directory from one of the first layout, verifies it, and has it swapped in. */
#include "node/data/migrate.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/queue/rows/topic.h"
#include "node/base/clock.h"
#include "node/base/limits.h"
#include "node/core/format.h"
#include "node/core/identity.h"
#include "node/core/sealed.h"
#include "node/crypto/key_file.h"
#include "node/data/migrate_swap.h"
#include "node/data/recovery.h"
#include "node/data/volume.h"
#include "node/migrate/first_layout.h"
#include "storage/map_size.h"

enum { WHY_BYTES = 1024 };

struct migration {
    const char *data;
    char staging[PATH_MAX]; /* where the new files are built */
    struct identity identity;
    struct recovery old;
    struct first_layout conversion;
    enum err row_err; /* the first error of the conversion; later rows are skipped */
    char why[WHY_BYTES];
};

static enum err refuse(struct migration *migration, const char *format, ...) PRINTF_LIKE(2, 3);

static enum err refuse(struct migration *migration, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vsnprintf(migration->why, sizeof migration->why, format, args);
    va_end(args);
    return ERR_CONFLICT;
}

/* ---- reading the old directory ---- */

static void close_recovery(struct recovery *recovery)
{
    if (recovery->damage != NULL) {
        recovery_close(recovery, true);
        damage_free(recovery->damage);
    }
    *recovery = (struct recovery){0};
}

static void on_old_row(void *ctx, unsigned partition, uint8_t table, struct bytes key, struct bytes value)
{
    struct migration *migration = ctx;
    if (migration->row_err == OK) {
        migration->row_err = first_layout_add_row(&migration->conversion, partition, table, key, value);
    }
}

/* Reads and checks the old state and log without changing them. With `convert` it also converts every row. */
static enum err read_old(struct migration *migration, enum recovery_belief belief, bool convert)
{
    unsigned partitions = migration->identity.partitions + 1;
    close_recovery(&migration->old);
    migration->old = (struct recovery){.data = migration->data,
                                       .partitions = partitions,
                                       .damage = damage_new(partitions),
                                       .belief = belief,
                                       .is_first_layout = true,
                                       .row = convert ? on_old_row : NULL,
                                       .ctx = migration};
    if (recovery_run(&migration->old) != OK) {
        return refuse(migration, "%s", migration->old.why);
    }
    return OK;
}

/* After a kill, a node would go back to its durable point if the machine has restarted since. The state file is newer
 * and leaves less to replay, so it is used whenever its checksums, counts and hashes hold. */
static enum err choose_state(struct migration *migration, enum recovery_belief *out)
{
    *out = BELIEVE_THE_FILE;
    TRY(read_old(migration, *out, false));
    if (migration->old.status.start == DURABLE_CLEAN || damage_any(migration->old.damage)) {
        *out = BELIEVE_THE_RUN;
        TRY(read_old(migration, *out, false));
    }
    return OK;
}

static enum err refuse_corruption(struct migration *migration)
{
    struct buf findings = {0};
    if (!damage_any(migration->old.damage)) {
        return OK;
    }
    damage_write(migration->old.damage, "  ", &findings);
    enum err err = refuse(migration,
                          "%.300s fails its checksums or consistency checks. Repair it with `belfry recover` of commit "
                          "173472af, or restore a backup:\n%.*s",
                          migration->data, (int)findings.len - 1, (const char *)findings.ptr);
    buf_free(&findings);
    return err;
}

/* Only the old release can apply its commands: today's reducers take other inputs and draw other ids. Dropping one is
 * no option either, because it may be acknowledged. */
static enum err refuse_unapplied_commands(struct migration *migration)
{
    size_t commands = 0;
    for (unsigned p = 0; p < migration->old.partitions; p++) {
        const struct raft_group_start *start = &migration->old.starts[p];
        for (size_t i = 0; i < start->entries_len; i++) {
            commands += start->entries[i].kind == ENTRY_COMMAND;
        }
    }
    if (commands == 0) {
        return OK;
    }
    return refuse(migration,
                  "the log in %.300s holds writes that are not applied yet (%zu), and only commit 173472af can apply "
                  "them. Start that release on this directory once (in a cluster: with a majority running), wait "
                  "for /readyz, stop it with SIGTERM, and run `belfry migrate` again",
                  migration->data, commands);
}

/* When the old node last wrote to its log; a clean stop does. */
static int64_t last_write_ms(const struct recovery *old)
{
    int64_t now_ms = clock_wall_ms(clock_system());
    int64_t newest_ms = 0;
    struct stat file;
    DIR *dir = disk_open_dir(old->log_dir);
    if (dir == NULL) {
        return 0;
    }
    for (const struct dirent *entry = readdir(dir); entry != NULL; entry = readdir(dir)) {
        if (entry->d_name[0] != '.' && fstatat(dirfd(dir), entry->d_name, &file, 0) == 0) {
            int64_t ms = (file.st_mtim.tv_sec * 1000) + (file.st_mtim.tv_nsec / 1000000);
            newest_ms = ms > newest_ms ? ms : newest_ms;
        }
    }
    (void)closedir(dir);
    return newest_ms < now_ms ? newest_ms : now_ms;
}

/* ---- writing the new one ---- */

static enum err write_state(struct migration *migration, enum recovery_belief belief)
{
    char path[PATH_MAX];
    struct first_layout *conversion = &migration->conversion;
    unsigned partitions = migration->identity.partitions + 1;
    disk_path(migration->staging, "state", path);
    struct state_options options = {.dir = path, .partitions = partitions, .map_bytes = map_size_bytes()};
    TRY(state_open(&options, &conversion->state));
    TRY(state_begin(conversion->state));
    TRY(read_old(migration, belief, true));
    TRY(refuse_corruption(migration));
    TRY(migration->row_err);
    TRY(first_layout_finish(conversion, migration->old.books, partitions, last_write_ms(&migration->old)));
    TRY(durable_save_state(disk_posix(), migration->staging, "state", "durable", partitions, conversion->state));
    return durable_mark_restored(disk_posix(), migration->staging);
}

/* The term and vote stay, and so do the unapplied entries, which are barriers and membership changes. */
static enum err write_group(struct segments *log, uint16_t group, const struct raft_group_start *start)
{
    const struct segment_record vote = {
        .type = RECORD_HARD_STATE, .group = group, .term = start->term, .index = start->vote};
    TRY(segments_begin_group(log, group, start->term, start->applied_index, start->applied_term));
    TRY(segments_add(log, &vote));
    for (size_t i = 0; i < start->entries_len; i++) {
        const struct raft_group_entry *entry = &start->entries[i];
        const struct segment_record record = {.type = RECORD_ENTRY,
                                              .kind = entry->kind,
                                              .group = group,
                                              .index = entry->index,
                                              .term = entry->term,
                                              .payload = entry->payload};
        TRY(segments_add(log, &record));
    }
    return OK;
}

static enum err write_log(const struct migration *migration)
{
    char path[PATH_MAX];
    char why[WHY_BYTES];
    struct segments *log;
    disk_path(migration->staging, "log", path);
    struct segments_options options = {.disk = disk_posix(),
                                       .dir = path,
                                       .groups = migration->old.partitions,
                                       .segment_bytes = (uint64_t)LIMIT_SEGMENT_MIB_MIN << 20};
    TRY(segments_open(&options, NULL, NULL, &log, why, sizeof why));
    enum err err = OK;
    for (unsigned p = 0; p < migration->old.partitions && err == OK; p++) {
        err = write_group(log, (uint16_t)p, &migration->old.starts[p]);
    }
    if (err == OK) {
        err = segments_commit(log);
    }
    segments_close(log);
    return err;
}

static enum err write_small_files(const struct migration *migration)
{
    char path[PATH_MAX];
    disk_path(migration->staging, SEALED_OWN_SECRET, path);
    if (migration->conversion.secrets.len > 0) {
        TRY(key_file_write(path, &migration->conversion.secrets));
    }
    TRY(format_write(migration->staging));
    return identity_write(disk_posix(), migration->staging, "identity", &migration->identity);
}

/* ---- verifying it ---- */

static bool has_same_position(const struct recovery *old, const struct recovery *converted, unsigned partition)
{
    const struct raft_group_start *before = &old->starts[partition];
    const struct raft_group_start *now = &converted->starts[partition];
    return now->applied_index == before->applied_index && now->applied_term == before->applied_term &&
           now->term == before->term && now->vote == before->vote && now->entries_len == before->entries_len;
}

/* A conversion adds index rows and drops none, so every old table must have kept its rows. */
static bool has_all_rows(const struct state_partition *old, const struct state_partition *converted)
{
    for (unsigned table = 1; table < STATE_TABLES; table++) {
        uint64_t rows = converted->counts[table];
        if (table == TABLE_QUEUE_TIME) {
            rows += converted->counts[TABLE_QUEUE_DATE];
        }
        if (rows < old->counts[table]) {
            return false;
        }
    }
    return true;
}

/* Reads the new files back as the start of a node would. */
static enum err verify(struct migration *migration)
{
    unsigned partitions = migration->old.partitions;
    struct recovery converted = {
        .data = migration->staging, .partitions = partitions, .damage = damage_new(partitions)};
    bool good = recovery_run(&converted) == OK && !damage_any(converted.damage);
    for (unsigned p = 0; p < partitions && good; p++) {
        good = has_same_position(&migration->old, &converted, p) &&
               has_all_rows(&migration->old.books[p], &converted.books[p]);
    }
    close_recovery(&converted);
    return good ? OK : refuse(migration, "the converted data does not read back correctly: check the disk");
}

/* ---- the command ---- */

static enum err check_preconditions(struct migration *migration)
{
    const char *data = migration->data;
    char path[PATH_MAX];
    struct stat file;
    disk_path(data, "identity", path);
    TRY(identity_read_first_layout(disk_posix(), data, &migration->identity));
    if (stat(path, &file) == 0 && file.st_uid != geteuid()) {
        return refuse(migration, "%.300s belongs to user %u: run this as that user, or the node cannot open the result",
                      data, (unsigned)file.st_uid);
    }
    if (id_is_none(migration->identity.cluster)) {
        return refuse(migration, "the node of %.300s never joined a cluster and has no data: use an empty directory",
                      data);
    }
    if (disk_exists(data, RESTORE_MARK) || disk_exists(data, "recovered")) {
        return refuse(migration,
                      "a `belfry restore` or `belfry recover` of commit 173472af was interrupted in %.300s: run it "
                      "again with that release first",
                      data);
    }
    return migrate_swap_check(data, migration->why, sizeof migration->why);
}

/* Leaves a verified copy in the staging directory. Only reads the original. */
static enum err stage(struct migration *migration)
{
    enum recovery_belief belief;
    TRY(check_preconditions(migration));
    TRY(choose_state(migration, &belief));
    TRY(refuse_corruption(migration));
    TRY(refuse_unapplied_commands(migration));
    TRY(migrate_swap_discard(migration->data));
    TRY(disk_posix()->make_dir(disk_posix(), migration->staging));
    enum err err = write_state(migration, belief);
    state_close(migration->conversion.state);
    TRY(err);
    TRY(write_log(migration));
    TRY(write_small_files(migration));
    return verify(migration);
}

static void print_failure(const struct migration *migration, enum err err)
{
    if (migration->why[0] != 0) {
        (void)fprintf(stderr, "belfry: %s\n", migration->why);
    } else if (migration->conversion.why[0] != 0) {
        (void)fprintf(stderr, "belfry: %s\n", migration->conversion.why);
    } else if (err == ERR_DISK_FULL) {
        (void)fprintf(stderr, "belfry: %s needs free space for a second copy of its state\n", migration->data);
    } else {
        (void)fprintf(stderr, "belfry: cannot write %s (%s)\n", migration->staging, err_code(err));
    }
    (void)fprintf(stderr, "belfry: nothing was migrated, and the original data is unchanged\n");
}

static bool convert(const char *data)
{
    struct migration *migration = mem_zalloc(sizeof *migration);
    migration->data = data;
    disk_path(data, FORMAT_STAGING, migration->staging);
    enum err err = stage(migration);
    if (err == OK) {
        (void)printf("converted and verified %llu rows in %u partitions\n",
                     (unsigned long long)migration->conversion.rows, migration->old.partitions);
    } else {
        print_failure(migration, err);
        (void)migrate_swap_discard(data);
    }
    close_recovery(&migration->old);
    sodium_memzero(migration, sizeof *migration);
    free(migration);
    return err == OK;
}

static int report_current(const char *data)
{
    char why[WHY_BYTES];
    char path[PATH_MAX];
    if (format_check(data, why, sizeof why) != OK) {
        (void)fprintf(stderr, "belfry: %s\n", why);
        return 1;
    }
    disk_path(data, FORMAT_STAGING, path);
    (void)rmdir(path); /* left empty if the last run was killed just before its end */
    (void)printf("%s has the current format: nothing to do\n", data);
    return 0;
}

static int migrate_locked(const char *data)
{
    enum format_age age = format_age(data);
    if (age == FORMAT_NUMBERED) {
        return report_current(data);
    }
    if (age == FORMAT_FIRST_LAYOUT && !convert(data)) {
        return 1;
    }
    enum err err = migrate_swap(data);
    if (err != OK) {
        (void)fprintf(stderr,
                      "belfry: cannot move the converted files into %s (%s). Nothing is lost: fix the cause and run "
                      "`belfry migrate` again\n",
                      data, err_code(err));
        return 1;
    }
    (void)printf("migrated %s; the original is in %s/%s and can be deleted once the node runs\n", data, data,
                 MIGRATE_ORIGINAL);
    return 0;
}

int migrate_directory(const char *data)
{
    char path[PATH_MAX];
    disk_path(data, "lock", path);
    /* Every release locks this file. A copy of an old directory may lack it. */
    int create = format_age(data) == FORMAT_NUMBERED ? 0 : O_CREAT;
    int lock = open(path, O_RDWR | O_CLOEXEC | create, 0640);
    if (lock < 0 && errno == ENOENT) {
        (void)fprintf(stderr, "belfry: %s is not a data directory: no node has stored anything there\n", data);
        return 1;
    }
    if (lock < 0) {
        (void)fprintf(stderr, "belfry: cannot use %s as a data directory: %s\n", data, strerror(errno));
        return 1;
    }
    int status = 1;
    if (flock(lock, LOCK_EX | LOCK_NB) == 0) {
        status = migrate_locked(data);
    } else {
        (void)fprintf(stderr, "belfry: a node is using %s; stop it first\n", data);
    }
    (void)close(lock);
    return status;
}
