/* The field table of the messages that carry parts of files. */
#include "node/modules/files/file_message.h"

#include "node/codec/field_peers.h"

static const struct field part_fields[] = {FIELD_INT(1, part_message, ticket, 0, INT64_MAX, 0),
                                           FIELD_ID(2, part_message, file, 0),
                                           FIELD_INT(3, part_message, at, 0, INT64_MAX, 0),
                                           FIELD_INT(4, part_message, len, 0, LIMIT_FILE_PART_BYTES, 0),
                                           FIELD_BLOB(5, part_message, bytes, LIMIT_FILE_PART_BYTES),
                                           FIELD_BOOL(6, part_message, failed, 0),
                                           FIELD_BOOL(7, part_message, unsure, 0),
                                           FIELD_BOOL(8, part_message, lost, 0),
                                           FIELD_BOOL(9, part_message, relayed, 0),
                                           FIELD_BOOL(10, part_message, full, 0),
                                           FIELD_INT(11, part_message, voters, 0, INT64_MAX, 0),
                                           FIELDS_END};
FIELDS_FOR_PEERS(file_part, part_fields);

void part_message_pack(struct buf *out, struct part_message message)
{
    message.set.has = field_bit(ARRAY_LEN(part_fields) - 1) - 1;
    field_pack(out, part_fields, &message);
}

bool part_message_unpack(struct bytes body, struct part_message *out)
{
    *out = (struct part_message){0};
    return field_unpack(part_fields, body, out) == OK && out->bytes.len <= LIMIT_FILE_PART_BYTES && out->at >= 0 &&
           out->len >= 0 && out->len <= LIMIT_FILE_PART_BYTES;
}
