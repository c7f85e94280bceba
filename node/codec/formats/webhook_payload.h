/* Reads what tools send to Slack's and Discord's incoming webhooks, as Markdown. Unknown members are skipped, as those
 * services do. */
#ifndef BELFRY_CODEC_WEBHOOK_PAYLOAD_H
#define BELFRY_CODEC_WEBHOOK_PAYLOAD_H

#include "node/base/arena.h"

enum webhook_dialect { WEBHOOK_NATIVE, WEBHOOK_SLACK, WEBHOOK_DISCORD };

/* All memory belongs to the arena. */
struct webhook_payload {
    enum webhook_dialect dialect; /* WEBHOOK_NATIVE: it is no payload of those services */
    struct bytes json;            /* as it was sent, valid or not; empty if the body has none */
    bool is_too_large;            /* the JSON has over LIMIT_BODY_BYTES, and was not read */
    struct bytes text;            /* of any length, with muted at signs (markdown_out.h) */
    struct bytes nonce;
};

/* `dialect` is the one that the address names. With WEBHOOK_NATIVE the members decide. */
struct webhook_payload webhook_payload_read(enum webhook_dialect dialect, struct bytes content_type, struct bytes body,
                                            struct arena *arena);

#endif
