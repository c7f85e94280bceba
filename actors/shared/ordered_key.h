/* Stores the rows of Idempotency-Keys in time order.
 *
 * A row that is named by a digest dirties a random page when it is stored, and another when it expires. Many keys begin
 * with the time of their creation. Their rows are named by that time and then the digest, so they share pages. The time
 * only places a row: its expiry goes by cluster time, so a client's wrong clock does no harm.
 *
 * Invariant: a key has at most one row, and every retry finds it. A row from before ORDERED_KEYS_SINCE is at its plain
 * name, so a lookup tries both. A node that has not learned of the upgrade yet sends no time. Its lookup searches all
 * ordered rows, which are still few, and is refused if they are too many. */
#ifndef BELFRY_ACTORS_SHARED_ORDERED_KEY_H
#define BELFRY_ACTORS_SHARED_ORDERED_KEY_H

#include "node/base/rows.h"

enum { KEY_TIME_UNKNOWN = -1, KEY_TIME_NONE = 0 };
enum { ORDERED_KEY_SEARCH_ROWS = 1024 };

/* The milliseconds in a UUIDv7, or in eight digits of base 36 before a hyphen; or KEY_TIME_NONE. Stored rows depend on
 * this function: a change needs a command version. */
int64_t ordered_key_time(struct bytes header);

/* A key travels as its digest, followed by its time in eight bytes since ORDERED_KEYS_SINCE. */
enum { KEY_TIME_BYTES = 8 };
/* Takes the time off such a key. Returns KEY_TIME_UNKNOWN if it has none. */
int64_t ordered_key_take_time(struct bytes *key);

/* What follows the prefix in every ordered row. */
#define ORDERED_KEY_MARK "\xff\xff"

struct ordered_lookup {
    struct rows *rows;
    uint8_t table;
    struct bytes prefix, name; /* the plain row is prefix | name */
    int64_t time;
    unsigned known; /* the partition's command version */
};

struct ordered_key {
    uint8_t b[64];
    size_t len;
};

/* Errors: ERR_NOT_FOUND, and *out_key is where the row belongs; ERR_OVERLOADED, the client must retry; ERR_BAD_REQUEST,
 * the name is too long. */
enum err ordered_key_find(const struct ordered_lookup *lookup, struct ordered_key *out_key,
                          struct bytes *out_value) MUST_USE;
/* The same among rows that never have a plain name. With KEY_TIME_UNKNOWN, it sets *out_key only if it finds a row. */
enum err ordered_key_find_by_time(const struct ordered_lookup *lookup, struct ordered_key *out_key,
                                  struct bytes *out_value) MUST_USE;

/* Ordered rows that are their own index by age: each is erased when it has expired and is the first. */
struct ordered_index {
    uint8_t table;
    size_t prefix_len;
    int64_t skew_ms; /* between a key's time and the date; a row may then wait twice as long for its erasure */
    enum err (*read_date)(struct bytes value, int64_t *out); /* the cluster time from which a row's life counts */
};

/* Whether a new row with the date `at` would hold up no erasure for longer. The client's clock may be wrong, or the
 * cluster's date may have been set back. */
enum err ordered_key_keeps_order(const struct ordered_index *index, struct rows *rows, struct bytes key, int64_t at,
                                 int64_t wall_ms, bool *out) MUST_USE;

#endif
