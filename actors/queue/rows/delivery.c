#include "actors/queue/rows/delivery.h"

#include "actors/queue/rows/row.h"
#include "actors/services/lines.h"

/* The value is the delivery's smallest number and its id, both big-endian. */
static const struct row_type name_rows = {TABLE_QUEUE_GROUP, ROW_RECEIVE_NAME, .widths = {8}};

struct head {
    uint64_t consumer;
    int64_t next;
};
_Static_assert(sizeof(struct delivery_entry) == 32 && sizeof(struct head) == 16, "no padding");

static struct queue_key delivery_key(uint64_t tid, uint32_t gid, uint64_t smallest, uint64_t id)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_DELIVERY);
    key_u64_add(&key, smallest);
    key_u64_add(&key, id);
    return key;
}

int64_t delivery_next(struct bytes row)
{
    struct head head = {0};
    memcpy(&head, row.ptr, row.len < sizeof head ? 0 : sizeof head);
    return head.next;
}

enum err delivery_read(struct bytes row, struct delivery *out, struct bytes *out_entries)
{
    struct head head;
    struct delivery_terms terms = {0};
    int64_t date = 0;
    uint64_t name = 0;
    if (row.len > sizeof head && (row.len - sizeof head) % sizeof(struct delivery_entry) == sizeof date + sizeof name) {
        row.len -= sizeof name;
        memcpy(&name, row.ptr + row.len, sizeof name);
    }
    if (row.len > sizeof head &&
        (row.len - sizeof head) % sizeof(struct delivery_entry) == sizeof date + sizeof terms) {
        row.len -= sizeof terms;
        memcpy(&terms, row.ptr + row.len, sizeof terms);
    }
    if (row.len > sizeof head && (row.len - sizeof head) % sizeof(struct delivery_entry) == sizeof date) {
        row.len -= sizeof date;
        memcpy(&date, row.ptr + row.len, sizeof date);
    }
    if (row.len <= sizeof head || (row.len - sizeof head) % sizeof(struct delivery_entry) != 0) {
        return ERR_CORRUPT;
    }
    memcpy(&head, row.ptr, sizeof head);
    *out_entries = bytes_of(row.ptr + sizeof head, row.len - sizeof head);
    *out = (struct delivery){
        .consumer = head.consumer, .next = head.next, .date = date, .terms = terms, .receive_name = name};
    out->len = out->before = out_entries->len / sizeof(struct delivery_entry);
    return OK;
}

/* The row, and everything but the entries. */
static enum err find_row(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t smallest, uint64_t id,
                         struct delivery *out, struct bytes *out_entries)
{
    struct queue_key key = delivery_key(tid, gid, smallest, id);
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    TRY(delivery_read(value, out, out_entries));
    out->smallest = smallest;
    out->id = id;
    return OK;
}

enum err delivery_find(struct rows *rows, struct arena *arena, uint64_t tid, uint32_t gid, uint64_t smallest,
                       uint64_t id, struct delivery *out)
{
    struct bytes entries;
    TRY(find_row(rows, tid, gid, smallest, id, out, &entries));
    out->entries = arena_alloc(arena, entries.len);
    memcpy(out->entries, entries.ptr, entries.len);
    return OK;
}

struct delivery_entry *delivery_room(struct queue *queue, size_t len)
{
    if (len > queue->entries_cap) {
        queue->entries_cap = len > 2 * queue->entries_cap ? len : 2 * queue->entries_cap;
        queue->entries = arena_alloc(queue->ctx->arena, queue->entries_cap * sizeof *queue->entries);
    }
    return queue->entries;
}

enum err delivery_open(struct queue *queue, uint32_t gid, uint64_t smallest, uint64_t id, struct delivery *out)
{
    struct bytes entries;
    TRY(find_row(queue->rows, queue->tid, gid, smallest, id, out, &entries));
    budget_spend_bytes(queue->ctx, 3 * entries.len); /* read, copied and written */
    out->entries = delivery_room(queue, out->len);
    memcpy(out->entries, entries.ptr, entries.len);
    return OK;
}

