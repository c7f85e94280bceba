/* The input of an incoming webhook. Other services' payloads fill it too. */
#ifndef BELFRY_ACTORS_MESSAGES_BY_WEBHOOK_H
#define BELFRY_ACTORS_MESSAGES_BY_WEBHOOK_H

#include "actors/kind.h"
#include "node/codec/formats/webhook_payload.h"

struct by_webhook_in {
    struct fieldset set;
    struct id id; /* of the webhook */
    struct bytes key, text, nonce;
    struct bytes content;         /* only describes Discord's payload in OpenAPI: it is converted into `text` */
    bool wait;                    /* Discord's parameter: respond with the message */
    bool is_exact;                /* in no field: the address names the dialect */
    enum webhook_dialect dialect; /* in no field: the response follows it */
};
extern const struct field message_by_webhook_in_fields[], message_by_slack_in_fields[], message_by_discord_in_fields[];
extern const struct field message_by_discord_out_fields[];
/* Responds with a packed struct message, in those fields. */
enum err message_reply_as_discord(struct reply *reply, struct bytes packed) MUST_USE;
/* For struct op.decode_body: a body that is not valid in belfry's own form may be Slack's or Discord's. */
enum err message_by_webhook_decode(const struct op *op, struct bytes content_type, struct bytes body,
                                   struct arena *arena, void *raw, struct field_errors *errors);

#endif
