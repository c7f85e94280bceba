/* Redrives the dead children of one job, and no other dead letter. */
#include "node/cli/operator_children.h"

#include <jansson.h>
#include <stdio.h>

#include "node/base/json_out.h"
#include "node/cli/operator.h"

enum { TRIES = 5 };

struct repair {
    struct line *line;
    struct buf response;
    int64_t redriven, running; /* running: redriven earlier */
};

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

static bool has_text(const json_t *object, const char *name, const char *text)
{
    return strcmp(text_of(object, name), text) == 0;
}

/* Fills `route` with the words of `job`. Returns the HTTP status; the caller frees *out. */
static int request(struct repair *repair, const struct line *job, const char *route, struct bytes body, json_t **out)
{
    struct buf path = {0}, *response = &repair->response;
    operator_fill(&path, route, job, true);
    const int status =
        operator_insist(repair->line, TRIES, body.len > 0 ? "POST" : "GET", (const char *)path.ptr, body, response);
    *out = json_loadb((const char *)response->ptr, response->len, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL);
    buf_free(&path);
    return status;
}

static int redrive(struct repair *repair, const struct line *child)
{
    struct buf body = {0};
    json_t *result;
    json_out_open(&body, NULL, '{');
    json_out_open(&body, "ids", '[');
    json_out_str(&body, NULL, child->words[2]);
    buf_add_lit(&body, "]}");
    const int status =
        request(repair, child, "/v1/topics/{}/groups/{}/dead-letters/redrive", buf_bytes(&body), &result);
    repair->redriven += json_number_value(json_object_get(result, "count")) > 0;
    json_decref(result);
    buf_free(&body);
    return status;
}

/* Reads the child first: a topic that was created again may have another job under its id. */
static int repair_child(struct repair *repair, const json_t *slot)
{
    const struct line child = {.words = {text_of(slot, "topic"), text_of(slot, "group"), text_of(slot, "id")},
                               .words_len = 3};
    const char *const *words = repair->line->words;
    json_t *job;
    int status = request(repair, &child, "/v1/topics/{}/groups/{}/jobs/{}?wait_ms=0", BYTES_NONE, &job);
    const json_t *parent = json_object_get(job, "parent");
    if (has_text(parent, "topic", words[0]) && has_text(parent, "group", words[1]) &&
        has_text(parent, "id", words[2])) {
        repair->running += json_is_false(json_object_get(job, "finished")) || has_text(job, "state", "done");
        if (has_text(job, "state", "dead")) {
            status = redrive(repair, &child);
        }
    }
    json_decref(job);
    return status == 404 ? 200 : status;
}

int operator_redrive_children(struct line *line)
{
    struct repair repair = {.line = line};
    json_t *parent;
    int status = request(&repair, line, line->command->path, BYTES_NONE, &parent);
    const json_t *dead = json_object_get(parent, "dead_children");
    for (size_t i = 0; status == 200 && i < json_array_size(dead); i++) {
        status = repair_child(&repair, json_array_get(dead, i));
    }
    const int64_t failed = (int64_t)json_number_value(json_object_get(json_object_get(parent, "children"), "failed"));
    const int64_t unrepaired = failed - repair.redriven - repair.running;
    json_decref(parent);
    if (status == 200) {
        repair.response.len = 0;
        buf_printf(&repair.response, "{\"count\":%lld}", (long long)repair.redriven);
    }
    const int end = operator_answer(line, status, &repair.response, line->command->missing);
    if (end == END_GOOD && unrepaired > 0) {
        (void)fprintf(stderr,
                      "belfry: %lld of the failed children cannot be redriven, because no dead letter of theirs was "
                      "found: publish the job again\n",
                      (long long)unrepaired);
        return END_FAILED;
    }
    return end;
}
