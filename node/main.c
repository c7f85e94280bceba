#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "actors/auth/credentials.h"
#include "actors/kind_check.h"
#include "actors/versions.h"
#include "node/admin/pages.h"
#include "node/api/access/route_scopes.h"
#include "node/cli/command_main.h"
#include "node/commands.h"
#include "node/core/config.h"
#include "node/core/config_help.h"
#include "node/core/format.h"
#include "node/data/rejoin.h"
#include "node/data/writable_path.h"
#include "node/departure.h"
#include "node/echo.h"
#include "node/modules/hashing/compute.h"
#include "node/modules/hashing/hashers.h"
#include "node/modules/scripts/runner.h"
#include "node/preflight.h"
#include "node/reload.h"
#include "node/start.h"
#include "node/supervisor.h"
#include "node/tls_reload.h"

/* Allows as many open files as the system permits. --max-connections bounds the connections. */
static void raise_file_limit(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* Sets the size of libuv's thread pool. One thread for each core waits for a hashing process. Call this before the
 * pool's first use. */
static void size_compute_pool(void)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%u", config_cores());
    (void)setenv("UV_THREADPOOL_SIZE", text, 1);
}

/* Frees the lines. */
static void print_lines(const char *prefix, struct buf *lines)
{
    struct bytes rest = buf_bytes(lines);
    while (rest.len > 0) {
        struct bytes line = bytes_cut(&rest, '\n');
        (void)fprintf(stderr, "belfry: %s%.*s\n", prefix, (int)line.len, (const char *)line.ptr);
    }
    buf_free(lines);
}

static void print_refused(struct buf *refused)
{
    print_lines("", refused);
}

static void print_warnings(struct buf *warnings)
{
    print_lines("warning: ", warnings);
}

/* The arguments of the process, and the settings that now apply. */
struct start {
    struct config config;
    int argc;
    char **argv;
    struct log *log;
    sigset_t signals;
};

/* Whether a process with the settings as they are now would start. If not, the node had better run on. */
static bool can_restart(struct start *start)
{
    struct config *config = mem_zalloc(sizeof *config);
    struct buf refused = {0}, warnings = {0};
    bool good = config_parse(config, start->argc, start->argv, &refused) == OK &&
                preflight(config, &refused, &warnings) == OK && tls_reload_allows_restart(config, &refused);
    buf_free(&warnings); /* the new process logs them */
    if (!good) {
        reload_log_refused(start->log, "restart cancelled: the node would not start", &refused);
    }
    buf_free(&refused);
    free(config);
    return good;
}

/* Returns false if the signal ends the node. */
static bool handle_signal(struct start *start, struct node *node, int number)
{
    switch (number) {
    case SIGCHLD: hashing_reap(node); return true;
    case SIGHUP: reload(node, &start->config, start->argc, start->argv); return true;
    case SIGUSR1: reload_log(start->log, &start->config); return true;
    case SIGUSR2:
        if (!can_restart(start)) {
            return true;
        }
        (void)rejoin_want_restart();
        return false;
    default: log_text(start->log, LOG_INFO, "stopping", "signal %d", number); return false;
    }
}

static _Noreturn void fail_to_start(const struct start *start, const char *why, enum err err)
{
    log_text(start->log, LOG_ERROR, "the node cannot start", "%s (%s)", why, err_code(err));
    log_flush(start->log);
    if (start->config.log_file[0] != 0) {
        (void)fprintf(stderr, "belfry: %s (%s)\n", why, err_code(err));
    }
    /* The process ends without cleaning up: its threads hold nothing that a crash would not leave behind too. */
    _Exit(1);
}

/* Time alone is no reason to give up: with a long log, the next start would begin at the same place. A node whose disk
 * fails gets a while, as it may still come to serve reads. Returns false if a signal ends the node first. */
static bool wait_until_up(struct start *start, struct node *node)
{
    enum { SLOW_MS = 10000, LOOK_NS = 1000000, SLOW_LOOK_NS = 100000000 };
    int64_t slow_at_ms = clock_boot_ms(node->clock) + SLOW_MS;
    bool slow = false;
    while (!node_is_up(node)) {
        bool late = clock_boot_ms(node->clock) > slow_at_ms;
        if (late && node_has_failed(node)) {
            fail_to_start(start, "its log or its state cannot be written: check the disk", ERR_IO);
        }
        if (late && !slow) {
            log_text(node->log, LOG_WARN, "startup is slow", "startup continues; /readyz shows what it is waiting for");
            slow = true;
        }
        int number = sigtimedwait(&start->signals, NULL, &(struct timespec){.tv_nsec = slow ? SLOW_LOOK_NS : LOOK_NS});
        if (number > 0 && !handle_signal(start, node, number)) {
            return false;
        }
    }
    return true;
}

/* Returns when a signal ends the node. */
static void serve_until_signal(struct start *start, struct node *node)
{
    int number;
    if (!wait_until_up(start, node)) {
        return;
    }
    log_text(node->log, LOG_INFO, "ready", "HTTP on port %u, %u workers, %u partitions, %lld ms after the start",
             node_http_port(node), node->workers_len, node->data_partitions,
             (long long)(clock_boot_ms(node->clock) - node->boot_ms));
    log_flush(node->log);
    supervisor_say("STATUS=ready");
    do {
        tls_reload_poll(node, &start->config);
        number = sigtimedwait(&start->signals, NULL, &(struct timespec){.tv_sec = TLS_RELOAD_POLL_S});
    } while (number < 0 || handle_signal(start, node, number));
}

