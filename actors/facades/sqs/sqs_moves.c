/* Message move tasks, which are the queue's moves. A task's handle is the queue's name, a colon, and the move's id. */
#include "actors/facades/sqs/inner.h"
#include "actors/queue/interface/dead_letters.h"

static enum err refuse_resource(struct procedure *p, const char *parameter)
{
    return sqs_refuse(p, SQS_NO_SUCH_RESOURCE, "The resource that you specified for the %s parameter doesn't exist.",
                      parameter);
}

static enum err refuse_arn(struct procedure *p, const char *parameter)
{
    return sqs_refuse(p, SQS_INVALID_PARAMETER, "The value for parameter %s is not the ARN of a queue.", parameter);
}

static enum err begin_with_source(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    TRY(sqs_begin(p));
    TRY(st->request->source_arn.ptr != NULL ? OK : sqs_missing(p, "SourceArn"));
    const struct bytes name = sqs_arn_name(st->request->source_arn);
    TRY(name.len > 0 ? sqs_choose_queue(p, name) : refuse_arn(p, "SourceArn"));
    return sqs_find(p);
}

static enum err found_source(struct procedure *p)
{
    enum err err = sqs_found(p);
    return err == ERR_NOT_FOUND ? refuse_resource(p, "SourceArn") : err;
}

static struct move_in *move_in_new(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct move_in *in = arena_zalloc(p->arena, sizeof *in);
    in->topic = st->queue.topic;
    in->group = st->queue.group;
    return in;
}

static void write_handle(struct procedure *p, struct sqs_writer w, struct id id)
{
    const struct sqs_state *st = p->state;
    char text[ID_TEXT_BYTES];
    id_format(id, text);
    sqs_word(w, "TaskHandle", sqs_format(p, "%.*s:%.*s", SQS_QUOTE(st->queue.topic), ID_TEXT_BYTES, text));
}

/* ---- StartMessageMoveTask ---- */

static enum err start_ask(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct move_in *in = move_in_new(p);
    TRY(sqs_check_range(p, "MaxNumberOfMessagesPerSecond", st->request->rate, 1, LIMIT_MOVE_RATE));
    in->rate_limit = st->request->rate.value;
    if (st->request->destination_arn.len > 0) {
        in->to = sqs_arn_name(st->request->destination_arn);
        TRY(in->to.len > 0 ? OK : refuse_arn(p, "DestinationArn"));
        if (sqs_is_fifo(in->to) != sqs_is_fifo(in->topic)) {
            return sqs_refuse(p, SQS_INVALID_PARAMETER,
                              "The source and the destination must be the same type of queue.");
        }
    }
    sqs_operate(p, QUEUE_MOVE, in);
    return OK;
}

static enum err start_respond(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct message_move move = {0};
    if (p->err == ERR_INVALID_FIELDS && strcmp(p->reply->code, "no_such_topic") == 0) {
        return refuse_resource(p, "DestinationArn");
    }
    TRY(p->err);
    TRY(field_unpack(message_move_fields, buf_bytes(&p->answer.body), &move));
    write_handle(p, sqs_response_begin(p->reply, st->in), move.id);
    sqs_response_end(p->reply, st->in);
    return OK;
}

const struct step sqs_start_move_steps[] = {{"begin", begin_with_source, false},
                                            {"found", found_source, false},
                                            {"start", start_ask, false},
                                            {"respond", start_respond, true},
                                            {0}};

/* ---- CancelMessageMoveTask ---- */

static enum err cancel_ask(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct id id;
    TRY(sqs_begin(p));
    struct bytes rest = st->request->task_handle;
    TRY(rest.ptr != NULL ? OK : sqs_missing(p, "TaskHandle"));
    const struct bytes name = bytes_cut(&rest, ':');
    if (!sqs_is_queue_name(name) || !id_parse(rest, &id)) {
        return sqs_refuse(p, SQS_INVALID_PARAMETER, "Value for parameter TaskHandle is invalid.");
    }
    TRY(sqs_choose_queue(p, name));
    struct move_in *in = move_in_new(p);
    in->id = id;
    sqs_operate(p, QUEUE_MOVE_CANCEL, in);
    return OK;
}

