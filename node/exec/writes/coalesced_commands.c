#include "node/exec/writes/coalesced_commands.h"

#include "node/partition/forward.h"
#include "node/partition/homes.h"

static void landed(struct submission *submission)
{
    struct outcome *outcome = submission->outcome;
    enum err err = submission->err != OK ? submission->err : outcome != NULL ? outcome->err : ERR_INTERNAL;
    struct bytes body = outcome != NULL ? buf_bytes(&outcome->reply.body) : BYTES_NONE;
    uint64_t index = outcome != NULL ? outcome->reply.index : 0;
    coalescer_answered(submission->from->coalescers, submission->data, err, body, index, submission->by);
    submission_free(submission);
}

static void send_coalesced(void *ctx, const struct coalescer_key *key, struct bytes items, struct flight *flight)
{
    struct node_worker *worker = ctx;
    struct command command = {.kind = key->kind, .op = key->op, .key = key->key, .role = ROLE_ADMIN};
    struct coalesced coalesced = {0};
    FIELD_SET(coalesced_fields, &coalesced, struct coalesced, items, items);
    if (flight->continuation.len > 0) {
        FIELD_SET(coalesced_fields, &coalesced, struct coalesced, continuation, flight->continuation);
    }
    struct submission *submission = submission_make(worker, key->partition, &command, &coalesced);
    submission->done = landed;
    submission->data = flight;
    /* The command is a part of the first trace. */
    for (size_t i = 0; i < flight->len && !submission->trace.sampled; i++) {
        if (UNLIKELY(flight->asks[i]->trace != NULL)) {
            submission->trace = *flight->asks[i]->trace;
        }
    }
    homes_submit(submission);
}

void coalesced_commands_init(struct node_worker *worker)
{
    worker->coalescers = coalescers_new(send_coalesced, worker);
}

void coalesced_commands_close(struct node_worker *worker)
{
    coalescers_free(worker->coalescers);
}
