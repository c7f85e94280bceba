/* belfry local: starts the nodes of a cluster on this machine, and stops them at Ctrl-C. */
#include "node/local/local.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/base/clock.h"
#include "node/base/executable.h"
#include "node/core/config.h"
#include "node/core/sealed.h"
#include "node/crypto/key_file.h"
#include "node/local/admin_link.h"
#include "node/local/local_node.h"
#include "node/membership/cluster_join.h"

enum {
    NODES_MAX = 9,
    PEER_PORT_OFFSET = 1000,
    DIR_BYTES_MAX = 1024,
    READY_MS = 60000,
    RELEASES_KNOWN_MS = 2000,
    ADMIN_LINK_MS = 10000,
    SILENT_LOG_MS = 2000,
    STOP_MS = 30000,
    POLL_MS = 50
};

struct local_cluster {
    const struct line *line;
    const char *dir;
    unsigned len, port, sqs_port; /* sqs_port 0: none */
    bool detach, interrupted, is_new;
    struct buf settings; /* for the nodes that it starts; each word ends with a zero byte */
    sigset_t signals;
    char key_file[PATH_MAX];
    struct local_node nodes[NODES_MAX];
};

static int64_t now_ms(void)
{
    return clock_boot_ms(clock_system());
}

/* Waits for a signal, at most `ms`. */
static void pause_for(struct local_cluster *cluster, int ms)
{
    const struct timespec span = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};
    int number = sigtimedwait(&cluster->signals, NULL, &span);
    if (number > 0 && number != SIGCHLD) {
        cluster->interrupted = true;
    }
}

/* ---- options ---- */

/* Leaves *out as it is without the option. */
static bool read_number(const char *text, const char *name, unsigned max, unsigned *out)
{
    char *end;
    if (text == NULL) {
        return true;
    }
    unsigned long number = strtoul(text, &end, 10);
    if (*end != 0 || number < 1 || number > max) {
        (void)fprintf(stderr, "belfry: %s must be a number from 1 to %u, not '%s'\n", name, max, text);
        return false;
    }
    *out = (unsigned)number;
    return true;
}

/* Names the nodes' directories. Returns the number of the last one that exists. */
static unsigned find_nodes(struct local_cluster *cluster)
{
    unsigned existing = 0;
    for (unsigned i = 0; i < NODES_MAX; i++) {
        (void)snprintf(cluster->nodes[i].data, sizeof cluster->nodes[i].data, "%s/node%u", cluster->dir, i + 1);
        if (access(cluster->nodes[i].data, F_OK) == 0) {
            existing = i + 1;
        }
    }
    return existing;
}

/* Returns the number of the last of three nodes that has run here: its log outlasts its data directory. A further one
 * was more likely deleted to shrink the cluster. */
static unsigned count_logs(const struct local_cluster *cluster)
{
    char log[PATH_MAX];
    for (unsigned number = 3; number > 0; number--) {
        (void)snprintf(log, sizeof log, "%s.log", cluster->nodes[number - 1].data);
        if (access(log, F_OK) == 0) {
            return number;
        }
    }
    return 0;
}

static bool read_options(struct local_cluster *cluster)
{
    const char *const *options = cluster->line->options;
    cluster->dir = options[OPTION_LOCAL_DATA] == NULL ? "belfry-local" : options[OPTION_LOCAL_DATA];
    cluster->detach = options[OPTION_DETACH] != NULL;
    if (cluster->dir[0] == 0 || strlen(cluster->dir) > DIR_BYTES_MAX) {
        (void)fprintf(stderr, "belfry: --data must be a path of 1 to %d bytes\n", DIR_BYTES_MAX);
        return false;
    }
    unsigned existing = find_nodes(cluster);
    cluster->is_new = existing == 0;
    cluster->len = cluster->is_new ? 3 : MAX(existing, count_logs(cluster));
    cluster->port = 8080;
    if (!read_number(options[OPTION_NODES], "--nodes", NODES_MAX, &cluster->len) ||
        !read_number(options[OPTION_PORT], "--port", UINT16_MAX + 1 - PEER_PORT_OFFSET - NODES_MAX, &cluster->port) ||
        !read_number(options[OPTION_SQS_PORT], "--sqs-port", UINT16_MAX + 1 - NODES_MAX, &cluster->sqs_port)) {
        return false;
    }
    if (existing > cluster->len) {
        (void)fprintf(stderr, "belfry: %s has the data of %u nodes: start all of them, or delete it\n", cluster->dir,
                      existing);
        return false;
    }
    return true;
}

