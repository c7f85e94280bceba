/* Carries a pair's changes to the contacts of its two accounts.
 *
 * Since CONTACT_FOLLOW_UPS_SINCE they are follow-ups, which the request delivers itself, so that the user's next
 * request sees them. Before that they were parcels, which a follow-up would overtake, and which would then undo it.
 *
 * Invariant: the updates from one partition to another arrive in order. So they remain parcels until the outbox holds
 * no such parcel for that target any more. From then on they are follow-ups for good. */
#include "actors/events/relay.h"
#include "actors/features.h"
#include "actors/people/inner.h"
#include "actors/shared/follow_up.h"
#include "actors/shared/packed_row.h"

enum { SEARCH_PARCELS = 1000 };

const struct field contact_update_fields[] = {FIELD_INT(1, contact_update, type, 0, UINT8_MAX, 0),
                                              FIELD_ID(2, contact_update, account, 0),
                                              FIELD_BLOB(3, contact_update, data, 0), FIELDS_END};
#define UPDATE_SET(update, member, value) FIELD_SET(contact_update_fields, update, struct contact_update, member, value)

static bool may_update_contact(int64_t type)
{
    return type == PARCEL_CONTACT || type == PARCEL_RENAMED;
}

/* The target's row has a number above those of all parcels that may update a contact; 0: it is not known yet. */
static enum err choose_parcels(struct command_context *ctx, unsigned target, bool *out)
{
    const unsigned prefix = OUTBOX_CONTACT_PARCELS + target;
    uint64_t end, oldest = 0;
    struct bytes value;
    TRY(inbox_load(ctx->rows, prefix, &end));
    if (end == 0) {
        TRY(relay_may_hold(ctx->rows, target, may_update_contact, SEARCH_PARCELS, out));
    } else {
        enum err err = outbox_seek(ctx->rows, OUTBOX_PARCELS + target, &oldest, &value);
        TRY(err == ERR_NOT_FOUND ? OK : err);
        *out = err == OK && oldest < end;
    }
    if (*out) {
        return inbox_store(ctx->rows, prefix, outbox_first_number(ctx) + OUTBOX_COMMAND_NUMBERS);
    }
    return end == 1 ? OK : inbox_store(ctx->rows, prefix, 1);
}

enum err contact_update_send(struct command_context *ctx, struct id account, uint8_t type, const struct field *fields,
                             const void *record)
{
    bool is_parcel = true;
    if (ctx->known >= CONTACT_FOLLOW_UPS_SINCE && id_is_placed(account, ctx->partitions)) {
        TRY(choose_parcels(ctx, id_partition(account), &is_parcel));
    }
    if (is_parcel) {
        return relay_send_record(ctx, account, type, fields, record);
    }
    struct contact_update update = {0};
    UPDATE_SET(&update, type, type);
    UPDATE_SET(&update, account, account);
    UPDATE_SET(&update, data, record_pack(ctx->arena, fields, record));
    return follow_up_send(ctx, KIND_PEOPLE, PEOPLE_UPDATE_CONTACT, address_of_account(&account), &update);
}

enum err contact_update_reduce(struct command_context *ctx, const void *in, struct reply *reply)
{
    const struct contact_update *update = in;
    (void)reply;
    switch (update->type) {
    case PARCEL_CONTACT: return contact_take(ctx, update->account, update->data);
    case PARCEL_RENAMED: return renamed_take(ctx, update->account, update->data);
    default: return ERR_BAD_REQUEST;
    }
}
