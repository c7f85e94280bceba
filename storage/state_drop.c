/* Makes and recognises tombstones, and erases the rows behind them. */
#include "storage/state_drop.h"

#include "storage/partition_metadata.h"
#include "storage/state_inner.h"

struct state_partition state_tombstone(uint64_t index, uint64_t term)
{
    return (struct state_partition){
        .applied_index = index, .applied_term = term, .installed_index = index, .version = STATE_DROP_VERSION};
}

bool state_is_tombstone(const struct state_partition *metadata)
{
    return metadata->set_hash == 0 && metadata->applied_index > 0 &&
           metadata->installed_index == metadata->applied_index && metadata->version >= STATE_DROP_VERSION &&
           partition_metadata_rows(metadata) == 0;
}

enum err state_drop(struct state *state, unsigned partition, uint64_t index, uint64_t term)
{
    CHECK(partition != 0 && index > 0 && index >= state_applied_index(state, partition));
    struct state_partition tombstone = state_tombstone(index, term);
    return state_stage_switch(state, partition, &tombstone);
}

static uint64_t pages_in_use(const struct state *state)
{
    MDB_stat stat;
    CHECK(mdb_stat(state->writer.txn, state->writer.dbi, &stat) == 0);
    return stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
}

enum err state_drop_erase(struct state *state, unsigned partition, size_t limit, uint64_t *out_freed, bool *out_done)
{
    uint64_t before = pages_in_use(state);
    TRY(state_stage_clear(state, partition, limit, out_done));
    uint64_t after = pages_in_use(state);
    *out_freed = before > after ? (before - after) * STATE_META_BYTES : 0;
    return OK;
}

bool state_has_staged_rows(const struct state *state, unsigned partition)
{
    CHECK(partition < state->options.partitions);
    return partition_metadata_rows(&state->committed[state->options.partitions + partition]) > 0;
}
