/* The bytes of a run: consecutive plain messages of one command that share a row (queue.md, "Message rows").
 *
 *   head    40 bytes: format (1), count (1), zeros (6), and of the first message: number, ordinal, time and date
 *   slots   5 bytes for each message: flags (1), then where its headers end and where its body ends (2 each)
 *   parts   the headers and the body of each message; the ends count from here
 *
 * Numbers are little-endian. */
#ifndef BELFRY_ACTORS_QUEUE_MESSAGE_RUN_H
#define BELFRY_ACTORS_QUEUE_MESSAGE_RUN_H

#include "actors/queue/rows/message.h"

enum { MESSAGE_RUN_MAX = 64 }; /* messages: one word has a bit for each */

/* A run that was read. It borrows its row. */
struct message_run {
    uint64_t first, ordinal;
    int64_t at, date; /* of the command that published it */
    unsigned count;
    struct bytes slots, parts;
};
/* Errors: ERR_CORRUPT. */
enum err message_run_read(struct bytes row, struct message_run *out) MUST_USE;
/* Returns the message with the number first + index. Errors: ERR_CORRUPT. */
enum err message_run_get(const struct message_run *run, unsigned index, struct queue_message *out) MUST_USE;

/* A run that is being collected. It borrows the parts of its messages. With count 0 it is empty. */
struct message_run_draft {
    uint64_t first, ordinal;
    int64_t at, date;
    unsigned count;
    size_t parts_len;
    struct {
        struct bytes headers, body;
        uint8_t flags;
    } messages[MESSAGE_RUN_MAX];
};
/* Whether a run can hold all that there is to say about this message. */
bool message_run_accepts(uint64_t number, const struct queue_message *message);
/* Adds a message that runs accept. Returns false if it must begin another run; an empty draft takes any. */
bool message_run_draft_add(struct message_run_draft *draft, uint64_t number,
                           const struct queue_message *message) MUST_USE;
struct queue_message message_run_draft_get(const struct message_run_draft *draft, unsigned index);
void message_run_encode(struct buf *out, const struct message_run_draft *draft);

#endif
