/* Encodes and decodes the rows of pending messages. */
#include "actors/queue/rows/pending_row.h"

#include "actors/queue/rows/row.h"

/* Priority and number; or priority, the two parts of a retry position, and number. */
static const struct row_type in_order = {TABLE_QUEUE_GROUP, ROW_READY, .widths = {4, 8}};
static const struct row_type at_position = {TABLE_QUEUE_GROUP, ROW_READY, .widths = {4, 8, 8, 8}};

enum err pending_read(struct bytes row, struct pending *out)
{
    if (row.len != sizeof *out && row.len != offsetof(struct pending, flags)) {
        return ERR_CORRUPT;
    }
    *out = (struct pending){0};
    memcpy(out, row.ptr, row.len);
    return OK;
}

struct queue_key ready_entry_key(const struct queue *queue, const struct queue_group *group, struct ready_entry entry)
{
    if (entry.position.after == 0) {
        return row_key(GROUP_ROW(queue, group, &in_order, entry.priority, entry.number));
    }
    return row_key(GROUP_ROW(queue, group, &at_position, entry.priority, entry.position.after, entry.position.sequence,
                             entry.number));
}

struct ready_entry ready_entry_read(struct bytes rest)
{
    struct ready_entry entry = {.priority = key_read_u32(rest.ptr),
                                .number = key_read_u64(rest.ptr + rest.len - sizeof entry.number)};
    if (rest.len > sizeof entry.priority + sizeof entry.number) {
        const uint8_t *position = rest.ptr + sizeof entry.priority;
        entry.position = (struct retry_position){key_read_u64(position), key_read_u64(position + sizeof(uint64_t))};
    }
    return entry;
}
