/* Builds a json_tree with libjansson, which defines what valid JSON is and words the errors. */
#include "node/codec/json_tree.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "node/base/limits.h"
#include "node/base/text.h"
#include "node/codec/json_parse.h"

/* libjansson allocates every value on its own, and has one allocator for the whole process. While a thread parses a
 * body, that takes from an arena, so the values are freed at once. Everybody else gets mem_alloc. */
static _Thread_local struct arena *values_arena;

static void *value_alloc(size_t size)
{
    return values_arena != NULL ? arena_alloc(values_arena, size) : mem_alloc(size);
}

static void value_free(void *ptr)
{
    if (values_arena == NULL) {
        free(ptr);
    }
}

__attribute__((constructor)) static void set_allocator(void)
{
    json_set_alloc_funcs(value_alloc, value_free);
}

static void add_string(struct json_tree *tree, const char *text, size_t len)
{
    json_tree_add(tree, (struct json_node){JSON_NODE_STRING, (uint32_t)len, .text = (const uint8_t *)text});
}

static bool add_value(struct json_tree *tree, json_t *json, int levels_left);

static bool add_container(struct json_tree *tree, json_t *json, int levels_left)
{
    size_t index = json_tree_len(tree), items = json_array_size(json);
    json_tree_add(tree, (struct json_node){.type = json_is_array(json) ? JSON_NODE_ARRAY : JSON_NODE_OBJECT,
                                           .len = (uint32_t)(items + json_object_size(json))});
    for (size_t i = 0; i < items; i++) {
        if (!add_value(tree, json_array_get(json, i), levels_left)) {
            return false;
        }
    }
    for (void *at = json_object_iter(json); at != NULL; at = json_object_iter_next(json, at)) {
        add_string(tree, json_object_iter_key(at), json_object_iter_key_len(at));
        if (!add_value(tree, json_object_iter_value(at), levels_left)) {
            return false;
        }
    }
    json_tree_at(tree, index)->descendants = json_tree_len(tree) - index - 1;
    return true;
}

/* Returns false if the value is nested too deeply. */
static bool add_value(struct json_tree *tree, json_t *json, int levels_left)
{
    switch (json_typeof(json)) {
    case JSON_OBJECT:
    case JSON_ARRAY: return levels_left > 0 && add_container(tree, json, levels_left - 1);
    case JSON_STRING: add_string(tree, json_string_value(json), json_string_length(json)); break;
    case JSON_INTEGER:
        json_tree_add(tree, (struct json_node){JSON_NODE_INT, .number = json_integer_value(json)});
        break;
    case JSON_REAL: json_tree_add(tree, (struct json_node){.type = JSON_NODE_REAL}); break;
    case JSON_TRUE:
    case JSON_FALSE: json_tree_add(tree, (struct json_node){JSON_NODE_BOOL, .number = json_is_true(json)}); break;
    case JSON_NULL: json_tree_add(tree, (struct json_node){.type = JSON_NODE_NULL}); break;
    }
    return true;
}

bool json_tree_parse(struct json_tree *tree, struct bytes text, struct arena *arena, const char **out_detail)
{
    json_error_t why;
    CHECK(text.len <= UINT32_MAX);
    tree->text = text;
    values_arena = &tree->strings; /* so the result must never go to json_decref */
    json_t *json = json_parse(text, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &why);
    values_arena = NULL;
    if (json == NULL && json_error_code(&why) != json_error_stack_overflow) {
        char detail[256];
        tree->has_overflow = json_error_code(&why) == json_error_numeric_overflow;
        (void)snprintf(detail, sizeof detail, "line %d, column %d: %s", why.line, why.column, why.text);
        *out_detail = (const char *)arena_copy(arena, bytes_of(detail, text_utf8_prefix(bytes_str(detail)))).ptr;
        return false;
    }
    if (json == NULL || !add_value(tree, json, LIMIT_JSON_DEPTH)) {
        _Static_assert(LIMIT_JSON_DEPTH == 32, "the detail names it");
        *out_detail = "The JSON is nested too deeply: at most 32 levels";
        return false;
    }
    return true;
}

void json_tree_close(struct json_tree *tree)
{
    buf_free(&tree->nodes);
    arena_close(&tree->strings);
}
