/* Runs a schedule whose tenant is in another partition than the topic's home.
 *
 * The home moves next_at on and stores the occurrences as a follow-up, in one command. The tenant's partition publishes
 * them, and sends the outcome back the same way. If it has refused one, the home sets next_at back to that.
 *
 * Invariant: a schedule has at most one run under way. So each occurrence is published once and in order, and a
 * partition that is down makes its schedules wait. */
#ifndef BELFRY_ACTORS_SCHEDULES_REMOTE_RUN_H
#define BELFRY_ACTORS_SCHEDULES_REMOTE_RUN_H

#include "actors/schedules/inner.h"

/* DO_REMOTE_RUN and DO_REMOTE_RESULT. */
struct remote_run {
    struct fieldset set;
    struct schedule_run run; /* without its occurrences on the way back */
    struct bytes progress;   /* a packed struct topic_schedule, with only what a run reads and changes */
    struct schedule_result result;
    int64_t next_at, refused_at;
};
extern const struct field remote_run_fields[];
enum err remote_run_reduce(struct command_context *ctx, const void *in, struct reply *reply);
enum err remote_result_reduce(struct command_context *ctx, const void *in, struct reply *reply);

/* Sends the run, or postpones it while another is under way. Unless *out_is_remote, the caller must publish it. */
enum err remote_run_send(struct command_context *ctx, struct topic_schedule *schedule, const struct schedule_run *run,
                         int64_t *next_at, struct schedule_result *result, bool *out_is_remote) MUST_USE;
/* Adds the outcome of the previous run, which no procedure has seen, to the result of this one. */
enum err remote_run_count(struct topic_schedule *schedule, struct schedule_result *result) MUST_USE;

#endif