/* While a node runs, its ports decide those of all nodes, whatever the options say. */
static void adopt_running_ports(struct local_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->len; i++) {
        unsigned port, sqs_port;
        if (!local_node_ports(&cluster->nodes[i], &port, &sqs_port) || port <= i) {
            continue;
        }
        port -= i;
        sqs_port = sqs_port > i ? sqs_port - i : 0;
        if (port != cluster->port || (cluster->sqs_port != 0 && sqs_port != cluster->sqs_port)) {
            (void)fputs("belfry: the running nodes keep their ports: stop them all to change --port or --sqs-port\n",
                        stderr);
        }
        cluster->port = port;
        cluster->sqs_port = sqs_port;
        return;
    }
}

/* Without settings, a node gets those that the running ones share. Those of a single node may name its own ports. */
static void choose_settings(struct local_cluster *cluster)
{
    const struct line *line = cluster->line;
    unsigned running = 0, alike = 0;
    for (unsigned word = 0; word < line->words_len; word++) {
        buf_add(&cluster->settings, line->words[word], strlen(line->words[word]) + 1);
    }
    for (unsigned i = 0; i < cluster->len; i++) {
        struct buf settings = {0};
        if (local_node_pid(&cluster->nodes[i]) == 0) {
            continue;
        }
        if (running++ == 0 && line->words_len == 0) {
            local_node_settings(&cluster->nodes[i], &cluster->settings);
        }
        local_node_settings(&cluster->nodes[i], &settings);
        alike += bytes_eq(buf_bytes(&settings), buf_bytes(&cluster->settings));
        buf_free(&settings);
    }
    if (line->words_len == 0 && alike < MAX(running, 2)) {
        cluster->settings.len = 0;
    } else if (alike < running) {
        (void)fputs("belfry: the running nodes keep their settings: stop them to apply those after --\n", stderr);
    }
}

/* ---- start ---- */

static bool create_directory(const char *path)
{
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        (void)fprintf(stderr, "belfry: cannot create %s: %s\n", path, strerror(errno));
        return false;
    }
    return true;
}

/* A first node that was restored from a backup brings the secret of its data. */
static enum err create_key_file(const struct local_cluster *cluster)
{
    char restored[PATH_MAX];
    struct secrets secrets;
    (void)snprintf(restored, sizeof restored, "%s/" SEALED_OWN_SECRET, cluster->nodes[0].data);
    enum err err = key_file_read_shared_secrets(restored, cluster->nodes[0].data, &secrets) == OK
                       ? key_file_write(cluster->key_file, &secrets)
                       : key_file_create(cluster->key_file);
    sodium_memzero(&secrets, sizeof secrets);
    return err;
}

static bool prepare_directory(struct local_cluster *cluster)
{
    char identity[PATH_MAX];
    (void)snprintf(identity, sizeof identity, "%s/identity", cluster->dir);
    if (access(identity, F_OK) == 0) {
        (void)fprintf(stderr, "belfry: %s is one node's data directory: use belfry serve for it\n", cluster->dir);
        return false;
    }
    if (!create_directory(cluster->dir)) {
        return false;
    }
    /* The next run counts these, so a first start that fails must not leave only some. */
    for (unsigned i = 0; cluster->is_new && i < cluster->len; i++) {
        if (!create_directory(cluster->nodes[i].data)) {
            return false;
        }
    }
    (void)snprintf(cluster->key_file, sizeof cluster->key_file, "%s/cluster.key", cluster->dir);
    enum err err = create_key_file(cluster);
    if (err != OK && err != ERR_CONFLICT) {
        (void)fprintf(stderr, "belfry: cannot create %s: %s\n", cluster->key_file, strerror(errno));
        return false;
    }
    return true;
}

