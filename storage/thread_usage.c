/* Reads a thread's counters. getrusage alone would not do: its times advance only with the scheduler's tick. */
#include "storage/thread_usage.h"

#include <sys/resource.h>
#include <time.h>

struct thread_usage thread_usage_now(void)
{
    struct rusage usage;
    struct timespec cpu;
    if (getrusage(RUSAGE_THREAD, &usage) != 0 || clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu) != 0) {
        return (struct thread_usage){0};
    }
    return (struct thread_usage){cpu.tv_sec * INT64_C(1000000000) + cpu.tv_nsec, usage.ru_nvcsw, usage.ru_nivcsw};
}
