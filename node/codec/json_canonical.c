/* Writes the canonical form of a JSON value: strings unescaped after their length, and members sorted. */
#include "node/codec/json_canonical.h"

#include <stdlib.h>

#include "node/base/endian.h"
#include "node/codec/json_token.h"
#include "node/codec/json_tree.h"

enum { STRING_HEAD_BYTES = 1 + sizeof(uint32_t), INSERTION_SORT_MAX = 16 };

/* All objects of a value share the two buffers, so that none allocates. */
struct writer {
    struct bytes rest;
    struct buf *out;
    struct buf members; /* a stack of struct bytes: the length of each written member of the open objects */
    struct buf copy;    /* of the object that is being sorted */
};

static void add_string(struct buf *out, struct bytes token)
{
    uint8_t *head = buf_room(out, STRING_HEAD_BYTES + token.len);
    size_t len = json_unescape(bytes_of(token.ptr + 1, token.len - 1), head + STRING_HEAD_BYTES);
    uint32_t stored_len = htobe32((uint32_t)len);
    head[0] = '"';
    memcpy(head + 1, &stored_len, sizeof stored_len);
    out->len += STRING_HEAD_BYTES + len;
}

static int compare_members(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

static void sort(struct bytes *members, size_t count)
{
    if (count > INSERTION_SORT_MAX) {
        qsort(members, count, sizeof *members, compare_members);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        struct bytes member = members[i];
        size_t to = i;
        for (; to > 0 && bytes_cmp(members[to - 1], member) > 0; to--) {
            members[to] = members[to - 1];
        }
        members[to] = member;
    }
}

/* Sorts the members that were written since `start`, which are on the stack above `base`. */
static void sort_members(struct writer *w, size_t start, size_t base)
{
    size_t count = (w->members.len - base) / sizeof(struct bytes);
    if (count < 2) {
        return;
    }
    struct bytes *members = (struct bytes *)(void *)(w->members.ptr + base);
    w->copy.len = 0;
    buf_add(&w->copy, w->out->ptr + start, w->out->len - start);
    for (size_t i = 0, at = 0; i < count; at += members[i++].len) {
        members[i].ptr = w->copy.ptr + at;
    }
    sort(members, count);
    w->out->len = start;
    for (size_t i = 0; i < count; i++) {
        buf_add_bytes(w->out, members[i]);
    }
}

/* Takes the next name or value. Returns false at the end of the enclosing array or object. */
static bool add_next(struct writer *w)
{
    struct buf *out = w->out;
    struct bytes token = json_take_token(&w->rest);
    if (token.len > 0 && json_is_separator(token.ptr[0])) {
        token = json_take_token(&w->rest);
    }
    if (token.len == 0 || json_is_closing(token.ptr[0])) {
        return false;
    }
    if (token.ptr[0] == '"') {
        add_string(out, token);
        return true;
    }
    buf_add_bytes(out, token);
    if (json_is_opening(token.ptr[0])) {
        size_t start = out->len, base = w->members.len;
        for (size_t at = start; add_next(w); at = out->len) {
            if (token.ptr[0] == '{' && add_next(w)) {
                buf_add(&w->members, &(struct bytes){.len = out->len - at}, sizeof(struct bytes));
            }
        }
        sort_members(w, start, base);
        w->members.len = base;
    }
    buf_add_char(out, ';');
    return true;
}

void json_canonical_add(struct buf *out, struct bytes json)
{
    struct writer w = {.rest = json, .out = out};
    (void)add_next(&w);
    buf_free(&w.members);
    buf_free(&w.copy);
}
