/* belfry accounts show and belfry accounts largest. */
#include "node/cli/operator_storage.h"

#include <stdio.h>
#include <stdlib.h>

#include "node/cli/operator.h"
#include "node/cli/operator_table.h"

static json_t *parse(int status, const struct buf *body)
{
    return status == 200 ? json_loadb((const char *)body->ptr, body->len, JSON_ALLOW_NUL, NULL) : NULL;
}

static void warn_if_incomplete(const json_t *usage)
{
    if (usage != NULL && json_object_get(usage, "measured_at") == NULL) {
        (void)fputs("belfry: storage is still being measured, so the sizes may be too low; try again later\n", stderr);
    }
}

/* Adds nothing if the caller is no administrator. */
static void add_usage(struct line *line, json_t *account)
{
    static const char *const parts[] = {"topic_bytes", "reminder_bytes", "message_bytes", "file_bytes",
                                        "community_bytes"};
    struct buf path = {0}, body = {0};
    operator_fill(&path, "/v1/cluster/storage?user={}", line, true);
    json_t *usage = parse(operator_try(line, "GET", (const char *)path.ptr, BYTES_NONE, &body), &body);
    const json_t *item = json_array_get(json_object_get(usage, "items"), 0);
    warn_if_incomplete(usage);
    if (item != NULL) {
        (void)json_object_set(account, "storage_bytes", json_object_get(item, "bytes"));
        for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
            (void)json_object_set(account, parts[i], json_object_get(item, parts[i]));
        }
    }
    json_decref(usage);
    buf_free(&path);
    buf_free(&body);
}

int operator_show_account(struct line *line)
{
    struct buf path = {0}, missing = {0}, body = {0};
    operator_fill(&path, line->command->path, line, true);
    operator_fill(&missing, line->command->missing, line, false);
    int status = operator_ask(line, "GET", (const char *)path.ptr, BYTES_NONE, &body);
    json_t *account = parse(status, &body);
    if (account != NULL) {
        add_usage(line, account);
        char *text = json_dumps(account, JSON_COMPACT);
        CHECK(text != NULL);
        body.len = 0;
        buf_add_str(&body, text);
        free(text);
        json_decref(account);
    }
    int end = operator_answer(line, status, &body, (const char *)missing.ptr);
    buf_free(&path);
    buf_free(&missing);
    return end;
}

int operator_largest_accounts(struct line *line)
{
    static const struct column columns[] = {{"USERNAME", "username"},
                                            {"BYTES", "bytes"},
                                            {"TOPICS", "topic_bytes"},
                                            {"REMINDERS", "reminder_bytes"},
                                            {"MESSAGES", "message_bytes"},
                                            {"FILES", "file_bytes"},
                                            {"REFUSED", "refused"},
                                            {"COMMUNITIES", "community_bytes"},
                                            {0}};
    struct buf path = {0}, body = {0};
    buf_add_lit(&path, "/v1/cluster/storage");
    if (line->options[OPTION_LIMIT] != NULL) {
        buf_add_lit(&path, "?limit=");
        operator_escape(&path, line->options[OPTION_LIMIT]);
    }
    buf_add_char(&path, 0);
    int status = operator_ask(line, "GET", (const char *)path.ptr, BYTES_NONE, &body);
    json_t *usage = parse(status, &body);
    warn_if_incomplete(usage);
    if (usage != NULL && !line->json) {
        listing_print(&(struct listing){.columns = columns}, json_object_get(usage, "items"));
        body.len = 0;
    }
    json_decref(usage);
    buf_free(&path);
    return operator_answer(line, status, &body, NULL);
}
