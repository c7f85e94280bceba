#include "node/core/format.h"

#include <limits.h>
#include <stdio.h>

#include "actors/versions.h"
#include "node/core/identity.h"
#include "storage/disk.h"

enum { FILE_MAX = 64 };

enum format_age format_age(const char *dir)
{
    struct identity identity;
    enum err err = identity_read_first_layout(disk_posix(), dir, &identity);
    if (err == OK) {
        return FORMAT_FIRST_LAYOUT;
    }
    return err == ERR_NOT_FOUND && disk_exists(dir, FORMAT_STAGING "/identity") ? FORMAT_HALF_MIGRATED
                                                                                : FORMAT_NUMBERED;
}

static enum err read_number(const char *dir, unsigned *out)
{
    char path[PATH_MAX];
    struct buf text = {0};
    int end = 0;
    disk_path(dir, "format", path);
    enum err err = disk_load(disk_posix(), path, FILE_MAX, &text);
    buf_add_char(&text, 0);
    if (err == OK && (sscanf((const char *)text.ptr, "%9u\n%n", out, &end) != 1 || text.ptr[end] != 0)) {
        err = ERR_CORRUPT;
    }
    buf_free(&text);
    return err;
}

bool format_is_current(const char *dir)
{
    unsigned format = 0;
    return read_number(dir, &format) == OK && format == FORMAT;
}

enum err format_check(const char *dir, char *why, size_t why_cap)
{
    unsigned format = 0;
    enum format_age age = format_age(dir);
    if (age != FORMAT_NUMBERED) {
        (void)snprintf(why, why_cap,
                       "this data was written by " FORMAT_FIRST_RELEASE "%s: run `belfry migrate --data %.300s`",
                       age == FORMAT_HALF_MIGRATED ? ", and its migration is unfinished" : "", dir);
        return ERR_CONFLICT;
    }
    (void)snprintf(why, why_cap, "the file %.300s/format is corrupt or missing", dir);
    enum err err = read_number(dir, &format);
    if (err == OK && format > FORMAT) {
        (void)snprintf(why, why_cap,
                       "%.300s has data format %u, belfry %s supports %d: start the newer release; the data is intact",
                       dir, format, version_release(), FORMAT);
        return ERR_CONFLICT;
    }
    return err == ERR_TOO_LARGE || (err == OK && format == 0) ? ERR_CORRUPT : err;
}

enum err format_write(const char *dir)
{
    struct buf text = {0};
    buf_printf(&text, "%d\n", FORMAT);
    enum err err = disk_replace(disk_posix(), dir, "format", buf_bytes(&text));
    buf_free(&text);
    return err;
}
