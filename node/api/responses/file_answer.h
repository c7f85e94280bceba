/* Answers with the bytes of a file (struct reply, `file`): all of them, or the range that the client asked for (RFC
 * 9110 section 14). What fits in one part is an answer like any other while memory is plentiful. All else is sent slice
 * by slice, as the client takes it, so a slow client holds little memory. */
#ifndef BELFRY_FILE_ANSWER_H
#define BELFRY_FILE_ANSWER_H

#include "node/api/flow.h"
#include "node/base/bytes.h"

struct request;
struct file_answer;

/* The step behind `encode`. Does nothing for other answers. */
enum flow_next request_file(struct flow *flow);
/* The client has taken everything that was written. */
void file_answer_taken(struct file_answer *answer);
/* Whether the head was sent, so the answer can only end. */
bool file_answer_has_begun(const struct file_answer *answer);
/* Does nothing with NULL. */
void file_answer_free(struct file_answer *answer);

/* A range of bytes. */
struct file_range {
    uint64_t at, len;
};
enum file_range_read { RANGE_ALL, RANGE_PART, RANGE_NONE /* there are no such bytes: 416 */ };
/* Reads the header Range. What is malformed, and several ranges in one, mean the whole file. */
enum file_range_read file_range_read(struct bytes header, uint64_t size, struct file_range *out);

#endif
