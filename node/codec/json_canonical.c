/* Writes the canonical form of a JSON value: strings unescaped after their length, and members sorted.
 *
 * Most tokens have a few bytes, so a check for room and a call of memcpy would cost more than the copy. The room for
 * the whole form is therefore reserved first, with a block to spare, and short parts are copied as one whole block. */
#include "node/codec/json_canonical.h"

#include <stdlib.h>

#include "node/base/endian.h"
#include "node/codec/json_token.h"
#include "node/codec/json_tree.h"

enum {
    STRING_HEAD_BYTES = 1 + sizeof(uint32_t),
    GROWTH_MAX = 3, /* an empty string grows most, from 2 bytes to 5 */
    BLOCK_BYTES = 32,
    INSERTION_SORT_MAX = 16
};

/* A name and its value, as written. */
struct member {
    struct bytes form;
    size_t name_len;
};

/* All objects of a value share the two buffers, so that none allocates. */
struct writer {
    const uint8_t *at, *end;
    uint8_t *to;
    struct buf members; /* a stack with those of the open objects */
    struct buf sorted;  /* the object that is being sorted */
};

/* Returns the end of the copy, and may overwrite a block beyond it. `readable` bytes begin at from.ptr. */
static inline uint8_t *copy(uint8_t *to, struct bytes from, size_t readable)
{
    if (LIKELY(from.len <= BLOCK_BYTES && readable >= BLOCK_BYTES)) {
        memcpy(to, from.ptr, BLOCK_BYTES);
    } else {
        memcpy(to, from.ptr, from.len);
    }
    return to + from.len;
}

/* Returns the string's length. */
__attribute__((always_inline)) static inline size_t add_string(struct writer *w)
{
    const struct bytes rest = bytes_of(w->at + 1, (size_t)(w->end - w->at - 1));
    uint8_t *head = w->to;
    size_t len = json_plain_prefix(rest);
    if (LIKELY(len < rest.len && rest.ptr[len] == '"')) {
        (void)copy(head + STRING_HEAD_BYTES, bytes_of(rest.ptr, len), rest.len);
        w->at = rest.ptr + len + 1;
    } else {
        w->at = json_skip_string(rest.ptr + len, w->end);
        len = json_unescape(bytes_of(rest.ptr, (size_t)(w->at - rest.ptr)), head + STRING_HEAD_BYTES);
    }
    const uint32_t stored_len = htobe32((uint32_t)len);
    head[0] = '"';
    memcpy(head + 1, &stored_len, sizeof stored_len);
    w->to = head + STRING_HEAD_BYTES + len;
    return len;
}

/* A number, true, false or null. */
static inline void add_word(struct writer *w)
{
    const uint8_t *at = w->at, *end = w->end;
    uint8_t *to = w->to;
    do {
        *to++ = *at++;
    } while (at != end && *at > ' ' && *at != ',' && !json_is_closing(*at));
    *to = ';';
    w->at = at;
    w->to = to + 1;
}

/* The order of the forms' bytes, which begin with the name's length. */
static inline int compare_members(const void *first, const void *second)
{
    const struct member *a = first, *b = second;
    if (a->name_len != b->name_len) {
        return a->name_len < b->name_len ? -1 : 1;
    }
    return bytes_cmp(a->form, b->form);
}

static void sort(struct member *members, size_t count)
{
    if (count > INSERTION_SORT_MAX) {
        qsort(members, count, sizeof *members, compare_members);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        const struct member member = members[i];
        size_t to = i;
        for (; to > 0 && compare_members(&members[to - 1], &member) > 0; to--) {
            members[to] = members[to - 1];
        }
        members[to] = member;
    }
}

/* Sorts the members that were written since `start`, which are on the stack above `base`. */
static void sort_members(struct writer *w, uint8_t *start, size_t base)
{
    const size_t count = (w->members.len - base) / sizeof(struct member), len = (size_t)(w->to - start);
    if (count < 2) {
        return;
    }
    struct member *members = (struct member *)(void *)(w->members.ptr + base);
    uint8_t *to = buf_room(&w->sorted, len + BLOCK_BYTES);
    sort(members, count);
    for (size_t i = 0; i < count; i++) {
        to = copy(to, members[i].form, BLOCK_BYTES);
    }
    memcpy(start, w->sorted.ptr, len);
}

/* Moves to the next name or value. At the end of an array or object, it takes the bracket and returns false. */
static inline bool find_next(struct writer *w)
{
    for (const uint8_t *at = w->at; at < w->end; at++) {
        if (*at > ' ' && !json_is_separator(*at)) {
            const bool is_closing = json_is_closing(*at);
            w->at = is_closing ? at + 1 : at;
            return !is_closing;
        }
    }
    return false;
}

static void add_container(struct writer *w);

__attribute__((always_inline)) static inline void add_value(struct writer *w)
{
    if (*w->at == '"') {
        (void)add_string(w);
    } else if (json_is_opening(*w->at)) {
        add_container(w);
    } else {
        add_word(w);
    }
}

static void add_members(struct writer *w)
{
    uint8_t *start = w->to;
    const size_t base = w->members.len;
    while (find_next(w)) {
        const uint8_t *form = w->to;
        const size_t name_len = add_string(w);
        if (find_next(w)) {
            add_value(w);
        }
        struct member *member = (struct member *)(void *)buf_room(&w->members, sizeof *member);
        *member = (struct member){bytes_of(form, (size_t)(w->to - form)), name_len};
        w->members.len += sizeof *member;
    }
    sort_members(w, start, base);
    w->members.len = base;
}

static void add_container(struct writer *w)
{
    const uint8_t bracket = *w->at++;
    *w->to++ = bracket;
    if (bracket == '{') {
        add_members(w);
    } else {
        while (find_next(w)) {
            add_value(w);
        }
    }
    *w->to++ = ';';
}

void json_canonical_add(struct buf *out, struct bytes json)
{
    struct writer w = {.at = json.ptr,
                       .end = json.ptr + json.len,
                       .to = buf_room(out, GROWTH_MAX * json.len + STRING_HEAD_BYTES + BLOCK_BYTES)};
    if (find_next(&w)) {
        add_value(&w);
    }
    out->len = (size_t)(w.to - out->ptr);
    buf_free(&w.members);
    buf_free(&w.sorted);
}
