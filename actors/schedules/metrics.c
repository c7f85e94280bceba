/* The metrics of schedules. A scrape reads one row of each partition. */
#include <sys/param.h>

#include "actors/schedules/inner.h"
#include "actors/services/counters.h"

void schedule_count_result(struct procedure *p, const struct topic_schedule *schedule,
                           const struct schedule_result *result)
{
    const int64_t amounts[PROCEDURE_COUNTERS] = {[COUNTER_SCHEDULE_PUBLISHED] = result->published,
                                                 [COUNTER_SCHEDULE_SKIPPED] = result->skipped,
                                                 [COUNTER_SCHEDULE_BLOCKED] = result->blocked,
                                                 [COUNTER_SCHEDULE_DROPPED] = result->dropped,
                                                 [COUNTER_SCHEDULE_FAILURES] = result->has_failed};
    for (enum procedure_counter counter = 0; counter < PROCEDURE_COUNTERS; counter++) {
        procedure_count(
            p, (struct count_request){counter, amounts[counter], schedule->topic, schedule->name, result->reason});
    }
}

void schedules_metrics(struct query_context *ctx, struct bytes led, struct buf *out)
{
    int64_t earliest = ctx->wall_ms;
    for (unsigned partition = 1; partition <= ctx->partitions; partition++) {
        if (led.ptr[partition] != 0) {
            int64_t due = schedules_next_due(ctx->rows(ctx, partition));
            earliest = MIN(earliest, due);
        }
    }
    buf_printf(out,
               "# HELP belfry_schedule_late_seconds How long the oldest due schedule has waited for its turn.\n"
               "# TYPE belfry_schedule_late_seconds gauge\n"
               "belfry_schedule_late_seconds %.3f\n",
               (double)(ctx->wall_ms - earliest) / 1000);
}
