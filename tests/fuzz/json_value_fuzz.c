/* The input is a message's body, and a publish has it twice. The verdict must be libjansson's, and the stored bytes and
 * the form for digests those of release 0.4.0. */
#include "actors/queue/interface/operations.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/json_reference.h"
#include "tests/support/json_trees.h"

static void check_publish(struct bytes request)
{
    enum { FIRST_BODY_NODE = 5 };
    struct arena arena = {0};
    struct json_tree fast = {0}, slow = {0};
    struct publish_in in = {0};
    struct field_errors errors = {0};
    const char *detail = NULL;
    bool is_valid = json_tree_parse(&slow, request, &arena, &detail);
    CHECK(!json_tree_scan(&fast, request) || (is_valid && json_trees_equal(&fast, &slow)));
    is_valid = is_valid || json_parse_masked(&slow, request, &arena, &detail);
    CHECK(is_valid == (field_decode_json(publish_in_fields, NULL, request, &arena, &in, &errors) != ERR_INVALID_JSON));
    CHECK(!is_valid || json_matches_reference(&slow, FIRST_BODY_NODE));
    json_tree_close(&fast);
    json_tree_close(&slow);
    arena_close(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct buf request = {0}, form = {0};
    buf_add_lit(&request, "{\"messages\":[{\"body\":");
    buf_add(&request, data, len);
    buf_add_lit(&request, "},{\"body\":");
    buf_add(&request, data, len);
    buf_add_lit(&request, "}]}");
    check_publish(buf_bytes(&request));
    json_canonical_add(&form, bytes_of(data, len)); /* even an invalid text must fit the reserved room */
    buf_free(&request);
    buf_free(&form);
    return 0;
}