static enum err cancel_respond(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct message_move move = {0};
    TRY(p->err == ERR_NOT_FOUND ? sqs_refuse(p, SQS_NO_SUCH_RESOURCE, "Task does not exist.") : p->err);
    TRY(field_unpack(message_move_fields, buf_bytes(&p->answer.body), &move));
    sqs_literal(sqs_response_begin(p->reply, st->in), "ApproximateNumberOfMessagesMoved", "%lld",
                (long long)move.moved);
    sqs_response_end(p->reply, st->in);
    return OK;
}

const struct step sqs_cancel_move_steps[] = {{"cancel", cancel_ask, false}, {"respond", cancel_respond, true}, {0}};

/* ---- ListMessageMoveTasks ---- */

static enum err list_ask(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    TRY(sqs_check_range(p, "MaxResults", st->request->max_results, 1, LIMIT_MOVES_KEPT));
    sqs_operate(p, QUEUE_MOVES, sqs_queue_in(p));
    return OK;
}

static void write_task(struct procedure *p, struct sqs_writer w, const struct message_move *move)
{
    static const char *const statuses[] = {[MOVE_RUNNING] = "RUNNING",
                                           [MOVE_COMPLETED] = "COMPLETED",
                                           [MOVE_CANCELLED] = "CANCELLED",
                                           [MOVE_FAILED] = "FAILED"};
    const struct sqs_state *st = p->state;
    sqs_item_begin(w, "ListMessageMoveTasksResultEntry");
    if (move->status == MOVE_RUNNING) {
        write_handle(p, w, move->id);
    }
    sqs_word(w, "Status", bytes_str(statuses[move->status]));
    sqs_text(w, "SourceArn", sqs_arn(p, st->queue.topic));
    if (move->to.len > 0) {
        sqs_text(w, "DestinationArn", sqs_arn(p, move->to));
    }
    if (move->rate_limit > 0) {
        sqs_literal(w, "MaxNumberOfMessagesPerSecond", "%lld", (long long)move->rate_limit);
    }
    sqs_literal(w, "ApproximateNumberOfMessagesMoved", "%lld", (long long)move->moved);
    sqs_literal(w, "ApproximateNumberOfMessagesToMove", "%lld", (long long)move->total);
    if (move->status == MOVE_FAILED) {
        sqs_word(w, "FailureReason",
                 bytes_str(move->failure == MOVE_UNKNOWN_ORIGIN ? "CouldNotDetermineMessageSource"
                                                                : sqs_error_code(SQS_NO_SUCH_QUEUE)));
    }
    sqs_literal(w, "StartedTimestamp", "%lld", (long long)move->started_at);
    sqs_item_end(w, "ListMessageMoveTasksResultEntry");
}

static enum err list_respond(struct procedure *p)
{
    const struct sqs_state *st = p->state;
    struct message_moves all = {0};
    struct bytes item;
    TRY(field_unpack(message_moves_fields, buf_bytes(&p->answer.body), &all));
    const struct sqs_writer w = sqs_response_begin(p->reply, st->in);
    sqs_open(w, "Results", '[');
    int64_t left = st->request->max_results.is_given ? st->request->max_results.value : 1;
    while (left-- > 0 && field_objects_next(&all.moves, &item)) {
        struct message_move move = {0};
        TRY(field_unpack(message_move_fields, item, &move));
        write_task(p, w, &move);
    }
    sqs_close(w, ']');
    sqs_response_end(p->reply, st->in);
    return OK;
}

const struct step sqs_moves_steps[] = {{"begin", begin_with_source, false},
                                       {"found", found_source, false},
                                       {"list", list_ask, false},
                                       {"respond", list_respond, false},
                                       {0}};
