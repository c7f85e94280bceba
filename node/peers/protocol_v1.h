/* Converts messages from and to peer protocol 1, which release 0.1.0 speaks. Six of its messages were C structs as they
 * lay in memory. They are converted where they leave and enter the node, so features know only today's form. */
#ifndef BELFRY_PEERS_PROTOCOL_V1_H
#define BELFRY_PEERS_PROTOCOL_V1_H

#include "node/base/bytes.h"
#include "node/base/err.h"

/* Replaces *type and *body by their form in protocol 1, if the receiver's protocol is that one or unknown (0) and the
 * form differs. *body then points into `room`, which must be empty and which the caller frees. */
void protocol_v1_downgrade(unsigned protocol, uint8_t *type, struct bytes *body, struct buf *room);

/* Replaces *type and *body by today's form, if the type is one of protocol 1 alone. `room` is used as above. Errors:
 * ERR_CORRUPT: the body is malformed, and the caller drops the message. */
enum err protocol_v1_upgrade(uint8_t *type, struct bytes *body, struct buf *room) MUST_USE;

#endif
