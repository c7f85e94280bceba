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

static _Noreturn void end_process(const char *text)
{
    check_last_words *say = last_words;
    if (say != NULL) {
        say(text);
    } else {
        (void)fprintf(stderr, "%s\n", text);
    }
    abort();
}

static check_unwinder *_Atomic unwinder;

void check_set_unwinder(check_unwinder *unwind)
{
    unwinder = unwind;
}

_Noreturn void check_failed(const char *cond, const char *file, int line)
{
    char text[1024];
    (void)snprintf(text, sizeof text, "CHECK failed: %s at %s:%d", cond, file, line);
    if (unwinder != NULL) {
        unwinder(text);
    }
    end_process(text);
}

static mem_exhausted *_Atomic on_exhaustion;

void mem_on_exhaustion(mem_exhausted *end)
{
    on_exhaustion = end;
}

static _Noreturn void out_of_memory(void)
{
    if (on_exhaustion != NULL) {
        on_exhaustion();
    }
    end_process("CHECK failed: out of memory");
}

static inline void *allocated(void *ptr)
{
    if (UNLIKELY(ptr == NULL)) {
        out_of_memory();
    }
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
