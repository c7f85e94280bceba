/* The chat pipeline: topics that the chat facade's messages pass before they are delivered. The kind `routing`
 * keeps it (actors/routing/routing.md). */
#ifndef BELFRY_ACTORS_SHARED_CHAT_PIPELINE_H
#define BELFRY_ACTORS_SHARED_CHAT_PIPELINE_H

#include "actors/kind.h"

/* Of that kind; never reused. */
enum { KIND_ROUTING = 46, TABLE_CHAT_PIPELINE = 207, ROUTING_SUBMIT_CHAT = 16 };
#define CHAT_PIPELINE_KEY BYTES_LIT("chat")
#define CHAT_DELIVERY_TOPIC BYTES_LIT("chat-pipeline.delivery")
#define LIMIT_CHAT_STAGES_KEPT 64 /* with the removed ones: the oldest of those is no longer emptied */

/* TABLE_CHAT_PIPELINE. Each data partition has a copy; the one with the higher version has the active stages. */
struct chat_pipeline {
    struct fieldset set;
    int64_t version;
    struct bytes stages; /* of struct chat_stage: the active ones in their order, then the removed ones, newest first */
    bool strict;         /* what releases before 0.9.0 go by; in a change, that it names a mode */
    bool is_lenient;     /* messages bypass a stage that is unsuitable or removed */
};
struct chat_stage {
    struct fieldset set;
    struct bytes topic;
    int64_t tid; /* tells it from a later topic of the same name */
    bool is_removed;
};
extern const struct field chat_pipeline_fields[], chat_stage_fields[];

/* Without a row the pipeline is empty. Arena memory. */
enum err chat_pipeline_load(struct rows *rows, struct arena *arena, struct chat_pipeline *out) MUST_USE;
bool chat_pipeline_is_active(const struct chat_pipeline *pipeline);
/* Whether a message's routing slip may name the topic: it is the last one, or an active or removed stage. */
bool chat_pipeline_names(const struct chat_pipeline *pipeline, struct bytes topic);
/* Takes the first stage off the list. */
bool chat_stage_next(struct bytes *stages, struct chat_stage *out) MUST_USE;

/* A message of the caller. */
struct chat_submission {
    struct chat_pipeline pipeline;
    struct id channel;
    int64_t sender, recipient; /* as the facade numbers them */
    struct bytes text;
};
/* Before the next step: the message is in the first stage's topic. It must live as long as the procedure. */
void chat_pipeline_submit(struct procedure *p, const struct chat_submission *message);

#endif
