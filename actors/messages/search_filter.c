/* Parses the filters of a search, and compares channels and messages with them. */
#include "actors/messages/search_filter.h"

#include <sys/param.h>

#include "actors/calendar/local_time.h"
#include "actors/files/files.h"
#include "actors/messages/channel_tag.h"
#include "actors/spaces/record.h"
#include "node/base/when.h"
#include "node/base/words.h"

enum { HOUR_MS = 3600 * 1000, DAY_MS = 24 * HOUR_MS };

bool search_filter_is_set(const struct search_filter *filter)
{
    return filter->in_len > 0 || filter->has != 0 || filter->from_ms != INT64_MIN || filter->until_ms != INT64_MAX;
}

/* ---- parsing ---- */

/* after: and before: leave out the day itself. */
static enum err add_day(struct search_filter *filter, struct bytes name, struct bytes value)
{
    bool is_after = bytes_is_nocase(name, "after"), is_before = bytes_is_nocase(name, "before");
    int64_t day_ms;
    if ((!is_after && !is_before && !bytes_is_nocase(name, "on")) || !when_parse_day(value, &day_ms)) {
        return ERR_NOT_FOUND;
    }
    if (!is_before) {
        filter->from_ms = MAX(filter->from_ms, is_after ? day_ms + DAY_MS : day_ms);
    }
    if (!is_after) {
        filter->until_ms = MIN(filter->until_ms, is_before ? day_ms : day_ms + DAY_MS);
    }
    return OK;
}

static enum err add_content(struct search_filter *filter, struct bytes value)
{
    static const char *const names[] = {"link", "file", "image"}; /* by their bits */
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (bytes_is_nocase(value, names[i])) {
            filter->has |= 1U << i;
            return OK;
        }
    }
    return ERR_NOT_FOUND;
}

enum err search_filter_add(struct search_filter *filter, struct bytes name, struct bytes value)
{
    if (bytes_is_nocase(name, "has")) {
        return add_content(filter, value);
    }
    if (!bytes_is_nocase(name, "in")) {
        return add_day(filter, name, value);
    }
    if (filter->in_len == LIMIT_SEARCH_IN) {
        filter->has_too_many_in = true;
        return OK;
    }
    filter->in[filter->in_len++] = value;
    return OK;
}

enum err search_filter_set_zone(struct search_filter *filter, struct bytes name, struct reply *reply)
{
    if ((filter->from_ms != INT64_MIN && !local_time_to_utc(name, &filter->from_ms)) ||
        (filter->until_ms != INT64_MAX && !local_time_to_utc(name, &filter->until_ms))) {
        return reply_invalid(reply, "?time_zone", "unknown_zone", "Name an IANA time zone, such as Europe/Paris");
    }
    return OK;
}

/* ---- channels ---- */

/* Names are compared as words are: in:#idees-neuves finds "Idées neuves". */
static bool names_channel(struct bytes typed, const struct channel *channel)
{
    struct buf wanted = {0}, name = {0};
    struct bytes before;
    struct id id;
    if (channel_tag_next(&typed, &before, &id)) {
        return id_eq(id, channel->id);
    }
    words_fold(typed, &wanted);
    words_fold(channel->name, &name);
    bool is_same = wanted.len > 1 ? bytes_eq(buf_bytes(&wanted), buf_bytes(&name)) : bytes_eq(typed, channel->name);
    buf_free(&wanted);
    buf_free(&name);
    return is_same;
}

enum err search_filter_covers(const struct search_filter *filter, struct rows *rows, struct id id, bool *out)
{
    struct channel channel = {0};
    *out = filter->in_len == 0;
    enum err err = *out ? OK : record_load(rows, NULL, TABLE_CHANNEL, id_bytes(&id), channel_fields, &channel);
    for (size_t i = 0; err == OK && i < filter->in_len && !*out; i++) {
        *out = names_channel(filter->in[i], &channel);
    }
    return err == ERR_NOT_FOUND ? OK : err; /* a conversation or a wall has no name */
}

/* ---- messages ---- */

static bool has_link(struct bytes text)
{
    static const char *const starts[] = {"http://", "https://", "www."};
    for (size_t at = 0; at < text.len; at++) {
        for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
            size_t len = strlen(starts[i]), next_len;
            if ((text.ptr[at] | 0x20) == starts[i][0] && at + len < text.len &&
                bytes_is_nocase(bytes_of(text.ptr + at, len), starts[i]) &&
                words_class(bytes_of(text.ptr + at + len, text.len - at - len), &next_len) != CHAR_SPACE &&
                (at == 0 || words_class(bytes_of(text.ptr + at - 1, 1), &next_len) != CHAR_WORD)) {
                return true;
            }
        }
    }
    return false;
}

static bool has_image(struct bytes files)
{
    struct bytes item;
    while (field_objects_next(&files, &item)) {
        struct attachment file = {0};
        if (field_unpack(attachment_fields, item, &file) == OK && bytes_start_with(file.type, BYTES_LIT("image/"))) {
            return true;
        }
    }
    return false;
}

unsigned search_content_of(const struct message *message, unsigned wanted)
{
    return ((wanted & SEARCH_HAS_FILE) != 0 && message->files.len > 0 ? SEARCH_HAS_FILE : 0) |
           ((wanted & SEARCH_HAS_IMAGE) != 0 && has_image(message->files) ? SEARCH_HAS_IMAGE : 0) |
           ((wanted & SEARCH_HAS_LINK) != 0 && has_link(message->text) ? SEARCH_HAS_LINK : 0);
}

bool search_filter_matches(const struct search_filter *filter, const struct message *message)
{
    return message->created_at >= filter->from_ms && message->created_at < filter->until_ms &&
           search_content_of(message, filter->has) == filter->has;
}

bool search_filter_excludes_older(const struct search_filter *filter, const struct message *message)
{
    return message->created_at + HOUR_MS < filter->from_ms;
}

bool search_filter_excludes_newer(const struct search_filter *filter, const struct message *message)
{
    return message->created_at - HOUR_MS >= filter->until_ms;
}
