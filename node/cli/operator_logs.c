/* `belfry logs`: what all nodes have written into their logs. */
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "node/base/trace.h"
#include "node/cli/operator.h"
#include "node/cli/operator_json.h"
#include "node/cli/operator_table.h"

enum { PAGE_LINES = 1000, LINES = 100, FOLLOW_FIRST = 10, NODE_CHARS = 8 };

struct search {
    struct line *line;
    struct buf target; /* /v1/logs?… without cursor and limit */
    struct buf lines;  /* found and not yet printed, the newest first */
    char cursor[4096], after[4096], position[4096];
    unsigned long left; /* so many more lines are wanted */
};

static void add_parameter(struct buf *target, const char *name, const char *value)
{
    if (value != NULL && value[0] != 0) {
        buf_printf(target, "%c%s=", memchr(target->ptr, '?', target->len) == NULL ? '?' : '&', name);
        operator_escape(target, value);
    }
}

static void keep_text(const json_t *object, const char *name, char *out, size_t cap)
{
    const char *text = json_string_value(json_object_get(object, name));
    (void)snprintf(out, cap, "%s", text == NULL ? "" : text);
}

/* The last line says how it goes on. */
static void read_end(struct search *search, struct bytes line)
{
    json_t *end = json_loadb((const char *)line.ptr, line.len, 0, NULL);
    const json_t *silent = json_object_get(end, "silent");
    keep_text(end, "next_cursor", search->cursor, sizeof search->cursor);
    if (json_object_get(end, "position") != NULL) {
        keep_text(end, "position", search->position, sizeof search->position);
    }
    for (size_t i = 0; i < json_array_size(silent); i++) {
        (void)fprintf(stderr, "belfry: node %s did not respond: its lines are missing\n",
                      json_string_value(json_array_get(silent, i)));
    }
    json_decref(end);
}

/* Asks for one page. Returns the exit status. */
static int ask_page(struct search *search)
{
    struct buf path = {0}, body = {0};
    char limit[24];
    buf_add_bytes(&path, buf_bytes(&search->target));
    (void)snprintf(limit, sizeof limit, "%lu", search->left < PAGE_LINES ? search->left : PAGE_LINES);
    add_parameter(&path, "limit", limit);
    add_parameter(&path, "cursor", search->cursor);
    add_parameter(&path, "after", search->after);
    buf_add_char(&path, 0);
    int status = operator_ask(search->line, "GET", (const char *)path.ptr, BYTES_NONE, &body);
    buf_free(&path);
    if (status != 200) {
        return operator_answer(search->line, status, &body, search->line->command->missing);
    }
    struct bytes rest = buf_bytes(&body);
    while (rest.len > 0) {
        struct bytes line = bytes_cut(&rest, '\n');
        if (rest.len == 0) {
            read_end(search, line);
        } else {
            buf_add_bytes(&search->lines, line);
            buf_add_char(&search->lines, '\n');
            search->left--;
        }
    }
    buf_free(&body);
    return 0;
}

/* Prints a member; those that each line has, without their names. */
static void print_member(const char *name, const json_t *value)
{
    const char *text = json_string_value(value);
    if (strcmp(name, "ts") == 0) {
        (void)printf("%s", text);
    } else if (strcmp(name, "level") == 0 || strcmp(name, "msg") == 0) {
        (void)printf(" %s", text);
    } else if (strcmp(name, "node") == 0 && text != NULL) {
        /* An id begins with its time of creation, which nodes may share. Its end is random. */
        size_t len = json_string_length(value);
        (void)printf(" %s", len > NODE_CHARS ? text + len - NODE_CHARS : text);
    } else if (text != NULL) {
        struct buf shown = {0};
        listing_add_text(&shown, text);
        (void)printf(" %s=%.*s", name, (int)shown.len, shown.len > 0 ? (const char *)shown.ptr : "");
        buf_free(&shown);
    } else {
        (void)printf(" %s=%.12g", name, json_number_value(value));
    }
}

