/* Durable points: states of the LMDB file that survive a power failure.
 *
 * The state is written without syncs, so after a crash of the operating system its file is any mixture of old and new
 * pages. Every few seconds a helper thread pins the newest commit (a read transaction keeps its pages from being
 * reused), syncs the file, and saves the commit's meta page in the checksummed side file `durable`; then it releases
 * the pin before. After a crash of the operating system the start writes the saved meta page back into the file. The
 * file then shows exactly the pinned commit, and the log is replayed from there. The log is truncated only behind the
 * older of the last two points.
 *
 * The file `running` tells whether the operating system has crashed: it names the boot and the device of the run, and
 * a clean stop removes it. */
#ifndef BELFRY_STORAGE_DURABLE_H
#define BELFRY_STORAGE_DURABLE_H

#include "storage/disk.h"
#include "storage/log_writer.h"
#include "storage/run_identity.h"
#include "storage/state_writer.h"

enum durable_start {
    DURABLE_FRESH,  /* no run before: an empty directory */
    DURABLE_CLEAN,  /* the last run stopped in order */
    DURABLE_KILLED, /* the process died, the OS did not: the file is as it was */
    DURABLE_CRASHED /* the OS went down: the file was taken back to the durable point */
};

/* What the directory says, looked at without changing anything. */
struct durable_status {
    enum durable_start start;
    bool restored; /* a backup was restored here, and no run has begun since: then start is DURABLE_CRASHED */
    bool has_point;
    uint8_t meta[STATE_META_BYTES]; /* of the point */
    uint64_t *applied;              /* of the point, a partition; malloc'd */
    uint64_t state_bytes;           /* how long the state's file was; it never shrinks */
};
/* Errors: ERR_CORRUPT (the side file is damaged; start is right all the same), ERR_IO. */
enum err durable_status(struct disk *disk, const char *dir, unsigned partitions, struct durable_status *out) MUST_USE;
/* Takes a side file apart. Errors: ERR_CORRUPT. */
enum err durable_parse(struct bytes file, unsigned partitions, struct durable_status *out) MUST_USE;
/* After an OS crash, before the state is opened: puts its file back to the point, or erases it when
 * none was ever taken, for the log holds everything then. Errors: ERR_CORRUPT (no state), ERR_IO. */
enum err durable_restore(const char *dir, const struct durable_status *status) MUST_USE;
/* Writes a side file of that name for a pinned and synced state. */
enum err durable_save(struct disk *disk, const char *dir, const char *name, unsigned partitions,
                      const struct state_pin *pin) MUST_USE;
/* The same for a state that nobody changes meanwhile: its file, in dir/state_dir, reaches the disk first. */
enum err durable_save_state(struct disk *disk, const char *dir, const char *state_dir, const char *name,
                            unsigned partitions, struct state *state) MUST_USE;
/* Marks the directory as in use by this run; and, after a last point, as stopped in order. */
enum err durable_mark_running(struct disk *disk, const char *dir) MUST_USE;
enum err durable_mark_clean(struct disk *disk, const char *dir) MUST_USE;
/* The first start goes by the durable point. */
enum err durable_mark_restored(struct disk *disk, const char *dir) MUST_USE;

struct durable; /* the helper thread */

struct durable *durable_new(struct disk *disk, const char *dir, unsigned partitions, int64_t interval_ms,
                            struct state_writer *states, struct log_writer *log);
/* Takes a point now, and waits for it. Unlike the periodic ones, it first flushes all overlays if the disk allows. */
enum err durable_point(struct durable *durable) MUST_USE;
/* Whether a point has failed only for lack of disk space, reader slots or file descriptors: a later one may succeed. */
bool durable_is_postponed(enum err err);
/* The partition's last entry in the newest point. Waits for a point that is being taken. */
uint64_t durable_index(struct durable *durable, unsigned partition);
uint64_t durable_points(const struct durable *durable);
/* The transaction of the newest point. */
uint64_t durable_txn(const struct durable *durable);
/* A sync failed: there will be no further point, and the next start goes back to the last one. */
bool durable_failed(const struct durable *durable);
/* Joins the thread: no further points. */
void durable_stop(struct durable *durable);
/* Is everything in the state part of the last point? After the writers have ended. */
bool durable_covers(const struct durable *durable);
/* Releases the pin; the state must still be open. */
void durable_free(struct durable *durable);

#endif
