#include "node/base/event_list.h"

/* An event is the length of its text (4 bytes, of this machine), and the text: type, cursor and data, of which the
 * first two end with a line break. */

size_t event_list_begin(struct buf *list, const char *type, struct bytes cursor)
{
    size_t event = list->len;
    (void)buf_room(list, sizeof(uint32_t));
    list->len += sizeof(uint32_t);
    buf_add_str(list, type);
    buf_add_char(list, '\n');
    buf_add_bytes(list, cursor);
    buf_add_char(list, '\n');
    return event;
}

void event_list_end(struct buf *list, size_t event)
{
    uint32_t len = (uint32_t)(list->len - event - sizeof len);
    memcpy(list->ptr + event, &len, sizeof len);
}

bool event_list_next(struct bytes *list, struct listed_event *out)
{
    uint32_t len;
    if (list->len == 0) {
        return false;
    }
    CHECK(list->len >= sizeof len);
    memcpy(&len, list->ptr, sizeof len);
    CHECK(list->len - sizeof len >= len);
    out->data = bytes_of(list->ptr + sizeof len, len);
    out->type = bytes_cut(&out->data, '\n');
    out->cursor = bytes_cut(&out->data, '\n');
    *list = bytes_of(list->ptr + sizeof len + len, list->len - sizeof len - len);
    return true;
}

struct bytes event_list_take_start(struct bytes *list)
{
    struct bytes rest = *list;
    struct listed_event first;
    if (!event_list_next(&rest, &first) || !bytes_is(first.type, EVENT_LIST_START)) {
        return BYTES_NONE;
    }
    *list = rest;
    return first.cursor;
}