enum err delivery_open_named(struct queue *queue, const struct queue_group *group, uint64_t name, struct delivery *out)
{
    uint8_t value[2][sizeof(uint64_t)];
    TRY(row_get(GROUP_ROW(queue, group, &name_rows, name), value, sizeof value));
    return delivery_open(queue, group->gid, key_read_u64(value[0]), key_read_u64(value[1]), out);
}

static struct queue_key lease_key(const struct queue *queue, const struct queue_group *group,
                                  const struct delivery *delivery)
{
    struct queue_key key = time_key(delivery->next, TIME_LEASE, queue->tid);
    key_u32(&key, group->gid);
    key_u64_add(&key, delivery->smallest);
    key_u64_add(&key, delivery->id);
    return key;
}

static int64_t first_deadline(const struct delivery *delivery)
{
    int64_t first = INT64_MAX;
    for (size_t i = 0; i < delivery->len; i++) {
        first = delivery->entries[i].deadline < first ? delivery->entries[i].deadline : first;
    }
    return first;
}

static enum err put(struct queue *queue, struct queue_group *group, const struct delivery *delivery)
{
    struct queue_key key = delivery_key(queue->tid, group->gid, delivery->smallest, delivery->id);
    struct head head = {delivery->consumer, delivery->next};
    struct buf value = {0};
    buf_add(&value, &head, sizeof head);
    buf_add(&value, delivery->entries, delivery->len * sizeof *delivery->entries);
    const bool has_terms = delivery->terms.repeatable_until != 0 || delivery->terms.outlives_attempts != 0 ||
                           delivery->terms.retry_last_after != 0;
    if (delivery->receive_name != 0) {
        buf_add(&value, &delivery->date, sizeof delivery->date);
        buf_add(&value, &delivery->receive_name, sizeof delivery->receive_name);
    } else if (delivery->date != 0 || has_terms) {
        buf_add(&value, &delivery->date, sizeof delivery->date);
        buf_add(&value, &delivery->terms, has_terms ? sizeof delivery->terms : 0);
    }
    enum err err = rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), buf_bytes(&value));
    buf_free(&value);
    return err;
}

static enum err put_with_time(struct queue *queue, struct queue_group *group, struct delivery *delivery)
{
    delivery->next = first_deadline(delivery);
    struct queue_key lease = lease_key(queue, group, delivery);
    TRY(put(queue, group, delivery));
    return rows_put(queue->rows, TABLE_QUEUE_TIME, key_of(&lease), BYTES_NONE);
}

static enum err count_for_consumer(struct queue *queue, const struct queue_group *group,
                                   const struct delivery *delivery, int64_t by);

enum err delivery_put_new(struct queue *queue, struct queue_group *group, struct delivery *delivery)
{
    delivery->before = delivery->len;
    TRY(count_for_consumer(queue, group, delivery, (int64_t)delivery->len));
    if (delivery->receive_name != 0) {
        struct queue_key value = {.len = 0};
        key_u64_add(&value, delivery->smallest);
        key_u64_add(&value, delivery->id);
        TRY(row_put(GROUP_ROW(queue, group, &name_rows, delivery->receive_name), value.b, value.len));
    }
    return put_with_time(queue, group, delivery);
}

void delivery_remove_entry(struct delivery *delivery, struct delivery_entry *entry)
{
    size_t behind = delivery->len - (size_t)(entry - delivery->entries) - 1;
    memmove(entry, entry + 1, behind * sizeof *entry);
    delivery->len--;
}

