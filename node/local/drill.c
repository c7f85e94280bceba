/* belfry drill: starts the failover drill, a Python program that is installed beside the binary. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/check.h"
#include "node/base/executable.h"
#include "node/local/local.h"

#ifndef BELFRY_DRILL_DIR /* CMake defines it for the chosen layout */
#define BELFRY_DRILL_DIR "../share/belfry/drill"
#endif

/* In an installation, or else in a build directory. */
static bool find_program(const char *binary, char out[PATH_MAX])
{
    static const char *const places[] = {BELFRY_DRILL_DIR, "drill-files"};
    const char *slash = strrchr(binary, '/');
    for (size_t i = 0; slash != NULL && i < ARRAY_LEN(places); i++) {
        (void)snprintf(out, PATH_MAX, "%.*s/%s/belfry_drill.py", (int)(slash - binary), binary, places[i]);
        if (access(out, R_OK) == 0) {
            return true;
        }
    }
    return false;
}

int local_drill_main(int argc, char **argv)
{
    char binary[PATH_MAX], program[PATH_MAX];
    executable_path(binary);
    if (!find_program(binary, program)) {
        (void)fprintf(stderr, "belfry: the drill is not installed: there is no %s from the directory of %s\n",
                      BELFRY_DRILL_DIR, binary);
        return END_USAGE;
    }
    /* The switches leave out PYTHONPATH and installed packages, and write nothing into the installation. */
    char *const first[] = {"python3", "-BES", program, binary};
    char **arguments = mem_zalloc(sizeof first + ((size_t)argc + 1) * sizeof *arguments);
    memcpy(arguments, first, sizeof first);
    memcpy(arguments + ARRAY_LEN(first), argv, (size_t)argc * sizeof *argv);
    (void)execvp(arguments[0], arguments);
    (void)fprintf(stderr, "belfry: the drill needs python3, version 3.10 or later: %s\n", strerror(errno));
    free(arguments);
    return END_USAGE;
}
