/* The rows that expire with a topic's deduplication window: of a dedup_id, a cancellation, or an Idempotency-Key.
 *
 * A ROW_DEDUP has a ROW_DEDUP_TIME, by which it is erased. That doubles the cost of a key, and the official clients
 * send one with every publish. But their keys hold a time (actors/shared/ordered_key.h), so their rows are nearly in
 * the order of expiry. Since KEY_ROWS_SINCE such a key has only a ROW_ORDERED_KEY, which is erased when it has expired
 * and is the topic's first.
 *
 * Invariants: a key has one row, of either type, and a lookup compares the time itself. No ROW_ORDERED_KEY precedes one
 * that expires more than a few seconds earlier. A key that could break this gets a ROW_DEDUP: its client's clock is
 * wrong, the date was set back, or a changed window dates new rows differently. */
#ifndef BELFRY_ACTORS_QUEUE_REDUCERS_DEDUP_ROWS_H
#define BELFRY_ACTORS_QUEUE_REDUCERS_DEDUP_ROWS_H

#include "actors/queue/rows/group.h"
#include "actors/shared/ordered_key.h"

/* When an Idempotency-Key of that date expires. */
int64_t dedup_key_end(const struct queue *queue, int64_t at);
/* A key is dated so that it outlasts LIMIT_PUBLISH_KEY_MS under the window of its time. A shorter window would end it
 * while its producer may still retry, so such a change keeps all keys for that long. The rows of ids behind a key wait
 * for it, but their lookup compares the time itself. */
void dedup_keep_keys(struct queue *queue, int64_t next_window_ms);

/* Stores or replaces a ROW_DEDUP. Every value begins with a struct dedup_row. */
enum err dedup_put(struct queue *queue, struct bytes key, struct bytes value) MUST_USE;

/* Where the row of an Idempotency-Key is, or where its ROW_DEDUP belongs. */
struct dedup_slot {
    struct ordered_key key;
    bool has_row;
};
/* Also finds a row that has expired. Errors: those of ordered_key_find. */
enum err dedup_find_key(struct queue *queue, struct bytes name, int64_t time, struct dedup_slot *out,
                        struct bytes *out_value) MUST_USE;
/* Stores or replaces the key's row, of the cheaper type if it can. The slot must be from the same item. */
enum err dedup_put_key(struct queue *queue, const struct dedup_slot *slot, struct bytes value) MUST_USE;

/* Merges both indexes by expiry. Each goes on from its last key: a seek from its start would pass all erased rows. */
struct dedup_expiry {
    struct queue *queue;
    struct dedup_head {
        struct walk walk;
        int64_t end_ms; /* of the walk's row; INT64_MAX: there is none */
    } timed, ordered;
};
enum err dedup_expiry_begin(struct queue *queue, struct dedup_expiry *out) MUST_USE;
bool dedup_expiry_is_due(const struct dedup_expiry *expiry);
enum err dedup_expiry_erase_next(struct dedup_expiry *expiry) MUST_USE;
/* Sets TIME_DEDUP for the rows that are left. */
enum err dedup_expiry_schedule(const struct dedup_expiry *expiry) MUST_USE;

/* Erases the expired rows, which a longer window would bring back. */
enum err dedup_catch_up(struct queue *queue) MUST_USE;

#endif
