/* Repeats a request of node/admin/skip_page.h until the node has a result. */
#include "node/cli/operator_partitions.h"

#include <jansson.h>
#include <poll.h>
#include <stdio.h>

#include "node/base/text.h"
#include "node/cli/operator.h"
#include "node/outbound/json_members.h"

enum { POLL_MS = 100, POLLS_MAX = 300, PATH_BYTES = 192, STILL_WAITING = -1 };

/* Returns the exit status, or STILL_WAITING. */
static int report(const struct line *line, const json_t *response, bool is_last)
{
    const char *state = member_string_or_empty(response, "state"), *detail = member_string_or_empty(response, "detail");
    bool is_waiting = strcmp(state, "waiting") == 0;
    if (is_waiting && !is_last) {
        return STILL_WAITING;
    }
    if (strcmp(state, "done") != 0) {
        (void)fprintf(stderr, "belfry: %s%s\n", is_waiting ? "not finished, run the command again: " : "", detail);
        return END_FAILED;
    }
    if (line->json) {
        (void)json_dumpf(response, stdout, JSON_COMPACT);
    }
    (void)puts(line->json ? "" : detail);
    return END_GOOD;
}

static int ask(struct line *line, uint64_t partition, uint64_t entry, unsigned polls)
{
    char path[PATH_BYTES];
    struct buf body = {0};
    (void)snprintf(path, sizeof path, "%s?partition=%llu&entry=%llu%s%s", line->command->path,
                   (unsigned long long)partition, (unsigned long long)entry,
                   line->options[OPTION_ACCEPT_LOSS] != NULL ? "&accept_loss=true" : "",
                   polls > 0 ? "&repeated=true" : "");
    int status = operator_ask(line, "POST", path, BYTES_NONE, &body);
    if (status != 200) {
        return operator_answer(line, status, &body, NULL);
    }
    json_t *response = json_loadb((const char *)body.ptr, body.len, 0, NULL);
    int end = report(line, response, polls == POLLS_MAX);
    json_decref(response);
    buf_free(&body);
    return end;
}

int operator_partitions_change(struct line *line)
{
    uint64_t partition, entry;
    if (!text_parse_u64(bytes_str(line->words[0]), &partition) || !text_parse_u64(bytes_str(line->words[1]), &entry)) {
        (void)fputs("belfry: PARTITION and ENTRY must be numbers; belfry partitions lists them\n", stderr);
        return END_USAGE;
    }
    if (operator_url(line) != NULL) {
        (void)fputs("belfry: run this command on the node's machine, with --data\n", stderr);
        return END_USAGE;
    }
    if (!operator_is_sure(line, line->command->question)) {
        return END_FAILED;
    }
    for (unsigned polls = 0;; polls++) {
        int end = ask(line, partition, entry, polls);
        if (end != STILL_WAITING) {
            return end;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
}
