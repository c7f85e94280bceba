/* Compares skimmed and hashed bodies with what release 0.5.0 makes of them: it builds a node for each value, copies a
 * body from the text, and compares bodies by their canonical forms (json_reference.h). */
#ifndef BELFRY_TESTS_JSON_BODIES_H
#define BELFRY_TESTS_JSON_BODIES_H

#include "node/codec/field_decode.h"
#include "node/codec/json_hash.h"
#include "tests/support/json_reference.h"

enum { JSON_BODIES_MAX = 16, JSON_BODY_BYTES_MAX = 900 };

struct json_bodies {
    struct fieldset set;
    struct bytes messages, body;
};
static const struct field json_body_fields[] = {
    FIELD_ANY(1, json_bodies, body, JSON_BODY_BYTES_MAX, FIELD_IN_BYTES | FIELD_TEXT | FIELD_REQUIRED), FIELDS_END};
static const struct field json_bodies_fields[] = {
    FIELD_OBJECTS(1, json_bodies, messages, json_body_fields, struct json_bodies, 1, JSON_BODIES_MAX, 0),
    FIELD_ANY(2, json_bodies, body, 0, FIELD_TEXT), FIELDS_END};

/* Returns the number of equal pairs among the bodies that are no strings. */
static inline unsigned json_bodies_check_hashes(struct bytes items, uint64_t seed, struct arena *arena)
{
    struct bytes forms[JSON_BODIES_MAX], item;
    uint64_t hashes[JSON_BODIES_MAX];
    unsigned len = 0, equal = 0;
    while (field_objects_next(&items, &item)) {
        struct json_bodies message = {0};
        struct buf form = {0};
        CHECK(field_unpack(json_body_fields, item, &message) == OK);
        if (!field_any_take_json(&message.body)) {
            continue;
        }
        hashes[len] = json_hash(message.body, seed);
        CHECK(reference_add_next(&form, &message.body));
        forms[len] = arena_copy(arena, buf_bytes(&form));
        buf_free(&form);
        for (unsigned i = 0; i < len; i++) {
            CHECK((hashes[i] == hashes[len]) == bytes_eq(forms[i], forms[len]));
            equal += hashes[i] == hashes[len];
        }
        len++;
    }
    return equal;
}

/* Checks the verdict, the stored bytes and the equality of the bodies of a request. Returns as above. */
static inline unsigned json_bodies_check(struct bytes text)
{
    uint8_t *exact = memcpy(mem_alloc(text.len + (text.len == 0)), text.ptr, text.len); /* ASan sees reads past it */
    const struct bytes request = bytes_of(exact, text.len);
    struct arena arena = {0};
    struct json_tree tree = {0}, skimmed = {0};
    struct json_bodies got = {0}, expected = {0};
    struct field_errors errors = {0}, expected_errors = {0};
    const char *detail;
    const bool is_common = json_tree_scan(&tree, request);
    CHECK(json_tree_skim(&skimmed, request, json_bodies_fields) == is_common);
    json_tree_close(&tree);
    const bool is_valid =
        json_tree_parse(&tree, request, &arena, &detail) || json_parse_masked(&tree, request, &arena, &detail);
    const enum err err = field_decode_json(json_bodies_fields, NULL, request, &arena, &got, &errors);
    CHECK(err == (is_valid ? field_decode_tree(json_bodies_fields, NULL, &tree, &arena, &expected, &expected_errors)
                           : ERR_INVALID_JSON));
    CHECK(errors.len == expected_errors.len);
    CHECK(bytes_eq(got.messages, expected.messages) && bytes_eq(got.body, expected.body));
    const unsigned equal = err == OK ? json_bodies_check_hashes(got.messages, text.len, &arena) : 0;
    json_tree_close(&tree);
    json_tree_close(&skimmed);
    arena_close(&arena);
    free(exact);
    return equal;
}

#endif
