/* Runs one of the unit tests that are linked into this program (tools/lib/cmake/unit_tests.cmake). */
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    char symbol[NAME_MAX];
    (void)snprintf(symbol, sizeof symbol, "%s_main", argc == 2 ? argv[1] : "");
    int (*test_main)(void) = (int (*)(void))dlsym(RTLD_DEFAULT, symbol);
    if (test_main == NULL) {
        (void)fputs("usage: shared_tests NAME, such as storage_state_test; a few tests are separate programs\n",
                    stderr);
        return 2;
    }
    return test_main();
}
