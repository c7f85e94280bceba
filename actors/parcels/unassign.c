/* Sends PARCEL_UNASSIGN. */
#include "actors/parcels/unassign.h"

#include "actors/events/relay.h"
#include "actors/features.h"

const struct field unassign_fields[] = {FIELD_ID(1, unassign_request, assignee, 0),
                                        FIELD_ID(2, unassign_request, after, 0), FIELDS_END};

enum err assignments_end(struct command_context *ctx, struct id creator, struct id assignee)
{
    struct unassign_request request = {0};
    FIELD_SET(unassign_fields, &request, struct unassign_request, assignee, assignee);
    return ctx->known < ASSIGNMENT_SINCE ? OK
                                         : relay_send_record(ctx, creator, PARCEL_UNASSIGN, unassign_fields, &request);
}
