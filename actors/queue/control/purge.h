/* POST /v1/topics/{topic}/purge: erases all messages that the topic has, whatever their state.
 *
 * A large purge takes many commands. Each partition stores its progress (request_record.h), so the alarm finishes a
 * purge whose request has ended, and a repeat with the same Idempotency-Key joins the first one. */
#ifndef BELFRY_ACTORS_QUEUE_PURGE_H
#define BELFRY_ACTORS_QUEUE_PURGE_H

#include "actors/queue/queue.h"
#include "actors/queue/tenants/tenant_purge.h"

/* How far a partition has come. Before TOPIC_VERSIONS_SINCE the request carries it from one DO_PURGE to the next. */
struct purge_step {
    struct fieldset set;
    int64_t count;              /* erased so far */
    int64_t end;                /* messages with smaller ids are erased; 0: it has not begun, or is over */
    int64_t from, last;         /* the numbers that are left to look at, once no delayed message is left; else 0 */
    struct bytes group;         /* as in struct purge_in */
    int64_t smallest, delivery; /* the first of its deliveries that is left to look at */
    struct tenant_purge only;   /* if it names a tenant: in place of all but `count` and `end` */
};
extern const struct field purge_step_fields[], topic_purged_fields[];
enum err purge_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* DO_PURGE_ONCE. Without an id, at the home, it begins a purge in all partitions. With one it continues that. */
struct purge_request {
    struct fieldset set;
    int64_t id;
    struct bytes key;     /* the digest of an Idempotency-Key */
    struct bytes group;   /* as in struct purge_in */
    struct bytes tenant;  /* only its messages. The command goes to its partition, and to no other */
    int64_t if_published; /* erase_condition.h */
    struct bytes ends;    /* likewise */
};
/* Of one partition. */
struct purge_progress {
    struct fieldset set;
    int64_t id, count;
    bool is_running, is_repeat;
};
extern const struct field purge_request_fields[], purge_progress_fields[];
enum err purge_once_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* Runs the first step in this partition. The request has its id. */
enum err purge_begin(struct queue *queue, const struct purge_request *request, struct purge_progress *out) MUST_USE;
/* Errors of these two: ERR_NOT_FOUND, the record is gone. */
enum err purge_find(struct rows *rows, uint64_t tid, int64_t id, struct purge_progress *out) MUST_USE;
enum err purge_run_due(struct queue *queue, uint64_t id) MUST_USE;
/* Checks a TIME_PURGE, and writes all of them again after damage. */
enum err purge_check_time(struct queue *queue, uint64_t id, int64_t at) MUST_USE;
enum err purge_repair(struct queue *queue) MUST_USE;

#endif
