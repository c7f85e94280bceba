/* What webhooks have in common, whatever they send: the row, the changes of it, and what an answer means. A webhook
 * belongs to a consumer group (queue/webhooks/webhook.h) or to an account (events/webhook.h). */
#ifndef BELFRY_ACTORS_WEBHOOK_H
#define BELFRY_ACTORS_WEBHOOK_H

#include "actors/kind.h"
#include "actors/services/posts.h"
#include "actors/services/secrets.h"

#define LIMIT_WEBHOOK_URL_BYTES 2048
#define LIMIT_WEBHOOK_RETRY_MS (3600LL * 1000)      /* the first pause after a failure; further ones double, */
#define LIMIT_WEBHOOK_PAUSE_MS (24LL * 3600 * 1000) /* up to this */
#define LIMIT_WEBHOOK_RETRY_DEFAULT_MS 5000LL
#define LIMIT_WEBHOOK_BACKOFF_MS 30000LL                   /* a server that fails is asked at least so often */
#define LIMIT_WEBHOOK_OVERLAP_MS (30LL * 24 * 3600 * 1000) /* a replaced secret may sign too for so long */
#define LIMIT_WEBHOOK_CONCURRENCY 256                      /* open requests of a consumer group's webhook: 422 */
#define LIMIT_WEBHOOK_CONCURRENCY_DEFAULT 10
enum { WEBHOOK_LOOK_MS = 1000 /* while nothing is to be sent, the row is looked at so often: it may have changed */ };

struct webhook {
    struct fieldset set;
    struct bytes url;
    int64_t retry_ms; /* the first pause after a failure; each further one is twice as long */
    int64_t created_at, updated_at;
    int64_t disabled_at;  /* nothing is sent any more. Not set: the webhook is enabled */
    struct bytes failure; /* the last one that was noted, and when it was */
    int64_t failed_at;
    struct bytes sealed;    /* not shown: the secret */
    struct bytes secret;    /* never stored: shown in the answer that made or changed it */
    int64_t cursor;         /* not shown, an account's: the server has taken the events up to here */
    struct bytes previous;  /* not shown: the secret that `sealed` replaced, */
    int64_t previous_until; /* and the now_ms at which it stops signing */
    struct id put_by;       /* not shown: who sent the last PUT; none for the operator. Since command version 3 */
    /* Of a consumer group's. */
    bool retry_after_per_tenant;
    int64_t concurrency;   /* not set: LIMIT_WEBHOOK_CONCURRENCY_DEFAULT */
    int64_t backoff_until; /* by now_ms; the group shows it. It stays while the server is being probed */
};
extern const struct field webhook_fields[];
#define WEBHOOK_CONCURRENCY_FIELD(tag, record)                                                       \
    {                                                                                                \
        FIELD_AT(TYPE_INT, tag, record, concurrency, 0), .min = 1, .max = LIMIT_WEBHOOK_CONCURRENCY, \
                                                         .since = CONCURRENCY_SINCE                  \
    }

/* ---- changing one ---- */

enum webhook_verb {
    WEBHOOK_PUT, /* one that is disabled is enabled again */
    WEBHOOK_DELETE,
    WEBHOOK_NOTE,    /* a failure; since WEBHOOK_AWAITS_GROUP_SINCE, an empty one clears it */
    WEBHOOK_DISABLE, /* and why */
    WEBHOOK_RESEAL,  /* sent only before ROTATION_SINCE */
    WEBHOOK_SENT     /* up to the cursor */
};
/* The input of the command. */
struct webhook_ask {
    struct fieldset set;
    int64_t verb, tid;
    struct bytes group; /* and tid: which one, of a consumer group */
    struct bytes url, sealed, failure;
    struct bytes previous; /* RESEAL */
    int64_t overlap_ms;    /* PUT: for so long the replaced secret signs too */
    int64_t retry_ms;
    bool changes_secret;         /* PUT: also that of a webhook which is there */
    int64_t cursor;              /* SENT, and PUT for a new one */
    bool retry_after_per_tenant; /* PUT; unchanged if it is not given */
    int64_t concurrency;         /* the same */
    int64_t backoff_until;       /* NOTE; if it is given, the failure is optional */
    int64_t updated_at;          /* NOTE and DISABLE; if it is given, they are ignored after another PUT */
};
extern const struct field webhook_ask_fields[];
/* In a reducer, for somebody who may do it. Errors: ERR_NOT_FOUND, except for WEBHOOK_PUT. */
enum err webhook_change(struct command_context *ctx, uint8_t table, struct bytes key, const struct webhook_ask *in,
                        struct reply *reply) MUST_USE;
/* Errors: ERR_NOT_FOUND. */
enum err webhook_find(struct rows *rows, uint8_t table, struct bytes key, struct webhook *out) MUST_USE;

/* In a procedure: checks what a client has sent for a PUT, and completes the command's input. The secret becomes the
 * client's, or a new one if that is empty. `place` says for which row it is sealed; *out_secret is its text. */
enum err webhook_ask_put(struct procedure *p, struct bytes url, struct bytes secret, int64_t retry_ms,
                         int64_t overlap_ms, const struct sealed_secret *place, struct webhook_ask *out,
                         struct bytes *out_secret) MUST_USE;
/* The step behind the command of a PUT: answers with the webhook, and with its secret if that is new. */
enum err webhook_answer_put(struct procedure *p, const struct webhook_ask *ask, struct bytes secret) MUST_USE;

/* ---- sending ---- */

/* The account that it acts for (actors/auth/delegation.h). `owner` counts if an earlier release stored it. */
struct id webhook_account(const struct webhook *webhook, struct id owner);
/* For webhook_post.previous. */
struct bytes webhook_previous_secret(const struct procedure *p, const struct webhook *webhook);
bool webhook_has_taken(const struct webhook_post *post);
/* How long the server wants to be left alone; 0: it does not say. */
int64_t webhook_asked_ms(const struct webhook_post *post);
/* Why the server has not taken it; arena memory or static text. */
const char *webhook_failure(struct procedure *p, const struct webhook_post *post);
/* The pause behind that attempt, the first being 1. Messages that failed together do not come again together. */
int64_t webhook_retry_ms(struct procedure *p, const struct webhook *webhook, unsigned attempt,
                         const struct webhook_post *post);
/* Whether anything may be sent now; otherwise *errand->again_ms is set. What was found out about the server is
 * forgotten when the webhook was changed: it may be another server. */
bool webhook_may_run(const struct procedure *p, const struct errand_in *errand, const struct webhook *webhook);

#endif
