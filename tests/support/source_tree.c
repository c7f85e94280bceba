/* Finds the source tree by the CMakeCache.txt beside the test program, so that no path is compiled in. */
#include "tests/support/source_tree.h"

#include <libgen.h>
#include <stdio.h>
#include <unistd.h>

static bool read_file(const char *path, struct buf *out)
{
    enum { CHUNK_BYTES = 4096 };
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        return false;
    }
    while (!feof(file) && !ferror(file)) {
        out->len += fread(buf_room(out, CHUNK_BYTES), 1, CHUNK_BYTES, file);
    }
    bool complete = !ferror(file);
    return fclose(file) == 0 && complete;
}

void source_tree_path(const char *name, char out[PATH_MAX])
{
    static const char key[] = "\nCMAKE_HOME_DIRECTORY:INTERNAL=";
    char program[PATH_MAX] = "";
    struct buf cache = {0};
    CHECK(readlink("/proc/self/exe", program, sizeof program - 1) > 0);
    CHECK(snprintf(out, PATH_MAX, "%s/CMakeCache.txt", dirname(program)) < PATH_MAX);
    CHECK(read_file(out, &cache));
    buf_add_char(&cache, 0);
    const char *root = strstr((const char *)cache.ptr, key);
    CHECK(root != NULL);
    root += strlen(key);
    CHECK(snprintf(out, PATH_MAX, "%.*s/%s", (int)strcspn(root, "\n"), root, name) < PATH_MAX);
    buf_free(&cache);
}

bool source_tree_read(const char *name, struct buf *out)
{
    char path[PATH_MAX];
    source_tree_path(name, path);
    return read_file(path, out);
}
