/* Declarations that the files of the state share: state.c (environment, transactions, readers), state_rows.c (the rows
 * of a partition), state_lookup.c (both layers), state_search.c (LMDB's), state_overlays.c (flushes), state_stage.c
 * (slots and the stage), state_pin.c (durable points). No other file includes this one. */
#ifndef BELFRY_STORAGE_STATE_INNER_H
#define BELFRY_STORAGE_STATE_INNER_H

#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>

#include "node/base/arena.h"
#include "storage/overlay.h"
#include "storage/read_ahead_mode.h"
#include "storage/row.h"
#include "storage/state_tree.h"

#define STATE_METADATA_KEY "partition"

enum { STATE_INTACT_KEYS = 512 };

/* The overlays over one LMDB transaction. Each flush publishes a new set. */
struct overlay_set {
    atomic_uint holders;
    _Atomic uint64_t shown_step;          /* one for all partitions, so that a snapshot is of one moment */
    _Atomic(struct overlay *) overlays[]; /* by partition; NULL: none yet */
};

/* One open view of a slot: shared by readers and the writer, told apart by its ops. */
struct view {
    struct rows rows;
    struct view_owner *owner;
    uint16_t partition;
    uint16_t prefix;         /* of its keys: of the slot that is live, or of the stage */
    bool is_unshown;         /* the writer's: changed since state_show */
    uint64_t bytes, written; /* the writer's, with its open transaction (state_sizes.h) */
};

struct committed_size {
    atomic_uint_fast64_t bytes, written;
};

struct view_owner {
    MDB_txn *txn; /* NULL: the writer, outside a transaction */
    MDB_cursor *cursor;
    MDB_cursor *get_cursor; /* a reader's; so a get does not move the cursor of a walk */
    MDB_dbi dbi;
    enum read_ahead_mode read_ahead_mode;
    struct overlay_row copied;     /* the last row of state_lookup_confirm in this snapshot */
    struct read_ahead *read_ahead; /* NULL until it is needed */
    struct state_tree tree;        /* of its snapshot, or of the one below its write transaction */
    struct state *state;
    struct view *views; /* of the live slots, a partition; the writer's: then of the stages */
    uint8_t last_key[ROW_KEY_MAX];
    struct bytes last_opened;         /* where `last_key` came from; only compared */
    struct buf sealed;                /* the value that is being written */
    struct overlay_set *overlays;     /* held; NULL: none */
    struct erased_span *spans;        /* a cache of state_lookup.c */
    struct empty_range *empty_ranges; /* another one, of a reader */
    struct arena lent;                /* with the address sanitizer: copies of the values that a reader has given out */
    uint64_t step;                    /* the last that it sees; the writer's is not shown yet */
    uint64_t intact_keys[STATE_INTACT_KEYS]; /* a cache of state_search.c */
};

struct state {
    MDB_env *env;
    pid_t reader_id;              /* storage/reader_table.h */
    _Atomic(const uint8_t *) map; /* state_map_find */
    atomic_bool is_resident;      /* read_ahead_set_resident */
    struct state_options options;
    char dir[PATH_MAX]; /* options.dir points here: the caller's string may be on its stack */
    struct view_owner writer;
    /* As the writer's views: of the live slots, then of the stages. */
    struct state_partition *books, *committed;
    struct committed_size *sizes;
    /* By partition, without the overlays: of the newest commit, and of the one under way. */
    struct state_size *stored_sizes, *next_sizes;
    struct kill_hint *kill_hint;         /* NULL: none */
    bool *edited;                        /* in this transaction */
    atomic_uint_fast64_t *changed;       /* by partition, then table: state_changed_index */
    uint8_t *slots, *committed_slots;    /* as the row of ROW_SLOTS */
    bool switched;                       /* in this transaction */
    atomic_uint_fast64_t switch_txn;     /* the newest transaction that switched, set before it commits; 0: none */
    pthread_mutex_t mutex;               /* held while `shown` changes, and by a reader that takes it */
    _Atomic(struct overlay_set *) shown; /* the writer's set */
    _Atomic uint64_t generation;         /* counts the changes of `shown` */
    atomic_size_t overlay_bytes;
    uint16_t *unshown; /* the partitions that have changed since state_show */
    size_t unshown_len;
    MDB_txn *base;                 /* the snapshot below the writer's overlays */
    bool has_base;                 /* it is open */
    uint64_t bases;                /* how often it was opened */
    uint64_t base_txn_id;          /* only in a read-only state */
    struct table_cursor **cursors; /* a cache of state_lookup.c */
};

struct state_reader {
    struct view_owner owner;
    bool open;
    struct state *state;
    uint64_t slots_of; /* its views are right as long as this is state->switch_txn */
};

struct state_pin {
    struct state *state;
    MDB_txn *txn;
    uint64_t *applied, bytes;
    uint64_t pages; /* that LMDB had allocated, free ones included */
    uint8_t meta[STATE_META_BYTES];
};

static inline MDB_val state_val_of(struct bytes bytes)
{
    return (MDB_val){bytes.len, (void *)(uintptr_t)bytes.ptr};
}

static inline struct overlay *state_overlay_of(const struct view *view)
{
    return view->owner->overlays == NULL ? NULL : view->owner->overlays->overlays[view->partition];
}

