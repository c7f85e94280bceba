#include "node/crypto/hash_memory.h"

#include <sodium.h>
#include <sys/mman.h>

#include "node/base/check.h"

void *__real_mmap(void *at, size_t len, int protection, int flags, int fd, off_t offset);
int __real_munmap(void *at, size_t len);
void *__wrap_mmap(void *at, size_t len, int protection, int flags, int fd, off_t offset);
int __wrap_munmap(void *at, size_t len);

static struct {
    bool wanted, lent;
    void *at; /* NULL: none */
    size_t len;
} kept;

void hash_memory_keep(void)
{
    kept.wanted = true;
}

bool hash_memory_is_kept(void)
{
    return kept.at != NULL;
}

void hash_memory_release(void)
{
    CHECK(!kept.lent);
    CHECK(kept.at == NULL || __real_munmap(kept.at, kept.len) == 0);
    kept.at = NULL;
}

/* As libsodium asks for the memory of Argon2 and of scrypt. */
static bool is_for_a_hash(const void *at, int protection, int flags)
{
    return at == NULL && protection == (PROT_READ | PROT_WRITE) &&
           flags == (MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE);
}

void *__wrap_mmap(void *at, size_t len, int protection, int flags, int fd, off_t offset)
{
    if (!kept.wanted || kept.lent || !is_for_a_hash(at, protection, flags)) {
        return __real_mmap(at, len, protection, flags, fd, offset);
    }
    if (kept.at == NULL || kept.len != len) {
        hash_memory_release();
        void *made = __real_mmap(at, len, protection, flags, fd, offset);
        if (made == MAP_FAILED) {
            return made;
        }
        kept.at = made;
        kept.len = len;
    }
    kept.lent = true;
    return kept.at;
}

int __wrap_munmap(void *at, size_t len)
{
    if (!kept.lent || at != kept.at) {
        return __real_munmap(at, len);
    }
    CHECK(len == kept.len);
    sodium_memzero(at, len); /* what Argon2 leaves there would let somebody try passwords cheaply */
    kept.lent = false;
    return 0;
}
