/* Checks the kinds' invariants in a data directory. */
#include "node/data/invariants.h"

#include <limits.h>

#include "actors/kind.h"
#include "storage/disk.h"
#include "storage/map_size.h"
#include "storage/state.h"
#include "storage/state_drop.h"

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

static enum err check_state(struct state *state, unsigned partitions, struct buf *broken)
{
    struct state_reader *reader;
    TRY(state_reader_new(state, &reader));
    enum err err = state_reader_renew(reader);
    for (unsigned partition = 0; partition < partitions && err == OK; partition++) {
        if (!state_is_tombstone(state_partition(state, partition))) {
            check_partition(state_reader_rows(reader, partition), partition, broken);
        }
    }
    state_reader_free(reader);
    return err;
}

enum err invariants_check(const char *data, unsigned partitions, struct buf *broken)
{
    char path[PATH_MAX];
    struct state *state;
    disk_path(data, "state", path);
    struct state_options options = {
        .dir = path, .partitions = partitions, .map_bytes = map_size_bytes(), .read_only = true};
    TRY(state_open(&options, &state));
    enum err err = check_state(state, partitions, broken);
    state_close(state);
    return err;
}
