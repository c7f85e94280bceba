/* Finds the path of the running program. */
#include "node/base/executable.h"

#include <string.h>
#include <unistd.h>

void executable_path(char out[PATH_MAX])
{
    static const char gone[] = " (deleted)";
    ssize_t len = readlink("/proc/self/exe", out, PATH_MAX - 1);
    out[len < 0 ? 0 : len] = 0;
    char *end = len < (ssize_t)sizeof gone ? NULL : out + len - (sizeof gone - 1);
    if (end != NULL && strcmp(end, gone) == 0) {
        *end = 0;
    }
}
