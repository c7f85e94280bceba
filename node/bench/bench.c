/* Reads the options of `belfry bench`, and runs its phases: connect, create accounts, load, remove the accounts. */
#include "node/bench/bench.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "node/base/text.h"
#include "node/base/url_secrets.h"
#include "node/bench/bench_hints.h"
#include "node/bench/bench_report.h"
#include "node/core/config.h"

enum { SECONDS_DEFAULT = 10, SECONDS_MAX = 86400, CONNECTIONS_DEFAULT = 64, CONNECTIONS_MAX = 10000 };
enum { RATE_MAX = 10000000, THREADS_MAX = 256, AB_SECONDS_MAX = 600 /* within a token's lifetime */ };

/* ---- options ---- */

static bool refuse(const char *why)
{
    (void)fprintf(stderr, "belfry: %s\n", why);
    return false;
}

/* Keeps *value if the option is absent. */
static bool read_number(const char *text, const char *name, unsigned max, unsigned *value)
{
    uint64_t number = *value;
    if (text != NULL && (!text_parse_u64(bytes_str(text), &number) || number < 1 || number > max)) {
        (void)fprintf(stderr, "belfry: %s must be a whole number from 1 to %u, not '%s'\n", name, max, text);
        return false;
    }
    *value = (unsigned)number;
    return true;
}

static bool read_seconds(const char *text, unsigned max, unsigned *value)
{
    uint64_t seconds = *value;
    if (text != NULL && !quantity_parse(bytes_str(text), QUANTITY_S, 1, max, &seconds, NULL)) {
        (void)fprintf(stderr, "belfry: --seconds must be 1 to %u whole seconds, like 30 or 5m, not '%s'\n", max, text);
        return false;
    }
    *value = (unsigned)seconds;
    return true;
}

static bool read_targets(const char *urls, struct bench_plan *plan)
{
    if (urls == NULL) {
        return refuse("bench needs --url, for example --url http://localhost:8080");
    }
    for (struct bytes rest = bytes_str(urls); rest.ptr != NULL; plan->targets_len++) {
        if (plan->targets_len == BENCH_TARGETS_MAX) {
            return refuse("--url takes at most 64 nodes");
        }
        if (!bench_target_parse(bytes_trim(bytes_cut(&rest, ',')), &plan->targets[plan->targets_len])) {
            struct buf shown = {0};
            url_add_without_secrets(&shown, bytes_str(urls));
            buf_add_char(&shown, 0);
            (void)fprintf(stderr, "belfry: --url must be http[s]://HOST[:PORT], or several with commas, not '%s'\n",
                          (const char *)shown.ptr);
            buf_free(&shown);
            return false;
        }
    }
    return true;
}

static bool read_plan(const struct line *line, struct bench_plan *plan)
{
    const char *const *options = line->options;
    bool is_ab = options[OPTION_AB] != NULL;
    plan->workload = bench_workload_find(line->words[0]);
    if (plan->workload == NULL) {
        (void)fprintf(stderr, "belfry: WORKLOAD must be read, write, queue or chat, not '%s'\n", line->words[0]);
        return false;
    }
    plan->invitation = options[OPTION_INVITATION];
    plan->ca_file = options[OPTION_CA_FILE];
    plan->seconds = SECONDS_DEFAULT;
    plan->connections = CONNECTIONS_DEFAULT;
    plan->threads = (config_cores() + 1) / 2;
    if (!read_targets(options[OPTION_URLS], plan) ||
        !read_seconds(options[OPTION_SECONDS], is_ab ? AB_SECONDS_MAX : SECONDS_MAX, &plan->seconds) ||
        !read_number(options[OPTION_CONNECTIONS], "--connections", CONNECTIONS_MAX, &plan->connections) ||
        !read_number(options[OPTION_RATE], "--rate", RATE_MAX, &plan->rate) ||
        !read_number(options[OPTION_THREADS], "--threads", THREADS_MAX, &plan->threads)) {
        return false;
    }
    if (is_ab && (plan->targets_len > 1 || plan->rate != 0 || options[OPTION_THREADS] != NULL || line->json)) {
        return refuse("--ab takes one URL, and no --rate, --threads or -o json");
    }
    if (is_ab && options[OPTION_FOLLOW_HINTS] != NULL) {
        return refuse("ab cannot follow hints: use --ab or --follow-hints");
    }
    if (plan->connections < plan->targets_len) {
        return refuse("--connections must be at least the number of URLs");
    }
    if (plan->threads > plan->connections) {
        plan->threads = plan->connections;
    }
    return true;
}

