/* Compares node/codec/unpack.h with msgpack-c's tree reader. The input is msgpack. Both must accept or refuse it, take
 * the same number of bytes, and find the same values. */
#include "node/codec/unpack.h"

#include "tests/fuzz/fuzz.h"

enum { TREE_DEPTH = 32 }; /* the tree reader refuses deeper input */

static struct value value_of(msgpack_object object)
{
    const msgpack_object_union *via = &object.via;
    switch (object.type) {
    case MSGPACK_OBJECT_NIL: return (struct value){.type = VALUE_NIL};
    case MSGPACK_OBJECT_BOOLEAN: return (struct value){.type = VALUE_BOOL, .number = via->boolean};
    case MSGPACK_OBJECT_POSITIVE_INTEGER:
        return (struct value){.type = via->u64 <= INT64_MAX ? VALUE_INT : VALUE_OTHER, .number = via->i64};
    case MSGPACK_OBJECT_NEGATIVE_INTEGER: return (struct value){.type = VALUE_INT, .number = via->i64};
    case MSGPACK_OBJECT_STR: return (struct value){.type = VALUE_STR, .bytes = bytes_of(via->str.ptr, via->str.size)};
    case MSGPACK_OBJECT_BIN: return (struct value){.type = VALUE_BIN, .bytes = bytes_of(via->bin.ptr, via->bin.size)};
    case MSGPACK_OBJECT_ARRAY: return (struct value){.type = VALUE_ARRAY, .items = via->array.size};
    case MSGPACK_OBJECT_MAP: return (struct value){.type = VALUE_MAP, .items = 2ULL * via->map.size};
    default: return (struct value){.type = VALUE_OTHER};
    }
}

static void compare(struct reader *reader, msgpack_object object)
{
    struct value ours = unpack_next(reader), theirs = value_of(object);
    CHECK(!reader->bad && ours.type == theirs.type && ours.number == theirs.number && ours.items == theirs.items);
    CHECK(bytes_eq(ours.bytes, theirs.bytes));
    for (uint64_t i = 0; i < ours.items; i++) {
        if (ours.type == VALUE_ARRAY) {
            compare(reader, object.via.array.ptr[i]);
        } else {
            compare(reader, i % 2 == 0 ? object.via.map.ptr[i / 2].key : object.via.map.ptr[i / 2].val);
        }
    }
}

/* Reads one object. Returns false if the tree reader cannot judge it: it is nested too deeply, or has a count beyond
 * the input, for which that reader would allocate, or an extension of 2^32 - 1 bytes, which it takes for empty. */
static bool walk(struct reader *reader, unsigned depth)
{
    if (bytes_start_with(reader->left, BYTES_LIT("\xc9\xff\xff\xff\xff"))) {
        return false;
    }
    struct value value = unpack_next(reader);
    if (value.type != VALUE_ARRAY && value.type != VALUE_MAP) {
        return true;
    }
    bool comparable = !reader->bad && depth < TREE_DEPTH;
    for (uint64_t i = 0; i < value.items && comparable && !reader->bad; i++) {
        comparable = walk(reader, depth + 1);
    }
    return comparable;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct reader reader = {.left = bytes_of(data, len)};
    msgpack_unpacked tree;
    size_t used = 0;
    if (!walk(&reader, 0)) {
        return 0;
    }
    msgpack_unpacked_init(&tree);
    bool accepted = msgpack_unpack_next(&tree, (const char *)data, len, &used) == MSGPACK_UNPACK_SUCCESS;
    CHECK(accepted == !reader.bad);
    if (accepted) {
        CHECK(used == len - reader.left.len);
        compare(&(struct reader){.left = bytes_of(data, len)}, tree.data);
    }
    msgpack_unpacked_destroy(&tree);
    return 0;
}
