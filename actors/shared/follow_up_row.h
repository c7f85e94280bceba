/* A follow-up as it is stored, and the request to deliver some (actors/events/follow_up_delivery.h). Reducers and
 * procedures need only follow_up.h. */
#ifndef BELFRY_ACTORS_SHARED_FOLLOW_UP_ROW_H
#define BELFRY_ACTORS_SHARED_FOLLOW_UP_ROW_H

#include "actors/shared/outbox.h"

struct follow_up {
    struct fieldset set;
    int64_t number;           /* as in its key */
    int64_t index, stored_ms; /* the log entry that has stored it, and its now_ms */
    int64_t kind, op;
    struct bytes key, params;
    struct id account, session;
    int64_t role;
};
extern const struct field follow_up_fields[];

/* Runs the follow-up's reducer as a part of this command. Errors: those of the storage. */
enum err follow_up_apply(struct command_context *ctx, const struct follow_up *follow_up) MUST_USE;

/* An internal procedure of KIND_EVENTS. Its reply has the status FOLLOW_UPS_APPLIED as soon as that is so, even if it
 * then fails to erase them at the source. */
enum { FOLLOW_UPS_DELIVER = 7, FOLLOW_UPS_APPLIED = 204 };
struct follow_up_request {
    unsigned source;
    uint64_t index;      /* the follow-ups of this log entry, and those ahead of them; */
    unsigned target;     /* or, if that is 0, all for this partition */
    bool has_follow_ups; /* false: there is only an audit record */
    bool erases_audit;   /* the entry's audit lines are written */
    bool awaits_system;  /* this node must have applied those for the system partition, whoever has delivered them */
};

#endif
