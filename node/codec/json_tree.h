/* A parsed JSON body as one array of nodes, in the order of the text. Two parsers build it (README.md, "JSON"). */
#ifndef BELFRY_CODEC_JSON_TREE_H
#define BELFRY_CODEC_JSON_TREE_H

#include "node/base/arena.h"

enum json_node_type {
    JSON_NODE_NULL,
    JSON_NODE_BOOL,
    JSON_NODE_INT,
    JSON_NODE_REAL, /* without its value: no field takes one */
    JSON_NODE_STRING,
    JSON_NODE_ANY,   /* a skimmed value: its text is that of a decoded FIELD_ANY (field_any.h) */
    JSON_NODE_ARRAY, /* its items follow */
    JSON_NODE_OBJECT /* its members follow: each is a string node with the name, then the value */
};

struct json_node {
    enum json_node_type type;
    uint32_t len; /* bytes of a string, items of an array, members of an object */
    union {
        int64_t number;      /* of an integer; 0 or 1 of a boolean */
        const uint8_t *text; /* of a string: valid UTF-8, unescaped, not NUL-terminated */
        size_t descendants;  /* of an array or object: the nodes inside it, at any depth */
    };
};

/* Starts as zeros, and is for one parse. Strings may point into the parsed text. */
struct json_tree {
    struct buf nodes;
    struct arena strings;
    struct bytes text; /* what was parsed */
    bool has_overflow; /* json_tree_parse failed at a number that fits no int64_t or double */
};

/* The fast parser. It accepts only texts that json_tree_parse accepts, and builds the same tree. If it returns false,
 * the tree stays empty, and json_tree_parse decides. */
bool json_tree_scan(struct json_tree *tree, struct bytes text) MUST_USE;
/* The same for a body of this table. The value of a FIELD_ANY is only skimmed, unless it is a string or null: it is
 * validated and copied, and becomes one JSON_NODE_ANY. */
struct field;
bool json_tree_skim(struct json_tree *tree, struct bytes text, const struct field *fields) MUST_USE;
/* Parses with libjansson. If it returns false, *out_detail says what is wrong, in `arena` or in static memory. */
bool json_tree_parse(struct json_tree *tree, struct bytes text, struct arena *arena, const char **out_detail) MUST_USE;
void json_tree_close(struct json_tree *tree);

/* `text` follows the opening quote of a valid string. Writes its meaning, at most text.len bytes, and returns how many.
 */
size_t json_unescape(struct bytes text, uint8_t *out);

static inline struct json_node *json_tree_at(const struct json_tree *tree, size_t index)
{
    return (struct json_node *)(void *)tree->nodes.ptr + index;
}

static inline size_t json_tree_len(const struct json_tree *tree)
{
    return tree->nodes.len / sizeof(struct json_node);
}

/* Appends a node. Pointers to earlier nodes become invalid. */
static inline void json_tree_add(struct json_tree *tree, struct json_node node)
{
    *(struct json_node *)(void *)buf_room(&tree->nodes, sizeof node) = node;
    tree->nodes.len += sizeof node;
}

/* Returns the node after this one and all its descendants. */
static inline const struct json_node *json_node_after(const struct json_node *node)
{
    return node + 1 + (node->type == JSON_NODE_ARRAY || node->type == JSON_NODE_OBJECT ? node->descendants : 0);
}

static inline struct bytes json_node_text(const struct json_node *string)
{
    return bytes_of(string->text, string->len);
}

#endif
