/* Reads belfry's HTTP responses. */
#ifndef BELFRY_BENCH_QUEUE_LOAD_ANSWER_H
#define BELFRY_BENCH_QUEUE_LOAD_ANSWER_H

#include "bench/queue_load/load.h"

struct answer {
    unsigned status;
    struct bytes body;
};

/* The bytes behind what is looked for, up to the end; none when it is not there. */
struct bytes behind(struct bytes in, const char *what);
/* The bytes of a whole answer; 0 when more are needed. */
size_t parse_answer(struct bytes in, struct answer *out);
void expect(const struct answer *answer, unsigned status, const char *what);
/* Blocking: sends conn->out, and returns the answer's status. */
unsigned ask(struct conn *conn);
/* The string that begins here, in JSON; none of ours has an escape. */
struct bytes string_at(struct bytes in);

#endif
