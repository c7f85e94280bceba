/* Takes a survey of a topic's groups, for a command that may have to treat one as idle (activity/survey.h). */
#ifndef BELFRY_ACTORS_QUEUE_SURVEY_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_SURVEY_PROCEDURE_H

#include "actors/queue/rows/topic.h"

/* Whether a survey could free a unique id in the shard that has these rows and settings. */
enum err survey_is_useful(struct procedure *p, struct rows *rows, const struct topic *topic, bool *out) MUST_USE;
/* In the step after procedure_read(p, PROCEDURE_ALL_PARTITIONS). The result is never empty. If a shard is down, it
 * proves no group idle. */
enum err survey_take(struct procedure *p, const struct topic *topic, struct bytes *out) MUST_USE;
/* For the probe: reads what survey_take reads of one shard. */
enum err survey_read_shard(struct rows *rows, struct bytes topic) MUST_USE;

/* Ends a step of the queue's alarm, whose state is a struct run_due_state. The procedure then sends DO_SHRINK. */
void survey_and_shrink(struct procedure *p, struct bytes topic);

#endif
