/* Recognises a data directory that another program has written, and syncs it. */
#include "node/data/copy_sync.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/disk.h"
#include "storage/disk_names.h"

/* Syncing file by file waits for no other writer of the file system, but would take hours for millions of uploads. So
 * the files of a directory beyond this number get one syncfs. */
enum { SYNCED_FILES_MAX = 256 };

static bool stat_in(const char *data, const char *name, struct stat *out)
{
    char path[PATH_MAX];
    disk_path(data, name, path);
    return stat(path, out) == 0;
}

/* `rsync -a` over an existing directory skips the identity. It sets the state file's modification time back, which a
 * node never does. */
static bool is_backdated(const struct stat *state)
{
    return state->st_mtim.tv_sec != state->st_ctim.tv_sec || state->st_mtim.tv_nsec != state->st_ctim.tv_nsec;
}

struct file_stamp {
    uint64_t inode, changed_s, changed_ns;
};

static struct file_stamp stamp_of(const struct stat *st)
{
    return (struct file_stamp){st->st_ino, (uint64_t)st->st_ctim.tv_sec, (uint64_t)st->st_ctim.tv_nsec};
}

/* A file that the node may not read is not one of its own. Returns 0, or an errno. */
static int sync_file(DIR *dir, const char *name)
{
    struct stat st;
    if (fstatat(dirfd(dir), name, &st, 0) != 0 || !S_ISREG(st.st_mode)) {
        return 0;
    }
    int fd = openat(dirfd(dir), name, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == EACCES || errno == ENOENT ? 0 : errno;
    }
    int number = fsync(fd) == 0 || errno == EINVAL || errno == EROFS ? 0 : errno; /* as for a mounted secret */
    (void)close(fd);
    return number;
}

/* Returns 0, or an errno. */
static int sync_directory(const char *path)
{
    DIR *dir = disk_open_dir(path);
    if (dir == NULL) {
        return errno == ENOENT ? 0 : errno;
    }
    int number = 0;
    const struct dirent *entry = readdir(dir);
    for (unsigned n = 0; entry != NULL && n < SYNCED_FILES_MAX && number == 0; n++, entry = readdir(dir)) {
        number = sync_file(dir, entry->d_name);
    }
    if (number == 0 && (entry != NULL ? syncfs(dirfd(dir)) : fsync(dirfd(dir))) != 0) {
        number = errno;
    }
    (void)closedir(dir);
    return number;
}

static enum err sync_all(const char *data, char *out_why, size_t why_cap)
{
    static const char *const names[] = {"files", "log", "state", "."}; /* each may be a mount point */
    char path[PATH_MAX];
    int number = 0;
    for (size_t i = 0; i < ARRAY_LEN(names) && number == 0; i++) {
        disk_path(data, names[i], path);
        number = sync_directory(path);
    }
    if (number == 0 && disk_sync_parent(data) != OK) {
        number = errno;
    }
    if (number != 0) {
        (void)snprintf(out_why, why_cap, "the files in %.200s cannot be synced: %s", path, strerror(number));
    }
    return number == 0 ? OK : ERR_IO;
}

enum err copy_sync_run(const char *data, int lock_fd, bool is_new, char *out_why, size_t why_cap)
{
    struct stat identity = {0}, state = {0};
    bool has_identity = stat_in(data, "identity", &identity);
    bool is_state_backdated = stat_in(data, "state/data.mdb", &state) && is_backdated(&state);
    const struct file_stamp stamps[] = {stamp_of(&identity), stamp_of(&state)};
    struct file_stamp stored[ARRAY_LEN(stamps)];
    if (has_identity && pread(lock_fd, stored, sizeof stored, 0) == (ssize_t)sizeof stored &&
        memcmp(stored, stamps, is_state_backdated ? sizeof stamps : sizeof *stamps) == 0) {
        return OK;
    }
    TRY(is_new ? OK : sync_all(data, out_why, why_cap));
    if (pwrite(lock_fd, stamps, sizeof stamps, 0) == (ssize_t)sizeof stamps) { /* or the next start syncs again */
        (void)fdatasync(lock_fd);
    }
    return OK;
}
