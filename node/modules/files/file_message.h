/* The peer messages that carry parts of files. */
#ifndef BELFRY_FILES_FILE_MESSAGE_H
#define BELFRY_FILES_FILE_MESSAGE_H

#include "node/codec/field.h"

/* The body of PEER_FILE_KEEP and PEER_FILE_ASK: keep this part, or send it to me; and of the answers PEER_FILE_KEPT and
 * PEER_FILE_PART. */
struct part_message {
    struct fieldset set;
    int64_t ticket;
    struct id file;
    int64_t at, len;
    struct bytes bytes;
    bool failed;
    bool unsure;    /* the read failed for another reason than missing bytes */
    bool lost;      /* the sender has found earlier that no member has this file */
    bool relayed;   /* the sender does not hold the partition, so the receiver checks its own disk reserve */
    int64_t voters; /* in PEER_FILE_KEPT: file_holders_digest at the sender */
    bool full;      /* the write failed for lack of space */
};

void part_message_pack(struct buf *out, struct part_message message);
/* Returns false if the body is malformed. out->bytes points into the body. */
bool part_message_unpack(struct bytes body, struct part_message *out);

#endif
