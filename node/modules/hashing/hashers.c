#include "node/modules/hashing/hashers.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sodium.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "node/base/limits.h"
#include "node/crypto/hash_memory.h"

enum { HELPER_FD = 3, INSISTING_NICE = 5, INSIST = 16, KEEP_MEMORY_MS = 1000, LARGE_HASH_BYTES = 32 << 20 };
_Static_assert(sizeof((struct hash_job){0}.password) == LIMIT_PASSWORD_BYTES, "the longest password fits");

extern char **environ;

struct helper {
    pid_t pid; /* 0: not running */
    int fd;
    bool insists;
    bool busy; /* it has a job, perhaps one whose result nobody needs any more */
};

/* Two processes that together hash one password at a time. */
struct place {
    pthread_mutex_t in_use; /* contended only by a thread whose own processes cannot start */
    struct helper yielding, insisting;
    unsigned insist; /* so many more hashes go to `insisting` before `yielding` is tried again */
};

struct hashers {
    pthread_mutex_t mutex;
    struct password_cost cost;
    unsigned count, idle_len;
    struct place *places;
    unsigned *idle; /* stack of the places that have no job */
    pthread_mutex_t large_in_use;
    struct helper large;
};

static enum err start(struct helper *helper)
{
    int pair[2];
    posix_spawn_file_actions_t actions;
    char *argv[] = {(char *)(uintptr_t) "belfry", (char *)(uintptr_t) "hash",
                    helper->insists ? (char *)(uintptr_t) "insist" : NULL, NULL};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0) {
        return ERR_IO;
    }
    bool good = posix_spawn_file_actions_init(&actions) == 0;
    /* dup2 of a number onto itself would keep the close-on-exec flag, so the socket gets another number first. */
    good = good && posix_spawn_file_actions_adddup2(&actions, pair[1], HELPER_FD + 1) == 0 &&
           posix_spawn_file_actions_adddup2(&actions, HELPER_FD + 1, HELPER_FD) == 0 &&
           posix_spawn_file_actions_addclose(&actions, HELPER_FD + 1) == 0;
    good = good && posix_spawn(&helper->pid, "/proc/self/exe", &actions, NULL, argv, environ) == 0;
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)close(pair[1]);
    if (!good) {
        helper->pid = 0;
        (void)close(pair[0]);
        return ERR_IO;
    }
    helper->fd = pair[0];
    helper->busy = false;
    return OK;
}

/* Nobody needs the result of a hash that the process still computes. */
static void end(struct helper *helper)
{
    if (helper->pid != 0) {
        (void)close(helper->fd);
        (void)kill(helper->pid, SIGKILL);
    }
}

static void stop(struct helper *helper)
{
    end(helper);
    while (helper->pid != 0 && waitpid(helper->pid, NULL, 0) < 0 && errno == EINTR) {
    }
    helper->pid = 0;
}

struct hashers *hashers_new(unsigned count, const struct password_cost *cost)
{
    struct hashers *hashers = mem_zalloc(sizeof *hashers);
    while (waitpid(-1, NULL, WNOHANG) > 0) { /* children of the run before: the process started anew in place */
    }
    CHECK(pthread_mutex_init(&hashers->mutex, NULL) == 0);
    CHECK(pthread_mutex_init(&hashers->large_in_use, NULL) == 0);
    hashers->large.insists = true;
    hashers->cost = *cost;
    hashers->count = hashers->idle_len = count;
    hashers->places = mem_zalloc(count * sizeof *hashers->places);
    hashers->idle = mem_zalloc(count * sizeof *hashers->idle);
    for (unsigned i = 0; i < count; i++) {
        hashers->idle[i] = i;
        hashers->places[i].insisting.insists = true;
        CHECK(pthread_mutex_init(&hashers->places[i].in_use, NULL) == 0);
    }
    return hashers;
}

void hashers_free(struct hashers *hashers)
{
    if (hashers != NULL) {
        for (unsigned i = 0; i < hashers->count; i++) {
            end(&hashers->places[i].yielding); /* on a busy machine it takes seconds to die; nobody waits */
            end(&hashers->places[i].insisting);
            (void)pthread_mutex_destroy(&hashers->places[i].in_use);
        }
        end(&hashers->large);
        (void)pthread_mutex_destroy(&hashers->large_in_use);
        (void)pthread_mutex_destroy(&hashers->mutex);
        free(hashers->places);
        free(hashers->idle);
        free(hashers);
    }
}

