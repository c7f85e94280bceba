/* Sends PARCEL_LEAVE_LISTS. */
#include "actors/parcels/leave_lists.h"

#include "actors/events/relay.h"
#include "actors/features.h"

const struct field leave_lists_fields[] = {FIELD_ID(1, leave_lists, member, 0), FIELDS_END};

enum err lists_leave(struct command_context *ctx, struct id owner, struct id member)
{
    struct leave_lists request = {0};
    if (ctx->known < REMINDER_LISTS_SINCE) {
        return OK;
    }
    FIELD_SET(leave_lists_fields, &request, struct leave_lists, member, member);
    return relay_send_record(ctx, owner, PARCEL_LEAVE_LISTS, leave_lists_fields, &request);
}
