/* Checks the kinds' invariants in a data directory. */
#include "node/data/invariants.h"

#include <limits.h>

#include "actors/consistency/consistency.h"
#include "actors/shared/follow_up.h"
#include "node/base/walk.h"
#include "node/data/replay.h"
#include "storage/disk.h"
#include "storage/map_size.h"
#include "storage/state.h"
#include "storage/state_drop.h"
#include "storage/state_overlays.h"

static void check_partition(struct rows *rows, unsigned partition, struct buf *broken)
{
    for (size_t i = 0; kinds[i] != NULL; i++) {
        struct arena arena = {0};
        enum err err = kinds[i]->check == NULL ? OK : kinds[i]->check(rows, &arena);
        arena_close(&arena);
        if (err != OK) {
            buf_printf(broken, "invariants: the rows of %s in partition %u are inconsistent\n", kinds[i]->name,
                       partition);
        }
    }
}

/* ---- across partitions ---- */

enum { PROBLEMS_SHOWN_MAX = 100 }; /* of one check in one partition */

struct stored_view {
    struct cross_view view;
    struct state *state;
    struct state_reader *reader;
    const uint64_t *last_entries;
};

/* A partition with unapplied entries may lack what the others have already seen. */
static struct rows *stored_rows(struct cross_view *view, unsigned partition)
{
    struct stored_view *stored = container_of(view, struct stored_view, view);
    if (partition > view->partitions) {
        return NULL;
    }
    const struct state_partition *metadata = state_applied_metadata(stored->state, partition);
    bool is_current = metadata->applied_index > 0 && metadata->applied_index >= stored->last_entries[partition];
    return is_current && !state_is_tombstone(metadata) ? state_reader_rows(stored->reader, partition) : NULL;
}

static bool is_in_flight(struct cross_view *view, unsigned source, unsigned target)
{
    struct rows *rows = stored_rows(view, source);
    return rows == NULL || follow_ups_are_pending(rows, target);
}

static void check_row(struct cross_view *view, const struct cross_check *check, const struct cross_row *row,
                      struct buf *problem)
{
    struct arena arena = {0};
    view->arena = &arena;
    enum err err = check->check(view, row, problem);
    view->arena = NULL;
    arena_close(&arena);
    if (err != OK) {
        problem->len = 0;
        buf_printf(problem, "a row cannot be checked: %s", err_code(err));
    } else if (problem->len > 0) {
        buf_add_str(problem, " (do not run `belfry recover`: once the upgrade is finished, the running node repairs "
                             "this, or logs what to do)");
    }
}

static enum err check_table(struct cross_view *view, const struct cross_check *check, unsigned partition,
                            struct buf *broken)
{
    struct walk walk = walk_of(stored_rows(view, partition), check->table, BYTES_NONE);
    struct cross_row row = {.partition = partition};
    size_t problems = 0;
    enum err err;
    while ((err = walk_next(&walk, &row.key, &row.value)) == OK) {
        struct buf problem = {0};
        check_row(view, check, &row, &problem);
        if (problem.len > 0 && ++problems <= PROBLEMS_SHOWN_MAX) {
            buf_printf(broken, "invariants: %s in partition %u: %.*s\n", check->name, partition, (int)problem.len,
                       (const char *)problem.ptr);
        }
        buf_free(&problem);
    }
    if (problems > PROBLEMS_SHOWN_MAX) {
        buf_printf(broken, "invariants: %s in partition %u: %zu more\n", check->name, partition,
                   problems - PROBLEMS_SHOWN_MAX);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err check_across(struct cross_view *view, struct buf *broken)
{
    for (unsigned partition = 0; partition <= view->partitions; partition++) {
        for (size_t i = 0; cross_checks[i] != NULL && stored_rows(view, partition) != NULL; i++) {
            TRY(check_table(view, cross_checks[i], partition, broken));
        }
    }
    return OK;
}

static enum err check_state(struct state *state, unsigned partitions, const uint64_t *last_entries, struct buf *broken)
{
    struct state_reader *reader;
    TRY(state_reader_new(state, &reader));
    enum err err = state_reader_renew(reader);
    for (unsigned partition = 0; partition < partitions && err == OK; partition++) {
        if (!state_is_tombstone(state_partition(state, partition))) {
            check_partition(state_reader_rows(reader, partition), partition, broken);
        }
    }
    if (err == OK) {
        struct stored_view stored = {{NULL, partitions - 1, stored_rows, is_in_flight}, state, reader, last_entries};
        err = check_across(&stored.view, broken);
    }
    state_reader_free(reader);
    return err;
}

enum err invariants_check(const char *data, unsigned partitions, const uint64_t *last_entries, struct buf *broken)
{
    char path[PATH_MAX];
    struct state *state;
    disk_path(data, "state", path);
    struct state_options options = {
        .dir = path, .partitions = partitions, .map_bytes = map_size_bytes(), .read_only = true};
    TRY(state_open(&options, &state));
    enum err err = replay_directory(data, partitions, state, &(struct replay_report){0});
    if (err == OK) {
        err = check_state(state, partitions, last_entries, broken);
    }
    state_close(state);
    return err;
}
