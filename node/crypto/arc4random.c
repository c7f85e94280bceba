/* Defines arc4random_buf for Debian's static libexpat and libcrypt. glibc has it only from 2.36 on, and nothing else in
 * the binary needs more than 2.34, which Ubuntu 22.04 and RHEL 9 satisfy. tools/package checks that. */
#include <sodium.h>
#include <stdlib.h>

/* Hidden, so that shared libraries keep the function of glibc. */
__attribute__((visibility("hidden"))) void arc4random_buf(void *buf, size_t size)
{
    randombytes_buf(buf, size);
}
