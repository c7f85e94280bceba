/* Reads what tools send to Slack's and Discord's incoming webhooks, as the text of one message. Unknown members are
 * skipped, as those services do. */
#ifndef BELFRY_CODEC_WEBHOOK_PAYLOAD_H
#define BELFRY_CODEC_WEBHOOK_PAYLOAD_H

#include "node/base/arena.h"

enum webhook_dialect { WEBHOOK_NATIVE, WEBHOOK_SLACK, WEBHOOK_DISCORD };

/* Sets *out_json to belfry's own form, {"text": …}, of arena memory. For WEBHOOK_NATIVE it is the JSON that was sent,
 * valid or not, or empty if the body has none. */
enum webhook_dialect webhook_payload_read(struct bytes content_type, struct bytes body, struct arena *arena,
                                          struct bytes *out_json);

#endif
