/* Amazon SQS over the queue: a queue is a topic, and its consumers are the group `sqs`. Each action is a procedure that
 * checks its request as SQS does, and then calls the queue's interface or operations. */
#ifndef BELFRY_ACTORS_FACADES_SQS_INNER_H
#define BELFRY_ACTORS_FACADES_SQS_INNER_H

#include "actors/facades/sqs/sqs_request.h"
#include "actors/facades/sqs/sqs_response.h"
#include "actors/queue/interface/burial_wait.h"
#include "actors/queue/interface/publish_procedure.h"
#include "actors/queue/interface/receive_procedure.h"
#include "node/base/json_out.h"

#define SQS_GROUP "sqs"
/* For printf's %.*s, cut so that a message stays readable. */
#define SQS_QUOTE(text) (int)((text).len < 100 ? (text).len : 100), (text).ptr == NULL ? "" : (const char *)(text).ptr

enum { SQS_BATCH = 1 }; /* a route's variant */

struct sqs_state {
    struct topic_handle handle;
    struct queue_publish publish;
    struct queue_receive receive;
    struct burial_wait burial_wait;
    struct queue_settle settle;
    const struct facade_in *in;
    const struct sqs_request *request;
    struct queue_group_in queue; /* the input of the queue's operations */
    struct bytes account;        /* the queue's owner, as the request names it */
    /* Of sqs_messages.c. A single message is a batch of one. */
    const struct sqs_entry *entries;
    size_t len;
    struct sqs_result *results;
    struct publish_key key;
    /* Of sqs_queues.c and sqs_lists.c. */
    struct sqs_settings *settings;
    struct bytes *names, cursor;
    unsigned rounds;
    bool walks_scopes;
    struct sqs_counts {
        int64_t visible, not_visible, delayed;
    } counts;
};

/* ---- sqs.c ---- */

/* Decodes the request. */
enum err sqs_begin(struct procedure *p) MUST_USE;
/* Makes this the request's queue, if the key's scopes allow the action on it. */
enum err sqs_choose_queue(struct procedure *p, struct bytes name) MUST_USE;
/* From now on only two queues exist for the request: the caller's own, and one whose owner has this id. */
void sqs_choose_account(struct procedure *p, struct bytes account);
/* The first step of an action with a QueueUrl: all of these. */
enum err sqs_begin_with_queue(struct procedure *p);
/* Reads the queue's home partition behind a barrier. */
enum err sqs_find(struct procedure *p);
/* The step after sqs_find: the caller must be one of the queue's users. */
enum err sqs_found(struct procedure *p);
/* The last step of an action without a result. */
enum err sqs_done(struct procedure *p);
static inline const struct queue_group_in *sqs_queue_in(const struct procedure *p)
{
    return &((const struct sqs_state *)p->state)->queue;
}
static inline void sqs_operate(struct procedure *p, enum queue_op op, const void *in)
{
    procedure_operate(p, &queue_kind, kind_op(&queue_kind, (uint8_t)op), in);
}

/* As caller_has_scope, but reads no row for a key without scopes. */
bool sqs_key_allows(struct procedure *p, struct bytes name, enum op_scope scope);
/* A topic that was given to the caller is not their own until they accept it: its giver has chosen who may read it. */
bool sqs_is_own(const struct procedure *p, const struct topic *topic);
bool sqs_may_use(const struct procedure *p, const struct topic *topic);
enum err sqs_missing(struct procedure *p, const char *parameter) MUST_USE;
/* A number that was not sent passes. */
enum err sqs_check_range(struct procedure *p, const char *parameter, struct sqs_number number, int64_t min,
                         int64_t max) MUST_USE;
/* 1 to 80 letters, digits, - and _. */
bool sqs_is_identifier(struct bytes text);
bool sqs_is_queue_name(struct bytes name);
bool sqs_is_fifo(struct bytes name);
/* These return arena memory. */
struct bytes sqs_format(struct procedure *p, const char *format, ...) PRINTF_LIKE(2, 3);
struct bytes sqs_url(struct procedure *p, struct id owner, struct bytes name);
struct bytes sqs_arn(struct procedure *p, struct bytes name);
/* The queue's name, or nothing if this is not the ARN of a queue. */
struct bytes sqs_arn_name(struct bytes arn);

/* ---- sqs_attributes.c ---- */

enum { SQS_ATTRIBUTES = 21 };
/* What a request wants of a queue. */
struct sqs_settings {
    struct bytes values[SQS_ATTRIBUTES]; /* in their canonical form; ptr NULL: not given */
    bool has_redrive_policy;
    struct bytes dead_letter_queue; /* empty: the policy is removed */
    int64_t max_receives;
    struct sqs_pair tags[SQS_LIST_MAX + 2]; /* a value with the ptr NULL removes the tag */
    size_t tags_len;
};
/* A queue as it is. */
struct sqs_queue {
    const struct topic *topic;
    struct bytes dead_letter_queue;
    struct sqs_counts counts;
};
/* Reads the request's attributes, tags and tag keys into st->settings. */
enum err sqs_settings_parse(struct procedure *p, bool creates) MUST_USE;
/* Adds them to a change of the topic, which has these tags so far. */
enum err sqs_settings_apply(struct procedure *p, struct bytes tags, struct put_in *put) MUST_USE;
/* The name of a wanted attribute that the queue has another value for, or NULL. */
const char *sqs_settings_differ(struct procedure *p, const struct sqs_queue *queue);
/* Whether the RedriveAllowPolicy of `target` lets this queue name it. */
bool sqs_allows_source(struct procedure *p, const struct topic *target, struct bytes source);
/* Checks the request's AttributeNames. */
enum err sqs_attribute_names_check(struct procedure *p, bool *out_wants_counts) MUST_USE;
void sqs_attributes_write(struct procedure *p, struct sqs_writer w, const struct sqs_queue *queue);
/* Attributes that the queue has no setting for are kept as tags with this prefix, which SQS reserves. */
#define SQS_RESERVED_TAG "aws:"

extern const struct step sqs_send_steps[], sqs_receive_steps[], sqs_delete_steps[], sqs_visibility_steps[],
    sqs_create_steps[], sqs_url_steps[], sqs_get_steps[], sqs_set_steps[], sqs_tag_steps[], sqs_untag_steps[],
    sqs_tags_steps[], sqs_purge_steps[], sqs_remove_steps[], sqs_list_steps[], sqs_sources_steps[],
    sqs_start_move_steps[], sqs_cancel_move_steps[], sqs_moves_steps[];

#endif
