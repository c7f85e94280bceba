/* Builds a json_tree from a common request body in one pass, without copying strings that have no escapes.
 *
 * It reports no errors. It gives up at anything invalid, and also at what is valid but rare: a root that is not an
 * object, a byte order mark, a number that may not fit an int64_t or a double.
 * Every function that returns false gives up, and may leave the scanner anywhere. */
#include <float.h>
#include <stdlib.h>
#include <utf8proc.h>

#include "node/base/json_plain.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/codec/field_any.h"
#include "node/codec/json_block.h"
#include "node/codec/json_tree.h"

enum {
    DIGITS_MAX = 19, /* these cannot overflow a uint64_t */
    BLOCK_BYTES = 32,
    FEW_MEMBERS = 32 /* bounds the quadratic search for duplicate names */
};

struct scanner {
    const uint8_t *at, *end;
    struct json_tree *tree;
    uint8_t *unescaped; /* where the next string with escapes goes; NULL before the first */
    /* For skimming. */
    uint8_t *copied;         /* where the next bytes of a value go; NULL before the first value */
    const uint8_t *uncopied; /* the text from here on has no white space so far */
    struct buf names;        /* a stack of struct bytes, with the names of the open objects */
};

static inline struct bytes rest(const struct scanner *s)
{
    return bytes_of(s->at, (size_t)(s->end - s->at));
}

/* Skips white space, and returns the next byte without taking it, or 0 at the end. */
static inline uint8_t peek(struct scanner *s)
{
    for (; s->at < s->end; s->at++) {
        uint8_t c = *s->at;
        if (LIKELY(c > ' ') || (c != ' ' && c != '\n' && c != '\r' && c != '\t')) {
            return c;
        }
    }
    return 0;
}

static inline bool take(struct scanner *s, uint8_t wanted)
{
    if (peek(s) != wanted) {
        return false;
    }
    s->at++;
    return true;
}

static inline bool take_word(struct scanner *s, struct bytes word)
{
    if (!bytes_start_with(rest(s), word)) {
        return false;
    }
    s->at += word.len;
    return true;
}

/* ---- strings ---- */

/* Returns the value of four hexadecimal digits, or -1. */
static int32_t take_hex(struct scanner *s)
{
    int32_t value = 0;
    for (int i = 0; i < 4; i++) {
        int digit = s->at < s->end ? text_hex_digit(*s->at++) : -1;
        if (digit < 0) {
            return -1;
        }
        value = value << 4 | digit;
    }
    return value;
}

/* Reads what follows \u: one UTF-16 code unit, or a surrogate pair. */
static bool unescape_code_point(struct scanner *s)
{
    int32_t code = take_hex(s);
    if (code < 0 || (code >= 0xdc00 && code <= 0xdfff)) {
        return false;
    }
    if (code >= 0xd800 && code <= 0xdbff) {
        int32_t low = take_word(s, BYTES_LIT("\\u")) ? take_hex(s) : -1;
        if (low < 0xdc00 || low > 0xdfff) {
            return false;
        }
        code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
    }
    s->unescaped += utf8proc_encode_char(code, s->unescaped);
    return true;
}

/* Reads what follows a backslash. */
static bool unescape(struct scanner *s)
{
    static const uint8_t meanings[256] = {
        ['"'] = '"', ['\\'] = '\\', ['/'] = '/', ['b'] = '\b', ['f'] = '\f', ['n'] = '\n', ['r'] = '\r', ['t'] = '\t'};
    uint8_t c = s->at < s->end ? *s->at++ : 0;
    if (meanings[c] == 0) {
        return c == 'u' && unescape_code_point(s);
    }
    *s->unescaped++ = meanings[c];
    return true;
}

/* Copies a string whose first `plain` bytes stand for themselves to s->unescaped. */
static inline bool copy_string(struct scanner *s, size_t plain)
{
    for (; plain < rest(s).len; plain = json_plain_prefix(rest(s))) {
        memcpy(s->unescaped, s->at, plain);
        s->unescaped += plain;
        s->at += plain;
        uint8_t c = *s->at++;
        if (c == '"') {
            return true;
        }
        if (c == 0x7f) {
            *s->unescaped++ = c;
        } else if (c != '\\' || !unescape(s)) {
            return false;
        }
    }
    return false;
}

