/* Builds a json_tree from a common request body in one pass, without copying strings that have no escapes.
 *
 * It reports no errors. It gives up at anything invalid, and also at what is valid but rare: a root that is not an
 * object, a byte order mark, a fraction or exponent, more than DIGITS_MAX digits, more than MEMBERS_MAX members.
 * Every function that returns false gives up, and may leave the scanner anywhere. */
#include <utf8proc.h>

#include "node/base/json_plain.h"
#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/codec/json_tree.h"

enum {
    DIGITS_MAX = 18,                /* these cannot overflow an int64_t */
    MEMBERS_MAX = LIMIT_MAP_ENTRIES /* bounds the quadratic search for duplicate names */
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

/* Copies a string whose first `plain` bytes stand for themselves. No escape is shorter than its meaning, so memory as
 * long as the rest of the text holds this string and all later ones. */
static bool scan_escaped_string(struct scanner *s, size_t plain)
{
    if (s->unescaped == NULL) {
        s->unescaped = arena_alloc(&s->tree->strings, rest(s).len);
    }
    const uint8_t *text = s->unescaped;
    for (; plain < rest(s).len; plain = json_plain_prefix(rest(s))) {
        memcpy(s->unescaped, s->at, plain);
        s->unescaped += plain;
        s->at += plain;
        uint8_t c = *s->at++;
        if (c == '"') {
            json_tree_add(s->tree, (struct json_node){JSON_NODE_STRING, (uint32_t)(s->unescaped - text), .text = text});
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

/* A fraction or an exponent stays unread, so the caller finds no comma or bracket and gives up. */
static bool scan_integer(struct scanner *s)
{
    bool negative = take_word(s, BYTES_LIT("-"));
    const uint8_t *first = s->at;
    int64_t number = 0;
    for (; s->at < s->end && *s->at >= '0' && *s->at <= '9'; s->at++) {
        if (s->at - first == DIGITS_MAX) {
            return false;
        }
        number = number * 10 + (*s->at - '0');
    }
    json_tree_add(s->tree, (struct json_node){JSON_NODE_INT, .number = negative ? -number : number});
    return s->at > first && (*first != '0' || s->at == first + 1);
}

static inline bool scan_literal(struct scanner *s, struct bytes word, enum json_node_type type, int64_t number)
{
    json_tree_add(s->tree, (struct json_node){type, .number = number});
    return take_word(s, word);
}

/* Reads a member's name and colon. `object` is the index of the object's node. */
static bool scan_name(struct scanner *s, size_t object)
{
    const uint8_t *unescaped = s->unescaped;
    if (!take(s, '"') || !scan_string(s)) {
        return false;
    }
    const struct json_node *name = json_tree_at(s->tree, json_tree_len(s->tree) - 1);
    if (s->unescaped != unescaped && memchr(name->text, 0, name->len) != NULL) {
        return false;
    }
    for (const struct json_node *other = json_tree_at(s->tree, object + 1); other < name;
         other = json_node_after(other + 1)) {
        if (bytes_eq(json_node_text(other), json_node_text(name))) {
            return false;
        }
    }
    return take(s, ':');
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
        if (type == JSON_NODE_OBJECT && (len == MEMBERS_MAX || !scan_name(s, index))) {
            return false;
        }
        if (!scan_value(s, levels_left)) {
            return false;
        }
    }
    *json_tree_at(s->tree, index) = (struct json_node){type, len, .descendants = json_tree_len(s->tree) - index - 1};
    return true;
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
    default: return scan_integer(s);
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
