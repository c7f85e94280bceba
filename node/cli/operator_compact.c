/* Implements `belfry compact`: requests a compaction, waits for the node's restart, and reports the result. */
#include "node/cli/operator_compact.h"

#include <jansson.h>
#include <stdio.h>
#include <unistd.h>

#include "node/base/progress_line.h"
#include "node/base/restart_time.h"
#include "node/cli/operator.h"

#define PATH "/v1/cluster/compaction"

enum {
    POLLS_PER_S = 10,
    PEERS_WAIT_S = 5, /* for a node that was compacted just before */
    RESTART_WAIT_S = 120
};

static json_t *parse(const struct buf *body)
{
    return json_loadb((const char *)body->ptr, body->len, 0, NULL);
}

static double mib(const json_t *status, const char *member)
{
    return (double)json_integer_value(json_object_get(status, member)) / (1 << 20);
}

static bool has_same(const json_t *a, const json_t *b, const char *member)
{
    return json_equal(json_object_get(a, member), json_object_get(b, member));
}

/* Returns NULL if the node does not respond. */
static json_t *poll_status(struct line *line)
{
    struct buf body = {0};
    json_t *status = operator_try(line, "GET", PATH, BYTES_NONE, &body) == 200 ? parse(&body) : NULL;
    buf_free(&body);
    return status;
}

static int request(struct line *line, struct buf *body)
{
    int status = operator_ask(line, "POST", PATH, BYTES_NONE, body);
    for (int i = 0; status == 409 && i < PEERS_WAIT_S; i++) {
        (void)sleep(1);
        body->len = 0;
        status = operator_ask(line, "POST", PATH, BYTES_NONE, body);
    }
    return status;
}

static int report_no_room(struct line *line)
{
    json_t *status = poll_status(line);
    (void)fputs("belfry: not enough free space to compact", stderr);
    if (status != NULL) {
        (void)fprintf(stderr, ": the copy needs %.1f MiB, and %.1f MiB are available", mib(status, "needed_bytes"),
                      mib(status, "available_bytes"));
    }
    (void)fputs(". Nothing was changed. Delete more data, or enlarge the volume; `belfry status` shows whether the "
                "node will recover from its peers\n",
                stderr);
    json_decref(status);
    return END_FAILED;
}

/* Prints the step that a starting node reports. */
static void show_start(struct line *line)
{
    const struct bytes prefix = BYTES_LIT("[-] start: ");
    struct buf body = {0};
    if (progress_line_is_due() && operator_try(line, "GET", "/readyz", BYTES_NONE, &body) == 503 &&
        bytes_start_with(buf_bytes(&body), prefix)) {
        struct bytes rest = bytes_of(body.ptr + prefix.len, body.len - prefix.len), step = bytes_cut(&rest, '\n');
        progress_line("%.*s", (int)step.len, (const char *)step.ptr);
    }
    buf_free(&body);
}

/* Returns the status of the same node's next run, or NULL. Behind a load balancer other nodes respond too. */
static json_t *wait_for_restart(struct line *line, const json_t *before)
{
    uint64_t file_bytes = (uint64_t)json_integer_value(json_object_get(before, "file_bytes"));
    uint64_t wait_s = RESTART_WAIT_S + restart_seconds_max(RESTART_COMPACTING, file_bytes);
    for (uint64_t i = 0; i < wait_s * POLLS_PER_S; i++) {
        (void)usleep(1000000 / POLLS_PER_S);
        json_t *now = poll_status(line);
        if (now != NULL && has_same(now, before, "node") && !has_same(now, before, "since")) {
            return now;
        }
        json_decref(now);
        show_start(line);
    }
    return NULL;
}

static int report(const struct line *line, const json_t *status)
{
    const char *error = json_string_value(json_object_get(status, "error"));
    if (status == NULL) {
        (void)fputs("belfry: the node is not back yet; see its log\n", stderr);
        return END_NO_ANSWER;
    }
    if (error != NULL) {
        (void)fprintf(stderr, "belfry: compaction failed (%s); the node runs with its state file unchanged\n", error);
        return END_FAILED;
    }
    if (json_object_get(status, "after_bytes") == NULL) {
        (void)fputs("belfry: the node restarted, but reports no compaction; see its log\n", stderr);
        return END_FAILED;
    }
    if (line->json) {
        (void)json_dumpf(status, stdout, JSON_COMPACT);
        (void)putchar('\n');
    } else {
        (void)printf("compacted the state file of node %s from %.1f MiB to %.1f MiB\n",
                     json_string_value(json_object_get(status, "node")), mib(status, "before_bytes"),
                     mib(status, "after_bytes"));
    }
    return END_GOOD;
}

int operator_compact(struct line *line)
{
    struct buf body = {0};
    int status = request(line, &body);
    if (status == 507) {
        buf_free(&body);
        return report_no_room(line);
    }
    if (status != 202) {
        return operator_answer(line, status, &body, NULL);
    }
    json_t *before = parse(&body);
    json_t *after = wait_for_restart(line, before);
    int end = report(line, after);
    json_decref(before);
    json_decref(after);
    buf_free(&body);
    return end;
}
