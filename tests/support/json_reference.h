/* How release 0.4.0 copies a JSON value, and writes its canonical form. Stored bodies and digests have these bytes, so
 * the product must give the same ones: otherwise a publish that is retried across an upgrade is stored twice. */
#ifndef BELFRY_TESTS_JSON_REFERENCE_H
#define BELFRY_TESTS_JSON_REFERENCE_H

#include <jansson.h>
#include <stdlib.h>

#include "node/base/endian.h"
#include "node/codec/field_any.h"
#include "node/codec/json_canonical.h"
#include "node/codec/json_tree.h"

static inline bool reference_is_one_of(uint8_t c, const char *all)
{
    return c != 0 && strchr(all, c) != NULL;
}

static inline struct bytes reference_take_token(struct bytes *rest)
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
    } else if (at < end && reference_is_one_of(*at, "[]{},:")) {
        at++;
    } else {
        while (at<end && * at> ' ' && !reference_is_one_of(*at, "]},")) {
            at++;
        }
    }
    *rest = bytes_of(at, (size_t)(end - at));
    return bytes_of(start, (size_t)(at - start));
}

static inline struct bytes reference_take_node(struct json_source *source)
{
    struct bytes token;
    do {
        token = reference_take_token(&source->rest);
    } while (token.len > 0 && reference_is_one_of(token.ptr[0], "]},:"));
    source->node++;
    return token;
}

static inline void reference_add_any(struct buf *out, struct json_source *source, size_t node)
{
    CHECK(source->node <= node);
    while (source->node < node) {
        (void)reference_take_node(source);
    }
    struct bytes token = reference_take_node(source), rest = source->rest;
    int depth = 0;
    buf_add_char(out, (char)ANY_MARK);
    while (token.len > 0) {
        buf_add_bytes(out, token);
        depth += reference_is_one_of(token.ptr[0], "[{") - reference_is_one_of(token.ptr[0], "]}");
        token = depth > 0 ? reference_take_token(&rest) : BYTES_NONE;
    }
}

static inline void reference_add_string(struct buf *out, struct bytes token)
{
    struct bytes text = bytes_of(token.ptr + 1, token.len - 2);
    json_t *decoded = NULL;
    if (memchr(text.ptr, '\\', text.len) != NULL) {
        decoded = json_loadb((const char *)token.ptr, token.len, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    }
    if (decoded != NULL) {
        text = bytes_of(json_string_value(decoded), json_string_length(decoded));
    }
    buf_add_char(out, '"');
    buf_add_be(out, sizeof(uint32_t), text.len);
    buf_add_bytes(out, text);
    json_decref(decoded);
}

static inline int reference_compare_members(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* `list` has a struct bytes with the length of each member that was written since `start`. */
static inline void reference_sort_members(struct buf *out, size_t start, struct buf *list)
{
    struct bytes *members = (struct bytes *)(void *)list->ptr;
    size_t count = list->len / sizeof *members;
    struct buf copy = {0};
    if (count < 2) {
        return;
    }
    buf_add(&copy, out->ptr + start, out->len - start);
    for (size_t i = 0, at = 0; i < count; at += members[i++].len) {
        members[i].ptr = copy.ptr + at;
    }
    qsort(members, count, sizeof *members, reference_compare_members);
    out->len = start;
    for (size_t i = 0; i < count; i++) {
        buf_add_bytes(out, members[i]);
    }
    buf_free(&copy);
}

/* Takes the next name or value. Returns false at the end of the enclosing array or object. */
static inline bool reference_add_next(struct buf *out, struct bytes *rest)
{
    struct bytes token = reference_take_token(rest);
    if (bytes_is(token, ",") || bytes_is(token, ":")) {
        token = reference_take_token(rest);
    }
    if (token.len == 0 || token.ptr[0] == ']' || token.ptr[0] == '}') {
        return false;
    }
    if (token.ptr[0] == '"') {
        reference_add_string(out, token);
        return true;
    }
    buf_add_bytes(out, token);
    if (token.ptr[0] == '[' || token.ptr[0] == '{') {
        struct buf members = {0};
        size_t start = out->len;
        for (size_t at = start; reference_add_next(out, rest); at = out->len) {
            if (token.ptr[0] == '{' && reference_add_next(out, rest)) {
                buf_add(&members, &(struct bytes){.len = out->len - at}, sizeof(struct bytes));
            }
        }
        reference_sort_members(out, start, &members);
        buf_free(&members);
    }
    buf_add_char(out, ';');
    return true;
}

/* Follows a failed json_tree_parse, for a table that takes any value. */
static inline bool json_parse_masked(struct json_tree *tree, struct bytes text, struct arena *arena,
                                     const char **out_detail)
{
    if (!tree->has_overflow) {
        return false;
    }
    *out_detail = NULL;
    const bool is_valid = json_tree_parse(tree, field_any_mask_numbers(text, arena), arena, out_detail);
    tree->text = text;
    return is_valid;
}

/* Whether the product gives the reference's bytes for all values from node `first` on that are in no earlier one. */
static inline bool json_matches_reference(const struct json_tree *tree, size_t first)
{
    struct json_source source = {tree->text}, reference_source = {tree->text};
    const struct json_node *root = json_tree_at(tree, 0);
    bool is_same = true;
    for (size_t node = first, next; is_same && node < json_tree_len(tree); node = next) {
        struct buf copy = {0}, expected_copy = {0}, form = {0}, expected_form = {0};
        next = (size_t)(json_node_after(root + node) - root);
        field_any_add(&copy, &source, node, next);
        reference_add_any(&expected_copy, &reference_source, node);
        struct bytes json = bytes_of(expected_copy.ptr + 1, expected_copy.len - 1);
        json_canonical_add(&form, json);
        (void)reference_add_next(&expected_form, &json);
        is_same = bytes_eq(buf_bytes(&copy), buf_bytes(&expected_copy)) &&
                  bytes_eq(buf_bytes(&form), buf_bytes(&expected_form));
        buf_free(&copy);
        buf_free(&expected_copy);
        buf_free(&form);
        buf_free(&expected_form);
    }
    return is_same;
}

#endif
