/* A webhook: a server to which belfry sends the messages of a consumer group. It is a consumer like others: the leader
 * of the topic's home partition receives for it, sends each message as a signed POST, and acknowledges what the server
 * has taken (webhook_run.c). */
#ifndef BELFRY_ACTORS_QUEUE_WEBHOOK_H
#define BELFRY_ACTORS_QUEUE_WEBHOOK_H

#include "actors/queue/interface/receive_procedure.h"
#include "actors/queue/webhooks/breaker.h"
#include "actors/services/posts.h"
#include "actors/shared/sealed_field.h"
#include "actors/shared/webhook.h"

enum { WEBHOOK_CONSUMER = 2 }; /* streams have odd numbers (node/api/streams/streams.c) */

/* Erases all webhooks of a topic: there are LIMIT_QUEUE_GROUPS at most. */
enum err webhooks_erase(struct rows *rows, uint64_t tid) MUST_USE;
/* In the step after delegation_read of the webhook's account: why the webhook is paused, or NULL. */
enum err webhook_find_pause(struct procedure *p, const struct topic *topic, struct id account,
                            const char **out) MUST_USE;
/* The same for an account in these rows. */
enum err webhook_find_pause_in(struct rows *rows, const struct topic *topic, struct id account,
                               const char **out) MUST_USE;
/* Sets `out` to the text of the limit that keeps the webhook's group from being created, or to NULL. */
enum err webhook_find_group_limit(struct rows *rows, const struct topic *topic, struct bytes group,
                                  const char **out) MUST_USE;

/* ---- what clients send ---- */

struct webhook_in {
    struct fieldset set;
    struct bytes topic, group, url, secret;
    int64_t retry_ms, overlap_ms, concurrency;
    bool retry_after_per_tenant;
};
extern const struct field webhook_in_fields[];

/* ---- QUEUE_DO_WEBHOOK: its input is struct webhook_ask ---- */

enum err webhook_tag(const struct command_context *ctx, const void *in, uint64_t *out);
enum err webhook_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* ---- the procedures ---- */

struct webhook_state {
    struct topic_handle handle;
    struct webhook_ask ask;
    struct bytes secret; /* as text */
    struct queue_key key;
    struct bytes row; /* of a GET */
    struct webhook webhook;
};
struct webhook_run {
    struct topic_handle handle;
    struct bytes group;
    struct queue_receive receive;
    struct queue_settle settle;
    const struct errand_in *errand;
    struct webhook webhook;
    struct bytes row; /* the webhook as it was at the begin; empty: it is deleted */
    struct webhook_ask ask;
    struct post_pool *pool;
    struct breaker_permit permit;
    struct webhook_attempt *attempts; /* that have ended, or that are about to start */
    size_t len, at;
    struct receipt *taken; /* not acknowledged yet; no request starts meanwhile, so they fit */
    size_t taken_len;
    int64_t ack_until_ms; /* the end of their retries */
    bool has_lingered, has_noted;
    bool has_paused_tenant; /* of the batch that begins at `at` */
};
extern const struct step put_webhook_steps[], get_webhook_steps[], delete_webhook_steps[], run_webhook_steps[];

#endif