enum err delivery_update(struct queue *queue, struct queue_group *group, struct delivery *delivery)
{
    struct queue_key key = delivery_key(queue->tid, group->gid, delivery->smallest, delivery->id);
    struct queue_key lease = lease_key(queue, group, delivery);
    int64_t next = first_deadline(delivery);
    TRY(count_for_consumer(queue, group, delivery, (int64_t)delivery->len - (int64_t)delivery->before));
    delivery->before = delivery->len;
    if (next == delivery->next && delivery->len > 0) {
        return put(queue, group, delivery);
    }
    TRY(rows_del(queue->rows, TABLE_QUEUE_TIME, key_of(&lease)));
    if (delivery->len == 0 && delivery->receive_name != 0) {
        TRY(row_del(GROUP_ROW(queue, group, &name_rows, delivery->receive_name)));
    }
    return delivery->len == 0 ? rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key))
                              : put_with_time(queue, group, delivery);
}

/* ---- those that are found by their number ---- */

struct queue_key flight_key(const struct queue *queue, const struct queue_group *group, uint64_t number)
{
    struct queue_key key = queue_group_key(queue->tid, group->gid, ROW_FLIGHT);
    key_u64_add(&key, number);
    return key;
}

enum err flight_mark(struct queue *queue, struct queue_group *group, uint64_t number, bool redriven)
{
    struct queue_key key = flight_key(queue, group, number);
    const uint8_t value = redriven;
    group->state.marks++;
    group->changed = true;
    return rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), bytes_of(&value, sizeof value));
}

enum err flight_find(struct queue *queue, const struct queue_group *group, uint64_t number, bool *out_redriven)
{
    struct queue_key key = flight_key(queue, group, number);
    struct bytes value;
    TRY(rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    *out_redriven = value.len > 0 && value.ptr[0] != 0;
    return OK;
}

enum err flight_unmark(struct queue *queue, struct queue_group *group, uint64_t number)
{
    struct queue_key key = flight_key(queue, group, number);
    group->state.marks--;
    group->changed = true;
    return rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key));
}

enum err delivery_mark(struct queue *queue, struct queue_group *group, struct delivery *delivery)
{
    for (size_t i = 0; i < delivery->len; i++) {
        struct delivery_entry *entry = &delivery->entries[i];
        TRY(entry->marked ? OK : flight_mark(queue, group, entry->number, entry->redriven));
        entry->marked = 1;
    }
    return OK;
}

struct taken delivery_taken(const struct delivery_entry *entry)
{
    return (struct taken){.number = entry->number,
                          .key_hash = entry->key_hash,
                          .attempts = entry->attempts,
                          .priority = entry->priority,
                          .crashes = entry->crashes,
                          .redriven = entry->redriven,
                          .marked = entry->marked};
}

struct taken delivery_taken_back(const struct delivery *delivery, const struct delivery_entry *entry)
{
    struct taken taken = delivery_taken(entry);
    taken.retry_last_after = (uint8_t)delivery->terms.retry_last_after;
    taken.outlives_attempts = delivery->terms.outlives_attempts != 0;
    return taken;
}

/* ---- consumers ---- */

static struct queue_key consumer_key(uint64_t tid, uint32_t gid, uint64_t consumer)
{
    struct queue_key key = queue_group_key(tid, gid, ROW_CONSUMER);
    key_u64_add(&key, consumer);
    return key;
}

enum err consumer_flying(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t consumer, uint64_t *out)
{
    struct queue_key key = consumer_key(tid, gid, consumer);
    struct bytes value;
    TRY(rows_get(rows, TABLE_QUEUE_GROUP, key_of(&key), &value));
    if (value.len != sizeof *out) {
        return ERR_CORRUPT;
    }
    memcpy(out, value.ptr, sizeof *out);
    return OK;
}

enum err consumer_first(struct queue *queue, const struct queue_group *group, uint64_t consumer, uint64_t *out_smallest,
                        uint64_t *out_id)
{
    struct queue_key key = consumer_key(queue->tid, group->gid, consumer);
    const size_t prefix = key.len;
    struct bytes found, value;
    key_bytes_add(&key, bytes_of("", 1)); /* behind the row of the consumer itself */
    TRY(queue_seek_ge(queue->rows, TABLE_QUEUE_GROUP, &key, prefix, &found, &value));
    *out_smallest = key_read_u64(found.ptr + prefix);
    *out_id = key_read_u64(found.ptr + prefix + 8);
    return OK;
}

