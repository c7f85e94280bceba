/* Runs `belfry groups`, `peek` and `redrive`, and prints their fixed output formats. */
#include "node/cli/operator_queue_compat.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "node/cli/operator.h"
#include "node/cli/operator_json.h"
#include "node/cli/operator_page.h"
#include "node/cli/operator_table.h"

struct fixed_column {
    const char *title, *member; /* a NULL title ends the table */
    int width;                  /* negative: left-aligned */
};

static const char *separator(const struct fixed_column *column)
{
    return column[1].title == NULL ? "\n" : "  ";
}

/* Users write keys and bodies, so a terminal gets no control characters. A pipe gets the text unchanged. */
static void print_text(int width, struct bytes text)
{
    struct buf shown = {0};
    if (isatty(STDOUT_FILENO) != 0) {
        listing_add_bytes(&shown, text);
    } else {
        buf_add_bytes(&shown, text);
    }
    int blanks = MAX(abs(width) - (int)shown.len, 0);
    (void)printf("%*s", width > 0 ? blanks : 0, "");
    if (shown.len > 0) {
        (void)fwrite(shown.ptr, 1, shown.len, stdout);
    }
    (void)printf("%*s", width < 0 ? blanks : 0, "");
    buf_free(&shown);
}

static struct bytes text_of(const json_t *value)
{
    if (json_is_string(value)) {
        return bytes_of(json_string_value(value), json_string_length(value));
    }
    const char *verbatim = operator_page_verbatim(value);
    return bytes_str(verbatim == NULL ? "-" : verbatim);
}

static void print_table(const struct fixed_column *columns, const json_t *items)
{
    for (const struct fixed_column *column = columns; column->title != NULL; column++) {
        (void)printf("%*s%s", column->width, column->title, separator(column));
    }
    for (size_t i = 0; i < json_array_size(items); i++) {
        for (const struct fixed_column *column = columns; column->title != NULL; column++) {
            const json_t *value = json_object_get(json_array_get(items, i), column->member);
            if (json_is_integer(value)) {
                (void)printf("%*lld", column->width, (long long)json_integer_value(value));
            } else {
                print_text(column->width, text_of(value));
            }
            (void)fputs(separator(column), stdout);
        }
    }
}

/* Sends the request and frees `path`. Prints a table if there are columns, else the response. Returns the exit
 * status. */
static int request(struct line *line, const char *method, struct buf *path, struct bytes body,
                   const struct fixed_column *columns)
{
    struct buf response = {0};
    int status = operator_ask(line, method, (const char *)path->ptr, body, &response);
    json_t *page = NULL;
    if (status == 200 && columns != NULL && !line->json) {
        page = operator_page_parse(buf_bytes(&response));
    }
    if (page != NULL) {
        print_table(columns, json_object_get(page, "items"));
    } else if (status != 0) {
        buf_add_char(&response, '\n');
        operator_write_json_text(status == 200 ? stdout : stderr, buf_bytes(&response));
    }
    json_decref(page);
    buf_free(&response);
    buf_free(path);
    return operator_end(status);
}

int operator_compat_groups(struct line *line)
{
    static const struct fixed_column columns[] = {{"GROUP", "group", -30},       {"DEPTH", "depth", 9},
                                                  {"IN-FLIGHT", "in_flight", 9}, {"WAITING", "waiting", 8},
                                                  {"DEAD", "dead_letters", 8},   {"OLDEST-MS", "oldest_age_ms", 10},
                                                  {"ACKED", "acked", 10},        {"REDELIVERED", "redelivered", 11},
                                                  {"DROPPED", "dropped", 8},     {0}};
    struct buf path = {0};
    operator_fill(&path, "/v1/topics/{}/groups", line, true);
    return request(line, "GET", &path, BYTES_NONE, columns);
}

int operator_compat_peek(struct line *line)
{
    static const struct fixed_column columns[] = {{"ID", "id", -14},
                                                  {"PUBLISHED", "published_at", -24},
                                                  {"PRIORITY", "priority", 10},
                                                  {"KEY", "key", -16},
                                                  {"BODY", "body", 0},
                                                  {0}};
    const char *limit = line->options[OPTION_LIMIT], *from = line->options[OPTION_FROM];
    struct buf path = {0};
    buf_add_lit(&path, "/v1/topics/");
    operator_escape(&path, line->words[0]);
    buf_printf(&path, "/messages?limit=%s", limit == NULL ? "10" : limit);
    if (from != NULL) {
        buf_add_lit(&path, "&from=");
        operator_escape(&path, from);
    }
    buf_add_char(&path, 0);
    return request(line, "GET", &path, BYTES_NONE, columns);
}

int operator_compat_redrive(struct line *line)
{
    struct buf path = {0}, body = {0};
    operator_fill(&path, "/v1/topics/{}/groups/{}/dead-letters/redrive", line, true);
    if (line->options[OPTION_MAX] == NULL) {
        buf_add_lit(&body, "{}");
    } else {
        buf_printf(&body, "{\"max\":%s}", line->options[OPTION_MAX]);
    }
    int end = request(line, "POST", &path, buf_bytes(&body), NULL);
    buf_free(&body);
    return end;
}
