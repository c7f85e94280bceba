/* A file of users, in CSV or JSON lines, as a sequence of records. A record is a JSON object from the names of the
 * columns to their values. The text is held in memory, but only one record at a time. */
#ifndef BELFRY_IMPORT_USER_FILE_H
#define BELFRY_IMPORT_USER_FILE_H

#include "node/import/csv.h"

enum { USER_FILE_FAULT_BYTES = 320 };

struct user_file {
    struct buf text;
    struct csv cursor;
    json_t *header;                    /* of CSV; NULL for JSON lines */
    size_t line;                       /* at which the last record began */
    char fault[USER_FILE_FAULT_BYTES]; /* of the file, or of the last record. It quotes no value */
};

/* `path` may be "-", and `encoding` NULL. Close the zeroed file also after a failure. */
bool user_file_open(struct user_file *file, const char *path, const char *encoding) MUST_USE;
/* Returns false at the end. *out is a new reference, or NULL for a malformed record. */
bool user_file_next(struct user_file *file, json_t **out) MUST_USE;
void user_file_close(struct user_file *file);

#endif