/* A consumer's row says how much is on its way to it; behind it is one for each delivery: whether it came alone. */
static enum err count_for_consumer(struct queue *queue, const struct queue_group *group,
                                   const struct delivery *delivery, int64_t by)
{
    struct queue_key key = consumer_key(queue->tid, group->gid, delivery->consumer), each = key;
    const uint8_t alone = delivery->alone;
    struct bytes value;
    uint64_t flying = 0;
    if (!consumer_is_counted(delivery->consumer) || by == 0) {
        return OK;
    }
    key_u64_add(&each, delivery->smallest);
    key_u64_add(&each, delivery->id);
    enum err err = consumer_flying(queue->rows, queue->tid, group->gid, delivery->consumer, &flying);
    TRY(err == ERR_NOT_FOUND ? OK : err);
    flying += (uint64_t)by;
    if (by > 0) {
        flying |= alone != 0 ? CONSUMER_ALONE : 0;
        TRY(rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&each), bytes_of(&alone, sizeof alone)));
    } else if (delivery->len == 0) {
        TRY(rows_get(queue->rows, TABLE_QUEUE_GROUP, key_of(&each), &value));
        flying &= value.len > 0 && value.ptr[0] != 0 ? ~CONSUMER_ALONE : UINT64_MAX;
        TRY(rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&each)));
    }
    queue->touched = queue->touched || by < 0;   /* what a consumer gives back is credit for more */
    if (by < 0 && delivery->consumer % 2 == 1) { /* a stream */
        context_touch(queue->ctx, line_unblock_id(delivery->consumer));
    }
    return flying == 0 ? rows_del(queue->rows, TABLE_QUEUE_GROUP, key_of(&key))
                       : rows_put(queue->rows, TABLE_QUEUE_GROUP, key_of(&key), bytes_of(&flying, sizeof flying));
}

/* ---- receipts ---- */

/* Five hexadecimal numbers, written from the end. With printf this is a sixth of what a message costs its consumer. */
void receipt_add(struct buf *out, const struct receipt *receipt)
{
    const uint64_t parts[] = {receipt->partition, receipt->gid, receipt->smallest, receipt->id,
                              receipt->number - receipt->smallest};
    char text[ARRAY_LEN(parts) * 17];
    size_t at = sizeof text;
    for (size_t i = ARRAY_LEN(parts); i > 0; i--) {
        uint64_t rest = parts[i - 1];
        do {
            text[--at] = "0123456789abcdef"[rest & 15];
            rest >>= 4;
        } while (rest > 0);
        text[--at] = '-';
    }
    buf_add(out, text + at + 1, sizeof text - at - 1);
}

static int digit_of(uint8_t c)
{
    return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* One number, and the dash behind it. */
static bool take_hex(struct bytes *text, bool last, uint64_t max, uint64_t *out)
{
    size_t i = 0;
    uint64_t value = 0;
    for (; i < text->len && digit_of(text->ptr[i]) >= 0; i++) {
        if (i == 16) {
            return false;
        }
        value = value << 4 | (uint64_t)digit_of(text->ptr[i]);
    }
    bool ends = last ? i == text->len : i < text->len && text->ptr[i] == '-';
    *text = bytes_of(text->ptr + i + !last, ends ? text->len - i - !last : 0);
    *out = value;
    return i > 0 && ends && value <= max;
}

bool receipt_parse(struct bytes text, struct receipt *out)
{
    uint64_t partition, gid, offset;
    if (!take_hex(&text, false, ID_PARTITION_MAX, &partition) || !take_hex(&text, false, UINT32_MAX, &gid) ||
        !take_hex(&text, false, UINT64_MAX, &out->smallest) || !take_hex(&text, false, UINT64_MAX, &out->id) ||
        !take_hex(&text, true, UINT64_MAX, &offset)) {
        return false;
    }
    out->partition = (unsigned)partition;
    out->gid = (uint32_t)gid;
    out->number = out->smallest + offset;
    return out->number >= out->smallest;
}
