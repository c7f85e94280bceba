/* The keys of the outbox, which holds what a command leaves to be done after it. The tables belong to the kind
 * `events`; kinds below that one write them too.
 *
 *   TABLE_OUTBOX  range + target partition (2) | number (8) -> a parcel, a follow-up or an audit record
 *   TABLE_INBOX   range + source partition (2) -> the last number that was applied
 *
 * Each range is delivered independently of the others. */
#ifndef BELFRY_ACTORS_SHARED_OUTBOX_H
#define BELFRY_ACTORS_SHARED_OUTBOX_H

#include "actors/context.h"

/* Never reused. */
enum { KIND_EVENTS = 4 };
enum { TABLE_OUTBOX = 53, TABLE_INBOX = 54 };
enum outbox_range {
    OUTBOX_PARCELS = 0,             /* actors/events/relay.h */
    OUTBOX_FOLLOW_UPS = 0x4000,     /* follow_up.h */
    OUTBOX_AUDIT = 0x8000,          /* audit_lines.h; it has no target, and its numbers are log indexes */
    OUTBOX_CONTACT_PARCELS = 0xC000 /* only in TABLE_INBOX, and by target (actors/people/contact_updates.c) */
};

/* What one command may send. Whoever may have more receivers pages them over several commands:
 * a reducer that has written cannot fail any more. The rest of its numbers are for relay_append. */
enum { RELAY_SENDS = 7936, OUTBOX_COMMAND_NUMBERS = 8192 };

struct outbox_key {
    uint8_t b[10];
};
/* A prefix is a range plus a partition. */
struct outbox_key outbox_key(unsigned prefix, uint64_t number);
static inline struct bytes outbox_key_bytes(const struct outbox_key *key)
{
    return bytes_of(key->b, sizeof key->b);
}
unsigned outbox_key_prefix(struct bytes key);
uint64_t outbox_key_number(struct bytes key);

/* Numbers are made of order_ms, so that they rise for ever, also after a backup is restored. */
uint64_t outbox_first_number(const struct command_context *ctx);
uint64_t outbox_next_number(struct command_context *ctx);
/* Finds the prefix's first row from *number on, and sets that to the row's. Errors: ERR_NOT_FOUND. */
enum err outbox_seek(struct rows *rows, unsigned prefix, uint64_t *number, struct bytes *out_value) MUST_USE;
enum err outbox_erase(struct rows *rows, unsigned prefix, uint64_t last) MUST_USE;

/* 0: nothing was applied yet. */
enum err inbox_load(struct rows *rows, unsigned prefix, uint64_t *out_last) MUST_USE;
enum err inbox_store(struct rows *rows, unsigned prefix, uint64_t last) MUST_USE;

#endif
