#include "storage/backup.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zstd.h>

#include "node/base/progress_line.h"
#include "storage/partition_metadata.h"
#include "storage/read_ahead.h"
#include "storage/row.h"

enum {
    CHUNK = 64 * 1024,              /* plaintext bytes */
    INCREMENT_CHUNK = CHUNK - 1024, /* bytes before compression */
    ZSTD_LEVEL = 1,
    SEALED = CHUNK + crypto_secretstream_xchacha20poly1305_ABYTES,
    HEADER = crypto_secretstream_xchacha20poly1305_HEADERBYTES,
    MAGIC = 8,
    MARK_ROW = 'R',
    MARK_FILE = 'F',
    MARK_LACKING = 'L',
    MARK_END = 'E',
    MARK_ENTRY = 'N',
    MARK_CLEAR = 'C',
    ENTRY_HEAD = 1 + 2 + 1 + 1 + 8 + 8 + 4, /* mark, partition, kind, skipped, index, term, length */
    ROW_HEAD = 1 + 2 + 1 + 2 + 4,           /* mark, partition, table, length of key, of value */
    FILE_HEAD = 1 + 16 + 8 + 4,             /* mark, id, place in the file, length */
    FILE_PART = 1 << 20,
    PARTITIONS_MAX = 4096,
    VALUE_MAX = 64 << 20
};
/* A backup has no use for the system partition's installed_index, and earlier releases ignore it. With this bit, it
 * carries the manifest's doubt in the next three bits, and its record_index in the rest. */
#define RECORD_INDEX_FLAG (1ULL << 62)
#define DOUBT_UNIT (1ULL << 59)
#define TOMBSTONE_OFFSET UINT64_MAX
static const char magic[] = "BLFRYBK3";
static const char partial_magic[] = "BLFRYBP1";
static const char increment_magic[] = "BLFRYBI1";
static const char first_layout_magic[] = "BLFRYBK2"; /* commit 173472af: a shorter manifest, and no files */
_Static_assert(ZSTD_COMPRESSBOUND(INCREMENT_CHUNK) <= CHUNK, "a frame fits into a chunk");
_Static_assert(BACKUP_KEY_BYTES == crypto_secretstream_xchacha20poly1305_KEYBYTES, "the key is secretstream's");

const char *backup_doubt_text(enum backup_doubt doubt)
{
    return doubt == BACKUP_DOUBT_LOG
               ? "may lack the last writes: its node's log could not be replayed"
               : "may lack acknowledged writes, and may be inconsistent across partitions: its node was stopped, "
                 "behind or without a quorum, or a partition was halted";
}

/* ---- progress ---- */

struct backup_progress {
    const char *action;
    const struct backup_manifest *manifest;
    uint64_t rows, bytes;
};

/* Counts a row, or a part of a file. The manifest has the number of rows, but not their size. */
static void note_progress(struct backup_progress *progress, uint64_t rows, size_t bytes)
{
    enum { MIB = 1 << 20 };
    uint64_t mib_before = progress->bytes / MIB, rows_total = 0;
    progress->rows += rows;
    progress->bytes += bytes;
    if (progress->bytes / MIB == mib_before || progress->manifest->link.id != 0 || !progress_line_is_due()) {
        return;
    }
    for (unsigned p = 0; p < progress->manifest->partitions; p++) {
        rows_total += partition_metadata_rows(&progress->manifest->books[p]);
    }
    progress_line("%s the backup: %llu of %llu rows, %llu MiB", progress->action, (unsigned long long)progress->rows,
                  (unsigned long long)rows_total, (unsigned long long)progress->bytes / MIB);
}

/* ---- what a backup must hold ---- */

/* Counts a row of a partition. */
static void count(struct state_partition *seen, unsigned partition, uint8_t table, struct bytes key, struct bytes value)
{
    uint8_t raw[ROW_KEY_MAX];
    size_t len = row_key(raw, partition, table, key);
    seen[partition].counts[table]++;
    seen[partition].set_hash += row_sum(bytes_of(raw, len), value);
}

/* Whether the file has the partition's rows. In `seen`, an applied index marks a partition that was cleared. */
static bool has_rows(const struct backup_manifest *manifest, const struct state_partition *seen, unsigned partition)
{
    return manifest->link.id == 0 || seen[partition].applied_index != 0;
}

static void count_clear(struct state_partition *seen, unsigned partition)
{
    seen[partition] = (struct state_partition){.applied_index = 1};
}