/* ---- signals ---- */

static atomic_int interrupted;

/* The first signal stops the load. A later one also ends the removal, but not a duplicate, such as timeout(1) sends. */
static void on_signal(int number)
{
    static _Atomic time_t first_s;
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    if (interrupted == 0) {
        first_s = now.tv_sec;
        interrupted = number;
    } else if (now.tv_sec - first_s > 1) {
        _exit(128 + number);
    }
}

static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART}, hangup;
    CHECK(sigaction(SIGINT, &action, NULL) == 0 && sigaction(SIGTERM, &action, NULL) == 0);
    CHECK(sigaction(SIGHUP, NULL, &hangup) == 0);
    if (hangup.sa_handler != SIG_IGN) { /* not under nohup */
        CHECK(sigaction(SIGHUP, &action, NULL) == 0);
    }
}

/* ---- phases ---- */

static int measure(const struct line *line, const struct bench_plan *plan, struct bench_accounts *accounts)
{
    struct bench_result *result = mem_zalloc(sizeof *result);
    int end = bench_load_run(plan, accounts, result);
    if (end == END_GOOD) {
        bench_print_result(plan, result, line->json);
        (void)fflush(stdout);
    } else {
        (void)fprintf(stderr, "belfry: %s after %llu successful requests; there is no result\n",
                      interrupted != 0 ? "interrupted" : "stopped", (unsigned long long)result->requests);
    }
    free(result);
    return end;
}

/* From here on the printed command removes the account. */
static int hand_over_to_ab(const struct line *line, const struct bench_plan *plan, struct bench_accounts *accounts)
{
    bench_print_ab(plan, &accounts->list[0], line->options[OPTION_SECONDS] != NULL);
    if (fflush(stdout) != 0) {
        perror("belfry: cannot write the command");
        return END_FAILED;
    }
    (void)fprintf(stderr, "the command removes the account %s; it must end within 15 minutes from now\n",
                  accounts->list[0].username);
    accounts->len = 0;
    return END_GOOD;
}

static int run(const struct line *line, const struct bench_plan *plan)
{
    struct bench_accounts *accounts = mem_zalloc(sizeof *accounts);
    bool is_ab = line->options[OPTION_AB] != NULL;
    unsigned count = is_ab ? 1 : plan->connections;
    if (count > BENCH_ACCOUNTS_MAX) {
        count = BENCH_ACCOUNTS_MAX;
    }
    catch_signals();
    (void)fprintf(stderr, "creating %u account%s\n", count, count == 1 ? "" : "s");
    int end = bench_accounts_create(accounts, plan, count);
    if (end == END_GOOD) {
        end = is_ab ? hand_over_to_ab(line, plan, accounts) : measure(line, plan, accounts);
    }
    if (accounts->len > 0) {
        (void)fprintf(stderr, "removing %u account%s\n", accounts->len, accounts->len == 1 ? "" : "s");
    }
    int removal = bench_accounts_remove(accounts);
    free(accounts);
    return end == END_GOOD ? removal : end;
}

int bench_command(struct line *line)
{
    struct bench_plan *plan = mem_zalloc(sizeof *plan);
    plan->interrupted = &interrupted;
    int end = read_plan(line, plan) ? END_GOOD : END_USAGE;
    for (unsigned i = 0; i < plan->targets_len && end == END_GOOD; i++) {
        end = bench_target_open(&plan->targets[i], plan->ca_file) ? END_GOOD : END_NO_ANSWER;
    }
    if (end == END_GOOD && line->options[OPTION_FOLLOW_HINTS] != NULL) {
        end = bench_hints_open(plan);
    }
    if (end == END_GOOD) {
        end = run(line, plan);
    }
    bench_hints_close(plan);
    for (unsigned i = 0; i < plan->targets_len; i++) {
        bench_target_close(&plan->targets[i]);
    }
    free(plan);
    if (interrupted != 0) { /* so that a shell's loop ends too */
        (void)signal(interrupted, SIG_DFL);
        (void)raise(interrupted);
    }
    return end;
}