/* 2026-12-23T19:44:14.027Z info 5f0c21aa request request_id=... status=200 */
static void print_line(struct bytes line, bool json)
{
    json_t *object = json ? NULL : json_loadb((const char *)line.ptr, line.len, 0, NULL), *value;
    const char *name;
    if (object == NULL) {
        operator_print_json_text(line);
        (void)putchar('\n');
        return;
    }
    json_object_foreach(object, name, value)
    {
        print_member(name, value);
    }
    (void)putchar('\n');
    json_decref(object);
}

static void print_lines(struct search *search, bool oldest_first)
{
    struct bytes rest = buf_bytes(&search->lines);
    while (rest.len > 0 && !oldest_first) {
        print_line(bytes_cut(&rest, '\n'), search->line->json);
    }
    while (rest.len > 0) {
        const uint8_t *before = memrchr(rest.ptr, '\n', rest.len - 1);
        size_t at = before == NULL ? 0 : (size_t)(before - rest.ptr) + 1;
        print_line(bytes_of(rest.ptr + at, rest.len - at - 1), search->line->json);
        rest.len = at;
    }
    search->lines.len = 0;
    (void)fflush(stdout);
}

/* Asks page after page, until there are enough lines or no others. */
static int ask_all(struct search *search, bool follows)
{
    int code = 0;
    do {
        code = ask_page(search);
        if (!follows) {
            print_lines(search, false);
        }
    } while (code == 0 && search->cursor[0] != 0 && search->left > 0);
    print_lines(search, true);
    search->cursor[0] = 0;
    return code;
}

static int follow(struct search *search)
{
    int code = 0;
    while (code == 0) {
        (void)sleep(1);
        memcpy(search->after, search->position, sizeof search->after);
        search->left = ULONG_MAX;
        code = ask_all(search, true);
    }
    return code;
}

/* Takes a trace id or a whole traceparent. Returns nothing if it is neither. */
static struct bytes trace_id_of(const char *text)
{
    enum { DIGITS = 2 * TRACE_ID_BYTES };
    struct trace trace;
    if (trace_parse(bytes_str(text), &trace)) {
        return bytes_of(strchr(text, '-') + 1, DIGITS);
    }
    return strlen(text) == DIGITS && strspn(text, "0123456789abcdef") == DIGITS ? bytes_str(text) : BYTES_NONE;
}

int operator_logs(struct line *line)
{
    struct search search = {.line = line};
    const char *level = line->options[OPTION_LEVEL], *limit = line->options[OPTION_LIMIT];
    bool follows = line->options[OPTION_FOLLOW] != NULL;
    struct buf query = {0};
    search.left = limit != NULL ? strtoul(limit, NULL, 10) : follows ? FOLLOW_FIRST : LINES;
    if (search.left == 0) {
        (void)fprintf(stderr, "belfry: --limit must be at least 1\n");
        return END_USAGE;
    }
    const char *trace = line->options[OPTION_TRACE];
    if (trace != NULL && trace_id_of(trace).len == 0) {
        (void)fprintf(stderr, "belfry: --trace takes 32 lowercase hexadecimal digits, or a traceparent\n");
        return END_USAGE;
    }
    if (trace != NULL) { /* as a word, it matches a span's trace_id and a request's traceparent */
        buf_add_bytes(&query, trace_id_of(trace));
        buf_add_char(&query, ' ');
    }
    if (level != NULL) {
        buf_printf(&query, "level>=%s", level);
    }
    for (unsigned i = 0; i < line->words_len; i++) {
        buf_printf(&query, " %s", line->words[i]);
    }
    buf_add_str(&query, follows ? " route!=/v1/logs" : ""); /* else each look would give the next one a line */
    buf_add_char(&query, 0);
    buf_add_lit(&search.target, "/v1/logs");
    add_parameter(&search.target, "q", (const char *)query.ptr);
    add_parameter(&search.target, "since", line->options[OPTION_SINCE]);
    add_parameter(&search.target, "until", line->options[OPTION_UNTIL]);
    int code = ask_all(&search, follows);
    code = follows && code == 0 ? follow(&search) : code;
    buf_free(&query);
    buf_free(&search.target);
    buf_free(&search.lines);
    return code;
}
