#include "node/backup/backup_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { NICE = 10, ARGS = 24, GRACE_MS = 3000, LOOK_MS = 10 };

void backup_process_init(struct backup_process *process, const char *thread_name)
{
    *process = (struct backup_process){.pool = job_pool_new()};
    process->queue =
        job_queue_new(process->pool, &(struct job_kind){.name = thread_name, .threads = 1, .waiting_max = 1});
    CHECK(pthread_mutex_init(&process->mutex, NULL) == 0);
}

/* Reads all that the process says, and keeps the first two lines. Returns when the process has closed its end. */
static void hear(int fd, char out[BACKUP_SAID_BYTES])
{
    char said[BACKUP_SAID_BYTES], rest[BACKUP_SAID_BYTES];
    size_t len = 0;
    for (ssize_t got = 1; got > 0 || (got < 0 && errno == EINTR);) {
        (void)poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1);
        got = len < sizeof said ? read(fd, said + len, sizeof said - len) : read(fd, rest, sizeof rest);
        len += len < sizeof said && got > 0 ? (size_t)got : 0;
    }
    (void)close(fd);
    struct bytes text = bytes_of(said, len), first = bytes_cut(&text, '\n');
    struct bytes second = text.len > 0 ? bytes_cut(&text, '\n') : BYTES_LIT("");
    (void)snprintf(out, BACKUP_SAID_BYTES, "%.*s%s%.*s", (int)first.len, said, second.len > 0 ? ": " : "",
                   (int)second.len, (const char *)second.ptr);
}

static int start(struct backup_process *process, const char *const *argv, int said, bool all_output)
{
    char *words[ARGS] = {"belfry"};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attr;
    sigset_t blocked; /* signals that the node survives must not end the process; SIGTERM may */
    pid_t child = 0;
    for (size_t i = 0; argv[i] != NULL; i++) {
        CHECK(i + 2 < ARGS);
        words[i + 1] = (char *)(uintptr_t)argv[i];
    }
    (void)sigemptyset(&blocked);
    (void)sigaddset(&blocked, SIGHUP);
    (void)sigaddset(&blocked, SIGUSR1);
    (void)sigaddset(&blocked, SIGUSR2);
    CHECK(posix_spawnattr_init(&attr) == 0 && posix_spawnattr_setsigmask(&attr, &blocked) == 0 &&
          posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK) == 0);
    CHECK(posix_spawn_file_actions_init(&actions) == 0);
    CHECK(posix_spawn_file_actions_adddup2(&actions, said, STDERR_FILENO) == 0);
    CHECK((all_output ? posix_spawn_file_actions_adddup2(&actions, said, STDOUT_FILENO)
                      : posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0)) == 0);
    CHECK(pthread_mutex_lock(&process->mutex) == 0); /* backup_process_stop sees it, or stops us before it begins */
    int rc = process->stopping ? ECANCELED : posix_spawn(&child, "/proc/self/exe", &actions, &attr, words, environ);
    process->child = rc == 0 ? child : 0;
    CHECK(pthread_mutex_unlock(&process->mutex) == 0);
    (void)posix_spawnattr_destroy(&attr);
    (void)posix_spawn_file_actions_destroy(&actions);
    return rc == 0 ? child : 0;
}

bool backup_process_run(struct backup_process *process, const char *const *argv, uint64_t file_max, bool all_output,
                        char out_said[BACKUP_SAID_BYTES])
{
    const struct rlimit bound = {file_max, file_max};
    int status = 0, said[2]; /* the node's log takes no plain lines */
    out_said[0] = 0;
    if (pipe2(said, O_CLOEXEC) != 0) {
        return false;
    }
    pid_t child = start(process, argv, said[1], all_output);
    (void)close(said[1]);
    if (child == 0) {
        (void)close(said[0]);
        return false;
    }
    if (!process->keeps_priority) {
        (void)setpriority(PRIO_PROCESS, (id_t)child, NICE);
    }
    if (file_max > 0) {
        (void)prlimit(child, RLIMIT_FSIZE, &bound, NULL);
    }
    hear(said[0], out_said);
    siginfo_t ended;
    while (waitid(P_PID, (id_t)child, &ended, WEXITED | WNOWAIT) < 0 && errno == EINTR) {
    }
    CHECK(pthread_mutex_lock(&process->mutex) == 0);
    process->child = 0;
    (void)waitpid(child, &status, 0); /* from here on another process may get its number */
    CHECK(pthread_mutex_unlock(&process->mutex) == 0);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

void backup_process_signal(struct backup_process *process, int number)
{
    CHECK(pthread_mutex_lock(&process->mutex) == 0);
    if (process->child > 0) {
        (void)kill(process->child, number);
    }
    CHECK(pthread_mutex_unlock(&process->mutex) == 0);
}

static void backup_process_stop(struct backup_process *process)
{
    CHECK(pthread_mutex_lock(&process->mutex) == 0);
    process->stopping = true;
    if (process->child > 0) {
        (void)kill(process->child, SIGTERM); /* an unfinished backup has no final name yet */
    }
    /* It aborts its upload first, which a hung storage drags out. Then the next backup does that instead. */
    for (int waited_ms = 0; process->child > 0 && waited_ms < GRACE_MS; waited_ms += LOOK_MS) {
        CHECK(pthread_mutex_unlock(&process->mutex) == 0);
        (void)usleep(LOOK_MS * 1000);
        CHECK(pthread_mutex_lock(&process->mutex) == 0);
    }
    if (process->child > 0) {
        (void)kill(process->child, SIGKILL);
    }
    CHECK(pthread_mutex_unlock(&process->mutex) == 0);
}

bool backup_process_close(struct backup_process *process)
{
    backup_process_stop(process);
    for (int waited_ms = 0; !job_queue_is_idle(process->queue); waited_ms += LOOK_MS) {
        if (waited_ms >= GRACE_MS) {
            return false;
        }
        (void)usleep(LOOK_MS * 1000);
    }
    job_queue_free(process->queue);
    job_pool_free(process->pool);
    (void)pthread_mutex_destroy(&process->mutex);
    return true;
}
