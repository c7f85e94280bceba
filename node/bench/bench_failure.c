/* Turns a failed response into an error message with advice. */
#include "node/bench/bench_failure.h"

#include <jansson.h>
#include <stdio.h>

#include "node/cli/command.h"

enum { QUOTED_BYTES_MAX = 300 };

static const struct {
    const char *code, *text;
} advice[] = {
    {"rate_limited", "start the nodes with --limits off, or use a listener with limits=off"},
    {"signup_closed", "the benchmark creates its own accounts: start the nodes with --signup open"},
    {"invitation_required", "pass an invitation with 16 uses as --invitation, or start the nodes with --signup open"},
    {"invalid_invitation", "--invitation needs one use for each of up to 16 accounts"},
    {"limit_reached", "start the nodes with --quotas off"},
    {"space_full", "start the nodes with --quotas off"},
    {"unauthorized", "all nodes in --url must belong to one cluster"},
    {"overloaded", "lower --connections or --rate"},
};

/* The text comes from the network, so a terminal gets only its printable ASCII. */
static void print_quoted(struct bytes text)
{
    (void)fputs(text.len > 0 ? ": " : "", stderr);
    for (size_t i = 0; i < text.len && i < QUOTED_BYTES_MAX; i++) {
        (void)fputc(text.ptr[i] >= ' ' && text.ptr[i] <= '~' ? text.ptr[i] : ' ', stderr);
    }
}

int bench_report_failure(const struct bench_target *target, const char *method, const char *path,
                         const struct bench_response *response)
{
    if (response->status == 0) {
        (void)fprintf(stderr, "belfry: %s %s: %s\n", method, path, response->why);
        return END_NO_ANSWER;
    }
    json_t *problem = json_loadb((const char *)response->body.ptr, response->body.len, 0, NULL);
    struct bytes code = bytes_str(json_string_value(json_object_get(problem, "code")));
    struct bytes detail = bytes_str(json_string_value(json_object_get(problem, "detail")));
    (void)fprintf(stderr, "belfry: %s %s%s got %d%s", method, target->url, path, response->status,
                  bench_is_success(response) ? " with an unexpected body" : "");
    print_quoted(code);
    print_quoted(code.len > 0 ? detail : buf_bytes(&response->body));
    (void)fputc('\n', stderr);
    for (size_t i = 0; i < ARRAY_LEN(advice); i++) {
        if (bytes_is(code, advice[i].code)) {
            (void)fprintf(stderr, "  %s\n", advice[i].text);
        }
    }
    if (bytes_is(code, "forbidden") && strcmp(method, "PUT") == 0) {
        (void)fputs("  the benchmark's accounts create topics: set topic-creators = all for the run, and reload\n",
                    stderr);
    }
    if (response->status >= 300 && response->status < 400) {
        (void)fputs("  redirects are not followed: pass the final address as --url\n", stderr);
    }
    json_decref(problem);
    return END_FAILED;
}
