/* Implements `belfry scrub`: starts a pass, waits until it has ended, and reports the result. */
#include "node/cli/operator_scrub.h"

#include <jansson.h>
#include <poll.h>
#include <stdio.h>

#include "node/base/progress_line.h"
#include "node/cli/operator.h"

#define PATH "/v1/cluster/scrub"

enum {
    POLL_MS_MIN = 20,
    POLL_MS_MAX = 1000,
    SILENCE_MS_MAX = 120000 /* a node with a corrupt state restarts, and may take this long */
};

static json_t *parse(const struct buf *body)
{
    return json_loadb((const char *)body->ptr, body->len, 0, NULL);
}

/* Returns NULL if the node does not respond. */
static json_t *poll_status(struct line *line)
{
    struct buf body = {0};
    json_t *status = operator_try(line, "GET", PATH, BYTES_NONE, &body) == 200 ? parse(&body) : NULL;
    buf_free(&body);
    return status;
}

static long long number(const json_t *pass, const char *member)
{
    return json_integer_value(json_object_get(pass, member));
}

static json_t *start_of(const json_t *status, const char *pass)
{
    return json_object_get(json_object_get(status, pass), "started_at");
}

/* Behind a load balancer other nodes respond too. A rebuilt node has a new id, but still knows the pass. */
static bool has_ended(const json_t *status, const json_t *started)
{
    const json_t *wanted = start_of(started, "current");
    return json_equal(start_of(status, "last"), wanted) ||
           (json_equal(json_object_get(status, "node"), json_object_get(started, "node")) &&
            !json_equal(start_of(status, "current"), wanted));
}

/* Returns the first status after the pass, or NULL if the node stays silent. */
static json_t *wait_for_end(struct line *line, const json_t *started)
{
    unsigned pause_ms = POLL_MS_MIN;
    for (unsigned silent_ms = 0; silent_ms < SILENCE_MS_MAX; silent_ms += pause_ms) {
        pause_ms = pause_ms < POLL_MS_MAX ? pause_ms + pause_ms / 4 : POLL_MS_MAX;
        (void)poll(NULL, 0, (int)pause_ms);
        json_t *status = poll_status(line);
        if (has_ended(status, started)) {
            return status;
        }
        if (json_equal(start_of(status, "current"), start_of(started, "current"))) {
            silent_ms = 0;
            progress_line("scrubbing: %lld MiB", number(json_object_get(status, "current"), "bytes") >> 20);
        }
        json_decref(status);
    }
    return NULL;
}

/* With a short interval the last pass may be a later one. RFC 3339 times in UTC sort as text. */
static bool has_result(const json_t *status, const json_t *started)
{
    const char *last = json_string_value(start_of(status, "last"));
    const char *wanted = json_string_value(start_of(started, "current"));
    return last != NULL && wanted != NULL && strcmp(last, wanted) >= 0;
}

static int report(const struct line *line, const json_t *status, const json_t *started)
{
    const json_t *pass = json_object_get(status, "last");
    const char *finding = json_string_value(json_object_get(status, "last_finding"));
    if (status == NULL) {
        (void)fputs("belfry: the node stopped responding during the scrub; see its log\n", stderr);
        return END_NO_ANSWER;
    }
    bool is_corrupt = number(pass, "corrupt") > 0;
    bool is_complete = json_equal(json_object_get(pass, "finished_at"), json_object_get(status, "completed_at"));
    if (!has_result(status, started) || (!is_complete && !is_corrupt)) {
        (void)fputs("belfry: the scrub was interrupted; see belfry status and the node's log\n", stderr);
        return END_FAILED;
    }
    if (line->json) {
        (void)json_dumpf(status, stdout, JSON_COMPACT);
        (void)putchar('\n');
    } else {
        (void)printf("scrubbed %.1f MiB, including %lld files: %lld corrupt, %lld repaired\n",
                     (double)number(pass, "bytes") / (1 << 20), number(pass, "files"), number(pass, "corrupt"),
                     number(pass, "repaired"));
    }
    if (is_corrupt) {
        (void)fprintf(stderr, "belfry: corruption found, most recently in %s. %s\n", finding == NULL ? "?" : finding,
                      is_complete ? "Check this node's disk"
                                  : "The state is quarantined; belfry status shows whether the node was rebuilt");
    }
    return is_corrupt ? END_FAILED : END_GOOD;
}

int operator_scrub(struct line *line)
{
    struct buf body = {0};
    int code = operator_ask(line, "POST", PATH, BYTES_NONE, &body);
    if (code != 202) {
        return operator_answer(line, code, &body, NULL);
    }
    json_t *started = parse(&body);
    json_t *status = wait_for_end(line, started);
    int end = report(line, status, started);
    json_decref(started);
    json_decref(status);
    buf_free(&body);
    return end;
}
