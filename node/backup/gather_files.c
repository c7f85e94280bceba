/* Fetches the uploaded files that a gathered backup's rows name, part by part, from any node that has them. */
#include <stdio.h>

#include "actors/files/files.h"
#include "node/backup/gather_inner.h"
#include "node/base/clock.h"

/* In gather->files, each followed by its parts. */
struct noted_file {
    struct id id;
    uint32_t partition, parts;
    bool is_unfinished; /* a restore lets such an upload expire, so it may lack bytes */
};

enum part_result {
    PART_FOUND,
    PART_DELETED, /* after the snapshot */
    PART_LOST,    /* no holder has a good copy */
    PART_UNKNOWN  /* a holder that may have it did not answer */
};

enum err gather_note_file(struct gather *gather, unsigned partition, struct bytes row)
{
    struct file file = {0};
    TRY(field_unpack(file_fields, row, &file));
    const struct noted_file noted = {.id = file.id,
                                     .partition = partition,
                                     .parts = (uint32_t)(file.parts.len / sizeof(struct stored_part)),
                                     .is_unfinished = FILE_HAS(&file, received)};
    buf_add(&gather->files, &noted, sizeof noted);
    buf_add(&gather->files, file.parts.ptr, noted.parts * sizeof(struct stored_part));
    return OK;
}

static bool is_good(struct id file, const struct stored_part *part, const struct backup_answer *answer)
{
    if (answer->err != OK || answer->bytes.len != part->len) {
        return false;
    }
    struct digest digest = digest_of(id_bytes(&file), answer->bytes);
    return memcmp(&digest, &part->digest, sizeof digest) == 0;
}

/* Silence proves nothing: a part is lost only if every voter of its partition says so, or, without a quorum, every one
 * that is left. The node that has the part is asked first from then on. */
static enum part_result ask_nodes(struct gather *gather, struct backup_ask ask, const struct stored_part *part,
                                  struct bytes *out)
{
    struct gather_source *source = &gather->sources[ask.partition];
    struct backup_answer answer;
    struct backup_replica replica;
    int64_t lacking = 0, voters = 1;
    bool is_deleted = false;
    for (struct bytes answers = backup_client_ask(&gather->client, ask); backup_answer_next(&answers, &answer);) {
        if (is_good(ask.file, part, &answer)) {
            source->replica = (uint64_t)answer.replica;
            *out = answer.bytes;
            return PART_FOUND;
        }
        is_deleted = is_deleted || answer.is_deleted;
        if ((answer.err == OK || answer.err == ERR_NOT_FOUND) && backup_replica_next(&answer.replicas, &replica)) {
            lacking += replica.votes;
            voters = source->is_fresh && replica.voters > voters ? replica.voters : voters;
        }
    }
    if (is_deleted) {
        return PART_DELETED;
    }
    return ask.to == 0 && lacking >= voters ? PART_LOST : PART_UNKNOWN;
}

/* *out is valid until the next request. */
static enum part_result fetch_part(struct gather *gather, const struct noted_file *file, uint64_t at,
                                   const struct stored_part *part, struct bytes *out)
{
    const struct gather_source *source = &gather->sources[file->partition];
    int64_t began_ms = clock_boot_ms(clock_system());
    struct backup_ask ask = {.op = BACKUP_FILE,
                             .to = (int64_t)source->replica,
                             .wait_ms = GATHER_WAIT_MS,
                             .partition = file->partition,
                             .file = file->id,
                             .at = (int64_t)at,
                             .len = part->len,
                             .index = (int64_t)source->metadata.applied_index};
    enum part_result result = ask_nodes(gather, ask, part, out);
    ask.to = 0;
    for (bool retries = true; result == PART_UNKNOWN && retries;) {
        result = ask_nodes(gather, ask, part, out);
        retries = result == PART_UNKNOWN && !file->is_unfinished && gather_may_retry(gather, began_ms);
    }
    return result;
}

static enum err fail(struct gather *gather, const struct noted_file *file)
{
    char id[ID_TEXT_BYTES + 1] = "";
    id_format(file->id, id);
    (void)snprintf(gather->why, sizeof gather->why,
                   "no backup was made: no reachable node has the uploaded file %s of partition %u. Check the nodes "
                   "with belfry nodes, and back up again",
                   id, file->partition);
    return ERR_FILE_UNAVAILABLE;
}

static enum err copy_file(struct gather *gather, const struct noted_file *file, const uint8_t *parts,
                          const struct backup_sink *sink, bool *out_is_lost)
{
    uint64_t at = 0;
    for (size_t i = 0; i < file->parts; i++) {
        struct stored_part part;
        struct bytes bytes = BYTES_NONE;
        memcpy(&part, parts + i * sizeof part, sizeof part);
        enum part_result result = fetch_part(gather, file, at, &part, &bytes);
        if (result == PART_FOUND) {
            gather_note_progress(gather);
            TRY(sink->file(sink->ctx, file->id, at, bytes));
        } else if (result == PART_DELETED || file->is_unfinished) {
            *out_is_lost = false;
            return OK;
        } else if (result == PART_LOST) {
            *out_is_lost = true;
        } else {
            return fail(gather, file);
        }
        at += part.len;
    }
    return OK;
}

enum err gather_files(struct gather *gather, const struct backup_sink *sink, uint64_t *out_lost)
{
    *out_lost = 0;
    for (size_t at = 0; at < gather->files.len;) {
        struct noted_file file;
        bool is_lost = false;
        memcpy(&file, gather->files.ptr + at, sizeof file);
        at += sizeof file;
        TRY(copy_file(gather, &file, gather->files.ptr + at, sink, &is_lost));
        at += file.parts * sizeof(struct stored_part);
        *out_lost += is_lost;
    }
    return OK;
}
