/* What a partition of a topic remembers of its latest purges and seeks: their Idempotency-Keys, and a purge's progress.
 * The topic keeps the keys, as those of publishes, so they do not count toward an account's limit. */
#ifndef BELFRY_ACTORS_QUEUE_REQUEST_RECORD_H
#define BELFRY_ACTORS_QUEUE_REQUEST_RECORD_H

#include "actors/queue/rows/group.h"

/* TABLE_QUEUE, key = tid | ROW_PURGE or ROW_SEEK | id. */
struct request_record {
    struct fieldset set;
    int64_t id;       /* the log index of the request at the topic's home */
    struct bytes key; /* a digest; only at the home */
    int64_t began_at;
    struct bytes step; /* a packed struct purge_step */
    int64_t due_at;    /* its TIME_PURGE; 0: it is over */
};
extern const struct field request_record_fields[];
#define REQUEST_RECORD_SET(record, member, value) \
    FIELD_SET(request_record_fields, record, struct request_record, member, value)

/* Strings point into the row. Errors: ERR_NOT_FOUND. */
enum err request_record_find(struct rows *rows, uint64_t tid, enum queue_row type, int64_t id,
                             struct request_record *out) MUST_USE;
/* Finds the request of the last LIMIT_IDEMPOTENCY_MS with this key. Errors: ERR_NOT_FOUND, also for an empty key. */
enum err request_record_find_key(struct queue *queue, enum queue_row type, struct bytes key, int64_t *out_id) MUST_USE;
/* Fills in a record that the caller then stores, and erases the oldest one if the topic has too many. */
enum err request_record_begin(struct queue *queue, enum queue_row type, int64_t id, struct bytes key,
                              struct request_record *out) MUST_USE;
/* Errors: ERR_OVERLOADED, a new record would replace that of a running request. */
enum err request_record_check_room(struct queue *queue, enum queue_row type) MUST_USE;
enum err request_record_put(struct queue *queue, enum queue_row type, const struct request_record *record) MUST_USE;

#endif
