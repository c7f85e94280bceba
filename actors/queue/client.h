/* The entry node's side of the queue: the bodies that clients send and get, and the procedures that carry out their
 * requests. */
#ifndef BELFRY_ACTORS_QUEUE_CLIENT_H
#define BELFRY_ACTORS_QUEUE_CLIENT_H

#include "actors/queue/queue.h"
#include "actors/queue/request.h"
#include "actors/queue/topic_body.h"

struct topic_in {
    struct fieldset set;
    struct bytes topic;
};
struct queue_group_in {
    struct fieldset set;
    struct bytes topic, group;
};
struct queue_group_out {
    struct fieldset set;
    struct bytes group, busy_key, busy_id, oldest_id;
    int64_t depth, parked, in_flight, waiting, dead_letters, oldest_at, oldest_age_ms;
    int64_t delivered, redelivered, acked, expired, dropped, died;
    int64_t created_at, active_at, paused_until;
    bool paused;
    int64_t max_in_flight, rate_limit, rate_window_ms;
    struct bytes dead_letter_topic;
};
struct queue_message_in {
    struct fieldset set;
    struct bytes body, key, headers, destinations, dedup_id, unique_id, attributes;
    int encoding;
    int64_t delay_ms, deliver_at, ttl_ms, priority;
};
struct publish_in {
    struct fieldset set;
    struct bytes topic, messages;
    struct publish_key idempotency;
};
struct raw_in {
    struct fieldset set;
    struct bytes topic, body, headers, key, dedup_id, unique_id;
    int64_t delay_ms, deliver_at, ttl_ms, priority;
    struct publish_key idempotency;
};
struct ids_out {
    struct fieldset set;
    struct bytes ids;
};
struct receive_in {
    struct fieldset set;
    struct bytes topic, group;
    int64_t max, wait_ms, visibility_ms;
    struct bytes ack, consumer;
    int64_t visibility_min_ms; /* for facades: a shorter lease is raised to this */
};
struct queue_message_out { /* for the description of the API; answers are written by json.c */
    struct fieldset set;
    struct bytes id, body, key, headers, receipt, last_error, attributes, dedup_id;
    struct id sender;
    int encoding, reason;
    int64_t attempt, attempts, published_at, priority, expires_at, died_at, deliver_at, first_delivered_at;
    bool alone, last_attempt;
};
struct queue_messages_out {
    struct fieldset set;
    struct bytes messages, results;
};
struct subscribe_in {
    struct fieldset set;
    struct bytes topic, group;
    int64_t credit, visibility_ms;
};
struct settle_in {
    struct fieldset set;
    struct bytes topic, group, receipts, acks, reason, progress;
    int64_t delay_ms, visibility_ms;
    bool late;
};
struct ack_one { /* and how the message goes on */
    struct fieldset set;
    struct bytes receipt, body, headers, result;
    int encoding;
    bool is_json; /* found by the procedure */
};
struct results_out {
    struct fieldset set;
    struct bytes results;
};
struct browse_in {
    struct fieldset set;
    struct bytes topic, from, cursor;
    int64_t limit;
};
struct queue_message_id_in {
    struct fieldset set;
    struct bytes topic, id;
};
struct dead_letter_in {
    struct fieldset set;
    struct bytes topic, group, id;
};
struct dead_in {
    struct fieldset set;
    struct bytes topic, group, cursor;
    int64_t limit;
};
struct redrive_in {
    struct fieldset set;
    struct bytes topic, group, ids;
    int64_t max;
};
struct seek_in {
    struct fieldset set;
    struct bytes topic, group;
    int to;
    int64_t time;
};
struct queue_groups_in {
    struct fieldset set;
    struct bytes topic, cursor;
    int64_t limit;
};
struct list_topics {
    struct fieldset set;
    int64_t limit;
    struct bytes cursor;
    bool given; /* those that the caller gave away, and that are not accepted yet */
    struct bytes prefix;
};
struct backlogs_in {
    struct fieldset set;
    struct bytes topic; /* a part of its name */
    int64_t limit;
    struct bytes cursor;
};
extern const struct field topic_in_fields[], queue_group_in_fields[], queue_group_out_fields[],
    queue_message_in_fields[], publish_in_fields[], raw_in_fields[], ids_out_fields[], receive_in_fields[],
    subscribe_in_fields[], queue_message_out_fields[], queue_messages_out_fields[], ack_in_fields[], ack_one_fields[],
    nack_in_fields[], extend_in_fields[], results_out_fields[], browse_in_fields[], queue_message_id_fields[],
    dead_in_fields[], redrive_in_fields[], seek_in_fields[], list_topics_fields[], backlogs_in_fields[],
    backlog_fields[];

