/* Prints a command's progress at a limited rate. */
#include "node/base/progress_line.h"

#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>

#include "node/base/clock.h"

enum { LINE_BYTES = 512 };

static atomic_int_fast64_t due_ms; /* 0: off */

void progress_line_enable(void)
{
    atomic_store(&due_ms, clock_boot_ms(clock_system()) + PROGRESS_LINE_MS);
}

bool progress_line_is_due(void)
{
    int64_t due = atomic_load(&due_ms);
    return due != 0 && clock_boot_ms(clock_system()) >= due;
}

void progress_line(const char *format, ...)
{
    if (!progress_line_is_due()) {
        return;
    }
    progress_line_enable();
    char line[LINE_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line, sizeof line, format, args);
    va_end(args);
    for (char *at = line; *at != 0; at++) {
        if (*at < ' ' || *at > '~') {
            *at = ' ';
        }
    }
    (void)fprintf(stderr, "%s\n", line);
}
