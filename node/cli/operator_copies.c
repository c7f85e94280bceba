/* belfry copies: shows or changes how many nodes hold each partition. */
#include "node/cli/operator_copies.h"

#include <jansson.h>
#include <stdio.h>

#include "node/cli/operator.h"
#include "node/outbound/json_members.h"

static const char *meaning_of(const char *copies)
{
    if (strcmp(copies, "all") == 0) {
        return "every node holds all partitions";
    }
    if (strcmp(copies, "3") == 0) {
        return "from six nodes on, each partition is on a set of three nodes, and survives the failure of one of them";
    }
    if (strcmp(copies, "5") == 0) {
        return "from six nodes on, each partition is on a set of five nodes, and survives the failure of two of them";
    }
    return NULL;
}

int operator_copies(struct line *line)
{
    struct buf request = {0}, body = {0};
    const char *wanted = line->words[0];
    if (wanted != NULL && meaning_of(wanted) == NULL) {
        (void)fprintf(stderr, "belfry: '%s' is not 3, 5 or all\n", wanted);
        return END_USAGE;
    }
    if (wanted != NULL) {
        if (!operator_is_sure(line, "From six nodes on, this moves partitions between nodes.")) {
            return END_FAILED;
        }
        buf_printf(&request, "{\"copies\":\"%s\"}", wanted);
    }
    int status = operator_ask(line, wanted == NULL ? "GET" : "PUT", "/v1/cluster/copies", buf_bytes(&request), &body);
    buf_free(&request);
    json_t *answer = line->json || status != 200 ? NULL : json_loadb((const char *)body.ptr, body.len, 0, NULL);
    const char *copies = member_string_or_empty(answer, "copies"), *meaning = meaning_of(copies);
    if (meaning != NULL) {
        (void)printf("copies = %s: %s\n", copies, meaning);
        buf_free(&body);
    }
    json_decref(answer);
    return meaning != NULL ? END_GOOD : operator_answer(line, status, &body, NULL);
}