/* Whether the rows counted are those that the manifest says. */
static bool is_complete(const struct backup_manifest *manifest, const struct state_partition *seen)
{
    for (unsigned p = 0; p < manifest->partitions; p++) {
        if (!has_rows(manifest, seen, p)) {
            continue;
        }
        if (seen[p].set_hash != manifest->books[p].set_hash ||
            memcmp(seen[p].counts, manifest->books[p].counts, sizeof seen[p].counts) != 0) {
            return false;
        }
    }
    return true;
}

/* ---- writing ---- */

struct writer {
    FILE *file;
    crypto_secretstream_xchacha20poly1305_state stream;
    const char *magic;
    struct buf plain; /* not yet sealed, less than a chunk */
    ZSTD_CCtx *zstd;  /* NULL: it is no increment */
    enum err err;
    unsigned partition;
    struct state_partition *seen; /* counts and set hashes of the rows written */
    struct backup_progress progress;
};

static enum err err_of_errno(void)
{
    return errno == ENOSPC || errno == EDQUOT ? ERR_DISK_FULL : ERR_IO;
}

static void put(struct writer *writer, const void *data, size_t len)
{
    if (writer->err == OK && fwrite(data, 1, len, writer->file) != len) {
        writer->err = err_of_errno();
    }
}

static void seal_chunk(struct writer *writer, struct bytes chunk, bool last)
{
    uint8_t sealed[SEALED], frame[CHUNK];
    unsigned long long sealed_len;
    uint8_t tag = last ? crypto_secretstream_xchacha20poly1305_TAG_FINAL : 0;
    if (writer->zstd != NULL) {
        chunk = bytes_of(frame, ZSTD_compressCCtx(writer->zstd, frame, sizeof frame, chunk.ptr, chunk.len, ZSTD_LEVEL));
        CHECK(!ZSTD_isError(chunk.len));
    }
    CHECK(crypto_secretstream_xchacha20poly1305_push(&writer->stream, sealed, &sealed_len, chunk.ptr, chunk.len,
                                                     (const uint8_t *)writer->magic, MAGIC, tag) == 0);
    uint32_t length = (uint32_t)sealed_len;
    put(writer, &length, sizeof length);
    put(writer, sealed, length);
}

static void add(struct writer *writer, const void *data, size_t len)
{
    size_t chunk = writer->zstd != NULL ? INCREMENT_CHUNK : CHUNK, sealed = 0;
    buf_add(&writer->plain, data, len);
    for (; writer->plain.len - sealed > chunk; sealed += chunk) {
        seal_chunk(writer, bytes_of(writer->plain.ptr + sealed, chunk), false);
    }
    if (sealed > 0) {
        writer->plain.len -= sealed;
        memmove(writer->plain.ptr, writer->plain.ptr + sealed, writer->plain.len);
    }
}

static void add_text(struct writer *writer, const char *text)
{
    uint8_t len = (uint8_t)strlen(text);
    add(writer, &len, sizeof len);
    add(writer, text, len);
}

static void add_link(struct writer *writer, const struct backup_link *link)
{
    const uint64_t numbers[] = {link->id, link->parent_id, link->number, (uint64_t)link->base_ms, link->version};
    const int64_t times[] = {link->interval_ms, link->idle_from_ms, link->idle_until_ms};
    add(writer, numbers, sizeof numbers);
    add(writer, times, sizeof times);
    add_text(writer, link->release);
    add_text(writer, link->doubt);
}

static void add_manifest(struct writer *writer, const struct backup_manifest *manifest)
{
    uint32_t partitions = manifest->partitions;
    add(writer, &partitions, sizeof partitions);
    add(writer, &manifest->cluster, sizeof manifest->cluster);
    add(writer, &manifest->node, sizeof manifest->node);
    add(writer, &manifest->created_ms, sizeof manifest->created_ms);
    add(writer, &manifest->complete_ms, sizeof manifest->complete_ms);
    add(writer, &manifest->secrets, sizeof manifest->secrets);
    for (unsigned p = 0; p < partitions; p++) {
        struct buf metadata = {0};
        struct state_partition book = manifest->books[p];
        if (p == 0 && (manifest->record_index != 0 || manifest->doubt != BACKUP_DOUBT_NONE)) {
            book.installed_index = RECORD_INDEX_FLAG | manifest->doubt * DOUBT_UNIT | manifest->record_index;
        }
        partition_metadata_pack(&metadata, &book);
        uint16_t length = (uint16_t)metadata.len;
        add(writer, &length, sizeof length);
        add(writer, metadata.ptr, metadata.len);
        buf_free(&metadata);
    }
}

