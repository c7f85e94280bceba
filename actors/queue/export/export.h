/* Lists the messages that some group has not finished: in each shard the available ones, and then the delayed ones. */
#ifndef BELFRY_ACTORS_QUEUE_EXPORT_H
#define BELFRY_ACTORS_QUEUE_EXPORT_H

#include "actors/queue/export/exported.h"

#include "actors/queue/reducers/job_view.h"

struct topic_export_in {
    struct fieldset set;
    struct bytes topic, cursor;
    int64_t limit;
    int64_t groups; /* of the whole topic */
};
extern const struct field topic_export_in_fields[];
extern const struct step topic_export_steps[];
/* A dead letter that came back from its next topic counts as finished, because the export lacks its copy. */
enum exported_state exported_state_of(const struct job_view *view);

#endif
