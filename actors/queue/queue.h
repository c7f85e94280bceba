/* The queue's kind: topics and the operations on them. queue.md describes the model. */
#ifndef BELFRY_ACTORS_QUEUE_QUEUE_H
#define BELFRY_ACTORS_QUEUE_QUEUE_H

#include "actors/queue/reducers/group_lifecycle.h"
#include "actors/queue/reducers/message_state.h"
#include "actors/queue/reducers/message_store.h"
#include "actors/queue/reducers/publish_item.h"
#include "actors/queue/reducers/retention.h"
#include "actors/queue/rows/delivery.h"

extern const struct kind queue_kind;
extern const struct table queue_tables[];

/* In logs for ever: never reused. */
enum queue_op {
    QUEUE_PUT = 1,
    QUEUE_GET,
    QUEUE_LIST,
    QUEUE_DELETE,
    QUEUE_PUBLISH,
    QUEUE_PUBLISH_RAW,
    QUEUE_BROWSE,
    QUEUE_MESSAGE,
    QUEUE_GROUPS,
    QUEUE_GROUP,
    QUEUE_GROUP_DELETE,
    QUEUE_RECEIVE,
    QUEUE_ACK,
    QUEUE_NACK,
    QUEUE_EXTEND,
    QUEUE_DEAD,
    QUEUE_REDRIVE,
    QUEUE_PURGE,
    QUEUE_SEEK,
    QUEUE_SUBSCRIBE,
    QUEUE_RUN_DUE,
    QUEUE_RUN_DUE_DATES,
    QUEUE_PATCH,
    QUEUE_LEFT,
    QUEUE_WEBHOOK_PUT,
    QUEUE_WEBHOOK_GET,
    QUEUE_WEBHOOK_DELETE,
    QUEUE_WEBHOOK_RUN,
    QUEUE_BACKLOGS,
    QUEUE_CANCEL,
    QUEUE_TRIM,
    QUEUE_DO_PUT = 32,
    QUEUE_DO_DELETE,
    QUEUE_DO_PUBLISH,
    QUEUE_DO_RECEIVE,
    QUEUE_DO_SETTLE,
    QUEUE_DO_DEAD,
    QUEUE_DO_GROUP,
    QUEUE_DO_RUN_DUE,
    QUEUE_DO_JOB,
    QUEUE_DO_LEFT,
    QUEUE_DO_WEBHOOK,
    QUEUE_DO_ACK_RECEIVE,
    QUEUE_DO_PUBLISH_ONCE,
    QUEUE_DO_CANCEL,
    QUEUE_DO_TRIM,
    QUEUE_DO_LOWER, /* DO_PUT, admitted on a full disk */
    QUEUE_DO_CONTROL,
    QUEUE_DO_PURGE,
    QUEUE_DO_MOVE,
    QUEUE_DO_PUBLISH_CANONICAL,
    QUEUE_DO_SEAL,
    QUEUE_DO_IMPORT = 57,
    QUEUE_IMPORT,
    QUEUE_EXPORT,
    QUEUE_JOB_LIST = 60,
    QUEUE_SHARD_JOBS,
    QUEUE_HISTORY,
    QUEUE_SHARD_HISTORY,
    QUEUE_RELEASE = 64,
    QUEUE_FAIL,
    QUEUE_GROUP_PUT,
    QUEUE_PAUSE,
    QUEUE_RESUME,
    QUEUE_DIVIDE,
    QUEUE_CONSUMERS,
    QUEUE_JOB,
    QUEUE_DELAYED,
    QUEUE_DEAD_DELETE,
    QUEUE_TOPIC_PURGE,
    QUEUE_MOVE,
    QUEUE_MOVES,
    QUEUE_MOVE_CANCEL,
    QUEUE_PROMOTE_MESSAGE = 120,
    QUEUE_PROMOTE_JOB,
    QUEUE_DO_PROMOTE,
    QUEUE_CANCEL_JOB = 150,
    QUEUE_DO_CANCEL_JOB,
    QUEUE_OWN_JOB,
    QUEUE_FORK = 170,
    QUEUE_DO_FORK,
    QUEUE_DO_ADMIT_FORK,
    QUEUE_GRANTS = 89,
    QUEUE_DO_COPY = 110,
    QUEUE_DO_ADD_GROUP,
    QUEUE_DO_SEEK,
    QUEUE_DO_PURGE_ONCE,
    QUEUE_DO_ALIGN,
    QUEUE_ALIGN,
    QUEUE_TENANT_SETTINGS_PUT = 140,
    QUEUE_TENANT_SETTINGS_LIST,
    QUEUE_TENANT_SETTINGS_DELETE,
    QUEUE_TENANT_PURGE,
    QUEUE_DO_TENANT,
    QUEUE_TENANTS = 90,
    QUEUE_DO_PUBLISH_SURVEYED = 100,
    QUEUE_DO_SHRINK,
    QUEUE_DO_PUBLISH_ORDERED
};

