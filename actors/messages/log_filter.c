/* The Bloom filter of channels, the scan of the log, and both sides of a scan at the leader. */
#include "actors/messages/log_filter.h"

#include "actors/spaces/spaces.h"
#include "node/base/endian.h"
#include "node/codec/field_peers.h"

enum {
    FILTER_BYTES_MIN = 32,
    FILTER_BYTES_PER_CHANNEL = 8, /* about one false match in 70,000, until the filter has its full size */
    FILTER_HASHES = 4,
    LEADER_SCAN_ROWS = 12288 /* with the messages, this fits READ_BUDGET_FETCH */
};

/* ---- the filter ---- */

size_t channel_filter_size(size_t channels)
{
    size_t len = FILTER_BYTES_MIN;
    while (len < CHANNEL_FILTER_BYTES && len < channels * FILTER_BYTES_PER_CHANNEL) {
        len *= 2;
    }
    return len;
}

void channel_filter_init(struct channel_filter *filter, size_t channels)
{
    filter->len = channel_filter_size(channels);
    memset(filter->bits, 0, filter->len);
}

/* Multiplicative hashing. map_hash will not do, because its key differs between nodes. */
static uint64_t mix(uint64_t value)
{
    value *= 0x9E3779B97F4A7C15U;
    return value ^ value >> 32;
}

static uint64_t channel_hash(struct id channel)
{
    return mix(mix(mix(get_le(channel.b, 8)) ^ get_le(channel.b + 8, 8)));
}

static size_t bit_of(const struct channel_filter *filter, uint64_t hash, unsigned number)
{
    return hash >> 16 * number & (filter->len * 8 - 1);
}

void channel_filter_add(struct channel_filter *filter, struct id channel)
{
    const uint64_t hash = channel_hash(channel);
    for (unsigned i = 0; i < FILTER_HASHES; i++) {
        size_t bit = bit_of(filter, hash, i);
        filter->bits[bit / 8] |= (uint8_t)(1U << bit % 8);
    }
}

void channel_filter_of(struct channel_filter *filter, const struct id *channels, size_t len)
{
    channel_filter_init(filter, len);
    for (size_t i = 0; i < len; i++) {
        channel_filter_add(filter, channels[i]);
    }
}

static bool filter_matches(const struct channel_filter *filter, struct id channel)
{
    const uint64_t hash = channel_hash(channel);
    for (unsigned i = 0; i < FILTER_HASHES; i++) {
        size_t bit = bit_of(filter, hash, i);
        if ((filter->bits[bit / 8] >> bit % 8 & 1) == 0) {
            return false;
        }
    }
    return true;
}

/* ---- scanning ---- */

static enum err decode_row(struct bytes key, struct bytes value, struct news *out)
{
    TRY(key.len == sizeof(struct id) && value.len == 2 * sizeof(struct id) ? OK : ERR_CORRUPT);
    memcpy(out->change.b, key.ptr, sizeof(struct id));
    memcpy(out->channel.b, value.ptr, sizeof(struct id));
    memcpy(out->message.b, value.ptr + sizeof(struct id), sizeof(struct id));
    return OK;
}

static enum err read_next(struct rows *rows, struct id after, struct news *out)
{
    struct bytes key, value;
    for (size_t i = sizeof after.b; i > 0; i--) {
        if (++after.b[i - 1] != 0) {
            break;
        }
    }
    TRY(rows_seek_ge(rows, TABLE_MESSAGE_LOG, id_bytes(&after), &key, &value));
    return decode_row(key, value, out);
}

enum err log_filter_scan(struct rows *rows, struct id after, const struct channel_filter *filter, unsigned rows_max,
                         struct change_batch *out)
{
    change_batch_init(out, after);
    for (unsigned i = 0; i < rows_max && out->len < CHANGE_BATCH_MAX; i++) {
        struct news *next = &out->changes[out->len];
        enum err err = read_next(rows, out->reached, next);
        if (err != OK) {
            return err == ERR_NOT_FOUND ? OK : err;
        }
        out->reached = next->change;
        out->len += filter == NULL || filter_matches(filter, next->channel);
    }
    out->has_more = true;
    return OK;
}

