/* POST …/schedules/{name}/trigger publishes a schedule's message now. It is an ordinary publish and writes nothing to
 * the schedule, so it cannot lose or shift an occurrence. With `overlap: skip` it has the occurrences' unique id. */
#ifndef BELFRY_ACTORS_SCHEDULES_TRIGGER_H
#define BELFRY_ACTORS_SCHEDULES_TRIGGER_H

#include "actors/queue/interface/publish_procedure.h"

struct schedule_trigger_in {
    struct fieldset set;
    struct bytes topic, name;
    struct publish_key idempotency;
};
struct schedule_trigger {
    struct topic_handle handle;
    struct queue_publish publish;
};
extern const struct field schedule_trigger_fields[], schedule_triggered_fields[];
extern const struct step schedule_trigger_steps[];
/* For op.take_idempotency_key. */
void schedule_trigger_take_key(void *in, const struct idempotency_key *key);

#endif
