/* Starts, signals and reaps the processes of a simulation. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/simulation/io.h"

#define WORLD_FILE "world"            /* in the driver's working directory */
#define WORLD_PATH "SIMULATION_WORLD" /* names that file for processes with another working directory */
#define ROLE "SIMULATION_ROLE"
enum { FIRST_PID = 1 << 23 }; /* above those of the kernel */

struct launch {
    int process;
    const char *path;
    char *const *arguments;
    const posix_spawn_file_actions_t *actions;
};

static void map_world(void)
{
    const char *path = getenv(WORLD_PATH);
    int fd = REAL(open)(path != NULL ? path : WORLD_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || ftruncate(fd, sizeof *world) != 0) {
        die("cannot create the shared file");
    }
    world = mmap(NULL, sizeof *world, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (world == MAP_FAILED) {
        die("cannot map the shared file");
    }
    (void)REAL(close)(fd);
}

static void enter_schedule(int thread)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (!world->threads[thread].starts_with_turn) {
        flag_await(&world->threads[thread].has_turn);
    }
    this_thread = thread;
    this_process = world->threads[thread].process;
    this_machine = world->processes[this_process].machine;
    entropy_seed(random_next(&world->random));
}

/* The role is "helper", or the index of the main thread. The driver has none, and calls simulation_begin(). */
__attribute__((constructor)) static void join_world(void)
{
    const char *role = getenv(ROLE);
    if (role == NULL) {
        return;
    }
    map_world();
    is_helper = strcmp(role, "helper") == 0;
    if (is_helper) {
        entropy_seed(random_next(&world->random)); /* the parent has the turn, and waits */
        flag_raise(&world->has_child_started);
    } else {
        enter_schedule((int)strtol(role, NULL, 10));
    }
}

bool is_bystander(void)
{
    return world == NULL && getenv(ROLE) == NULL;
}

static void set_role(int thread)
{
    char text[16];
    (void)snprintf(text, sizeof text, "%d", thread);
    (void)setenv(ROLE, text, 1);
}

/* The driver forks to run other programs than belfry. They run outside the schedule, and leave its sockets alone. */
static void leave_world(void)
{
    world = NULL;
    this_thread = 0;
    (void)unsetenv(ROLE);
}

EXPORT void simulation_begin(uint64_t seed, bool is_tracing)
{
    map_world();
    (void)pthread_atfork(NULL, NULL, leave_world);
    world->random = seed;
    world->is_tracing = is_tracing;
    world->processes_end = DRIVER_PROCESS + 1;
    int thread = thread_new(DRIVER_PROCESS);
    pass_turn();
    enter_schedule(thread);
}

/* ---- the children of the driver, and a node's backup processes ---- */

static void release_resources(int process)
{
    for (int i = 1; i < world->threads_end; i++) {
        if (world->threads[i].process == process) {
            world->threads[i].process = 0;
        }
    }
    network_close_all(process);
}

/* A node's children die with it (enter_schedule). Waits until the kernel has released their file locks. */
static void bury_children(int parent)
{
    for (int i = parent + 1; i < world->processes_end; i++) {
        struct process *child = &world->processes[i];
        if (child->parent != parent || child->has_exited) {
            continue;
        }
        struct pollfd ended = {.fd = (int)REAL(syscall)(SYS_pidfd_open, child->pid, 0), .events = POLLIN};
        if (ended.fd >= 0) {
            (void)REAL(syscall)(SYS_pidfd_send_signal, ended.fd, SIGKILL, NULL, 0);
            (void)TEMP_FAILURE_RETRY(REAL(poll)(&ended, 1, -1));
            (void)REAL(close)(ended.fd);
        }
        child->has_exited = true;
        release_resources(i);
    }
}

/* Runs outside the schedule. A process ends only in its own turn or in that of its killer, so this thread inherits the
 * turn, at a moment when the kernel has released the process's file locks. */
static void *run_child(void *argument)
{
    const struct launch launch = *(struct launch *)argument;
    struct process *process = &world->processes[launch.process];
    if (REAL(posix_spawn)(&process->pid, launch.path, launch.actions, NULL, launch.arguments, environ) != 0) {
        die("cannot start the binary");
    }
    flag_raise(&world->has_child_started);

    int status = 0;
    (void)TEMP_FAILURE_RETRY(waitpid(process->pid, &status, 0));
    process->has_exited = true;
    process->status = WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
    release_resources(launch.process);
    bury_children(launch.process);
    if (process->parent != 0) {
        wake_all(process->parent, WAIT_POLL); /* its pipe has ended */
    }
    wake_all(DRIVER_PROCESS, WAIT_EXIT);
    pass_turn();
    return NULL;
}

static pid_t start_process(int machine, int parent, struct launch launch)
{
    if (world->processes_end == PROCESSES_MAX) {
        die("too many processes");
    }
    launch.process = world->processes_end++;
    world->processes[launch.process].parent = parent;
    world->processes[launch.process].machine = machine;
    set_role(thread_new(launch.process));
    pthread_t id;
    if (REAL(pthread_create)(&id, NULL, run_child, &launch) != 0) {
        die("the system refuses another thread");
    }
    (void)pthread_detach(id);
    flag_await(&world->has_child_started);
    return FIRST_PID + launch.process;
}

