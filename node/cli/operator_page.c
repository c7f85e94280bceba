/* Hides each JSON body from the parser in a wrapper, {VERBATIM: "its text"}, and unwraps it for printing. */
#include "node/cli/operator_page.h"

#include <stdio.h>

#include "node/base/json_out.h"
#include "node/cli/operator_json.h"

#define BODY "\"body\":" /* a node writes no white space around it */
#define VERBATIM "$verbatim"

enum { ITEM_DEPTH = 3 }; /* {"items":[{ */

struct scanner {
    struct bytes rest;
    long depth;
};

/* Takes a whole string, or else one byte. */
static struct bytes take_token(struct scanner *scanner)
{
    struct bytes rest = scanner->rest;
    size_t len = 1;
    if (rest.ptr[0] == '"') {
        while (len < rest.len && rest.ptr[len] != '"') {
            len += rest.ptr[len] == '\\' ? 2 : 1;
        }
        len = len < rest.len ? len + 1 : rest.len;
    } else if (rest.ptr[0] == '{' || rest.ptr[0] == '[') {
        scanner->depth++;
    } else if (rest.ptr[0] == '}' || rest.ptr[0] == ']') {
        scanner->depth--;
    }
    scanner->rest = bytes_of(rest.ptr + len, rest.len - len);
    return bytes_of(rest.ptr, len);
}

static bool ends_member(const struct scanner *scanner)
{
    return scanner->rest.len == 0 ||
           (scanner->depth == ITEM_DEPTH && (scanner->rest.ptr[0] == ',' || scanner->rest.ptr[0] == '}'));
}

static void wrap_body(struct scanner *scanner, struct buf *out)
{
    struct buf text = {0};
    scanner->rest = bytes_of(scanner->rest.ptr + strlen(BODY), scanner->rest.len - strlen(BODY));
    while (!ends_member(scanner)) {
        struct bytes token = take_token(scanner);
        operator_add_json_text(&text, token.ptr[0] < ' ' ? BYTES_LIT(" ") : token);
    }
    buf_add_lit(out, BODY "{");
    json_out_text(out, VERBATIM, buf_bytes(&text));
    buf_add_char(out, '}');
    buf_free(&text);
}

json_t *operator_page_parse(struct bytes text)
{
    struct scanner scanner = {.rest = text};
    struct buf wrapped = {0};
    while (scanner.rest.len > 0) {
        if (scanner.depth == ITEM_DEPTH && bytes_start_with(scanner.rest, BYTES_LIT(BODY)) &&
            !bytes_start_with(scanner.rest, BYTES_LIT(BODY "\""))) {
            wrap_body(&scanner, &wrapped);
        } else {
            buf_add_bytes(&wrapped, take_token(&scanner));
        }
    }
    json_t *page = json_loadb((const char *)wrapped.ptr, wrapped.len, JSON_ALLOW_NUL, NULL);
    buf_free(&wrapped);
    return page;
}

const char *operator_page_verbatim(const json_t *value)
{
    return json_string_value(json_object_get(value, VERBATIM));
}

void operator_page_print_item(json_t *item)
{
    const char *body = operator_page_verbatim(json_object_get(item, "body")), *name;
    json_t *value;
    char separator = '{';
    if (body == NULL) {
        operator_print_json(item);
        return;
    }
    json_object_foreach(item, name, value)
    {
        (void)printf("%c\"%s\":", separator, name);
        if (strcmp(name, "body") == 0) {
            (void)fputs(body, stdout);
        } else {
            operator_print_json(value);
        }
        separator = ',';
    }
    (void)putchar('}');
}
