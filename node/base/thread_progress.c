/* Counts a thread's steps, and samples its scheduling state while a step lasts. */
#include "node/base/thread_progress.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

void thread_progress_step(struct thread_progress *progress)
{
    static _Thread_local int thread_id;
    if (thread_id == 0) {
        thread_id = gettid();
    }
    unsigned step = atomic_load_explicit(&progress->step, memory_order_relaxed);
    atomic_store_explicit(&progress->thread_id, thread_id, memory_order_relaxed);
    atomic_store_explicit(&progress->step, (step + 1) | 1, memory_order_release);
}

void thread_progress_idle(struct thread_progress *progress)
{
    unsigned step = atomic_load_explicit(&progress->step, memory_order_relaxed);
    atomic_store_explicit(&progress->step, (step + 1) & ~1U, memory_order_release);
}

/* The state follows the thread's name, which is in parentheses (proc_pid_stat(5)). Without /proc it is false. */
static bool is_runnable(int thread_id)
{
    char path[48], line[64] = "";
    (void)snprintf(path, sizeof path, "/proc/self/task/%d/stat", thread_id);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    const char *name_end = fgets(line, sizeof line, file) == NULL ? NULL : strrchr(line, ')');
    (void)fclose(file);
    return name_end != NULL && strncmp(name_end, ") R", strlen(") R")) == 0;
}

enum thread_state thread_progress_state(const struct thread_progress *progress)
{
    if (atomic_load_explicit(&progress->step, memory_order_acquire) % 2 == 0) {
        return THREAD_IDLE;
    }
    int thread_id = atomic_load_explicit(&progress->thread_id, memory_order_relaxed);
    return is_runnable(thread_id) ? THREAD_RUNNABLE : THREAD_BLOCKED;
}

int64_t stall_timer_poll(struct stall_timer *timer, const struct thread_progress *progress, int64_t elapsed_ms)
{
    unsigned step = atomic_load_explicit(&progress->step, memory_order_acquire);
    if (step != timer->step || step % 2 == 0) {
        *timer = (struct stall_timer){.step = step};
    } else if (!is_runnable(atomic_load_explicit(&progress->thread_id, memory_order_relaxed))) {
        timer->stall_ms += elapsed_ms;
    }
    return timer->stall_ms;
}
