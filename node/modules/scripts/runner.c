#include "node/modules/scripts/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/modules/scripts/sandbox.h"

enum { RUNNER_NICE = 5 };

/* ---- messages ---- */

static bool send_all(int fd, const uint8_t *from, size_t len)
{
    while (len > 0) {
        ssize_t n = send(fd, from, len, MSG_NOSIGNAL);
        if (n < 0 && errno != EINTR) {
            return false;
        }
        from += n < 0 ? 0 : n;
        len -= n < 0 ? 0 : (size_t)n;
    }
    return true;
}

static bool receive_all(int fd, uint8_t *to, size_t len)
{
    while (len > 0) {
        ssize_t n = recv(fd, to, len, 0);
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return false;
        }
        to += n < 0 ? 0 : n;
        len -= n < 0 ? 0 : (size_t)n;
    }
    return true;
}

bool runner_send(int fd, struct bytes packed)
{
    uint32_t len = (uint32_t)packed.len;
    return packed.len <= LIMIT_SCRIPT_INPUT_BYTES && send_all(fd, (const uint8_t *)&len, sizeof len) &&
           send_all(fd, packed.ptr, packed.len);
}

bool runner_receive(int fd, struct buf *out)
{
    uint32_t len;
    out->len = 0;
    if (!receive_all(fd, (uint8_t *)&len, sizeof len) || len > LIMIT_SCRIPT_INPUT_BYTES ||
        !receive_all(fd, buf_room(out, len), len)) {
        return false;
    }
    out->len = len;
    return true;
}

/* ---- one run ---- */

struct runner {
    struct sandbox_answer *answer; /* shared with the process of the run */
    uint64_t process_bytes;
    struct buf job, result;
};

static const char *why_ended(int status)
{
    if (WIFEXITED(status)) {
        return "it left nothing: its results may be too large";
    }
    switch (WTERMSIG(status)) {
    case SIGPROF: return "it takes too much processor time";
    case SIGSYS: return "it tried what no script may do";
    case SIGKILL: return "it did not end in time";
    default: return "it broke the process that ran it";
    }
}

static void fail(struct runner *runner, const char *why, bool not_run)
{
    struct script_result result = {0};
    struct buf text = {0};
    buf_printf(&text, "script: %s", why);
    FIELD_SET(script_result_fields, &result, struct script_result, failure, buf_bytes(&text));
    FIELD_SET(script_result_fields, &result, struct script_result, not_run, not_run);
    field_pack(&runner->result, script_result_fields, &result);
    buf_free(&text);
}

/* Waits until the process has ended, and ends it when its time is over. alive: the end of a pipe whose other end it
 * has.
 */
static int wait_for(pid_t pid, int alive, int run_ms)
{
    struct pollfd ended = {.fd = alive};
    int status = 0;
    if (poll(&ended, 1, run_ms) <= 0) {
        (void)kill(pid, SIGKILL);
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

/* Starts the process of the run. Returns its number, or -1; *out_alive is the end of the pipe for wait_for. */
static pid_t start(const struct runner *runner, int *out_alive)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return -1;
    }
    pid_t pid = fork();
    if (pid == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        (void)close(RUNNER_FD);
        (void)close(ends[0]);
        sandbox_run(buf_bytes(&runner->job), runner->process_bytes, runner->answer);
    }
    (void)close(ends[1]);
    *out_alive = ends[0];
    if (pid < 0) {
        (void)close(ends[0]);
    }
    return pid;
}

static void run(struct runner *runner)
{
    struct script_job job = {0};
    int alive;
    /* If this fails, the process says so. */
    bool known = field_unpack(script_job_fields, buf_bytes(&runner->job), &job) == OK;
    runner->answer->len = 0;
    runner->result.len = 0;
    pid_t pid = start(runner, &alive);
    if (pid < 0) {
        fail(runner, "the machine has no room for its process", true);
        return;
    }
    int status = wait_for(pid, alive, known ? (int)job.run_ms : LIMIT_SCRIPT_RUN_MS);
    uint32_t len = runner->answer->len;
    (void)close(alive);
    if (status != 0 || len == 0 || len > sizeof runner->answer->packed) {
        fail(runner, why_ended(status), false);
    } else {
        buf_add(&runner->result, runner->answer->packed, len);
    }
}

/* The next process sees this process's memory, and runs the program of somebody else. */
static void forget(struct runner *runner)
{
    explicit_bzero(runner->job.ptr, runner->job.len);
    explicit_bzero(runner->result.ptr, runner->result.len);
    if (madvise(runner->answer, sizeof *runner->answer, MADV_REMOVE) != 0) { /* gVisor lacks it */
        explicit_bzero(runner->answer, sizeof *runner->answer);
    }
}

/* ---- the process ---- */

/* The memory that this process has, as RLIMIT_DATA counts it. */
static uint64_t own_bytes(void)
{
    unsigned long data = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file != NULL) {
        (void)fscanf(file, "%*u %*u %*u %*u %*u %lu", &data);
        (void)fclose(file);
    }
    return data * (uint64_t)sysconf(_SC_PAGESIZE);
}

/* The node's process has its own ways with signals, and a run inherits ours. */
static void reset_signals(void)
{
    static const int ignored[] = {SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2};
    sigset_t none;
    (void)sigemptyset(&none);
    for (size_t i = 0; i < ARRAY_LEN(ignored); i++) { /* some tools send these to all processes with the name */
        (void)signal(ignored[i], SIG_IGN);
    }
    (void)signal(SIGPROF, SIG_DFL);
    (void)signal(SIGCHLD, SIG_DFL);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

int runner_main(int argc, char **argv)
{
    const struct rlimit no_core = {0, 0};
    struct runner runner = {.process_bytes = own_bytes()};
    (void)argc;
    (void)argv;
    reset_signals();
    (void)nice(RUNNER_NICE);
    (void)setrlimit(RLIMIT_CORE, &no_core);
    runner.answer = mmap(NULL, sizeof *runner.answer, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(runner.answer != MAP_FAILED);
    (void)buf_room(&runner.job, LIMIT_SCRIPT_INPUT_BYTES); /* so they never move, and leave nothing behind */
    (void)buf_room(&runner.result, LIMIT_SCRIPT_JOB_BYTES);
    for (bool goes_on = true; goes_on && runner_receive(RUNNER_FD, &runner.job);) {
        run(&runner);
        goes_on = runner_send(RUNNER_FD, buf_bytes(&runner.result));
        forget(&runner);
    }
    buf_free(&runner.job);
    buf_free(&runner.result);
    return 0;
}