enum err state_load_metadata(struct state *state, MDB_txn *txn);
/* `flushed` names the partitions whose overlays the transaction stores; NULL: it has all of the writer's changes. Tells
 * a full disk from other failures. */
enum err state_commit_txn(struct state *state, MDB_txn *txn, const uint16_t *flushed, size_t flushed_len);
enum err state_err_of(int rc);
/* Whoever meets damage tells it, whatever becomes of the error. */
enum err state_told(const struct view *view, enum err err);
/* A row with its checksum. */
enum err state_get_row(MDB_txn *txn, MDB_dbi dbi, unsigned prefix, uint8_t table, struct bytes key, struct bytes *out);
/* Adds the metadata row to the writer's overlay. */
void state_overlay_metadata(struct view *view, struct bytes packed);
enum err state_put_row(MDB_txn *txn, MDB_dbi dbi, unsigned prefix, uint8_t table, struct bytes key, struct bytes value,
                       uint64_t *out_sum);
enum err state_open_value(MDB_val key, MDB_val raw, struct bytes *out, uint64_t *out_sum);

/* ---- reader_table.c ---- */
/* After an error, state->env may still need closing. */
enum err reader_table_create_env(struct state *state);
void reader_table_close_env(struct state *state);
/* Begins a read transaction. Errors: ERR_OVERLOADED if live readers have all slots. */
enum err reader_table_begin(struct state *state, MDB_txn **out);

/* ---- state_rows.c ---- */
extern const struct rows_ops state_reader_ops, state_writer_ops;
void state_owner_init(struct view_owner *owner, const struct state *state, const struct rows_ops *ops, MDB_dbi dbi,
                      unsigned views);
void state_owner_end(struct view_owner *owner);
enum err state_cursor_of(struct view_owner *owner, MDB_cursor **out);
/* The bookkeeping of what the writer's view shows, to be changed. */
struct state_partition *state_edit(struct view *view);

/* ---- state_lookup.c: keys and values as they are stored; the caller verifies what is found ---- */
enum err state_lookup_get(struct view *view, struct bytes key, struct bytes *out);
/* The first row of the key's table from the key on, or the last one before it. */
enum err state_lookup_seek(struct view *view, struct bytes key, bool is_backward, struct overlay_row *out);
/* Ignores the overlay. */
enum err state_lookup_stored(struct view *view, struct bytes key, struct bytes *out);
/* A reader that copies a partition passes each of LMDB's rows, and the one after them, which may have no key. Returns
 * ERR_CORRUPT if a search would miss one of them. For other readers it does nothing. */
enum err state_lookup_confirm(struct view_owner *owner, struct overlay_row row);
void state_free_table_cursors(struct state *state);

/* ---- state_map.c ---- */
/* Finds the map, unless it is known or the state has no row. For the thread that opens or writes the state. */
void state_map_find(struct state *state);
/* `map` is NULL until it is found. */
struct mapped_file state_map_file(const struct state *state);
/* Returns the tree of a snapshot that has just been opened: two commits later, no meta page names it any more. Should
 * these come first, the result is a newer tree, whose pages the snapshot keeps from reuse too. */
struct state_tree state_map_tree(const struct state *state, uint64_t txn);

/* ---- read_ahead.c ---- */
void read_ahead_visit(struct view_owner *owner, struct bytes key, struct bytes value);
/* Call this for each row that LMDB has found, before its value is touched. */
static inline void read_ahead_row(struct view_owner *owner, struct bytes key, struct bytes value)
{
    if (owner->read_ahead_mode != READ_AHEAD_OFF &&
        !atomic_load_explicit(&owner->state->is_resident, memory_order_relaxed)) {
        read_ahead_visit(owner, key, value);
    }
}

/* ---- state_overlays.c ---- */
/* The overlay of the writer's view, to be changed. */
struct overlay *state_edit_overlay(struct view *view);
/* Opens a reader's transaction, with the overlays and the step that fit it. */
enum err state_renew_snapshot(struct view_owner *reader);
void state_release_overlays(struct view_owner *owner);

/* ---- kill_hint.c: `hint` may be NULL ---- */
void kill_hint_before_commit(struct kill_hint *hint);
void kill_hint_after_commit(struct kill_hint *hint, enum err result);
void kill_hint_free(struct kill_hint *hint);

/* ---- state_sizes.c ---- */
void state_allocate_sizes(struct state *state);
/* After a commit or abort: publishes what the writer's view has counted, or takes it back. */
void state_settle_size(struct view *view, bool committed);
/* Sets next_sizes, for the arguments of state_commit_txn. */
void state_plan_sizes(struct state *state, const uint16_t *flushed, size_t flushed_len);
/* After that commit has succeeded. */
void state_keep_planned_sizes(struct state *state);

/* ---- state_stage.c ---- */
/* Which slots are live, as the transaction sees it. */
enum err state_load_slots(MDB_txn *txn, MDB_dbi dbi, unsigned partitions, uint8_t *out);
/* Points the writer's views at the slots they are to show. */
void state_aim_writer(struct state *state);
/* Before and after a commit or abort: what readers go by, and what was switched is kept or taken back. */
void state_announce_switch(struct state *state);
void state_settle_switch(struct state *state, bool committed);
/* Points the views of a reader just renewed at the slots that are live in its snapshot. */
enum err state_aim_reader(struct state_reader *reader);

#endif
