/* The procedures that change and show a group's settings. */
#ifndef BELFRY_ACTORS_QUEUE_CONTROL_PROCEDURE_H
#define BELFRY_ACTORS_QUEUE_CONTROL_PROCEDURE_H

#include "actors/queue/control/control.h"
#include "actors/queue/procedures/client.h"

struct pause_in {
    struct fieldset set;
    struct bytes topic, group, tenant;
    int64_t duration_ms;
};
extern const struct field pause_in_fields[], resume_in_fields[];

struct control_state {
    struct queue_group_list list; /* a PUT ends with the steps of a GET */
    struct queue_group_in in;     /* of the background job */
    const struct errand_in *errand;
    struct control_ask ask;
    struct procedure_frame frame;
    struct queue_group_out fallback; /* the response to a PUT whose group is deleted before it can be read */
    unsigned sent_to;                /* the partition of the last command */
    unsigned divisions;              /* of this run */
    bool is_put, exists;
};
extern const struct step put_group_steps[], pause_steps[], resume_steps[], divide_steps[];
/* Refuses a dead-letter topic that the caller may not give a topic of this owner. Its partition must be fresh. */
enum err control_check_target(struct procedure *p, struct bytes name, struct id owner) MUST_USE;

/* Adds a group's settings, as one partition has them, to its statistics. */
enum err control_show(struct procedure *p, struct rows *rows, uint32_t gid, const struct queue_group_state *state,
                      struct queue_group_out *out) MUST_USE;

#endif