/* What a procedure keeps between its steps. */
struct client {
    struct topic topic;    /* settings, from the home partition */
    unsigned home, shards; /* its partitions are neighbours */
    unsigned shard, first; /* the one at hand, and the one that was begun with */
    bool asked;            /* the home partition was read behind a barrier, before a refusal */
    bool fresh;            /* the group was found somewhere */
    struct received received;
    int64_t until_ms; /* a receive waits up to then; by s->now_ms */
    unsigned tries;
    bool woken;       /* a receive has waited */
    bool watches;     /* a receive has watched its remote topic before it read the settings */
    bool read_all;    /* all partitions were read behind one barrier, because some shards are remote */
    unsigned fetched; /* the shards before this one were prefetched */
    struct buf items; /* arena memory */
    struct bytes item;
    struct put_topic put;
    bool lowers;             /* the topic exists, and the request raises none of its limits */
    bool has_accepted;       /* the request has accepted the topic, which this replica may not show yet */
    bool accepts;            /* a facade's request that publishes or consumes, and so accepts a given topic */
    const struct step *then; /* of a facade: these steps follow a publish or a receive, in place of its response */
    /* Of a facade: whether the request means `topic`. If not, the topic counts as missing. NULL: its name suffices. */
    bool (*is_meant)(const struct procedure *p);
    bool has_asked;      /* a receive has sent a command */
    bool may_not_create; /* a PUT is sent as PUT_CHANGE */
    struct dead_ask dead;
    struct queue_group_ask ask;
    struct left_ask left_ask;
    struct no_input none;
    int64_t count, left;
    struct topic_out out;
    uint64_t at; /* where a list goes on */
};

/* Those of some procedures begin with it. */
struct publish_state {
    struct client client;
    size_t count;
    struct bytes *items; /* of each message: as commands have it */
    unsigned *shards;    /* and where it goes */
    uint64_t *ids;
    unsigned shard; /* the one at hand */
    const struct publish_key *key;
    bool is_canonical;    /* the command is DO_PUBLISH_CANONICAL, */
    struct digest digest; /* with this (publish_digest.h) */
    bool has_stored;      /* a shard did not know the key */
};
struct settle_state {
    struct client client;
    struct receipt *receipts;
    struct ack_one *acks;
    uint8_t *results, *sent; /* of each receipt: enum settle_result; went in the last round */
    const char *ok, *gone;   /* of a facade: the answer to one receipt, as text. NULL: JSON */
    uint8_t *room;           /* for what a round sends */
    size_t room_len;
    struct bytes reason;     /* of a nack */
    struct bytes progress;   /* of an extension, as in a job's note */
    size_t len, slips;       /* slips: of them, those that go on, and are not settled yet */
    const struct step *then; /* of a receive that acknowledges: its steps, which go on in place of an answer */
    unsigned then_step;
    enum settle_verb verb; /* of settle_for_facade */
    int64_t ms;
    unsigned down;    /* a partition that is down, whose receipts were left out; 0: none */
    bool omits_notes; /* the topic's account was refused storage for results or progress */
};
struct queue_group_list {
    struct client client;
    struct queue_group_out *groups;
    size_t len, cap;
    unsigned looks; /* at pending messages, for busy keys */
};

extern const struct step put_topic_steps[], patch_topic_steps[], get_topic_steps[], delete_topic_steps[],
    publish_steps[], publish_raw_steps[], browse_steps[], queue_message_steps[], queue_groups_steps[],
    queue_group_steps[], delete_group_steps[], receive_steps[], ack_steps[], nack_steps[], extend_steps[], dead_steps[],
    redrive_steps[], purge_steps[], seek_steps[], run_due_steps[], run_due_dates_steps[], subscribe_steps[],
    left_steps[], release_steps[], fail_steps[], delete_dead_letter_steps[];
bool subscribe_watches(const void *in, size_t n, struct id *out);
enum err list_topics_query(struct query_context *ctx, const void *in, struct reply *reply);
/* Looks at all groups of all topics. */
enum err backlogs_query(struct query_context *ctx, const void *in, struct reply *reply);

/* Is there anything to get in a shard, as far as this replica knows? A group that is not there is to be made.
 * This and the next function count a shard that is skipped as empty. */
enum err client_may_have(struct procedure *p, unsigned shard, struct bytes topic, struct bytes group,
                         bool *out) MUST_USE;
/* How many messages a subscriber has that are not settled. */
enum err client_flying(struct procedure *p, unsigned shard, struct bytes topic, struct bytes group, uint64_t consumer,
                       uint64_t *out) MUST_USE;
void queue_metrics(struct query_context *ctx, struct bytes led, struct buf *out);
/* The oldest message that the group is not through with. */
struct oldest_message {
    int64_t at; /* when it became available; 0: there is none */
    uint64_t id;
};
enum err queue_group_oldest(struct rows *rows, uint64_t tid, uint32_t gid, const struct queue_group_state *group,
                            const struct topic_state *topic, struct oldest_message *out) MUST_USE;
/* The message that holds the key for which the group's oldest parked message waits. *looks counts the rows that a
 * request reads for that. ERR_NOT_FOUND: none was found. */
enum err queue_group_busy(struct rows *rows, uint64_t tid, uint32_t gid, unsigned *looks,
                          struct queue_message *out) MUST_USE;
/* A cursor of dead letters among those that came back from their next topic, which are listed behind the others. */
#define DEAD_CURSOR_RETURNED (1ULL << 63)

