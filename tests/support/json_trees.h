/* Compares the trees that the two JSON parsers build. */
#ifndef BELFRY_SUPPORT_JSON_TREES_H
#define BELFRY_SUPPORT_JSON_TREES_H

#include "node/codec/json_tree.h"

static inline bool json_nodes_equal(const struct json_node *a, const struct json_node *b)
{
    if (a->type != b->type || a->len != b->len) {
        return false;
    }
    switch (a->type) {
    case JSON_NODE_STRING: return bytes_eq(json_node_text(a), json_node_text(b));
    case JSON_NODE_ARRAY:
    case JSON_NODE_OBJECT: return a->descendants == b->descendants;
    default: return a->number == b->number;
    }
}

static inline bool json_trees_equal(const struct json_tree *a, const struct json_tree *b)
{
    bool equal = json_tree_len(a) == json_tree_len(b);
    for (size_t i = 0; equal && i < json_tree_len(a); i++) {
        equal = json_nodes_equal(json_tree_at(a, i), json_tree_at(b, i));
    }
    return equal;
}

#endif
