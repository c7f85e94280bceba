/* Encodes a feed's segments at the leader, and files them in a subscriber's tails. */
#include "actors/messages/log_feed.h"

#include "actors/messages/channel_tag.h"
#include "actors/messages/message_details.h"
#include "actors/spaces/spaces.h"

const struct field feed_change_fields[] = {FIELD_ID(1, feed_change, change, 0),
                                           FIELD_ID(2, feed_change, channel, 0),
                                           FIELD_ID(3, feed_change, message, 0),
                                           FIELD_INT(4, feed_change, rights_number, 0, INT64_MAX, 0),
                                           FIELD_BLOB(5, feed_change, row, FEED_MESSAGE_BYTES_MAX),
                                           FIELD_INT(6, feed_change, members, 0, INT64_MAX, 0),
                                           FIELD_BLOB(7, feed_change, details, FEED_MESSAGE_BYTES_MAX),
                                           FIELDS_END};
const struct field feed_segment_fields[] = {
    FIELD_INT(1, feed_segment, partition, 1, ID_PARTITION_MAX, 0),
    FIELD_INT(2, feed_segment, term, 0, INT64_MAX, 0),
    FIELD_ID(3, feed_segment, after, 0),
    FIELD_ID(4, feed_segment, reached, 0),
    FIELD_BOOL(5, feed_segment, restarts, 0),
    FIELD_OBJECTS(6, feed_segment, changes, feed_change_fields, struct feed_change, 0, INT32_MAX, FIELD_HIDDEN),
    FIELD_INT(7, feed_segment, read_ms, 0, INT64_MAX, 0),
    FIELDS_END};
#define CHANGE_SET(member, value) FIELD_SET(feed_change_fields, &change, struct feed_change, member, value)
#define SEGMENT_SET(member) FIELD_SET(feed_segment_fields, &segment, struct feed_segment, member, given.member)

/* ---- at the leader ---- */

static struct feed_change change_of(const struct news *news)
{
    struct feed_change change = {0};
    CHANGE_SET(change, news->change);
    CHANGE_SET(channel, news->channel);
    if (!id_eq(news->message, news->change)) {
        CHANGE_SET(message, news->message);
    }
    return change;
}

bool feed_add_message(struct buf *changes, struct rows *rows, const struct news *news, bool wants_reactions)
{
    struct feed_change change = change_of(news);
    const struct id_pair key = id_pair(news->channel, news->message);
    struct bytes row;
    struct buf details = {0};
    uint64_t number;
    int64_t members;
    if (channel_rights_and_members(rows, news->channel, &number, &members) != OK ||
        rows_get(rows, TABLE_MESSAGE, id_pair_bytes(&key), &row) != OK || row.len > FEED_MESSAGE_BYTES_MAX) {
        return false;
    }
    CHANGE_SET(rights_number, (int64_t)number);
    CHANGE_SET(row, row);
    CHANGE_SET(members, members);
    if ((wants_reactions || channel_tags_possible(row)) && message_details_add(&details, rows, row) == OK &&
        details.len > 0 && row.len + details.len <= FEED_MESSAGE_BYTES_MAX) {
        CHANGE_SET(details, buf_bytes(&details));
    }
    field_objects_add(changes, feed_change_fields, &change);
    buf_free(&details);
    return true;
}

void feed_add_ids(struct buf *changes, const struct news *news)
{
    const struct feed_change change = change_of(news);
    field_objects_add(changes, feed_change_fields, &change);
}

void feed_add_segment(struct buf *segments, struct feed_segment given)
{
    struct feed_segment segment = {0};
    SEGMENT_SET(partition);
    SEGMENT_SET(term);
    SEGMENT_SET(after);
    SEGMENT_SET(reached);
    SEGMENT_SET(restarts);
    SEGMENT_SET(changes);
    if (given.changes.len > 0) {
        SEGMENT_SET(read_ms);
    }
    field_objects_add(segments, feed_segment_fields, &segment);
}

/* ---- at the subscriber ---- */

static bool next_change(struct bytes *rest, struct feed_change *out)
{
    struct bytes item;
    *out = (struct feed_change){0};
    return field_objects_next(rest, &item) && field_unpack(feed_change_fields, item, out) == OK;
}

static bool is_in_partition(const struct feed_segment *segment, struct id id)
{
    return id_partition(id) == segment->partition;
}

void feed_take_segment(struct log_tails *tails, const struct feed_segment *segment, uint64_t version, int64_t now_ms)
{
    struct partition_tail *tail = log_tails_find(tails, (unsigned)segment->partition);
    const bool has_range = is_in_partition(segment, segment->after) && is_in_partition(segment, segment->reached);
    if (tail != NULL && (segment->restarts || !has_range)) {
        partition_tail_break(tail);
    }
    if (tail == NULL || !has_range) {
        return;
    }
    partition_tail_resume(tail, segment->after, version, now_ms);
    for (struct bytes rest = segment->changes; rest.len > 0;) {
        struct feed_change change;
        if (!next_change(&rest, &change) || !is_in_partition(segment, change.channel) ||
            id_less(segment->reached, change.change)) {
            partition_tail_break(tail);
            return;
        }
        const struct fed_message message = {.as_of = segment->reached,
                                            .rights_number = (uint64_t)change.rights_number,
                                            .row = change.row,
                                            .read_ms = now_ms - segment->age_ms,
                                            .members = change.members,
                                            .details = change.details};
        const struct id id = id_is_none(change.message) ? change.change : change.message;
        partition_tail_add(tail, &(struct news){change.change, change.channel, id},
                           change.row.len > 0 ? &message : NULL);
    }
    partition_tail_advance(tail, segment->reached);
}

size_t feed_count_rows(const struct feed_segment *segment)
{
    struct feed_change change;
    size_t rows = 0;
    for (struct bytes rest = segment->changes; next_change(&rest, &change);) {
        rows += change.row.len > 0 ? 2 : 1;
    }
    return rows;
}