static enum err add_row(void *ctx, uint8_t table, struct bytes key, struct bytes value)
{
    struct writer *writer = ctx;
    uint8_t head[ROW_HEAD] = {MARK_ROW};
    uint16_t partition = (uint16_t)writer->partition, key_len = (uint16_t)key.len;
    uint32_t value_len = (uint32_t)value.len;
    memcpy(head + 1, &partition, 2);
    head[3] = table;
    memcpy(head + 4, &key_len, 2);
    memcpy(head + 6, &value_len, 4);
    add(writer, head, sizeof head);
    add(writer, key.ptr, key.len);
    add(writer, value.ptr, value.len);
    count(writer->seen, writer->partition, table, key, value);
    note_progress(&writer->progress, 1, key.len + value.len);
    return writer->err;
}

static void add_file_part(struct writer *writer, struct id file, uint64_t at, struct bytes part)
{
    uint8_t head[FILE_HEAD] = {MARK_FILE};
    uint32_t len = (uint32_t)part.len;
    memcpy(head + 1, file.b, sizeof file.b);
    memcpy(head + 17, &at, 8);
    memcpy(head + 25, &len, 4);
    add(writer, head, sizeof head);
    add(writer, part.ptr, part.len);
    note_progress(&writer->progress, 0, part.len);
}

static void begin_stream(struct writer *writer, const uint8_t *key, const struct backup_manifest *manifest)
{
    uint8_t header[HEADER];
    CHECK(crypto_secretstream_xchacha20poly1305_init_push(&writer->stream, header, key) == 0);
    writer->magic = manifest->is_partial ? partial_magic : magic;
    if (manifest->link.id != 0) {
        writer->magic = increment_magic;
        writer->zstd = ZSTD_createCCtx();
        CHECK(writer->zstd != NULL);
    }
    put(writer, writer->magic, MAGIC);
    put(writer, header, sizeof header);
    add_manifest(writer, manifest);
    if (manifest->link.id != 0) {
        add_link(writer, &manifest->link);
    }
}

static enum err end_stream(struct writer *writer, const struct backup_manifest *manifest)
{
    TRY(manifest->confirm == NULL ? OK : manifest->confirm(manifest->confirm_ctx));
    uint8_t mark = MARK_LACKING;
    if (manifest->files_lacking > 0) {
        add(writer, &mark, sizeof mark);
        add(writer, &manifest->files_lacking, sizeof manifest->files_lacking);
    }
    mark = MARK_END;
    add(writer, &mark, sizeof mark);
    seal_chunk(writer, buf_bytes(&writer->plain), true);
    return writer->err;
}

static enum err write_rows(struct writer *writer, struct state_reader *reader, const uint8_t *key,
                           struct backup_manifest *manifest)
{
    TRY(reader == manifest->snapshot ? OK : state_reader_renew(reader));
    read_ahead_set_mode(reader, READ_AHEAD_PACED);
    manifest->books = mem_zalloc(manifest->partitions * sizeof *manifest->books);
    for (unsigned p = 0; p < manifest->partitions; p++) {
        TRY(state_reader_partition(reader, p, &manifest->books[p]));
    }
    begin_stream(writer, key, manifest);
    for (unsigned p = 0; p < manifest->partitions; p++) {
        writer->partition = p;
        TRY(state_reader_scan(reader, p, add_row, writer));
    }
    return OK;
}

static enum err write_state(struct writer *writer, struct state *state, const uint8_t *key,
                            struct backup_manifest *manifest)
{
    struct state_reader *reader = manifest->snapshot;
    TRY(reader != NULL ? OK : state_reader_new(state, &reader));
    enum err err = write_rows(writer, reader, key, manifest);
    if (reader != manifest->snapshot) {
        state_reader_free(reader);
    }
    return err;
}

static enum err add_fed_row(void *ctx, unsigned partition, uint8_t table, struct bytes key, struct bytes value)
{
    struct writer *writer = ctx;
    if (key.len > ROW_KEY_MAX - ROW_PREFIX_BYTES) {
        return ERR_CORRUPT;
    }
    writer->partition = partition;
    return add_row(writer, table, key, value);
}

