/* Stores, adds up and releases the reservations of forks. */
#include "actors/queue/rows/fork_reservation.h"

#include <sys/param.h>

#include "actors/queue/rows/row.h"
#include "actors/shared/packed_row.h"
#include "node/base/digest.h"
#include "node/base/endian.h"

enum { RESERVATION_UNITS = 1 };

static const struct row_type reservation_rows = {TABLE_QUEUE, ROW_FORK_RESERVATION, .widths = {8}};

const struct field fork_reservation_fields[] = {FIELD_INT(1, fork_reservation, count, 1, LIMIT_FORK_CHILDREN, 0),
                                                FIELD_INT(2, fork_reservation, bytes, 0, INT32_MAX, 0),
                                                FIELD_INT(3, fork_reservation, tenant, INT64_MIN, INT64_MAX, 0),
                                                FIELD_INT(4, fork_reservation, tenant_count, 0, LIMIT_FORK_CHILDREN, 0),
                                                FIELD_INT(5, fork_reservation, until, 0, INT64_MAX, 0),
                                                FIELDS_END};

int64_t fork_reservation_id(struct bytes topic, unsigned partition, uint32_t gid, uint64_t number)
{
    uint8_t job[16];
    put_le(job, 4, partition);
    put_le(job + 4, 4, gid);
    put_le(job + 8, 8, number);
    const struct digest digest = digest_of(topic, bytes_of(job, sizeof job));
    return (int64_t)(key_read_u64(digest.b) >> 1 | 1);
}

static struct walk walk_reservations(struct queue *queue)
{
    return queue_rows(queue->rows, TABLE_QUEUE, row_key(TOPIC_ROW(queue, &reservation_rows)));
}

/* Errors: ERR_NOT_FOUND after the last one. */
static enum err next_reservation(struct queue *queue, struct walk *walk, int64_t *out_id, struct fork_reservation *out)
{
    struct bytes rest, value;
    TRY(walk_next(walk, &rest, &value));
    budget_spend(queue->ctx, RESERVATION_UNITS);
    *out_id = (int64_t)key_u64(rest);
    *out = (struct fork_reservation){0};
    return field_unpack(fork_reservation_fields, value, out);
}

enum err fork_reservations_sum(struct queue *queue, uint64_t tenant, struct reserved_room *out)
{
    *out = (struct reserved_room){0};
    if (!fork_reservations_may_exist(queue)) {
        return OK;
    }
    struct walk walk = walk_reservations(queue);
    struct fork_reservation one;
    int64_t id;
    enum err err;
    while ((err = next_reservation(queue, &walk, &id, &one)) == OK) {
        if (one.until > queue->ctx->now_ms && (tenant == 0 || (uint64_t)one.tenant == tenant)) {
            out->forks++;
            out->count += tenant == 0 ? one.count : MIN(one.count, one.tenant_count);
            out->bytes += one.bytes;
        }
    }
    return err == ERR_NOT_FOUND ? OK : err;
}

static enum err store(struct queue *queue, int64_t id, struct fork_reservation *reservation)
{
    const struct queue_key key = row_key(TOPIC_ROW(queue, &reservation_rows, (uint64_t)id));
    reservation->set.has = field_bit(ARRAY_LEN(fork_reservation_fields) - 1) - 1;
    return packed_row_put(queue->rows, TABLE_QUEUE, key_of(&key), fork_reservation_fields, reservation);
}

enum err fork_reservation_put(struct queue *queue, int64_t id, struct fork_reservation reservation)
{
    reservation.until = queue->ctx->now_ms + LIMIT_FORK_RESERVATION_MS;
    queue->state.reserved_until = MAX(queue->state.reserved_until, reservation.until);
    queue->changed = true;
    return store(queue, id, &reservation);
}

enum err fork_reservation_release(struct queue *queue, int64_t id, int64_t count)
{
    if (queue->state.reserved_until == 0) {
        return OK;
    }
    struct walk walk = walk_reservations(queue);
    struct fork_reservation one;
    int64_t one_id, until = 0;
    enum err err;
    while ((err = next_reservation(queue, &walk, &one_id, &one)) == OK) {
        if (one_id == id) {
            one.count -= count;
        }
        if (one.count <= 0 || one.until <= queue->ctx->now_ms) {
            TRY(row_del(TOPIC_ROW(queue, &reservation_rows, (uint64_t)one_id)));
            continue;
        }
        until = MAX(until, one.until);
        TRY(one_id == id ? store(queue, id, &one) : OK);
    }
    queue->changed |= queue->state.reserved_until != until;
    queue->state.reserved_until = until;
    return err == ERR_NOT_FOUND ? OK : err;
}