/* ---- at the leader ---- */

struct scan_result {
    struct fieldset set;
    struct id reached;
    struct id newest; /* retired */
    bool has_more;
    struct bytes changes; /* three ids each: the change, the channel, the message */
};
static const struct field result_fields[] = {FIELD_ID(1, scan_result, reached, 0), FIELD_ID(2, scan_result, newest, 0),
                                             FIELD_BOOL(3, scan_result, has_more, 0),
                                             FIELD_BLOB(4, scan_result, changes, 0), FIELDS_END};
FIELDS_FOR_PEERS(log_scan, result_fields);
#define RESULT_SET(member, value) FIELD_SET(result_fields, &result, struct scan_result, member, value)
_Static_assert(sizeof(struct news) == 3 * sizeof(struct id), "the layout of scan_result.changes");

/* Reads what a stream needs to deliver the change, and adds the message's size to *bytes. */
static enum err read_change(struct rows *rows, struct id change, size_t *bytes)
{
    struct bytes value;
    struct news news;
    uint64_t number;
    TRY(rows_get(rows, TABLE_MESSAGE_LOG, id_bytes(&change), &value));
    TRY(decode_row(id_bytes(&change), value, &news));
    TRY(channel_rights_number(rows, news.channel, &number));
    struct id_pair key = id_pair(news.channel, news.message);
    TRY(rows_get(rows, TABLE_MESSAGE, id_pair_bytes(&key), &value));
    *bytes += value.len;
    return OK;
}

enum err probe_change(const struct probe *probe, const struct hint *hint)
{
    size_t bytes = 0;
    return read_change(probe->rows, hint->id, &bytes);
}

/* Ends the batch where its messages exceed the limit. */
static enum err ship_messages(const struct probe *probe, size_t limit, struct change_batch *batch)
{
    size_t bytes = 0, len = 0;
    for (; len < batch->len && bytes < limit; len++) {
        enum err err = read_change(probe->shipped, batch->changes[len].change, &bytes);
        TRY(err == ERR_NOT_FOUND ? OK : err);
    }
    if (len < batch->len) {
        batch->len = len;
        batch->reached = batch->changes[len - 1].change;
        batch->has_more = true;
    }
    return OK;
}

enum err probe_log_filter(const struct probe *probe, const struct hint *hint)
{
    struct channel_filter filter = {.len = hint->input.len};
    struct scan_result result = {0};
    struct change_batch batch;
    if (probe->result == NULL || filter.len == 0 || filter.len > sizeof filter.bits || hint->limit <= 0) {
        return ERR_BAD_REQUEST;
    }
    memcpy(filter.bits, hint->input.ptr, filter.len);
    TRY(log_filter_scan(probe->rows, hint->from, &filter, LEADER_SCAN_ROWS, &batch));
    TRY(ship_messages(probe, (size_t)hint->limit, &batch)); /* these rows are counted */
    RESULT_SET(reached, batch.reached);
    RESULT_SET(has_more, batch.has_more);
    RESULT_SET(changes, bytes_of(batch.changes, batch.len * sizeof(struct news)));
    field_pack(&probe->result->bytes, result_fields, &result);
    return OK;
}

enum part_status log_filter_fetch(struct rows *rows, struct id after, const struct channel_filter *filter,
                                  struct change_batch *out)
{
    struct hint hint = {.from = after, .input = bytes_of(filter->bits, filter->len), .limit = LIMIT_STREAM_BYTES};
    struct scan_result result = {0};
    struct bytes packed;
    change_batch_init(out, after);
    enum part_status status = hint_compute(rows, PROBE_LOG_FILTER, &hint, &packed);
    if (status != PART_READY) {
        return status;
    }
    if (field_unpack(result_fields, packed, &result) != OK || result.changes.len > sizeof out->changes) {
        return PART_BY_ROWS;
    }
    out->reached = result.reached;
    out->has_more = result.has_more;
    out->len = result.changes.len / sizeof(struct news);
    if (out->len > 0) {
        memcpy(out->changes, result.changes.ptr, result.changes.len);
    }
    return PART_READY;
}
