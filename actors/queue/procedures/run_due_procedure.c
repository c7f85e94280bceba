/* The procedures of the queue's two alarms, which send DO_RUN_DUE. */
#include "actors/queue/interface/survey_procedure.h"
#include "actors/queue/procedures/client.h"
#include "actors/services/page_budget.h"

static enum err run_due_table(struct procedure *p, bool dates)
{
    const struct alarm_in *in = p->in;
    struct run_due_ask ask = {0};
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, max, LIMIT_QUEUE_DUE_ALONE);
    if (in->others > 0) {
        ask.max = in->others < LIMIT_QUEUE_DUE_BESIDE ? LIMIT_QUEUE_DUE_BESIDE / in->others : 1;
    }
    ask.max = procedure_batch_size(
        p, (struct batch_size_request){KIND_QUEUE, QUEUE_DO_RUN_DUE, in->partition, (unsigned)ask.max});
    FIELD_SET(run_due_ask_fields, &ask, struct run_due_ask, dates, dates);
    procedure_command(p, KIND_QUEUE, QUEUE_DO_RUN_DUE, (struct address){in->partition, BYTES_LIT("times")}, &ask,
                      false);
    return OK;
}

static enum err run_due(struct procedure *p)
{
    return run_due_table(p, false);
}

static enum err run_due_dates(struct procedure *p)
{
    return run_due_table(p, true);
}

static enum err run_due_answer(struct procedure *p)
{
    const struct alarm_in *in = p->in;
    struct run_due_done done = {0};
    TRY(field_unpack(run_due_done_fields, buf_bytes(&p->answer.body), &done));
    *in->more = done.more;
    if (done.unsurveyed.len > 0) {
        survey_and_shrink(p, done.unsurveyed);
    }
    return OK;
}

const struct step run_due_steps[] = {{"run_due", run_due, false}, {"answer", run_due_answer, false}, {0}};
const struct step run_due_dates_steps[] = {{"run_due", run_due_dates, false}, {"answer", run_due_answer, false}, {0}};
