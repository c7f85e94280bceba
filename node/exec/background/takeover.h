/* Keeps a new leader from repeating a request that a former leader has open.
 *
 * An account's webhook, a push message and an email leave no lease in the rows while their server works on them. So a
 * new leader asks all nodes that it reaches which of the partition's background jobs they are finishing, and repeats
 * the query until there is none. A node replies only when it no longer leads, and starts nothing after its reply.
 *
 * Invariant: the leader starts such a job only when no node may still run it, and when it has applied what that node
 * recorded. It does not wait for a node that is silent, so delivery stays at least once.
 *
 * Everything here runs on the partition's home worker, except takeover_route. */
#ifndef BELFRY_TAKEOVER_H
#define BELFRY_TAKEOVER_H

#include "node/core/module.h"

enum { PEER_TAKEOVER = MODULE_MESSAGE_FIRST + 71 };
enum { TAKEOVER_MS_MAX = LIMIT_POST_MS + LIMIT_COMMIT_MS }; /* a request has ended by then, and its result is stored */

/* The body of PEER_TAKEOVER: a leader's query, or the reply to it. */
struct takeover_message {
    struct fieldset set;
    int64_t partition, term;
    bool is_reply;
    struct bytes jobs; /* of a reply; see takeover_list_job */
};
extern const struct field takeover_fields[];

/* All zero before the first term. */
struct takeover {
    uint64_t term;
    uint64_t barrier; /* no job starts before this log index is applied */
    int64_t deadline_ms;
    struct takeover_peer *peers; /* those that may still run a job */
    size_t peers_len;
};

/* Whether the takeover belongs to the partition's present term. */
bool takeover_is_current(const struct takeover *takeover, const struct partition *partition);
/* On each tick of a leader. Begins the takeover of a new term, and sends the queries. */
void takeover_tick(struct takeover *takeover, struct partition *partition);
void takeover_on_reply(struct takeover *takeover, const struct partition *partition, uint64_t from,
                       const struct takeover_message *reply);
/* Whether the job of this row may start. */
bool takeover_allows(const struct takeover *takeover, const struct partition *partition, uint8_t table,
                     struct bytes key);
void takeover_close(struct takeover *takeover);

/* Appends the job of this row: the CRC-32C of its key, seeded with its table, in 4 bytes, big endian. A collision only
 * delays another job. */
void takeover_list_job(struct buf *jobs, uint8_t table, struct bytes key);
void takeover_reply(struct partition *partition, uint64_t to, const struct takeover_message *query, struct bytes jobs);

typedef void takeover_handler(struct partition *partition, uint64_t from, const struct takeover_message *message);
/* On any worker: passes a valid message to `handle`, on its partition's home worker. */
void takeover_route(struct node *node, uint64_t from, struct bytes body, takeover_handler *handle);

#endif