/* Appends PREFIX and a port for each node, with separators, and a zero byte. */
static const char *list_ports(struct buf *out, const char *prefix, unsigned first, unsigned len, const char *separator)
{
    for (unsigned i = 0; i < len; i++) {
        buf_printf(out, "%s%s%u", i == 0 ? "" : separator, prefix, first + i);
    }
    buf_add_char(out, 0);
    return (const char *)out->ptr;
}

/* Splits the settings into `out`, which has room for COMMAND_WORDS. Returns their number. */
static size_t list_settings(const struct local_cluster *cluster, char **out)
{
    size_t len = 0;
    for (size_t at = 0; at < cluster->settings.len && len < COMMAND_WORDS; len++) {
        out[len] = (char *)cluster->settings.ptr + at;
        at += strlen(out[len]) + 1;
    }
    return len;
}

/* These suit trials and benchmarks. The environment would override a file of --config, so each is put there only if
 * the user has set it nowhere. */
static void set_defaults(const struct local_cluster *cluster)
{
    static struct config own;
    struct buf origins = {0}, refused = {0};
    char *words[COMMAND_WORDS];
    const char *limits = getenv("BELFRY_LIMITS");
    if (limits != NULL && limits[0] == 0) {
        (void)unsetenv("BELFRY_LIMITS");
    }
    const int len = (int)list_settings(cluster, words);
    const enum err err = config_parse(&own, len, words, &refused);
    (void)err; /* the nodes report what is refused, once they have their other flags */
    if (!config_is_set(&own, "limits")) {
        (void)setenv("BELFRY_LIMITS", "off", 1);
    }
    if (!config_is_set(&own, "topic-creators")) {
        (void)setenv("BELFRY_TOPIC_CREATORS", "all", 1);
    }
    if (cluster->len > 1 && !config_is_set(&own, "cors-origins")) { /* the console continues at these */
        (void)setenv("BELFRY_CORS_ORIGINS", list_ports(&origins, "http://localhost:", cluster->port, cluster->len, " "),
                     0);
    }
    (void)setenv(CLUSTER_JOIN_IS_COMPLETE, "1", 0);
    buf_free(&origins);
    buf_free(&refused);
}

static bool start_node(struct local_cluster *cluster, unsigned i)
{
    struct local_node *node = &cluster->nodes[i];
    struct buf join = {0};
    char binary[PATH_MAX], log[PATH_MAX], listen[32], peer_listen[32], sqs_listen[48];
    executable_path(binary);
    (void)snprintf(log, sizeof log, "%s.log", node->data);
    (void)snprintf(listen, sizeof listen, "localhost:%u", cluster->port + i);
    (void)snprintf(peer_listen, sizeof peer_listen, "127.0.0.1:%u", cluster->port + PEER_PORT_OFFSET + i);
    (void)snprintf(sqs_listen, sizeof sqs_listen, "localhost:%u,facade=sqs", cluster->sqs_port + i);
    const char *peers = list_ports(&join, "127.0.0.1:", cluster->port + PEER_PORT_OFFSET, cluster->len, ",");
    const char *const flags[][2] = {{"--data", node->data},
                                    {"--listen", listen},
                                    {"--listen", cluster->sqs_port == 0 ? NULL : sqs_listen},
                                    {"--peer-listen", peer_listen},
                                    {"--join", peers},
                                    {"--secret-file", cluster->key_file},
                                    {"--log-file", log}};
    const char *arguments[2 + 2 * ARRAY_LEN(flags) + COMMAND_WORDS + 1] = {binary, "serve"};
    size_t len = 2;
    for (size_t flag = 0; flag < ARRAY_LEN(flags); flag++) {
        if (flags[flag][1] != NULL) {
            arguments[len++] = flags[flag][0];
            arguments[len++] = flags[flag][1];
        }
    }
    (void)list_settings(cluster, (char **)arguments + len);
    bool started = local_node_start(node, (char *const *)arguments, cluster->detach);
    buf_free(&join);
    return started;
}

/* Returns false, and says why, if a node that this command started has ended. */
static bool children_run(struct local_cluster *cluster)
{
    int status;
    for (unsigned i = 0; i < cluster->len; i++) {
        if (local_node_reap(&cluster->nodes[i], &status)) {
            (void)fprintf(stderr, "node %u did not start:\n", i + 1);
            local_node_print_errors(&cluster->nodes[i]);
            return false;
        }
    }
    return true;
}

