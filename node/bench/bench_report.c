/* Formats the benchmark's result as text or JSON, and the command for ab. */
#include "node/bench/bench_report.h"

#include <inttypes.h>
#include <stdio.h>

enum { AB_REQUESTS = 20000, AB_TIMED_REQUESTS = 10000000 }; /* ab keeps a record of each request */

static const struct {
    const char *label, *key;
    unsigned permille;
} percentiles[] = {
    {"p50", "p50", 500}, {"p90", "p90", 900}, {"p99", "p99", 990}, {"p99.9", "p999", 999}, {"max", "max", 1000}};

static double percentile_ms(const struct bench_result *result, size_t i)
{
    return (double)bench_latency_percentile_ns(&result->latency, percentiles[i].permille) / 1e6;
}

static double mean_ms(const struct bench_result *result)
{
    return result->latency.count == 0 ? 0 : result->latency.sum_ns / (double)result->latency.count / 1e6;
}

static double throughput(const struct bench_result *result)
{
    return (double)result->latency.count * 1e9 / (double)result->elapsed_ns;
}

static void print_json(const struct bench_plan *plan, const struct bench_result *result)
{
    (void)printf("{\"workload\":\"%s\",\"connections\":%u,\"seconds\":%.3f,\"operations\":%" PRIu64
                 ",\"requests\":%" PRIu64 ",\"errors\":%" PRIu64 ",\"unsent\":%" PRIu64
                 ",\"operations_per_second\":%.1f,\"latency_ms\":{\"mean\":%.3f",
                 plan->workload->name, plan->connections, (double)result->elapsed_ns / 1e9, result->latency.count,
                 result->requests, result->errors, result->unsent, throughput(result), mean_ms(result));
    for (size_t i = 0; i < ARRAY_LEN(percentiles); i++) {
        (void)printf(",\"%s\":%.3f", percentiles[i].key, percentile_ms(result, i));
    }
    (void)printf("},\"hints_followed\":%" PRIu64 "}\n", result->hints_followed);
}

static void print_text(const struct bench_plan *plan, const struct bench_result *result)
{
    (void)printf("throughput  %.1f %s/s\n", throughput(result), plan->workload->unit);
    (void)printf("latency ms  mean %.2f", mean_ms(result));
    for (size_t i = 0; i < ARRAY_LEN(percentiles); i++) {
        (void)printf(", %s %.2f", percentiles[i].label, percentile_ms(result, i));
    }
    (void)printf("\nrequests    %" PRIu64 " in %.1f s on %u connection%s, %" PRIu64 " errors\n", result->requests,
                 (double)result->elapsed_ns / 1e9, plan->connections, plan->connections == 1 ? "" : "s",
                 result->errors);
    if (plan->listed_len > 0) {
        (void)printf("hints       %" PRIu64 " followed\n", result->hints_followed);
    }
}

void bench_print_result(const struct bench_plan *plan, const struct bench_result *result, bool as_json)
{
    if (as_json) {
        print_json(plan, result);
    } else {
        print_text(plan, result);
    }
    if (result->unsent > 0) {
        (void)fprintf(stderr,
                      "belfry: warning: --rate %u was not reached: %" PRIu64
                      " %s found no free connection in time; lower --rate, or raise --connections\n",
                      plan->rate, result->unsent, plan->workload->unit);
    }
}

/* ---- ab ---- */

static void print_quoted(const char *text)
{
    (void)putchar('\'');
    for (; *text != 0; text++) {
        (void)(*text == '\'' ? fputs("'\\''", stdout) : putchar(*text));
    }
    (void)putchar('\'');
}

/* The caller adds the method or the body, and ends the line. */
static void print_curl(const struct bench_plan *plan, const struct bench_account *account, const char *pattern)
{
    char path[BENCH_PATH_BYTES];
    bench_workload_path(pattern, account->resource, path);
    (void)fputs("    curl -gfsS --retry 5 -H \"$auth\"", stdout);
    if (plan->ca_file != NULL) {
        (void)fputs(" --cacert ", stdout);
        print_quoted(plan->ca_file);
    }
    (void)printf(" '%s%s'", plan->targets[0].url, path);
}

static void print_removal(const struct bench_plan *plan, const struct bench_account *account)
{
    if (plan->workload->leftover != NULL) {
        print_curl(plan, account, plan->workload->leftover);
        (void)puts(" -X DELETE");
    }
    print_curl(plan, account, "/v1/users/me/deletion");
    (void)printf(" -H 'Content-Type: application/json' -d '{\"password\":\"%s\"}' ||\n"
                 "    { echo 'FAILED: could not remove the account %s'; exit 1; }\n",
                 account->password, account->username);
}

void bench_print_ab(const struct bench_plan *plan, const struct bench_account *account, bool is_timed)
{
    const struct bench_step *step = &plan->workload->operation[0];
    (void)printf("(\nauth='Authorization: Bearer %s'\nclean_up() {\n%s", account->token,
                 step->body == NULL ? "" : "    rm \"$body\"\n");
    print_removal(plan, account);
    (void)puts("}\ntrap clean_up EXIT\ntrap 'exit 1' INT TERM");
    if (step->body != NULL) {
        (void)fputs("body=$(mktemp)\nprintf %s ", stdout);
        print_quoted(step->body);
        (void)puts(" >\"$body\"");
    }
    (void)fputs("ab -q -k -l", stdout);
    if (is_timed) {
        (void)printf(" -t %u", plan->seconds);
    }
    (void)printf(" -n %d -c %u -H \"$auth\"%s '%s%s' |\n", is_timed ? AB_TIMED_REQUESTS : AB_REQUESTS,
                 plan->connections, step->body == NULL ? "" : " -p \"$body\" -T application/json", plan->targets[0].url,
                 account->paths[0]);
    (void)puts("    awk '{ print } /^Requests per second/ { ran = 1 } /^Non-2xx|^Failed requests: +[1-9]/ { bad = 1 }\n"
               "        END { if (bad) print \"FAILED: the figures include errors. A rate limit needs --limits off;"
               " a second run needs a new command.\"\n"
               "              exit bad || !ran }'\n"
               ")");
}
