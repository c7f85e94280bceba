/* The bytes of a command in the log. A fixed head, which the leader stamps, and then msgpack:
 *
 *   0  version (1)    1  kind    2  op    3  reserved (0)
 *   4  reserved (4)   8  now_ms   16 wall_ms   24 order_ms (8 each, little endian)
 *   32 request id     48 seed for ids (8)      56 msgpack of struct command (command_fields)
 *
 * The leader of the partition stamps the command with three numbers: the cluster's time, for durations; the date; and
 * order_ms, which never falls within a partition, for ids and cursors that are made of time. At most LIMIT_STAMPED
 * commands have the same order_ms. The entry node makes the request id, never a client; the id carries the cluster's
 * time at that moment. The version is the command version that a node must know to read the log from here on. It is at
 * least the version that the command needs, and at least the cluster's version as entry node and leader know it
 * (actors/versions.h, node/core/upgrade.h). */
#ifndef BELFRY_COMMAND_H
#define BELFRY_COMMAND_H

#include "actors/kind.h"
#include "cluster/raft_group.h"
#include "node/time/stamp.h"

enum { COMMAND_HEAD_BYTES = 56 };

struct command {
    struct fieldset set;
    struct bytes key; /* the actor's key */
    struct id account, session;
    int64_t role;
    struct bytes params;                  /* packed with the operation's input table */
    struct bytes if_match, if_none_match; /* as the client sent them (node/http/etag.h) */
    bool check;                           /* only asks whether it would be carried out; writes nothing */
    struct bytes idem_key;                /* the client's Idempotency-Key, as in struct idempotency_key */
    struct bytes idem_body;               /* digest of account and body */
    struct bytes audit;                   /* a packed struct audit_record, stored if the command succeeds */
    int64_t max_items;                    /* as in struct command_context */
    /* From the head; the table does not have these. */
    uint8_t version; /* command_encode makes 1 of 0 */
    uint8_t kind, op;
    struct stamp stamp;
    int64_t order_ms;
    struct id request_id;
    uint64_t seed;
};

/* The bytes for the log, allocated with malloc. */
struct bytes command_encode(const struct command *command);
/* The same, with these in place of command->params. */
struct parts;
struct bytes command_encode_with(const struct command *command, const struct parts *params);
/* Strings point into payload. Errors: ERR_CORRUPT. */
enum err command_decode(struct bytes payload, struct command *out) MUST_USE;
/* The version that a node must know to read the command. 0: the payload is not a command. */
unsigned command_version(struct bytes payload);
/* The same for an entry of the log. 0: any node can read it. */
unsigned command_entry_version(const struct raft_group_entry *entry);
/* Finds the first of these entries that this binary does not know. Returns its version, or 0 if the binary knows
 * all. */
unsigned command_beyond(const struct raft_group_entry *entries, size_t len, uint64_t *out_index);
/* Raises the version in the payload to at least this one. */
void command_raise(struct bytes payload, unsigned version);
/* Writes the leader's stamp into the payload. */
void command_stamp(struct bytes payload, struct stamp stamp, int64_t order_ms);
/* All 0 if the payload has no command's head. */
struct stamp command_stamped(struct bytes payload, int64_t *out_order_ms);
/* Checks a command from another node: the operation must be known, and its parameters must be valid. Errors:
 * ERR_CORRUPT. */
enum err command_check(struct bytes payload) MUST_USE;
/* The operation of a command that was checked, or made on this node. */
const struct op *command_op(struct bytes payload);
static inline uint8_t command_kind(struct bytes payload)
{
    return payload.len >= COMMAND_HEAD_BYTES ? payload.ptr[1] : 0;
}
static inline bool command_is(struct bytes payload, uint8_t kind, uint8_t op)
{
    return payload.len >= COMMAND_HEAD_BYTES && payload.ptr[1] == kind && payload.ptr[2] == op;
}
/* The names of the command's kind and operation, or "unknown". */
void command_names(struct bytes payload, const char **out_kind, const char **out_operation);

#endif