static bool wait_until_ready(struct local_cluster *cluster, unsigned i)
{
    struct buf checks = {0};
    int64_t deadline_ms = now_ms() + READY_MS;
    bool waits = true;
    while (waits && local_node_get(&cluster->nodes[i], "/readyz", &checks) != 200) {
        pause_for(cluster, POLL_MS);
        waits = !cluster->interrupted && children_run(cluster);
        if (waits && now_ms() > deadline_ms) {
            (void)fprintf(stderr, "node %u is not ready:\n%.*s", i + 1, (int)checks.len, (const char *)checks.ptr);
            local_node_print_errors(&cluster->nodes[i]);
            waits = false;
        }
    }
    buf_free(&checks);
    return waits;
}

/* A new cluster is ready a moment before its nodes know each other's releases, which new features need. */
static void wait_for_releases(struct local_cluster *cluster, unsigned i)
{
    static const char pending[] = "\nbelfry_upgrade_pending 1";
    struct buf metrics = {0};
    int64_t deadline_ms = now_ms() + RELEASES_KNOWN_MS;
    while (!cluster->interrupted && now_ms() < deadline_ms &&
           local_node_get(&cluster->nodes[i], "/metrics", &metrics) == 200 &&
           memmem(metrics.ptr, metrics.len, pending, strlen(pending)) != NULL) {
        pause_for(cluster, POLL_MS);
    }
    buf_free(&metrics);
}

/* Starts the nodes that do not run, and waits until they are ready. */
static bool start_missing(struct local_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->len; i++) {
        pid_t pid = local_node_pid(&cluster->nodes[i]);
        if (pid != 0) {
            (void)printf("node %u is already running, pid %d\n", i + 1, (int)pid);
        } else if (!start_node(cluster, i)) {
            return false;
        }
    }
    for (unsigned i = 0; i < cluster->len; i++) {
        if (cluster->nodes[i].child != 0 && !wait_until_ready(cluster, i)) {
            return false;
        }
    }
    for (unsigned i = 0; i < cluster->len; i++) {
        if (cluster->nodes[i].child != 0) {
            wait_for_releases(cluster, i);
        }
    }
    return true;
}

/* A node logs a new link about a second after it is ready, unless --log-level silences it. */
static void find_admin_link(struct local_cluster *cluster, struct buf *out)
{
    const struct local_node *node = &cluster->nodes[0];
    int64_t began_ms = now_ms();
    if (!admin_link_is_needed(node)) {
        return;
    }
    admin_link_find(node, out);
    while (out->len == 0 && node->child != 0 && !cluster->interrupted &&
           now_ms() - began_ms < (local_node_log_bytes(node) == node->log_start ? SILENT_LOG_MS : ADMIN_LINK_MS)) {
        pause_for(cluster, POLL_MS);
        admin_link_find(node, out);
    }
}

static void print_peer_addresses(const struct local_cluster *cluster)
{
    (void)fputs("  peers:    ", stdout);
    for (unsigned i = 0; i < cluster->len; i++) {
        (void)printf(" node %u is 127.0.0.1:%u%s", i + 1, cluster->port + PEER_PORT_OFFSET + i,
                     i + 1 < cluster->len ? "," : "\n");
    }
}

static void print_overview(const struct local_cluster *cluster, struct bytes admin_link)
{
    const char *program = program_invocation_name, *first = cluster->nodes[0].data;
    for (unsigned i = 0; i < cluster->len; i++) {
        const struct local_node *node = &cluster->nodes[i];
        (void)printf("node %u: http://localhost:%u   (pid %d, data %s, log %s.log)\n", i + 1, cluster->port + i,
                     (int)local_node_pid(node), node->data, node->data);
    }
    if (admin_link.len > 0) {
        (void)printf("  open:      %.*s\n"
                     "             to see the cluster and its queues; this link creates the administrator\n",
                     (int)admin_link.len, (const char *)admin_link.ptr);
    }
    (void)printf("  console:   http://localhost:%u/ in a browser\n"
                 "  API:       http://localhost:%u/docs; any node serves any request\n",
                 cluster->port, cluster->port);
    if (cluster->sqs_port != 0) {
        (void)printf("  SQS:       http://localhost:%u\n"
                     "  Celery:    broker sqs://localhost:%u, with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY from\n"
                     "                 %s bots create app --data %s\n"
                     "                 %s bots key app celery --signing --data %s\n",
                     cluster->sqs_port, cluster->sqs_port, program, first, program, first);
    }
    print_peer_addresses(cluster);
    (void)printf("  status:    %s status --data %s\n"
                 "  an admin:  %s admin --data %s USERNAME   # lets that user see the cluster\n",
                 program, first, program, first);
    if (!cluster->detach) {
        (void)printf("  stop:      Ctrl-C; the data stays in %s\n", cluster->dir);
    }
}

