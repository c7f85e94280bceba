/* Marks a file's own field table as a part of the peer protocol. */
#ifndef BELFRY_CODEC_FIELD_PEERS_H
#define BELFRY_CODEC_FIELD_PEERS_H

#include "node/codec/field.h"

/* Exports the table as peer_table_NAME to node/peer_protocol_test.c, which fails if the table changes and the protocol
 * version does not (node/peers/README.md, "Changing a message"). */
#define FIELDS_FOR_PEERS(name, table) const struct field *const peer_table_##name = (table)

#endif
