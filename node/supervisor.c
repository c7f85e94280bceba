#include "node/supervisor.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

void supervisor_say(const char *text)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t len = path == NULL ? 0 : strlen(path);
    if (len == 0 || len >= sizeof address.sun_path) {
        return;
    }
    memcpy(address.sun_path, path, len);
    if (path[0] == '@') {
        address.sun_path[0] = 0; /* a name without a file (unix(7)) */
    }
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len);
        (void)sendto(fd, text, strlen(text), MSG_NOSIGNAL, (const struct sockaddr *)&address, size);
        (void)close(fd);
    }
}

/* ---- the thread ---- */

static struct {
    pthread_mutex_t mutex; /* protects `node` */
    struct node *node;
    unsigned round;
    atomic_uint turned[64]; /* the last round that each worker has answered */
    int64_t period_us;
} watch = {.mutex = PTHREAD_MUTEX_INITIALIZER};

struct question {
    struct worker_message message;
    unsigned round;
};

static void answer(struct worker *worker, struct worker_message *message)
{
    struct question *question = container_of(message, struct question, message);
    atomic_store(&watch.turned[worker->index], question->round);
    free(question);
}

static bool all_turned(const struct node *node)
{
    bool all = true;
    for (unsigned w = 0; w < node->workers_len; w++) {
        if (atomic_load(&watch.turned[w]) != watch.round) {
            log_text(node->log, LOG_ERROR, "worker stalled", "number %u, for %lld ms", w,
                     (long long)watch.period_us / 1000);
            all = false;
        }
    }
    return all;
}

static void ask_all(struct node *node)
{
    watch.round++;
    for (unsigned w = 0; w < node->workers_len; w++) {
        struct question *question = mem_alloc(sizeof *question);
        *question = (struct question){.message.run = answer, .round = watch.round};
        worker_post(&node->workers[w].worker, &question->message);
    }
}

static void *run(void *none)
{
    const struct node *asked = NULL;
    (void)none;
    for (;;) {
        (void)pthread_mutex_lock(&watch.mutex);
        bool good = asked == NULL || asked != watch.node || all_turned(asked);
        asked = watch.node;
        if (asked != NULL) {
            ask_all(watch.node);
        }
        (void)pthread_mutex_unlock(&watch.mutex);
        if (good) {
            supervisor_say("WATCHDOG=1");
        }
        (void)usleep((useconds_t)watch.period_us);
    }
    return NULL;
}

void supervisor_begin(void)
{
    const char *us = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    pthread_t thread;
    watch.period_us = us == NULL || (pid != NULL && atoll(pid) != getpid()) ? 0 : atoll(us) / 2;
    if (watch.period_us > 0 && pthread_create(&thread, NULL, run, NULL) == 0) {
        (void)pthread_detach(thread);
    }
}

void supervisor_watch(struct node *node)
{
    (void)pthread_mutex_lock(&watch.mutex);
    watch.node = node;
    (void)pthread_mutex_unlock(&watch.mutex);
}
