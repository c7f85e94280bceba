/* Turns NAME=VALUE words into a request's body, and lists delayed messages. */
#include "node/cli/operator_jobs.h"

#include <ctype.h>
#include <stdio.h>

#include "node/base/json_out.h"
#include "node/base/text.h"
#include "node/cli/operator.h"

static void add_list(struct buf *body, struct bytes items)
{
    json_out_open(body, NULL, '[');
    while (items.len > 0) {
        json_out_text(body, NULL, bytes_trim(bytes_cut(&items, ',')));
    }
    buf_add_char(body, ']');
}

/* A username or a topic's name may look like a number. A message and tags are JSON, which the node checks. */
static void add_value(struct buf *body, struct bytes name, struct bytes value)
{
    uint64_t number;
    bool is_name = bytes_is(name, "owner") || bytes_is(name, "dead_letter_topic") || bytes_is(name, "key") ||
                   bytes_is(name, "dedup_id");
    bool is_bool = !is_name && (bytes_is(value, "true") || bytes_is(value, "false"));
    bool is_object = bytes_is(name, "message") || bytes_is(name, "tags");
    if (bytes_is(name, "publish") || bytes_is(name, "consume")) {
        add_list(body, value);
    } else if (is_bool || (is_object && bytes_start_with(value, BYTES_LIT("{")))) {
        json_out_raw(body, NULL, value);
    } else if (!is_name && text_parse_u64(value, &number) && number <= INT64_MAX) {
        json_out_int(body, NULL, (int64_t)number);
    } else {
        json_out_text(body, NULL, value);
    }
}

/* Returns the exit status. That of an invalid value is the same whether the node or this function rejects it. */
static int add_setting(struct buf *body, const char *word)
{
    const char *equals = strchr(word, '=');
    if (equals == NULL) {
        (void)fprintf(stderr, "belfry: a setting is NAME=VALUE, not '%s'\n", word);
        return END_USAGE;
    }
    struct bytes name = bytes_of(word, (size_t)(equals - word));
    json_out_text(body, NULL, name);
    buf_add_char(body, ':');
    enum quantity_unit unit = quantity_unit_of(name);
    uint64_t number = 0;
    if (unit == QUANTITY_COUNT || !isdigit((unsigned char)equals[1])) {
        add_value(body, name, bytes_str(equals + 1));
    } else if (command_quantity(name, equals + 1, unit, 0, INT64_MAX, &number)) {
        json_out_int(body, NULL, (int64_t)number);
    } else {
        return END_FAILED;
    }
    return END_GOOD;
}

int operator_add_settings(struct buf *body, const struct line *line, unsigned first)
{
    int end = END_GOOD;
    for (unsigned i = first; i < line->words_len && end == END_GOOD; i++) {
        end = add_setting(body, line->words[i]);
    }
    return end;
}

int operator_set(struct line *line)
{
    const struct command *command = line->command;
    struct buf path = {0}, body = {0}, answer = {0};
    unsigned first = 0;
    for (const char *at = strstr(command->path, "{}"); at != NULL; at = strstr(at + 1, "{}")) {
        first++;
    }
    buf_add_char(&body, '{');
    int end = operator_add_settings(&body, line, first);
    if (end != END_GOOD) {
        buf_free(&body);
        return end;
    }
    buf_add_char(&body, '}');
    operator_fill(&path, command->path, line, true);
    bool changes = line->words_len > first || command->creates_only;
    int status = operator_ask(line, changes ? command->method : "GET", (const char *)path.ptr,
                              changes ? buf_bytes(&body) : BYTES_NONE, &answer);
    buf_free(&path);
    buf_free(&body);
    return operator_answer(line, status, &answer, command->missing);
}

int operator_delayed(struct line *line)
{
    struct buf path = {0};
    operator_fill(&path,
                  line->words_len > 1 ? "/v1/topics/{}/delayed-messages?group={}" : "/v1/topics/{}/delayed-messages",
                  line, true);
    int end = operator_list(line, (const char *)path.ptr, line->command->columns, line->command->missing);
    buf_free(&path);
    return end;
}
