/* Lists the commands that add to what measure.c counts. */
#include "actors/usage/growth.h"

#include "actors/files/files.h"
#include "actors/messages/messages.h"
#include "actors/queue/queue.h"
#include "actors/reminders/body.h"
#include "actors/reminders/reminders.h"
#include "actors/schedules/schedules.h"

/* A full account can still complete a reminder, or shorten a text. */
enum { SMALL_EDIT_BYTES = 1024 };

static const struct {
    uint8_t kind, op;
    enum usage_category category;
    size_t size_min;
} commands[] = {{KIND_QUEUE, QUEUE_DO_PUBLISH, USAGE_TOPICS, 0},
                {KIND_QUEUE, QUEUE_DO_PUBLISH_ONCE, USAGE_TOPICS, 0},
                {KIND_QUEUE, QUEUE_DO_PUBLISH_CANONICAL, USAGE_TOPICS, 0},
                {KIND_SCHEDULES, SCHEDULE_DO_RUN, USAGE_TOPICS, 0},
                {KIND_MESSAGES, MESSAGES_POST, USAGE_MESSAGES, 0},
                {KIND_MESSAGES, MESSAGES_DO_CHANGE, USAGE_MESSAGES, SMALL_EDIT_BYTES},
                {KIND_REMINDERS, REMINDER_DO_CREATE, USAGE_REMINDERS, 0},
                {KIND_REMINDERS, REMINDER_DO_PUT, USAGE_REMINDERS, SMALL_EDIT_BYTES},
                {KIND_REMINDERS, REMINDER_DO_PATCH, USAGE_REMINDERS, SMALL_EDIT_BYTES}};

size_t usage_item_size(uint8_t kind, uint8_t op, struct bytes item)
{
    size_t head = op == QUEUE_DO_PUBLISH_ONCE ? sizeof(struct publish_once) : 0;
    if (op == QUEUE_DO_PUBLISH_CANONICAL) {
        head = sizeof(struct publish_canonical);
    }
    if (kind != KIND_QUEUE || (op != QUEUE_DO_PUBLISH && head == 0) || item.len < head) {
        return item.len;
    }
    return head + publish_long_bytes(bytes_of(item.ptr + head, item.len - head));
}

/* Of an item of QUEUE_DO_SETTLE: the bytes of its results or progress. */
static int64_t note_bytes(struct bytes item)
{
    struct settle_ask ask;
    struct settle_one one;
    struct bytes image;
    int64_t bytes = 0;
    CHECK(item.len >= sizeof ask);
    memcpy(&ask, item.ptr, sizeof ask);
    struct bytes rest = bytes_of(item.ptr + sizeof ask + ask.name_len, item.len - sizeof ask - ask.name_len);
    while (settle_next(&rest, &one, &image)) {
        bytes += one.note_len;
    }
    return bytes;
}

struct usage_growth usage_growth_of(uint8_t kind, uint8_t op, const void *in, size_t size)
{
    if (kind == KIND_FILES && op == FILES_RESERVE) {
        return (struct usage_growth){USAGE_FILES, file_reserved_bytes(in)};
    }
    if (kind == KIND_QUEUE && op == QUEUE_DO_SETTLE) {
        return (struct usage_growth){USAGE_TOPICS, note_bytes(*(const struct bytes *)in)};
    }
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        if (commands[i].kind == kind && commands[i].op == op && size >= commands[i].size_min) {
            return (struct usage_growth){commands[i].category, (int64_t)size};
        }
    }
    return (struct usage_growth){0};
}
