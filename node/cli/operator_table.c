#include "node/cli/operator_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "node/base/text.h"
#include "node/base/words.h"
#include "node/cli/operator_page.h"

enum { GAP = 2, NARROWEST = 8, NARROWEST_LAST = 20 };

void listing_add_bytes(struct buf *out, struct bytes text)
{
    for (size_t at = 0, len; at < text.len; at += len) {
        (void)words_class(bytes_of(text.ptr + at, text.len - at), &len);
        struct bytes one = bytes_of(text.ptr + at, len);
        bool is_control = text_has_controls(one) || bytes_is(one, "\u2028") || bytes_is(one, "\u2029");
        buf_add_bytes(out, is_control ? BYTES_LIT(" ") : one);
    }
}

void listing_add_text(struct buf *out, const char *text)
{
    listing_add_bytes(out, bytes_str(text));
}

static void add_value(struct buf *out, const json_t *value)
{
    if (json_is_string(value)) {
        listing_add_bytes(out, bytes_of(json_string_value(value), json_string_length(value)));
    } else if (operator_page_verbatim(value) != NULL) {
        listing_add_text(out, operator_page_verbatim(value));
    } else if (json_is_integer(value)) {
        buf_add_i64(out, json_integer_value(value));
    } else if (json_is_boolean(value)) {
        buf_add_str(out, json_is_true(value) ? "yes" : "no");
    } else if (value == NULL || json_is_null(value)) {
        buf_add_char(out, '-');
    } else {
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        listing_add_text(out, text == NULL ? "-" : text);
        free(text);
    }
}

static const json_t *member_of(const json_t *item, const char *path)
{
    const char *dot = strchr(path, '.');
    char name[64];
    if (dot == NULL) {
        return json_object_get(item, path);
    }
    (void)snprintf(name, sizeof name, "%.*s", (int)(dot - path), path);
    return member_of(json_object_get(item, name), dot + 1);
}

static void add_cell(struct buf *out, const json_t *item, const struct column *column)
{
    if (column->mark != NULL && json_is_true(member_of(item, column->mark))) {
        buf_printf(out, "(%s)", column->mark);
    } else {
        add_value(out, member_of(item, column->member));
    }
}

/* ---- widths ---- */

static unsigned terminal_width(void)
{
    struct winsize size;
    return isatty(STDOUT_FILENO) != 0 && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

static void widen(unsigned *width, struct bytes text)
{
    unsigned chars = (unsigned)text_chars(text);
    *width = chars > *width ? chars : *width;
}

/* Takes room from the last column, which has the longest texts, and then from the widest ones, until the table fits. */
static void fit(struct listing *listing, unsigned count)
{
    unsigned room = listing->is_uncut ? 0 : terminal_width(), total = (count - 1) * GAP;
    for (unsigned i = 0; i < count; i++) {
        total += listing->widths[i];
    }
    while (room > 0 && total > room) {
        unsigned last = count - 1, widest = listing->widths[last] > NARROWEST_LAST ? last : 0;
        for (unsigned i = 1; i < count && widest != last; i++) {
            widest = listing->widths[i] > listing->widths[widest] ? i : widest;
        }
        if (listing->widths[widest] <= NARROWEST) {
            return;
        }
        listing->widths[widest]--;
        total--;
    }
}

static void measure(struct listing *listing, const json_t *items, unsigned count)
{
    for (unsigned c = 0; c < count; c++) {
        widen(&listing->widths[c], bytes_str(listing->columns[c].title));
        for (size_t i = 0; i < json_array_size(items); i++) {
            struct buf cell = {0};
            add_cell(&cell, json_array_get(items, i), &listing->columns[c]);
            widen(&listing->widths[c], buf_bytes(&cell));
            buf_free(&cell);
        }
    }
    fit(listing, count);
}

/* ---- printing ---- */

/* The length of the first `chars` characters. */
static size_t prefix(struct bytes text, unsigned chars)
{
    size_t len = 0;
    for (unsigned seen = 0; len < text.len; len++) {
        seen += (text.ptr[len] & 0xc0) != 0x80;
        if (seen > chars) {
            break;
        }
    }
    return len;
}

/* Numbers stand at the right of their column. */
static void print_cell(struct bytes text, unsigned width, bool number, bool last)
{
    unsigned chars = (unsigned)text_chars(text);
    int blanks = chars < width ? (int)(width - chars) : 0;
    if (chars > width) {
        (void)printf("%.*s…", (int)prefix(text, width - 1), (const char *)text.ptr);
    } else {
        (void)printf("%*s%.*s", number ? blanks : 0, "", (int)text.len, (const char *)text.ptr);
    }
    (void)printf("%*s", last ? 0 : GAP + (number ? 0 : blanks), "");
}

void listing_print(struct listing *listing, const json_t *items)
{
    unsigned count = 0;
    while (listing->columns[count].title != NULL) {
        count++;
    }
    CHECK(count > 0 && count <= LISTING_COLUMNS);
    measure(listing, items, count);
    for (unsigned c = 0; c < count && !listing->begun; c++) {
        const json_t *first = member_of(json_array_get(items, 0), listing->columns[c].member);
        print_cell(bytes_str(listing->columns[c].title), listing->widths[c], json_is_integer(first), c + 1 == count);
    }
    (void)fputs(listing->begun ? "" : "\n", stdout);
    listing->begun = true;
    for (size_t i = 0; i < json_array_size(items); i++) {
        for (unsigned c = 0; c < count; c++) {
            const json_t *value = member_of(json_array_get(items, i), listing->columns[c].member);
            struct buf cell = {0};
            add_cell(&cell, json_array_get(items, i), &listing->columns[c]);
            print_cell(buf_bytes(&cell), listing->widths[c], json_is_integer(value), c + 1 == count);
            buf_free(&cell);
        }
        (void)putchar('\n');
    }
}

void listing_print_object(const json_t *object)
{
    const char *name;
    json_t *value;
    int width = 0;
    json_object_foreach((json_t *)object, name, value)
    {
        width = (int)strlen(name) > width ? (int)strlen(name) : width;
    }
    json_object_foreach((json_t *)object, name, value)
    {
        struct buf text = {0};
        add_value(&text, value);
        (void)printf("%-*s  %.*s\n", width, name, (int)text.len, (const char *)text.ptr);
        buf_free(&text);
    }
}