static enum err add_fed_part(void *ctx, struct id file, uint64_t at, struct bytes part)
{
    struct writer *writer = ctx;
    add_file_part(writer, file, at, part);
    return writer->err;
}

static enum err add_fed_tombstone(void *ctx, struct id file)
{
    return add_fed_part(ctx, file, TOMBSTONE_OFFSET, BYTES_NONE);
}

static enum err add_fed_entry(void *ctx, unsigned partition, const struct backup_log_entry *entry)
{
    struct writer *writer = ctx;
    uint8_t head[ENTRY_HEAD] = {MARK_ENTRY, (uint8_t)partition, (uint8_t)(partition >> 8), entry->kind,
                                entry->is_skipped};
    uint32_t len = (uint32_t)entry->payload.len;
    memcpy(head + 5, &entry->index, 8);
    memcpy(head + 13, &entry->term, 8);
    memcpy(head + 21, &len, 4);
    add(writer, head, sizeof head);
    add(writer, entry->payload.ptr, len);
    return writer->err;
}

static enum err add_fed_clear(void *ctx, unsigned partition)
{
    struct writer *writer = ctx;
    const uint8_t record[] = {MARK_CLEAR, (uint8_t)partition, (uint8_t)(partition >> 8)};
    add(writer, record, sizeof record);
    count_clear(writer->seen, partition);
    return writer->err;
}

static enum err write_contents(struct writer *writer, struct state *state, const uint8_t *key,
                               struct backup_manifest *manifest)
{
    const struct backup_feed *feed = manifest->feed;
    const struct backup_sink sink = {.row = add_fed_row,
                                     .file = add_fed_part,
                                     .entry = add_fed_entry,
                                     .clear = add_fed_clear,
                                     .tombstone = add_fed_tombstone,
                                     .ctx = writer};
    if (feed == NULL || feed->rows == NULL) {
        TRY(write_state(writer, state, key, manifest));
    } else {
        begin_stream(writer, key, manifest);
        for (unsigned p = 0; p < manifest->partitions; p++) {
            TRY(backup_lacks(manifest, p) ? OK : feed->rows(feed->ctx, p, &sink));
        }
    }
    TRY(is_complete(manifest, writer->seen) ? OK : ERR_CORRUPT);
    return feed == NULL ? OK : feed->files(feed->ctx, &sink, &manifest->files_lacking);
}

enum err backup_send(FILE *file, const uint8_t *key, struct state *state, struct backup_manifest *manifest)
{
    struct writer writer = {.file = file,
                            .seen = mem_zalloc(manifest->partitions * sizeof *writer.seen),
                            .progress = {.action = "writing", .manifest = manifest}};
    enum err err = write_contents(&writer, state, key, manifest);
    err = err == OK ? end_stream(&writer, manifest) : err;
    if (err == OK && fflush(file) != 0) {
        err = err_of_errno();
    }
    buf_free(&writer.plain);
    free(writer.seen);
    (void)ZSTD_freeCCtx(writer.zstd);
    return err;
}

/* ---- reading ---- */

struct reader {
    FILE *file;
    crypto_secretstream_xchacha20poly1305_state stream;
    const struct secrets *keys; /* NULL once the first chunk has shown which of them is the backup's */
    uint8_t header[HEADER];
    struct buf plain;  /* opened, not yet taken */
    size_t taken;      /* of it */
    bool last;         /* the chunk tagged FINAL was opened */
    const char *magic; /* as in the file; every chunk authenticates it */
    const char *why;
    struct backup_progress progress;
};

static enum err damaged(struct reader *reader, const char *why)
{
    reader->why = why;
    return ERR_CORRUPT;
}

static bool decrypt(struct reader *reader, struct bytes sealed)
{
    uint8_t tag;
    unsigned long long len;
    uint8_t *to = buf_room(&reader->plain, CHUNK);
    if (crypto_secretstream_xchacha20poly1305_pull(&reader->stream, to, &len, &tag, sealed.ptr, sealed.len,
                                                   (const uint8_t *)reader->magic, MAGIC) != 0) {
        return false;
    }
    reader->plain.len += (size_t)len;
    reader->last = tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL;
    return true;
}