/* ---- what coalesced commands hold (actors/shared/coalesced.h) ---- */

/* DO_PUBLISH: messages (publish_item.h). The answer: runs of ids. */
enum publish_outcome { PUBLISH_STORED, PUBLISH_DUPLICATE, PUBLISH_REPLACED };
struct id_run {
    uint64_t first;
    uint32_t count;
    uint32_t outcome; /* 0 before PUBLISH_OUTCOMES_SINCE */
};
/* DO_PUBLISH_ONCE: this, then an item of DO_PUBLISH. The answer: a byte that is 1 for a repeated request, then runs. */
struct publish_once {
    struct digest key, body;
};
/* DO_PUBLISH_CANONICAL: the same with this head, which also has the digest of the decoded messages. */
struct publish_canonical {
    struct publish_once once;
    struct digest messages;
};
/* DO_PUBLISH_ORDERED: this, then an item of either of those two. */
struct publish_ordered {
    int64_t time; /* of the key (actors/shared/ordered_key.h) */
    int64_t op;
};
/* Since SQS_DELIVERY_SINCE (receive_options.h). */
enum receive_option {
    RECEIVE_KEY_BATCHES = 1, /* a message is followed by the next ones of its key (key_hold.h) */
    RECEIVE_BURIES = 2,      /* a message dies not when its last attempt ends, but when such a receive meets it */
    RECEIVE_NEEDS_DEAD_LETTER_TOPIC = 4, /* without one, max_attempts does not apply */
    RECEIVE_REPEATABLE = 8,              /* `consumer` names the request, whose retries get the same delivery */
    /* Since JOB_PROGRESS_SINCE (retry_order.h). */
    RECEIVE_RETRY_LAST = 16,       /* a message that returns goes behind the waiting ones */
    RECEIVE_THIRD_RETRY_LAST = 32, /* the same, from its third attempt on */
    RECEIVE_REPORTS_BURIALS = 64,  /* sets received.has_buried */
    /* Since NAMED_RECEIVE_SINCE (named_receive.h). */
    RECEIVE_NAMED = 128,    /* `consumer` is the name of the request. It takes none of the options above */
    RECEIVE_RECOVERS = 256, /* with RECEIVE_NAMED: this is a retry */
    /* Since GROUP_START_SINCE: which missing groups it leaves to the procedure (interface/group_start.h). */
    RECEIVE_CREATES_ONLY_FIRST = 512,
    RECEIVE_CREATES_NONE = 1024
};
/* DO_RECEIVE: this, the consumer's name if any, then the group's name. The answer: struct received. */
struct receive_ask {
    uint16_t max, options;
    uint16_t name_len;      /* of the consumer; since command version 3 */
    uint16_t retry_wait_ms; /* if not 0, retries are postponed instead of delivered; since JOB_PROGRESS_SINCE */
    int64_t visibility_ms;  /* -1: the topic's */
    uint64_t consumer;
};
struct received {
    uint64_t smallest, id; /* of the delivery; id 0: nothing was there */
    uint32_t gid;
    uint8_t more; /* there may be more: what was looked at could not be delivered */
    union {
        uint8_t has_skipped; /* id 0: it has parked or skipped messages; since RECEIVE_RACES_SINCE */
        uint8_t is_fresh;    /* else: no message was pending, so none has progress; since CHECKPOINT_SINCE */
    };
    uint8_t has_buried;
    uint8_t is_fenced; /* RECEIVE_NAMED: a retry has overtaken it */
};
/* DO_SETTLE: this, the group's name, then struct settle_one, one behind another. The answer: a byte each. */
enum settle_verb {
    SETTLE_ACK = 1,
    SETTLE_NACK,
    SETTLE_EXTEND,
    SETTLE_BURY,
    SETTLE_RETURN, /* a NACK that a job's statistics omit; it uses an attempt */
    /* Since command version 3. */
    SETTLE_RELEASE, /* uses no attempt */
    SETTLE_FAIL,
    SETTLE_ACK_LATE, /* also after the lease, unless somebody else has the message */
    /* Since SQS_DELIVERY_SINCE. */
    SETTLE_EXTEND_LATE, /* also after the lease, whoever has the message (late_extension.h); by 0 it is a NACK */
    /* Since JOB_PROGRESS_SINCE. */
    SETTLE_TENANT_BACKOFF /* the message's tenant gets nothing for `ms`; the lease continues */
};
struct settle_ask {
    uint32_t verb, name_len;
    int64_t ms;       /* nack: delay; extend: from now on; -1: the topic's back-off or visibility */
    int64_t priority; /* nack, bury: a new one; -1: as it was */
};
struct settle_one {
    uint32_t gid, target; /* partition of where the message goes next; 0: it is not said */
    uint32_t image_len;   /* behind this: the message as it goes there (routing_slip.h), or a nack's reason */
    uint16_t note_len;    /* the image begins with a result or progress (job_note.h); since command version 3 */
    uint16_t reserved;
    uint64_t smallest, id, number;
};
enum settle_result {
    SETTLED_GONE,
    SETTLED_OK,
    SETTLED_SLIP,     /* it has destinations: where they are must be said */
    SETTLED_CANCELLED /* extended, but its handler should end (interrupt.h) */
};
/* DO_ACK_RECEIVE: struct receive_ask, then an item of DO_SETTLE with SETTLE_ACK, whose group also receives. The answer:
 * that of DO_SETTLE, then struct received. Nothing is received if a result is SETTLED_SLIP, because the request may
 * still fail in its next round. */
