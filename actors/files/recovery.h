/* What a restore does to the rows of files, before any node starts. */
#ifndef BELFRY_ACTORS_FILES_RECOVERY_H
#define BELFRY_ACTORS_FILES_RECOVERY_H

#include "actors/files/files.h"

/* Deletes the file's rows and frees its quota, as every deletion does. It adds nothing to the file log, so the caller
 * erases the bytes. */
enum err file_erase_rows(struct rows *rows, const struct file *file) MUST_USE;

#endif