/* The file does not name its key, so each is tried. */
static bool decrypt_first(struct reader *reader, struct bytes sealed)
{
    const struct secrets *keys = reader->keys;
    reader->keys = NULL;
    for (unsigned i = 0; i < keys->len; i++) {
        if (crypto_secretstream_xchacha20poly1305_init_pull(&reader->stream, reader->header, keys->list[i]) == 0 &&
            decrypt(reader, sealed)) {
            return true;
        }
    }
    return false;
}

/* Replaces the frame that begins at `at` of the plain text with its content. */
static enum err decompress(struct reader *reader, size_t at)
{
    uint8_t content[INCREMENT_CHUNK];
    size_t len = ZSTD_decompress(content, sizeof content, reader->plain.ptr + at, reader->plain.len - at);
    if (ZSTD_isError(len)) {
        return damaged(reader, "it cannot be decompressed");
    }
    reader->plain.len = at;
    buf_add(&reader->plain, content, len);
    return OK;
}

static enum err open_chunk(struct reader *reader)
{
    uint8_t sealed[SEALED];
    uint32_t length;
    if (reader->last) {
        return damaged(reader, "it ends within a record");
    }
    if (fread(&length, 1, sizeof length, reader->file) != sizeof length || length > sizeof sealed ||
        length < crypto_secretstream_xchacha20poly1305_ABYTES || fread(sealed, 1, length, reader->file) != length) {
        return ferror(reader->file) ? ERR_IO : damaged(reader, "it is truncated or corrupt");
    }
    if (reader->taken > 0) {
        memmove(reader->plain.ptr, reader->plain.ptr + reader->taken, reader->plain.len - reader->taken);
        reader->plain.len -= reader->taken;
        reader->taken = 0;
    }
    size_t at = reader->plain.len;
    struct bytes chunk = bytes_of(sealed, length);
    bool is_authentic = reader->keys != NULL ? decrypt_first(reader, chunk) : decrypt(reader, chunk);
    if (!is_authentic) {
        return damaged(reader, "it is corrupt, or the key is wrong");
    }
    return reader->magic == increment_magic ? decompress(reader, at) : OK;
}

/* The next len bytes; good until the next call. */
static enum err take(struct reader *reader, size_t len, const uint8_t **out)
{
    while (reader->plain.len - reader->taken < len) {
        TRY(open_chunk(reader));
    }
    *out = reader->plain.ptr + reader->taken;
    reader->taken += len;
    return OK;
}

static enum err take_into(struct reader *reader, void *to, size_t len)
{
    const uint8_t *from;
    TRY(take(reader, len, &from));
    memcpy(to, from, len);
    return OK;
}

static enum err read_first_layout_metadata(struct reader *reader, struct backup_manifest *out)
{
    out->is_first_layout = true;
    out->books = mem_zalloc(out->partitions * sizeof *out->books);
    for (unsigned p = 0; p < out->partitions; p++) {
        const uint8_t *metadata;
        TRY(take(reader, FIRST_LAYOUT_METADATA_BYTES, &metadata));
        TRY(partition_metadata_unpack_first_layout(bytes_of(metadata, FIRST_LAYOUT_METADATA_BYTES), &out->books[p]));
    }
    return OK;
}

/* `out` is zeroed. */
static enum err read_text(struct reader *reader, char *out, size_t cap)
{
    uint8_t len;
    TRY(take_into(reader, &len, sizeof len));
    return len < cap ? take_into(reader, out, len) : damaged(reader, "its manifest is corrupt");
}

static enum err read_link(struct reader *reader, struct backup_link *out)
{
    uint64_t numbers[5];
    TRY(take_into(reader, numbers, sizeof numbers));
    *out = (struct backup_link){numbers[0], numbers[1], numbers[2], (int64_t)numbers[3], numbers[4]};
    TRY(take_into(reader, &out->interval_ms, sizeof out->interval_ms));
    TRY(take_into(reader, &out->idle_from_ms, sizeof out->idle_from_ms));
    TRY(take_into(reader, &out->idle_until_ms, sizeof out->idle_until_ms));
    TRY(read_text(reader, out->release, sizeof out->release));
    TRY(read_text(reader, out->doubt, sizeof out->doubt));
    return out->id != 0 ? OK : damaged(reader, "its manifest is corrupt");
}

