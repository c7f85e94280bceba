/* Verifies the digests of stored files, and has corrupt or missing copies fetched again.
 *
 * A mismatch alone proves nothing: the file may be on its way here, or just deleted. A copy is corrupt if the backlog
 * of files has nothing to do for it, it then fails a second time, and its row is still there after that. */
#include "node/modules/scrub/scrub_inner.h"

#include <limits.h>
#include <stdio.h>

#include "actors/files/files.h"
#include "node/base/walk.h"
#include "node/modules/files/file_losses.h"
#include "node/modules/files/files.h"
#include "node/partition/partition.h"
#include "storage/uncached.h"

enum {
    REPAIR_TICKS = 200, /* of 100 ms; then the scrub goes on, and the backlog keeps trying */
    INQUIRY_NS = 1000000000
};

struct scrubbed_file {
    struct id id;
    char name[ID_TEXT_BYTES + 1], path[PATH_MAX];
    uint64_t shown_seq;
};

/* ---- rows ---- */

/* Errors: ERR_NOT_FOUND if this node does not hold the partition. */
static enum err open_snapshot(struct scrub *scrub, unsigned partition)
{
    TRY(state_reader_renew(scrub->reader));
    return partition_is_remote(&scrub->node->partitions[partition]) ? ERR_NOT_FOUND : OK;
}

static enum err find_next(struct rows *rows, const struct scrub_key *after, struct file *out)
{
    struct walk walk = walk_of(rows, TABLE_FILE, BYTES_NONE);
    struct bytes key, packed, last = bytes_of(after->bytes, after->len == sizeof(struct id) ? after->len : 0);
    walk_begin(&walk, last);
    TRY(walk_next(&walk, &key, &packed));
    if (bytes_eq(key, last)) {
        TRY(walk_next(&walk, &key, &packed));
    }
    return field_unpack(file_fields, packed, out);
}

/* Copies the next file's parts, so that no snapshot is open while its bytes are read. An unfinished upload gets none,
 * because nothing promises that this node has them yet; nor does an empty file, which is not on the disk.
 * Errors: ERR_NOT_FOUND at the end of the partition. */
static enum err load_next(struct scrub *scrub, const struct scrub_position *position, struct scrubbed_file *out)
{
    struct file file = {0};
    char dir[PATH_MAX];
    enum err err = open_snapshot(scrub, position->partition);
    if (err == OK) {
        err = find_next(state_reader_rows(scrub->reader, position->partition), &position->key, &file);
    }
    scrub->parts.len = 0;
    if (err == OK && file.size > 0 && !FIELD_HAS(file_fields, &file, struct file, received)) {
        buf_add_bytes(&scrub->parts, file.parts);
    }
    state_reader_reset(scrub->reader);
    TRY(err);
    *out = (struct scrubbed_file){.id = file.id, .shown_seq = atomic_load(&scrub->node->shown_seq)};
    id_format(file.id, out->name);
    disk_path(scrub->node->config.data, "files", dir);
    disk_path(dir, out->name, out->path);
    return OK;
}

/* Errors: ERR_NOT_FOUND if the file was deleted or replaced since load_next. */
static enum err check_row(struct scrub *scrub, struct id id, unsigned partition)
{
    struct file file;
    enum err err = open_snapshot(scrub, partition);
    if (err == OK) {
        err = file_find(state_reader_rows(scrub->reader, partition), id, &file);
    }
    if (err == OK && !bytes_eq(file.parts, buf_bytes(&scrub->parts))) {
        err = ERR_NOT_FOUND;
    }
    state_reader_reset(scrub->reader);
    return err;
}

/* ---- bytes ---- */

static enum err verify_parts(struct scrub *scrub, struct id id, struct uncached_file *file, const char **out_fault)
{
    struct stored_part part;
    struct bytes bytes;
    uint64_t at = 0;
    for (size_t i = 0; i + sizeof part <= scrub->parts.len && *out_fault == NULL; i += sizeof part, at += part.len) {
        if (atomic_load(&scrub->is_stopping)) {
            return ERR_SHUTTING_DOWN;
        }
        memcpy(&part, scrub->parts.ptr + i, sizeof part);
        if (uncached_read(file, at, part.len, &bytes) != OK) {
            *out_fault = "it cannot be read";
            break;
        }
        struct digest digest = digest_of(id_bytes(&id), bytes);
        if (memcmp(&digest, &part.digest, sizeof digest) != 0) {
            *out_fault = bytes.len < part.len ? "it is truncated" : "a part has a wrong digest";
        }
        scrub_count(scrub, bytes.len);
        scrub_throttle(scrub);
    }
    return OK;
}

/* Sets *out_fault to what is wrong with the copy, or to NULL. */
static enum err verify(struct scrub *scrub, const struct scrubbed_file *file, const char **out_fault)
{
    struct uncached_file opened;
    enum err err = uncached_open(file->path, &opened);
    *out_fault = NULL;
    if (err == ERR_NOT_FOUND || err == ERR_IO) {
        *out_fault = err == ERR_NOT_FOUND ? "it is missing" : "it cannot be opened";
        return OK;
    }
    TRY(err);
    err = verify_parts(scrub, file->id, &opened, out_fault);
    uncached_close(&opened);
    return err;
}