/* The first of them, with its image; false at the end, or when it is not whole. */
bool settle_next(struct bytes *rest, struct settle_one *out, struct bytes *out_image) MUST_USE;

/* The delayed message with this id was cancelled: its dedup_id, if any, can be used again. */
enum err queue_release_dedup_id(struct queue *queue, uint64_t id) MUST_USE;
/* The same for all messages with ids before `end`. */
enum err queue_release_dedup_ids(struct queue *queue, uint64_t end) MUST_USE;
/* Stores a message that has its id until available_at. The caller may cancel it. */
enum err queue_put_delayed(struct queue *queue, const struct caller *caller,
                           const struct queue_message *message) MUST_USE;
enum err publish_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* One item of DO_PUBLISH; appends its answer. queue NULL: the topic does not exist. */
enum err publish_messages(struct queue *queue, const struct caller *caller, struct bytes all, struct buf *out) MUST_USE;
enum err publish_canonical_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err publish_ordered_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err publish_once_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* What the group would get next: nothing is written, but the open group's cursor may come further. Number 0: there is
 * too much to look at. Errors: ERR_NOT_FOUND: nothing. */
enum err receive_peek(struct queue *queue, struct queue_group *group, uint64_t *out_number,
                      uint32_t *out_priority) MUST_USE;
/* A message that the group has not taken, and all that stand before it in its line, are ready (or parked). *out_more:
 * there are too many for one command, some are left. */
enum err receive_up_to(struct queue *queue, struct queue_group *group, uint64_t number,
                       const struct queue_message *message, uint64_t budget_start, bool *out_more) MUST_USE;
/* That pending message is delivered. Errors: ERR_NOT_FOUND. */
enum err receive_this(struct queue *queue, struct queue_group *group, uint64_t number, struct received *out) MUST_USE;
/* Takes the group's next message into flight, without a delivery: the caller must end that in this command. Errors:
 * ERR_NOT_FOUND, with *out_more if this command cannot look any further. */
enum err receive_take(struct queue *queue, struct queue_group *group, struct taken *out, bool *out_more) MUST_USE;
enum err receive_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err ack_receive_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* One item of DO_SETTLE; appends its answer. queue NULL: the topic does not exist. */
enum err settle_item(struct queue *queue, const struct caller *caller, struct bytes item, struct buf *out) MUST_USE;
enum err settle_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* DO_LEFT: a subscriber is gone without a word: what it held is delivered to others at once, as if the leases had
 * ended. */
