/* A request of any SQS action, decoded from either wire format. Texts are valid UTF-8, and their ptr is NULL if they
 * were not sent. They borrow from the request, or are arena memory. */
#ifndef BELFRY_ACTORS_FACADES_SQS_REQUEST_H
#define BELFRY_ACTORS_FACADES_SQS_REQUEST_H

#include "node/base/arena.h"

enum { SQS_BATCH_MAX = 10, SQS_LIST_MAX = 100 };

struct sqs_number {
    bool is_given;
    int64_t value;
};

/* A list or a map. Each item begins like struct sqs_pair. */
struct sqs_list {
    void *items;
    size_t len;
    bool overflows; /* there were more items than it can hold */
};
/* An entry of a map of texts, or an item of a list of texts, which has only a key. */
struct sqs_pair {
    uint64_t number; /* in the query format, by which the items are sorted */
    struct bytes key, value;
};
struct sqs_attribute {
    uint64_t number;
    struct bytes key, type, string, binary;
    struct sqs_list strings, binaries;
};
/* An entry of a batch; its key is the Id. */
struct sqs_entry {
    uint64_t number;
    struct bytes key, body, receipt, dedup_id, group_id;
    struct sqs_number delay_s, visibility_s;
    struct sqs_list attributes, system_attributes; /* of struct sqs_attribute */
};

struct sqs_request {
    struct sqs_entry entry; /* of an action that is no batch */
    struct sqs_list entries;
    struct bytes queue_url, queue_name, queue_owner, prefix, next_token, task_handle, source_arn, destination_arn;
    struct bytes attempt_id;
    struct sqs_number max_results, max_messages, wait_s, rate;
    /* Of struct sqs_pair. */
    struct sqs_list attribute_names, system_attribute_names, message_attribute_names, tag_keys, attributes, tags;
};

enum sqs_decoded { SQS_DECODED, SQS_MALFORMED, SQS_WRONG_TYPE };
/* Both add to *out, which begins as zeros, and skip unknown members. *out_why is a sentence for SQS_MALFORMED, and the
 * member's name for SQS_WRONG_TYPE. */
enum sqs_decoded sqs_decode_json(struct bytes body, struct arena *arena, struct sqs_request *out,
                                 const char **out_why) MUST_USE;
enum sqs_decoded sqs_decode_query(struct bytes form, struct arena *arena, struct sqs_request *out,
                                  const char **out_why) MUST_USE;
/* The value of Action in a form, or nothing. */
struct bytes sqs_query_action(struct bytes form);

#endif
