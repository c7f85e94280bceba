#include "node/api/responses/web_root.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/digest.h"
#include "node/base/endian.h"
#include "node/base/map.h"
#include "node/http/gzip.h"

enum { DEPTH = 16 };

struct entry {
    struct web_file file;
    struct buf name, content; /* the path below the directory, without a slash before it */
    struct buf gzip;
};

struct web_root {
    struct map files;
    size_t bytes;
};

static bool same_name(const void *item, const void *key)
{
    return bytes_eq(buf_bytes(&((const struct entry *)item)->name), *(const struct bytes *)key);
}

static const char *type_of(struct bytes name)
{
    static const char *const types[][2] = {{".html", "text/html; charset=utf-8"},
                                           {".js", "text/javascript; charset=utf-8"},
                                           {".mjs", "text/javascript; charset=utf-8"},
                                           {".css", "text/css; charset=utf-8"},
                                           {".json", "application/json"},
                                           {".webmanifest", "application/manifest+json"},
                                           {".svg", "image/svg+xml"},
                                           {".png", "image/png"},
                                           {".jpg", "image/jpeg"},
                                           {".jpeg", "image/jpeg"},
                                           {".gif", "image/gif"},
                                           {".webp", "image/webp"},
                                           {".ico", "image/x-icon"},
                                           {".woff", "font/woff"},
                                           {".woff2", "font/woff2"},
                                           {".ttf", "font/ttf"},
                                           {".mp3", "audio/mpeg"},
                                           {".wasm", "application/wasm"},
                                           {".txt", "text/plain; charset=utf-8"}};
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        size_t len = strlen(types[i][0]);
        if (name.len > len && bytes_is(bytes_of(name.ptr + name.len - len, len), types[i][0])) {
            return types[i][1];
        }
    }
    return "application/octet-stream";
}

