#include "node/codec/field_map.h"

#include <stdio.h>

#include "node/base/crc32c.h"
#include "node/base/text.h"
#include "node/codec/pack.h"

int64_t field_map_max(const struct field *field)
{
    CHECK(field->max >= 0 && field->max <= LIMIT_MAP_ENTRIES);
    return field->max > 0 ? field->max : LIMIT_MAP_ENTRIES;
}

/* Compares hashes first, so that it compares hardly any keys: a body may hold thousands of maps. */
static bool has_key(const struct field_map_draft *draft, struct bytes key, uint32_t hash)
{
    bool seen = false;
    for (size_t i = 0; i < draft->entries; i++) {
        seen = seen || draft->hashes[i] == hash;
    }
    struct field_map map = {buf_bytes(&draft->packed), seen ? draft->entries : 0};
    struct bytes other, value;
    while (field_map_next(&map, &other, &value)) {
        if (bytes_eq(key, other)) {
            return true;
        }
    }
    return false;
}

enum map_fault field_map_add(struct field_map_draft *draft, const struct field *field, struct bytes key,
                             struct bytes value)
{
    if (key.len == 0 || key.len > LIMIT_MAP_KEY_BYTES || text_has_controls(key)) {
        return MAP_KEY;
    }
    uint32_t hash = crc32c(0, key.ptr, key.len);
    if (has_key(draft, key, hash)) {
        return MAP_REPEATED;
    }
    if (draft->entries == (size_t)field_map_max(field)) {
        return MAP_FULL;
    }
    if (value.len > LIMIT_MAP_VALUE_BYTES) {
        return MAP_TOO_LONG;
    }
    if ((field->flags & FIELD_TEXT) == 0 && text_has_controls(value)) {
        return MAP_CONTROLS;
    }
    pack_str(&draft->packed, key);
    pack_str(&draft->packed, value);
    draft->hashes[draft->entries++] = hash;
    return MAP_GOOD;
}

const char *field_map_fault_code(enum map_fault fault)
{
    static const char *const codes[] = {
        [MAP_FULL] = "too_many",
        [MAP_KEY] = "bad_key",
        [MAP_REPEATED] = "repeated",
        [MAP_TOO_LONG] = "too_long",
        [MAP_CONTROLS] = "control_characters",
    };
    return codes[fault];
}

const char *field_map_fault_detail(enum map_fault fault, const struct field *field, struct arena *arena)
{
    _Static_assert(LIMIT_MAP_KEY_BYTES == 128 && LIMIT_MAP_VALUE_BYTES == 4096, "the details name them");
    static const char *const details[] = {
        [MAP_KEY] = "A key must have 1 to 128 bytes without control characters",
        [MAP_REPEATED] = "The key is given twice",
        [MAP_TOO_LONG] = "The text is too long: at most 4096 bytes",
        [MAP_CONTROLS] = "Control characters are not allowed",
    };
    if (fault != MAP_FULL) {
        return details[fault];
    }
    enum { DETAIL_BYTES = 64 };
    char *detail = arena_alloc(arena, DETAIL_BYTES);
    (void)snprintf(detail, DETAIL_BYTES, "There are too many entries: at most %lld", (long long)field_map_max(field));
    return detail;
}

struct bytes field_map_end(struct field_map_draft *draft, struct arena *arena)
{
    uint8_t room[3];
    struct buf head = {room, 0, sizeof room}; /* it never has more */
    pack_map(&head, draft->entries);
    uint8_t *to = arena_alloc(arena, head.len + draft->packed.len);
    memcpy(to, head.ptr, head.len);
    if (draft->entries > 0) {
        memcpy(to + head.len, draft->packed.ptr, draft->packed.len);
    }
    struct bytes packed = bytes_of(to, head.len + draft->packed.len);
    buf_free(&draft->packed);
    return packed;
}
