/* Copies values out of a JSON text that a parser has accepted, and finds them in packed items. */
#include "node/codec/field_any.h"

#include <stdlib.h>

const struct field field_any[] = {FIELDS_END};

static bool is_one_of(uint8_t c, const char *all)
{
    return c != 0 && strchr(all, c) != NULL;
}

/* Takes a string, a number, a literal or one punctuation mark. The result is empty at the end of the text. */
static struct bytes take_token(struct bytes *rest)
{
    const uint8_t *at = rest->ptr, *end = at + rest->len;
    while (at < end && (*at <= ' ' || *at >= 0x80)) { /* white space, or a byte order mark */
        at++;
    }
    const uint8_t *start = at;
    if (at < end && *at == '"') {
        for (at++; at + 1 < end && *at != '"'; at++) {
            at += *at == '\\';
        }
        at += at < end;
    } else if (at < end && is_one_of(*at, "[]{},:")) {
        at++;
    } else {
        while (at<end && * at> ' ' && !is_one_of(*at, "]},")) {
            at++;
        }
    }
    *rest = bytes_of(at, (size_t)(end - at));
    return bytes_of(start, (size_t)(at - start));
}

static struct bytes take_node(struct json_source *source)
{
    struct bytes token;
    do {
        token = take_token(&source->rest);
    } while (token.len > 0 && is_one_of(token.ptr[0], "]},:"));
    source->node++;
    return token;
}

void field_any_add(struct buf *out, struct json_source *source, size_t node)
{
    CHECK(source->node <= node);
    while (source->node < node) {
        (void)take_node(source);
    }
    struct bytes token = take_node(source), rest = source->rest;
    int depth = 0;
    buf_add_char(out, (char)ANY_MARK);
    while (token.len > 0) {
        buf_add_bytes(out, token);
        depth += is_one_of(token.ptr[0], "[{") - is_one_of(token.ptr[0], "]}");
        token = depth > 0 ? take_token(&rest) : BYTES_NONE;
    }
}

static bool item_has_json(const struct field *fields, const void *item)
{
    for (; fields->name != NULL; fields++) {
        struct bytes value;
        if (fields->sub == field_any) {
            memcpy(&value, (const char *)item + fields->offset, sizeof value);
            if (field_any_take_json(&value)) {
                return true;
            }
        }
    }
    return false;
}

bool field_any_has_json(const struct field *list, struct bytes items)
{
    struct bytes packed;
    bool has = false;
    if (LIKELY(items.len == 0 || memchr(items.ptr, ANY_MARK, items.len) == NULL)) {
        return false; /* else it may also be a byte of a number or a length */
    }
    void *item = mem_alloc(list->sub_size);
    while (!has && field_objects_next(&items, &packed)) {
        memset(item, 0, list->sub_size);
        has = field_unpack(list->sub, packed, item) == OK && item_has_json(list->sub, item);
    }
    free(item);
    return has;
}
