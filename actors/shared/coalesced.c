#include "actors/shared/coalesced.h"

#include "actors/features.h"
#include "node/base/endian.h"

enum { ITEM_HEAD_BYTES = 21, PART_HEAD_BYTES = 8 };

const struct field coalesced_fields[] = {
    FIELD_BLOB(1, coalesced, items, 0),
    {FIELD_AT(TYPE_BYTES, 2, coalesced, continuation, FIELD_HIDDEN), .since = BUDGET_SINCE},
    FIELDS_END};

static struct bytes behind(struct bytes bytes, size_t len)
{
    return bytes_of(bytes.ptr + len, bytes.len - len);
}

size_t coalesced_size(struct bytes item)
{
    return ITEM_HEAD_BYTES + item.len;
}

void coalesced_add(struct buf *items, const struct caller *caller, struct bytes item)
{
    CHECK(item.len <= UINT32_MAX);
    buf_add_bytes(items, id_bytes(&caller->account));
    buf_add_char(items, (char)caller->role);
    buf_add_le(items, 4, item.len);
    buf_add_bytes(items, item);
}

bool coalesced_next(struct bytes *rest, struct caller *out_caller, struct bytes *out_item)
{
    if (rest->len < ITEM_HEAD_BYTES) {
        return false;
    }
    uint32_t len = (uint32_t)get_le(rest->ptr + ITEM_HEAD_BYTES - 4, 4);
    uint8_t role = rest->ptr[sizeof(struct id)];
    if (len > rest->len - ITEM_HEAD_BYTES || role > ROLE_ADMIN) {
        return false;
    }
    *out_caller = (struct caller){.role = (enum role)role};
    memcpy(out_caller->account.b, rest->ptr, sizeof out_caller->account.b);
    *out_item = bytes_of(rest->ptr + ITEM_HEAD_BYTES, len);
    *rest = behind(*rest, ITEM_HEAD_BYTES + (size_t)len);
    return true;
}

enum err coalesced_check(struct bytes items)
{
    struct caller caller;
    struct bytes item;
    bool any = false;
    while (coalesced_next(&items, &caller, &item)) {
        any = true;
    }
    return any && items.len == 0 ? OK : ERR_CORRUPT;
}

void coalesced_answer(struct reply *reply, enum err err, struct bytes part)
{
    CHECK(part.len <= UINT32_MAX);
    buf_add_le(&reply->body, 4, (uint32_t)err);
    buf_add_le(&reply->body, 4, part.len);
    buf_add_bytes(&reply->body, part);
}

bool coalesced_part(struct bytes *rest, enum err *out_err, struct bytes *out_part)
{
    if (rest->len < PART_HEAD_BYTES) {
        return false;
    }
    uint32_t err = (uint32_t)get_le(rest->ptr, 4), len = (uint32_t)get_le(rest->ptr + 4, 4);
    if (err >= ERR_COUNT || len > rest->len - PART_HEAD_BYTES) {
        return false;
    }
    *out_err = (enum err)err;
    *out_part = bytes_of(rest->ptr + PART_HEAD_BYTES, len);
    *rest = behind(*rest, PART_HEAD_BYTES + (size_t)len);
    return true;
}