static enum err read_manifest(struct reader *reader, struct backup_manifest *out)
{
    uint32_t partitions;
    TRY(take_into(reader, &partitions, sizeof partitions));
    if (partitions < 2 || partitions > PARTITIONS_MAX) {
        return damaged(reader, "its manifest is corrupt");
    }
    out->partitions = partitions;
    out->is_partial = reader->magic == partial_magic;
    TRY(take_into(reader, &out->cluster, sizeof out->cluster));
    TRY(take_into(reader, &out->node, sizeof out->node));
    TRY(take_into(reader, &out->created_ms, sizeof out->created_ms));
    if (reader->magic == first_layout_magic) {
        return read_first_layout_metadata(reader, out);
    }
    TRY(take_into(reader, &out->complete_ms, sizeof out->complete_ms));
    TRY(take_into(reader, &out->secrets, sizeof out->secrets));
    if (out->secrets.len > SECRETS_MAX) {
        return damaged(reader, "its manifest is corrupt");
    }
    out->books = mem_zalloc(partitions * sizeof *out->books);
    for (unsigned p = 0; p < partitions; p++) {
        const uint8_t *metadata;
        uint16_t length;
        TRY(take_into(reader, &length, sizeof length));
        TRY(take(reader, length, &metadata));
        if (partition_metadata_unpack(bytes_of(metadata, length), &out->books[p]) != OK) {
            return damaged(reader, "its manifest is corrupt");
        }
    }
    if (out->books[0].installed_index / RECORD_INDEX_FLAG == 1) {
        out->doubt = (enum backup_doubt)(out->books[0].installed_index % RECORD_INDEX_FLAG / DOUBT_UNIT);
        out->record_index = out->books[0].installed_index % DOUBT_UNIT;
        out->books[0].installed_index = 0;
    }
    return reader->magic == increment_magic ? read_link(reader, &out->link) : OK;
}

static enum err read_row(struct reader *reader, const struct backup_manifest *manifest, const struct backup_sink *sink,
                         struct state_partition *seen)
{
    const uint8_t *head, *body;
    uint16_t partition, key_len;
    uint32_t value_len;
    TRY(take(reader, ROW_HEAD - 1, &head));
    uint8_t table = head[2];
    memcpy(&partition, head, 2);
    memcpy(&key_len, head + 3, 2);
    memcpy(&value_len, head + 5, 4);
    if (partition >= manifest->partitions || table == ROW_TABLE_METADATA || table >= STATE_TABLES ||
        key_len > ROW_KEY_MAX - ROW_PREFIX_BYTES || value_len > VALUE_MAX || !has_rows(manifest, seen, partition)) {
        return damaged(reader, "it holds an invalid row");
    }
    TRY(take(reader, (size_t)key_len + value_len, &body));
    struct bytes key = bytes_of(body, key_len), value = bytes_of(body + key_len, value_len);
    count(seen, partition, table, key, value);
    note_progress(&reader->progress, 1, key.len + value.len);
    return sink->row == NULL ? OK : sink->row(sink->ctx, partition, table, key, value);
}

static enum err read_file(struct reader *reader, const struct backup_sink *sink)
{
    const uint8_t *head, *body;
    struct id file;
    uint64_t at;
    uint32_t len;
    TRY(take(reader, FILE_HEAD - 1, &head));
    memcpy(file.b, head, sizeof file.b);
    memcpy(&at, head + 16, 8);
    memcpy(&len, head + 24, 4);
    if (len > FILE_PART) {
        return damaged(reader, "it holds an invalid file");
    }
    if (at == TOMBSTONE_OFFSET && len == 0) {
        return sink->tombstone == NULL ? OK : sink->tombstone(sink->ctx, file);
    }
    TRY(take(reader, len, &body));
    note_progress(&reader->progress, 0, len);
    return sink->file == NULL ? OK : sink->file(sink->ctx, file, at, bytes_of(body, len));
}

/* Reads what follows MARK_ENTRY or MARK_CLEAR. Neither may follow the partition's rows. */
static enum err read_change(struct reader *reader, uint8_t mark, const struct backup_manifest *manifest,
                            const struct backup_sink *sink, struct state_partition *seen)
{
    const uint8_t *head;
    uint16_t partition;
    uint32_t len;
    TRY(take_into(reader, &partition, sizeof partition));
    if (partition >= manifest->partitions || has_rows(manifest, seen, partition)) {
        return damaged(reader, "it holds an unknown record");
    }
    if (mark == MARK_CLEAR) {
        count_clear(seen, partition);
        return sink->clear == NULL ? OK : sink->clear(sink->ctx, partition);
    }
    TRY(take(reader, ENTRY_HEAD - 3, &head));
    struct backup_log_entry entry = {.kind = head[0], .is_skipped = head[1] != 0};
    memcpy(&entry.index, head + 2, 8);
    memcpy(&entry.term, head + 10, 8);
    memcpy(&len, head + 18, 4);
    if (len > VALUE_MAX) {
        return damaged(reader, "it holds an invalid log entry");
    }
    entry.payload.len = len;
    TRY(take(reader, len, &entry.payload.ptr));
    return sink->entry == NULL ? OK : sink->entry(sink->ctx, partition, &entry);
}