/* The steps every procedure begins with: the topic's settings are in the client's state, or ERR_NOT_FOUND. */
enum err client_find(struct procedure *p);
enum err client_find_fresh(struct procedure *p); /* behind a barrier */
enum err client_found(struct procedure *p);
/* One step for both, for those who may use the topic so. Errors, too: ERR_FORBIDDEN, before anything that is wrong with
 * what was sent. */
enum err client_find_to_publish(struct procedure *p);
enum err client_find_to_consume(struct procedure *p);
enum err client_find_to_manage(struct procedure *p);
/* The two halves of those, for steps that give hints in between. */
enum err client_find_home(struct procedure *p) MUST_USE;
enum err client_load_for(struct procedure *p, enum topic_use use) MUST_USE;
/* Whether the topic has several shards, and another node holds one of them. */
bool client_is_spread(struct procedure *p);
/* The partition of one of its shards. */
unsigned client_partition(const struct procedure *p, unsigned shard);
struct address client_address(const struct procedure *p, unsigned shard);
/* A random shard, if possible one that has a leader. */
unsigned client_some_shard(struct procedure *p);
/* Whether the shard's partition is down, so that consumers do without it. They never do without the home partition. */
bool client_skips(struct procedure *p, unsigned shard);
/* Refuse a request that needs such a shard, or one of the first `shards`, before it has changed the others. Errors:
 * ERR_NO_QUORUM. */
enum err client_require(struct procedure *p, unsigned shard) MUST_USE;
enum err client_require_all(struct procedure *p, unsigned shards) MUST_USE;
/* The topic as the operation's answer: its settings, what else was put into out, and the settings' tag. */
void client_answer(struct procedure *p, struct topic_out *out, const struct topic *topic);
enum err client_may(struct procedure *p, enum topic_use use);
/* ERR_FORBIDDEN, with a detail that names the missing permission. */
enum err client_refuse(struct procedure *p, enum topic_use use) MUST_USE;

/* ERR_LIMIT_REACHED, with a detail that says how many groups the topic can have. */
enum err client_refuse_group(struct procedure *p) MUST_USE;

/* ---- a receive that acknowledges; its state is struct settle_state ---- */

/* Parses 0 to LIMIT_BATCH receipts into the state. */
enum err settle_take_receipts(struct procedure *p, struct bytes receipts, const char *pointer) MUST_USE;
/* Appends an item of DO_SETTLE that acknowledges the receipts of the shard at hand. */
void settle_add_acks(struct procedure *p, struct buf *item);
/* Takes the answer to that item. */
enum err settle_take_results(struct procedure *p, struct bytes answer) MUST_USE;
/* Acknowledges what is not settled yet, in as many rounds as that takes, and then goes on with this step of the
 * current table. Changes the client's shard, item and tries. */
void settle_then(struct procedure *p, unsigned step);
/* Appends the member "results". */
void settle_add_results(const struct procedure *p, struct buf *out);

/* ---- for facades, after a client_find_to_ step ---- */

/* Publishes the messages, whose bodies are text, and goes on with client.then. The state is struct publish_state, which
 * then has their ids. `key` must live as long as the procedure. */
enum err publish_for_facade(struct procedure *p, const struct queue_message_in *messages, size_t count,
                            const struct publish_key *key) MUST_USE;
/* Settles the receipts, and goes on with these steps. The input begins like struct queue_group_in. The state is struct
 * settle_state, which then has the results. */
void settle_for_facade(struct procedure *p, enum settle_verb verb, int64_t ms, struct receipt *receipts, size_t len,
                       const struct step *then);

/* ---- what a receive has got ---- */

struct delivered {
    const struct topic *topic;
    const struct delivery_entry *entry;
    struct queue_message message;
    struct receipt receipt;
    int64_t first_date; /* of its first attempt; 0: the topic does not keep metadata */
};
/* Calls `visit` for each message of the delivery. One whose lease is over already has none. */
enum err client_each_delivered(struct procedure *p, struct rows *rows, const struct received *received,
                               unsigned partition,
                               enum err (*visit)(struct procedure *p, const struct delivered *one, void *data),
                               void *data) MUST_USE;

/* ---- JSON ---- */

/* What a delivery holds, as {"messages": [...]}, or as events. */
enum deliver_form { DELIVER_LIST, DELIVER_EVENTS };
enum err client_deliver(struct procedure *p, struct rows *rows, const struct received *received, unsigned partition,
                        enum deliver_form form, struct buf *out) MUST_USE;
/* One message that is only looked at: the members, in braces. dead NULL: it is no dead letter. */
void json_message(struct procedure *p, unsigned partition, const struct queue_message *message,
                  const struct dead *dead);
/* Adds a member to the dead letter that was just written, unless the text is empty. */
void json_last_error(struct procedure *p, struct bytes text);
/* A message's id: "partition-number", the number that it was published with. */
void queue_message_id_add(struct buf *out, unsigned partition, uint64_t id);
/* The same as a member, or with the name NULL as an element. */
void json_message_id(struct buf *out, const char *name, unsigned partition, uint64_t id);
bool queue_message_id_parse(struct bytes text, unsigned *out_partition, uint64_t *out_id);

#endif
