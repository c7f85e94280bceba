/* How a topic recognizes the retry of a publish.
 *
 * Since HASHED_PUBLISH_SINCE a response has one row, which is named by the Idempotency-Key and a fast hash of the
 * messages. Earlier rows are named by two BLAKE2b digests, which cost several times as much (publish_digest.h). Neither
 * kind of row can be found with the other's name, and a retry may cross the upgrade in either direction.
 *
 * Invariant: a request is published only after every kind of row that may be alive was looked up. A topic's first
 * hashed row comes with ROW_DIGESTS_END, which dates the last row before it. Until that has expired, a request needs
 * its digests too. And once that row exists, a node that has not learned of the upgrade needs the hash too. The
 * reducer refuses an item that lacks either, and the procedure sends it again with both. */
#ifndef BELFRY_ACTORS_QUEUE_REDUCERS_PUBLISH_KEY_H
#define BELFRY_ACTORS_QUEUE_REDUCERS_PUBLISH_KEY_H

#include "actors/queue/rows/topic.h"

/* Further values of publish_ordered.op. In logs for ever. */
enum {
    PUBLISH_HASHED = 256,       /* struct publish_once with the hash, then the messages */
    PUBLISH_HASHED_WITH_DIGESTS /* the same with a struct publish_canonical before the messages */
};
/* The detail of that refusal, whose error is ERR_OVERLOADED. */
#define PUBLISH_NEEDS_BOTH BYTES_LIT("hash and digests")

/* Predicts from a node's own rows, which may be stale, whether the reducer will need the digests. */
bool publish_may_need_digests(struct rows *rows, const struct topic *topic, int64_t now_ms);

#endif
