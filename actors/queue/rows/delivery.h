/* A delivery is the set of messages that one receive took. It exists until all of them are settled. A receipt names
 * one message of a delivery. */
#ifndef BELFRY_ACTORS_QUEUE_DELIVERY_H
#define BELFRY_ACTORS_QUEUE_DELIVERY_H

#include "actors/queue/rows/group.h"
#include "actors/queue/rows/metadata.h"

/* Of a message in flight only its delivery knows, whose key has the smallest number: that is quick. What must be found
 * by its own number is marked: there is a row of it (ROW_FLIGHT). Those are messages with a time to live or a
 * unique_id, what was redriven, and all of deliveries whose smallest number is below topic_state.swept. */
struct delivery_entry {
    uint64_t number, key_hash;
    int64_t deadline;
    uint32_t attempts : 27, crashes : 3, redriven : 1, marked : 1;
    uint32_t priority;
};
enum { ATTEMPTS_MOST = (1 << 27) - 1, CRASHES_MOST = 7 };
struct taken delivery_taken(const struct delivery_entry *entry);

static inline bool delivery_marks(const struct queue_message *message)
{
    return message->expires_at > 0 || (message->flags & QUEUE_MESSAGE_UNIQUE) != 0;
}
/* After so many attempts and crashes, a message is delivered alone. Its consumers have gone twice without a word, or
 * once before its last attempt: whatever was handed out with it would lose its attempts as well. */
static inline bool delivery_is_suspect(const struct topic *topic, const struct queue_message *message,
                                       uint32_t attempts, uint32_t crashes)
{
    if (topic->batch_retries || crashes == 0) {
        return false;
    }
    const int64_t max_attempts = message_max_attempts(topic, message);
    return crashes >= 2 || (max_attempts > 0 && attempts + 1 >= max_attempts);
}

/* An even consumer with this bit is only a label for lists (consumers.h): what it holds is not counted. Streams have
 * odd numbers, and in data from the first layout they may have this bit. */
#define CONSUMER_LABEL (1ULL << 63)
static inline bool consumer_is_counted(uint64_t consumer)
{
    return consumer != 0 && (consumer < CONSUMER_LABEL || consumer % 2 == 1);
}
/* A repeatable receive is a counted consumer with an even number and this bit. */
#define CONSUMER_ATTEMPT (1ULL << 62)
static inline uint64_t consumer_of_attempt(uint64_t hash)
{
    return (hash & ~(CONSUMER_LABEL | 1)) | CONSUMER_ATTEMPT;
}
static inline bool consumer_is_attempt(uint64_t consumer)
{
    return consumer == consumer_of_attempt(consumer);
}

/* What the options of its receive say. They follow the date in the row, unless all is 0. */
struct delivery_terms {
    int64_t repeatable_until;   /* 0 once a message is settled or extended */
    uint32_t outlives_attempts; /* 1: its messages return even from their last attempt */
    uint32_t retry_last_after;  /* applies if the topic lacks that setting */
};

/* What a delivery's key ends with. */
struct delivery_ref {
    uint64_t smallest, id; /* smallest 0: unknown */
};

struct delivery {
    uint64_t smallest; /* of the numbers when it was made */
    uint64_t id;       /* no later command gives it again: receipts.h */
    uint64_t consumer; /* 0: a plain receive */
    bool alone;        /* a new one: its consumer gets nothing beside it */
    int64_t next;      /* first deadline; the time row's */
    int64_t date;      /* when it was made, if the topic keeps metadata; else 0, and not in the row */
    struct delivery_terms terms;
    uint64_t receive_name; /* named_receive.h; 0: none. In the row it takes the place of the terms */
    struct delivery_entry *entries;
    size_t len, before; /* entries now, and as it was read */
};

/* delivery_taken for a message that may be retried. */
struct taken delivery_taken_back(const struct delivery *delivery, const struct delivery_entry *entry);

/* Of a ROW_DELIVERY: what its value has, with the entries as bytes of the row. Errors: ERR_CORRUPT. */
enum err delivery_read(struct bytes row, struct delivery *out, struct bytes *out_entries) MUST_USE;
/* Entries are in the arena of the command. Errors: ERR_NOT_FOUND. */
enum err delivery_find(struct rows *rows, struct arena *arena, uint64_t tid, uint32_t gid, uint64_t smallest,
                       uint64_t id, struct delivery *out) MUST_USE;
/* The same in a reducer, with entries that are good until the next one is opened or made in this command: whoever
 * settles or expires many deliveries takes no more memory for them than for one. */
enum err delivery_open(struct queue *queue, uint32_t gid, uint64_t smallest, uint64_t id,
                       struct delivery *out) MUST_USE;
/* delivery_open by the name of its receive. Errors: ERR_NOT_FOUND. */
enum err delivery_open_named(struct queue *queue, const struct queue_group *group, uint64_t name,
                             struct delivery *out) MUST_USE;
/* Room for so many. */
struct delivery_entry *delivery_room(struct queue *queue, size_t len);
int64_t delivery_next(struct bytes row); /* of a ROW_DELIVERY: its time */
/* All its entries are marked; the caller writes it. */
enum err delivery_mark(struct queue *queue, struct queue_group *group, struct delivery *delivery) MUST_USE;
struct queue_key flight_key(const struct queue *queue, const struct queue_group *group, uint64_t number);
/* Of a message that is in flight and marked; redriven: retention leaves it alone. Errors: ERR_NOT_FOUND. */
enum err flight_mark(struct queue *queue, struct queue_group *group, uint64_t number, bool redriven) MUST_USE;
enum err flight_find(struct queue *queue, const struct queue_group *group, uint64_t number,
                     bool *out_redriven) MUST_USE;
enum err flight_unmark(struct queue *queue, struct queue_group *group, uint64_t number) MUST_USE;
/* Messages in flight to a consumer; CONSUMER_ALONE more: it has one that may be what consumers die of, and gets no
 * other beside it. Errors: ERR_NOT_FOUND for none. */
#define CONSUMER_ALONE (1ULL << 63)
enum err consumer_flying(struct rows *rows, uint64_t tid, uint32_t gid, uint64_t consumer, uint64_t *out) MUST_USE;
/* The first delivery that a consumer holds. Errors: ERR_NOT_FOUND. */
enum err consumer_first(struct queue *queue, const struct queue_group *group, uint64_t consumer, uint64_t *out_smallest,
                        uint64_t *out_id) MUST_USE;
/* Writes a new one, with its time. */
enum err delivery_put_new(struct queue *queue, struct queue_group *group, struct delivery *delivery) MUST_USE;
void delivery_remove_entry(struct delivery *delivery, struct delivery_entry *entry);
/* Writes what is left of it, or erases it. */
enum err delivery_update(struct queue *queue, struct queue_group *group, struct delivery *delivery) MUST_USE;

/* What consumers hold: "partition-gid-smallest-id-offset", in hexadecimal. */
struct receipt {
    unsigned partition;
    uint32_t gid;
    uint64_t smallest, id, number;
};
void receipt_add(struct buf *out, const struct receipt *receipt);
bool receipt_parse(struct bytes text, struct receipt *out) MUST_USE;

#endif
