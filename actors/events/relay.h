/* The relay carries events and parcels to other partitions. A reducer writes them into the outbox of its own
 * partition. The leader of that partition sends them to the account's partition, which remembers how far it has taken
 * each source. So each one arrives exactly once and in order, whichever node dies in between. */
#ifndef BELFRY_ACTORS_EVENTS_RELAY_H
#define BELFRY_ACTORS_EVENTS_RELAY_H

#include "actors/events/events.h"
#include "actors/events/outbox_round.h"

enum { RELAY_DELIVER = 32, EVENT_DO_WEBHOOK = 34 };

/* In a reducer: into the outbox. The partition is that of the account; for parcels any id of it. What goes to a
 * partition that does not exist is dropped, as what goes to an account that does not exist. type: of a struct
 * parcel_type, or of a struct event_type, which then is added to the account's log. */
enum err relay_send(struct command_context *ctx, struct id account, uint8_t type, struct bytes data) MUST_USE;
/* The same, with the packed record as data. */
enum err relay_send_record(struct command_context *ctx, struct id account, uint8_t type, const struct field *fields,
                           const void *record) MUST_USE;

/* The same for a type whose data is a list, of which a command may send any number of items: they share few parcels.
 * These arrive after the command's other parcels. All calls of a command must have the same type. */
enum err relay_append(struct command_context *ctx, unsigned partition, uint8_t type, struct bytes items) MUST_USE;

/* The alarm: at once when the outbox holds any parcel. */
int64_t relay_due(struct rows *rows);

/* To the target: what the outbox holds for it up to last; rows hold, one behind another, a number (8), a length (4)
 * and a packed row. */
struct relay_deliver {
    struct fieldset set;
    int64_t source, last;
    struct bytes rows;
};
extern const struct field relay_deliver_fields[];
enum err relay_deliver_reduce(struct command_context *ctx, const void *in, struct reply *reply);

extern const struct step relay_steps[];

enum err relay_check(struct rows *rows) MUST_USE;

#endif
