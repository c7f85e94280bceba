/* Applies log entries to the state. It decodes the command, answers a repeated command with the first answer, runs the
 * reducer, and remembers the answer. All this runs on the state writer's thread, and does the
 * same on every replica. So nothing here reads a clock or uses random numbers.
 *
 * Every partition has these tables of the node itself:
 *   1 configuration  the group's present configuration, and its index
 *   2 requests       request id -> digest and answer, for LIMIT_REQUEST_WINDOW_MS of the cluster's time
 *   3 idempotency    account and key digest -> body digest, request id and answer, for 24 hours
 *   4 idem_by_time   time | key, to find the rows of table 3 that expire next (actors/expiry/response_row.h)
 *   5 idem_count     account -> number of its keys
 *   6 skips, 7 blocks: see actors/system/skips.h */
#ifndef BELFRY_APPLY_H
#define BELFRY_APPLY_H

#include "actors/expiry/responses.h"
#include "actors/kind.h"
#include "node/partition/metered_rows.h"
#include "storage/state_writer.h"

enum { TABLE_CONFIGURATION = 1 };
/* The key of a row of TABLE_IDEM, in arena memory. */
struct bytes apply_idempotency_row(struct id account, struct bytes digest, struct arena *arena);

/* The outcome of an entry. Allocated with malloc; whoever takes it from the entry owns it. */
struct outcome {
    enum err err; /* of the operation: OK, or why it was refused */
    struct reply reply;
    bool replayed; /* this is the answer of an earlier request with the same Idempotency-Key */
    uint8_t kind, op;
    struct notice notices[NOTICES_MAX]; /* payloads in notice_arena */
    size_t notices_len;
    struct command_cost cost; /* of the reducer, at this replica */
    struct arena arena;
};
void outcome_free(struct outcome *outcome);

/* For struct state_writer_options.apply and .drop. ctx is a const unsigned *: the number of data partitions. */
enum err apply_entry(void *ctx, struct state *state, uint16_t group, struct apply_entry *entry);
void apply_drop(void *ctx, struct apply_entry *entry);
/* The part of apply_entry that a rehearsal runs too, on any thread. It changes nothing but its arguments. */
enum err apply_command(struct rows *rows, struct state_partition *metadata, unsigned partitions, uint16_t group,
                       const struct apply_entry *entry, struct outcome *out);
/* Whether the command at this index also erases expired rows, whatever its operation. */
bool apply_erases_expired(uint64_t index);
/* Applies one entry without a state writer: drops its outcome, and advances the applied index. */
enum err apply_offline(struct state *state, uint16_t group, unsigned data_partitions,
                       struct apply_entry *entry) MUST_USE;
/* Ends the process, and blames this entry. For ERR_CORRUPT from apply_entry on intact storage. */
_Noreturn void apply_crash(uint16_t group, const struct apply_entry *entry);

/* Writes the row with the group's configuration. */
enum err apply_put_configuration(struct rows *rows, uint64_t index, struct bytes encoded) MUST_USE;
enum err apply_configuration(struct rows *rows, struct bytes *out_encoded, uint64_t *out_index) MUST_USE;

#endif
