/* Makes deliveries wait for memory, and claims the memory of large replies. */
#include "node/exec/call_memory.h"

#include "actors/queue/limits.h"

static void on_memory(struct ticket *ticket, enum err err)
{
    struct call *call = container_of(ticket, struct call, delivery);
    call->engine->resume(call, err);
}

/* While there is room nothing is reserved, because most replies are small. A call that had to wait keeps its memory, so
 * that it need not wait again with leased messages. */
bool call_awaits_memory(struct call *call)
{
    if (LIKELY(memory_pool_used(MEMORY_RESPONSES) == 0) || call->delivery.state != TICKET_NONE) {
        return false;
    }
    const struct id *account = &call->caller.account;
    const struct admission_work work = {.lane = QUEUE_OF_DOWNLOADS,
                                        .owner = call->ticket != NULL ? call->ticket->owner
                                                                      : admission_owner(account->b, sizeof account->b),
                                        .response_bytes = LIMIT_QUEUE_MESSAGE_BYTES};
    const struct memory_claim claim = memory_claim_of(MEMORY_RESPONSES, work.owner, work.response_bytes);
    if (memory_claim_fits(&claim)) {
        return false;
    }
    const struct reply *answer = &call->procedure.answer;
    if (answer->index == 0 && answer->body.len > MEMORY_SMALL_BYTES) { /* a query's result: waiting would keep it */
        queue_count_refusal(QUEUE_OF_DOWNLOADS);
        call->engine->finish(call, ERR_OVERLOADED);
        return true;
    }
    admission_park(call->ticket);
    call->delivery.resume = on_memory;
    call_wait_ask(&call->awaited, CALL_WAIT_MEMORY);
    enum admission_result result = admission_enter(&call->worker->server.admission, &call->delivery, &work);
    if (result == ADMISSION_REFUSED) {
        call->engine->finish(call, ERR_OVERLOADED);
    } else if (result == ADMISSION_GRANTED) {
        call_end_wait(call);
    }
    return result != ADMISSION_GRANTED;
}

enum err call_claim_reply(struct call *call)
{
    struct ticket *ticket = call->ticket;
    if (ticket == NULL || ticket->state == TICKET_NONE || call->outer != NULL) {
        return OK;
    }
    bool is_read = ticket->lane == QUEUE_OF_READS && (call->op->flags & OP_DELIVERS) == 0;
    if (admission_claim_response(ticket, call->reply.body.len, is_read)) {
        return OK;
    }
    reply_close(&call->reply);
    return ERR_OVERLOADED;
}