static enum err check_end(struct reader *reader, const struct backup_manifest *manifest,
                          const struct state_partition *seen)
{
    if (!reader->last || reader->plain.len != reader->taken || fgetc(reader->file) != EOF) {
        return damaged(reader, "it has trailing data");
    }
    return is_complete(manifest, seen) ? OK : damaged(reader, "its rows do not match the hash in its manifest");
}

static enum err read_rows(struct reader *reader, struct backup_manifest *manifest, const struct backup_sink *sink)
{
    struct state_partition *seen = mem_zalloc(manifest->partitions * sizeof *seen);
    enum err err = sink->begin == NULL ? OK : sink->begin(sink->ctx, manifest);
    uint8_t mark = MARK_ROW;
    while (err == OK && (mark == MARK_ROW || mark == MARK_FILE || mark == MARK_ENTRY || mark == MARK_CLEAR)) {
        err = take_into(reader, &mark, sizeof mark);
        if (err == OK && mark == MARK_ROW) {
            err = read_row(reader, manifest, sink, seen);
        } else if (err == OK && mark == MARK_FILE) {
            err = read_file(reader, sink);
        } else if (err == OK && (mark == MARK_ENTRY || mark == MARK_CLEAR)) {
            err = read_change(reader, mark, manifest, sink, seen);
        }
    }
    if (err == OK && mark == MARK_LACKING) {
        err = take_into(reader, &manifest->files_lacking, sizeof manifest->files_lacking);
        err = err == OK ? take_into(reader, &mark, sizeof mark) : err;
    }
    if (err == OK) {
        err = mark == MARK_END ? check_end(reader, manifest, seen) : damaged(reader, "it holds an unknown record");
    }
    free(seen);
    return err;
}

static enum err read_header(struct reader *reader)
{
    char start[MAGIC];
    bool has_start = fread(start, 1, sizeof start, reader->file) == sizeof start;
    const char *const known[] = {magic, partial_magic, increment_magic, first_layout_magic};
    for (size_t i = 0; i < ARRAY_LEN(known) && has_start; i++) {
        if (memcmp(start, known[i], MAGIC) == 0) {
            reader->magic = known[i];
        }
    }
    if (reader->magic == NULL) {
        return damaged(reader, "it is not a belfry backup");
    }
    if (fread(reader->header, 1, HEADER, reader->file) != HEADER) {
        return damaged(reader, "it is truncated or corrupt");
    }
    return OK;
}

enum err backup_receive(FILE *file, const char *name, const struct secrets *keys, const struct backup_sink *sink,
                        struct backup_manifest *out_manifest, char *out_why, size_t why_cap)
{
    struct reader reader = {.file = file,
                            .keys = keys,
                            .why = "it cannot be read",
                            .progress = {.action = "reading", .manifest = out_manifest}};
    *out_manifest = (struct backup_manifest){0};
    enum err err = read_header(&reader);
    if (err == OK) {
        err = read_manifest(&reader, out_manifest);
    }
    if (err == OK) {
        err = read_rows(&reader, out_manifest, sink);
    }
    if (err != OK) {
        (void)snprintf(out_why, why_cap, "the backup %.200s: %s", name, reader.why);
        free(out_manifest->books);
        out_manifest->books = NULL;
    }
    buf_free(&reader.plain);
    return err;
}

enum err backup_read(const char *path, const struct secrets *keys, const struct backup_sink *sink,
                     struct backup_manifest *out_manifest, char *out_why, size_t why_cap)
{
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        *out_manifest = (struct backup_manifest){0};
        (void)snprintf(out_why, why_cap, "the backup %.200s: it cannot be read", path);
        return errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    }
    enum err err = backup_receive(file, path, keys, sink, out_manifest, out_why, why_cap);
    (void)fclose(file);
    return err;
}