/* ---- run and stop ---- */

static bool any_node_runs(const struct local_cluster *cluster)
{
    for (unsigned i = 0; i < cluster->len; i++) {
        if (local_node_pid(&cluster->nodes[i]) != 0) {
            return true;
        }
    }
    return false;
}

/* A node that ends stays down, so that the user can watch the others carry on. Returns false when none is left. */
static bool run_until_interrupted(struct local_cluster *cluster)
{
    int status;
    while (!cluster->interrupted) {
        for (unsigned i = 0; i < cluster->len; i++) {
            if (local_node_reap(&cluster->nodes[i], &status)) {
                (void)printf("node %u has ended (%s %d); to start it again, repeat this command with --detach\n", i + 1,
                             WIFSIGNALED(status) ? "signal" : "exit status",
                             WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
            }
        }
        if (!any_node_runs(cluster)) {
            (void)fputs("belfry: no node is running any more\n", stderr);
            return false;
        }
        pause_for(cluster, 1000);
    }
    return true;
}

/* Stops this command's children, and with `all` also the nodes that others have started. A second Ctrl-C kills them. */
static void stop_nodes(struct local_cluster *cluster, bool all)
{
    pid_t pids[NODES_MAX] = {0};
    int64_t deadline_ms = now_ms() + STOP_MS;
    for (unsigned i = 0; i < cluster->len; i++) {
        pids[i] = all ? local_node_pid(&cluster->nodes[i]) : cluster->nodes[i].child;
        if (pids[i] != 0) {
            (void)kill(pids[i], SIGCONT);
            (void)kill(pids[i], SIGTERM);
        }
    }
    cluster->interrupted = false;
    for (unsigned i = 0; i < cluster->len; i++) {
        while (pids[i] != 0 && !local_node_has_stopped(&cluster->nodes[i])) {
            if (cluster->interrupted || now_ms() > deadline_ms) {
                (void)fprintf(stderr, "belfry: killing node %u\n", i + 1);
                (void)kill(pids[i], SIGKILL);
                break;
            }
            pause_for(cluster, POLL_MS);
        }
    }
}

static void block_signals(sigset_t *out)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD};
    (void)signal(SIGCHLD, SIG_DFL); /* inherited as ignored, it would hide the children's ends */
    (void)sigemptyset(out);
    for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
        (void)sigaddset(out, numbers[i]);
    }
    CHECK(sigprocmask(SIG_BLOCK, out, NULL) == 0);
}

int local_command(struct line *line)
{
    struct local_cluster cluster = {.line = line};
    if (!read_options(&cluster)) {
        return END_USAGE;
    }
    if (!prepare_directory(&cluster)) {
        return END_FAILED;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    block_signals(&cluster.signals);
    adopt_running_ports(&cluster);
    choose_settings(&cluster);
    set_defaults(&cluster);
    bool has_started = start_missing(&cluster);
    buf_free(&cluster.settings);
    if (!has_started) {
        stop_nodes(&cluster, false);
        return END_FAILED;
    }
    struct buf admin_link = {0};
    find_admin_link(&cluster, &admin_link);
    print_overview(&cluster, buf_bytes(&admin_link));
    buf_free(&admin_link);
    if (cluster.detach) {
        return END_GOOD;
    }
    if (!run_until_interrupted(&cluster)) {
        return END_FAILED;
    }
    stop_nodes(&cluster, true);
    return END_GOOD;
}