size_t json_unescape(struct bytes text, uint8_t *out)
{
    struct scanner s = {.at = text.ptr, .end = text.ptr + text.len};
    s.unescaped = out;
    (void)copy_string(&s, json_plain_prefix(text));
    return (size_t)(s.unescaped - out);
}

/* No escape is shorter than its meaning, so memory as long as the rest of the text holds this string and all later
 * ones. */
static bool scan_escaped_string(struct scanner *s, size_t plain)
{
    if (s->unescaped == NULL) {
        s->unescaped = arena_alloc(&s->tree->strings, rest(s).len);
    }
    const uint8_t *text = s->unescaped;
    if (!copy_string(s, plain)) {
        return false;
    }
    json_tree_add(s->tree, (struct json_node){JSON_NODE_STRING, (uint32_t)(s->unescaped - text), .text = text});
    return true;
}

/* Reads what follows the opening quote. */
static inline bool scan_string(struct scanner *s)
{
    size_t plain = json_plain_prefix(rest(s));
    if (plain == rest(s).len || s->at[plain] != '"') {
        return scan_escaped_string(s, plain);
    }
    json_tree_add(s->tree, (struct json_node){JSON_NODE_STRING, (uint32_t)plain, .text = s->at});
    s->at += plain + 1;
    return true;
}

/* ---- other values ---- */

static inline bool take_byte(struct scanner *s, uint8_t wanted)
{
    bool is_there = s->at < s->end && *s->at == wanted;
    s->at += is_there;
    return is_there;
}

/* Returns how many digits it took. Their value is right up to DIGITS_MAX of them. */
static inline size_t take_digits(struct scanner *s, uint64_t *out_value)
{
    const uint8_t *first = s->at, *at = first;
    uint64_t value = 0;
    for (; at < s->end && *at >= '0' && *at <= '9'; at++) {
        value = value * 10 + (uint64_t)(*at - '0');
    }
    s->at = at;
    *out_value = value;
    return (size_t)(at - first);
}

/* Reads the fraction and the exponent. libjansson refuses a number that overflows a double, but no underflow. */
static bool scan_real(struct scanner *s, size_t whole_digits)
{
    uint64_t fraction, exponent = 0;
    if (take_byte(s, '.') && take_digits(s, &fraction) == 0) {
        return false;
    }
    if (take_byte(s, 'e') || take_byte(s, 'E')) {
        bool is_negative = !take_byte(s, '+') && take_byte(s, '-');
        size_t digits = take_digits(s, &exponent);
        if (digits == 0 || digits > DIGITS_MAX) {
            return false;
        }
        exponent = is_negative ? 0 : exponent;
    }
    json_tree_add(s->tree, (struct json_node){.type = JSON_NODE_REAL});
    return whole_digits + exponent <= DBL_MAX_10_EXP;
}

static bool scan_number(struct scanner *s)
{
    bool is_negative = take_byte(s, '-');
    const uint8_t *first = s->at;
    uint64_t value;
    size_t digits = take_digits(s, &value);
    if (digits == 0 || (digits > 1 && *first == '0')) {
        return false;
    }
    if (s->at < s->end && (*s->at == '.' || *s->at == 'e' || *s->at == 'E')) {
        return scan_real(s, digits);
    }
    json_tree_add(s->tree, (struct json_node){JSON_NODE_INT, .number = (int64_t)(is_negative ? -value : value)});
    return digits <= DIGITS_MAX && value <= (uint64_t)INT64_MAX + is_negative;
}

static inline bool scan_literal(struct scanner *s, struct bytes word, enum json_node_type type, int64_t number)
{
    json_tree_add(s->tree, (struct json_node){type, .number = number});
    return take_word(s, word);
}

