/* The rows of the events that wait for the topic, and their bounds. */
#include <sys/param.h>

#include "actors/features.h"
#include "actors/routing/inner.h"
#include "actors/routing/limits.h"
#include "actors/shared/packed_row.h"
#include "node/base/endian.h"
#include "node/base/walk.h"

#define BACKLOG_KEY BYTES_LIT("backlog")

const struct field route_backlog_fields[] = {FIELD_INT(1, route_backlog, next, 0, INT64_MAX, 0),
                                             FIELD_INT(2, route_backlog, count, 0, INT64_MAX, 0),
                                             FIELD_INT(3, route_backlog, bytes, 0, INT64_MAX, 0),
                                             FIELD_INT(4, route_backlog, published, 0, INT64_MAX, 0),
                                             FIELD_INT(5, route_backlog, dropped, 0, INT64_MAX, 0),
                                             FIELD_INT(6, route_backlog, retry_ms, 0, INT64_MAX, 0),
                                             FIELD_BOOL(7, route_backlog, is_full, 0),
                                             FIELDS_END};

struct number_key {
    uint8_t b[8];
};

static struct bytes key_of(int64_t number, struct number_key *key)
{
    put_be(key->b, sizeof key->b, (uint64_t)number);
    return bytes_of(key->b, sizeof key->b);
}

enum err route_backlog_load(struct rows *rows, struct route_backlog *out)
{
    struct bytes packed;
    *out = (struct route_backlog){0};
    enum err err = rows_get(rows, TABLE_EVENT_ROUTE, BACKLOG_KEY, &packed);
    if (err != OK) {
        return err == ERR_NOT_FOUND ? OK : err;
    }
    return field_unpack(route_backlog_fields, packed, out);
}

enum err route_backlog_store(struct rows *rows, struct route_backlog *backlog)
{
    backlog->set.has = field_bit(ARRAY_LEN(route_backlog_fields) - 1) - 1; /* all fields */
    return packed_row_put(rows, TABLE_EVENT_ROUTE, BACKLOG_KEY, route_backlog_fields, backlog);
}

enum err route_backlog_oldest(struct rows *rows, int64_t *out_number, struct bytes *out_event)
{
    struct bytes key;
    TRY(rows_seek_ge(rows, TABLE_ROUTED_EVENT, BYTES_NONE, &key, out_event));
    *out_number = (int64_t)key_u64(key);
    return OK;
}

enum err route_backlog_find(struct rows *rows, int64_t number, struct bytes *out_event)
{
    struct number_key key;
    return rows_get(rows, TABLE_ROUTED_EVENT, key_of(number, &key), out_event);
}

enum err route_backlog_remove(struct rows *rows, struct route_backlog *backlog, int64_t number)
{
    struct number_key key;
    struct bytes event;
    TRY(route_backlog_find(rows, number, &event));
    backlog->count--;
    backlog->bytes -= (int64_t)event.len;
    return rows_del(rows, TABLE_ROUTED_EVENT, key_of(number, &key));
}

/* Reminders fire in all partitions at once, faster than one topic takes them, so a burst has the larger bound. If the
 * topic is blocked meanwhile, the backlog only stops growing: one command never drops what the burst has left. */
enum err route_backlog_append(struct rows *rows, struct bytes event, unsigned known)
{
    struct route_backlog backlog;
    struct number_key key;
    TRY(route_backlog_load(rows, &backlog));
    const int64_t factor = known >= ROUTED_BURST_SINCE && backlog.retry_ms == 0 ? LIMIT_ROUTED_BURST_FACTOR : 1;
    const int64_t count_max = MAX(factor * LIMIT_ROUTED_EVENTS, backlog.count);
    const int64_t bytes_max = MAX(factor * LIMIT_ROUTED_BYTES, backlog.bytes);
    TRY(rows_put(rows, TABLE_ROUTED_EVENT, key_of(backlog.next++, &key), event));
    backlog.count++;
    backlog.bytes += (int64_t)event.len;
    while (backlog.count > count_max || backlog.bytes > bytes_max) {
        struct bytes oldest;
        int64_t number;
        TRY(route_backlog_oldest(rows, &number, &oldest));
        TRY(route_backlog_remove(rows, &backlog, number));
        backlog.dropped++;
    }
    return route_backlog_store(rows, &backlog);
}

int64_t route_backlog_due(struct rows *rows)
{
    struct route_backlog backlog;
    return route_backlog_load(rows, &backlog) == OK && backlog.count > 0 ? backlog.retry_ms : INT64_MAX;
}

/* Loads the backlog twice: as it is stored, and with the numbers that its events give. */
static enum err recount(struct rows *rows, struct route_backlog *stored, struct route_backlog *counted)
{
    struct walk walk = walk_of(rows, TABLE_ROUTED_EVENT, BYTES_NONE);
    struct bytes key, event;
    enum err err;
    TRY(route_backlog_load(rows, stored));
    *counted = *stored;
    counted->count = counted->bytes = 0;
    while ((err = walk_next(&walk, &key, &event)) == OK) {
        counted->count++;
        counted->bytes += (int64_t)event.len;
        if ((int64_t)key_u64(key) >= counted->next) {
            counted->next = (int64_t)key_u64(key) + 1;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static bool agree(const struct route_backlog *a, const struct route_backlog *b)
{
    return a->next == b->next && a->count == b->count && a->bytes == b->bytes;
}

enum err route_backlog_check(struct rows *rows, struct arena *arena)
{
    struct route_backlog stored, counted;
    (void)arena;
    TRY(recount(rows, &stored, &counted));
    return agree(&stored, &counted) ? OK : ERR_CORRUPT;
}

enum err route_backlog_repair(struct rows *rows)
{
    struct route_backlog stored, counted;
    TRY(recount(rows, &stored, &counted));
    return agree(&stored, &counted) ? OK : route_backlog_store(rows, &counted);
}