static struct place *take_idle(struct hashers *hashers)
{
    CHECK(pthread_mutex_lock(&hashers->mutex) == 0);
    CHECK(hashers->idle_len > 0);
    struct place *place = &hashers->places[hashers->idle[--hashers->idle_len]];
    CHECK(pthread_mutex_unlock(&hashers->mutex) == 0);
    return place;
}

static void give_back(struct hashers *hashers, const struct place *place)
{
    CHECK(pthread_mutex_lock(&hashers->mutex) == 0);
    hashers->idle[hashers->idle_len++] = (unsigned)(place - hashers->places);
    CHECK(pthread_mutex_unlock(&hashers->mutex) == 0);
}

static bool receive(int fd, struct hash_job *job)
{
    ssize_t n;
    do {
        n = recv(fd, job, sizeof *job, 0);
    } while (n < 0 && errno == EINTR);
    return n == (ssize_t)sizeof *job;
}

static bool deliver(int fd, const struct hash_job *job)
{
    ssize_t n;
    do {
        n = send(fd, job, sizeof *job, MSG_NOSIGNAL);
    } while (n < 0 && errno == EINTR);
    return n == (ssize_t)sizeof *job;
}

static int64_t processor_ns(pid_t pid)
{
    clockid_t clock;
    struct timespec used = {0};
    return clock_getcpuclockid(pid, &clock) == 0 && clock_gettime(clock, &used) == 0
               ? used.tv_sec * 1000000000LL + used.tv_nsec
               : 0;
}

/* Waits until the process has answered or died. Returns false if other programs keep the CPUs busy and the process gets
 * less than a twentieth of one. */
static bool wait_for(const struct helper *helper)
{
    struct pollfd answer = {.fd = helper->fd, .events = POLLIN};
    int64_t used_ns = processor_ns(helper->pid);
    for (;;) {
        int ready = poll(&answer, 1, LIMIT_HASH_STARVED_MS);
        if (ready > 0) {
            return true;
        }
        int64_t now_ns = processor_ns(helper->pid);
        if (ready == 0 && !helper->insists && now_ns - used_ns < LIMIT_HASH_STARVED_MS * 1000000LL / 20) {
            return false;
        }
        used_ns = ready == 0 ? now_ns : used_ns;
    }
}

enum outcome { DONE, STARVED, DIED };

static enum outcome try(struct helper *helper, struct hash_job *job)
{
    if (helper->pid == 0 && start(helper) != OK) {
        return DIED;
    }
    CHECK(!helper->busy);
    helper->busy = deliver(helper->fd, job);
    if (helper->busy && !wait_for(helper)) {
        return STARVED;
    }
    if (helper->busy && receive(helper->fd, job)) {
        helper->busy = false;
        return DONE;
    }
    stop(helper); /* the next try starts a new process */
    return DIED;
}

/* Whether the process still works on a job that another one has finished. Then the CPUs are still as busy as before. */
static bool is_behind(struct helper *helper)
{
    struct hash_job late;
    struct pollfd answer = {.fd = helper->fd, .events = POLLIN};
    if (helper->pid == 0 || !helper->busy) {
        return false;
    }
    if (poll(&answer, 1, 0) <= 0) {
        return true;
    }
    if (receive(helper->fd, &late)) {
        helper->busy = false;
    } else {
        stop(helper);
    }
    sodium_memzero(&late, sizeof late);
    return false;
}

/* If the process has died, starts a new one, once. A job without an answer is unchanged, so it can be sent again. */
static enum outcome ask(struct helper *helper, struct hash_job *job)
{
    enum outcome outcome = try(helper, job);
    return outcome == DIED ? try(helper, job) : outcome;
}

static enum outcome yield(struct place *place, struct hash_job *job)
{
    if (place->insist > 0) {
        place->insist--;
        return STARVED;
    }
    enum outcome outcome = is_behind(&place->yielding) ? STARVED : ask(&place->yielding, job);
    place->insist = outcome == STARVED ? INSIST : 0;
    return outcome;
}

/* Gives the job to a running process, and waits for it even if it is starved. */
static enum outcome ask_running(struct helper *helper, struct hash_job *job)
{
    while (is_behind(helper)) {
        (void)wait_for(helper);
    }
    if (helper->pid != 0 && deliver(helper->fd, job) && receive(helper->fd, job)) {
        return DONE;
    }
    stop(helper);
    return DIED;
}

