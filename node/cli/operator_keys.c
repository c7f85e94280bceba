/* belfry keys create, bots create and bots key. */
#include "node/cli/operator_keys.h"

#include "node/base/json_out.h"
#include "node/cli/operator.h"

/* Frees the request. */
static int post(struct line *line, struct buf *request)
{
    struct buf path = {0}, missing = {0}, response = {0};
    operator_fill(&path, line->command->path, line, true);
    operator_fill(&missing, line->command->missing, line, false);
    int status = operator_ask(line, "POST", (const char *)path.ptr, buf_bytes(request), &response);
    int end = operator_answer(line, status, &response, (const char *)missing.ptr);
    buf_free(&path);
    buf_free(&missing);
    buf_free(request);
    return end;
}

int operator_create_key(struct line *line)
{
    const char *const *words = line->words + (strstr(line->command->path, "{}") != NULL);
    struct buf request = {0};
    buf_add_char(&request, '{');
    json_out_str(&request, "name", words[0]);
    if (words[1] != NULL) {
        json_out_open(&request, "scopes", '[');
        for (const char *scope = words[1]; *scope != 0;) {
            size_t len = strcspn(scope, ",");
            json_out_text(&request, NULL, bytes_of(scope, len));
            scope += len + (scope[len] == ',');
        }
        buf_add_char(&request, ']');
    }
    buf_add_char(&request, '}');
    return post(line, &request);
}

int operator_create_bot(struct line *line)
{
    struct buf request = {0};
    buf_add_char(&request, '{');
    json_out_str(&request, "username", line->words[0]);
    buf_add_char(&request, '}');
    return post(line, &request);
}
