/* Starts and finds the processes of a cluster on this machine. */
#include "node/local/local_node.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/cli/operator.h"
#include "node/data/data_lock.h"
#include "node/net/listen.h"

enum { TAIL_BYTES = 4096, TAIL_LINES = 3 };

static _Noreturn void become_node(char *const *arguments, int errors, pid_t parent, bool detach)
{
    sigset_t none;
    int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    (void)setsid();
    if (!detach && (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)) {
        _exit(1);
    }
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    if (dup2(nothing, STDIN_FILENO) >= 0 && dup2(errors, STDOUT_FILENO) >= 0 && dup2(errors, STDERR_FILENO) >= 0) {
        (void)execv(arguments[0], arguments);
    }
    (void)dprintf(errors, "belfry: cannot run %s: %s\n", arguments[0], strerror(errno));
    _exit(1);
}

bool local_node_start(struct local_node *node, char *const *arguments, bool detach)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s.err", node->data);
    int errors = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
    if (errors < 0) {
        (void)fprintf(stderr, "belfry: cannot create %s: %s\n", path, strerror(errno));
        return false;
    }
    node->log_start = local_node_log_bytes(node);
    pid_t parent = getpid(), child = fork();
    if (child == 0) {
        become_node(arguments, errors, parent, detach);
    }
    if (child < 0) {
        (void)fprintf(stderr, "belfry: cannot start a process: %s\n", strerror(errno));
    }
    (void)close(errors);
    node->child = child < 0 ? 0 : child;
    return child > 0;
}

bool local_node_reap(struct local_node *node, int *out_status)
{
    if (node->child == 0 || waitpid(node->child, out_status, WNOHANG) != node->child) {
        return false;
    }
    node->child = 0;
    return true;
}

pid_t local_node_pid(const struct local_node *node)
{
    char path[PATH_MAX];
    struct ucred listener = {0};
    socklen_t len = sizeof listener;
    int fd;
    if (node->child != 0) {
        return node->child;
    }
    (void)snprintf(path, sizeof path, "%s/belfry.sock", node->data);
    if (local_connect(path, &fd) == OK) {
        (void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &listener, &len);
        (void)close(fd);
    }
    return listener.pid;
}

static FILE *open_command_line(const struct local_node *node)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/cmdline", (int)local_node_pid(node));
    return fopen(path, "re");
}

bool local_node_ports(const struct local_node *node, unsigned *out_port, unsigned *out_sqs_port)
{
    static const char host[] = "localhost:";
    char *word = NULL, *end;
    size_t cap = 0;
    bool is_listen = false;
    *out_port = *out_sqs_port = 0;
    FILE *words = open_command_line(node);
    if (words == NULL) {
        return false;
    }
    /* The user's own flags come after --peer-listen. */
    while (getdelim(&word, &cap, 0, words) > 0 && strcmp(word, "--peer-listen") != 0) {
        if (is_listen && strncmp(word, host, strlen(host)) == 0) {
            unsigned port = (unsigned)strtoul(word + strlen(host), &end, 10);
            *(*end == 0 ? out_port : out_sqs_port) = port;
        }
        is_listen = strcmp(word, "--listen") == 0;
    }
    free(word);
    (void)fclose(words);
    return *out_port != 0;
}

void local_node_settings(const struct local_node *node, struct buf *out)
{
    char *word = NULL;
    size_t cap = 0;
    FILE *words = open_command_line(node);
    if (words == NULL) {
        return;
    }
    /* --log-file FILE is the last flag that belfry local adds. */
    for (unsigned skipped = 0; getdelim(&word, &cap, 0, words) > 0;) {
        if (skipped == 2) {
            buf_add(out, word, strlen(word) + 1);
        } else if (skipped == 1 || strcmp(word, "--log-file") == 0) {
            skipped++;
        }
    }
    free(word);
    (void)fclose(words);
}

bool local_node_has_stopped(struct local_node *node)
{
    int status;
    (void)local_node_reap(node, &status);
    return node->child == 0 && !data_is_written(node->data);
}

int local_node_get(const struct local_node *node, const char *path, struct buf *out)
{
    struct line line = {.options[OPTION_DATA] = node->data};
    out->len = 0;
    CHECK(operator_open(&line) == END_GOOD);
    int status = operator_try(&line, "GET", path, BYTES_NONE, out);
    operator_close(&line);
    return status;
}

off_t local_node_log_bytes(const struct local_node *node)
{
    char path[PATH_MAX];
    struct stat status;
    (void)snprintf(path, sizeof path, "%s.log", node->data);
    return stat(path, &status) == 0 ? status.st_size : 0;
}

/* Returns false if the file is empty or missing. */
static bool print_tail(const char *data, const char *extension)
{
    char path[PATH_MAX], text[TAIL_BYTES];
    (void)snprintf(path, sizeof path, "%s.%s", data, extension);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    off_t size = lseek(fd, 0, SEEK_END);
    ssize_t len = pread(fd, text, sizeof text, size > TAIL_BYTES ? size - TAIL_BYTES : 0);
    (void)close(fd);
    if (len <= 0) {
        return false;
    }
    ssize_t start = len - 1;
    for (int lines = 0; start > 0; start--) {
        if (text[start - 1] == '\n' && ++lines == TAIL_LINES) {
            break;
        }
    }
    (void)fwrite(text + start, 1, (size_t)(len - start), stderr);
    return true;
}

void local_node_print_errors(const struct local_node *node)
{
    if (!print_tail(node->data, "err")) {
        (void)print_tail(node->data, "log");
    }
}