/* ---- the backlog ---- */

void scrub_reply_to_inquiry(struct scrub *scrub)
{
    struct scrub_inquiry *inquiry = &scrub->inquiry;
    scrub_lock(scrub);
    if (inquiry->is_open && inquiry->refetch) {
        file_rounds_refetch(scrub->node, inquiry->file);
        inquiry->refetch = false;
    }
    if (inquiry->is_open) {
        inquiry->reply = file_rounds_copy(scrub->node, inquiry->file, inquiry->shown_seq);
        inquiry->is_open = inquiry->reply == FILE_COPY_UNKNOWN;
        CHECK(pthread_cond_signal(&scrub->changed) == 0);
    }
    scrub_unlock(scrub);
}

/* Waits for a tick of the first worker, and for as long as the node is catching up. Errors: ERR_SHUTTING_DOWN. */
static enum err inquire(struct scrub *scrub, const struct scrubbed_file *file, bool refetch, enum file_copy *out)
{
    scrub_lock(scrub);
    scrub->inquiry =
        (struct scrub_inquiry){.is_open = true, .refetch = refetch, .file = file->id, .shown_seq = file->shown_seq};
    while (scrub->inquiry.is_open && !atomic_load(&scrub->is_stopping)) {
        scrub_wait(scrub, INQUIRY_NS);
    }
    *out = scrub->inquiry.reply;
    scrub_unlock(scrub);
    return *out == FILE_COPY_UNKNOWN ? ERR_SHUTTING_DOWN : OK;
}

static bool is_lost(const struct scrub *scrub, const struct scrubbed_file *file)
{
    return file_losses_has(files_losses(scrub->node), file->id);
}

/* Returns whether the disk holds a good copy afterwards. */
static bool repair(struct scrub *scrub, const struct scrubbed_file *file)
{
    enum file_copy copy;
    const char *fault;
    uncached_evict(file->path); /* the backlog reads through the cache, where the file may still look good */
    enum err err = inquire(scrub, file, true, &copy);
    for (int i = 0; i < REPAIR_TICKS && err == OK && copy == FILE_COPY_PENDING && !is_lost(scrub, file); i++) {
        err = inquire(scrub, file, false, &copy);
    }
    return err == OK && verify(scrub, file, &fault) == OK && fault == NULL;
}

/* ---- a file ---- */

static void report_and_repair(struct scrub *scrub, const struct scrubbed_file *file, const char *fault)
{
    struct scrub_record *record = &scrub->record;
    struct log *log = scrub->node->log;
    log_text(log, LOG_ERROR, "scrub found a corrupt file", "file %s: %s", file->name, fault);
    scrub_lock(scrub);
    (void)snprintf(record->finding, sizeof record->finding, "file %s: %s", file->name, fault);
    record->current.corrupt++;
    record->totals.files_corrupt++;
    scrub_unlock(scrub);
    bool repaired = repair(scrub, file);
    if (repaired) {
        log_text(log, LOG_INFO, "scrub repaired a file", "file %s", file->name);
    } else {
        log_text(log, LOG_ERROR, "scrub could not repair a file", "file %s: the node keeps trying", file->name);
    }
    scrub_lock(scrub);
    record->current.repaired += repaired;
    record->totals.files_repaired += repaired;
    scrub->is_unsaved = true;
    scrub_unlock(scrub);
}

static enum err examine_mismatch(struct scrub *scrub, const struct scrubbed_file *file, unsigned partition)
{
    enum file_copy copy;
    const char *fault;
    TRY(inquire(scrub, file, false, &copy));
    if (copy == FILE_COPY_PENDING) {
        bool lost = is_lost(scrub, file); /* reported before, but the pass must not look clean */
        scrub_lock(scrub);
        if (lost) {
            scrub->record.current.corrupt++;
            (void)snprintf(scrub->record.finding, SCRUB_FAULT_BYTES, "file %s: no node has a good copy", file->name);
        }
        scrub_unlock(scrub);
        return OK;
    }
    TRY(verify(scrub, file, &fault));
    enum err err = check_row(scrub, file->id, partition);
    if (err == OK && fault != NULL) {
        report_and_repair(scrub, file, fault);
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

enum err scrub_next_file(struct scrub *scrub, struct scrub_position *position)
{
    struct scrubbed_file file;
    const char *fault;
    if (scrub->reader == NULL) {
        TRY(state_reader_new(scrub->node->state, &scrub->reader));
    }
    enum err err = load_next(scrub, position, &file);
    if (err == ERR_NOT_FOUND) {
        *position = (struct scrub_position){.partition = position->partition + 1};
        return OK;
    }
    TRY(err);
    if (scrub->parts.len > 0) {
        TRY(verify(scrub, &file, &fault));
        TRY(fault == NULL ? OK : examine_mismatch(scrub, &file, position->partition));
        scrub_lock(scrub);
        scrub->record.current.files++;
        scrub_unlock(scrub);
    }
    position->key.len = sizeof file.id.b;
    memcpy(position->key.bytes, file.id.b, sizeof file.id.b);
    return OK;
}
