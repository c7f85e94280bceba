#include "node/crypto/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/check.h"

enum { DIGITS = 2 * KEY_FILE_BYTES };

enum err key_file_write(const char *path, const struct secrets *secrets)
{
    char text[SECRETS_MAX * (DIGITS + 1) + 1];
    size_t len = 0;
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno == EEXIST ? ERR_CONFLICT : ERR_IO;
    }
    for (unsigned i = 0; i < secrets->len; i++) {
        (void)sodium_bin2hex(text + len, DIGITS + 1, secrets->list[i], SECRET_BYTES);
        len += DIGITS + 1;
        text[len - 1] = '\n';
    }
    bool good = write(fd, text, len) == (ssize_t)len && fsync(fd) == 0;
    sodium_memzero(text, sizeof text);
    (void)close(fd);
    return good ? OK : ERR_IO;
}

bool key_file_is_private(const struct stat *st)
{
    bool by_root = st->st_uid == 0; /* root has let this group read it */
    return (st->st_mode & (by_root ? S_IWGRP | S_IXGRP | S_IRWXO : S_IRWXG | S_IRWXO)) == 0;
}

void key_file_explain(const char *path, enum err err, char *out, size_t out_cap)
{
    struct stat st;
    if (err == ERR_FORBIDDEN && stat(path, &st) == 0) {
        (void)snprintf(out, out_cap, "it is readable by others (mode %04o): chmod 600, or 640 if root owns it",
                       (unsigned)st.st_mode & 07777);
        return;
    }
    (void)snprintf(out, out_cap, "%s",
                   err == ERR_NOT_FOUND      ? "there is no such file; belfry secret FILE generates one"
                   : err == ERR_CORRUPT      ? "it is not 64 hexadecimal digits; belfry secret FILE generates a key"
                   : access(path, R_OK) != 0 ? "permission denied"
                                             : "it cannot be read");
}

enum err key_file_create(const char *path)
{
    struct secrets secrets = {.len = 1};
    randombytes_buf(secrets.list[0], SECRET_BYTES);
    enum err err = key_file_write(path, &secrets);
    sodium_memzero(&secrets, sizeof secrets);
    return err;
}

/* Reads up to SECRETS_MAX secrets. The last line may lack its line end. */
static bool parse(const char *text, size_t len, struct secrets *out)
{
    size_t at = 0, got;
    *out = (struct secrets){0};
    while (at < len && out->len < SECRETS_MAX) {
        if (len - at < DIGITS || (len - at > DIGITS && text[at + DIGITS] != '\n') ||
            sodium_hex2bin(out->list[out->len], SECRET_BYTES, text + at, DIGITS, NULL, &got, NULL) != 0 ||
            got != SECRET_BYTES) {
            return false;
        }
        out->len++;
        at += DIGITS + 1;
    }
    return at >= len && out->len > 0;
}

static bool is_shared_like(const struct stat *st, const char *dir)
{
    struct stat of_dir;
    return dir != NULL && stat(dir, &of_dir) == 0 && (of_dir.st_mode & S_IWGRP) != 0 && of_dir.st_gid == st->st_gid &&
           (st->st_mode & S_IRWXO) == 0;
}

/* dir: NULL, or as for key_file_read_shared_secrets. */
static enum err read_private(const char *path, const char *dir, char *out, size_t out_cap, size_t *out_len)
{
    struct stat st;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    }
    ssize_t n = fstat(fd, &st) == 0 ? read(fd, out, out_cap) : -1;
    (void)close(fd);
    *out_len = n < 0 ? 0 : (size_t)n;
    return n < 0 ? ERR_IO : key_file_is_private(&st) || is_shared_like(&st, dir) ? OK : ERR_FORBIDDEN;
}

enum err key_file_read_secrets(const char *path, struct secrets *out)
{
    return key_file_read_shared_secrets(path, NULL, out);
}

enum err key_file_read_shared_secrets(const char *path, const char *dir, struct secrets *out)
{
    char text[SECRETS_MAX * (DIGITS + 1) + 1];
    size_t len;
    enum err err = read_private(path, dir, text, sizeof text, &len);
    bool good = err == OK && parse(text, len, out);
    sodium_memzero(text, sizeof text);
    return err != OK ? err : good ? OK : ERR_CORRUPT;
}

enum err key_file_read_password(const char *path, char *out, size_t out_cap)
{
    size_t len;
    enum err err = read_private(path, NULL, out, out_cap, &len);
    size_t line = 0;
    while (err == OK && line < len && out[line] != '\n' && out[line] != '\r' && out[line] != 0) {
        line++;
    }
    bool good = err == OK && line > 0 && line < out_cap;
    memset(out + (good ? line : 0), 0, out_cap - (good ? line : 0));
    return err != OK ? err : good ? OK : ERR_CORRUPT;
}

enum err key_file_read(const char *path, uint8_t *out)
{
    struct secrets secrets;
    enum err err = key_file_read_secrets(path, &secrets);
    if (err == OK && secrets.len > 1) {
        err = ERR_CORRUPT;
    }
    if (err == OK) {
        memcpy(out, secrets.list[0], KEY_FILE_BYTES);
    }
    sodium_memzero(&secrets, sizeof secrets);
    return err;
}