/* These formats have a compression of their own. */
static bool is_compressed(const char *type)
{
    static const char *const types[] = {"image/png", "image/jpeg", "image/gif", "image/webp",
                                        "font/woff", "font/woff2", "audio/mpeg"};
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (strcmp(type, types[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Keeps a compressed copy if it saves a tenth. */
static void add_gzip(struct entry *entry)
{
    struct web_file *file = &entry->file;
    if (!is_compressed(file->type)) {
        gzip_compress(&entry->gzip, file->bytes);
    }
    if (entry->gzip.len > file->bytes.len - file->bytes.len / 10) {
        buf_free(&entry->gzip);
    }
    file->gzip = buf_bytes(&entry->gzip);
}

/* ---- reading the directory: only plain files, no links, nothing that is hidden ---- */

static enum err read_all(int fd, struct buf *out)
{
    struct stat found;
    if (fstat(fd, &found) != 0 || !S_ISREG(found.st_mode)) {
        return ERR_IO;
    }
    if (found.st_size > WEB_ROOT_BYTES) {
        return ERR_TOO_LARGE;
    }
    size_t left = (size_t)found.st_size;
    (void)buf_room(out, left + 1);
    while (left > 0) {
        ssize_t len = read(fd, out->ptr + out->len, left);
        if (len <= 0) {
            return ERR_IO;
        }
        out->len += (size_t)len;
        left -= (size_t)len;
    }
    return OK;
}

static enum err add_file(struct web_root *root, int dir, const char *file, const struct buf *name)
{
    struct stat found;
    if (fstatat(dir, file, &found, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISREG(found.st_mode)) {
        return OK;
    }
    struct entry *entry = mem_zalloc(sizeof *entry);
    int fd = openat(dir, file, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    enum err err = fd < 0 ? ERR_IO : read_all(fd, &entry->content);
    if (fd >= 0) {
        (void)close(fd);
    }
    buf_add_bytes(&entry->name, buf_bytes(name));
    struct bytes key = buf_bytes(&entry->name), content = buf_bytes(&entry->content);
    struct digest digest = digest_of(key, content);
    entry->file = (struct web_file){type_of(key), content, BYTES_NONE, get_be(digest.b, 8) >> 1 | 1,
                                    bytes_start_with(key, BYTES_LIT("assets/"))};
    add_gzip(entry);
    map_add(&root->files, map_hash(key), entry);
    root->bytes += content.len;
    return err != OK ? err : root->bytes > WEB_ROOT_BYTES || root->files.len > WEB_ROOT_FILES ? ERR_TOO_LARGE : OK;
}

/* Takes over the descriptor. */
static enum err add_directory(struct web_root *root, int fd, struct buf *name, int depth)
{
    DIR *dir = fdopendir(fd);
    enum err err = dir == NULL ? ERR_IO : depth == DEPTH ? ERR_TOO_LARGE : OK;
    const struct dirent *found;
    size_t len = name->len;
    if (dir == NULL) {
        (void)close(fd);
    }
    while (err == OK && (found = readdir(dir)) != NULL) {
        if (found->d_name[0] == '.') {
            continue;
        }
        buf_add_str(name, found->d_name);
        int below = openat(fd, found->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (below >= 0) {
            buf_add_char(name, '/');
            err = add_directory(root, below, name, depth + 1);
        } else {
            err = add_file(root, fd, found->d_name, name);
        }
        name->len = err == OK ? len : name->len;
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return err;
}

static const struct entry *find(const struct web_root *root, struct bytes name)
{
    return map_find(&root->files, map_hash(name), &name);
}

enum err web_root_load(const char *dir, struct web_root **out, struct buf *why)
{
    struct web_root *root = mem_zalloc(sizeof *root);
    struct buf name = {0};
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    map_init(&root->files, same_name);
    enum err err = fd < 0 ? ERR_IO : add_directory(root, fd, &name, 0);
    if (err == OK && find(root, BYTES_LIT("index.html")) == NULL) {
        buf_add_lit(&name, "index.html");
        err = ERR_NOT_FOUND;
    }
    buf_add_bytes(why, buf_bytes(&name));
    buf_free(&name);
    if (err != OK) {
        web_root_free(root);
        root = NULL;
    }
    *out = root;
    return err;
}

void web_root_free(struct web_root *root)
{
    size_t at = 0;
    if (root == NULL) {
        return;
    }
    for (struct entry *entry = map_next(&root->files, &at); entry != NULL; entry = map_next(&root->files, &at)) {
        buf_free(&entry->name);
        buf_free(&entry->content);
        buf_free(&entry->gzip);
        free(entry);
    }
    map_close(&root->files);
    free(root);
}

/* ---- requests ---- */

const struct web_file *web_root_find(const struct web_root *root, const struct http_request *request)
{
    bool reads = request->method == METHOD_GET || request->method == METHOD_HEAD;
    if (!reads || request->path.len == 0) {
        return NULL;
    }
    struct bytes name = bytes_of(request->path.ptr + 1, request->path.len - 1);
    const struct entry *entry = find(root, name);
    bool looks = name.len == 0 || bytes_is(http_header(request, "sec-fetch-mode"), "navigate");
    entry = entry == NULL && looks ? find(root, BYTES_LIT("index.html")) : entry;
    return entry == NULL ? NULL : &entry->file;
}

/* A directory that cannot be read is no reason to serve nothing at all. */
static void *create(struct node *node)
{
    struct web_root *root = NULL;
    struct buf why = {0};
    if (node->config.web_root[0] != 0 && web_root_load(node->config.web_root, &root, &why) != OK) {
        struct log_line line = log_begin(node->log, LOG_ERROR, "cannot read the web client in --web-root");
        log_str(&line, "file", buf_bytes(&why));
        log_end(&line);
    }
    buf_free(&why);
    return root;
}

static void destroy(void *root)
{
    web_root_free(root);
}

struct module web_root_module = {.create = create, .destroy = destroy};