/* Reads a member's name and colon. `object` is the index of the object's node, which has `len` members so far. */
static bool scan_name(struct scanner *s, size_t object, uint32_t len)
{
    const uint8_t *unescaped = s->unescaped;
    if (!take(s, '"') || !scan_string(s)) {
        return false;
    }
    const struct json_node *name = json_tree_at(s->tree, json_tree_len(s->tree) - 1);
    if (s->unescaped != unescaped && memchr(name->text, 0, name->len) != NULL) {
        return false;
    }
    for (const struct json_node *other = json_tree_at(s->tree, object + 1); other < name && len < FEW_MEMBERS;
         other = json_node_after(other + 1)) {
        if (bytes_eq(json_node_text(other), json_node_text(name))) {
            return false;
        }
    }
    return take(s, ':');
}

static int compare_names(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

/* For an object with many members. It sorts them, since a sender could choose names that collide in a hash set. */
static bool are_distinct(struct bytes *names, size_t len)
{
    qsort(names, len, sizeof *names, compare_names);
    size_t distinct = 1;
    while (distinct < len && !bytes_eq(names[distinct - 1], names[distinct])) {
        distinct++;
    }
    return distinct == len;
}

static bool has_distinct_names(const struct json_node *object)
{
    struct bytes *names = mem_alloc(object->len * sizeof *names);
    const struct json_node *name = object + 1;
    for (size_t i = 0; i < object->len; i++, name = json_node_after(name + 1)) {
        names[i] = json_node_text(name);
    }
    const bool is_valid = are_distinct(names, object->len);
    free(names);
    return is_valid;
}

/* `fields` describes the value, or its items; NULL: nothing in it is skimmed. */
static bool scan_value(struct scanner *s, const struct field *fields, int levels_left);

/* ---- skimming ----
 *
 * These functions keep the position in a register: each takes it, and returns the next one, or NULL to give up. They
 * read plain strings and short numbers themselves, and leave other tokens to scan_value. */

static inline void copy_up_to(struct scanner *s, const uint8_t *at)
{
    const size_t len = (size_t)(at - s->uncopied);
    if (len <= BLOCK_BYTES && s->end - s->uncopied >= BLOCK_BYTES) { /* a fixed size needs no call */
        memcpy(s->copied, s->uncopied, BLOCK_BYTES);
    } else {
        memcpy(s->copied, s->uncopied, len);
    }
    s->copied += len;
}

static const uint8_t *drop_space(struct scanner *s, const uint8_t *at)
{
    copy_up_to(s, at);
    while (at < s->end && (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t')) {
        at++;
    }
    s->uncopied = at;
    return at < s->end ? at : NULL;
}

/* Moves to the next token, whose first byte is readable. */
static inline const uint8_t *skim_space(struct scanner *s, const uint8_t *at)
{
    return LIKELY(at<s->end && * at> ' ') ? at : drop_space(s, at);
}

__attribute__((always_inline)) static inline const uint8_t *skim_separator(struct scanner *s, const uint8_t *at,
                                                                           uint8_t separator)
{
    if (at == NULL || *at++ != separator) {
        return NULL;
    }
    if (s->end - at > BLOCK_BYTES && *at == ' ' && at - s->uncopied <= BLOCK_BYTES) { /* as Python writes JSON */
        const uint8_t *from = s->uncopied;
        uint8_t *to = s->copied;
        memcpy(to, from, BLOCK_BYTES);
        s->copied = to + (at - from);
        s->uncopied = ++at;
    }
    return skim_space(s, at);
}

static const uint8_t *skim_rare_token(struct scanner *s, const uint8_t *at, struct json_node *out)
{
    s->at = at;
    if (!scan_value(s, NULL, 0)) {
        return NULL;
    }
    s->tree->nodes.len -= sizeof *out;
    *out = *json_tree_at(s->tree, json_tree_len(s->tree));
    return s->at;
}

__attribute__((always_inline)) static inline const uint8_t *skip_plain_string(const uint8_t *at, const uint8_t *end)
{
    at++;
    if (LIKELY((size_t)(end - at) >= sizeof(json_block))) { /* most strings end in their first block */
        const json_block bytes = json_block_at(at);
        const uint64_t stops = json_block_bits((json_block)(((bytes & 0xe0) == 0) | (bytes == '"') | (bytes == '\\')));
        if (LIKELY(stops != 0)) {
            at += __builtin_ctzll(stops);
            return LIKELY(*at == '"') ? at + 1 : NULL;
        }
    }
    at += json_plain_prefix(bytes_of(at, (size_t)(end - at)));
    return LIKELY(at < end && *at == '"') ? at + 1 : NULL;
}

static inline const uint8_t *skip_digits(const uint8_t *at, const uint8_t *end)
{
    while (at < end && *at >= '0' && *at <= '9') {
        at++;
    }
    return at;
}

static inline const uint8_t *skip_short_number(const uint8_t *at, const uint8_t *end)
{
    const uint8_t *first = at + (*at == '-');
    at = skip_digits(first, end);
    if (at == first || at == end || at - first >= DIGITS_MAX || (*first == '0' && at - first > 1)) {
        return NULL;
    }
    if (*at == '.') {
        first = at + 1;
        at = skip_digits(first, end);
    }
    return at == first || at == end || *at == 'e' || *at == 'E' ? NULL : at;
}

/* Reads the name and the colon of a member that follows `len` others. */
static inline const uint8_t *skim_name(struct scanner *s, const uint8_t *at, size_t len)
{
    if (*at != '"') {
        return NULL;
    }
    struct bytes name;
    const uint8_t *after = skip_plain_string(at, s->end);
    if (LIKELY(after != NULL)) {
        name = bytes_of(at + 1, (size_t)(after - at - 2));
    } else {
        struct json_node node;
        after = skim_rare_token(s, at, &node);
        if (after == NULL || memchr(node.text, 0, node.len) != NULL) {
            return NULL;
        }
        name = json_node_text(&node);
    }
    struct bytes *top = (struct bytes *)(void *)buf_room(&s->names, sizeof name);
    for (const struct bytes *other = len < FEW_MEMBERS ? top - len : top; other < top; other++) {
        if (bytes_eq(*other, name)) {
            return NULL;
        }
    }
    *top = name;
    s->names.len += sizeof name;
    return skim_separator(s, skim_space(s, after), ':');
}

static const uint8_t *skim_container(struct scanner *s, const uint8_t *at, int levels_left);

__attribute__((always_inline)) static inline const uint8_t *skim_value(struct scanner *s, const uint8_t *at,
                                                                       int levels_left)
{
    if (*at == '{' || *at == '[') {
        return levels_left > 0 ? skim_container(s, at, levels_left - 1) : NULL;
    }
    struct json_node unused;
    const uint8_t *after = *at == '"' ? skip_plain_string(at, s->end) : skip_short_number(at, s->end);
    return LIKELY(after != NULL) ? after : skim_rare_token(s, at, &unused);
}

static const uint8_t *skim_container(struct scanner *s, const uint8_t *at, int levels_left)
{
    const bool is_object = *at == '{';
    const uint8_t closing = is_object ? '}' : ']';
    const size_t names_at = s->names.len;
    size_t len = 0;
    for (at = skim_space(s, at + 1); at != NULL && *at != closing; len++) {
        if (len > 0) {
            at = skim_separator(s, at, ',');
        }
        if (at != NULL && is_object) {
            at = skim_name(s, at, len);
        }
        if (at != NULL) {
            at = skim_value(s, at, levels_left);
        }
        if (at != NULL) {
            at = skim_space(s, at);
        }
    }
    if (at == NULL ||
        (is_object && len > FEW_MEMBERS && !are_distinct((struct bytes *)(void *)(s->names.ptr + names_at), len))) {
        return NULL;
    }
    s->names.len = names_at;
    return at + 1;
}

/* A mark is shorter than the name before its value, so one more byte than the rest of the text holds all copies. */
static bool scan_any(struct scanner *s, int levels_left)
{
    if (s->copied == NULL) {
        s->copied = arena_alloc(&s->tree->strings, 1 + rest(s).len);
    }
    const uint8_t *text = s->copied;
    *s->copied++ = ANY_MARK;
    s->uncopied = s->at;
    const uint8_t *after = skim_value(s, s->at, levels_left);
    if (after == NULL) {
        return false;
    }
    copy_up_to(s, after);
    s->at = after;
    json_tree_add(s->tree, (struct json_node){JSON_NODE_ANY, (uint32_t)(s->copied - text), .text = text});
    return true;
}

/* ---- arrays and objects ---- */

/* Returns the `sub` of the field with this name, or NULL. */
static const struct field *find_sub(const struct field *fields, struct bytes name)
{
    for (; fields->name != NULL; fields++) {
        if (fields->sub != NULL && bytes_is(name, fields->name)) {
            return fields->sub;
        }
    }
    return NULL;
}

/* Reads the value of the member whose name is the last node. */
static inline bool scan_member(struct scanner *s, const struct field *fields, int levels_left)
{
    const uint8_t first = peek(s);
    if (fields == NULL || first == '"' || first == 'n' || first == 0) {
        return scan_value(s, NULL, levels_left);
    }
    const struct field *sub = find_sub(fields, json_node_text(json_tree_at(s->tree, json_tree_len(s->tree) - 1)));
    return sub == field_any ? scan_any(s, levels_left) : scan_value(s, sub, levels_left);
}

/* Reads what follows the opening bracket. */
static bool scan_container(struct scanner *s, enum json_node_type type, const struct field *fields, int levels_left)
{
    const uint8_t closing = type == JSON_NODE_OBJECT ? '}' : ']';
    size_t index = json_tree_len(s->tree);
    uint32_t len = 0;
    json_tree_add(s->tree, (struct json_node){.type = type});
    for (; !take(s, closing); len++) {
        if (len > 0 && !take(s, ',')) {
            return false;
        }
        if (type == JSON_NODE_OBJECT && !scan_name(s, index, len)) {
            return false;
        }
        if (!(type == JSON_NODE_OBJECT ? scan_member(s, fields, levels_left) : scan_value(s, fields, levels_left))) {
            return false;
        }
    }
    *json_tree_at(s->tree, index) = (struct json_node){type, len, .descendants = json_tree_len(s->tree) - index - 1};
    return len <= FEW_MEMBERS || type == JSON_NODE_ARRAY || has_distinct_names(json_tree_at(s->tree, index));
}

static bool scan_value(struct scanner *s, const struct field *fields, int levels_left)
{
    switch (peek(s)) {
    case '"': s->at++; return scan_string(s);
    case '{': s->at++; return levels_left > 0 && scan_container(s, JSON_NODE_OBJECT, fields, levels_left - 1);
    case '[': s->at++; return levels_left > 0 && scan_container(s, JSON_NODE_ARRAY, fields, levels_left - 1);
    case 't': return scan_literal(s, BYTES_LIT("true"), JSON_NODE_BOOL, 1);
    case 'f': return scan_literal(s, BYTES_LIT("false"), JSON_NODE_BOOL, 0);
    case 'n': return scan_literal(s, BYTES_LIT("null"), JSON_NODE_NULL, 0);
    default: return scan_number(s);
    }
}

bool json_tree_scan(struct json_tree *tree, struct bytes text)
{
    return json_tree_skim(tree, text, NULL);
}

bool json_tree_skim(struct json_tree *tree, struct bytes text, const struct field *fields)
{
    if (text.len == 0 || text.len > UINT32_MAX || text_utf8_prefix(text) < text.len) {
        return false;
    }
    struct scanner s = {.at = text.ptr, .end = text.ptr + text.len, .tree = tree};
    const bool is_valid = peek(&s) == '{' && scan_value(&s, fields, LIMIT_JSON_DEPTH) && peek(&s) == 0 && s.at == s.end;
    buf_free(&s.names);
    if (is_valid) {
        tree->text = text;
        return true;
    }
    json_tree_close(tree);
    return false;
}