struct left_ask {
    struct fieldset set;
    struct bytes group;
    int64_t consumer;
};
extern const struct field left_ask_fields[];
enum err left_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* DO_RUN_DUE: carries out what is due, until so many messages are moved or erased. */
struct run_due_ask {
    struct fieldset set;
    int64_t max;
    bool dates;           /* messages that have one; else all that goes by now_ms */
    bool relay_is_behind; /* so a move waits until its target has taken what it has sent */
};
extern const struct field run_due_ask_fields[];
struct run_due_state {
    struct bytes unsurveyed; /* for survey_and_shrink */
    bool relay_is_behind;
};
struct run_due_done {
    struct fieldset set;
    bool more;               /* is due already */
    struct bytes unsurveyed; /* a topic that cannot shrink without a survey (activity/survey.h) */
};
extern const struct field run_due_done_fields[];
enum err run_due_reduce(struct command_context *ctx, const void *in, struct reply *reply);
int64_t queue_next_due(struct rows *rows);
int64_t queue_next_date_due(struct rows *rows);

/* DO_PUT: packed settings; names and ids are the procedure's. What is not given stays as it is, or has its usual value.
 */
enum put_how {
    PUT_ANY,
    PUT_CHANGE, /* ERR_NOT_FOUND if there is none */
    PUT_MAKE    /* one that is there stays as it is */
};
struct put_topic {
    struct fieldset set;
    struct bytes topic; /* packed struct topic */
    int64_t how;
    int64_t
        quota; /* how many topics the payer may have in this partition, if this one is new to that account (quota.h) */
    struct id owner;          /* the topic passes to this account */
    struct bytes tags_before; /* if given: ERR_CONFLICT unless the topic has these */
    bool owner_pays;          /* the caller is one of --topic-provisioners */
    int64_t growth;           /* for op.growth; not logged */
    int64_t fence;            /* if given, a new topic needs it (copies/fence.h) */
    struct bytes group;       /* if given, a packed struct control_ask that is applied with the settings */
};
extern const struct field put_topic_fields[];
enum err topic_tag(const struct command_context *ctx, const void *in, uint64_t *out);
enum err put_topic_reduce(struct command_context *ctx, const void *in, struct reply *reply);
/* DO_DELETE. */
struct topic_deletion {
    struct fieldset set;
    int64_t if_published; /* erase_condition.h */
};
extern const struct field topic_deletion_fields[];
/* Who has to do with the topic finds it under the account. */
enum err topic_index_users(struct rows *rows, const struct topic *topic, bool add) MUST_USE;
enum err delete_topic_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* DO_DEAD: the oldest dead letters, or those with these ids (uint64_t, one behind another), are redriven or purged. */
enum dead_verb { DEAD_REDRIVE, DEAD_PURGE };
struct dead_ask {
    struct fieldset set;
    struct bytes group, ids;
    int64_t verb, max;
    int64_t if_died; /* erase_condition.h */
    bool by_number;  /* `ids` has numbers, which need no lookup */
};
struct dead_done {
    struct fieldset set;
    int64_t count, left;
};
extern const struct field dead_ask_fields[], dead_done_fields[];
enum err dead_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* One of them; a purged one is erased where acknowledged messages are. Errors: ERR_NOT_FOUND. */
enum err queue_settle_dead(struct queue *queue, struct queue_group *group, enum dead_verb verb,
                           uint64_t number) MUST_USE;

/* DO_GROUP: deletes a group, or has it begin anew somewhere, or pauses it. */
enum queue_group_verb {
    QUEUE_GROUP_END,
    QUEUE_GROUP_SEEK_START,
    QUEUE_GROUP_SEEK_END,
    QUEUE_GROUP_SEEK_TIME,
    QUEUE_GROUP_PAUSE
};
struct queue_group_ask {
    struct fieldset set;
    struct bytes group;
    int64_t verb, at;
    int64_t if_published; /* erase_condition.h */
    struct bytes ends;    /* likewise */
};
extern const struct field queue_group_ask_fields[];
enum err queue_group_reduce(struct command_context *ctx, const void *in, struct reply *reply);

enum err queue_check(struct rows *rows, struct arena *arena);
enum err queue_repair(struct rows *rows);
enum err queue_forget(struct command_context *ctx, struct id account, unsigned limit, unsigned *out_erased);

#endif
