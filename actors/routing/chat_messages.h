/* The procedures that carry messages through the chat pipeline. */
#ifndef BELFRY_ACTORS_ROUTING_CHAT_MESSAGES_H
#define BELFRY_ACTORS_ROUTING_CHAT_MESSAGES_H

#include "actors/queue/interface/publish_procedure.h"
#include "actors/queue/interface/receive_procedure.h"
#include "actors/routing/limits.h"
#include "actors/shared/chat_pipeline.h"

/* The topics that a message visits. */
struct chat_route {
    struct bytes topics[LIMIT_CHAT_STAGES + 1];
    size_t len;
    struct bytes unsuitable; /* one that is left out, if `problem` is set */
    const char *problem;
};
struct chat_pass_in {
    struct bytes topic;        /* a removed stage */
    struct bytes destinations; /* where its messages go; empty: along their routing slips */
    bool is_bypass;
};
struct chat_submit_state {
    struct chat_route route;
    bool is_fresh;        /* all partitions were read behind a barrier */
    struct caller sender; /* while the cluster publishes for them */
    struct topic_handle handle;
    struct queue_publish publish;
};
/* Receives one batch from a topic, and acknowledges it. */
struct chat_consumer {
    struct topic_handle handle;
    struct queue_receive receive;
    struct queue_settle settle;
    struct receipt receipts[LIMIT_CHAT_BATCH];
    size_t receipts_len; /* to be acknowledged */
};
struct chat_delivery_state {
    struct chat_pipeline pipeline;
    struct bytes stages;         /* those that are still to be looked at */
    struct chat_pass_in removed; /* the one at hand */
    int64_t wait_ms;             /* at the end of the run */
    struct chat_consumer consumer;
    struct chat_delivery *deliveries;
    size_t len, next;
    /* Of the message at hand, which is the one before `next`. */
    struct bytes text;
    struct id sender, channel;
};
extern const struct step chat_submit_steps[], chat_pass_steps[], chat_delivery_steps[];

#endif