/* Returns a pid for kill() and simulation_wait(). streams: its standard input, output and error. */
EXPORT pid_t simulation_spawn(int machine, char **arguments, const int *streams)
{
    posix_spawn_file_actions_t actions;
    (void)posix_spawn_file_actions_init(&actions);
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        (void)posix_spawn_file_actions_adddup2(&actions, streams[fd], fd);
    }
    pid_t pid =
        start_process(machine, 0, (struct launch){.path = arguments[0], .arguments = arguments, .actions = &actions});
    (void)posix_spawn_file_actions_destroy(&actions);
    return pid;
}

/* Returns whether the process has exited. */
EXPORT bool simulation_wait(pid_t pid, int64_t timeout_ns, int *out_status)
{
    int process = pid - FIRST_PID;
    int64_t deadline_ns = world->now_ns + timeout_ns;
    while (!world->processes[process].has_exited && world->now_ns < deadline_ns) {
        block(WAIT_EXIT, deadline_ns);
    }
    *out_status = world->processes[process].status;
    return world->processes[process].has_exited;
}

static void send_signal(int process, int number)
{
    if (world->processes[process].has_exited) {
        return;
    }
    if (number == SIGKILL || (number == SIGTERM && world->processes[process].parent != 0)) {
        world->threads[this_thread].wake_ns = 0; /* the caller continues before any other thread */
        (void)REAL(kill)(world->processes[process].pid, SIGKILL);
        flag_await(&world->threads[this_thread].has_turn);
    } else if (number == SIGSTOP || number == SIGCONT) {
        for (int i = 1; i < world->threads_end; i++) {
            if (world->threads[i].process == process) {
                world->threads[i].is_paused = number == SIGSTOP;
            }
        }
    } else {
        world->processes[process].pending_signals |= UINT64_C(1) << number;
        wake_all(process, WAIT_SIGNAL);
    }
}

/* ---- what a node calls ---- */

EXPORT pid_t getpid(void)
{
    return this_thread != 0 ? FIRST_PID + this_process : REAL(getpid)();
}

EXPORT int kill(pid_t pid, int number)
{
    if (pid <= FIRST_PID) {
        return REAL(kill)(pid, number);
    }
    send_signal(pid - FIRST_PID, number);
    return 0;
}

/* A node calls this when the child's pipe has ended, so the child has too. */
EXPORT pid_t waitpid(pid_t pid, int *status, int options)
{
    if (pid <= FIRST_PID) {
        return REAL(waitpid)(pid, status, options);
    }
    int code = world->processes[pid - FIRST_PID].status;
    *status = code < 0 ? -code : W_EXITCODE(code, 0);
    return pid;
}

EXPORT int sigtimedwait(const sigset_t *signals, siginfo_t *info, const struct timespec *timeout)
{
    (void)info;
    uint64_t *pending = &world->processes[this_process].pending_signals;
    int64_t deadline_ns = timeout == NULL ? NEVER : deadline_after(timeout);
    for (;;) {
        for (int number = 1; *pending >> number != 0; number++) {
            if ((*pending >> number & 1) != 0 && sigismember(signals, number) == 1) {
                *pending &= ~(UINT64_C(1) << number);
                return number;
            }
        }
        if (world->now_ns >= deadline_ns) {
            return fail_with(EAGAIN);
        }
        block(WAIT_SIGNAL, deadline_ns);
    }
}

/* Release 0.1.0 calls it. */
EXPORT int sigwait(const sigset_t *signals, int *out)
{
    *out = sigtimedwait(signals, NULL, NULL);
    return 0;
}

/* A node restarts in place, and keeps the turn meanwhile. The futex cannot carry the turn: one of the old threads may
 * still wait on the reused record. */
EXPORT int execv(const char *path, char *const arguments[])
{
    if (is_bystander()) {
        return REAL(execv)(path, arguments);
    }
    release_resources(this_process);
    int thread = thread_new(this_process);
    set_role(thread);
    world->threads[thread].starts_with_turn = true;
    (void)REAL(execv)(path, arguments);
    die("cannot restart the binary");
}

EXPORT int posix_spawn(pid_t *pid, const char *path, const posix_spawn_file_actions_t *actions,
                       const posix_spawnattr_t *attributes, char *const arguments[], char *const environment[])
{
    if (is_bystander()) {
        return REAL(posix_spawn)(pid, path, actions, attributes, arguments, environment);
    }
    if (strcmp(arguments[1], "hash") != 0 && strcmp(arguments[1], "scripts") != 0) {
        *pid = start_process(this_machine, this_process,
                             (struct launch){.path = path, .arguments = arguments, .actions = actions});
        return 0;
    }
    descriptor_mark_helper();
    (void)setenv(ROLE, "helper", 1);
    if (REAL(posix_spawn)(pid, path, actions, attributes, arguments, environ) != 0) {
        die("cannot start a helper process");
    }
    flag_await(&world->has_child_started);
    return 0;
}