static int run(struct start *start)
{
    struct log *log = start->log;
    struct node *node = NULL;
    struct buf refused = {0}, warnings = {0};
    char why[512] = "";
    enum err err = preflight(&start->config, &refused, &warnings);
    reload_log_warnings(log, &warnings);
    if (err != OK) {
        reload_log_refused(log, "the node cannot start", &refused);
        if (start->config.log_file[0] != 0) { /* somebody who has just typed the command looks here */
            print_refused(&refused);
        }
        buf_free(&refused);
        return 1;
    }
    supervisor_begin();
    supervisor_say("READY=1\nSTATUS=starting, or waiting for other nodes"); /* they may need a start of their own */
    err = node_start(&start->config, log, &node, why, sizeof why);
    if (err == ERR_SHUTTING_DOWN) { /* a signal asked for this */
        log_text(log, LOG_INFO, "stopped", "%s", why);
        log_flush(log);
        _Exit(0);
    }
    if (err != OK) {
        fail_to_start(start, why, err);
    }
    supervisor_watch(node);
    serve_until_signal(start, node);
    supervisor_watch(NULL);
    bool again = rejoin_is_restart_wanted();
    supervisor_say(again ? "STATUS=restarting" : "STOPPING=1");
    departure_delay(node);
    node_stop(node);
    tls_reload_close();
    if (again) {
        log_flush(log);
        rejoin_restart();
    }
    return 0;
}

static int version(int argc, char **argv)
{
    (void)argc;
    (void)argv;
    (void)printf("belfry %s (commit %s, format %d)\n", version_release(), belfry_commit, FORMAT);
    return 0;
}

/* Prints everything that a start would refuse, without a start. Returns the exit status of such a start. */
static int check(const struct config *config)
{
    struct buf refused = {0}, warnings = {0};
    enum err err = preflight(config, &refused, &warnings);
    print_warnings(&warnings);
    print_refused(&refused);
    if (err == OK) {
        (void)puts("the configuration is valid");
    }
    return err == OK ? 0 : 1;
}

static int print(struct buf *text)
{
    (void)fwrite(text->ptr, 1, text->len, stdout);
    buf_free(text);
    return 0;
}

static void block_signals(sigset_t *out)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, SIGCHLD};
    (void)sigemptyset(out);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        (void)sigaddset(out, numbers[i]);
    }
    CHECK(pthread_sigmask(SIG_BLOCK, out, NULL) == 0);
}

/* errno has the cause. */
static void explain_log_file(const char *path)
{
    char why[PATH_MAX];
    if (errno == EROFS) {
        writable_path_explain_read_only(path, why, sizeof why);
    } else {
        (void)snprintf(why, sizeof why, "%s", strerror(errno));
    }
    (void)fprintf(stderr, "belfry: the log file %s cannot be opened: %s\n", path, why);
}

static int serve(int argc, char **argv)
{
    struct start start = {.argc = argc, .argv = argv};
    struct buf refused = {0}, warnings = {0}, text = {0};
    enum log_level level;
    if (command_wants_help(argv)) {
        config_help_common(&text);
        return print(&text);
    }
    const struct config *config = &start.config;
    enum err err = config_parse_and_warn(&start.config, argc, argv, &refused, &warnings);
    if (err != OK && command_wants_all_help(argv)) { /* on a valid line, it is the value of a setting */
        buf_free(&refused);
        buf_free(&warnings);
        config_help_all(&text);
        return print(&text);
    }
    if (err != OK || config->example_config || config->check_config || config->print_config) {
        print_warnings(&warnings); /* otherwise they go to the log */
    }
    if (err != OK) {
        print_refused(&refused);
        return 2;
    }
    if (config->example_config) {
        config_example(&text);
        return print(&text);
    }
    if (config->check_config) {
        return check(config);
    }
    if (config->print_config) {
        config_print(config, &text);
        return print(&text);
    }
    CHECK(log_level_parse(config->log_level, &level));
    block_signals(&start.signals);
    start.log = log_new(config->log_file[0] != 0 ? config->log_file : NULL, level, clock_system());
    if (start.log == NULL) {
        explain_log_file(config->log_file);
        print_warnings(&warnings);
        return 1;
    }
    log_last_words(start.log);
    reload_log_warnings(start.log, &warnings);
    size_compute_pool();
    int code = run(&start);
    log_free(start.log);
    return code;
}

static const struct command commands[] = {
    {"serve", "[--SETTING VALUE]...", "run a node; belfry serve --help lists the settings", .main = serve,
     .overview = "run a node, with its console at http://localhost:8080/"},
    {"version", "", "print the release, the commit and the data format version", .main = version, .is_common = true},
    {"echo", "", "run an echo server, as a baseline for benchmarks", .main = echo_main, .is_hidden = true},
    {"--version", "", NULL, .main = version},
    {"hash", "", NULL, .main = hasher_main},    /* the node starts this command, not people; */
    {"scripts", "", NULL, .main = runner_main}, /* and this one */
    {0}};

int main(int argc, char **argv)
{
    struct buf faults = {0};
    kinds_check(kinds, &faults);
    credentials_check(credentials, CREDENTIAL_TYPES, kinds, &faults);
    route_scopes_check(kinds, facades, page_routes, &faults);
    if (faults.len > 0) {
        print_refused(&faults);
        return 1;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    CHECK(sodium_init() >= 0);
    raise_file_limit();
    return command_main(commands, &operator_commands, argc - 1, argv + 1);
}
