/* Publishes the overlays to readers, and flushes them. */
#include "storage/state_overlays.h"

#include <stdlib.h>

#include "storage/partition_metadata.h"
#include "storage/state_inner.h"

/* ---- sets ---- */

static struct overlay_set *new_set(const struct state *state)
{
    struct overlay_set *set = mem_zalloc(sizeof *set + state->options.partitions * sizeof *set->overlays);
    atomic_init(&set->holders, 1);
    atomic_init(&set->shown_step, state->writer.step - 1);
    return set;
}

void state_release_overlays(struct view_owner *owner)
{
    struct overlay_set *set = owner->overlays;
    owner->overlays = NULL;
    if (set != NULL && atomic_fetch_sub_explicit(&set->holders, 1, memory_order_acq_rel) == 1) {
        for (unsigned p = 0; p < owner->state->options.partitions; p++) {
            overlay_let_go(set->overlays[p]);
        }
        free(set);
    }
}

static void publish(struct state *state, struct overlay_set *set)
{
    CHECK(pthread_mutex_lock(&state->mutex) == 0);
    state->shown = set;
    state->generation++;
    CHECK(pthread_mutex_unlock(&state->mutex) == 0);
    state_release_overlays(&state->writer);
    state->writer.overlays = set;
}

static struct overlay_set *hold_shown(struct state *state)
{
    if (state->shown == NULL) {
        return NULL;
    }
    CHECK(pthread_mutex_lock(&state->mutex) == 0);
    struct overlay_set *set = state->shown;
    if (set != NULL) {
        atomic_fetch_add_explicit(&set->holders, 1, memory_order_relaxed);
    }
    CHECK(pthread_mutex_unlock(&state->mutex) == 0);
    return set;
}

/* If no set was published meanwhile, the transaction is the one below the set, or else the flush that is about to
 * replace the set. In that case the step, which is read last, is the flushed one, and the overlays repeat LMDB's rows.
 */
enum err state_renew_snapshot(struct view_owner *reader)
{
    struct state *state = reader->state;
    for (;;) {
        uint64_t generation = state->generation;
        reader->overlays = hold_shown(state);
        enum err err = state_err_of(mdb_txn_renew(reader->txn));
        if (err != OK || (state->options.read_only && mdb_txn_id(reader->txn) != state->base_txn_id)) {
            state_release_overlays(reader);
            return err;
        }
#ifndef __SANITIZE_THREAD__ /* which has no fences */
        atomic_thread_fence(memory_order_acquire);
#endif
        reader->step = reader->overlays == NULL ? 0 : reader->overlays->shown_step;
        if (state->generation == generation) {
            return OK;
        }
        mdb_txn_reset(reader->txn);
        state_release_overlays(reader);
    }
}

/* ---- changes ---- */

enum err state_begin_overlays(struct state *state)
{
    CHECK(state->writer.txn == NULL);
    if (state->has_base) {
        return OK;
    }
    TRY(state->base == NULL ? reader_table_begin(state, &state->base) : state_err_of(mdb_txn_renew(state->base)));
    state->has_base = true;
    state->bases++;
    state->writer.tree = state_map_tree(state, mdb_txn_id(state->base));
    if (state->options.read_only) { /* another process may have committed since the state was opened */
        state->base_txn_id = mdb_txn_id(state->base);
        TRY(state_load_metadata(state, state->base));
        state_aim_writer(state);
    }
    return OK;
}

void state_end_overlays(struct state *state)
{
    CHECK(state->unshown_len == 0);
    if (state->has_base) {
        mdb_txn_reset(state->base);
        state->has_base = false;
    }
}

struct overlay *state_edit_overlay(struct view *view)
{
    struct state *state = view->owner->state;
    struct view_owner *writer = &state->writer;
    if (!view->is_unshown) {
        CHECK(state->has_base);
        view->is_unshown = true;
        state->unshown[state->unshown_len++] = view->partition;
        if (writer->overlays == NULL) {
            publish(state, new_set(state));
        }
        if (state_overlay_of(view) == NULL) {
            writer->overlays->overlays[view->partition] = overlay_new(writer->step, &state->overlay_bytes);
        }
    }
    return state_overlay_of(view);
}

