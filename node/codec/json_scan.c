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
#include "node/codec/json_tree.h"

enum {
    DIGITS_MAX = 19, /* these cannot overflow a uint64_t */
    FEW_MEMBERS = 32 /* bounds the quadratic search for duplicate names */
};

struct scanner {
    const uint8_t *at, *end;
    struct json_tree *tree;
    uint8_t *unescaped; /* where the next string with escapes goes; NULL before the first */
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
static bool has_distinct_names(const struct json_node *object)
{
    struct bytes *names = mem_alloc(object->len * sizeof *names);
    const struct json_node *name = object + 1;
    for (size_t i = 0; i < object->len; i++, name = json_node_after(name + 1)) {
        names[i] = json_node_text(name);
    }
    qsort(names, object->len, sizeof *names, compare_names);
    size_t distinct = 1;
    while (distinct < object->len && !bytes_eq(names[distinct - 1], names[distinct])) {
        distinct++;
    }
    free(names);
    return distinct == object->len;
}

static bool scan_value(struct scanner *s, int levels_left);

/* Reads what follows the opening bracket. */
static bool scan_container(struct scanner *s, enum json_node_type type, int levels_left)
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
        if (!scan_value(s, levels_left)) {
            return false;
        }
    }
    *json_tree_at(s->tree, index) = (struct json_node){type, len, .descendants = json_tree_len(s->tree) - index - 1};
    return len <= FEW_MEMBERS || type == JSON_NODE_ARRAY || has_distinct_names(json_tree_at(s->tree, index));
}

static bool scan_value(struct scanner *s, int levels_left)
{
    switch (peek(s)) {
    case '"': s->at++; return scan_string(s);
    case '{': s->at++; return levels_left > 0 && scan_container(s, JSON_NODE_OBJECT, levels_left - 1);
    case '[': s->at++; return levels_left > 0 && scan_container(s, JSON_NODE_ARRAY, levels_left - 1);
    case 't': return scan_literal(s, BYTES_LIT("true"), JSON_NODE_BOOL, 1);
    case 'f': return scan_literal(s, BYTES_LIT("false"), JSON_NODE_BOOL, 0);
    case 'n': return scan_literal(s, BYTES_LIT("null"), JSON_NODE_NULL, 0);
    default: return scan_number(s);
    }
}

bool json_tree_scan(struct json_tree *tree, struct bytes text)
{
    if (text.len == 0 || text.len > UINT32_MAX || text_utf8_prefix(text) < text.len) {
        return false;
    }
    struct scanner s = {.at = text.ptr, .end = text.ptr + text.len, .tree = tree};
    if (peek(&s) == '{' && scan_value(&s, LIMIT_JSON_DEPTH) && peek(&s) == 0 && s.at == s.end) {
        tree->text = text;
        return true;
    }
    json_tree_close(tree);
    return false;
}
