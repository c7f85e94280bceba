/* Reads a range of a file for a download, slice by slice, so that a slow client holds little memory.
 *
 * A digest covers a whole part, so each part is first read whole. It stays in memory for a moment if there is room,
 * which is enough for a fast client. Otherwise only a checksum of each slice stays, and the slices are read again. */
#ifndef BELFRY_FILES_FILE_READER_H
#define BELFRY_FILES_FILE_READER_H

#include "node/modules/files/files.h"

enum { FILE_SLICE_BYTES = 32 << 10 };

struct file_reader;

struct file_reader_options {
    struct node_worker *worker;
    const struct stored_file *file; /* must outlive the reader */
    uint64_t at, len;
    /* Bytes are ready, or the reader has failed as files_read does. Once bytes were taken, it fails only for a lost
     * file, or after 30 seconds of retries. It may free the reader. */
    void (*ready)(void *data, enum err err);
    void *data;
};

struct file_reader *file_reader_new(const struct file_reader_options *options);
/* Does nothing with NULL. */
void file_reader_free(struct file_reader *reader);
/* Returns the next bytes, at most a slice. If it returns none, `ready` is called later. Not at the range's end. */
struct bytes file_reader_peek(struct file_reader *reader);
/* Moves past the bytes that file_reader_peek has just returned, which become invalid. */
void file_reader_advance(struct file_reader *reader, size_t len);

/* Whether memory is so plentiful that a download may hold this much more than a slice. */
bool file_reader_has_room(size_t bytes);

#endif
