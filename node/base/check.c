#include "node/base/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/last_words.h"

static check_last_words *_Atomic last_words;

void check_say_last(check_last_words *say)
{
    last_words = say;
}

_Noreturn void check_failed(const char *cond, const char *file, int line)
{
    char text[1024];
    check_last_words *say = last_words;
    (void)snprintf(text, sizeof text, "CHECK failed: %s at %s:%d", cond, file, line);
    if (say != NULL) {
        say(text);
    } else {
        (void)fprintf(stderr, "%s\n", text);
    }
    abort();
}

static mem_exhausted *_Atomic on_exhaustion;

void mem_on_exhaustion(mem_exhausted *end)
{
    on_exhaustion = end;
}

static inline void *allocated(void *ptr)
{
    if (UNLIKELY(ptr == NULL) && on_exhaustion != NULL) {
        on_exhaustion();
    }
    CHECK(ptr != NULL);
    return ptr;
}

void *mem_alloc(size_t size)
{
    return allocated(malloc(size > 0 ? size : 1));
}

/* glibc's calloc passes by the thread's cache of small blocks, and takes the arena's lock. */
void *mem_zalloc(size_t size)
{
    enum { CACHED_BYTES = 1024 };
    if (size > CACHED_BYTES) {
        return allocated(calloc(1, size));
    }
    void *ptr = mem_alloc(size);
    explicit_bzero(ptr, size); /* with memset, compilers would make a calloc of both */
    return ptr;
}

void *mem_realloc(void *ptr, size_t size)
{
    return allocated(realloc(ptr, size > 0 ? size : 1));
}

void *mem_copy(const void *from, size_t len)
{
    void *ptr = mem_alloc(len);
    if (len > 0) {
        memcpy(ptr, from, len);
    }
    return ptr;
}
