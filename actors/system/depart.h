/* An operator's removal of a node. The entry node checks that the other members keep a quorum, and the command fails if
 * one of those was removed meanwhile. So concurrent removals are judged one after the other. */
#ifndef BELFRY_ACTORS_SYSTEM_DEPART_H
#define BELFRY_ACTORS_SYSTEM_DEPART_H

#include "actors/kind.h"

struct system_depart {
    struct fieldset set;
    struct bytes replica;
    struct bytes staying; /* the replicas that the check counted on, 8 bytes each */
    bool hands_over;      /* the node is marked as leaving, and retired later */
};
extern const struct field system_depart_fields[];
/* Errors: ERR_PRECONDITION_FAILED if one of `staying` departs; an Idempotency-Key does not remember that error. */
enum err system_depart_reduce(struct command_context *ctx, const void *raw, struct reply *reply);

/* Checks the removal and fills in its command, in the step after procedure_read of partition 0. `node` must outlive the
 * procedure. Errors: ERR_CONFLICT, with the reason in the reply; ERR_NO_QUORUM if this node cannot judge yet. */
enum err system_depart_prepare(struct procedure *p, const struct id *node, bool hands_over,
                               struct system_depart *out) MUST_USE;
/* Whether the node is leaving or retired. */
bool system_is_departing(struct rows *rows, struct bytes replica);

/* Served within the step, by node/admin/removals.c. */
enum { SERVICE_QUORUM_CHECK = SERVICE_ID('q', 'u', 'o', 'r') };
struct quorum_check {
    struct rows *rows;
    struct id node;
    struct buf staying;
    struct buf refusal; /* the reason and the remedy; empty: the node may go */
    bool is_too_early;  /* this node has just joined or started, and does not know the members yet */
};

#endif
