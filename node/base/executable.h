/* Where the running program is installed. */
#ifndef BELFRY_EXECUTABLE_H
#define BELFRY_EXECUTABLE_H

#include <limits.h>
#include <stdint.h>

/* The absolute path from which this process was started, or "" without /proc. After an upgrade another file is there.
 */
void executable_path(char out[PATH_MAX]);
/* The first eight bytes of the GNU build id, which tells binaries apart. */
uint64_t executable_build_id(void);

#endif