/* For a node that cannot start another process. Only one is tried, because the job itself may be what kills them. */
static enum outcome ask_any_running(struct hashers *hashers, struct hash_job *job)
{
    enum outcome outcome = DIED;
    bool is_found = false;
    for (unsigned i = 0; i < hashers->count && !is_found; i++) {
        struct place *place = &hashers->places[i];
        CHECK(pthread_mutex_lock(&place->in_use) == 0);
        struct helper *helper = place->insisting.pid != 0 ? &place->insisting : &place->yielding;
        is_found = helper->pid != 0;
        if (is_found) {
            outcome = ask_running(helper, job);
        }
        CHECK(pthread_mutex_unlock(&place->in_use) == 0);
    }
    return outcome;
}

static void run_large(struct hashers *hashers, struct hash_job *job)
{
    CHECK(pthread_mutex_lock(&hashers->large_in_use) == 0);
    if (ask(&hashers->large, job) != DONE && ask_any_running(hashers, job) != DONE) {
        job->err = ERR_OVERLOADED;
    }
    CHECK(pthread_mutex_unlock(&hashers->large_in_use) == 0);
}

void hashers_run(struct hashers *hashers, struct hash_job *job)
{
    job->cost = hashers->cost;
    if (job->verify && password_imported_memory_bytes(job->phc) > LARGE_HASH_BYTES) {
        run_large(hashers, job);
        return;
    }
    struct place *place = take_idle(hashers);
    CHECK(pthread_mutex_lock(&place->in_use) == 0);
    enum outcome outcome = yield(place, job);
    if (outcome == STARVED) {
        outcome = ask(&place->insisting, job);
    }
    CHECK(pthread_mutex_unlock(&place->in_use) == 0);
    if (outcome != DONE && ask_any_running(hashers, job) != DONE) {
        job->err = ERR_OVERLOADED; /* no memory for a process, or for the hash */
    }
    give_back(hashers, place);
}

static void reap(struct helper *helper)
{
    if (helper->pid != 0 && waitpid(helper->pid, NULL, WNOHANG) == helper->pid) {
        (void)close(helper->fd);
        helper->pid = 0; /* the next hash starts a new process */
        helper->busy = false;
    }
}

void hashers_reap(struct hashers *hashers)
{
    if (pthread_mutex_trylock(&hashers->large_in_use) == 0) {
        reap(&hashers->large);
        CHECK(pthread_mutex_unlock(&hashers->large_in_use) == 0);
    }
    CHECK(pthread_mutex_lock(&hashers->mutex) == 0); /* so no process gets a job meanwhile */
    for (unsigned i = 0; i < hashers->idle_len; i++) {
        struct place *place = &hashers->places[hashers->idle[i]];
        if (pthread_mutex_trylock(&place->in_use) == 0) {
            reap(&place->yielding);
            reap(&place->insisting);
            CHECK(pthread_mutex_unlock(&place->in_use) == 0);
        }
    }
    CHECK(pthread_mutex_unlock(&hashers->mutex) == 0);
}

/* With SCHED_IDLE any other thread that wakes runs at once. With a low priority (nice) alone it would wait for a time
 * slice, and the p99 of reads beside sign-ups would be several times as high (bench/run sign_ups). */
static void yield_to_all(void)
{
    struct sched_param param = {0};
    (void)sched_setscheduler(0, SCHED_IDLE, &param);
}

static bool next_job(struct hash_job *job)
{
    struct pollfd node = {.fd = HELPER_FD, .events = POLLIN};
    if (hash_memory_is_kept() && poll(&node, 1, KEEP_MEMORY_MS) <= 0) {
        hash_memory_release();
    }
    return receive(HELPER_FD, job);
}

int hasher_main(int argc, char **argv)
{
    struct hash_job job;
    (void)signal(SIGINT, SIG_IGN); /* a terminal's ^C goes to all; the node closes the socket when done */
    (void)signal(SIGTERM, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN); /* some tools send these signals to all processes with the name */
    (void)signal(SIGUSR1, SIG_IGN);
    (void)signal(SIGUSR2, SIG_IGN);
    if (argc > 0 && strcmp(argv[0], "insist") == 0) {
        (void)nice(INSISTING_NICE);
    } else {
        yield_to_all();
    }
    hash_memory_keep();
    while (next_job(&job)) {
        job.phc[LIMIT_PHC_BYTES - 1] = 0;
        struct bytes password =
            bytes_of(job.password, job.password_len < sizeof job.password ? job.password_len : sizeof job.password);
        job.err = OK;
        if (job.verify) {
            job.matches = password_verify(job.phc, password);
            job.rehash = job.matches && password_needs_rehash(&job.cost, job.phc);
        } else {
            job.err = password_hash(&job.cost, password, job.phc);
        }
        sodium_memzero(job.password, sizeof job.password);
        if (!deliver(HELPER_FD, &job)) {
            break;
        }
    }
    return 0;
}
