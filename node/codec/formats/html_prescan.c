/* Splits a page into tags and attributes, as far as is needed to find its <meta> tags. */
#include "node/codec/formats/html_prescan.h"

#include <sys/param.h>

#define SPACES "\t\n\f\r "

size_t html_find(struct bytes text, const char *word)
{
    size_t len = strlen(word);
    for (size_t at = 0; at + len <= text.len; at++) {
        if ((text.ptr[at] | 0x20) == (word[0] | 0x20) && bytes_is_nocase(bytes_of(text.ptr + at, len), word)) {
            return at;
        }
    }
    return text.len;
}

static void skip(struct bytes *text, size_t len)
{
    len = MIN(len, text->len);
    if (len > 0) {
        *text = bytes_of(text->ptr + len, text->len - len);
    }
}

static bool starts_with_any(struct bytes text, const char *set)
{
    return text.len > 0 && text.ptr[0] != 0 && strchr(set, text.ptr[0]) != NULL;
}

static void skip_any(struct bytes *text, const char *set)
{
    while (starts_with_any(*text, set)) {
        skip(text, 1);
    }
}

static void skip_past(struct bytes *text, const char *word)
{
    skip(text, html_find(*text, word) + strlen(word));
}

static struct bytes take_until(struct bytes *text, const char *set)
{
    struct bytes all = *text;
    while (text->len > 0 && !starts_with_any(*text, set)) {
        skip(text, 1);
    }
    return bytes_of(all.ptr, all.len - text->len);
}

/* Takes `= value`, if that follows. One of `ends` ends a value without quotation marks. */
static struct bytes take_value(struct bytes *text, const char *ends)
{
    skip_any(text, SPACES);
    if (!starts_with_any(*text, "=")) {
        return BYTES_NONE;
    }
    skip(text, 1);
    skip_any(text, SPACES);
    if (!starts_with_any(*text, "\"'")) {
        return take_until(text, ends);
    }
    const char quote[] = {(char)text->ptr[0], 0};
    skip(text, 1);
    struct bytes value = take_until(text, quote);
    skip(text, 1);
    return value;
}

/* Takes attributes up to the one with this name, and returns its value. With NULL, it takes all. */
static struct bytes take_attributes(struct bytes *text, const char *wanted)
{
    skip_any(text, SPACES "/");
    while (text->len > 0 && text->ptr[0] != '>') {
        struct bytes name = take_until(text, SPACES "/>=");
        struct bytes value = take_value(text, SPACES ">");
        if (wanted != NULL && bytes_is_nocase(name, wanted)) {
            return value;
        }
        skip_any(text, SPACES "/");
    }
    return BYTES_NONE;
}

struct bytes html_attribute(struct bytes tag, const char *name)
{
    (void)take_until(&tag, SPACES "/>");
    return take_attributes(&tag, name);
}

struct bytes html_parameter(struct bytes text, const char *name)
{
    struct bytes value = BYTES_NONE;
    while (text.len > 0 && value.len == 0) {
        skip_past(&text, name);
        value = take_value(&text, SPACES ";");
    }
    return value;
}

static void skip_raw_text(struct bytes *page, struct bytes element)
{
    static const char *const end_tags[] = {"</script", "</style", "</title", "</textarea"};
    for (size_t i = 0; i < ARRAY_LEN(end_tags); i++) {
        if (bytes_is_nocase(element, end_tags[i] + strlen("</"))) {
            skip_past(page, end_tags[i]);
        }
    }
}

bool html_next_tag(struct bytes *page, const char *name, struct bytes *out_tag)
{
    for (skip_past(page, "<"); page->len > 0; skip_past(page, "<")) {
        const uint8_t *start = page->ptr - 1;
        int letter = page->ptr[0] | 0x20;
        if (starts_with_any(*page, "!/?")) {
            skip_past(page, bytes_start_with(*page, BYTES_LIT("!--")) ? "-->" : ">");
        } else if (letter >= 'a' && letter <= 'z') {
            struct bytes element = take_until(page, SPACES "/>");
            (void)take_attributes(page, NULL);
            if (page->len > 0 && bytes_is_nocase(element, name)) {
                *out_tag = bytes_of(start, (size_t)(page->ptr + 1 - start));
                return true;
            }
            skip_raw_text(page, element);
        }
    }
    return false;
}
