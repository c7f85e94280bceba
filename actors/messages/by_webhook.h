/* The input of an incoming webhook. The API fills it from other services' payloads too (node/api/decode.c). */
#ifndef BELFRY_ACTORS_MESSAGES_BY_WEBHOOK_H
#define BELFRY_ACTORS_MESSAGES_BY_WEBHOOK_H

#include "actors/kind.h"
#include "node/codec/webhook_payload.h"

struct by_webhook_in {
    struct fieldset set;
    struct id id; /* of the webhook */
    struct bytes key, text, nonce;
    bool wait;                    /* Discord's parameter; belfry always waits */
    enum webhook_dialect dialect; /* in no field: the response follows it */
};
extern const struct field message_by_webhook_in_fields[];

#endif