void state_show(struct state *state)
{
    struct view_owner *writer = &state->writer;
    while (state->unshown_len > 0) {
        struct view *view = &writer->views[state->unshown[--state->unshown_len]];
        writer->sealed.len = 0;
        partition_metadata_pack(&writer->sealed, &state->books[view->partition]);
        state_overlay_metadata(view, buf_bytes(&writer->sealed));
        state_settle_size(view, true);
        view->is_unshown = false;
    }
    if (writer->overlays != NULL) {
        atomic_store_explicit(&writer->overlays->shown_step, writer->step++, memory_order_release);
    }
}

/* ---- flushes ---- */

/* If LMDB disagrees about whether it has the row, a key has gone bad since the reducer's lookup. A put would then leave
 * an outdated row beside the new one, or overwrite another. The metadata row is never looked up. */
static enum err store_row(void *cursor, struct overlay_row row)
{
    MDB_val key = state_val_of(row.key), value = state_val_of(row.value), old;
    if (!overlay_row_is_stored(row)) {
        bool is_metadata = row.key.ptr[ROW_PREFIX_BYTES - 1] == ROW_TABLE_METADATA;
        int rc = mdb_cursor_put(cursor, &key, &value, is_metadata ? 0 : MDB_NOOVERWRITE);
        return rc == MDB_KEYEXIST ? ERR_CORRUPT : state_err_of(rc);
    }
    int rc = mdb_cursor_get(cursor, &key, &old, MDB_SET);
    if (rc != 0) {
        return rc == MDB_NOTFOUND ? ERR_CORRUPT : state_err_of(rc);
    }
    return state_err_of(row.value.len > 0 ? mdb_cursor_put(cursor, &key, &value, MDB_CURRENT)
                                          : mdb_cursor_del(cursor, 0));
}

static enum err store_overlays(struct state *state, MDB_txn *txn, const uint16_t *partitions, size_t len)
{
    MDB_cursor *cursor; /* it ends with the transaction */
    TRY(state_err_of(mdb_cursor_open(txn, state->writer.dbi, &cursor)));
    for (size_t i = 0; i < len; i++) {
        const struct view *view = &state->writer.views[partitions[i]];
        CHECK(state_overlay_of(view) != NULL);
        TRY(state_told(view, overlay_each(state_overlay_of(view), store_row, cursor)));
    }
    return OK;
}

/* NULL: no overlay is left. */
static struct overlay_set *set_without(const struct state *state, const uint16_t *partitions, size_t len)
{
    struct overlay_set *set = new_set(state);
    bool is_empty = true;
    for (unsigned p = 0; p < state->options.partitions; p++) {
        atomic_init(&set->overlays[p], state_overlay_of(&state->writer.views[p]));
    }
    for (size_t i = 0; i < len; i++) {
        set->overlays[partitions[i]] = NULL;
    }
    for (unsigned p = 0; p < state->options.partitions; p++) {
        overlay_hold(set->overlays[p]);
        is_empty &= set->overlays[p] == NULL;
    }
    if (is_empty) {
        free(set);
        return NULL;
    }
    return set;
}

enum err state_flush(struct state *state, const uint16_t *partitions, size_t len)
{
    MDB_txn *txn;
    state_end_overlays(state);
    TRY(state_err_of(mdb_txn_begin(state->env, NULL, 0, &txn)));
    enum err err = store_overlays(state, txn, partitions, len);
    if (err != OK) {
        mdb_txn_abort(txn);
        return err;
    }
    TRY(state_commit_txn(state, txn, partitions, len));
    for (size_t i = 0; i < len; i++) {
        state->committed[partitions[i]] = state->books[partitions[i]];
    }
    publish(state, set_without(state, partitions, len));
    return OK;
}

/* ---- figures ---- */

const struct state_partition *state_applied_metadata(const struct state *state, unsigned partition)
{
    CHECK(partition < state->options.partitions);
    return &state->books[partition];
}

struct overlay_usage state_overlay_usage(const struct state *state, unsigned partition)
{
    const struct overlay *overlay = state_overlay_of(&state->writer.views[partition]);
    return overlay == NULL ? (struct overlay_usage){0} : overlay_usage(overlay);
}

size_t state_overlay_bytes(const struct state *state)
{
    return atomic_load_explicit(&state->overlay_bytes, memory_order_relaxed);
}

uint64_t state_last_txn(const struct state *state)
{
    MDB_envinfo info;
    CHECK(mdb_env_info(state->env, &info) == 0);
    return info.me_last_txnid;
}
