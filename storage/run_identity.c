/* Reads the boot id and the device of a data directory. */
#include "storage/run_identity.h"

#include <stdio.h>
#include <sys/stat.h>

enum err durable_run_identity(const char *dir, struct buf *out)
{
    struct stat st;
    FILE *file = fopen("/proc/sys/kernel/random/boot_id", "re");
    char boot[64] = "";
    if (file == NULL || fgets(boot, sizeof boot, file) == NULL || stat(dir, &st) != 0) {
        if (file != NULL) {
            (void)fclose(file);
        }
        return ERR_IO;
    }
    (void)fclose(file);
    buf_printf(out, "%.36s %llu\n", boot, (unsigned long long)st.st_dev);
    return OK;
}
